"""Generators of the reference pages, tables and diagrams in `docs`."""
