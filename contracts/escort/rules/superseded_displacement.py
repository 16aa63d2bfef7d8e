"""Moves a shortfall to the trucks that came after a crossing which a joint ruling has recorded late.

Under `Rules.earlier_crossing_comes_first`, the ruled crossing takes what a document or declaration had left at its
time. The last trucks to use that then lack it: one that has crossed gets a breach, and one that has not is stopped by
the rule for crossing.

Only version 5 runs this. It is replaced by `Rules.ruling_displaces_nobody`.
"""

from collections.abc import Iterable
from typing import cast

from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import movement_key
from comity._contracts.escort.rules.commit import commit
from comity._contracts.escort.rules.crossing import missing_documents
from comity._contracts.escort.rules.documents import carried_g, matches
from comity._contracts.escort.rules.draft import MovementDraft, RecordContext, Violation
from comity._contracts.escort.rules.findings import record_breaches
from comity._contracts.escort.rules.invariants import excesses
from comity._contracts.escort.rules.order import (
    NEVER,
    came_after,
    crossing_ms,
    dates_the_crossing,
    later_trucks,
    lots_abroad,
    movements_of,
)
from comity._contracts.escort.rules.settlement import is_under_way, used_g, write_off
from comity._contracts.escort.rules.superseded_precedence import abroad_g, exceeds
from comity._contracts.escort.versions import Rules
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.allocation import (
    OVERDRAWN,
    TOTAL,
    Allocation,
    load_allocation,
    store_allocation,
)
from comity._contracts.official_documents.line_limits import load_lines
from comity._contracts.official_documents.record import OfficialDocument, load_document


def contested_documents(draft: MovementDraft) -> list[tuple[str, int]]:
    """Return the documents that a ruled crossing takes from later trucks, each with the time of the crossing."""
    crossed_ms = crossed_at_ms(draft.plan, draft.timeline)
    if crossed_ms is None or not dates_the_crossing(draft):
        return []
    found = matches(draft, carried_g(draft), crossed_ms, overdraw=True)
    return [(document, crossed_ms) for match in found for document in match.contested]


def pass_on_shortfall(rules: Rules, ctx: Context, contested: Iterable[tuple[str, int]]) -> None:
    """Match the last users of each contested document again, as many as it has no room for."""
    earliest_ms = dict(sorted(contested, reverse=True))
    for document, crossed_ms in earliest_ms.items():
        later = later_trucks(ctx.working, [document], crossed_ms)
        drafts = [MovementDraft(rules, RecordContext(ctx.working, ctx.parameters, ctx.time_ms, each)) for each in later]
        drafts.sort(key=lambda each: crossed_at_ms(each.plan, each.timeline) or NEVER)
        displaced = []
        while drafts and _is_overdrawn(ctx.working, document):
            draft = drafts.pop()
            held = load_allocation(ctx.working, draft.plan.mrn)
            displaced.append((draft, held, _lacking(draft)))
            _store(draft, {share: amount for share, amount in held.items() if share.document != document})
        for draft, held, lacked in reversed(displaced):
            _match_again(draft, document, held, lacked)


def _is_overdrawn(working: WorkingSet, document: str) -> bool:
    record = cast(OfficialDocument, load_document(working, document))
    over_a_line = any(0 < line.limit_g < line.used_g for line in load_lines(working, document).values())
    return over_a_line or record.used > (record.quantity or 0)


def _store(draft: MovementDraft, allocation: Allocation) -> None:
    store_allocation(draft.working, draft.plan.mrn, allocation, under_way=is_under_way(draft.timeline))


def _lacking(draft: MovementDraft) -> list[Violation]:
    return list(missing_documents(draft, crossed_at_ms(draft.plan, draft.timeline), masses_g=used_g(draft)))


def _match_again(draft: MovementDraft, document: str, held: Allocation, lacked: list[Violation]) -> None:
    """Give a truck back what it `held`, without a right to it. What it `lacked` before is not this ruling's doing."""
    crossed_ms = crossed_at_ms(draft.plan, draft.timeline)
    if crossed_ms is None:
        _store(draft, held)
        return
    forfeited = {share._replace(part=OVERDRAWN): n for share, n in held.items() if share[::2] == (document, TOTAL)}
    _store(draft, held | forfeited)
    known = {(each.subject, each.summary) for each in lacked}
    # The breach names no statement, which would bring another movement into this one's certificate.
    draft.happened_ms = crossed_ms
    record_breaches(draft, [each for each in _lacking(draft) if (each.subject, each.summary) not in known])
    write_off(draft)
    if draft.breaches:
        draft.working.put(movement_key(draft.plan.mrn), commit(draft))


def contested_declarations(draft: MovementDraft) -> list[tuple[str, int]]:
    """Return the declarations that a ruled crossing takes from later trucks, each with the time of the crossing."""
    crossed_ms = crossed_at_ms(draft.plan, draft.timeline)
    if crossed_ms is None or not dates_the_crossing(draft, FindingKind.EXCESS):
        return []
    # This draft has no precedence, so it shows the excess that there is before any later truck gives way.
    alone = MovementDraft(draft.rules, RecordContext(draft.working, draft.parameters, draft.time_ms, draft.preview()))
    found = excesses(alone, lots_abroad(alone), are_abroad=True)
    return [(each.subject, crossed_ms) for each in found if each.subject]


def pass_on_excess(rules: Rules, ctx: Context, contested: Iterable[tuple[str, int]]) -> None:
    """Give a breach to the last trucks that crossed on each contested declaration, until the others fit."""
    earliest_ms = dict(sorted(contested, reverse=True))
    for ucr, crossed_ms in earliest_ms.items():
        users = movements_of(ctx.working, cast(Declaration, load_declaration(ctx.working, ucr)))
        later = [each for each in users if abroad_g(each, ucr) and came_after(each, crossed_ms)]
        for record in sorted(later, key=lambda each: (crossing_ms(each), each.plan.mrn), reverse=True):
            if exceeds(record, ucr):
                continue
            draft = MovementDraft(rules, RecordContext(ctx.working, ctx.parameters, ctx.time_ms, record))
            draft.has_precedence = True
            lots = [lot._replace(mass_g=lot.booked_g) for lot in draft.timeline.lots]
            found = [each for each in excesses(draft, lots, are_abroad=True) if each.subject == ucr]
            if not found:
                break
            draft.happened_ms = crossing_ms(record)
            record_breaches(draft, found)
            ctx.working.put(movement_key(record.plan.mrn), commit(draft))
