"""Stores the version and states in which each statement left its record, for the event stream.

    results/ height   ->   [[version or null, machine, state, ...], ...]     one element for each statement of the block

The rows are written with their block and are never hashed. They cannot be derived without executing, so a validator
has none for blocks that it received in a snapshot, or executed with an earlier release.
"""

from collections.abc import Sequence
from typing import Any, cast

from comity._api.proto import validator_pb2
from comity._contracts.execute import StatementResult
from comity._ledger import cbor
from comity._ledger.store.interface import Store

_PREFIX = b"results/"


def _key(height: int) -> bytes:
    return _PREFIX + height.to_bytes(8, "big")


def result_writes(height: int, results: Sequence[StatementResult]) -> dict[bytes, bytes | None]:
    """Return the write that stores the results of a block's accepted statements."""
    return {_key(height): cbor.encode(results)} if results else {}


def read_results(store: Store, height: int) -> list[validator_pb2.RecordState]:
    """Return the results of a block's statements, or none if this validator did not execute the block."""
    raw = store.get(_key(height))
    rows = [] if raw is None else cast(list[list[Any]], cbor.decode(raw))
    return [
        validator_pb2.RecordState(version=version or 0, machines=pairs[::2], states=pairs[1::2])
        for version, *pairs in rows
    ]
