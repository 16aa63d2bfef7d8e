"""Which tare counts for a weighing. After the start, another tare for the same vehicle could hide a loss.

Under `Rules.weighing_has_own_tare`, a tare that differs by no more than fuel does counts for its own weighing, and the
one on record stays. A greater difference is a finding, and its weighing is compared once that is answered.
"""

from typing import NamedTuple

from comity._contracts.escort.dismissals import ATTESTED_TARE
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.lane_steps import WEIGH_IN, WEIGH_OUT, could_be_empty
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import STATED_TARE, dismissed_at_this_lane, open_finding
from comity._contracts.escort.rules.quantities import agrees, tare_of
from comity._contracts.escort.rules.terminals import is_load_fixed, may_replace
from comity._contracts.escort.rules.vehicle_mass import explained_change_g, fuel_change_g
from comity._contracts.escort.rules.weather import weather_change_g
from comity._contracts.escort.timeline import CONFIRMED, GRAMS, MISREAD, PLANNED, Finding

# Fields of an amendment.
_EQUIPMENT = frozenset(("vehicle", "trailer", "containers"))
_CHANGES_GROSS = _EQUIPMENT | {"declarations", "goods_g", "removed_g"}


def has_own_tare(draft: MovementDraft) -> bool:
    return draft.rules.weighing_has_own_tare and not draft.extension.empty


def take_tare(draft: MovementDraft, tare_g: int) -> None:
    """Take a stated tare, or open a finding about it."""
    known_g = draft.extension.tare_g
    if draft.timeline.findings and _repeats_misread_weigh_in(draft, tare_g):
        return
    if draft.passage.get("step") == WEIGH_IN and not could_be_empty(tare_g, known_g, draft.plan.containers):
        if known_g is None:
            open_finding(draft, FindingKind.TARE)
        elif all(each.subject != STATED_TARE for each in dismissed_at_this_lane(draft)):
            open_finding(draft, FindingKind.TARE, STATED_TARE, expected=known_g, seen=tare_g)
    elif known_g is None or _may_weigh_in_again(draft) or explains_new_tare(draft):
        draft.amend_extension(tare_g=tare_g)
        if draft.rules.checks_tare_against_register and draft.plan.containers:
            is_whole = draft.passage.get("step") == WEIGH_IN or not draft.extension.empty
            draft.amend_additions(tare_has_containers=int(is_whole or draft.additions.tare_has_containers))
    elif not _is_same_tare(draft, tare_g, known_g):
        open_finding(draft, FindingKind.TARE, STATED_TARE, expected=known_g, seen=tare_g)


def _may_weigh_in_again(draft: MovementDraft) -> bool:
    timeline = draft.timeline
    weighers = [each.by for each in timeline.readings if each.tare_g]
    amenders = [each.by for each in timeline.amendments for name, _, _ in each.changes if name == "tare_g"]
    return timeline.phase == PLANNED and may_replace(draft, weighers + amenders) and not is_load_fixed(draft)


def _repeats_misread_weigh_in(draft: MovementDraft, tare_g: int) -> bool:
    misread = (
        each for each in dismissed_at_this_lane(draft) if (each.subject, each.verdict) == (ATTESTED_TARE, MISREAD)
    )
    return any(abs(int(each.seen or 0) - tare_g) <= draft.parameters.mass_tolerance_g for each in misread)


def _is_same_tare(draft: MovementDraft, tare_g: int, known_g: int) -> bool:
    if draft.event != "amend" and tare_g != known_g:
        known_g += explained_change_g(draft, draft.authority, draft.time_ms)
    is_fuel = has_own_tare(draft) and abs(tare_g - known_g) <= draft.parameters.empty_tolerance_g
    return (is_fuel and draft.event != "amend") or draft.parameters.mass_within_tolerance(tare_g, known_g)


def explains_new_tare(draft: MovementDraft) -> bool:
    """Return whether the statement has put the goods on other equipment."""
    record, trailer = draft.record, draft.before.trailer
    exchanged = (record.vehicle, record.plan.containers) != (draft.vehicle, draft.plan.containers)
    if draft.rules.new_tare_needs_weighing:
        # A trailer that is named for the first time was there before.
        return "mass_g" in draft.payload and (exchanged or trailer not in ("", draft.timeline.trailer))
    return exchanged or trailer != draft.timeline.trailer


