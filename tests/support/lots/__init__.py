"""Exports with several trucks, and an independent model of their imports."""
