"""Merges holds, erasure requests, openings and notices. Repeating a merge adds nothing."""

import hashlib
import heapq
import sqlite3
from collections import Counter
from collections.abc import Sequence
from contextlib import closing
from errno import EIO

from comity._api.documents.attachments.erasure import parse_erasure
from comity._api.documents.attachments.holds import MAX_HOLDS, parse_hold
from comity._api.gateway.files import truck_hold_backup
from comity._api.gateway.files.notices import LASTING_KINDS, LONGEST_TTL_S
from comity._api.gateway.files.opening_log import LoggedOpening
from comity._api.gateway.files.signed_rows import ERASURES, HOLDS, SignedRow, add_signed, legal_holds_in_force, open_ids
from comity._api.gateway.files.storage.interfaces import Database
from comity._api.gateway.files.transfer.shared_state import SharedState
from comity._api.gateway.files.transfer.source_folder import SourceFolder
from comity._api.gateway.files.transfer.tables import OPENINGS, StateTables
from comity._ledger.errors import LedgerError, Misuse

_HELD, _LIFTED, _ = LASTING_KINDS
_CURSOR_KEY_MOVED = "cursor_key_moved"
_OPENINGS_PER_TRANSACTION = 1_000


def check_signed(folder: SourceFolder, authority: str) -> None:
    """Raise Misuse unless every hold and erasure of a folder is intact and addressed to `authority`."""
    for table, parse in ((HOLDS, parse_hold), (ERASURES, parse_erasure)):
        for row in folder.signed(table):
            try:
                parsed = parse(row.signed)
            except LedgerError as error:
                raise Misuse(f"{folder.root / table}: is damaged: {error}") from error
            if (parsed.statement.id, parsed.statement.sub) != (row.id, row.subject):
                raise Misuse(f"{folder.root / table}: is damaged: a statement differs from its id or subject")
            if parsed.authority != authority:
                raise Misuse(f"{folder.root}: expected a folder of {authority}, got one of {parsed.authority}")


def _open_erasures(present: Sequence[SignedRow], sources: Sequence[Sequence[SignedRow]]) -> set[bytes]:
    """Return the requests that are open at any gateway. An older copy of a folder reopens none."""
    closed_here = {row.id for row in present} - open_ids(present)
    in_sources = {row.id for rows in sources for row in rows}
    return (open_ids(present) - in_sources).union(*map(open_ids, sources)) - closed_here


def merge_signed(table: str, folders: Sequence[SourceFolder], shared: SharedState) -> int:
    """Add the holds or erasure requests that are new, in one transaction, and return their number."""
    sources = [folder.signed(table) for folder in folders]
    with shared.database.transaction(table) as db:
        present = shared.signed(table)
        merged = {row.id: row for row in present}
        for row in heapq.merge(*sources, key=lambda row: row.at_s):
            merged.setdefault(row.id, row)
        rows = list(merged.values())
        added = rows[len(present) :]
        wanted = legal_holds_in_force(rows) if table == HOLDS else _open_erasures(present, sources)
        for subject, count in Counter(merged[each].subject for each in wanted).most_common(1):
            if table == HOLDS and count > MAX_HOLDS:
                raise Misuse(f"{count} holds would stand on {subject}, and a lift names at most {MAX_HOLDS}: lift some")
        add_signed(db, table, present, added, wanted)
    return len(added)


