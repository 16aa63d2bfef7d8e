"""Keeps a new version from escaping the documents that its movements need.

The content that the partner recognised is kept until it recognises another. The write-offs of the declaration's
movements follow both, and goods are not cleared while their present content lacks a document that was required when
they crossed.
"""

from collections.abc import Callable, Hashable
from dataclasses import replace
from typing import Protocol

from comity._contracts.declaration.recognised_content import RecognisedContent, recognised_key
from comity._contracts.declaration.record import (
    CLEARED,
    NONE,
    REFUSED,
    RELEASED,
    Content,
    Declaration,
    content_of,
    declaration_key,
)
from comity._contracts.declaration.required_documents import REFUSALS
from comity._contracts.declaration.rules.decisions import documents_cover_the_goods
from comity._contracts.kernel.machine import Context, Guard, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import FollowUp

Carries = Callable[[Context, str], bool]
FindShortfall = Callable[[Context, Declaration], tuple[int, str] | None]
CanFollow = Callable[[Context, Declaration, Content], bool]


class Movements(Hashable, Protocol):
    """What a declaration asks of its movements. `contracts.escort.rules.queries` answers.

    `escort` builds on this contract, so the catalogue passes that module in.
    """

    def carries_declaration(self, ctx: Context, mrn: str) -> bool: ...

    def is_with_destination(self, ctx: Context, mrn: str) -> bool: ...

    def handover_time_ms(self, ctx: Context, mrn: str) -> int | None: ...

    def can_follow(self, ctx: Context, declaration: Declaration, content: Content) -> bool: ...

    def can_follow_and_carry(self, ctx: Context, declaration: Declaration, content: Content) -> bool: ...

    def uncovered_crossing(self, ctx: Context, declaration: Declaration) -> tuple[int, str] | None: ...

    def write_off_again(self, ctx: Context, declaration: Declaration) -> None: ...


def documents_covered(find_shortfall: FindShortfall) -> Guard:
    @refuses(*REFUSALS)
    def documents_covered_the_exits(ctx: Context) -> Outcome | None:
        """The present content has the documents that were required when its goods crossed."""
        found = find_shortfall(ctx, ctx.record)
        if found is not None:
            position, ctx.detail = found
            return REFUSALS[position]
        if "evidence" not in ctx.payload or ctx.record.version == 1:
            return None
        # No movement has checked these goods, and the release may have been of an earlier version. Once the partner
        # has recognised this one, its documents may have expired since the exit, but they must exist.
        refusal = documents_cover_the_goods(ctx)
        return refusal if refusal is REFUSALS[0] or not ctx.record.recognised() else None

    return documents_covered_the_exits


def within_limit(can_follow: CanFollow) -> Guard:
    @refuses(Outcome.TOO_MANY_MOVEMENTS_AFFECTED)
    def movements_can_follow(ctx: Context) -> Outcome | None:
        """If the goods change, the movements and goods lines are few enough to match with documents again."""
        content = content_of(ctx.payload["content"]) if "content" in ctx.payload else ctx.record.amendment
        return None if can_follow(ctx, ctx.record, content) else Outcome.TOO_MANY_MOVEMENTS_AFFECTED

    return movements_can_follow


def _keep_recognition(ctx: Context, after: Declaration) -> Declaration:
    """Remember what a new version replaces: the recognised content, and since when there has been no recognition."""
    before: Declaration = ctx.record
    if before.recognition.state not in (NONE, REFUSED):
        ctx.working.put(recognised_key(before.ucr), RecognisedContent(before.version, before.content))
    if before.recognised_under_way():
        return after
    # Otherwise the gap would reach back to the beginning, over crossings that were recognised.
    return after.amended(recognition=replace(after.recognition, since_ms=before.recognition.since_ms))


def following(escort: Movements) -> FollowUp:
    write_off, find_shortfall = escort.write_off_again, escort.uncovered_crossing

    def follow_movements(ctx: Context, after: Declaration) -> Declaration:
        """Match the movements with documents again, and reopen a cleared declaration whose new version lacks one."""
        if after.version == 1:
            return after
        is_new = after.version != ctx.record.version
        if is_new:
            after = _keep_recognition(ctx, after)
        elif after.recognised():
            ctx.working.put(recognised_key(after.ucr), None)
        ctx.working.put(declaration_key(after.ucr), after)  # the movements read it
        write_off(ctx, after)
        if is_new and after.status == CLEARED and find_shortfall(ctx, after) is not None:
            return after.reopened(RELEASED, ctx.time_ms, ctx.statement.id, ctx.issuer.id)
        return after

    return follow_movements
