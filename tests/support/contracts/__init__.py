"""Participants, payloads and short stories for the contracts."""
