"""Indexes in the store's `meta`: each piece of equipment's last start, each export's trips, and why imports ended."""

import json
from collections.abc import Iterable
from typing import NamedTuple

from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.store import Store
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement
from comity._contracts.queries.started_equipment import started_equipment
from comity._ledger.statement import Statement, parse_statement

_PREFIX = "last_start/"
_EARLIER = "earlier_start/"  # it counts again if the last one is undone
_OF_EXPORT = "trip_of/"
_REASON = "cancellation_reason/"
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
        mrn, started = record.plan.mrn, started_equipment(record)
        for lot in timeline_of(record).lots:
            self._store.set_meta(f"{_OF_EXPORT}{lot.ucr} {mrn}", 1)
        for name in started.own:
            known = self.last_start(name)
            if known is None or known.time_ms < started.time_ms:
                if known and known.mrn != mrn:
                    self._store.set_meta(_EARLIER + name, json.dumps(known))
                self._store.set_meta(_PREFIX + name, json.dumps((started.time_ms, mrn, record.plan.carrier)))
        for name in started.unused:
            if (known := self.last_start(name)) and known.mrn == mrn:
                self._store.run("DELETE FROM meta WHERE name = ?", _PREFIX + name)
                self._store.run("UPDATE meta SET name = ? WHERE name = ?", _PREFIX + name, _EARLIER + name)
