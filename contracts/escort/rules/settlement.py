"""Makes every balance follow the lots, under `Rules.balances_follow_account`: declarations, documents and the request.

Each is computed from the movement as it is now, never from the difference that a statement made. So an undo, a ruling
and an amendment need no rule of their own. The exception is what has been spent of a document.

### What is credited again

If goods come back, their mass is credited to the document again. These stay used:

- the trip of a road permit, once the truck has crossed;
- the documents of destroyed or seized goods, so goods that replace them use up a further quantity, even on the same
  truck;
- the documents of goods that are refused or come back with the reason `health`, until an officer of either side sends
  `free_documents`.

Suppose that a truck has started, and its health certificate then gets a note with findings, or awaits a laboratory's
result. The trader can present a spare certificate, but that does not remove the problem. The goods stay written off
against the first certificate, and the truck's verdict depends on both. If the issuer has also withdrawn the first,
resolving the note is not enough: the issuer must replace that certificate too.

Goods also cannot be taken off a trip and put back under a spare certificate. While their first document has findings,
awaits a result or is not in force, only a joint ruling can put them back. They can go on a new trip instead. An officer
can still correct the fields `shares` and `removed`.

A declarant cannot reuse a spent document by amending the declaration. What has crossed or was destroyed stays written
off, even if the new version has less, other goods or another document. Only a joint ruling on the movement computes the
write-off again.

If customs clear a declaration on other evidence than a movement, those goods are not written off.

When a declaration's goods are amended, the ledger matches each of its trucks with the documents again. To bound that
work, it rejects the amendment (`too_many_movements_affected`) if those trucks have over 10,000 goods lines together.
Each declaration on a truck counts as six more lines.

If a truck with undeclared goods loses part of its load, a scale cannot tell which goods were lost. So
[the account](docs/reference/border-rules.md#the-account-of-the-goods) shows the whole loss as declared goods.
Undeclared goods that were lost still use up no document.
"""

from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from typing import cast

from comity._contracts.declaration.recognised_content import recognised_content
from comity._contracts.escort import record as states
from comity._contracts.escort import trip_request
from comity._contracts.escort.account import account, crossed_at_ms
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record_parts import Plan
from comity._contracts.escort.rules.bookings import book_lots, is_same_journey
from comity._contracts.escort.rules.crossing import missing_documents, uncovered_gain
from comity._contracts.escort.rules.documents import Match, keeps_documents, matches, spent_at_home
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import record_breaches
from comity._contracts.escort.rules.former_documents import remember_documents
from comity._contracts.escort.rules.invariants import excesses
from comity._contracts.escort.rules.items import book_items, by_item, has_named_goods
from comity._contracts.escort.rules.order import lots_abroad, movements_key
from comity._contracts.escort.timeline import BREACHED, JOURNEY, PLANNED, UNDER_WAY, Timeline
from comity._contracts.kernel.plain_record import load_plain
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.allocation import (
    TOTAL,
    Allocation,
    at_least,
    load_allocation,
    store_allocation,
)
from comity._contracts.official_documents.coverage import documents_matter
from comity._contracts.official_documents.ids import kind_in
from comity._contracts.official_documents.objections import has_open_note
from comity._contracts.official_documents.record import OfficialDocument, load_document

# The movements of one declaration whose write-offs follow a new version of it. Earlier ones keep theirs.
MAX_MOVEMENTS_FOLLOWED = 1_000


def balances_may_have_changed(draft: MovementDraft) -> bool:
    """Return false for the usual statements, which only prepare a plan or move the same goods on."""
    timeline, before = draft.timeline, draft.before
    is_planned = timeline.phase == PLANNED == before.phase and not timeline.findings
    moves_on = is_same_journey(draft) and timeline.supplement is before.supplement
    return not is_planned and not moves_on


def settle(draft: MovementDraft) -> None:
    """Bring every balance in line with the lots. Nothing else changes one."""
    book_lots(draft)
    book_items(draft)
    for lot in draft.timeline.lots:
        if lot.booked == BREACHED:  # the declaration has only their total
            _list_movement(draft, lot.ucr)
    write_off(draft)
    if draft.timeline.supplement.request:
        _follow_request(draft)


