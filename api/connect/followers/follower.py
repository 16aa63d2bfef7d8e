"""What both followers share: a batch of verified progress, which is stored whole or not at all."""

import json
from collections.abc import Callable, Sequence
from dataclasses import replace

from comity._api.connect.followers.events import RecordEvent, Summary, with_derived_events
from comity._api.connect.store import Store
from comity._contracts.audit.follower import PendingState
from comity._ledger.statement import Statement

# Takes the events of a batch, inside the transaction that advances the position.
EventSink = Callable[[Sequence[RecordEvent]], None]
# Notes share the table `state` with the ledger's keys, none of which begins like this.
NOTE = "#"
_SUMMARY = f"{NOTE}summary/"
# By `cti`: the id of a statement of our own that has a declaration's content.
OWN_CONTENT = f"{NOTE}own-content/"
# By record: those of `CAUSES` that it has not had. An answer to one of them is then early, and cannot be late.
NOT_YET = f"{NOTE}not-yet/"
CAUSES = ("declaration.control", "declaration.request_amendment")


def summary_of(raw: bytes | None) -> Summary:
    return Summary() if raw is None else Summary(*json.loads(raw))


def keys_in_states(store: Store, contract: str, states: Sequence[str]) -> list[str]:
    """Return the keys of a contract's records that are in one of these states, without decoding any record."""
    first, is_named = f"{_SUMMARY}{contract}", " OR ".join("instr(value, ?)" for _ in states)
    query = f"SELECT key, value FROM state WHERE key > ? AND key < ? AND ({is_named})"
    rows = store.rows(query, f"{first}/", f"{first}0", *(each.encode() for each in states))
    return [key.removeprefix(_SUMMARY) for key, raw in rows if summary_of(raw).state in states]


class Batch(PendingState):
    """Changes to the state and the events behind them, not stored yet."""

    def __init__(self, store: Store, participant: str) -> None:
        super().__init__(store.get)
        self._store = store
        self._participant = participant
        self._signed: list[tuple[bytes, int]] = []
        self.events: list[RecordEvent] = []
        self.meta: dict[str, object] = {}

    def summary(self, key: str) -> Summary:
        return summary_of(self.get(_SUMMARY + key))

    def saw(self, statement: Statement, index: int) -> None:
        if statement.iss == self._participant:
            self._signed.append((statement.cti, index))
            if "content" in statement.payload:
                self.changes[OWN_CONTENT + statement.cti.hex()] = statement.id

    def _note_causes(self, event: RecordEvent) -> None:
        key = NOT_YET + event.key
        if event.kind == "declaration.lodge":
            self.changes[key] = " ".join(CAUSES).encode()
        elif event.kind in CAUSES and (left := self.get(key)):
            self.changes[key] = b" ".join(each for each in left.split() if each != event.kind.encode()) or None

    def add(self, event: RecordEvent, *, derived_only: bool = False) -> None:
        self._note_causes(event)
        before = self.summary(event.key)
        events, after = with_derived_events(event, before)
        if after != before:
            self.changes[_SUMMARY + event.key] = json.dumps(after).encode()
        for each in events[1:] if derived_only else events:
            last = self.events[-1] if self.events else None
            shares_index = last is not None and last.index == each.index
            self.events.append(replace(each, ordinal=last.ordinal + 1) if last and shares_index else each)

    def commit(self, sink: EventSink, **meta: object) -> None:
        store = self._store
        with store.transaction():
            for key, value in self.changes.items():
                if value is None:
                    store.run("DELETE FROM state WHERE key = ?", key)
                else:
                    store.run(
                        "INSERT INTO state VALUES (?1, ?2) ON CONFLICT (key) DO UPDATE SET value = ?2", key, value
                    )
            for cti, index in self._signed:
                store.run("INSERT OR REPLACE INTO signed VALUES (?, ?)", cti, index)
            sink(self.events)
            for name, member in (self.meta | meta).items():
                store.set_meta(name, member)
