"""The issuing side's acts: issuing, replacing, renewing, suspending and withdrawing a document, and its expiry.

While trucks are under way with it, a document with a pending result or uncleared findings cannot be replaced. Once it
is replaced, those trucks follow only the replacement, so note any later result there.

A document's state becomes `expired` within the hour after its last day, so that documents with the same last day do not
fall due in one second. No truck can use it during that hour.
"""

from dataclasses import replace
from hashlib import sha256
from typing import Any

from comity._contracts.document.payloads import DESCRIPTIVE_FIELDS, MAX_FILES
from comity._contracts.document.rules.sides import is_from_customs
from comity._contracts.document.rules.targets import (
    kind_of,
    names_truck,
    reject,
    target_fault,
    target_of,
    without_field,
)
from comity._contracts.document.rules.validity import date_text, day_of, period_in, signed_before, start_ms
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline
from comity._contracts.kernel.machine import AGENCY, DEADLINE, Context, DeadlineContext, Effect, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import stated_reason
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.ids import document_id, kind_in
from comity._contracts.official_documents.indexes import ISSUED_KEY, add_held, add_presented
from comity._contracts.official_documents.kinds import document_kinds
from comity._contracts.official_documents.line_limits import open_lines
from comity._contracts.official_documents.objections import has_open_note
from comity._contracts.official_documents.record import (
    EXPIRED,
    MAX_REPLACEMENTS,
    NONE,
    RECOGNISED,
    REPLACED,
    VALID,
    WITHDRAWN,
    OfficialDocument,
    load_document,
)
from comity._contracts.official_documents.standing import put_standing
from comity._contracts.registry.record import load_authority, load_participant
from comity._ledger.cbor import encode

MAX_DAYS_BEFORE_VALIDITY = 366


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
    return reject(ctx, Outcome.DOCUMENT_ISSUER_NOT_COMPETENT, f"the kind {name} is issued by {who}")


@refuses(Outcome.DOCUMENT_KIND_UNKNOWN, Outcome.DOCUMENT_ISSUER_NOT_COMPETENT)
def sender_may_issue(ctx: Context) -> Outcome | None:
    """The authorities have agreed on the kind, and the sender is competent to issue it."""
    known = document_kinds(ctx.working)
    name = kind_in(ctx.statement.sub)
    if name not in known:
        return reject(ctx, Outcome.DOCUMENT_KIND_UNKNOWN, f"kind: expected one of {', '.join(known)}, got {name}")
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
    return reject(ctx, Outcome.DOCUMENT_ID_DIFFERS, f"sub: expected {expected}, got {ctx.statement.sub}")


@refuses(Outcome.DOCUMENT_PARTY_UNKNOWN)
def parties_are_known(ctx: Context) -> Outcome | None:
    """The partner is another authority, and every holder is enrolled."""
    name = ctx.payload["partner"]
    if name == ctx.issuer.authority or load_authority(ctx.working, name) is None:
        return reject(ctx, Outcome.DOCUMENT_PARTY_UNKNOWN, f"partner: expected another authority, got {name}")
    for each in ctx.payload.get("holders", ()):
        if load_participant(ctx.working, each) is None:
            return reject(ctx, Outcome.DOCUMENT_PARTY_UNKNOWN, f"holders: {each} is not enrolled")
    return None


def fields_fault(ctx: Context) -> Outcome | None:
    """Return why the fields do not fit the kind, for a document that names no truck."""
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
            return reject(ctx, fault, f"{name}: a document of the kind {kind.name} {verb} this field")
    if kind.applies_to != kinds.PRODUCER and not any(name in ctx.payload for name in ("holders", "ucr", "mrn")):
        return reject(ctx, fault, f"holders: a document of the kind {kind.name} must say who may use it")
    images = {each["image"] for each in ctx.payload.get("inspection", {}).get("findings", ()) if "image" in each}
    if not images.issubset(ctx.payload.get("attachments", ())):
        return reject(ctx, fault, "inspection.findings: expected every image among the attachments")
    return None


