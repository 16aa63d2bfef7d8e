"""Versions 1 and 2 of the contract `escort`. Only ledgers that began under them run this code."""
