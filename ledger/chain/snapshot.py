"""Splits a ledger, as of one block, into pieces that can be sent to a lagging validator.

The pieces, in order: a `SnapshotDescriptor`; the level 1 hashes of the tree, one for each full bundle of 256 entries;
the bundles (C2SP tlog-tiles, "Log Entries"), the last one partial; the state records in path order
(`ledger.state.statestream`).

The descriptor has a final checkpoint at least as large as the snapshot, and a consistency proof between the two. From
these and a policy, the receiver knows the tree's root before it has any entry, and verifies each bundle on arrival
(`ledger.chain.snapshot_builder`). Bundles are identical on all validators, so an interrupted transfer can resume with
any sender. The state changes with each block, so its transfer restarts. If an authority has lost all its validators,
nothing becomes final until it has new ones; the checkpoint may then be smaller than the snapshot, and the receiver
executes the rest itself.

`applied`, the block's Raft log index, is the only number that the ledger cannot prove.
`nodes.validator.statesync.positions` confirms it.

This module does no networking, and holds one piece in memory at a time.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.store_keys import STATE
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE, TILE_WIDTH
from comity._ledger.state.statepages import StateParts, differing_parts
from comity._ledger.state.statestream import CHUNK_BYTES, state_chunks
from comity._ledger.store.interface import Store
from comity._ledger.tlog.note import MAX_NOTE_BYTES
from comity._ledger.tlog.tiles import entries_path, tile_path

MAX_CONSISTENCY_HASHES = 64 + 1
MAX_DESCRIPTOR_BYTES = MAX_NOTE_BYTES + (TILE_WIDTH + MAX_CONSISTENCY_HASHES + 8) * (HASH_BYTES + 8)
# Hashes of level 1 in one chunk: those of 2^20 entries.
HASHES_IN_CHUNK = 4096
_KEYS = {"applied", "consistency", "height", "note", "size", "state_root", "tail"}


@dataclass(frozen=True, slots=True)
class SnapshotDescriptor:
    """The header of a snapshot: the block that it was taken at, and the final checkpoint that authenticates it."""

    size: int
    height: int
    applied: int
    state_root: bytes
    # A final checkpoint, and the consistency proof (RFC 6962 section 2.1.2) between `size` and its size.
    note: bytes
    consistency: tuple[bytes, ...]
    # The concatenated leaf hashes of the last, partial bundle.
    tail: bytes

    @property
    def bundles(self) -> int:
        """The number of full bundles in the log."""
        return self.size // TILE_WIDTH

    def encode(self) -> bytes:
        return cbor.encode(
            {
                "applied": self.applied,
                "consistency": b"".join(self.consistency),
                "height": self.height,
                "note": self.note,
                "size": self.size,
                "state_root": self.state_root,
                "tail": self.tail,
            }
        )

    @classmethod
    def decode(cls, data: bytes) -> SnapshotDescriptor:
        """Decode a descriptor. Raises Malformed unless it is canonical and its lengths match its size."""
        value = cbor.decode(data, max_bytes=MAX_DESCRIPTOR_BYTES)
        if not isinstance(value, dict) or value.keys() != _KEYS:
            raise _bad(f"expected a map of {', '.join(sorted(_KEYS))}")
        numbers = (value["size"], value["height"], value["applied"])
        for number, name in zip(numbers, ("size", "height", "applied"), strict=True):
            if type(number) is not int or not 0 <= number <= MAX_TREE_SIZE:
                raise _bad(f"{name}: expected an integer of 0 to {MAX_TREE_SIZE}")
        size, height, applied = (int(number) for number in numbers if isinstance(number, int))
        if size < 1 or height >= size:
            raise _bad(f"expected more entries than blocks, got {size} and {height}")
        state_root, note = value["state_root"], value["note"]
        consistency, tail = value["consistency"], value["tail"]
        if not isinstance(state_root, bytes) or len(state_root) != HASH_BYTES:
            raise _bad(f"state_root: expected {HASH_BYTES} bytes")
        if not isinstance(note, bytes) or not 1 <= len(note) <= MAX_NOTE_BYTES:
            raise _bad(f"note: expected 1 to {MAX_NOTE_BYTES} bytes")
        if not isinstance(consistency, bytes) or len(consistency) % HASH_BYTES:
            raise _bad("consistency: expected concatenated hashes")
        if len(consistency) > MAX_CONSISTENCY_HASHES * HASH_BYTES:
            raise _bad(f"consistency: expected at most {MAX_CONSISTENCY_HASHES} hashes")
        if not isinstance(tail, bytes) or len(tail) != size % TILE_WIDTH * HASH_BYTES:
            raise _bad(f"tail (the last, partial tile): expected {size % TILE_WIDTH} concatenated hashes")
        proof = tuple(consistency[at : at + HASH_BYTES] for at in range(0, len(consistency), HASH_BYTES))
        return cls(size, height, applied, state_root, note, proof, tail)


def _bad(what: str) -> Malformed:
    return Malformed("bad_snapshot_descriptor", what)


class SnapshotSource:
    """A point-in-time view of the ledger in ``store``, from which a snapshot's pieces are read.

    Call `describe` once a checkpoint that covers it is final, and `close` when done.
    """

    def __init__(self, store: Store) -> None:
        self._view = store.view()
        try:
            self._chain = Chain.open(self._view)
        except BaseException:
            self._view.close()
            raise
        if not self._chain.initialised:
            self._view.close()
            raise Misuse("an empty ledger has no snapshot")

    @property
    def size(self) -> int:
        return self._chain.size

    @property
    def applied(self) -> int:
        return self._chain.applied

    def describe(self, present: Chain, *, beyond: bool = False) -> SnapshotDescriptor | None:
        """Return the descriptor, or None if no checkpoint that covers this size is final in ``present`` yet.

        With `beyond`, the newest final checkpoint is used even if it is smaller.
        """
        head = self._chain.head
        final = present.cosigned_at_or_after(head.size)
        if final is None and beyond:
            final = present.latest_final
        if final is None or final[0] > present.size:
            return None
        width = head.size % TILE_WIDTH
        return SnapshotDescriptor(
            size=head.size,
            height=head.height,
            applied=head.applied,
            state_root=head.state_root,
            note=final[1],
            consistency=tuple(present.consistency_proof(*sorted((head.size, final[0])))),
            tail=self._chain.tile(tile_path(0, head.size // TILE_WIDTH, width)) if width else b"",
        )

    def hashes(self, first_bundle: int = 0) -> Iterator[bytes]:
        """Yield the concatenated roots of the full bundles from ``first_bundle`` on, in chunks."""
        bundles = self._chain.size // TILE_WIDTH
        parts: list[bytes] = []
        position = first_bundle
        while position < bundles:
            tile, at = divmod(position, TILE_WIDTH)
            width = min(TILE_WIDTH, bundles - tile * TILE_WIDTH)
            parts.append(self._chain.tile(tile_path(1, tile, width))[at * HASH_BYTES :])
            position = tile * TILE_WIDTH + width
            if sum(map(len, parts)) >= HASHES_IN_CHUNK * HASH_BYTES:
                yield b"".join(parts)
                parts.clear()
        if parts:
            yield b"".join(parts)

    def bundles(self, first_bundle: int = 0) -> Iterator[bytes]:
        """Yield the bundles from ``first_bundle`` on; the last one is partial unless the size is a multiple of 256."""
        size = self._chain.size
        for index in range(first_bundle, -(-size // TILE_WIDTH)):
            yield self._chain.tile(entries_path(index, min(TILE_WIDTH, size - index * TILE_WIDTH)))

    def differing(self, part_hashes: bytes) -> StateParts:
        """Return the parts of the state that differ from the receiver's part hashes. Raises Malformed."""
        return differing_parts(self._view, STATE, part_hashes)

    def state(self, chunk_bytes: int = CHUNK_BYTES, only: StateParts | None = None) -> Iterator[bytes]:
        """Yield chunks of state records in path order, restricted to the parts in `only` if it is given."""
        return state_chunks(self._view, STATE, chunk_bytes, only)

    def close(self) -> None:
        self._view.close()
