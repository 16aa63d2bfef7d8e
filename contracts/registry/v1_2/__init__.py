"""Versions 1 and 2 of the contract `registry`."""
