"""The rows of holds and erasure requests, and how rows from elsewhere are added to a table of them."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from comity._api.documents.attachments.holds import parse_hold
from comity._api.gateway.files.storage.interfaces import Transaction

HOLDS, ERASURES = "holds", "erasures"


class SignedRow(NamedTuple):
    """A hold or an erasure request; if `done`, the statement that closes those before it."""

    id: bytes
    subject: str
    done: int
    at_s: int
    signed: bytes


def open_ids(rows: Sequence[SignedRow]) -> set[bytes]:
    """Return the requests that no later row closes, as `SignedRecords` decides it."""
    last_done = {row.subject: position for position, row in enumerate(rows) if row.done}
    return {row.id for position, row in enumerate(rows) if position > last_done.get(row.subject, -1)}


def legal_holds_in_force(rows: Iterable[SignedRow]) -> set[bytes]:
    """Return the holds that no lift names. A lift at one gateway does not end a hold that it never saw."""
    distinct = {row.id: row for row in rows}.values()
    lifted = {each for row in distinct if row.done for each in parse_hold(row.signed).lifts or ()}
    return {row.id for row in distinct if not row.done} - lifted


def held_subjects(rows: Sequence[SignedRow]) -> dict[str, int]:
    """Return the subjects of the standing holds, and since when each has been held."""
    in_force = legal_holds_in_force(rows)
    return {row.subject: row.at_s for row in sorted(rows, key=lambda row: -row.at_s) if row.id in in_force}


def append_signed(db: Transaction, table: str, rows: Iterable[SignedRow]) -> None:
    db.executemany(f"INSERT INTO {table} ({', '.join(SignedRow._fields)}) VALUES (?, ?, ?, ?, ?)", rows)


def add_signed(
    db: Transaction, table: str, present: list[SignedRow], added: list[SignedRow], wanted: set[bytes] | None
) -> None:
    """Append rows. If `wanted` is given, reorder the rows of their subjects so that exactly those requests are open."""
    append_signed(db, table, added)
    if wanted is None:
        return
    rows = present + added
    # A row closes all earlier ones about its subject, so what stays open must come after the last that closes.
    differing = wanted ^ open_ids(rows)
    for subject in sorted({row.subject for row in rows if row.id in differing} & {row.subject for row in added}):
        about = [row for row in rows if row.subject == subject]
        moved = [row for row in about if row.done][-1:] + [row for row in about if row.id in wanted]
        db.executemany(f"DELETE FROM {table} WHERE id = ?", [(row.id,) for row in moved])
        append_signed(db, table, moved)
