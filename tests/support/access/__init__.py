"""The scenario and the requests from which the access table is made."""
