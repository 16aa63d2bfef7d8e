"""Finds which parts of two state maps differ by comparing the hashes of their pages at one depth.

A part is the set of records whose paths begin with the same digits. Its hash depends only on those records, so two maps
with the same hash for a part have the same records in it. The receiver sends truncated hashes of its parts
(`part_hashes`); the sender responds with one bit per part (`differing_parts`), and then with the records of the
differing parts.

Guarantees: equal parts are never reported as different. Different parts are reported as equal with a probability of one
in 2^48, or by a dishonest sender; either way the resulting root differs from the signed one.
"""

from collections.abc import Iterator
from itertools import islice

from comity._ledger.errors import Malformed
from comity._ledger.state.statemap import slots_of, top_of
from comity._ledger.store.interface import Store

PART_HASH_BYTES = 6
# A million parts: 6 MB of hashes, 128 KB of bits.
MAX_PART_DEPTH = 5
_LENGTHS = {PART_HASH_BYTES * 16**depth: depth for depth in range(1, MAX_PART_DEPTH + 1)}
# The target number of records per part: with fewer, the extra hashes would cost more than they save.
RECORDS_IN_PART = 8
_SAMPLE_RECORDS = 512
# A gap of up to this many equal parts is scanned, because a new seek would take longer.
_GAP_PARTS = 6


def choose_part_depth(store: Store, prefix: bytes) -> int:
    """Return the depth at which each part has a few records, estimated from a sample of the evenly spread paths."""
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
    """Return the concatenated truncated hashes of all parts of the map under ``prefix``; zeros for an empty part."""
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
    """Return whether `data` has the length of the part hashes of some depth."""
    return len(data) in _LENGTHS


def depth_of_hashes(hashes: bytes) -> int:
    """Return the depth that these part hashes belong to, from their length. Raises Malformed."""
    depth = _LENGTHS.get(len(hashes))
    if depth is None:
        raise Malformed("bad_state_parts", f"expected one of {list(_LENGTHS)} bytes of hashes, got {len(hashes)}")
    return depth


class StateParts:
    """A subset of a state's parts, as a bitmap with one bit per part, most significant bit first."""

    def __init__(self, depth: int, bits: bytes) -> None:
        if len(bits) * 8 != 16**depth:
            raise Malformed("bad_state_parts", f"expected {16**depth // 8} bytes for parts, got {len(bits)}")
        self.bits = bits
        self._shift = 32 - 4 * depth

    def __contains__(self, path: bytes) -> bool:
        part = int.from_bytes(path[:4], "big") >> self._shift
        return bool(self.bits[part >> 3] & 0x80 >> (part & 7))

    def records(self, store: Store, value_prefix: bytes, after: bytes, last: bytes) -> Iterator[tuple[bytes, bytes]]:
        """Yield a map's (path, record) pairs in these parts with ``after`` < path <= ``last``, in path order."""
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
                part = int.from_bytes(path[:4], "big") >> shift  # `__contains__`, inlined for speed
                if bits[part >> 3] & 0x80 >> (part & 7):
                    yield path, record

    def _runs(self, low: int, stop: int) -> Iterator[tuple[int, int]]:
        """Yield half-open ranges that cover the selected parts, merging ranges separated by short gaps."""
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


def differing_parts(store: Store, prefix: bytes, theirs: bytes) -> StateParts:
    """Return the parts in which the map under ``prefix`` differs from the hashes `theirs`. Raises Malformed."""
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
    return StateParts(depth, bytes(bits))
