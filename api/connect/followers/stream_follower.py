"""Follows one participant's own statements, for carriers and brokers, who may not read the whole log.

Each statement is checked by its proof, and each record by its status proof, so a record is as it is now and not as of
the event. The event's version and state, and that no event is missing, are the gateway's word. A deadline is noticed
by looking at the record once it is due, so one whose effect was undone before that is not reported.
"""

import heapq
import time
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from comity._api.client.errors import NotFound
from comity._api.client.responses import Event, StreamedTripEvent, member
from comity._api.connect.followers.events import AFFECTED, DEADLINE, RecordEvent
from comity._api.connect.followers.follower import NOTE, Batch, EventSink
from comity._api.connect.ledger import PROVABLE, Ledger
from comity._api.connect.store import Store
from comity._contracts.catalogue import contract_of, read_record
from comity._contracts.execute import main_state
from comity._contracts.kernel import machine
from comity._contracts.queries.endings import ENDED, ending_at
from comity._ledger.errors import Untrue
from comity._ledger.state.status_proof import StatusProof
from comity._ledger.tlog.checkpoint import Checkpoint

_BATCH_EVENTS = 128
_DUE = f"{NOTE}due/"
_CONTENT = f"{NOTE}content/"


class StreamFollower:
    def __init__(self, ledger: Ledger, store: Store, participant: str, sink: EventSink) -> None:
        self._ledger = ledger
        self._store = store
        self._participant = participant
        self._sink = sink

    def follow(self, checkpoint: Checkpoint, until: int | None = None) -> Iterator[int]:
        """Read up to a verified checkpoint, or to `until`. Yield each stored position."""
        position = self._store.meta("position", 0)
        end = checkpoint.size if until is None else min(until, checkpoint.size)
        due = {key: self._record(key) for key in self._due_records()}
        # Statements from before such a proof must be delivered before the deadline that it shows.
        end = max([end, *(proof.checkpoint.size for proof in due.values() if proof is not None and until is None)])
        batch, proofs = Batch(self._store, self._participant), dict[str, StatusProof | None]()
        last_index = position
        for event in self._events(position, end) if position < end else ():
            # An entry may have ended several trips, so the position passes it only when the next one begins.
            if len(batch.events) >= _BATCH_EVENTS and event.index > last_index:
                batch.commit(self._sink, position=last_index + 1)
                yield last_index + 1
                batch, proofs = Batch(self._store, self._participant), {}
            last_index = event.index
            if isinstance(event, StreamedTripEvent):
                self._add_ending(batch, event, proofs)
                due.pop(f"escort/{event.mrn}", None)
                continue
            self._add(batch, event, proofs)
            due.pop(batch.events[-1].key, None)
        for key, proof in due.items():
            _add_deadline(batch, key, proof)
        if position < end or batch.changes:
            batch.commit(self._sink, position=max(position, end))
            yield max(position, end)

    def _events(self, first: int, until: int) -> Iterator[Event | StreamedTripEvent]:
        """Yield statements and endings by entry. A ruling on a list is hidden, so only its endings show it."""
        client = self._ledger.client
        endings = {(each.index, each.mrn): each for each in client._trip_events(ENDED, first, "", until)}
        statements: Iterator[Event | StreamedTripEvent] = client.events(first=first, until=until)
        yield from heapq.merge(statements, endings.values(), key=lambda each: each.index)

    def _add_ending(self, batch: Batch, ending: StreamedTripEvent, proofs: dict[str, StatusProof | None]) -> None:
        """Add what follows from an ending that no statement has shown, if the proven record has it."""
        key = f"escort/{ending.mrn}"
        state = member(ending.document, "state", str)
        if state == batch.summary(key).state:
            return
        proof = self._record_after(key, ending.index, proofs)
        if proof is None or proof.value is None:
            return
        time_ms = member(ending.document, "block_time_ms", int)
        cause = ending_at(_remember(batch, key, proof.value), time_ms, state)
        if cause is not None:
            event = RecordEvent(
                f"escort.{AFFECTED}",
                ending.mrn,
                cause.hex(),
                ending.index,
                time_ms,
                state=state,
                states=_main_states("escort", state),
                record=proof.value,
                record_size=proof.checkpoint.size,
            )
            batch.add(event, derived_only=True)

    def _record_after(self, key: str, index: int, proofs: dict[str, StatusProof | None]) -> StatusProof | None:
        proof = proofs.get(key)
        if proof is None or proof.checkpoint.size <= index:
            proof = proofs[key] = self._record(key)
        if proof is not None and proof.value is not None and proof.checkpoint.size <= index:
            raise Untrue("stale_record", f"the gateway's proof of {key} is older than entry {index}")
        return proof

    def _due_records(self) -> list[str]:
        notes = self._store.rows("SELECT key, value FROM state WHERE key > ?1 AND key < ?1 || '~'", _DUE)
        return [key.removeprefix(_DUE) for key, due_s in notes if int(due_s) <= time.time()]

    def _record(self, key: str) -> StatusProof | None:
        contract, _, subject = key.partition("/")
        try:
            return self._ledger.record(contract, subject) if contract in PROVABLE else None
        except NotFound:
            return None  # a public statement about somebody else, or a record that is no longer ours to see

    def _add(self, batch: Batch, streamed: Event, proofs: dict[str, StatusProof | None]) -> None:
        statement = streamed.statement
        self._ledger.prove(statement, streamed.index)
        batch.saw(statement, streamed.index)
        event = RecordEvent(
            statement.kind,
            statement.sub,
            statement.id_hex,
            streamed.index,
            streamed.block_time_ms,
            statement=statement.raw,
            version=streamed.version,
            state=streamed.state,
            states=dict(streamed.states),
        )
        proof = self._record_after(event.key, event.index, proofs)
        if "content" in statement.payload and event.version is not None:
            version = event.version + (statement.kind == "declaration.request_amendment")
            batch.changes[f"{_CONTENT}{version}/{event.subject}"] = statement.raw
        if proof is not None and proof.value is not None:
            record = _remember(batch, event.key, proof.value)
            event = replace(event, record=proof.value, record_size=proof.checkpoint.size)
            if event.version not in (None, getattr(record, "version", None)):
                event = replace(event, content_statement=batch.get(f"{_CONTENT}{event.version}/{event.subject}"))
        batch.add(event)


