"""Adds up, for each issuer, the official documents that have yet to expire. Its budget limits that sum.

All documents with the same last day expire in one block, which is executed in memory.
"""

from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.queries.expiry_limit import EXPIRING
from comity._contracts.queries.figures.totals import Total
from comity._ledger.store.interface import Store
from comity._nodes.validator.indexes.list_encoding import TRADE, decode_stored, group_key

# A small document takes more memory than its size suggests, for its objects and its pages of the state.
_OVERHEAD_BYTES = 512


def expiring_totals(record: object, size_bytes: int) -> list[Total]:
    """Return what a record of this stored size adds to its issuer's sum."""
    if not isinstance(record, OfficialDocument) or record.due_s is None:
        return []
    return [Total((EXPIRING, record.issuer), (size_bytes + _OVERHEAD_BYTES,))]


def expiring_bytes(store: Store, issuer: str) -> int:
    """Return an issuer's sum, without the documents that are not listed yet."""
    stored = store.get(TRADE + group_key((EXPIRING, issuer)))
    return 0 if stored is None else int(decode_stored(stored)[0])