def merge_openings(sources: Sequence[StateTables], present: StateTables, target: Database) -> int:
    """Append the openings that `present` lacks to its database, oldest first, and return their number.

    An opening has no id. Equal rows within one source are separate openings; in two sources, they are copies.
    """
    columns, added = ", ".join(LoggedOpening._fields), 0
    lacking = f"""
        SELECT {columns}, max(n * (source > 0)) - max(n * (source = 0)) AS lacking
        FROM (SELECT *, count(*) AS n FROM seen GROUP BY {columns}, source)
        GROUP BY {columns} HAVING lacking > 0 ORDER BY time_ms
    """
    try:
        with closing(sqlite3.connect("")) as scratch:  # spills to a nameless file, so memory stays bounded
            scratch.execute(f"CREATE TABLE seen (source, {columns})")
            for number, source in enumerate((present, *sources)):
                rows = ((number, *map(_storable, each)) for each in source.openings())
                scratch.executemany("INSERT INTO seen VALUES (?, ?, ?, ?, ?, ?, ?, ?)", rows)
            found = scratch.execute(lacking)
            while page := found.fetchmany(_OPENINGS_PER_TRANSACTION):
                new = [row[:-1] for row in page for _ in range(row[-1])]
                with target.transaction(OPENINGS) as db:
                    db.executemany(f"INSERT INTO {OPENINGS} ({columns}) VALUES (?, ?, ?, ?, ?, ?, ?)", new)
                added += len(new)
    except sqlite3.Error as error:
        raise OSError(EIO, str(error), "the temporary folder") from error
    return added


def _storable(value: object) -> object:
    """Return a value as PostgreSQL will return it."""
    return value.replace("\0", "\ufffd") if isinstance(value, str) else value


def merge_notices(folders: Sequence[SourceFolder], shared: SharedState, now_s: float) -> int:
    """Add holds on trucks, their lifts, waiting vehicles and enrolment requests, and return their number.

    Of two with one name, the newer wins.
    """
    upsert = """
        INSERT INTO notices VALUES (?, ?, ?, ?, ?) ON CONFLICT (kind, name) DO UPDATE
        SET sender = excluded.sender, at_s = excluded.at_s, content = excluded.content
        WHERE notices.at_s < excluded.at_s
    """
    added = set()
    for folder in folders:
        rows, marker = _notices(folder)
        with shared.database.transaction("notices") as db:
            if rows and shared.setting(marker) is None:
                current = [row for row in rows if row[0] in LASTING_KINDS or abs(now_s - row[3]) < LONGEST_TTL_S]
                added |= {row[:2] for row in current if db.execute(upsert, row).rowcount}
                truck_hold_backup.drop_lifted(db)
                shared.set_setting(marker, "yes")
    return len(added)


def _notices(folder: SourceFolder) -> tuple[list[truck_hold_backup.Row], str]:
    """Return a folder's notices, and the name of the setting which records that they have been merged.

    A second run must not bring back what an officer has dealt with since the first.
    """
    rows = folder.select("notices", truck_hold_backup.COLUMNS, "ORDER BY kind, name")
    return rows, f"notices_moved {hashlib.sha256(repr(rows).encode()).hexdigest()}"


def _notice_names(tables: StateTables, kind: str) -> set[str]:
    return {name for (name,) in tables.select("notices", "name", "WHERE kind = ?", (kind,))}


def has_truck_holds(folder: SourceFolder, shared: SharedState) -> bool:
    """Return whether each of a folder's holds on trucks stands in `shared`, or has been lifted there."""
    lacking = _notice_names(folder, _HELD) - _notice_names(shared, _HELD) - _notice_names(shared, _LIFTED)
    return not lacking or shared.setting(_notices(folder)[1]) is not None  # a lift is kept only for a year


def adopt_cursor_key(folders: Sequence[SourceFolder], shared: SharedState) -> bool:
    """Keep the first gateway's key, from which declarants' UCRs also derive. Return whether it replaced another.

    A key that a gateway has just created is replaced. One that was moved in, or was used to store files, stays.
    """
    key = next(filter(None, (folder.cursor_key() for folder in folders)), None)
    with shared.database.transaction("keys") as db:
        present = shared.cursor_key()
        is_in_use = shared.setting(_CURSOR_KEY_MOVED) or shared.select("files", "1", "LIMIT 1")
        if key is None or (present is not None and is_in_use):
            return False
        db.execute("INSERT INTO keys VALUES ('cursors', ?) ON CONFLICT (name) DO UPDATE SET key = excluded.key", (key,))
        shared.set_setting(_CURSOR_KEY_MOVED, "yes")
    return present not in (None, key)
