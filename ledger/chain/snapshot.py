"""Splits a ledger, as it was after one block, into pieces that can be sent to a validator that has fallen behind.

The order of the pieces: a `Descriptor`; the hashes of level 1 of the tree, one for each full bundle of 256 entries; the
bundles (C2SP tlog-tiles, "Log Entries"), the last one partial; the records of the state in order of path
(`ledger.state.statestream`).

The descriptor has a final checkpoint, of the same size as the snapshot or larger, and the proof that the larger tree
continues the smaller one. From this and a policy, the receiver knows the root of the tree before it has one entry, and
verifies each bundle as it arrives (`ledger.chain.snapshot_builder`). Bundles are always the same, whoever sends them.
So an interrupted transfer continues, also with another sender. The state changes with each block, so its transfer
begins again. If an authority has lost all its validators, nothing new becomes final until it has others. Then the
checkpoint may be smaller than the snapshot, and the receiver executes the rest itself.

`applied`, the position of the block in the Raft log, is the only number that the ledger cannot prove.
docs/design.md#snapshots says who must confirm it.

Does not: send anything, or hold more than one piece in memory.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from comity.ledger import cbor
from comity.ledger.chain.chain import Chain
from comity.ledger.chain.layout import STATE
from comity.ledger.errors import Malformed, Misuse
from comity.ledger.merkle import HASH_BYTES, MAX_TREE_SIZE, TILE_WIDTH
from comity.ledger.state.statepages import Parts, differing
from comity.ledger.state.statestream import CHUNK_BYTES, state_chunks
from comity.ledger.store.interface import Store
from comity.ledger.tlog.note import MAX_NOTE_BYTES
from comity.ledger.tlog.tiles import entries_path, tile_path

MAX_CONSISTENCY_HASHES = 64 + 1
MAX_DESCRIPTOR_BYTES = MAX_NOTE_BYTES + (TILE_WIDTH + MAX_CONSISTENCY_HASHES + 8) * (HASH_BYTES + 8)
# Hashes of level 1 in one chunk: those of 2^20 entries.
HASHES_IN_CHUNK = 4096
_KEYS = {"applied", "consistency", "height", "note", "size", "state_root", "tail"}


@dataclass(frozen=True, slots=True)
class Descriptor:
    """Which moment a snapshot is of, and why to believe it."""

    size: int
    height: int
    applied: int
    state_root: bytes
    # A final checkpoint, and the consistency proof (RFC 6962 section 2.1.2) between `size` and its size.
    note: bytes
    consistency: tuple[bytes, ...]
    # The leaf hashes of the last, partial bundle, end to end.
    tail: bytes

    @property
    def bundles(self) -> int:
        """How many full bundles the log has."""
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
    def decode(cls, data: bytes) -> Descriptor:
        """Raises Malformed unless this is the one spelling of a descriptor whose lengths fit its size."""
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
            raise _bad("consistency: expected hashes end to end")
        if len(consistency) > MAX_CONSISTENCY_HASHES * HASH_BYTES:
            raise _bad(f"consistency: expected at most {MAX_CONSISTENCY_HASHES} hashes")
        if not isinstance(tail, bytes) or len(tail) != size % TILE_WIDTH * HASH_BYTES:
            raise _bad(f"tail: expected {size % TILE_WIDTH} hashes end to end")
        proof = tuple(consistency[at : at + HASH_BYTES] for at in range(0, len(consistency), HASH_BYTES))
        return cls(size, height, applied, state_root, note, proof, tail)


def _bad(what: str) -> Malformed:
    return Malformed("bad_snapshot_descriptor", what)


class SnapshotSource:
    """The ledger of ``store`` as it is now. `describe` once a checkpoint covering it is final; `close` at the end."""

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

    def describe(self, present: Chain, *, beyond: bool = False) -> Descriptor | None:
        """Return the descriptor, or None if no checkpoint that covers this size is final in ``present`` yet. `beyond`:
        the newest that is final will do.
        """
        head = self._chain.head
        final = present.cosigned_at_or_after(head.size)
        if final is None and beyond:
            final = present.latest_final
        if final is None or final[0] > present.size:
            return None
        width = head.size % TILE_WIDTH
        return Descriptor(
            size=head.size,
            height=head.height,
            applied=head.applied,
            state_root=head.state_root,
            note=final[1],
            consistency=tuple(present.consistency_proof(*sorted((head.size, final[0])))),
            tail=self._chain.tile(tile_path(0, head.size // TILE_WIDTH, width)) if width else b"",
        )

    def hashes(self, first_bundle: int = 0) -> Iterator[bytes]:
        """Yield the roots of the full bundles from ``first_bundle`` on, end to end, in chunks."""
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

    def differing(self, part_hashes: bytes) -> Parts:
        """The parts of the state that a receiver has otherwise whose hashes these are. Raises Malformed."""
        return differing(self._view, STATE, part_hashes)

    def state(self, chunk_bytes: int = CHUNK_BYTES, only: Parts | None = None) -> Iterator[bytes]:
        """Yield the records of the state in order of path; `only`: those of these parts."""
        return state_chunks(self._view, STATE, chunk_bytes, only)

    def close(self) -> None:
        self._view.close()
