"""Crossings whose printed certificates are tested."""
