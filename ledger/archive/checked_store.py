"""An ordered key-value file that returns what was committed to it, or raises `StoreDamaged`.

SQLite does not notice a changed byte or a lost row. So the rows here are the nodes of a B+ tree, and each node has the
hashes of its children. The root carries a MAC. Every read is verified on its way down, including the absence of a key,
and costs as much as the tree is deep. Without the secret, nobody can make a file that opens.

Writes stay in memory until `commit`, which is atomic. One process has the file at a time.
"""

import hmac
import marshal
import sqlite3
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import lru_cache
from hashlib import sha256
from itertools import chain, groupby
from pathlib import Path

from comity._ledger.store.interface import StoreUnavailable

_NODE_BYTES = 8192
_CACHED_NODES = 2048
_LOCK_WAIT_S = 1.0
_ROW_BYTES = 8
_HEAD_ROW = 0
_NOT_OF_THE_FILE = ("SQLITE_FULL", "SQLITE_IOERR", "SQLITE_NOMEM", "SQLITE_CANTOPEN", "SQLITE_PERM")

# Whether it is a leaf; its keys; and their values, or for each child a reference: its row and its hash.
_Node = tuple[bool, list[bytes], list[bytes]]
_Pair = tuple[bytes, bytes]


class StoreDamaged(StoreUnavailable):
    """The file is not what was committed under this secret."""


class StoreBusy(StoreUnavailable):
    """Another process has the file."""