@refuses(Outcome.DOCUMENT_FIELDS_DIFFER_FROM_KIND)
def fields_fit_kind(ctx: Context) -> Outcome | None:
    """It has the quantity that its kind counts, and says whom or what it is for. One for goods may name its truck."""
    other = without_field(ctx, "mrn") if names_truck(ctx) else ctx
    outcome, ctx.detail = fields_fault(other), other.detail
    return outcome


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
    return reject(ctx, Outcome.DOCUMENT_VALIDITY_NOT_ALLOWED, detail)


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
        return reject(ctx, Outcome.DOCUMENT_NOT_REPLACEABLE, "replaces: expected a document of this kind and side")
    if old.state == REPLACED:
        return reject(ctx, Outcome.DOCUMENT_NOT_REPLACEABLE, f"replaces: {old.replaced_by} has replaced it already")
    if old.replacements >= MAX_REPLACEMENTS:
        return reject(ctx, Outcome.DOCUMENT_LIMIT_REACHED, f"it has been replaced {MAX_REPLACEMENTS} times")
    return None


@refuses(Outcome.DOCUMENT_DECISION_BEFORE_STOP)
def signed_after_suspension(ctx: Context) -> Outcome | None:
    """It was signed after the suspension, so a delayed statement cannot lift a later one."""
    return signed_before(ctx, ctx.record.since_ms)


@refuses(Outcome.DOCUMENT_NOT_REPLACEABLE)
def no_open_note_is_left_behind(ctx: Context) -> Outcome | None:
    """A document that it replaces has no trucks under way, or else no pending result and no uncleared findings."""
    old = load_document(ctx.working, ctx.payload["replaces"]) if "replaces" in ctx.payload else None
    if old is None or not old.under_way or not has_open_note(old):
        return None
    ctx.detail = "replaces: customs must first settle their pending note on it, or clear their findings"
    return Outcome.DOCUMENT_NOT_REPLACEABLE


EXPIRY_SPREAD_S = 3600


def _since(ctx: Context) -> dict[str, Any]:
    return {"since_ms": ctx.time_ms, "by": ctx.issuer.id, "statement": ctx.statement.id}


def _without_deadline(ctx: Context, record: OfficialDocument) -> OfficialDocument:
    if record.due_s is not None:
        cancel_deadline(ctx.working, record.due_s, record.key(record.subject))
    return replace(record, due_s=None)


def _expiry_s(ctx: Context, record: OfficialDocument) -> int:
    """Every validity ends at midnight, so version 4 spreads the deadlines. `standing` checks the exact time."""
    due_s = ceil_s(record.valid_until_ms)
    if contract_version(ctx.working, "document") < 4:
        return due_s
    return due_s + int.from_bytes(sha256(record.subject.encode()).digest()[:4], "big") % EXPIRY_SPREAD_S


def _activate(ctx: Context, record: OfficialDocument) -> OfficialDocument:
    """Schedule a document's expiry, and list it for its holders if it applies to all that they do."""
    if record.applies_to in (kinds.DECLARANT, kinds.CARRIER) and not record.mrn:
        for holder in record.holders:
            add_held(ctx.working, record.kind, holder, record.subject)
    due_s = set_deadline(ctx.working, _expiry_s(ctx, record), record.key(record.subject))
    return put_standing(ctx.working, replace(record, due_s=due_s), ctx.time_ms)


