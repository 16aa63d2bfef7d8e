"""Scrubbing: repeatedly reads all of a validator's stored data, to find damage while other validators can still help.

`walk_raft_log` and `walk_ledger` read a whole store and cross-check it: every record's checksum; a Raft log without
gaps or decreasing terms; the hash of every entry, every tile and the root; every statement's position in each index;
every block record; the root in every final checkpoint; and the state, from its values up to the root in the last block
record. They are generators of `ScrubStep`, so the caller controls their speed. `UnknownDurableState` names the damaged
record. While a ledger lacks old entries, its log and indexes are verified only by their checksums.

`Scrubber` runs them inside a validator at a limited rate, on a view of the store, so that execution continues. Each
pass first reads the tables as plain files, so that it can name one that is missing or unreadable, or has a damaged
index. It then flushes the write-ahead log to a table, because those records would otherwise be read from memory. A
fault stops the validator.

Damage on the medium is not seen while the operating system has the page cached. `comity storage check` runs the same
checks on a stopped validator.

## Damaged disks

Every stored record has a checksum, and a background *scrub* reads them all again. A validator that finds damage exits
with status 4. It takes a record for absent only if it can read the two neighbours, so it finds a damaged index too.
Rare damage escapes that check until the next scrub. Nothing wrong becomes final, because the other side would not sign.

[A repair](docs/guides/repair.md#check-and-repair-a-disk) moves the ledger to `data/ledger.damaged-1`, and the validator
rebuilds it from its Raft log or a snapshot. So that the validator cannot contradict itself, it cosigns nothing until
the ledger is longer than any that it could have signed before (`never_sign_up_to` at `/storage`). For a damaged Raft
log there is [no repair](docs/contribute/design.md#checksums-and-repair).
"""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Executor
from contextlib import closing
from dataclasses import dataclass

import structlog

from comity._ledger.chain import store_keys
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import LedgerError, UnknownDurableState
from comity._ledger.merkle import HASH_BYTES, TILE_HEIGHT, TILE_WIDTH, Frontier, leaf_hash
from comity._ledger.state.statestream import StateBuilder, state_chunks
from comity._ledger.store.interface import Store, StoreUnavailable, flush, read_tables
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.entry import BlockRecord
from comity._ledger.tlog.note import parse_note
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.ordering.raft_store import verify_log

# Bytes read between two pauses for rate limiting.
SLICE_BYTES = 256 * 1024
_STEP_RECORDS = 64
_LAST = b"\xff" * 9
_NO_MORE = (b"", b"")
_AFTER_ALL_KEYS = _LAST * 64
# The prefixes whose records the cross-checks read in order, from the first to the last.
_STATE_PREFIXES = (store_keys.STATE + b"p", store_keys.STATE + b"v")
_LOG_PREFIXES = (
    store_keys.BLOCK_BY_HEIGHT,
    store_keys.CTI,
    store_keys.ENTRY,
    store_keys.STATEMENT,
    store_keys.NOTE,
    store_keys.BLOCK_AT,
    store_keys.SUBJECT,
    store_keys.TILE,
)
RETRY_S = 10.0
GIVE_WAY_S = 1.0


@dataclass(frozen=True, slots=True)
class ScrubStep:
    """One step of a scrub: the number of bytes read, and a description of the position."""

    bytes: int
    what: str


def walk_raft_log(store: Store) -> Iterator[ScrubStep]:
    """Verify every record of the Raft log store, step by step. Raises UnknownDurableState."""
    for last, size in verify_log(store, _STEP_RECORDS):
        yield ScrubStep(size, f"the Raft log up to {last}")
    yield from _other_records(store, ())


def walk_ledger(store: Store) -> Iterator[ScrubStep]:
    """Verify every record of a ledger view or a stopped ledger, step by step. Raises UnknownDurableState."""
    chain = Chain.open(store)
    if not chain.initialised:
        return
    try:
        if chain._gap is None:
            yield from _entries(store, chain)
            yield from _indexes(store, chain)
            yield from _notes(store, chain)
        yield from _state(store, chain)
        yield from _other_records(store, (*_LOG_PREFIXES, *_STATE_PREFIXES) if chain._gap is None else _STATE_PREFIXES)
    except UnknownDurableState:
        raise
    except LedgerError as error:
        raise UnknownDurableState(f"the stored ledger cannot be read: {error}") from error


def _inconsistency(what: str) -> UnknownDurableState:
    return UnknownDurableState(f"the stored ledger contradicts itself: {what}")