def tare_of_weighing(draft: MovementDraft, mass_g: int) -> int | None:
    """Return what to subtract from the statement's weighing, or None while its tare is in doubt."""
    known_g = tare_of(draft, mass_g)
    own_g: int = draft.payload.get("tare_g", known_g)
    if draft.rules.vehicle_has_own_mass and draft.extension.tare_g is not None and not _is_measured(draft, known_g):
        known_g += explained_change_g(draft, draft.authority, draft.time_ms)
        if draft.rules.allows_for_weather:
            known_g += weather_change_g(draft, mass_g - known_g)
        return known_g if draft.extension.empty else known_g + fuel_change_g(draft, mass_g - known_g)
    if own_g == known_g or not has_own_tare(draft):
        return known_g
    return own_g if _is_same_tare(draft, own_g, known_g) else None


def _is_measured(draft: MovementDraft, known_g: int) -> bool:
    """Return whether a weighing has a tare of its own. At the border, a scale may only repeat the one on record."""
    if "tare_g" not in draft.payload or draft.extension.empty:
        return False
    is_sealed_truck = draft.event in ("offer", "accept") or draft.passage.get("step", WEIGH_OUT) != WEIGH_OUT
    return draft.payload["tare_g"] != known_g or not is_sealed_truck


def lacks_tare(draft: MovementDraft, mass_g: int) -> bool:
    """Return whether a lane has weighed the whole vehicle, and nothing says how much of that is goods."""
    if not draft.passage or draft.passage.get("net") or draft.extension.tare_g is not None or draft.extension.empty:
        return False
    measure = draft.timeline.measure(GRAMS)
    if measure is None:
        return True
    # The mass on record has no tare either. If this one is no heavier, that included the vehicle too.
    goods_g = mass_g - (draft.timeline.assumed_tare_g or 0)
    return goods_g > measure.latest and not agrees(draft, GRAMS, goods_g, measure.latest)


def is_still_empty(draft: MovementDraft) -> bool:
    """Return whether a lane has weighed a vehicle that is yet to take on its planned goods."""
    tare_g, least_g = draft.payload.get("tare_g", draft.extension.tare_g), draft.parameters.empty_tolerance_g
    if not draft.passage or tare_g is None or "mass_g" not in draft.payload:
        return False
    return bool(abs(draft.payload["mass_g"] - tare_g) <= least_g < sum(lot.mass_g for lot in draft.timeline.lots) // 2)


def premature_tares(draft: MovementDraft) -> list[Finding]:
    """Return the findings of this lane's weighings of the loaded vehicle, now that it has weighed the empty one."""
    known_g, containers = draft.extension.tare_g, draft.plan.containers
    weighs_empty = draft.passage.get("step") in (WEIGH_IN, WEIGH_OUT)
    if not weighs_empty or not could_be_empty(draft.payload["tare_g"], known_g, containers):
        return []
    own = (each for each in draft.timeline.open_findings() if (each.subject, each.by) == (STATED_TARE, draft.by))
    return [each for each in own if not could_be_empty(int(each.seen or 0), known_g, containers)]


class Weighing(NamedTuple):
    gross_g: int
    findings_before: int  # findings up to this number are about older weighings


def weighing_behind(draft: MovementDraft, tare: Finding) -> Weighing | None:
    """Return the weighing to which a doubted tare belongs, or None if the present load was never weighed with it.

    A tare that came without a weighing, or has been overtaken by one, belongs to the mass on record.
    """
    timeline, record, measure = draft.timeline, draft.record, draft.timeline.measure(GRAMS)
    now = (draft.vehicle, draft.plan.containers, timeline.trailer)
    if "mass_g" in draft.payload or now != (record.vehicle, record.plan.containers, draft.before.trailer):
        return None  # this statement weighs for itself, or changes the equipment
    last = next((each for each in reversed(timeline.readings) if each.mass_g), None)
    if last is None:
        return None
    since = [
        change.field for each in timeline.amendments if each.recorded_ms > last.recorded_ms for change in each.changes
    ]
    if last.tare_g == tare.seen and last.recorded_ms >= tare.recorded_ms:
        return Weighing(last.mass_g or 0, timeline.finding_count) if _CHANGES_GROSS.isdisjoint(since) else None
    if measure is None or not _EQUIPMENT.isdisjoint(since):
        return None
    return Weighing(draft.on_vehicle_g() + int(tare.expected or 0), measure.findings_before)


def weighed_g(draft: MovementDraft, finding: Finding) -> int:
    """Return the mass of the goods that a finding has seen, by the tare that has been confirmed since, if any."""
    timeline, seen_g = draft.timeline, int(finding.seen or 0)
    tares = (each for each in timeline.findings if (each.subject, each.verdict) == (STATED_TARE, CONFIRMED))
    if not has_own_tare(draft) or not any((each.answered_ms or 0) > finding.recorded_ms for each in tares):
        return seen_g
    gross = (each.mass_g for each in timeline.readings if each.statement == finding.statement and each.mass_g)
    return next((gross_g - (draft.extension.tare_g or 0) for gross_g in gross), seen_g)
