"""Indexes in the store's `meta`: the last started trip of each piece of equipment, and all trips of each export."""

import json
from collections.abc import Iterable
from typing import NamedTuple

from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.store import Store
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import STARTED, Movement, decode_movement
from comity._contracts.escort.rules.equipment_history import equipment_of

_PREFIX = "last_start/"
_OF_EXPORT = "trip_of/"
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

    def follow(self, events: Iterable[RecordEvent]) -> None:
        for event in events:
            if event.kind in _KINDS and event.record:
                self.add(decode_movement(event.record))

    def add(self, record: Movement) -> None:
        """Index a movement and its start, or forget a start that was undone."""
        timeline = timeline_of(record)
        for lot in timeline.lots:
            self._store.set_meta(f"{_OF_EXPORT}{lot.ucr} {record.plan.mrn}", 1)
        started_ms = next((each.recorded_ms for each in timeline.steps if each.what == STARTED and not each.void), None)
        # A tractor that takes over on the way may be another firm's.
        later = (each for each in timeline.amendments if each.recorded_ms > (started_ms or 0))
        joined = {new for each in later if each.reason_code != "data_error" for _, _, new in each.changes}
        for name in filter(None, (*equipment_of(record), record.truck)):
            known = self.last_start(name)
            if started_ms is None:
                if known and known.mrn == record.plan.mrn:
                    self._store.run("DELETE FROM meta WHERE name = ?", _PREFIX + name)
            elif name not in joined and (known is None or known.time_ms < started_ms):
                self._store.set_meta(_PREFIX + name, json.dumps((started_ms, record.plan.mrn, record.plan.carrier)))
