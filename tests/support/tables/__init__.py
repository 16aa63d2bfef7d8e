"""Ledgers and cases for the analysts' tables."""
