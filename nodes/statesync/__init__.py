"""State synchronisation: brings a new or lagging validator up to date from a peer's snapshot or from an archive.

Guarantees: only verified data is used, and it is kept across a restart. No single validator is trusted.
"""
