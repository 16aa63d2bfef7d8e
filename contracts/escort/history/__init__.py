"""Versions 1 to 3 of `escort`, which replay old blocks."""
