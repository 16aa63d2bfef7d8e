"""The table `settings`: single values about the stored state itself."""

from comity._api.gateway.files.storage.interfaces import Transaction

TABLE = "CREATE TABLE IF NOT EXISTS settings (name TEXT PRIMARY KEY, value TEXT NOT NULL);"
# A random text that the shared database and its bucket both have, and the bucket that has been given it.
IDENTITY, BUCKET_PAIRED = "identity", "bucket_paired"
# When the index was last compared with all stored files. Without it, the index may lack files.
RECONCILED_S = "reconciled_s"
# The `database_id` at that time. If it has changed, the database may have been rolled back.
RECONCILED_DATABASE = "reconciled_database"
# The time of the backup from which the database was restored, until the operator confirms that later holds are back.
RESTORED_S = "restored_s"
# When the database and the file store were found to disagree, until the operator confirms.
DISAGREED_S = "disagreed_s"
# Set from the return of a hold until the index has been compared with all stored files.
LATE_HOLDS = "late_holds"
# There is one pause: while any of these is set, no gateway, command or backup removes a file.
PAUSES = (RESTORED_S, DISAGREED_S, LATE_HOLDS)
WHERE_PAUSED = f"WHERE name IN {PAUSES}"
# With a hash: the file has vanished. Set until it is stored again or deleted, or the operator accepts the loss.
LOST = "lost"
# With a hash: the kind of a lost or damaged file, and when it was stored. Its older versions expire by these.
STORED = "stored"
# With a subject: the files of an erasure that has begun and is not recorded yet. A deletion forgets a file's subject.
ERASING = "erasing"
# How many uploads a folder's index has recorded.
UPLOADS = "uploads"
# With the name of a table: how far the database has read and written that table's journal.
JOURNAL = "journal"


def get_setting(db: Transaction, name: str) -> str | None:
    row = db.execute("SELECT value FROM settings WHERE name = ?", (name,)).fetchone()
    return None if row is None else str(row[0])


def set_setting(db: Transaction, name: str, value: str) -> None:
    db.execute(
        "INSERT INTO settings VALUES (?, ?) ON CONFLICT (name) DO UPDATE SET value = excluded.value", (name, value)
    )


def set_default(db: Transaction, name: str, value: str) -> None:
    db.execute("INSERT INTO settings VALUES (?, ?) ON CONFLICT (name) DO NOTHING", (name, value))


def remove_setting(db: Transaction, name: str) -> None:
    db.execute("DELETE FROM settings WHERE name = ?", (name,))
