"""Hooks that report every node's Raft log writes, executions and final notes to the oracle.

The hooks wrap the code under test without changing its arguments or results.
"""

import contextlib
from collections.abc import Callable, Iterator
from functools import wraps
from typing import Any

from comity._consensus.messages import SnapshotMetadata
from comity._ledger.chain.chain import Chain
from comity._nodes.validator.execution.executor import BlockProcessor
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering
from comity._nodes.validator.ordering.raft_store import RaftStore
from tests.simulation.disk import SimulatedStore
from tests.simulation.node import Node
from tests.simulation.oracle import Oracle


@contextlib.contextmanager
def watching(oracle: Oracle) -> Iterator[None]:
    """While this holds, every write of the order, every execution and every final note is seen."""

    def of(part: Any) -> Node | None:
        store = part._store
        while not isinstance(store, SimulatedStore) and hasattr(store, "_inner"):
            store = store._inner
        return oracle.nodes[store.disk.node] if isinstance(store, SimulatedStore) else None

    write, execute, put_cosigned = RaftStore.write, BlockProcessor.execute, Chain.put_cosigned
    install, handle_ready = RaftStore.install, RaftOrdering._handle_ready

    @wraps(write)
    def watched_write(self: RaftStore, hard_state: Any, entries: Any, **more: Any) -> None:
        node = of(self)
        if node is not None and (hard_state is not None or entries):
            platter = node.disk.platter(node.config.data / "order")
            oracle.writing(node, platter, hard_state, entries)
        write(self, hard_state, entries, **more)

    @wraps(handle_ready)
    async def watched_handle_ready(self: RaftOrdering, ready: Any) -> None:
        oracle.turning(oracle.nodes[self._name], ready.entries)
        await handle_ready(self, ready)

    @wraps(install)
    def watched_install(self: RaftStore, metadata: SnapshotMetadata) -> None:
        install(self, metadata)
        node = of(self)
        if node is not None:
            oracle.installed(node, metadata.index, metadata.term, self.last_index())

    @wraps(execute)
    def watched_execute(self: BlockProcessor, index: int, payload: bytes, behind: int) -> Any:
        done = execute(self, index, payload, behind)
        node = of(self)
        if node is not None:
            oracle.executed(node, index, payload, done)
        return done

    @wraps(put_cosigned)
    def watched_put(self: Chain, size: int, note: bytes, *, sync: bool = True) -> None:
        put_cosigned(self, size, note, sync=sync)
        node = of(self)
        if node is not None:
            oracle.final(node, size, note)

    patches: list[tuple[type, str, Callable[..., Any]]] = [
        (RaftStore, "write", watched_write),
        (RaftStore, "install", watched_install),
        (RaftOrdering, "_handle_ready", watched_handle_ready),
        (BlockProcessor, "execute", watched_execute),
        (Chain, "put_cosigned", watched_put),
    ]
    before = [(owner, name, getattr(owner, name)) for owner, name, _ in patches]
    for owner, name, watched in patches:
        setattr(owner, name, watched)
    try:
        yield
    finally:
        for owner, name, original in before:
            setattr(owner, name, original)
