"""Connections between validators: streams over mutual TLS, with peer authentication.

Guarantees: every message comes from the validator that it names, and a slow validator delays no other. Lost messages
are not resent here; Raft resends them.
"""
