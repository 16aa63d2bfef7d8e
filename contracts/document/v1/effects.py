"""The effects of the contract `document`."""

from __future__ import annotations

from dataclasses import replace
from hashlib import sha256
from typing import Any

from comity._contracts.document.v1.guards import kind_of, target_of
from comity._contracts.document.v1.payloads import DESCRIPTIVE_FIELDS, MAX_FILES
from comity._contracts.document.v1.validity import date_text, period_in, start_ms
from comity._contracts.governance.changes import contract_version
from comity._contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline
from comity._contracts.kernel.machine import DEADLINE, Context, DeadlineContext, Effect
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.indexes import ISSUED_KEY, add_held, add_presented
from comity._contracts.official_documents.record import (
    EXPIRED,
    NONE,
    RECOGNISED,
    REPLACED,
    VALID,
    WITHDRAWN,
    OfficialDocument,
    load_document,
)
from comity._contracts.official_documents.standing import put_standing
from comity._ledger.cbor import encode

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
        decided = replace(record, state=state, reason=ctx.payload["reason"], acknowledged=(), **_since(ctx))
        return put_standing(ctx.working, decided, ctx.time_ms)

    return decide


def partner_decides(recognition: str, *, waived: bool = False) -> Effect:
    """Return the effect of the partner's decision."""

    def decide(ctx: Context) -> OfficialDocument:
        record: OfficialDocument = ctx.record
        decided = replace(
            record,
            recognition=recognition,
            recognition_by=ctx.issuer.id,
            recognition_ms=ctx.time_ms,
            recognition_statement=ctx.statement.id,
            recognition_reason=ctx.payload.get("reason", ctx.payload.get("note", "")),
            recognised_until_ms=0,
            waived=waived,
            acknowledged=(),
        )
        return put_standing(ctx.working, decided, ctx.time_ms)

    return decide


def present(ctx: Context) -> OfficialDocument:
    record: OfficialDocument = ctx.record
    target = target_of(ctx)
    if target is not None:
        add_presented(ctx.working, target.index_key, record.subject)
    return record


def acknowledge(ctx: Context) -> OfficialDocument:
    record: OfficialDocument = ctx.record
    acknowledged = replace(record, acknowledged=(*record.acknowledged, ctx.issuer.authority))
    return put_standing(ctx.working, acknowledged, ctx.time_ms)


def expire(due: DeadlineContext) -> OfficialDocument:
    record: OfficialDocument = due.record
    since: dict[str, Any] = {"since_ms": due.time_ms, "by": DEADLINE, "statement": None}
    expired = replace(record, state=EXPIRED, reason=due.rule.reason, due_s=None, acknowledged=(), **since)
    return put_standing(due.working, expired, due.time_ms)
