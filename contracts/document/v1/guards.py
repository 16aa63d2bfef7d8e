"""The sides and guards of the contract `document`."""

from __future__ import annotations

from typing import NamedTuple

from comity._contracts.declaration.record import load_declaration
from comity._contracts.document.v1.payloads import CONFORMS
from comity._contracts.document.v1.validity import day_of, period_in
from comity._contracts.escort.record import load_movement
from comity._contracts.governance.changes import contract_version
from comity._contracts.kernel.machine import AGENCY, OFFICER, SYSTEM, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.ids import document_id, kind_in
from comity._contracts.official_documents.indexes import (
    MAX_PRESENTED,
    declaration_index_key,
    movement_index_key,
    presented,
)
from comity._contracts.official_documents.kinds import DocumentKind, document_kinds
from comity._contracts.official_documents.record import (
    EXPIRED,
    MAX_REPLACEMENTS,
    REPLACED,
    VALID,
    WITHDRAWN,
    OfficialDocument,
    load_document,
)
from comity._contracts.registry.record import load_authority, load_participant
from comity._contracts.registry.succession import acts_for

MAX_DAYS_BEFORE_VALIDITY = 366
_OF_MOVEMENTS = (kinds.CARRIER, kinds.MOVEMENT)


def _reject(ctx: Context, outcome: Outcome, detail: str) -> Outcome:
    ctx.detail = detail
    return outcome


def is_from_customs(ctx: Context) -> bool:
    return OFFICER in ctx.issuer.roles or SYSTEM in ctx.issuer.roles


def kind_of(ctx: Context) -> DocumentKind:
    """Return the kind that the subject names. A kind is never removed, and `sender_may_issue` has found it."""
    return document_kinds(ctx.working)[kind_in(ctx.statement.sub)]


class Target(NamedTuple):
    """The declaration or movement that a payload names."""

    index_key: str
    authorities: frozenset[str]
    owner: str  # its declarant or carrier


def target_of(ctx: Context) -> Target | None:
    """Return what the payload's `ucr` or `mrn` names, or None if it names nothing that exists."""
    if "ucr" in ctx.payload:
        declaration = load_declaration(ctx.working, ctx.payload["ucr"])
        if declaration is None:
            return None
        sides = frozenset((declaration.home, declaration.partner))
        return Target(declaration_index_key(declaration.ucr), sides, declaration.declarant)
    movement = load_movement(ctx.working, ctx.payload["mrn"]) if "mrn" in ctx.payload else None
    if movement is None:
        return None
    plan = movement.plan
    return Target(movement_index_key(plan.mrn), frozenset((plan.departure, plan.destination)), plan.carrier)


# Sides.


def issuing(ctx: Context) -> bool:
    """The authority on whose side it was issued."""
    return ctx.record is None or ctx.record.authority == ctx.issuer.authority


def issuing_agency(ctx: Context) -> bool:
    """An agency of the issuing side that is enrolled for this kind."""
    return ctx.record is None or (issuing(ctx) and ctx.record.kind in ctx.issuer.document_kinds)


def partner(ctx: Context) -> bool:
    """The authority that is to recognise it."""
    return bool(ctx.record.partner == ctx.issuer.authority)


def partner_agency(ctx: Context) -> bool:
    """An agency of the partner's side that is enrolled for this kind."""
    return partner(ctx) and ctx.record.kind in ctx.issuer.document_kinds


def either_side(ctx: Context) -> bool:
    """The issuing authority or the partner."""
    return issuing(ctx) or partner(ctx)


def holder(ctx: Context) -> bool:
    """One of its holders or a successor of one; anybody if it has none."""
    holders = ctx.record.holders
    return not holders or any(acts_for(ctx.working, ctx.issuer.id, each) for each in holders)


# Guards of issuing.


