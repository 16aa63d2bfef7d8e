"""Shares the bounded lists of a movement between its signers, under `Rules.signers_share_room`.

### A movement's lists

Trucks repeat their reports, so in a movement, only a signer's first and last entry of each kind count towards its share
of a list. Sightings, calls and poor readings never count.

So a yard can report at most 25 swapped seals, because each makes two findings. And once a trip has 64 incidents, a firm
can repeat only those that stop the truck.

When a list is full, it drops an entry that counts towards no share, if there is one. It takes that entry from the firms
if they have more than half of the list, and otherwise from customs. Within that group, the signer with the most entries
loses it. If every entry counts, customs lose theirs first. If a finding or an incident was dropped, the verdict is at
best `not_shown`, although the log still has it.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Sequence
from enum import IntEnum
from operator import attrgetter
from typing import Any, NamedTuple

from comity._contracts.escort import incidents
from comity._contracts.escort.additions import ENTRIES_KEPT
from comity._contracts.escort.holds import standing_stops
from comity._contracts.escort.record_parts import MAX_KEPT, IncidentReport
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import MAX_FINDINGS_KEPT
from comity._contracts.escort.timeline import CONFIRMED, MAX_READINGS_KEPT, MAX_STEPS_KEPT, Finding, Reading, Step
from comity._contracts.kernel.machine import Context
from comity._contracts.registry.firms import exceeds_share, firms_among, is_firm

MAX_SHARED_INCIDENTS = 128
MAX_SHARED_SEALS = 128  # with those that have been replaced

_Entries = tuple[Any, ...]


class Weight(IntEnum):
    """What is lost with an entry. Of one signer's entries, the lightest is dropped first."""

    EXPENDABLE = 0  # nothing: its signer has an earlier and a later one of its kind, or it never counts
    ORDINARY = 1
    ADVERSE = 2  # a confirmed finding, or an incident that stopped the truck
    AWAITING_SECOND_SOURCE = 3
    OPEN_FINDING = 4  # it keeps the truck blocked


class _ClaimToStay(NamedTuple):
    """An entry's claim to stay in a full list. Earlier fields count first, and the lowest claim is dropped."""

    is_pinned: bool
    leaves_a_gap: bool  # it is not expendable
    is_within_half: bool  # its group, which is the firms or customs, has kept to half of the list
    scarcity: int  # the number of its signer's entries, negated
    weight: Weight
    position: int  # the older goes first


class BoundedList(NamedTuple):
    """A list to which firms can add."""

    name: str
    limit: int
    read: Callable[[MovementDraft], _Entries]
    write: Callable[[MovementDraft, _Entries], None]
    weigh: Callable[[MovementDraft, _Entries], list[Weight]] = lambda draft, entries: [Weight.EXPENDABLE] * len(entries)
    signer: Callable[[Any], str] = attrgetter("by")
    pinned: Callable[[MovementDraft], _Entries] = lambda draft: ()


def _first_and_last(kinds: Sequence[Hashable]) -> list[Weight]:
    """Keep the first and the last entry of each kind. Those between them are expendable."""
    last = {kind: position for position, kind in enumerate(kinds)}
    first = {kind: position for position, kind in reversed(list(enumerate(kinds)))}
    kept = {*first.values(), *last.values()}
    return [Weight.ORDINARY if position in kept else Weight.EXPENDABLE for position in range(len(kinds))]


def _weigh_steps(draft: MovementDraft, steps: Sequence[Step]) -> list[Weight]:
    return _first_and_last([(each.by, each.what, each.state, bool(each.void)) for each in steps])