class CheckedStore:
    def __init__(self, path: Path | None, secret: bytes) -> None:
        """Open or create the file; without a path, a temporary one. Raises StoreUnavailable or a subclass."""
        self._path = path
        self._secret = secret
        self._pending: dict[bytes, bytes | None] = {}
        # Within `undone_on_error`: the keys that were put, and the pending values that they had before, if any.
        self._undo: dict[bytes, tuple[bytes | None, ...]] | None = None
        self._node = lru_cache(_CACHED_NODES)(self._read_node)
        with self._translated_errors():
            self._database = sqlite3.connect(path or "", timeout=_LOCK_WAIT_S, isolation_level=None)
        try:
            self._root = self._open()
        except BaseException:
            self.close()
            raise

    @property
    def pending(self) -> int:
        """The number of keys that were written since the last commit."""
        return len(self._pending)

    def get(self, key: bytes) -> bytes | None:
        if key in self._pending:
            return self._pending[key]
        is_leaf, keys, values = self._node(self._root)
        while not is_leaf:
            is_leaf, keys, values = self._node(values[_child_for(keys, key)])
        at = bisect_left(keys, key)
        return values[at] if at < len(keys) and keys[at] == key else None

    def put(self, key: bytes, value: bytes | None) -> None:
        """Set a key, or remove it with None."""
        if self._undo is not None and key not in self._undo:
            self._undo[key] = (self._pending[key],) if key in self._pending else ()
        self._pending[key] = value

    @contextmanager
    def undone_on_error(self) -> Iterator[None]:
        """Undo the writes of the `with` block if it raises an error. The block must not flush, commit or nest."""
        undo = self._undo = {}
        try:
            yield
        except BaseException:
            for key, before in undo.items():
                if before:
                    self._pending[key] = before[0]
                else:
                    del self._pending[key]
            raise
        finally:
            self._undo = None

    def iterate(self, start: bytes, stop: bytes, *, reverse: bool = False) -> Iterator[_Pair]:
        """Yield the pairs with `start` <= key < `stop`, as of the last `flush` or `commit`."""
        return self._scan(self._root, start, stop, -1 if reverse else 1)

    def flush(self) -> None:
        """Move the pending writes into the tree. They are still lost unless `commit` follows."""
        if not self._pending:
            return
        with self._translated_errors():
            if not self._database.in_transaction:
                self._database.execute("BEGIN")
            tops = self._update(self._root, sorted(self._pending.items()))
            while len(tops) > 1:
                tops = self._write_nodes(False, tops)
            self._root = tops[0][1] if tops else b""
        self._pending.clear()

    def commit(self) -> None:
        self.flush()
        if self._database.in_transaction:
            with self._translated_errors():
                head = self._mac(self._root) + self._root
                self._database.execute("INSERT OR REPLACE INTO nodes VALUES (?, ?)", (_HEAD_ROW, head))
                self._database.execute("COMMIT")

    def close(self) -> None:
        """Close the file, and discard what was not committed."""
        self._database.close()

    def _open(self) -> bytes:
        with self._translated_errors():
            self._database.execute("PRAGMA locking_mode = EXCLUSIVE")
            self._database.execute("BEGIN EXCLUSIVE")
            self._database.execute("CREATE TABLE IF NOT EXISTS nodes (id INTEGER PRIMARY KEY, data BLOB)")
            self._database.execute("COMMIT")
            if self._database.execute("SELECT 1 FROM nodes LIMIT 1").fetchone() is None:
                return b""
        head = self._row(_HEAD_ROW)
        mac, root = head[: sha256().digest_size], head[sha256().digest_size :]
        if not hmac.compare_digest(mac, self._mac(root)):
            raise StoreDamaged(f"{self._path} is damaged, or was made by another user or program")
        return root

    def _mac(self, root: bytes) -> bytes:
        return hmac.digest(self._secret, root, sha256)

    def _row(self, row: int) -> bytes:
        with self._translated_errors():
            found = self._database.execute("SELECT data FROM nodes WHERE id = ?", (row,)).fetchone()
        return found[0] if found is not None and isinstance(found[0], bytes) else b""

    def _read_node(self, reference: bytes) -> _Node:
        if not reference:
            return True, [], []
        data = self._row(int.from_bytes(reference[:_ROW_BYTES], "big"))
        if sha256(data).digest() != reference[_ROW_BYTES:]:
            raise StoreDamaged(f"{self._path} is damaged")
        node: _Node = marshal.loads(data)  # the hash shows that this program wrote it
        return node

    def _scan(self, reference: bytes, start: bytes, stop: bytes, step: int) -> Iterator[_Pair]:
        is_leaf, keys, values = self._node(reference)
        if is_leaf:
            for at in range(bisect_left(keys, start), bisect_left(keys, stop))[::step]:
                yield keys[at], values[at]
        else:
            for at in range(_child_for(keys, start), _child_for(keys, stop) + 1)[::step]:
                yield from self._scan(values[at], start, stop, step)

    def _update(self, reference: bytes, changes: Sequence[tuple[bytes, bytes | None]]) -> list[_Pair]:
        """Apply sorted changes below a node. Return the first key and reference of each node that replaces it."""
        is_leaf, keys, values = self._node(reference)
        pairs: list[_Pair] = []
        done = 0
        if is_leaf:
            # A large index gets one or two changes in each leaf, so the other rows are not looked at.
            for key, value in changes:
                at = bisect_left(keys, key, done)
                pairs += zip(keys[done:at], values[done:at], strict=True)
                pairs += () if value is None else ((key, value),)
                done = at + (at < len(keys) and keys[at] == key)
        else:
            for at, below in groupby(changes, lambda change: _child_for(keys, change[0])):
                pairs += zip(keys[done:at], values[done:at], strict=True)
                pairs += self._update(values[at], list(below))
                done = at + 1
        pairs += zip(keys[done:], values[done:], strict=True)
        if reference:
            self._database.execute("DELETE FROM nodes WHERE id = ?", (int.from_bytes(reference[:_ROW_BYTES], "big"),))
        return self._write_nodes(is_leaf, pairs)

    def _write_nodes(self, is_leaf: bool, pairs: list[_Pair]) -> list[_Pair]:
        written = []
        for part in _split(pairs):
            data = marshal.dumps((is_leaf, *map(list, zip(*part, strict=True))), 2)
            query = "INSERT INTO nodes VALUES ((SELECT coalesce(max(id), 0) + 1 FROM nodes), ?)"
            row = self._database.execute(query, (data,)).lastrowid or 0
            written.append((part[0][0], row.to_bytes(_ROW_BYTES, "big") + sha256(data).digest()))
        return written

    @contextmanager
    def _translated_errors(self) -> Iterator[None]:
        try:
            yield
        except (sqlite3.Error, UnicodeDecodeError) as error:  # SQLite quotes a damaged schema in its message
            name, message = getattr(error, "sqlite_errorname", ""), f"{self._path or 'a temporary file'}: {error}"
            if name.startswith("SQLITE_BUSY"):
                raise StoreBusy(message) from error
            raise (StoreUnavailable if name.startswith(_NOT_OF_THE_FILE) else StoreDamaged)(message) from error


def _child_for(keys: list[bytes], key: bytes) -> int:
    return max(0, bisect_right(keys, key) - 1)


def _split(pairs: list[_Pair]) -> list[list[_Pair]]:
    """Halve the pairs until each part fits a node. A part keeps at least two, so that a tree always has a top."""
    if len(pairs) < 4 or sum(map(len, chain.from_iterable(pairs))) <= _NODE_BYTES:
        return [pairs] if pairs else []
    return _split(pairs[: len(pairs) // 2]) + _split(pairs[len(pairs) // 2 :])
