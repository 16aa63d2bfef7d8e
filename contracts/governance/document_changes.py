"""The changes that define a kind of document, or require one of certain goods. They exist since version 4."""

from collections.abc import Mapping
from typing import Any

from comity._contracts.governance.record import authorities
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Field, Schema, boolean, choice, identifier, integer, text
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.ids import parse_kind_name
from comity._contracts.official_documents.kinds import DocumentKind, document_kinds, put_kind
from comity._contracts.official_documents.requirements import parse_rule, put_requirement, requirements

_Fields = Mapping[str, Any]
_KIND = identifier(parse_kind_name, "kind of document")
_TITLE = text(100)
_RULE = identifier(parse_rule, "tariff codes, such as `10 12 -1006`, or `all`")

DOCUMENT_KIND = Schema(
    (
        Field("name", _KIND),
        Field("from", integer(0, 1_000_000), meaning="the revision in force; 0 for a new kind"),
        Field("title", _TITLE),
        Field("applies_to", choice(*kinds.SCOPES), meaning="cannot be changed later"),
        Field("unit", choice(*kinds.UNITS), meaning="what each truck writes off; cannot be changed later"),
        Field("issued_by", choice(*kinds.ISSUERS), meaning="`nobody` retires the kind"),
        Field("valid_days", integer(1, kinds.MAX_VALID_DAYS), meaning="the longest validity"),
        Field("cited_as", text(40), False, "the `certificate` or `kind` by which a declaration cites it"),
        Field("priority", boolean(), False, "true if its holders are trusted traders"),
        Field("title_ru", _TITLE, False),
        Field("title_kk", _TITLE, False),
        Field("title_zh", _TITLE, False),
    )
)
DOCUMENT_REQUIREMENT = Schema(
    (
        Field("kind", _KIND),
        Field("exporting", text(64), meaning="the authority that the goods leave"),
        Field("importing", text(64), meaning="the authority that they enter"),
        Field("from", _RULE, False, "the rule in force; left out if the kind is not required"),
        Field("to", _RULE, False, "the goods that need it; leave out to require it no longer"),
    )
)


def _reject(ctx: Context, outcome: Outcome, detail: str) -> Outcome:
    ctx.detail = detail
    return outcome


def _defined(change: _Fields, revision: int) -> DocumentKind:
    given = {name: value for name, value in change.items() if value is not None and name != "from"}
    return DocumentKind(**given, revision=revision)


def kind_refusal(ctx: Context, change: _Fields) -> Outcome | None:
    known = document_kinds(ctx.working)
    if not known:
        return _reject(ctx, Outcome.GOVERNED_DOCUMENT_KIND_UNKNOWN, "the contract document is not in force")
    present = known.get(change["name"])
    if change["from"] != (0 if present is None else present.revision):
        return Outcome.CHANGE_SUPERSEDED
    new = _defined(change, change["from"])
    if new == present:
        return Outcome.CHANGE_WITHOUT_EFFECT
    if present is None and len(known) >= kinds.MAX_KINDS:
        fault = f"there are {kinds.MAX_KINDS} kinds already"
    elif present is not None and (new.applies_to, new.unit) != (present.applies_to, present.unit):
        fault = f"applies_to and unit: expected {present.applies_to} and {present.unit}, which its documents have"
    elif new.unit == kinds.MASS and new.applies_to in (kinds.CARRIER, kinds.MOVEMENT):
        fault = f"unit: a document that applies to a {new.applies_to} has no mass to write off"
    elif new.priority and new.applies_to != kinds.DECLARANT:
        fault = "priority: only a document that applies to a declarant gives priority"
    else:
        return None
    return _reject(ctx, Outcome.DOCUMENT_KIND_NOT_ALLOWED, fault)


def apply_kind(working: WorkingSet, change: _Fields) -> None:
    put_kind(working, _defined(change, change["from"] + 1))


def requirement_topic(change: _Fields) -> str:
    return f"document_requirement/{change['exporting']}/{change['importing']}/{change['kind']}"


def requirement_refusal(ctx: Context, change: _Fields) -> Outcome | None:
    sides = {change["exporting"], change["importing"]}
    if len(sides) != 2 or not sides.issubset(authorities(ctx.working)):
        return Outcome.GOVERNED_AUTHORITY_UNKNOWN
    if change["kind"] not in document_kinds(ctx.working):
        return _reject(ctx, Outcome.GOVERNED_DOCUMENT_KIND_UNKNOWN, f"kind: {change['kind']} is not in force")
    present = requirements(ctx.working, change["exporting"], change["importing"]).get(change["kind"])
    if change["from"] != present:
        return Outcome.CHANGE_SUPERSEDED
    return Outcome.CHANGE_WITHOUT_EFFECT if change["to"] == present else None


def apply_requirement(working: WorkingSet, change: _Fields) -> None:
    put_requirement(working, change["exporting"], change["importing"], change["kind"], change["to"])
