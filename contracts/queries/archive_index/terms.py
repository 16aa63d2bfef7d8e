"""Keeps the records that each identifier or name belongs to, in the order of a validator's lookup."""

from collections.abc import Callable, Iterator

from comity._contracts.queries import search
from comity._contracts.queries.archive_index import rows as table
from comity._contracts.queries.archive_index.rows import LAST, NUMBER_BYTES, checked_texts, number, texts
from comity._contracts.queries.mentions import search_terms
from comity._contracts.queries.reliance_rows import reliance_rows
from comity._ledger.archive.checked_store import CheckedStore
from comity._ledger.statement import Statement

# The position from which a search continues, the record's key, and its first and last entry.
Match = tuple[bytes, str, int, int]


def add_terms(store: CheckedStore, statement: Statement, entry: int) -> None:
    subject_key = table.FIRST_ENTRY + statement.sub.encode()
    first = store.get(subject_key)
    if first is None:
        store.put(subject_key, first := number(entry))
    position = first + f"{statement.kind.partition('.')[0]}/{statement.sub}".encode()
    for term in search_terms(statement.kind, statement.sub, statement.payload, statement.iss):
        name = checked_texts(*term)
        store.put(table.MENTIONS + name + position, number(entry))
        if store.get(table.TERMS + name) is None:
            store.put(table.TERMS + name, b"")
            for fragment in search.fragments(*term):
                store.put(table.FRAGMENTS + search.fragment_key(fragment, *term), b"")


def add_reliance(
    store: CheckedStore, statement: Statement, entry: int, time_ms: int, state: Callable[[str], bytes | None]
) -> None:
    terms = search_terms(statement.kind, statement.sub, statement.payload, statement.iss)
    for kind, text, order, found, value in reliance_rows(statement, terms, time_ms, entry, state):
        store.put(table.MENTIONS + checked_texts(kind, text) + number(order) + found.encode(), number(value))


def matches(store: CheckedStore, kind: str, text: str, after: bytes) -> Iterator[Match]:
    """Yield the records of an identifier, newest first, or those of every text that contains a folded part."""
    if kind == search.TEXT:
        yield from _matches_of_part(store, text, after)
        return
    prefix = table.MENTIONS + texts(kind, text)
    for key, last in store.iterate(prefix, prefix + (after or LAST), reverse=True):
        position = key[len(prefix) :]
        first, record = position[:NUMBER_BYTES], position[NUMBER_BYTES:]
        yield position, record.decode(), int.from_bytes(first, "big"), int.from_bytes(last, "big")


def _matches_of_part(store: CheckedStore, query: str, after: bytes) -> Iterator[Match]:
    prefix = query[: search.FRAGMENT_CHARS].encode()
    rest = search.split_position(after)[3] if after else b""
    resumed = after.removesuffix(rest)
    for row, _ in store.iterate(table.FRAGMENTS + (resumed or prefix), table.FRAGMENTS + prefix + LAST):
        key = row.removeprefix(table.FRAGMENTS)
        fragment, kind, text, _ = search.split_position(key)
        if search.matching_fragment(query, kind, text) == fragment:
            for position, record, first, last in matches(store, kind, text, rest if key == resumed else b""):
                yield key + position, record, first, last
