"""Extracts the identifiers in a statement, by which users can search for it.

The result depends only on the statement, and is derived from the payload schemas: every field whose type is in
`MENTIONED` counts, at any depth. So a new contract is searchable by its containers and seals without extra code.
Nothing hashed depends on this.

A record is also found by its subject, and by the text fields that its contract's listing names. The identifiers in
payloads of the registry and governance are not covered.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import cache
from itertools import islice
from typing import Any

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.equipment.subjects import plain_subject
from comity._contracts.kernel.identifiers import (
    parse_container,
    parse_declaration_number,
    parse_mrn,
    parse_participant_id,
    parse_seal,
    parse_ucr,
    parse_vehicle,
)
from comity._contracts.kernel.machine import ABSENT
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._contracts.kernel.schema import Schema, Type
from comity._contracts.kernel.trip_references import reference_of
from comity._contracts.queries.attachment_references import attachment_references
from comity._contracts.queries.fingerprints import FINGERPRINT, lodged_fingerprints
from comity._contracts.queries.reliance_rows import RELIANCE_KINDS
from comity._contracts.queries.search import TEXT
from comity._contracts.queries.work import LISTINGS

# The lookup kind of each identifier, by its parser.
MENTIONED: dict[Callable[[str], object], str] = {
    parse_ucr: "ucr",
    parse_declaration_number: "number",
    parse_mrn: "mrn",
    parse_container: "container",
    parse_seal: "seal",
    parse_vehicle: "vehicle",
    parse_any_vehicle: "vehicle",
    parse_participant_id: "participant",
}
# An attachment of any kind, by hash. Anyone can sign a hash, so it belongs to the subject that named it first.
BATCH = "batch"
# The subject of a record, unless it is one of the identifiers above; and a title or description.
SUBJECT, NAME = "subject", "name"
NAME_CHARS = 64
# Each word of a name costs a row of the index, which is written with the block.
MAX_NAMES_PER_STATEMENT = 20
LOOKUP_KINDS = (*MENTIONED.values(), BATCH, SUBJECT, NAME, TEXT, FINGERPRINT, *RELIANCE_KINDS)
NOT_COVERED = ("registry", "governance")

Mention = tuple[str, str]  # kind of identifier, its text
_Extractor = Callable[[Any], Iterator[Mention]]


# These three are cached, so that the contract versions with the same identifiers share one extractor.
@cache
def _extract_text(kind: str) -> _Extractor:
    def take(value: Any) -> Iterator[Mention]:
        if type(value) is str:
            yield kind, value

    return take


@cache
def _extract_elements(element: _Extractor) -> _Extractor:
    def take(value: Any) -> Iterator[Mention]:
        if isinstance(value, list | tuple):
            for each in value:
                yield from element(each)

    return take


@cache
def _extract_fields(fields: tuple[tuple[str, _Extractor], ...]) -> _Extractor:
    def take(value: Any) -> Iterator[Mention]:
        if isinstance(value, dict):
            for name, each in fields:
                if name in value:
                    yield from each(value[name])

    return take


def _type_extractor(described: Type) -> _Extractor | None:
    if described.parse is not None and described.parse in MENTIONED:
        return _extract_text(MENTIONED[described.parse])
    if described.element is not None:
        element = _type_extractor(described.element)
        return None if element is None else _extract_elements(element)
    return None if described.schema is None else _schema_extractor(described.schema)


def _schema_extractor(schema: Schema) -> _Extractor | None:
    fields = tuple((field.name, take) for field in schema.fields if (take := _type_extractor(field.type)) is not None)
    return _extract_fields(fields) if fields else None


def _combine(takes: list[_Extractor]) -> _Extractor:
    def take(value: Any) -> Iterator[Mention]:
        for each in takes:
            yield from each(value)

    return take


def _build_extractors() -> dict[str, _Extractor]:
    """Build an extractor for each statement kind, covering all contract versions so that old statements are found."""
    by_kind: dict[str, list[_Extractor]] = {}
    for (name, _), contract in CONTRACTS.items():
        for event, schema in contract.schemas.items():
            take = _schema_extractor(schema)
            if name not in NOT_COVERED and take is not None:
                by_kind.setdefault(f"{name}.{event}", []).append(take)
    return {kind: _combine(list(dict.fromkeys(takes))) for kind, takes in by_kind.items()}


_EXTRACTORS = _build_extractors()
_SUBJECTS: dict[str, str] = {
    name: MENTIONED[contract.subject.parse]
    for (name, _), contract in CONTRACTS.items()
    if contract.subject.parse in MENTIONED and name not in NOT_COVERED
}
# Events that create a record. Only these mention the subject, which all later statements share.
CREATING: frozenset[str] = frozenset(
    f"{name}.{event}"
    for (name, _), contract in CONTRACTS.items()
    if name not in NOT_COVERED
    for machine in contract.machines
    for state, event in machine.transitions
    if state == ABSENT
)


# Events whose signer is a party that no field names: the declarant.
BY_PARTY: frozenset[str] = frozenset(("declaration.lodge",))


def mentions(kind: str, subject: str, payload: Mapping[Any, Any], issuer: str = "") -> dict[Mention, None]:
    """Return the distinct identifiers in an accepted statement, in schema order."""
    found: dict[Mention, None] = {}
    if kind in CREATING:
        name = _SUBJECTS.get(kind.partition(".")[0])
        if name is not None:
            found[name, subject] = None
    if issuer and kind in BY_PARTY:
        found["participant", issuer] = None
    take = _EXTRACTORS.get(kind)
    if take is not None:
        found.update(dict.fromkeys(take(payload)))
    for digest in attachment_references(kind, payload):
        found[BATCH, digest.hex()] = None
    return found


def search_terms(kind: str, subject: str, payload: Mapping[Any, Any], issuer: str = "") -> dict[Mention, None]:
    """Return everything by which a statement's record can be found: its `mentions`, its subject and its names."""
    found = mentions(kind, subject, payload, issuer)
    for fingerprint in lodged_fingerprints(kind, payload):
        found[FINGERPRINT, fingerprint] = None
    contract = kind.partition(".")[0]
    request = subject if kind == "trip.request" else payload.get("request") if kind == "escort.plan" else None
    if type(request) is str and reference_of(request) != request:
        found[SUBJECT, reference_of(request)] = None
    if contract not in _SUBJECTS:
        found[SUBJECT, plain_subject(contract, subject)] = None
    paths = LISTINGS[contract].names if contract in LISTINGS else ()
    names = dict.fromkeys(name[:NAME_CHARS] for path in paths for name in _texts_at(payload, path))
    for name in islice(names, MAX_NAMES_PER_STATEMENT):
        found[NAME, name.replace("\x00", " ")] = None
    return found


def _texts_at(value: Any, path: str) -> Iterator[str]:
    if isinstance(value, list | tuple):
        for each in value:
            yield from _texts_at(each, path)
    elif path and isinstance(value, Mapping):
        field, _, rest = path.partition(".")
        yield from _texts_at(value.get(field), rest)
    elif not path and type(value) is str and value:
        yield value
