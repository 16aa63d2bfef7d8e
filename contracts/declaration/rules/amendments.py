"""New versions of the content: the declarant amends it, and customs corrects it.

An amendment waits for the home authority's decision. Deciding on that of a registered declaration also accepts the
declaration, so that decision carries the national number. A correction discards a pending amendment: the declarant can
no longer amend what customs has discovered itself (UCC article 173 (2)).

After release, a new version keeps the status. Until the partner decides on it, the earlier recognition stays valid for
trucks planned with the earlier version, up to the recognised mass.
"""

from dataclasses import replace
from typing import Any, cast

from comity._contracts.declaration.record import ACCEPTED, NONE, Content, Declaration, Recognition, content_of
from comity._contracts.declaration.rules.decisions import give_home_number, with_status
from comity._contracts.declaration.rules.exits import noting_excess
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome


@refuses(Outcome.AMENDMENT_NOT_PENDING)
def amendment_is_pending(ctx: Context) -> Outcome | None:
    """An amendment waits for a decision."""
    return Outcome.AMENDMENT_NOT_PENDING if ctx.record.amendment is None else None


@refuses(Outcome.AMENDMENT_PENDING)
def no_amendment_is_pending(ctx: Context) -> Outcome | None:
    """No amendment waits for a decision."""
    return None if ctx.record.amendment is None else Outcome.AMENDMENT_PENDING


@refuses(Outcome.CORRECTION_MISSING, Outcome.CORRECTION_NOT_EXPECTED)
def correction_fits_result(ctx: Context) -> Outcome | None:
    """Corrected content is present exactly when the result is `corrected`."""
    corrected = ctx.payload["result"] == "corrected"
    if corrected == ("content" in ctx.payload):
        return None
    return Outcome.CORRECTION_MISSING if corrected else Outcome.CORRECTION_NOT_EXPECTED


def request_amendment(ctx: Context) -> Declaration:
    content = content_of(ctx.payload["content"])
    return replace(cast(Declaration, ctx.record), amendment=content, amendment_reason=ctx.payload["reason"])


def _next_version(ctx: Context, content: Content) -> dict[str, Any]:
    return {"version": ctx.record.version + 1, "content": content, "recognition": Recognition()}


def accept_amendment(ctx: Context) -> Declaration:
    version = _next_version(ctx, ctx.record.amendment)
    return with_status(ctx, ACCEPTED, number=give_home_number(ctx), amendment=None, amendment_reason="", **version)


def refuse_amendment(ctx: Context) -> Declaration:
    return with_status(ctx, ACCEPTED, number=give_home_number(ctx), amendment=None, amendment_reason="")


def control_result(ctx: Context) -> Declaration:
    """Record the result of a control. Corrected content becomes a new version."""
    result = ctx.payload["result"]
    if result != "corrected":
        return with_status(ctx, ACCEPTED, control_result=result)
    corrected = _next_version(ctx, content_of(ctx.payload["content"]))
    return with_status(ctx, ACCEPTED, control_result=result, amendment=None, amendment_reason="", **corrected)


def _next_version_after_release(record: Declaration, content: Content) -> dict[str, Any]:
    """Return the changes for a new version after release. The earlier recognition is kept for trucks already
    planned.
    """
    before, carried_g = (record.recognition, record.content.gross_mass_g) if record.recognised() else (None, None)
    if record.recognition.state == NONE:
        before, carried_g = record.recognition_before, record.recognised_g
    changes = {"version": record.version + 1, "content": content, "recognition": Recognition()}
    changes.update(recognition_before=before, recognised_g=carried_g)
    return {**changes, "amendment": None, "amendment_reason": ""}


def accept_after_release(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    return record.amended(**_next_version_after_release(record, cast(Content, record.amendment)))


def refuse_after_release(ctx: Context) -> Declaration:
    return cast(Declaration, ctx.record).amended(amendment=None, amendment_reason="")


def correct(ctx: Context) -> Declaration:
    """Apply a correction by customs as a new version, discarding any pending amendment."""
    record: Declaration = ctx.record
    return record.amended(**_next_version_after_release(record, content_of(ctx.payload["content"])))


def track_content(ctx: Context, after: Declaration) -> Declaration:
    """Name the statements that have the content and the pending amendment, and note an excess over a new version."""
    before: Declaration = ctx.record
    if after.version == before.version and after.amendment is before.amendment:
        return after
    if after.version != before.version:
        after = noting_excess(ctx, after)
    revision, amendment = before.additions.revision_statement, before.additions.amendment_statement
    source = ctx.statement.id if "content" in ctx.payload else amendment
    return after.with_additions(
        revision_statement=revision if after.version == before.version else source,
        amendment_statement=None if after.amendment is None else source,
    )
