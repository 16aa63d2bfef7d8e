"""Model-written files in the national and international formats."""