def judge_goods_abroad(draft: MovementDraft) -> None:
    """Record a breach if a statement after the crossing shows that more is abroad than was allowed to cross."""
    timeline, before = draft.timeline, draft.before
    if not draft.has_crossed:
        if timeline.phase not in JOURNEY:
            _judge_what_stayed(draft)
        return
    same_goods = timeline.lots is before.lots and timeline.findings is before.findings
    if not same_goods and before.custody[-1].authority == draft.plan.destination:
        _judge_gain(draft)


def _judge_gain(draft: MovementDraft) -> None:
    """Record a breach if more has crossed than the documents cover, once no finding about that is open."""
    still_open = {each.subject for each in draft.timeline.open_findings() if each.kind == FindingKind.DOCUMENT}
    answered = {each.subject for each in draft.before.open_findings() if each.kind == FindingKind.DOCUMENT} - still_open
    lacking = uncovered_gain(draft, crossed_at_ms(draft.plan, draft.timeline) or draft.time_ms, answered)
    record_breaches(draft, [each for each in lacking if each.subject not in still_open])


def _judge_what_stayed(draft: MovementDraft) -> None:
    """Record a breach if goods of a truck that came back turn out to be abroad, and others have used their cover."""
    crossed_ms, stayed = crossed_at_ms(draft.plan, draft.timeline), lots_abroad(draft)
    # An open finding books the whole lot as under way again, which does not show that its cover was still there.
    judges_all = draft.payload.get("lift_breaches")
    if any(lot.mass_g > lot.booked_g or lot.booked == UNDER_WAY or judges_all for lot in stayed):
        masses_g = {lot.ucr: lot.mass_g for lot in stayed}
        lacking = missing_documents(draft, crossed_ms, with_inspections=False, masses_g=masses_g)
        record_breaches(draft, [*excesses(draft, stayed, are_abroad=True), *lacking])


def _list_movement(draft: MovementDraft, ucr: str) -> None:
    listed = draft.working.row(movements_key(ucr)) or ()
    if draft.plan.mrn not in listed:
        draft.working.put(movements_key(ucr), (*listed, draft.plan.mrn)[-MAX_MOVEMENTS_FOLLOWED:])


def used_g(draft: MovementDraft) -> dict[str, int]:
    """Return the mass of each declaration that uses up documents."""
    return _used_g(draft.plan, draft.timeline)


def _used_g(plan: Plan, timeline: Timeline) -> Counter[str]:
    masses_g: Counter[str] = Counter()
    for entry in account(plan, timeline):
        if entry.crossed or entry.status == UNDER_WAY or keeps_documents(timeline.supplement, entry.status):
            masses_g[entry.ucr] += entry.mass_g
    return masses_g


def is_under_way(timeline: Timeline) -> bool:
    return timeline.phase in JOURNEY or any(lot.booked == UNDER_WAY for lot in timeline.lots)


def write_off(draft: MovementDraft) -> None:
    """Make the movement's write-offs those of its account. Goods that have crossed are matched as of the crossing."""
    working, plan, timeline = draft.working, draft.plan, draft.timeline
    if not documents_matter(working, plan.departure, plan.destination):
        return
    masses_g, crossed_ms = used_g(draft), crossed_at_ms(plan, timeline)
    under_way = is_under_way(timeline)
    earlier = load_allocation(working, plan.mrn)
    # Where the recognised content is not known, what it had used stands in for it.
    unknown = {ucr for ucr in masses_g if recognised_content(working, draft.declaration(ucr)) is None}
    # A truck that has crossed has made its trip, even if all its goods came back.
    kept = unknown if masses_g or crossed_ms is None else {""}
    allocation = {share: amount for share, amount in earlier.items() if share.ucr in kept}
    for match in matches(draft, masses_g, crossed_ms or draft.time_ms, overdraw=crossed_ms is not None):
        for share, amount in _keeping_what_falls_short(match, earlier).items():
            allocation[share] = max(amount, allocation.get(share, 0))
    if draft.rules.noted_documents_stay:
        allocation |= _displaced_despite_notes(draft, earlier, allocation, masses_g)
        remember_documents(draft, earlier)
    allocation = at_least(allocation, _spent(draft, earlier, masses_g))
    if not under_way and crossed_ms is None:  # the trip was never made
        allocation = {share: amount for share, amount in allocation.items() if share.ucr}
    store_allocation(working, plan.mrn, allocation, under_way=under_way)
    for ucr in masses_g:
        _list_movement(draft, ucr)