def _competence_fault(ctx: Context, allowed: str) -> Outcome | None:
    name = kind_in(ctx.statement.sub)
    as_agency = AGENCY in ctx.issuer.roles and name in ctx.issuer.document_kinds
    if (as_agency and allowed in (kinds.BY_AGENCY, kinds.BY_EITHER)) or (
        is_from_customs(ctx) and allowed in (kinds.BY_CUSTOMS, kinds.BY_EITHER)
    ):
        return None
    who = {
        kinds.BY_AGENCY: "an agency that is enrolled for it",
        kinds.BY_EITHER: "customs, or an agency that is enrolled for it",
        kinds.BY_NOBODY: "nobody any more",
    }.get(allowed, allowed)
    return _reject(ctx, Outcome.DOCUMENT_ISSUER_NOT_COMPETENT, f"the kind {name} is issued by {who}")


@refuses(Outcome.DOCUMENT_KIND_UNKNOWN, Outcome.DOCUMENT_ISSUER_NOT_COMPETENT)
def sender_may_issue(ctx: Context) -> Outcome | None:
    """The authorities have agreed on the kind, and the sender is competent to issue it."""
    known = document_kinds(ctx.working)
    name = kind_in(ctx.statement.sub)
    if name not in known:
        return _reject(ctx, Outcome.DOCUMENT_KIND_UNKNOWN, f"kind: expected one of {', '.join(known)}, got {name}")
    return _competence_fault(ctx, known[name].issued_by)


@refuses(Outcome.DOCUMENT_ISSUER_NOT_COMPETENT)
def sender_may_decide(ctx: Context) -> Outcome | None:
    """The sender is competent for the kind. If the kind is retired, both customs and its agencies are."""
    allowed = kind_of(ctx).issued_by
    return _competence_fault(ctx, kinds.BY_EITHER if allowed == kinds.BY_NOBODY else allowed)


@refuses(Outcome.DOCUMENT_ID_DIFFERS)
def id_matches_number(ctx: Context) -> Outcome | None:
    """The subject consists of the kind, the sender's country and the normalised number."""
    expected = document_id(kind_in(ctx.statement.sub), ctx.issuer.country, ctx.payload["number"])
    if expected == ctx.statement.sub:
        return None
    return _reject(ctx, Outcome.DOCUMENT_ID_DIFFERS, f"sub: expected {expected}, got {ctx.statement.sub}")


@refuses(Outcome.DOCUMENT_PARTY_UNKNOWN)
def parties_are_known(ctx: Context) -> Outcome | None:
    """The partner is another authority, and every holder is enrolled."""
    name = ctx.payload["partner"]
    if name == ctx.issuer.authority or load_authority(ctx.working, name) is None:
        return _reject(ctx, Outcome.DOCUMENT_PARTY_UNKNOWN, f"partner: expected another authority, got {name}")
    for each in ctx.payload.get("holders", ()):
        if load_participant(ctx.working, each) is None:
            return _reject(ctx, Outcome.DOCUMENT_PARTY_UNKNOWN, f"holders: {each} is not enrolled")
    return None


@refuses(Outcome.DOCUMENT_FIELDS_DIFFER_FROM_KIND)
def fields_fit_kind(ctx: Context) -> Outcome | None:
    """It has the quantity that its kind counts, and says whom or what it is for."""
    kind = kind_of(ctx)
    is_inspection = kind.applies_to == kinds.MOVEMENT
    expected = {"mass_g": kind.unit == kinds.MASS, "trips": kind.unit == kinds.TRIPS, "inspection": is_inspection}
    if kind.applies_to != kinds.CARRIER:
        expected["mrn"] = is_inspection
    if kind.applies_to != kinds.GOODS:
        expected["ucr"] = False
    fault = Outcome.DOCUMENT_FIELDS_DIFFER_FROM_KIND
    for name, is_expected in expected.items():
        if (name in ctx.payload) != is_expected:
            verb = "needs" if is_expected else "does not have"
            return _reject(ctx, fault, f"{name}: a document of the kind {kind.name} {verb} this field")
    if kind.applies_to != kinds.PRODUCER and not any(name in ctx.payload for name in ("holders", "ucr", "mrn")):
        return _reject(ctx, fault, f"holders: a document of the kind {kind.name} must say who may use it")
    images = {each["image"] for each in ctx.payload.get("inspection", {}).get("findings", ()) if "image" in each}
    if not images.issubset(ctx.payload.get("attachments", ())):
        return _reject(ctx, fault, "inspection.findings: expected every image among the attachments")
    return None


