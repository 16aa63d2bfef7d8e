"""Ordinary histories, and valid but odd variations of them."""