def _entries(store: Store, chain: Chain) -> Iterator[ScrubStep]:
    """Verify the leaves, tiles and root, and the index record of each statement and block."""
    head = chain.head
    frontier = Frontier()
    pending: list[bytearray] = [bytearray()]
    size = height = applied = 0
    blocks = store.iterate(store_keys.BLOCK_AT, store_keys.BLOCK_AT + _LAST)
    next_block, position = next(blocks, _NO_MORE)
    for index, raw in enumerate(chain.entries(0, head.size)):
        leaf = leaf_hash(raw)
        for level, completed in enumerate((leaf, *frontier.append(leaf))):
            if level == len(pending):
                pending.append(bytearray())
            pending[level] += completed
            if len(pending[level]) == TILE_WIDTH * HASH_BYTES:
                tile = (frontier.size >> TILE_HEIGHT * level) // TILE_WIDTH - 1
                size += len(pending[level])
                if store.get(store_keys.tile_key(level, tile)) != bytes(pending[level]):
                    raise _inconsistency(f"tile {tile} of level {level} does not match the entries")
                pending[level].clear()
        if next_block == store_keys.block_at_key(index):
            record = BlockRecord.decode(raw)
            height += 1
            # Empty if the block was copied from a peer rather than executed here.
            if position and not applied < int.from_bytes(position, "big") <= head.applied:
                raise _inconsistency(f"block {height} has the invalid Raft log position {position.hex()}")
            applied = int.from_bytes(position, "big") or applied
            if record.height != height:
                raise _inconsistency(f"entry {index} is the record of block {record.height}, expected {height}")
            key, name = store_keys.numbered_key(store_keys.BLOCK_BY_HEIGHT, height), f"index of block {height}"
            next_block, position = next(blocks, _NO_MORE)
        else:
            key, name = store_keys.STATEMENT + leaf, f"index of the statement at entry {index}"
        if index and store.get(key) != index.to_bytes(8, "big"):
            raise _inconsistency(f"{name} is missing or wrong")
        size += len(raw)
        if index % _STEP_RECORDS == 0:
            yield ScrubStep(size, f"entry {index} of {head.size}")
            size = 0
    if frontier.root() != head.root or tuple(map(bytes, pending)) != head.tails:
        raise _inconsistency(f"the entries hash to root {frontier.root().hex()}, expected {head.root.hex()}")
    if height != head.height:
        raise _inconsistency(f"there are records of {height} blocks, expected {head.height}")
    yield ScrubStep(size, f"all {head.size} entries")


def _count(store: Store, prefix: bytes, what: str, expected: int) -> Iterator[ScrubStep]:
    found = size = 0
    for key, value in store.iterate(prefix, prefix + _AFTER_ALL_KEYS):
        found += 1
        size += len(key) + len(value)
        if found % _STEP_RECORDS == 0:
            yield ScrubStep(size, what)
            size = 0
    if found != expected:
        raise _inconsistency(f"{what}: expected {expected}, got {found}")
    yield ScrubStep(size, what)


def _indexes(store: Store, chain: Chain) -> Iterator[ScrubStep]:
    """Check that the indexes have no extra records; `_entries` has already checked for missing ones."""
    head = chain.head
    statements = head.size - 1 - head.height
    yield from _count(store, store_keys.STATEMENT, "indexes of statements", statements)
    yield from _count(store, store_keys.CTI, "indexes of ctis", statements)
    yield from _count(store, store_keys.SUBJECT, "indexes of subjects", statements)
    yield from _count(store, store_keys.BLOCK_BY_HEIGHT, "indexes of blocks", head.height)
    yield from _count(store, store_keys.BLOCK_AT, "indexes of block records", head.height)
    tiles = 0
    level = 0
    while head.size >> TILE_HEIGHT * (level + 1):
        tiles += head.size >> TILE_HEIGHT * (level + 1)
        level += 1
    yield from _count(store, store_keys.TILE, "full tiles", tiles)


def _notes(store: Store, chain: Chain) -> Iterator[ScrubStep]:
    for key, note in store.iterate(store_keys.NOTE, store_keys.NOTE + _LAST):
        size = store_keys.read_number(key)
        checkpoint = parse_checkpoint(parse_note(note).text)
        if checkpoint.size != size or size > chain.size or checkpoint.root != chain.root_at(size):
            raise _inconsistency(f"the final checkpoint of size {size} does not match this ledger")
        yield ScrubStep(len(key) + len(note), f"final checkpoint of size {size}")


