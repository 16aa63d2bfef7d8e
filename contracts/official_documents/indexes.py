"""The rows by which documents are found, since the state cannot be searched.

| key | content |
| --- | --- |
| `documents/issued` | present once any document has been issued |
| `documents/for/declaration/<ucr>`, `documents/for/movement/<mrn>` | those issued or presented for it |
| `documents/by/declaration/<ucr>`, `documents/by/movement/<mrn>` | who added each of those, since `document` 4 |
| `documents/former/<mrn>/<ucr>` | those that its goods had when they left the trip at home, since `escort` 11 |
| `documents/objected/<ucr>` | the stops and findings that are recorded as objections, since `escort` 12 |
| `documents/held/<kind>/<participant>` | the documents that apply to everything that their holder does |
"""

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import EXHAUSTED, EXPIRED, REPLACED, WITHDRAWN, load_document

ISSUED_KEY = "documents/issued"
MAX_PRESENTED = 64
# A holder with more documents of one kind presents the others itself.
MAX_HELD = 64


def _ids(working: WorkingSet, key: str) -> tuple[str, ...]:
    return tuple(str(each) for each in working.row(key) or ())


def declaration_index_key(ucr: str) -> str:
    return f"documents/for/declaration/{ucr}"


def movement_index_key(mrn: str) -> str:
    return f"documents/for/movement/{mrn}"


def presenters_key(index_key: str) -> str:
    return index_key.replace("documents/for/", "documents/by/", 1)


def presented(working: WorkingSet, index_key: str) -> tuple[str, ...]:
    """Return the documents that were issued or presented for a declaration or movement, oldest first."""
    return _ids(working, index_key)


def presented_for_movement(working: WorkingSet, mrn: str) -> tuple[str, ...]:
    """Return the inspection results and permits that were issued or presented for a movement."""
    return presented(working, movement_index_key(mrn))


def add_presented(working: WorkingSet, index_key: str, document: str) -> None:
    working.put(index_key, (*presented(working, index_key), document))


def held_key(kind: str, holder: str) -> str:
    return f"documents/held/{kind}/{holder}"


def held(working: WorkingSet, kind: str, holder: str) -> tuple[str, ...]:
    """Return a participant's documents of one kind, oldest first."""
    return _ids(working, held_key(kind, holder))


def add_held(working: WorkingSet, kind: str, holder: str, document: str) -> None:
    """Add a document to its holder's row. A full row drops one that is spent, or else the oldest."""
    documents = [each for each in held(working, kind, holder) if each != document]
    if len(documents) >= MAX_HELD:
        documents.remove(next((each for each in documents if _is_spent(working, each)), documents[0]))
    working.put(held_key(kind, holder), (*documents, document))


def _is_spent(working: WorkingSet, document: str) -> bool:
    record = load_document(working, document)
    return record is None or record.status() in (EXHAUSTED, EXPIRED, REPLACED, WITHDRAWN)
