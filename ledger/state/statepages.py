"""Which parts of two state maps differ, found by the hashes of their pages at one depth.

A part is all records whose paths begin with the same digits. Its hash in the map says what is in it, whatever the shape
above, so two maps with the same hash there have the same records. Who wants to know sends the first bytes of its
hashes (`part_hashes`); who has the other map answers with one bit a part (`differing`), and then with the records of
those.

Promises: parts that are the same are never called different. Two that differ are called the same with a chance of one
in 2^48, or by a lie: either way another root comes out than the one that was signed.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice

from comity.ledger.errors import Malformed
from comity.ledger.state.statemap import slots_of, top_of
from comity.ledger.store.interface import Store

PART_HASH_BYTES = 6
# A million parts: 6 MB of hashes, 128 KB of bits.
MAX_PART_DEPTH = 5
_LENGTHS = {PART_HASH_BYTES * 16**depth: depth for depth in range(1, MAX_PART_DEPTH + 1)}
# About so many records are to be in a part: fewer would cost more hashes than records are saved.
RECORDS_IN_PART = 8
_SAMPLE_RECORDS = 512
# Over so few parts that are the same a reader goes on: to begin anew behind them takes longer.
_GAP_PARTS = 6


def usual_depth(store: Store, prefix: bytes) -> int:
    """How many digits parts have of which each holds a few records. Paths are hashes, so a sample tells how dense."""
    start = prefix + b"v"
    count, last = 0, b""
    for key, _ in islice(store.iterate(start, start + b"\xff" * 33), _SAMPLE_RECORDS):
        count, last = count + 1, key[len(start) :]
    records = count if count < _SAMPLE_RECORDS else (count << 32) // (int.from_bytes(last[:4], "big") + 1)
    depth = 1
    while depth < MAX_PART_DEPTH and records > RECORDS_IN_PART * 16**depth:
        depth += 1
    return depth


def part_hashes(store: Store, prefix: bytes, depth: int) -> bytes:
    """The first bytes of the hash of each part of the map under ``prefix``, end to end; zeros where there is none."""
    found = bytearray(PART_HASH_BYTES * 16**depth)

    def put(part: int, hash_: bytes) -> None:
        found[part * PART_HASH_BYTES : (part + 1) * PART_HASH_BYTES] = hash_[:PART_HASH_BYTES]

    top = top_of(store, prefix)
    if top.leaf_path is not None:
        put(_part(top.leaf_path, depth), top.hash)
    start = prefix + b"p"
    for level in range(depth):
        for key, page in store.iterate(start + bytes((level,)), start + bytes((level + 1,))):
            digits = key[len(start) + 1 :]
            first = int.from_bytes(digits, "big") >> 4 * (2 * len(digits) - level) << 4
            for index, hash_, leaf_path in slots_of(page):
                if leaf_path is not None:
                    put(_part(leaf_path, depth), hash_)
                elif level == depth - 1:
                    put(first | index, hash_)
    return bytes(found)


def _part(path: bytes, depth: int) -> int:
    return int.from_bytes(path[:4], "big") >> 32 - 4 * depth


def are_part_hashes(data: bytes) -> bool:
    """Whether there are as many as a state has parts at some depth."""
    return len(data) in _LENGTHS


def depth_of_hashes(hashes: bytes) -> int:
    """The depth of the parts that these are the hashes of. Raises Malformed."""
    depth = _LENGTHS.get(len(hashes))
    if depth is None:
        raise Malformed("bad_state_parts", f"expected one of {list(_LENGTHS)} bytes of hashes, got {len(hashes)}")
    return depth


class Parts:
    """Some of the parts of a state; ``bits`` has one a part, the first part's the highest of the first byte."""

    def __init__(self, depth: int, bits: bytes) -> None:
        if len(bits) * 8 != 16**depth:
            raise Malformed("bad_state_parts", f"expected {16**depth // 8} bytes for parts, got {len(bits)}")
        self.depth = depth
        self.bits = bits
        self._shift = 32 - 4 * depth

    def __contains__(self, path: bytes) -> bool:
        part = int.from_bytes(path[:4], "big") >> self._shift
        return bool(self.bits[part >> 3] & 0x80 >> (part & 7))

    def records(self, store: Store, value_prefix: bytes, after: bytes, last: bytes) -> Iterator[tuple[bytes, bytes]]:
        """Path and record of what a map has in these parts with ``after`` < path <= ``last``, in order."""
        low = int.from_bytes(after[:4], "big") >> self._shift if after else 0
        high = int.from_bytes(last[:4], "big") >> self._shift
        bits, shift = self.bits, self._shift
        for first, end in self._runs(low, high + 1):
            start = (first << self._shift).to_bytes(4, "big")
            if after and start <= after:
                start = after + b"\x00"
            stop = last + b"\x00" if end > high else (end << self._shift).to_bytes(4, "big")
            for key, record in store.iterate(value_prefix + start, value_prefix + stop):
                path = key[-32:]
                part = int.from_bytes(path[:4], "big") >> shift  # as `in`, without a call for each record
                if bits[part >> 3] & 0x80 >> (part & 7):
                    yield path, record

    def _runs(self, low: int, stop: int) -> Iterator[tuple[int, int]]:
        """From which to before which part there are some that belong here, with short gaps."""
        first = end = -1
        part, bits = low, self.bits
        while part < stop:
            if not part & 7 and not bits[part >> 3]:
                part += 8
                continue
            if bits[part >> 3] & 0x80 >> (part & 7):
                if first < 0:
                    first = part
                elif part - end > _GAP_PARTS:
                    yield first, end
                    first = part
                end = part + 1
            part += 1
        if first >= 0:
            yield first, min(end, stop)


def differing(store: Store, prefix: bytes, theirs: bytes) -> Parts:
    """The parts that are not the same in the map under ``prefix`` and in that of these hashes. Raises Malformed."""
    depth = depth_of_hashes(theirs)
    ours = part_hashes(store, prefix, depth)
    width = 8 * PART_HASH_BYTES
    bits = bytearray(16**depth // 8)
    for at in range(len(bits)):
        eight = at * width
        if ours[eight : eight + width] != theirs[eight : eight + width]:
            for index in range(8):
                begin = eight + index * PART_HASH_BYTES
                if ours[begin : begin + PART_HASH_BYTES] != theirs[begin : begin + PART_HASH_BYTES]:
                    bits[at] |= 0x80 >> index
    return Parts(depth, bytes(bits))
