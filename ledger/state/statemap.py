"""A Merkle map of all state records, with one root hash and proofs that a key has a value or has none.

Guarantees: the root depends only on the contents, not on the order of writes. `StateMap.update` only computes: the
caller writes the returned batch together with the rest of the block, and then calls `adopt`. If that write fails, the
map is unchanged.

A key's position is its path: the SHA-256 of its UTF-8 text, read as 64 digits of four bits. The hash of all entries
whose paths share the first *d* digits is:

    no entry        32 zero bytes
    one entry       leaf(path, value) = SHA-256(0x01 || path || SHA-256(value))
    more            page = SHA-256(0x02 || quad 0 .. quad 3), over the sixteen subsets given by digit *d*, where
                    quad = SHA-256(0x03 || child 0 .. child 3), or 32 zero bytes if all four are empty

So a single entry is stored as high as possible, and removing an entry gives the same map as if it had never existed. A
page has sixteen children because pages are read and written as a unit. Four children share a hash because that keeps
proofs short; a binary trie would need more hashing for each write.

Store keys, under a prefix: ``r`` the root; ``p`` + depth + path digits, a page; ``v`` + path, a key and its value.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache
from hashlib import sha256
from typing import NamedTuple

from comity._ledger.errors import Misuse, UnknownDurableState
from comity._ledger.state.stateproof import EMPTY, MAX_DEPTH, StateProof, digit, leaf_hash, state_path
from comity._ledger.store.interface import Store

MAX_STATE_KEY_BYTES = 512
MAX_STATE_VALUE_BYTES = 1024 * 1024
# About 1 KB each in memory.
CACHE_PAGES = 16 * 1024
# How many times a proof is attempted when concurrent updates invalidate it.
MAX_PROOF_ATTEMPTS = 100


class Slot(NamedTuple):
    """A child of a page: empty, a single leaf (which has a path), or another page."""

    hash: bytes
    leaf_path: bytes | None


EMPTY_SLOT = Slot(EMPTY, None)

_LEAF, _QUAD, _PAGE = b"\x01", b"\x03", b"\x02"
_ALL_USED = 0xFFFF
_ALL_QUADS = 0xF
_PATH_BITS = 256
# Placeholder in the slot of a page that is still open; any non-empty value works.
_NOT_YET_HASHED = b"\xff" * 32
# A page with at least this many used slots is stored in its dense in-memory layout.
_DENSE_SLOTS = 9
_DENSE_BYTES = 4 + 512 + 128
_BYTES = tuple(bytes((value,)) for value in range(256))
# For each four-bit mask, the quads that it selects.
_QUADS = tuple(tuple(quad for quad in range(4) if mask >> quad & 1) for mask in range(16))


@cache
def _offsets(used: int) -> tuple[int, ...]:
    """Return the byte offsets of the slots set in a bitmap. Of the 65,536 bitmaps, only a few hundred occur."""
    return tuple(index * 32 for index in range(16) if used >> index & 1)


class Page:
    """An inner node of the map with sixteen slots: their hashes, bitmaps of used slots and leaves, and leaf paths.

    The layout is flat because a page is loaded, hashed and stored far more often than a single slot is read.
    """

    __slots__ = ("at", "hashes", "key", "leaf_bits", "leaf_paths", "quads", "shrunk", "stale", "used")

    def __init__(self, hashes: bytearray, quads: bytearray, used: int, leaf_bits: int, leaf_paths: bytes) -> None:
        self.hashes = hashes
        self.quads = quads
        self.used = used
        self.leaf_bits = leaf_bits
        self.leaf_paths = leaf_paths
        # The remaining fields are used by the `PageBatch` that has the page open. A bitmap of the quads that need
        # rehashing.
        self.stale = 0
        # Whether it may now be too small to be a page; its store key; and its slot in the parent page.
        self.shrunk = False
        self.key = b""
        self.at = 0

    @classmethod
    def empty(cls) -> Page:
        return cls(bytearray(512), bytearray(128), 0, 0, b"")

    def leaf_path(self, index: int) -> bytes | None:
        bits = self.leaf_bits
        if not bits >> index & 1:
            return None
        offset = (bits & (1 << index) - 1).bit_count() * 32
        return self.leaf_paths[offset : offset + 32]

    def slot(self, index: int) -> Slot:
        return Slot(bytes(self.hashes[index * 32 : index * 32 + 32]), self.leaf_path(index))

    def put(self, index: int, child: bytes, leaf_path: bytes | None) -> None:
        """Set a slot; its quad is stale until `rehash`."""
        self.stale |= 1 << (index >> 2)
        self.hashes[index * 32 : index * 32 + 32] = child
        bits, bit = self.leaf_bits, 1 << index
        self.used = self.used & ~bit if child == EMPTY else self.used | bit
        if leaf_path is None and not bits & bit:
            return
        offset = (bits & bit - 1).bit_count() * 32
        after = offset + 32 if bits & bit else offset
        if leaf_path is None:
            self.leaf_bits = bits & ~bit
            self.leaf_paths = self.leaf_paths[:offset] + self.leaf_paths[after:]
        else:
            self.leaf_bits = bits | bit
            self.leaf_paths = self.leaf_paths[:offset] + leaf_path + self.leaf_paths[after:]

    def rehash(self) -> None:
        """Recompute the hashes of the stale quads."""
        for quad in _QUADS[self.stale]:
            if self.used >> quad * 4 & 0xF:
                children = self.hashes[quad * 128 : quad * 128 + 128]
                self.quads[quad * 32 : quad * 32 + 32] = sha256(_QUAD + children).digest()
            else:
                self.quads[quad * 32 : quad * 32 + 32] = EMPTY
        self.stale = 0

    def lone_slot(self) -> Slot | None:
        """Return the only used slot, `EMPTY_SLOT` if none is used, or None if two or more are."""
        used = self.used
        if used & used - 1:
            return None
        return self.slot(used.bit_length() - 1) if used else EMPTY_SLOT

    def hash(self) -> bytes:
        return sha256(_PAGE + self.quads).digest()

    def encode(self) -> bytes:
        """Encode the page: two bitmaps (leaf slots, used slots), the used hashes, and the leaf paths.

        A page more than half full has 0xFFFF as its second bitmap, followed by all its hashes and quads as they are in
        memory: packing them and rehashing the quads would cost more than the extra bytes.
        """
        used = self.used
        head = self.leaf_bits.to_bytes(2, "big")
        if used.bit_count() >= _DENSE_SLOTS:
            return b"".join((head, b"\xff\xff", self.hashes, self.quads, self.leaf_paths))
        hashes = self.hashes
        return b"".join(
            (head, used.to_bytes(2, "big"), *[hashes[at : at + 32] for at in _offsets(used)], self.leaf_paths)
        )

    @classmethod
    def decode(cls, data: bytes) -> Page:
        leaf_bits, used = int.from_bytes(data[:2], "big"), int.from_bytes(data[2:4], "big")
        paths_start = _DENSE_BYTES if used == _ALL_USED else 4 + 32 * used.bit_count()
        if len(data) < 4 or leaf_bits & ~used or len(data) != paths_start + 32 * leaf_bits.bit_count():
            raise UnknownDurableState(f"a page of the state map is malformed: {len(data)} bytes")
        if used == _ALL_USED:
            hashes = bytearray(data[4:516])
            if EMPTY in data[4:516]:
                used = sum(1 << index for index in range(16) if any(hashes[index * 32 : index * 32 + 32]))
            return cls(hashes, bytearray(data[516:_DENSE_BYTES]), used, leaf_bits, data[_DENSE_BYTES:])
        hashes = bytearray(512)
        for number, at in enumerate(_offsets(used)):
            hashes[at : at + 32] = data[4 + 32 * number : 36 + 32 * number]
        page = cls(hashes, bytearray(128), used, leaf_bits, data[paths_start:])
        page.stale = _ALL_QUADS
        page.rehash()
        return page


@dataclass(frozen=True, slots=True)
class StateUpdate:
    """The result of a batch of changes: the new root, and the writes to persist before `StateMap.adopt`."""

    root: bytes
    writes: Mapping[bytes, bytes | None]
    base: bytes  # the root that this was computed from
    top: Slot = field(repr=False)
    pages: Mapping[bytes, Page | None] = field(repr=False)


class ProvenRecord(NamedTuple):
    """A record's value (None if it does not exist) with its proof under ``root``."""

    root: bytes
    value: bytes | None
    proof: StateProof


