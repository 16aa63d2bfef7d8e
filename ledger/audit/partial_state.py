"""A self-verifying part of the state: the records that some blocks use, and the hashes of all others.

After a run of blocks has been executed, it is known which records they read and wrote. The earlier values of these
records, together with the hashes of their siblings, give the state root that the log recorded before the run. So
anybody can execute the same blocks again from this part alone, without trusting its source. Subtrees are encoded from
the top down:

    0                                       an empty subtree
    1  length of key (2) and value (4)      a record that is used: key, value
    2  path (32), SHA-256 of value (32)     an unused record that is alone in its subtree
    3  bitmap (2), a subtree for each bit   a page on the path to a used record; the bitmap marks occupied slots
    4  hash (32)                            a page with no used record below it

Guarantees: if a part has the right root, the blocks read from it exactly what the full state has, or
`MissingFromPartialState` is raised. A hash (4) must belong to a page, not to a single record that belongs one level
higher. This is checked where it matters: when the hash has no sibling left.

The caller supplies the trusted root.
"""

from collections.abc import Callable, Mapping
from functools import cache
from hashlib import sha256

from comity._ledger.audit.state import AuditState, SpillingCache, altered_leaves
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.state.statemap import (
    EMPTY_SLOT,
    Page,
    PageBatch,
    Slot,
    stored_page_key,
)
from comity._ledger.state.stateproof import EMPTY, MAX_DEPTH, digit
from comity._ledger.store.interface import StoreUnavailable

NOTHING, RECORD, OTHER_RECORD, PAGE, HASH = range(5)
MAX_CACHED_VALUE_HASHES = 64 * 1024

ALL_QUADS = 0xF

# A key's path, the key, and its value before the run of blocks.
_Touched = tuple[bytes, bytes, bytes | None]


@cache
def _used_slots(used: int) -> tuple[int, ...]:
    return tuple(index for index in range(16) if used >> index & 1)


class MissingFromPartialState(StoreUnavailable):
    """Execution needs data that the partial state lacks. This is a fault of the partial state, not of the blocks."""


class PartialState:
    """An in-memory state with only the records that a segment needs. Not thread-safe."""

    def __init__(self, data: bytes, root: bytes) -> None:
        """Parse an encoded part. Raises Malformed if it is invalid, and Untrue if its root is not ``root``."""
        self._pages: dict[bytes, Page | None] = {}
        self._values: dict[bytes, bytes | None] = {}
        try:
            self._top, end = self._read_subtree(data, 0, 0, bytearray(32))
        except IndexError:
            end = -1
        if end != len(data):
            raise Malformed("bad_state_part", f"the part of the state has a wrong length: {len(data)} bytes")
        if self._top.hash != root:
            raise Untrue("state_differs", f"it hashes to state root {self._top.hash.hex()}, expected {root.hex()}")

    @property
    def root(self) -> bytes:
        return self._top.hash

    def get(self, key: str) -> bytes | None:
        """Return the value of ``key``, or None where the pages show that there is none."""
        name = key.encode()
        if name not in self._values:
            self._check_absent(name)
            self._values[name] = None
        return self._values[name]

    def apply(self, changes: Mapping[str, bytes | None]) -> None:
        """Set (bytes) and remove (None) keys. An exception leaves the state unusable."""
        if changes:
            values, leaves = altered_leaves(changes)
            batch = _ObservedBatch(self._page, self._check_page)
            self._top = batch.set(self._top, leaves)
            self._pages.update(batch.pages)
            self._values.update(values)

    def _check_absent(self, name: bytes) -> None:
        path = sha256(name).digest()
        found, depth = self._top.leaf_path, 0
        used = self._top.hash != EMPTY
        while used and found is None:
            page, index = self._page(stored_page_key(b"", depth, path)), digit(path, depth)
            used, found = bool(page.used >> index & 1), page.leaf_path(index)
            depth += 1
        if found == path:
            raise MissingFromPartialState(f"the value of {name!r} was left out of the part of the state")

    def _page(self, page_key: bytes) -> Page:
        page = self._pages.get(page_key)
        if page is None:
            raise MissingFromPartialState(f"page {page_key.hex()} was left out of the part of the state")
        return page

    def _check_page(self, batch: PageBatch, depth: int, path: bytes) -> None:
        page_key = stored_page_key(b"", depth, path)
        if page_key not in batch.pages:
            self._page(page_key)

    def _read_subtree(self, data: bytes, at: int, depth: int, place: bytearray) -> tuple[Slot, int]:
        """Parse the subtree at offset ``at``. Return it and its end offset, which is beyond the data if that is
        truncated.

        ``place`` has the digits of the path to it; those from ``depth`` on are zero.
        """
        kind = data[at]
        at += 1
        if kind == HASH:
            return Slot(data[at : at + 32], None), at + 32
        if kind == OTHER_RECORD:
            path = data[at : at + 32]
            return Slot(sha256(b"\x01" + data[at : at + 64]).digest(), path), at + 64
        if kind == RECORD:
            value_at = at + 6 + int.from_bytes(data[at : at + 2], "big")
            end = value_at + int.from_bytes(data[at + 2 : at + 6], "big")
            name, value = data[at + 6 : value_at], data[value_at:end]
            self._values[name] = value
            path = sha256(name).digest()
            return Slot(sha256(b"\x01" + path + sha256(value).digest()).digest(), path), end
        if kind == PAGE and depth < MAX_DEPTH:
            return self._read_page(data, at, depth, place)
        if kind == NOTHING:
            return EMPTY_SLOT, at
        raise Malformed("bad_state_part", f"no subtree begins with {kind} at depth {depth}")

    def _read_page(self, data: bytes, at: int, depth: int, place: bytearray) -> tuple[Slot, int]:
        used, leaf_bits = int.from_bytes(data[at : at + 2], "big"), 0
        at += 2
        hashes, paths = [EMPTY] * 16, []
        byte, shift, above = depth >> 1, 0 if depth & 1 else 4, place[depth >> 1]
        for index in _used_slots(used):
            if data[at] == HASH:  # the common case, handled inline
                hash_, path, at = data[at + 1 : at + 33], None, at + 33
            else:
                place[byte] = above | index << shift
                (hash_, path), at = self._read_subtree(data, at, depth + 1, place)
            if hash_ == EMPTY:  # an empty slot marked as used would stop the page from collapsing
                raise Malformed("bad_state_part", f"a slot marked as used is empty, at depth {depth}")
            hashes[index] = hash_
            if path is not None:
                leaf_bits |= 1 << index
                paths.append(path)
        place[byte] = above
        page = Page(bytearray(b"".join(hashes)), bytearray(128), used, leaf_bits, b"".join(paths))
        page.stale = ALL_QUADS
        page.rehash()
        self._pages[stored_page_key(b"", depth, bytes(place))] = page
        return Slot(page.hash(), None), at