def issue(ctx: Context) -> OfficialDocument:
    if names_truck(ctx):
        ctx = without_field(ctx, "mrn")  # so that the carrier does not become a holder; `named_trucks` adds the truck
    payload, kind, target = ctx.payload, kind_of(ctx), target_of(ctx)
    first, last, _ = period_in(ctx, kind.valid_days)
    codes = [line.get("hs", "") for line in payload.get("goods", ())]
    owners = () if target is None else (target.owner,)
    record = OfficialDocument(
        subject=ctx.statement.sub,
        state=VALID,
        **_since(ctx),
        number=payload["number"],
        authority=ctx.issuer.authority,
        partner=payload["partner"],
        issuer=ctx.issuer.id,
        issued_ms=ctx.time_ms,
        issued_statement=ctx.statement.id,
        applies_to=kind.applies_to,
        unit=kind.unit,
        valid_from=date_text(first),
        valid_until=date_text(last),
        valid_from_ms=start_ms(ctx, first),
        valid_until_ms=start_ms(ctx, last + 1),
        holders=tuple(dict.fromkeys((*payload.get("holders", ()), *owners))),
        ucr=payload.get("ucr", ""),
        mrn=payload.get("mrn", ""),
        codes=tuple(dict.fromkeys(codes)) if all(codes) else (),
        quantity=payload.get("mass_g", payload.get("trips")),
        content=encode({name: payload[name] for name in DESCRIPTIVE_FIELDS if name in payload}),
        attachments=tuple(payload.get("attachments", ())),
    )
    ctx.working.put(ISSUED_KEY, (1,))
    if target is not None:
        add_presented(ctx.working, target.index_key, record.subject)
    old = load_document(ctx.working, payload["replaces"]) if "replaces" in payload else None
    return _activate(ctx, record if old is None else _take_over(ctx, old, record))


def _take_over(ctx: Context, old: OfficialDocument, new: OfficialDocument) -> OfficialDocument:
    """End a replaced document, and move its write-offs to the new one, so that no tonne can be used twice."""
    ended = replace(_without_deadline(ctx, old), state=REPLACED, replaced_by=new.subject, under_way=(), **_since(ctx))
    ctx.working.put(old.key(old.subject), put_standing(ctx.working, ended, ctx.time_ms))
    write_offs: dict[str, Any] = {"used": old.used, "under_way": old.under_way, "finished": old.finished}
    return replace(new, replaces=old.subject, replacements=old.replacements + 1, **write_offs)


def limit_goods_lines(ctx: Context, record: OfficialDocument) -> OfficialDocument:
    """Let each goods line cover its own code up to its own mass. A line without a code widens nothing."""
    goods = ctx.payload.get("goods", ())
    if record.unit == kinds.MASS:
        open_lines(ctx.working, record.subject, goods, record.replaces)
    return replace(record, codes=tuple(dict.fromkeys(line["hs"] for line in goods if "hs" in line)))


def renew(ctx: Context) -> OfficialDocument:
    record = _without_deadline(ctx, ctx.record)
    last = period_in(ctx, kind_of(ctx).valid_days).last
    files = tuple(dict.fromkeys((*ctx.payload.get("attachments", ()), *record.attachments)))
    if record.recognition == RECOGNISED:
        record = replace(record, recognition=NONE, recognised_until_ms=record.valid_until_ms)
    renewed = replace(
        record,
        state=VALID,
        reason="",
        version=record.version + 1,
        valid_until=date_text(last),
        valid_until_ms=start_ms(ctx, last + 1),
        attachments=files[:MAX_FILES],
        **_since(ctx),
    )
    return _activate(ctx, renewed)


def issuer_decides(state: str) -> Effect:
    """Return the effect of the issuing side's decision."""

    def decide(ctx: Context) -> OfficialDocument:
        record = _without_deadline(ctx, ctx.record) if state == WITHDRAWN else ctx.record
        decided = replace(record, state=state, reason=stated_reason(ctx), acknowledged=(), **_since(ctx))
        return put_standing(ctx.working, decided, ctx.time_ms)

    return decide


def expire(due: DeadlineContext) -> OfficialDocument:
    record: OfficialDocument = due.record
    since: dict[str, Any] = {"since_ms": due.time_ms, "by": DEADLINE, "statement": None}
    expired = replace(record, state=EXPIRED, reason=due.rule.reason, due_s=None, acknowledged=(), **since)
    return put_standing(due.working, expired, due.time_ms)
