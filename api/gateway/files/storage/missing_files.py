"""The files that a restore found missing from the bucket, although no deletion of them is recorded.

They were lost, or erased by a release that kept no journal. They are stored again, and listed until the operator
confirms the restore. What is still listed after that is to be erased.
"""

from collections.abc import Iterable

from comity._api.gateway.files.storage.interfaces import Database

_UNDECIDED = "missing_files WHERE NOT EXISTS (SELECT 1 FROM deleted WHERE deleted.sha256 = missing_files.sha256)"


def record_missing(database: Database, hashes: Iterable[bytes]) -> None:
    with database.transaction() as db:
        sql = "INSERT INTO missing_files VALUES (?) ON CONFLICT (sha256) DO NOTHING"
        db.executemany(sql, [(each,) for each in hashes])


def missing_files(database: Database) -> list[bytes]:
    """Return the listed files that have not been erased since."""
    with database.transaction() as db:
        return [row[0] for row in db.execute(f"SELECT sha256 FROM {_UNDECIDED} ORDER BY sha256").fetchall()]


def subjects_of_missing(database: Database) -> list[str]:
    """Return the subjects of the listed files, and the senders of those that have none."""
    sql = f"""
        SELECT DISTINCT coalesce(subject, sender) FROM files LEFT JOIN about USING (sha256)
        WHERE sha256 IN (SELECT sha256 FROM {_UNDECIDED}) ORDER BY 1
    """
    with database.transaction() as db:
        return [row[0] for row in db.execute(sql).fetchall()]


def keep_missing(database: Database, hashes: Iterable[bytes]) -> None:
    with database.transaction() as db:
        db.executemany("DELETE FROM missing_files WHERE sha256 = ?", [(each,) for each in hashes])
