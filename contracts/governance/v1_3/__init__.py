"""Versions 1 to 3 of the contract `governance`."""
