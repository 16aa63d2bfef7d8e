"""The part of the log index that finds an identifier or a name by a fragment of it.

A name's rows can be hundreds of times its size, so a block or a slice of a rebuild writes only so many of them. Its
other terms are deferred: each gets one row at once, and its fragments between later blocks. A search reads the
deferred terms too, so its results and their positions do not depend on what is deferred.

Only the executing thread may write. Any thread may call `matches`.

    index/s/ fragment NUL kind NUL term NUL    -> nothing, see `contracts.queries.search`
    index/t/ kind NUL term                     -> nothing: the term is deferred
"""

from collections.abc import Iterable, Iterator
from heapq import merge
from itertools import groupby

from comity._contracts.queries import search
from comity._contracts.queries.mentions import BATCH, Mention
from comity._ledger.errors import Misuse
from comity._ledger.store.interface import MAX_KEY_BYTES, Store, batch_bytes
from comity._nodes.validator.indexes.set_aside import Writes
from comity._nodes.validator.indexes.slices import Slice

FRAGMENT = b"index/s/"
DEFERRED = b"index/t/"
# The fragments of a full block of ordinary statements take less than this.
IMMEDIATE_BYTES = 2 * 1024 * 1024
_CACHED_TERMS = 16_384
# No row of a term can be longer than its mark by more than this.
_FRAGMENT_BYTES = 4 * search.FRAGMENT_CHARS + 2


class FragmentIndex:
    """An inverted index from fragments to search terms. Call `begin`, store what `rows` returns, and call `written`."""

    def __init__(self, store: Store) -> None:
        self._store = store
        # The terms that are known to be stored: a crossing mentions the same ones many times.
        self._stored: set[Mention] = set()
        # The deferred terms, with their folded texts. It is replaced, and never changed, for the readers.
        self._deferred: dict[Mention, str] = {}
        self.begin()

    def load_deferred(self) -> None:
        """Read the deferred terms of a stored index of this version."""
        terms = [_term_of(mark) for mark, _ in self._store.iterate(DEFERRED, DEFERRED + b"\xff")]
        self._deferred = {term: search.fold(term[1]) for term in terms}

    def begin(self) -> None:
        """Start a write, and forget an earlier one that has failed."""
        self._storing: set[Mention] = set()
        self._deferring: dict[Mention, str] = {}
        self._room_bytes = IMMEDIATE_BYTES

    def rows(self, terms: Iterable[Mention]) -> Writes:
        """Return the rows that make one statement's terms searchable. Raises Misuse if one cannot be stored."""
        new_terms = [term for term in terms if term[0] != BATCH and not self._has(term)]
        rows: Writes = {}
        deferring = {}
        for term in new_terms:
            # A deferred term has no record that could be set aside, so its rows must be certain to fit.
            if self._room_bytes <= 0 and len(_mark(term)) + _FRAGMENT_BYTES <= MAX_KEY_BYTES:
                deferring[term] = search.fold(term[1])
                rows[_mark(term)] = b""
            else:
                fragments = _fragment_rows(term)
                self._room_bytes -= batch_bytes(fragments)
                rows.update(fragments)
        self._storing.update(new_terms)
        self._deferring.update(deferring)
        return rows

    def _has(self, term: Mention) -> bool:
        return term in self._stored or term in self._storing

    def written(self) -> None:
        if self._deferring:
            self._deferred = self._deferred | self._deferring
        if len(self._stored) >= _CACHED_TERMS:
            self._stored.clear()
        self._stored |= self._storing

    def write_deferred(self, part: Slice) -> bool:
        """Write the fragments of a slice of the deferred terms. Return False if there are none."""
        if not self._deferred:
            return False
        remaining = dict(self._deferred)
        for term in self._deferred:
            part.writes.update(_fragment_rows(term))
            part.writes[_mark(term)] = None
            del remaining[term]
            if part.is_full():
                break
        self._store.write(part.writes, sync=True)
        self._deferred = remaining
        return True

    def matches(self, query: str, start: bytes, max_scanned: int) -> Iterator[tuple[bytes, Mention]]:
        """Yield the terms that a folded query finds, each with its `search.fragment_key`, from that key `start` on.

        Raises Misuse if too many others begin like the query.
        """
        prefix = query[: search.FRAGMENT_CHARS].encode()
        start = start or prefix
        # These are read first, because a term leaves them only after its rows are stored.
        deferred = sorted(key for key in self._deferred_matches(query) if key >= start)
        stored = (key[len(FRAGMENT) :] for key, _ in self._store.iterate(FRAGMENT + start, FRAGMENT + prefix + b"\xff"))
        for scanned, (key, _) in enumerate(groupby(merge(stored, deferred) if deferred else stored)):
            if scanned == max_scanned:
                raise Misuse(f"q: over {max_scanned} names begin like this text: search for another part of it")
            fragment, kind, text, _rest = search.split_position(key)
            if search.matching_fragment(query, kind, text) == fragment:
                yield key, (kind, text)

    def _deferred_matches(self, query: str) -> Iterator[bytes]:
        for term, folded in self._deferred.items():
            if query in folded and (fragment := search.matching_fragment(query, *term)) is not None:
                yield search.fragment_key(fragment, *term)


def _fragment_rows(term: Mention) -> Writes:
    return {FRAGMENT + search.fragment_key(fragment, *term): b"" for fragment in search.fragments(*term)}


def _mark(term: Mention) -> bytes:
    return DEFERRED + "\x00".join(term).encode()


def _term_of(mark: bytes) -> Mention:
    kind, _, text = mark.removeprefix(DEFERRED).decode().partition("\x00")
    return kind, text
