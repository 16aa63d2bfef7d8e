"""Contracts that show how to write one. A network has them only on request."""
