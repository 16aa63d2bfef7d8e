"""Estimates the search rows of a statement, for its signer's budget."""

from functools import lru_cache

from comity._contracts.kernel.containment import is_machine_error
from comity._contracts.queries.mentions import BATCH, search_terms
from comity._contracts.queries.reliance_rows import statement_rows
from comity._contracts.queries.search import fragment_bounds
from comity._ledger.statement import Statement
from comity._ledger.store.interface import MAX_KEY_BYTES

# A row's prefix and checksum, and LevelDB's own bytes. It is rounded up, because a short row costs as much time.
_ROW_OVERHEAD_BYTES = 48
_CACHED_TERMS = 4096


def search_bytes(statement: Statement) -> int:
    """Return at most how many bytes a statement adds to the look-up index. Its payload need not be valid."""
    try:
        terms = search_terms(statement.kind, statement.sub, statement.payload, statement.iss)
        rows = statement_rows(statement, terms, 0, 0)
        signer_bytes = sum(_ROW_OVERHEAD_BYTES + len(kind) + len(text) + len(found) for kind, text, _, found, _ in rows)
        return signer_bytes + sum(_term_bytes(*term) + len(statement.sub) for term in terms)
    except Exception as error:
        if is_machine_error(error):
            raise
        # It gets no rows: either the contract rejects it, or the index meets this error too, and reports it.
        return 0


def _term_bytes(kind: str, text: str) -> int:
    mention_bytes = _ROW_OVERHEAD_BYTES + len(kind) + len(text.encode())
    if kind == BATCH or mention_bytes > MAX_KEY_BYTES:
        return mention_bytes
    return mention_bytes + _fragment_bytes(kind, text)


@lru_cache(_CACHED_TERMS)
def _fragment_bytes(kind: str, text: str) -> int:
    count, key_bytes = fragment_bounds(kind, text)
    return count * (_ROW_OVERHEAD_BYTES + key_bytes)