class StateMap:
    """The Merkle map stored under ``prefix`` in ``store``. One thread updates; any thread may `get` and `prove`."""

    def __init__(
        self,
        store: Store,
        prefix: bytes = b"",
        *,
        cache_pages: int = CACHE_PAGES,
        find_page: Callable[[bytes], bytes | None] | None = None,
    ) -> None:
        """`find_page` is an optional faster replacement for the store's `get`, used when updates read pages."""
        self._store = store
        self._find_page = find_page
        self._root_key = prefix + b"r"
        self._page_prefix = prefix + b"p"
        self._value_prefix = prefix + b"v"
        # A two-generation page cache: recently used pages are in the young one, and the old one is dropped on rotation.
        self._young: dict[bytes, Page | None] = {}
        self._old: dict[bytes, Page | None] = {}
        self._generation_pages = max(1, cache_pages // 2)
        # Pages are modified in place, which costs half as much as copying them; only updates read the cache. Until the
        # latest update is adopted, the cached pages may therefore describe a state that is never committed.
        self._altered = False
        self._latest: StateUpdate | None = None
        self._top = self._load_top()

    @property
    def root(self) -> bytes:
        return self._top.hash

    def get(self, key: str) -> bytes | None:
        """Return the value of ``key``, or None."""
        return self._read_value(state_path(key), key)

    def items(self) -> Iterator[tuple[str, bytes]]:
        """Yield every key and value in path order, without loading them all into memory."""
        start = self._value_prefix
        for stored_key, record in self._store.iterate(start, start + b"\xff" * 33):
            key, value = _decode_value(record)
            if state_path(key) != stored_key[len(start) :]:
                raise UnknownDurableState(f"the value of state key {key!r} is stored in the wrong place")
            yield key, value

    def update(self, changes: Mapping[str, bytes | None]) -> StateUpdate:
        """Compute, without writing, the update that sets (bytes) or removes (None) each key of ``changes``."""
        if self._altered:
            self._clear_page_cache()
        writes: dict[bytes, bytes | None] = {}
        leaves: list[tuple[bytes, bytes]] = []
        value_prefix = self._value_prefix
        for key, value in changes.items():
            name = key.encode()
            path = sha256(name).digest()
            if value is None:
                leaves.append((path, EMPTY))
                writes[value_prefix + path] = None
            else:
                leaves.append((path, sha256(_LEAF + path + sha256(value).digest()).digest()))
                writes[value_prefix + path] = _encode_value(name, value)
        top = self._top
        pages: dict[bytes, Page | None] = {}
        if leaves:
            leaves.sort()
            self._altered = True
            batch = PageBatch(self._cached_page, self._page_prefix)
            pages = batch.pages
            top = batch.set(top, leaves)
            for page_key, page in pages.items():
                writes[page_key] = None if page is None else page.encode()
        writes[self._root_key] = top.hash + (top.leaf_path or b"")
        self._latest = StateUpdate(root=top.hash, writes=writes, base=self._top.hash, top=top, pages=pages)
        return self._latest

    def adopt(self, update: StateUpdate) -> None:
        """Make ``update`` the current state. Call after its writes are durable."""
        if update.base != self._top.hash:
            raise Misuse("the update was computed from another state root")
        if update is not self._latest:
            self._clear_page_cache()
        self._latest = None
        self._altered = False
        self._young.update(update.pages)
        self._rotate_page_cache()
        self._top = update.top

    def prove(self, key: str) -> StateProof:
        """Return the proof that ``key`` has the value that `get` returns, or none, under `root`."""
        return self.prove_record(key).proof

    def prove_record(self, key: str) -> ProvenRecord:
        """Return a consistent set of the value of ``key``, its proof, and the root that the proof leads to.

        A concurrent update could mix two states in one proof. So the root is read first, the proof is checked against
        it, and everything is read again if an update intervened.
        """
        path = state_path(key)
        for _ in range(MAX_PROOF_ATTEMPTS):
            stored = self._store.get(self._root_key)
            top = _decode_top(stored)
            fault = f"the state map does not hash to its root {top.hash.hex()} at key {key!r}"
            try:
                proof, value = self._prove(path, key, top)
                if proof.root(path, value) == top.hash:
                    return ProvenRecord(top.hash, value, proof)
            except UnknownDurableState as error:
                fault = str(error)
            if self._store.get(self._root_key) == stored:
                raise UnknownDurableState(fault)
        raise UnknownDurableState(f"the state map changed faster than a proof of {key!r} could be read")

    def _prove(self, path: bytes, key: str, slot: Slot) -> tuple[StateProof, bytes | None]:
        siblings, slot = descend(self._read_page, self._page_prefix, path, slot)
        other: tuple[bytes, bytes] | None = None
        value = None
        if slot.leaf_path == path:
            value = self._read_value(path, key)
        elif slot.leaf_path is not None:
            record = self._store.get(self._value_prefix + slot.leaf_path)
            if record is None:
                raise UnknownDurableState(f"the value at path {slot.leaf_path.hex()} of the state map is missing")
            other = (slot.leaf_path, sha256(_decode_value(record)[1]).digest())
        return StateProof(siblings, other), value

    def verify_all(self) -> None:
        """Rehash all values, and raise `UnknownDurableState` unless they give `root`. Reads the whole map."""
        leaves = ((state_path(key), leaf_hash(state_path(key), sha256(value).digest())) for key, value in self.items())
        found = root_of_sorted_leaves(leaves)
        if found != self.root:
            raise UnknownDurableState(f"state values hash to {found.hex()}, expected root {self.root.hex()}")

    def _load_top(self) -> Slot:
        top = _decode_top(self._store.get(self._root_key))
        if top.leaf_path is None and top.hash != EMPTY:
            found = self._read_page(stored_page_key(self._page_prefix, 0, b"")).hash()
            if found != top.hash:
                raise UnknownDurableState(
                    f"the root page of the state map hashes to {found.hex()}, expected {top.hash.hex()}"
                )
        return top

    def _read_value(self, path: bytes, key: str) -> bytes | None:
        record = self._store.get(self._value_prefix + path)
        if record is None:
            return None
        stored_key, value = _decode_value(record)
        if stored_key != key:
            raise UnknownDurableState(f"the value of state key {key!r} is stored as that of {stored_key!r}")
        return value

    def _read_page(self, page_key: bytes, find: Callable[[bytes], bytes | None] | None = None) -> Page:
        data = (find or self._store.get)(page_key)
        if data is None:
            raise UnknownDurableState(f"page {page_key.hex()} of the state map is missing")
        return Page.decode(data)

    def _cached_page(self, page_key: bytes) -> Page:
        page = self._young.get(page_key)
        if page is None:
            page = self._old.get(page_key) or self._read_page(page_key, self._find_page)
            self._young[page_key] = page
        return page

    def _clear_page_cache(self) -> None:
        """Drop the page cache, which an update that was never adopted has modified."""
        self._young = {}
        self._old = {}
        self._altered = False

    def _rotate_page_cache(self) -> None:
        if len(self._young) >= self._generation_pages:
            self._old = self._young
            self._young = {}


class PageBatch:
    """One update of the state map in progress. `load` returns a page to modify; ``pages`` collects the modified ones.

    The empty hash is always the `EMPTY` object itself here, so that the innermost loop can test it with ``is``.
    """

    def __init__(self, load: Callable[[bytes], Page], page_prefix: bytes) -> None:
        self._load = load
        self._page_prefix = page_prefix
        self.pages: dict[bytes, Page | None] = {}

    def set(self, top: Slot, leaves: list[tuple[bytes, bytes]]) -> Slot:
        """Apply ``leaves``, pairs of path and leaf hash (or EMPTY to remove) in path order, and return the new top
        slot.

        The pages on the path to a leaf stay open until a later leaf branches off above them, so each page is loaded and
        hashed once, however many leaves are below it.
        """
        path, leaf = leaves[0]
        if top.leaf_path is None and top.hash != EMPTY:
            way = [self._open(0, path)]
        elif len(leaves) == 1 and (top.leaf_path is None or top.leaf_path == path):
            return EMPTY_SLOT if leaf is EMPTY else Slot(leaf, path)
        else:
            way = [self._open_new(0, path, top)]
        number = int.from_bytes(path, "big")
        for path, leaf in leaves:
            before, number = number, int.from_bytes(path, "big")
            common = _PATH_BITS - (number ^ before).bit_length() >> 2
            while len(way) > common + 1:
                self._close(way)
            page, depth = way[-1], len(way) - 1
            while True:
                byte = path[depth >> 1]
                index = byte & 15 if depth & 1 else byte >> 4
                bit = 1 << index
                if not page.used & bit:
                    if leaf is not EMPTY:
                        page.put(index, leaf, path)
                    break
                if not page.leaf_bits & bit:
                    depth += 1
                    page = self._open(depth, path)
                elif page.leaf_paths.startswith(path, (page.leaf_bits & bit - 1).bit_count() << 5):
                    if leaf is EMPTY:
                        page.put(index, EMPTY, None)
                        page.shrunk = True
                    else:
                        page.hashes[index << 5 : (index << 5) + 32] = leaf
                        page.stale |= 1 << (index >> 2)
                    break
                elif leaf is EMPTY:
                    break
                else:  # another leaf occupies the slot: the two diverge further down
                    other = page.slot(index)
                    page.put(index, _NOT_YET_HASHED, None)
                    depth += 1
                    page = self._open_new(depth, path, other)
                page.at = index
                way.append(page)
        while len(way) > 1:
            self._close(way)
        return self._hashed(way[0])

    def _open(self, depth: int, path: bytes) -> Page:
        key = stored_page_key(self._page_prefix, depth, path)
        page = self.pages[key] = self._load(key)
        page.key = key
        return page

    def _open_new(self, depth: int, path: bytes, other: Slot) -> Page:
        """Create a page in place of a slot, moving the slot's leaf (if any) into it."""
        key = stored_page_key(self._page_prefix, depth, path)
        page = self.pages[key] = Page.empty()
        page.key = key
        if other.leaf_path is not None:
            page.put(digit(other.leaf_path, depth), other.hash, other.leaf_path)
        page.shrunk = True
        return page

    def _close(self, way: list[Page]) -> None:
        """Hash the deepest open page into its parent."""
        child = way.pop()
        page, index = way[-1], child.at
        if child.shrunk:
            new = self._hashed(child)
            page.put(index, new.hash, new.leaf_path)
            page.shrunk = page.shrunk or new.leaf_path is not None or new is EMPTY_SLOT
            return
        child.rehash()
        page.hashes[index << 5 : (index << 5) + 32] = child.hash()
        page.stale |= 1 << (index >> 2)

    def _hashed(self, page: Page) -> Slot:
        """Return the slot that represents a finished page in its parent. A page with at most one leaf is removed."""
        if page.shrunk:
            page.shrunk = False
            lone = page.lone_slot()
            # A page whose only child is a page stays: it holds at least two entries, which diverge further down.
            if lone is not None and (lone.leaf_path is not None or lone is EMPTY_SLOT):
                self.pages[page.key] = None
                return lone
        page.rehash()
        return Slot(page.hash(), None)


def descend(
    read_page: Callable[[bytes], Page], page_prefix: bytes, path: bytes, slot: Slot
) -> tuple[tuple[tuple[bytes, ...], ...], Slot]:
    """Follow a path from `slot` down to a leaf or an empty slot. Return the siblings of each page, and that slot."""
    siblings: list[tuple[bytes, ...]] = []
    while slot.leaf_path is None and slot.hash != EMPTY:
        page = read_page(stored_page_key(page_prefix, len(siblings), path))
        index = digit(path, len(siblings))
        quad = index >> 2
        children = [bytes(page.hashes[at * 32 : at * 32 + 32]) for at in range(quad * 4, quad * 4 + 4)]
        siblings.append(
            tuple(children[at] for at in range(4) if at != index & 3)
            + tuple(bytes(page.quads[at * 32 : at * 32 + 32]) for at in range(4) if at != quad)
        )
        slot = page.slot(index)
    return tuple(siblings), slot


def root_of_sorted_leaves(leaves: Iterable[tuple[bytes, bytes]]) -> bytes:
    """Compute the root of (path, leaf hash) pairs in path order, keeping only one path's pages in memory."""
    # One open page per depth along the last leaf's path; a page closes when a later path leaves it.
    open_pages: list[Page] = []
    pending: Slot = EMPTY_SLOT  # the last leaf, not yet placed: its depth depends on the next one
    shared_before = -1
    for path, leaf in leaves:
        if pending.leaf_path is not None:
            if path <= pending.leaf_path:
                raise Misuse("leaves are out of order")
            shared = _shared_digits(pending.leaf_path, path)
            _place(open_pages, pending, max(shared, shared_before))
            _close(open_pages, pending.leaf_path, shared)
            shared_before = shared
        pending = Slot(leaf, path)
    if pending.leaf_path is None:
        return EMPTY
    if shared_before < 0:
        return pending.hash
    _place(open_pages, pending, shared_before)
    _close(open_pages, pending.leaf_path, 0)
    return open_pages[0].hash()


def _place(open_pages: list[Page], leaf: Slot, depth: int) -> None:
    while len(open_pages) <= depth:
        open_pages.append(Page.empty())
    path = leaf.leaf_path
    if path is not None:
        _set(open_pages[depth], digit(path, depth), leaf.hash)


def _close(open_pages: list[Page], path: bytes, depth: int) -> None:
    """Hash every page below ``depth`` along ``path`` into its parent."""
    while len(open_pages) > depth + 1:
        closed = open_pages.pop()
        _set(open_pages[-1], digit(path, len(open_pages) - 1), closed.hash())


def _set(page: Page, index: int, child: bytes) -> None:
    page.put(index, child, None)
    page.rehash()


def _shared_digits(one: bytes, other: bytes) -> int:
    for at in range(32):
        if one[at] != other[at]:
            return 2 * at + (one[at] >> 4 == other[at] >> 4)
    return MAX_DEPTH


def stored_page_key(prefix: bytes, depth: int, path: bytes) -> bytes:
    """Return the key of the page at ``depth`` along ``path``: its first ``depth`` digits, zero-padded to whole
    bytes.
    """
    half = depth >> 1
    if depth & 1:
        return prefix + _BYTES[depth] + path[:half] + _BYTES[path[half] & 0xF0]
    return prefix + _BYTES[depth] + path[:half]


def slots_of(page: bytes) -> Iterator[tuple[int, bytes, bytes | None]]:
    """Yield the used slots of a stored page: the slot index, its hash, and the path if it is a leaf."""
    leaf_bits, used = int.from_bytes(page[:2], "big"), int.from_bytes(page[2:4], "big")
    dense = used == _ALL_USED
    at, path_at = 4, _DENSE_BYTES if dense else 4 + 32 * used.bit_count()
    if len(page) != path_at + 32 * leaf_bits.bit_count() or leaf_bits & ~used:
        raise UnknownDurableState(f"a page of the state map is malformed: {len(page)} bytes")
    for index in range(16):
        if not used >> index & 1:
            continue
        hash_ = page[at : at + 32]
        at += 32
        if leaf_bits >> index & 1:
            yield index, hash_, page[path_at : path_at + 32]
            path_at += 32
        elif not dense or hash_ != EMPTY:
            yield index, hash_, None


def top_of(store: Store, prefix: bytes) -> Slot:
    """Read the root slot of the map under ``prefix``: empty, a single leaf or a page."""
    return _decode_top(store.get(prefix + b"r"))


def _decode_top(data: bytes | None) -> Slot:
    if data is None:
        return EMPTY_SLOT
    if len(data) not in (32, 64):
        raise UnknownDurableState(f"the root record of the state map has {len(data)} bytes, expected 32 or 64")
    return Slot(data[:32], data[32:] or None)


def check_sizes(name: bytes, value: bytes) -> None:
    """Raise Misuse if a state key or value exceeds its size limit."""
    if len(name) > MAX_STATE_KEY_BYTES:
        raise Misuse(f"state key is too long: expected at most {MAX_STATE_KEY_BYTES} bytes, got {len(name)}")
    if len(value) > MAX_STATE_VALUE_BYTES:
        raise Misuse(f"state value is too large: expected at most {MAX_STATE_VALUE_BYTES} bytes, got {len(value)}")


def _encode_value(name: bytes, value: bytes) -> bytes:
    check_sizes(name, value)
    return len(name).to_bytes(2, "big") + name + value


def _decode_value(record: bytes) -> tuple[str, bytes]:
    split = 2 + int.from_bytes(record[:2], "big")
    if len(record) < max(split, 2):
        raise UnknownDurableState("a value of the state map is truncated")
    try:
        return record[2:split].decode(), record[split:]
    except UnicodeDecodeError as error:
        raise UnknownDurableState("a key of the state map is not UTF-8") from error