def _main_states(name: str, state: str) -> dict[str, str]:
    contract = contract_of(name)
    return {} if contract is None else {contract.machines[0].name: state}


def _remember(batch: Batch, key: str, raw: bytes) -> Any:
    """Store a proven record, and note when to look at it again."""
    name = key.partition("/")[0]
    record, contract = read_record(name, raw)[1], contract_of(name)
    due_s = None if contract is None or contract.deadlines is None else contract.deadlines.due_s(record)
    if getattr(record, "by", "") == machine.DEADLINE:
        due_s = 0
    batch.changes[key] = raw
    batch.changes[_DUE + key] = None if due_s is None else str(due_s).encode()
    return record


def _add_deadline(batch: Batch, key: str, proof: StatusProof | None) -> None:
    name, _, subject = key.partition("/")
    contract = contract_of(name)
    if proof is not None and proof.value is not None and contract is not None:
        record = _remember(batch, key, proof.value)
        if getattr(record, "by", "") != machine.DEADLINE:
            return
        size = proof.checkpoint.size
        state = main_state(contract, record)
        if state != batch.summary(key).state:
            event = RecordEvent(f"{name}.{DEADLINE}", subject, str(record.since_ms), size - 1, record.since_ms)
            batch.add(
                replace(event, state=state, states=_main_states(name, state), record=proof.value, record_size=size)
            )
    batch.changes[_DUE + key] = None
