"""Copies the holds on trucks, and their lifts, between a gateway's notices and its backup.

Both directions only add, and a lift removes its hold. So a gateway that has lost its notices takes nothing out of
the backup, and a restore undoes no lift that has survived. The functions raise OSError.
"""

import json
import sqlite3
import time
from collections.abc import Sequence
from contextlib import closing
from errno import EIO
from pathlib import Path
from typing import Final

from comity._api.gateway.files.notices import LASTING_KINDS, LIFT_KEPT_S, SHARED, TABLES, ensure_folder
from comity._api.gateway.files.storage.interfaces import Transaction
from comity._api.gateway.files.storage.sqlite import SqliteDatabase
from comity._ledger.paths import exists, matching
from comity._ledger.time_format import time_text

Row = tuple[str, str, str, float, str]
COLUMNS: Final = "kind, name, sender, at_s, content"
LASTING: Final = "WHERE kind IN (?, ?, ?) ORDER BY at_s, name"
_HELD, _LIFTED, _ = LASTING_KINDS


def files_in(root: Path) -> list[str]:
    """Return the databases of notices in a folder, relative to it."""
    return [f"{SHARED}/{path.name}" for path in matching(root / SHARED, "*.sqlite")]


def read(path: Path) -> list[Row]:
    if not exists(path):
        return []
    try:
        with closing(sqlite3.connect(path)) as database:
            if not database.execute("SELECT 1 FROM sqlite_master WHERE name = 'notices'").fetchall():
                return []
            return database.execute(f"SELECT {COLUMNS} FROM notices {LASTING}", LASTING_KINDS).fetchall()
    except sqlite3.Error as error:
        raise OSError(EIO, str(error), str(path)) from error


def add(rows: Sequence[Row], path: Path) -> None:
    if not rows:
        return
    ensure_folder(path.parent)
    with closing(SqliteDatabase(path, TABLES)) as database, database.transaction("notices") as db:
        db.executemany(f"INSERT INTO notices ({COLUMNS}) VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING", rows)
        drop_lifted(db)
        db.execute("DELETE FROM notices WHERE kind = ? AND at_s < ?", (_LIFTED, time.time() - LIFT_KEPT_S))


def drop_lifted(db: Transaction) -> None:
    db.execute(
        "DELETE FROM notices WHERE kind = ? AND name IN (SELECT name FROM notices WHERE kind = ?)", (_HELD, _LIFTED)
    )


def describe_returning(saved: Sequence[Row], present: Sequence[Row]) -> list[str]:
    """Describe each hold of a backup that the gateway neither has nor knows to be lifted."""
    known = {name for _, name, *_ in present}
    return [
        f"{_names_in(content)}: held by {by} since {time_text(int(at_s))}"
        for kind, name, by, at_s, content in saved
        if kind == _HELD and name not in known
    ]


def _names_in(content: str) -> str:
    """A lane may have chosen the names, and they are printed on a terminal."""
    return "".join(filter(str.isprintable, ", ".join(json.loads(content)["names"])))