class _ObservedBatch(PageBatch):
    """A page batch that reports pages left with a single child page, whose content decides whether it collapses."""

    def __init__(self, load: Callable[[bytes], Page], lone: Callable[[PageBatch, int, bytes], None]) -> None:
        super().__init__(load, b"")
        self._lone = lone

    def _hashed(self, page: Page) -> Slot:
        if page.shrunk and page.used and not page.used & page.used - 1 and not page.leaf_bits:
            depth, path = page.key[0], bytearray(page.key[1:].ljust(32, b"\0"))
            path[depth >> 1] |= page.used.bit_length() - 1 << (0 if depth & 1 else 4)
            self._lone(self, depth + 1, bytes(path))
        return super()._hashed(page)


class RecordingState(AuditState):
    """A full audit state that records which keys were read or written since `begin`."""

    def __init__(self) -> None:
        super().__init__()
        self._value_hashes: SpillingCache[bytes] = SpillingCache(
            self._scratch, b"h", MAX_CACHED_VALUE_HASHES, bytes, bytes
        )
        self.begin()

    def begin(self) -> None:
        """Start a new recording."""
        self._first = self._top
        # The content before the first change: values by key, pages by position.
        self._touched: dict[bytes, bytes | None] = {}
        self._before: dict[bytes, bytes] = {}
        # Paths to pages that must be included, though none of their keys was touched.
        self._lone: set[bytes] = set()

    def get(self, key: str) -> bytes | None:
        value = super().get(key)
        self._touched.setdefault(key.encode(), value)
        return value

    def apply(self, changes: Mapping[str, bytes | None]) -> None:
        hashes: dict[bytes, bytes | None] = {}
        for key, value in changes.items():
            name = key.encode()
            if name not in self._touched:
                self._touched[name] = self._values.get(name)
            hashes[sha256(name).digest()] = None if value is None else sha256(value).digest()
        super().apply(changes)
        self._value_hashes.put(hashes)

    def load(self, records: Mapping[str, bytes]) -> None:
        self.apply(records)
        self.begin()  # or the recording would hold the whole state in memory

    def _page(self, page_key: bytes) -> Page:
        page = super()._page(page_key)
        if page_key not in self._before:
            self._before[page_key] = page.encode()
        return page

    def _batch(self) -> PageBatch:
        return _ObservedBatch(self._page, lambda batch, depth, path: self._lone.add(path))

    def part(self) -> bytes:
        """Encode the part of the state, as it was at `begin`, that has been touched since."""
        touched = [(sha256(name).digest(), name, value) for name, value in self._touched.items()]
        touched += [(path, b"", None) for path in self._lone]
        touched.sort(key=lambda each: each[0])
        out: list[bytes] = []
        self._encode_subtree(out, self._first, 0, touched)
        return b"".join(out)

    def _encode_subtree(self, out: list[bytes], slot: Slot, depth: int, touched: list[_Touched]) -> None:
        if slot.hash == EMPTY:
            out.append(bytes((NOTHING,)))
        elif slot.leaf_path is not None:
            self._encode_record(out, slot.leaf_path, touched)
        elif not touched:
            out += (bytes((HASH,)), slot.hash)
        else:
            page_key = stored_page_key(b"", depth, touched[0][0])
            stored = self._before.get(page_key)
            page = super()._page(page_key) if stored is None else Page.decode(stored)
            below: list[list[_Touched]] = [[] for _ in range(16)]
            for each in touched:
                below[digit(each[0], depth)].append(each)
            out += (bytes((PAGE,)), page.used.to_bytes(2, "big"))
            for index in _used_slots(page.used):
                self._encode_subtree(out, page.slot(index), depth + 1, below[index])

    def _encode_record(self, out: list[bytes], path: bytes, touched: list[_Touched]) -> None:
        for each, name, value in touched:
            if each == path and value is not None:
                out += (bytes((RECORD,)), len(name).to_bytes(2, "big"), len(value).to_bytes(4, "big"), name, value)
                return
        value_hash = self._value_hashes.get(path)
        if value_hash is None:
            raise MissingFromPartialState(f"the value at {path.hex()} is not known any more")
        out += (bytes((OTHER_RECORD,)), path, value_hash)
