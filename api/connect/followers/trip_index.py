"""Indexes in the store's `meta`: each piece of equipment's last start, each export's trips, and why imports ended."""

import json
from collections.abc import Iterable
from typing import Any, NamedTuple

from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.store import Store
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import STARTED, Movement, decode_movement
from comity._contracts.escort.rules.equipment_history import equipment_of
from comity._ledger.statement import Statement, parse_statement

_PREFIX = "last_start/"
_OF_EXPORT = "trip_of/"
_REASON = "cancellation_reason/"
_EQUIPMENT_FIELDS = ("vehicle", "trailer", "containers", "truck")
_KINDS = ("escort.plan", "escort.start", "escort.undo", "escort.amend", "escort.rule")


class LastStart(NamedTuple):
    time_ms: int
    mrn: str
    carrier: str


class TripIndex:
    def __init__(self, store: Store) -> None:
        self._store = store

    def trips_of(self, ucr: str) -> list[str]:
        first = f"{_OF_EXPORT}{ucr} "
        rows = self._store.rows("SELECT name FROM meta WHERE name > ? AND name < ?", first, f"{_OF_EXPORT}{ucr}!")
        return [name.removeprefix(first) for (name,) in rows]

    def last_start(self, name: str) -> LastStart | None:
        stored = self._store.meta(_PREFIX + name)
        return None if stored is None else LastStart(*json.loads(stored))

    def reason_of(self, statement_id: bytes) -> str:
        """Return the reason code with which a statement cancelled an import, or nothing if that is unknown."""
        return self._store.meta(_REASON + statement_id.hex()) or ""

    def add_cancellation(self, statement: Statement) -> None:
        self._store.set_meta(_REASON + statement.id_hex, statement.payload.get("reason_code", ""))

    def follow(self, events: Iterable[RecordEvent]) -> None:
        for event in events:
            if event.kind in _KINDS and event.record:
                self.add(decode_movement(event.record))
            elif event.kind == "declaration.cancel_import" and event.statement:
                self.add_cancellation(parse_statement(event.statement))

    def add(self, record: Movement) -> None:
        """Index a movement and its start, and forget a start that was undone or equipment that was mistyped."""
        timeline = timeline_of(record)
        for lot in timeline.lots:
            self._store.set_meta(f"{_OF_EXPORT}{lot.ucr} {record.plan.mrn}", 1)
        started_ms = next((each.recorded_ms for each in timeline.steps if each.what == STARTED and not each.void), None)
        used = {*equipment_of(record), record.truck} - {"", None}
        changed: set[str] = set()
        mistyped: set[str] = set()
        for amendment in (each for each in timeline.amendments if each.recorded_ms > (started_ms or 0)):
            for _, old, new in (change for change in amendment.changes if change[0] in _EQUIPMENT_FIELDS):
                if amendment.reason_code == "data_error":
                    mistyped |= _names_in(old) - _names_in(new)
                else:  # a tractor that takes over on the way may be another firm's
                    changed |= _names_in(new) - _names_in(old)
        for name in used | mistyped:
            known = self.last_start(name)
            if started_ms is not None and name in used - changed and (known is None or known.time_ms < started_ms):
                self._store.set_meta(_PREFIX + name, json.dumps((started_ms, record.plan.mrn, record.plan.carrier)))
            elif known and known.mrn == record.plan.mrn and (started_ms is None or name not in used):
                self._store.run("DELETE FROM meta WHERE name = ?", _PREFIX + name)


def _names_in(value: Any) -> set[str]:
    return set(value) if isinstance(value, tuple | list) else {value} - {"", None}
