"""Caches of responses that never change."""
