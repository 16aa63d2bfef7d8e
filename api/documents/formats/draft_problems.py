"""Finds all that would keep an open declaration from being signed. Callers get it through `preparing`.

No contract can check a value once it is sealed, so these checks come before sealing.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from decimal import Decimal
from itertools import islice
from typing import Any

from comity._api.documents.formats.model import plain
from comity._api.documents.formats.report import Problem
from comity._api.messages import Message, message_of
from comity._contracts.declaration.content_schemas import MAX_LISTED_ITEMS
from comity._contracts.declaration.goods_list import check_full_content, fold_if_large
from comity._contracts.declaration.mistyped_masses import mistyped_mass
from comity._contracts.declaration.newest import CONTENT, MAX_DOCUMENTS, consistency_fault, mass_fault
from comity._contracts.declaration.private_fields import COMMITMENTS
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError, Schema, Type, list_of
from comity._contracts.payloads import SCHEMAS, validate_subject
from comity._ledger.errors import LedgerError
from comity._ledger.parsing.json_text import is_money_field
from comity._ledger.statement import is_participant_id

MAX_FORM_PROBLEMS = 1_000
GOODS = "content.goods"
_GRAM_DIGITS = 3
_REQUIRED = {
    "consignor": Message("import.consignor_name"),
    "consignee": Message("import.consignee_name"),
    "origin": Message("import.dispatch_country"),
    "destination": Message("import.destination_country"),
    "gross_mass_g": Message("import.gross_mass"),
}
REQUIRED_OF_ITEM = {"hs": Message("import.tariff_code"), "description": Message("import.description")}


@dataclass(frozen=True, slots=True)
class DraftProblem(Problem):
    """A problem whose `field` is a path in the payload, with the outcome that the ledger would give."""

    outcome: Outcome = Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS

    @property
    def is_missing(self) -> bool:
        return self.outcome is Outcome.PAYLOAD_FIELD_MISSING

    @property
    def is_contradiction(self) -> bool:
        return self.outcome in (Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS, Outcome.CONTENT_INCONSISTENT)


def content_problems(subject: str, content: Any) -> list[DraftProblem]:
    """Return the invalid fields of a content whose goods are in place. If there are none, return its contradiction."""
    if not isinstance(content, Mapping):
        return [DraftProblem(Message("import.not_map"), "content", outcome=Outcome.PAYLOAD_FIELD_WRONG_TYPE)]
    missing = list(_missing_fields(content))
    reported = {each.field for each in missing}
    invalid = (each for each in _map_problems(CONTENT, "content", content) if each.field not in reported)
    found = [*missing, *islice(invalid, MAX_FORM_PROBLEMS)]
    return found or list(islice(_problems_of_the_whole(subject, content), 1))


def term_problems(kind: str, subject: str, payload: Mapping[str, Any]) -> list[DraftProblem]:
    """Return what is wrong with the subject, and with the payload's fields besides the content."""
    found = list(_side_problems(payload)) if kind == "declaration.lodge" else []
    reported = {each.field for each in found}
    schema = Schema(tuple(each for each in SCHEMAS[kind].fields if each.name != "content"))
    terms = {name: value for name, value in payload.items() if name != "content"}
    found += [each for each in _map_problems(schema, "", terms) if each.field not in reported]
    found = found or list(_caught(schema, "", terms))  # only this finds an unknown field
    try:
        validate_subject(kind, subject)
    except PayloadError as error:
        found.append(_problem_of(error))
    return found


def _side_problems(payload: Mapping[str, Any]) -> Iterator[DraftProblem]:
    for side in ("home", "partner"):
        name = payload.get(side, "")
        if not isinstance(name, str) or "/" in name or not is_participant_id(name):
            message = Message("import.authority", got=f"{name!r:.80}" if name else Message("text.none"))
            outcome = Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS if side in payload else Outcome.PAYLOAD_FIELD_MISSING
            yield DraftProblem(message, side, outcome=outcome)
    if "home" in payload and payload["home"] == payload.get("partner"):
        yield DraftProblem(Message("import.same_authority", name=payload["home"]), "partner")


