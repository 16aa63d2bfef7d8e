"""The index rows that lead from a signer to the crossings that relied on it, in a validator and in an archive.

    kind       identifier     ordered by    finds
    signer     participant    block time    record key, event and the beginning of the key's id
    tare       equipment      block time    record key, event and signer
    used       document       nothing       movements that have used it at some time
    used       MRN            nothing       documents that it has used at some time
    recall     recall's id    nothing       movements that it has recalled

Positions are most statements, so those of one trip share a row for each quarter of an hour.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping

from comity._contracts.kernel.recall_notes import RECALL, recalling_id
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.indexes import presented_for_movement
from comity._contracts.official_documents.write_offs import movement_documents
from comity._contracts.verdict.remarks import document_row_keys
from comity._ledger.statement import Statement

SIGNER = "signer"
TARE = "tare"
USED = "used"
RELIANCE_KINDS = (SIGNER, TARE, USED, RECALL)
POSITION_INTERVAL_MS = 15 * 60_000
KID_PREFIX_BYTES = 8
_RELIED_ON = ("escort", "declaration", "document", "equipment")

# Kind, identifier, the number that orders it, what it finds, and the entry.
RelianceRow = tuple[str, str, int, str, int]
Terms = Iterable[tuple[str, str]]


def statement_rows(statement: Statement, terms: Terms, time_ms: int, entry: int) -> list[RelianceRow]:
    """Return the rows that follow from a statement and its search terms alone."""
    contract, _, event = statement.kind.partition(".")
    if contract not in _RELIED_ON:
        return []
    key = f"{contract}/{statement.sub}"
    signature = f"{event} {statement.kid[:KID_PREFIX_BYTES].hex()}"
    if event == "position":
        return [(SIGNER, statement.iss, time_ms - time_ms % POSITION_INTERVAL_MS, f"{key} {signature}", entry)]
    if recall := recalling_id(statement.kind, statement.sub, statement.payload):
        return [(RECALL, recall, 0, key, entry), (SIGNER, statement.iss, time_ms, f"{key} {signature}", entry)]
    if contract == "equipment":
        # The register is replayed from these rows, so two like statements in one block must not share one.
        return [
            (SIGNER, statement.iss, time_ms, f"{key} {signature} {entry}", entry),
            (TARE, statement.sub, time_ms, f"{key} {event} {statement.iss} {entry}", entry),
        ]
    ruled = [f"escort/{text}" for kind, text in terms if kind == "mrn"] if event == "rule" else []
    return [(SIGNER, statement.iss, time_ms, f"{record} {signature}", entry) for record in (key, *ruled)]


def document_rows(statement: Statement, terms: Terms, state: Callable[[str], bytes | None]) -> Iterator[RelianceRow]:
    """Yield a row for each document of the movements that a statement names. `state` may have only what changed."""
    mrns = {text for kind, text in terms if kind == "mrn"}
    if statement.kind.startswith("escort."):
        mrns.add(statement.sub)
    for mrn in sorted(mrns):
        values = {key: state(key) for key in document_row_keys(mrn)}
        if any(values.values()):
            for document in documents_of(values, mrn):
                yield USED, document, 0, f"escort/{mrn}", 0
                yield USED, mrn, 0, f"document/{document}", 0


def reliance_rows(
    statement: Statement, terms: Terms, time_ms: int, entry: int, state: Callable[[str], bytes | None]
) -> list[RelianceRow]:
    rows = statement_rows(statement, terms, time_ms, entry)
    if statement.kind != "escort.position":
        rows += document_rows(statement, terms, state)
    return rows


def documents_of(values: Mapping[str, bytes | None], mrn: str) -> list[str]:
    """Return the documents that a movement uses, or that were presented for it."""
    working = WorkingSet(values)
    return [*(use.document for use in movement_documents(working, mrn)), *presented_for_movement(working, mrn)]