@refuses(Outcome.DOCUMENT_VALIDITY_NOT_ALLOWED)
def validity_fits_kind(ctx: Context) -> Outcome | None:
    """It is valid no longer than its kind allows, begins within a year, and has not ended. A renewal ends later."""
    valid_days = kind_of(ctx).valid_days
    first, last, today = period_in(ctx, valid_days)
    if first > today + MAX_DAYS_BEFORE_VALIDITY:
        detail = f"valid_from: expected at most {MAX_DAYS_BEFORE_VALIDITY} days ahead, got {first - today}"
    elif last < max(first, today):
        detail = "valid_until: the last day has passed, or is before the first"
    elif last - first >= valid_days:
        detail = f"valid_until: expected at most {valid_days} days of validity, got {last - first + 1}"
    elif ctx.record is not None and last <= day_of(ctx.record.valid_until):
        detail = f"valid_until: expected a day after {ctx.record.valid_until}"
    else:
        return None
    return _reject(ctx, Outcome.DOCUMENT_VALIDITY_NOT_ALLOWED, detail)


def target_fault(ctx: Context, authorities: frozenset[str]) -> Outcome | None:
    target = target_of(ctx)
    name = "ucr" if "ucr" in ctx.payload else "mrn"
    if target is None or target.authorities != authorities:
        detail = f"{name}: {ctx.payload[name]} is not known between {' and '.join(sorted(authorities))}"
        return _reject(ctx, Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT, detail)
    is_room_shared = contract_version(ctx.working, "document") >= 4  # that version has a guard of its own
    if not is_room_shared and len(presented(ctx.working, target.index_key)) >= MAX_PRESENTED:
        return _reject(ctx, Outcome.DOCUMENT_LIMIT_REACHED, f"{ctx.payload[name]} has {MAX_PRESENTED} documents")
    return None


@refuses(Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT, Outcome.DOCUMENT_LIMIT_REACHED)
def consignment_is_known(ctx: Context) -> Outcome | None:
    """A declaration or movement that it names is one between its two sides, and has room for another document."""
    if "ucr" not in ctx.payload and "mrn" not in ctx.payload:
        return None
    return target_fault(ctx, frozenset((ctx.issuer.authority, ctx.payload["partner"])))


@refuses(Outcome.DOCUMENT_NOT_REPLACEABLE, Outcome.DOCUMENT_LIMIT_REACHED)
def replaced_document_is_own(ctx: Context) -> Outcome | None:
    """A document that it replaces is of the same kind and the same two sides, and has not been replaced before."""
    if "replaces" not in ctx.payload:
        return None
    old = load_document(ctx.working, ctx.payload["replaces"])
    expected = (kind_in(ctx.statement.sub), ctx.issuer.authority, ctx.payload["partner"])
    if old is None or (old.kind, old.authority, old.partner) != expected:
        return _reject(ctx, Outcome.DOCUMENT_NOT_REPLACEABLE, "replaces: expected a document of this kind and side")
    if old.state == REPLACED:
        return _reject(ctx, Outcome.DOCUMENT_NOT_REPLACEABLE, f"replaces: {old.replaced_by} has replaced it already")
    if old.replacements >= MAX_REPLACEMENTS:
        return _reject(ctx, Outcome.DOCUMENT_LIMIT_REACHED, f"it has been replaced {MAX_REPLACEMENTS} times")
    return None


# Guards of using and recognising.


