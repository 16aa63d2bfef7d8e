"""Tells a running PostgreSQL database from its copies, which have the same rows and are paired with the same bucket."""

import hashlib

from comity._api.gateway.files.storage.interfaces import Database

# A physical copy runs on a server that started at another time. A loaded dump has other object ids.
_SELECT = """
SELECT extract(epoch FROM pg_postmaster_start_time())::text, current_database()::text, 'files'::regclass::oid::text
"""
_BYTES = 6  # a metric's float holds them exactly


def database_id(database: Database) -> int:
    """Return a number that all clients of a database get, until its server restarts."""
    with database.transaction() as db:
        row = db.execute(_SELECT).fetchone()
    return int.from_bytes(hashlib.sha256("/".join(row).encode()).digest()[:_BYTES])
