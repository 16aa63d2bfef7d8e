"""Executes the blocks of the replay corpus. The same file runs in the release that is recorded and in the present code.

It imports only the standard library and the program under test.
"""

from collections.abc import Mapping
from hashlib import sha256
from typing import Any, NamedTuple

from comity._contracts import execute
from comity._contracts.catalogue import CONTRACTS
from comity._ledger import cbor
from comity._ledger.errors import Untrue
from comity._ledger.state.statemap import StateMap
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import Genesis

__all__ = ["CONTRACTS", "Statement", "cbor", "execute"]

State = dict[str, bytes]
Changes = Mapping[str, bytes | None]
# Roots do not compress. A wrong state passes once in 2**48.
ROOT_BYTES = 6
UNBOUND_CTI = bytes(16)


class Input(NamedTuple):
    """What the contracts see of a statement. Signatures are not stored, only whether they verified."""

    kind: str
    iss: str
    sub: str
    age_s: int  # at the block's time
    alg: int
    kid: bytes
    payload: bytes
    cti: bytes = UNBOUND_CTI
    id: bytes | None = None  # None: `content_id`
    verifies: bool = True


class Result(NamedTuple):
    """What a block leaves in the ledger, apart from the state."""

    outcomes: list[int]
    fired: int
    late: int
    results: list[list[Any]] | None  # None in a release without them


def content_id(kind: str, iss: str, sub: str, iat_s: int, kid: bytes, payload: bytes) -> bytes:
    """Return an id that needs no storage, and is the same wherever the statement recurs."""
    return sha256(f"{kind} {iss} {sub} {iat_s} ".encode() + kid + payload).digest()


def statement_of(given: Input, time_ms: int) -> Statement:
    kind, iss, sub, age_s, alg, kid, payload, cti, known_id, verifies = given
    iat_s = time_ms // 1000 - age_s
    statement_id = known_id or content_id(kind, iss, sub, iat_s, kid, payload)
    signature = b"valid" if verifies else b""
    return Statement(
        statement_id, alg, kid, kind, iss, sub, iat_s, cti, cbor.decode(payload), signature, 2, statement_id
    )


def _check_signature(statement: Statement, _key: object) -> None:
    if not statement.signature:
        raise Untrue("bad_signature", "recorded as invalid")


def run_block(state: State, time_ms: int, height: int, inputs: list[Input]) -> tuple[Result, Changes]:
    def take(execution: Any) -> list[int]:
        return [int(execution.execute(statement_of(each, time_ms), _check_signature)) for each in inputs]

    if hasattr(execute, "execute_block"):
        execution, outcomes, changes = execute.execute_block(state, time_ms, height, take)
    else:
        execution = execute.BlockExecution(state, time_ms, height)
        execution.begin()
        outcomes, changes = take(execution), execution.changes
    results = [list(each) for each in execution.results] if hasattr(execution, "results") else None
    return Result(outcomes, execution.fired, execution.late, results), changes


def run_genesis(encoded: bytes) -> State:
    return execute.genesis_state(Genesis.decode(encoded))


def changed(state: State, changes: Changes) -> State:
    """Return the state after the changes, and leave `state` as it is."""
    if not changes:
        return state
    after = {**state, **changes}
    for key, value in changes.items():
        if value is None:
            del after[key]
    return after


def difference(before: State, after: State) -> dict[str, bytes | None]:
    return {key: after.get(key) for key in sorted({key for key, _ in before.items() ^ after.items()})}


class RootCalculator:
    """Computes state roots with the program's own state map, which follows each state that it is asked about."""

    def __init__(self) -> None:
        self._store: dict[bytes, bytes | None] = {}
        self._map = StateMap(self._store)
        self._state: State = {}

    def root_of(self, state: State) -> bytes:
        if state is not self._state:
            update = self._map.update(difference(self._state, state))
            self._store.update(update.writes)
            self._map.adopt(update)
            self._state = state
        return self._map.root[:ROOT_BYTES]