def _pinned_steps(draft: MovementDraft) -> tuple[Step, ...]:
    """Dwell times rely on the first half. The stops from before this statement count, because an undo restores them."""
    stops = (stop for each in (draft.before, draft.timeline) for stop in standing_stops(draft.working, each).values())
    return (*draft.timeline.steps[: MAX_STEPS_KEPT // 2], *stops, draft.timeline.steps[-1])


def _weigh_readings(draft: MovementDraft, readings: Sequence[Reading]) -> list[Weight]:
    return _first_and_last(
        [(each.by, each.event, bool(each.mass_g), bool(each.tare_g), bool(each.quantities)) for each in readings]
    )


def _weigh_findings(draft: MovementDraft, findings: Sequence[Finding]) -> list[Weight]:
    """None is expendable. A dismissed one goes first, and an open one last, so that the truck stays blocked."""
    awaiting = draft.additions.awaiting_second
    weights = {"": Weight.OPEN_FINDING, CONFIRMED: Weight.ADVERSE}
    return [
        Weight.AWAITING_SECOND_SOURCE if each.number in awaiting else weights.get(each.verdict, Weight.ORDINARY)
        for each in findings
    ]


def _kind_of(report: IncidentReport) -> Hashable:
    return report.by, report.code, report.seal, report.vehicle


def _weigh_incidents(draft: MovementDraft, reports: Sequence[IncidentReport]) -> list[Weight]:
    weights = _first_and_last([*map(_kind_of, reports)])
    stops = (each.consequence != incidents.SAME for each in reports)
    return [Weight.ADVERSE if is_stop and weight else weight for weight, is_stop in zip(weights, stops, strict=True)]


def _in_timeline(name: str, limit: int, **traits: Any) -> BoundedList:
    def write(draft: MovementDraft, entries: _Entries) -> None:
        setattr(draft.timeline, name, entries)

    return BoundedList(name, limit, attrgetter(f"timeline.{name}"), write, **traits)


def _in_additions(name: str, signer: str) -> BoundedList:
    def write(draft: MovementDraft, entries: _Entries) -> None:
        draft.amend_additions(**{name: entries})

    read = attrgetter(f"timeline.supplement.additions.{name}")
    return BoundedList(name, ENTRIES_KEPT, read, write, signer=attrgetter(signer))


BOUNDED_LISTS = (
    _in_timeline("steps", MAX_STEPS_KEPT, weigh=_weigh_steps, pinned=_pinned_steps),
    _in_timeline("readings", MAX_READINGS_KEPT, weigh=_weigh_readings),
    _in_timeline("findings", MAX_FINDINGS_KEPT, weigh=_weigh_findings),
    BoundedList(
        "incidents",
        MAX_SHARED_INCIDENTS,
        read=lambda draft: draft.changes.get("incidents", draft.record.incidents),
        write=lambda draft, entries: draft.changes.update(incidents=entries),
        weigh=_weigh_incidents,
    ),
    BoundedList(
        "seals",
        MAX_SHARED_SEALS,
        read=attrgetter("seals"),
        write=lambda draft, entries: None,  # a guard keeps them within the limit
        weigh=lambda draft, seals: [Weight.ORDINARY] * len(seals),
    ),
    BoundedList(
        "sightings",
        MAX_KEPT,
        read=attrgetter("extension.sightings"),
        write=lambda draft, entries: draft.amend_extension(sightings=entries),
    ),
    _in_additions("poor_readings", "by"),
    _in_additions("calls", "lane"),
    _in_additions("blockages", "lane"),
)


def overused_list(ctx: Context, draft: MovementDraft) -> str | None:
    """Return the name of a list in which this statement takes a firm beyond its share."""
    for bounded in BOUNDED_LISTS:
        if len(bounded.read(draft)) <= bounded.limit // 4:
            continue
        signers = _counted_signers(draft, bounded)
        if exceeds_share(draft.working, draft.by, signers, bounded.limit):
            earlier = _counted_signers(MovementDraft(draft.rules, ctx), bounded)
            if signers.count(draft.by) > earlier.count(draft.by):
                return bounded.name
    return "incidents" if _is_needless_repeat(draft) else None


def _counted_signers(draft: MovementDraft, bounded: BoundedList) -> list[str]:
    entries = bounded.read(draft)
    weighed = zip(entries, bounded.weigh(draft, entries), strict=True)
    return [bounded.signer(entry) for entry, weight in weighed if weight != Weight.EXPENDABLE]


def _is_needless_repeat(draft: MovementDraft) -> bool:
    """A dropped incident costs the verdict, so a firm's repeats of one that stops nothing end at half of the list."""
    reports = draft.changes.get("incidents", ())
    if len(reports) <= MAX_SHARED_INCIDENTS // 2 or reports[-1].consequence != incidents.SAME:
        return False
    return _kind_of(reports[-1]) in map(_kind_of, reports[:-1]) and is_firm(draft.working, draft.by)


def trim_lists(draft: MovementDraft) -> None:
    """Bring every list back within its limit."""
    for bounded in BOUNDED_LISTS:
        for _ in range(len(bounded.read(draft)) - bounded.limit):
            entries = bounded.read(draft)
            position = _position_to_drop(draft, bounded, entries)
            bounded.write(draft, (*entries[:position], *entries[position + 1 :]))


def _position_to_drop(draft: MovementDraft, bounded: BoundedList, entries: _Entries) -> int:
    """Return the position of the entry with the lowest claim to stay.

    For example, a list of 64 readings gets a 65th. A lane has signed 40, and a yard 25. If both have weighed the truck
    many times, the lane's second weighing goes: it is expendable, and customs have more than half. If only the yard has
    repeated itself, the yard's second one goes. If neither has, the lane loses its oldest reading.
    """
    signers = [bounded.signer(each) for each in entries]
    counts = Counter(signers)
    firms = firms_among(draft.working, signers)
    firms_have_more = firms.total() > bounded.limit // 2
    weights = bounded.weigh(draft, entries)
    pinned = set(bounded.pinned(draft))

    def claim(position: int) -> _ClaimToStay:
        signer, weight = signers[position], weights[position]
        return _ClaimToStay(
            is_pinned=entries[position] in pinned,
            leaves_a_gap=weight != Weight.EXPENDABLE,
            is_within_half=(signer in firms) != firms_have_more,
            scarcity=-counts[signer],
            weight=weight,
            position=position,
        )

    return min(range(len(entries)), key=claim)
