"""Commands that import, export and compare declarations."""