def _state(store: Store, chain: Chain) -> Iterator[ScrubStep]:
    """Rebuild the state's pages and root from its values, and compare them with the stored ones."""
    builder = StateBuilder(store_keys.STATE)
    pages = 0
    # The builder produces values in storage order.
    values = store.iterate(store_keys.STATE + b"v", store_keys.STATE + b"w")

    def compare(writes: dict[bytes, bytes]) -> int:
        size = found = 0
        for key, value in writes.items():
            size += len(key) + len(value)
            if key.startswith(store_keys.STATE + b"p"):
                found += 1
            stored = next(values, _NO_MORE) if key.startswith(store_keys.STATE + b"v") else (key, store.get(key))
            if stored != (key, value):
                raise _inconsistency(f"page {key.hex()} of the state does not match its values")
        nonlocal pages
        pages += found
        return size

    for chunk in state_chunks(store, store_keys.STATE, SLICE_BYTES // 8):
        yield ScrubStep(compare(builder.add(chunk)), f"state, {builder.records} records")
    root, writes = builder.finish()
    if chain.state.root != root:
        raise _inconsistency(f"the state hashes to {root.hex()}, expected {chain.state.root.hex()}")
    if builder.records:
        yield ScrubStep(compare(writes), f"state, all {builder.records} records")
    yield from _count(store, store_keys.STATE + b"p", "pages of the state", pages)


def _other_records(store: Store, prefixes: Sequence[bytes]) -> Iterator[ScrubStep]:
    """Scan all keys outside these prefixes. Unlike a look-up, a scan reads overwritten values, as compaction does."""
    start = b""
    for prefix in sorted(prefixes):
        yield from _checksums(store, start, prefix)
        start = prefix + _AFTER_ALL_KEYS
    yield from _checksums(store, start, _AFTER_ALL_KEYS)


def _checksums(store: Store, start: bytes, stop: bytes) -> Iterator[ScrubStep]:
    what = "the checksums of other records"
    size = 0
    for number, (key, value) in enumerate(store.iterate(start, stop)):
        size += len(key) + len(value)
        if number % _STEP_RECORDS == 0:
            yield ScrubStep(size, what)
            size = 0
    yield ScrubStep(size, what)


class Scrubber:
    """The background scrub of a running validator. `walks` maps each store's name to the store and its walk
    function.
    """

    def __init__(
        self,
        walks: dict[str, tuple[Store, Callable[[Store], Iterator[ScrubStep]]]],
        *,
        rate_bytes_per_s: int,
        interval_s: float,
        clock: Clock,
        executor: Executor,
        catching_up: Callable[[], bool] = lambda: False,
    ) -> None:
        self._walks = walks
        self._rate = rate_bytes_per_s
        self._interval_s = interval_s
        self._clock = clock
        self._executor = executor
        self._catching_up = catching_up
        self._log = structlog.get_logger().bind(part="scrub")
        self.read_bytes = 0
        self.passes = 0
        self.faults = 0
        self.last_pass_ms: int | None = None
        self.at: str | None = None

    async def run(self) -> None:
        """Scrub all stores repeatedly, until cancelled. Raises UnknownDurableState on finding damage."""
        if self._rate == 0:
            return
        while True:
            await asyncio.sleep(self._interval_s)
            try:
                for name, (store, walk) in self._walks.items():
                    await self._pass(name, store, walk)
            except StoreUnavailable as error:
                self._log.warning("scrub_put_off", reason=str(error))
                await asyncio.sleep(RETRY_S)
                continue
            except UnknownDurableState as error:
                self.faults += 1
                self.at = f"fault: {error}"
                raise
            self.passes += 1
            self.last_pass_ms = self._clock.now_ms()
            self.at = None
            self._log.info("scrubbed", passes=self.passes, bytes=self.read_bytes)

    def close(self) -> None:
        """Wait for the read in progress. Call after `run` has ended."""
        self._executor.shutdown(wait=True)

    async def _pass(self, name: str, store: Store, walk: Callable[[Store], Iterator[ScrubStep]]) -> None:
        await self._read_slowly(name, (ScrubStep(size, "the files of its tables") for size in read_tables(store)))
        await asyncio.get_running_loop().run_in_executor(self._executor, flush, store)
        with closing(store.view()) as view:
            await self._read_slowly(name, walk(view))

    async def _read_slowly(self, name: str, steps: Iterator[ScrubStep]) -> None:
        loop = asyncio.get_running_loop()
        while True:
            if self._catching_up():
                # Scrubbing competes with catching up for the GIL, and catching up is more urgent.
                await asyncio.sleep(GIVE_WAY_S)
                continue
            size, what = await loop.run_in_executor(self._executor, _advance, steps)
            self.read_bytes += size
            if what is None:
                return
            self.at = f"{name}: {what}"
            await asyncio.sleep(size / self._rate)


def _advance(steps: Iterator[ScrubStep]) -> tuple[int, str | None]:
    size = 0
    for step in steps:
        size += step.bytes
        if size >= SLICE_BYTES:
            return size, step.what
    return size, None