def _displaced_despite_notes(
    draft: MovementDraft, earlier: Allocation, allocation: Allocation, masses_g: Mapping[str, int]
) -> Allocation:
    """Return the write-offs that a truck keeps, because its verdict would otherwise lose customs' adverse note."""
    displaced = {share.document for share in earlier} - {share.document for share in allocation}
    documents = filter(None, (load_document(draft.working, name) for name in sorted(displaced)))
    noted = {document.subject for document in documents if has_open_note(document)}
    aboard = {"", *masses_g}  # a permit's share names no declaration
    return {share: amount for share, amount in earlier.items() if share.document in noted and share.ucr in aboard}


def _spent(draft: MovementDraft, earlier: Allocation, masses_g: Mapping[str, int]) -> Allocation:
    """Return the write-offs that stand whatever is declared now: those of goods that had crossed or been destroyed.

    Goods that come back take their part with them: in proportion, unless the record says which goods stayed. A joint
    ruling matches everything anew.
    """
    plan, timeline, before = draft.plan, draft.timeline, draft.before
    is_open = any(crossed_at_ms(plan, each) is None and is_under_way(each) for each in (before, timeline))
    if not earlier or is_open or timeline.rulings[-1:] != before.rulings[-1:]:
        return {}
    if draft.rules.write_offs_follow_rulings and _crosses_anew(draft):
        return {}
    before_g, spent = _used_g(draft.record.plan, before), {}
    for share, amount in earlier.items():
        had_g, has_g = before_g[share.ucr], masses_g.get(share.ucr, 0)
        if has_g < had_g and has_named_goods(timeline.supplement, share.ucr):
            document = cast(OfficialDocument, load_document(draft.working, share.document))
            had_g, has_g = (
                _covered_g(each, share.ucr, g, document) for each, g in ((before, had_g), (timeline, has_g))
            )
        if has_g or not share.ucr:
            spent[share] = amount * has_g // had_g if has_g < had_g else amount
    return spent


def _crosses_anew(draft: MovementDraft) -> bool:
    """Return whether goods cross that a ruling had put back. Their first crossing has spent nothing."""
    is_new_crossing = crossed_at_ms(draft.plan, draft.timeline) != crossed_at_ms(draft.plan, draft.before)
    return is_new_crossing and not any(each.crossed for each in account(draft.record.plan, draft.before))


def _covered_g(timeline: Timeline, ucr: str, mass_g: int, document: OfficialDocument) -> int:
    """Return how much of a lot's used mass is goods that a document is for, or may be."""
    items_g = by_item(timeline, ucr, mass_g, spent_at_home(timeline.supplement)) or {"": mass_g}
    return sum(item_g for hs, item_g in items_g.items() if not hs or document.match_length(hs) is not None)


def _keeping_what_falls_short(match: Match, earlier: Allocation) -> Allocation:
    """Return a match's allocation. Goods whose documents now fall short keep those that they had, up to their mass."""
    allocation = dict(match.allocation)
    for coverage in match.coverage:
        group = (coverage.kind.name, coverage.ucr)
        kept = {share: amount for share, amount in earlier.items() if (kind_in(share.document), share.ucr) == group}
        if coverage.complete or not kept:
            continue
        total = sum(amount for share, amount in kept.items() if share.part == TOTAL)
        if coverage.kind.unit == kinds.MASS and total > match.net_g[coverage.ucr]:
            kept = {share: amount * match.net_g[coverage.ucr] // total for share, amount in kept.items()}
        allocation = {
            share: n for share, n in allocation.items() if (kind_in(share.document), share.ucr) != group
        } | kept
    return allocation


def _follow_request(draft: MovementDraft) -> None:
    """A request whose plan is cancelled is declined, and planned again if that is undone."""
    trip = load_plain(trip_request.Trip, draft.working, draft.timeline.supplement.request)
    cancelled = draft.timeline.milestone == states.REFUSED
    if trip is not None and cancelled != (trip.state == trip_request.DECLINED):
        code, reason = draft.reason if cancelled else ("", "")
        state = trip_request.DECLINED if cancelled else trip_request.PLANNED
        changed = replace(trip, state=state, reason=reason, reason_code=code)
        draft.working.put(
            trip_request.Trip.key(trip.subject),
            replace(changed, since_ms=draft.time_ms, by=draft.by, statement=draft.statement or None),
        )
