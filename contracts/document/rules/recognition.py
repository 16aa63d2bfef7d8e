"""The partner's decisions on a document: to recognise or refuse it, and to suspend or withdraw that recognition."""

from dataclasses import replace

from comity._contracts.document.rules.targets import reject
from comity._contracts.document.rules.validity import signed_before
from comity._contracts.kernel.machine import Context, Effect, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import stated_reason
from comity._contracts.official_documents.record import EXPIRED, REPLACED, WITHDRAWN, OfficialDocument
from comity._contracts.official_documents.standing import put_standing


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
    return reject(ctx, Outcome.DOCUMENT_VERSION_DIFFERS, f"version: expected {ctx.record.version}, got {version}")


@refuses(Outcome.DOCUMENT_DECISION_BEFORE_STOP)
def signed_after_last_decision(ctx: Context) -> Outcome | None:
    """It was signed after the partner's last decision, so a delayed statement cannot reverse a later one."""
    return signed_before(ctx, ctx.record.recognition_ms)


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
            recognition_reason=stated_reason(ctx) or ctx.payload.get("note", ""),
            recognised_until_ms=0,
            waived=waived,
            acknowledged=(),
        )
        return put_standing(ctx.working, decided, ctx.time_ms)

    return decide
