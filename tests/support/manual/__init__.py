"""Reads the manual, and runs its commands."""