def _missing_fields(content: Mapping[str, Any]) -> Iterator[DraftProblem]:
    """The schema leaves parties and descriptions optional, because a commitment can stand for each."""
    committed = [each.get("name") for _, each in _maps_in(content.get(COMMITMENTS))]
    for name, what in _REQUIRED.items():
        if name not in content and name not in committed:
            yield _missing(f"content.{name}", Message("import.missing", what=what))
    if "goods" not in content:
        yield _missing(GOODS, Message("import.no_items"))
    elif content["goods"] in ([], ()):
        yield DraftProblem(Message("import.no_items"), GOODS)
    for name, what in REQUIRED_OF_ITEM.items():
        for position, item in _maps_in(content.get("goods")):
            if name not in item and f"goods/{position}/{name}" not in committed:
                yield _missing(f"{GOODS}[{position}].{name}", Message("import.missing", what=what))


def _maps_in(value: object) -> list[tuple[int, Mapping[str, Any]]]:
    elements = value[:MAX_LISTED_ITEMS] if isinstance(value, list | tuple) else ()
    return [(position, each) for position, each in enumerate(elements) if isinstance(each, Mapping)]


def _missing(path: str, message: Message) -> DraftProblem:
    return DraftProblem(message, path, outcome=Outcome.PAYLOAD_FIELD_MISSING)


def _problems_of_the_whole(subject: str, content: Mapping[str, Any]) -> Iterator[DraftProblem]:
    """Yield what no single field shows. Each check relies on those before it, so only the first problem is sound."""
    try:
        check_full_content(content)
    except PayloadError as error:
        if error.outcome is not Outcome.CONTENT_INCONSISTENT:
            yield _problem_of(error)
    net_g = max(content.get("net_mass_g", 0), sum(item.get("mass_g", 0) for item in content["goods"]))
    if net_g > content["gross_mass_g"]:
        net, gross = (plain(Decimal(grams).scaleb(-_GRAM_DIGITS)) for grams in (net_g, content["gross_mass_g"]))
        message = Message("import.gross_below_net", net=net, got=gross)
        yield DraftProblem(message, "content.gross_mass_g", outcome=Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS)
    if fault := mass_fault(content) or consistency_fault(content):
        yield _problem_of_fault(*fault)
    try:
        # Whoever signs makes the real goods list, with a secret salt.
        folded = fold_if_large(subject or "?", content, bytes)[0]
        CONTENT.check("content", folded)
        if fault := mistyped_mass("declaration.lodge", {"content": folded}):
            yield _problem_of_fault(*fault)
    except PayloadError as error:
        yield _problem_of(error)
    except LedgerError as error:
        yield DraftProblem(Message("import.split_goods", detail=error.args[0]), GOODS)


def _map_problems(schema: Schema, path: str, values: Mapping[str, Any]) -> Iterator[DraftProblem]:
    for field in schema.fields:
        if field.name in values:
            yield from _problems(field.type, f"{path}.{field.name}".lstrip("."), values[field.name])
        elif field.required:
            yield from _caught(Schema((field,)), path, {})


def _problems(kind: Type, path: str, value: Any) -> Iterator[DraftProblem]:
    is_list = isinstance(value, list)
    if kind.schema is not None and isinstance(value, dict):
        yield from _map_problems(kind.schema, path, value)
    elif path == GOODS and is_list and len(value) > MAX_LISTED_ITEMS:
        # The schema has the lower limit of a statement; more items go into a goods list.
        yield from _caught(list_of(kind, 1, MAX_LISTED_ITEMS), path, value)
    elif path == "content.documents" and is_list and len(value) > MAX_DOCUMENTS:
        yield DraftProblem(Message("import.too_many_documents", limit=MAX_DOCUMENTS, got=len(value)), path)
    elif kind.element is not None and is_list and 0 < len(value) <= MAX_LISTED_ITEMS:
        for position, element in enumerate(value):
            yield from _problems(kind.element, f"{path}[{position}]", element)
    elif isinstance(value, float | Decimal | str) and is_money_field(path):
        yield DraftProblem(Message("import.minor_units"), path, outcome=Outcome.PAYLOAD_FIELD_WRONG_TYPE)
    else:
        yield from _caught(kind, path, value)


def _caught(kind: Type | Schema, path: str, value: Any) -> Iterator[DraftProblem]:
    try:
        kind.check(path, value)
    except PayloadError as error:
        yield _problem_of(error)


def _problem_of(error: PayloadError) -> DraftProblem:
    is_missing = error.outcome is Outcome.PAYLOAD_FIELD_MISSING
    message = Message("import.missing_field", detail=error.detail) if is_missing else message_of(error.detail)
    return DraftProblem(message, error.path, outcome=error.outcome)


def _problem_of_fault(outcome: Outcome, explanation: str) -> DraftProblem:
    path, _, detail = explanation.partition(": ")
    return DraftProblem(message_of(detail), path, outcome=outcome)