@refuses(Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT, Outcome.DOCUMENT_LIMIT_REACHED, Outcome.DOCUMENT_ALREADY_PRESENTED)
def document_fits_consignment(ctx: Context) -> Outcome | None:
    """The declaration or movement is the sender's own, may use the document, and does not have it yet."""
    record: OfficialDocument = ctx.record
    name = "mrn" if record.applies_to in _OF_MOVEMENTS else "ucr"
    foreign = Outcome.DOCUMENT_NOT_FOR_THIS_CONSIGNMENT
    if name not in ctx.payload:
        return _reject(ctx, foreign, f"a document of the kind {record.kind} is presented with {name}")
    target = target_of(ctx)
    if target is None or not (is_from_customs(ctx) or acts_for(ctx.working, ctx.issuer.id, target.owner)):
        return _reject(ctx, foreign, f"{name}: {ctx.payload[name]} is not one of yours")
    if record.subject in presented(ctx.working, target.index_key):
        return Outcome.DOCUMENT_ALREADY_PRESENTED
    if record.ucr or record.mrn or (record.holders and target.owner not in record.holders):
        return _reject(ctx, foreign, "it was issued for another holder, declaration or movement")
    return target_fault(ctx, frozenset((record.authority, record.partner)))


@refuses(Outcome.DOCUMENT_HAS_ENDED)
def document_has_not_ended(ctx: Context) -> Outcome | None:
    """It has not expired, and its issuer has not withdrawn or replaced it."""
    return Outcome.DOCUMENT_HAS_ENDED if ctx.record.state in (EXPIRED, REPLACED, WITHDRAWN) else None


@refuses(Outcome.DOCUMENT_VERSION_DIFFERS)
def version_is_current(ctx: Context) -> Outcome | None:
    """The decision is about the present version, so it cannot cover a renewal that the sender has not seen."""
    version = ctx.payload.get("version", 1)
    if version == ctx.record.version:
        return None
    return _reject(ctx, Outcome.DOCUMENT_VERSION_DIFFERS, f"version: expected {ctx.record.version}, got {version}")


def _signed_before(ctx: Context, stopped_ms: int) -> Outcome | None:
    signed_ms = (ctx.statement.iat_s + ctx.parameters.iat_skew_soft_s) * 1000
    return Outcome.DOCUMENT_DECISION_BEFORE_STOP if signed_ms < stopped_ms else None


@refuses(Outcome.DOCUMENT_DECISION_BEFORE_STOP)
def signed_after_suspension(ctx: Context) -> Outcome | None:
    """It was signed after the suspension, so a delayed statement cannot lift a later one."""
    return _signed_before(ctx, ctx.record.since_ms)


@refuses(Outcome.DOCUMENT_DECISION_BEFORE_STOP)
def signed_after_last_decision(ctx: Context) -> Outcome | None:
    """It was signed after the partner's last decision, so a delayed statement cannot reverse a later one."""
    return _signed_before(ctx, ctx.record.recognition_ms)


@refuses(Outcome.INSPECTION_NOT_WAIVABLE)
def inspection_can_be_relied_on(ctx: Context) -> Outcome | None:
    """It is a valid inspection of that movement, by that method, that found nothing; and no waiver is recorded yet."""
    record: OfficialDocument = ctx.record
    inspection = record.details().get("inspection")
    if inspection is None or record.state != VALID or record.waived:
        return Outcome.INSPECTION_NOT_WAIVABLE
    expected = (record.mrn, inspection["method"])
    if (ctx.payload["mrn"], ctx.payload["method"]) != expected:
        return _reject(ctx, Outcome.INSPECTION_NOT_WAIVABLE, f"mrn and method: expected {' and '.join(expected)}")
    if inspection["result"] != CONFORMS:
        return _reject(ctx, Outcome.INSPECTION_NOT_WAIVABLE, f"its result is {inspection['result']}")
    return None


@refuses(Outcome.NOTHING_TO_ACKNOWLEDGE)
def side_is_unaware(ctx: Context) -> Outcome | None:
    """Trucks are under way with it although it is not in force, and the sender's side has not acknowledged that."""
    return None if ctx.issuer.authority in ctx.record.unaware_authorities() else Outcome.NOTHING_TO_ACKNOWLEDGE
