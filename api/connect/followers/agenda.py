"""The records that may wait for a routine step. It is a cache in the store's `meta`, and each start rebuilds it."""

from collections.abc import Iterable

from comity._api.connect.followers.events import RecordEvent
from comity._api.connect.followers.follower import keys_in_states
from comity._api.connect.store import Store
from comity._contracts.declaration.objections import load_freeing, load_objections, objections_key
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import decode_movement
from comity._contracts.escort.rules.objections import objected_decisions_key
from comity._contracts.kernel.working_set import WorkingSet

_PREFIX = "routine/"
_ROWS = "FROM meta WHERE name > 'routine/' AND name < 'routine0'"
_TAKEN = "routine_taken/"
_LOT = "routine_lot/"
_MOVEMENT_STEPS = ("escort.plan", "escort.start", "escort.unload")
_STATES = {
    "trip": ("requested", "withdrawn", "declined", "lapsed"),  # a closed request still casts doubt on an older plan
    "escort": ("planned", "loaded", "sealed", "refused", "arrived"),
    "declaration": ("released",),
}


class Agenda:
    """Has the reason for which each record was left to officers, or an empty text if it has changed since."""

    def __init__(self, store: Store) -> None:
        self._store = store

    def rebuild(self) -> None:
        with self._store.transaction():
            self._store.run(f"DELETE {_ROWS}")
            for contract, states in _STATES.items():
                for key in keys_in_states(self._store, contract, states):
                    self.put(key)
            self._watch_rows(objections_key(""))

    def follow(self, events: Iterable[RecordEvent]) -> None:
        for event in events:
            if event.state in _STATES.get(event.contract, ()):
                self.put(event.key)
            else:
                self.drop(event.key)
            if event.kind in _MOVEMENT_STEPS:
                self._store.set_meta(_TAKEN + event.key, event.time_ms)
            if event.contract == "declaration":
                self.watch_lots([event.subject])
            elif event.contract == "escort" and event.kind != "escort.position" and event.record:
                self.watch_lots(lot.ucr for lot in timeline_of(decode_movement(event.record)).lots)
            elif event.kind == "document.note":
                self._watch_rows(objected_decisions_key(""))
            # The end of its last trip makes a declaration's clearance due, and is no event of the declaration.
            if event.contract == "escort" and event.state in ("discharged", "refused") and event.record:
                for ucr, _ in decode_movement(event.record).plan.declarations:
                    self.put(f"declaration/{ucr}")

    def watch_lots(self, ucrs: Iterable[str]) -> None:
        """Mark those of these exports that have open objections."""
        working = WorkingSet(self._store)
        for ucr in ucrs:
            total = load_objections(working, ucr).total
            if total and not load_freeing(working, ucr).has_closed(total):
                self._store.set_meta(_LOT + ucr, 1)

    def _watch_rows(self, prefix: str) -> None:
        rows = self._store.rows("SELECT key FROM state WHERE key > ? AND key < ?", prefix, f"{prefix[:-1]}0")
        self.watch_lots(key.removeprefix(prefix) for (key,) in rows)

    def changed_lots(self) -> list[str]:
        rows = self._store.rows("SELECT name FROM meta WHERE name > 'routine_lot/' AND name < 'routine_lot0'")
        return [name.removeprefix(_LOT) for (name,) in rows]

    def drop_lot(self, ucr: str) -> None:
        self._store.run("DELETE FROM meta WHERE name = ?", _LOT + ucr)

    def put(self, key: str, reason: str = "") -> None:
        self._store.set_meta(_PREFIX + key, reason)

    def drop(self, key: str) -> None:
        self._store.run("DELETE FROM meta WHERE name = ?", _PREFIX + key)

    def taken_since(self, time_ms: int) -> list[str]:
        """Return the movements of which an officer may have taken a routine step. A restart keeps them."""
        rows = "FROM meta WHERE name > 'routine_taken/' AND name < 'routine_taken0'"
        self._store.run(f"DELETE {rows} AND CAST(value AS INTEGER) < ?", time_ms)
        return [name.removeprefix(_TAKEN) for (name,) in self._store.rows(f"SELECT name {rows}")]

    def drop_taken(self, key: str) -> None:
        self._store.run("DELETE FROM meta WHERE name = ?", _TAKEN + key)

    def reasons(self) -> dict[str, str]:
        return {name.removeprefix(_PREFIX): reason for name, reason in self._store.rows(f"SELECT name, value {_ROWS}")}
