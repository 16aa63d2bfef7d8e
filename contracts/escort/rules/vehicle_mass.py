"""How much of a change in the gross mass is the vehicle's, under `Rules.vehicle_has_own_mass`.

### The vehicle's own mass

A truck's mass changes with its fuel. If the plan has `burns_fuel`, which is the default for a manned truck, the ledger
allows it to lose 17 kg for each hour on the road (`fuel_burn_g_per_hour`), up to 250 kg (`fuel_burn_limit_g`). Only
full quarters of an hour count. It may also gain 420 kg by filling up (`fuel_tank_g`). Neither allowance applies between
the exit gate and the entry gate.

The allowance for fuel could hide a small loss of goods. A weighing with a measured tare gets no such allowance, so
**weigh the empty vehicle at unloading**.

Snow, a spare wheel or a wrong stored tare may explain a finding about mass or tare. An officer then answers `vehicle`,
which leaves the mass of the goods unchanged. Each side may explain up to 1 t in this way (`vehicle_verdict_limit_g`),
for its own scales only.

A lane weighs the whole vehicle, so the ledger needs the tare to compute the mass of the goods. The tare comes from the
plan, the scale, a first weighing of the empty vehicle, or `amend`. If none is known, the lane's weighing opens the
finding `tare`.

If a signer other than a lane, such as an officer, states a mass without a tare, the ledger takes it as the mass of the
goods and their containers, without the vehicle. If a terminal states such a mass for only a part of a declaration's
goods, the record marks it as less certain (`assumed_tare`).

`weigh_in` weighs the empty truck, and must not take a loaded one for empty. So it accepts at most 2 t above the tare on
record, or 22 t if there is none. Each container may add 5 t. If a vehicle is heavier, state its tare in the plan.

Sometimes a truck leaves the yard without having loaded. If a lane's `load` is within 500 kg of the tare
(`empty_tolerance_g`), the truck is taken to be empty, and the movement stays planned. This check is skipped if the
planned load is at most twice that tolerance, because so light a load could be mistaken for none.

A truck must not refuel between its two weighings at a yard, because that fuel would count as goods.

A truck that leaves a container of [unknown tare](#containers) at the destination needs an officer at `weigh_out`.
"""

from collections.abc import Iterable, Iterator

from comity._contracts.escort.additions import ENTRIES_KEPT, VehicleChange
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import STATED_TARE
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.order import started_ms
from comity._contracts.escort.rules.quantities import agrees
from comity._contracts.escort.rules.stale_readings import agrees_with_record
from comity._contracts.escort.rules.terminals import may_overrule
from comity._contracts.escort.timeline import CONFIRMED, GRAMS, Finding, Reading, Timeline, appended

_QUARTER_HOUR_MS = 900_000
_SETS_OFF = (StepKind.STARTED, StepKind.REROUTED, StepKind.HANDED_OVER, StepKind.PARTLY_UNLOADED, StepKind.SENT_BACK)
_STOPS = (StepKind.GATE_AT_BORDER, StepKind.OFFERED, StepKind.ARRIVED, StepKind.UNLOADED, StepKind.TAKEN_BACK)


def explained_change_g(draft: MovementDraft, authority: str, time_ms: int) -> int:
    """Return how much heavier than its tare a side had declared the vehicle to be, before this time."""
    changes = reversed(draft.additions.vehicle_changes)
    return next((each.mass_g for each in changes if each.authority == authority and each.recorded_ms < time_ms), 0)


def fuel_change_g(draft: MovementDraft, apparent_goods_g: int) -> int:
    """Return the part of a weighing's difference from the record that fuel explains."""
    measure = draft.timeline.measure(GRAMS)
    if measure is None or not draft.additions.uses_fuel(draft.extension.manned):
        return 0
    least_g, most_g = _allowance_g(draft, 0)
    known_g, last = 0, last_weighing(draft)
    if last is not None:
        # What the vehicle weighed then is the new starting point, so that one allowance is not used twice.
        vehicle_g = (last.mass_g or 0) - (last.goods_g or 0)
        vehicle_g -= sum(each.mass_g for each in draft.additions.weather_gains if each.statement == last.statement)
        known_g = (
            vehicle_g - (draft.extension.tare_g or 0) - explained_change_g(draft, last.authority, last.recorded_ms)
        )
        loss_g, gain_g = _allowance_g(draft, last.happened_ms)
        least_g = min(known_g, max(least_g, known_g + loss_g))
        most_g = max(known_g, min(most_g, known_g + gain_g))
    change_g = min(max(apparent_goods_g - measure.latest, least_g), most_g)
    # Every truck burns fuel, but few fill up. So a gain that a full tank cannot explain is reported whole.
    return change_g if agrees(draft, GRAMS, apparent_goods_g - change_g, measure.latest) else min(change_g, known_g)


def unburnt_fuel_g(draft: MovementDraft) -> int:
    """Return by how much earlier weighings have narrowed the loss that the whole time on the road would explain."""
    return max(0, fuel_change_g(draft, 0) - _allowance_g(draft, 0)[0])


def _allowance_g(draft: MovementDraft, since_ms: int) -> tuple[int, int]:
    """Return the least and the most by which the fuel can have changed since a time."""
    parameters, driven_ms = draft.parameters, _road_time_ms(draft.timeline, since_ms, draft.happened_ms)
    burnt_g = driven_ms // _QUARTER_HOUR_MS * parameters.fuel_burn_g_per_hour // 4
    return -min(burnt_g, parameters.fuel_burn_limit_g), parameters.fuel_tank_g if driven_ms else 0


def road_times_ms(timeline: Timeline) -> Iterator[int]:
    """Yield the times at which the vehicle set off and stopped, in turn."""
    is_driving = False
    for step in timeline.steps:
        if not step.void and step.what in (_STOPS if is_driving else _SETS_OFF):
            is_driving = not is_driving
            yield step.happened_ms


def _road_time_ms(timeline: Timeline, since_ms: int, until_ms: int) -> int:
    times_ms = [*road_times_ms(timeline), until_ms]
    legs = zip(times_ms[::2], times_ms[1::2], strict=False)
    return sum(max(0, stop_ms - max(since_ms, start_ms)) for start_ms, stop_ms in legs)


def last_weighing(draft: MovementDraft) -> Reading | None:
    """Return the last weighing of this vehicle with this load that the record agrees with."""
    timeline = draft.timeline
    if draft.extension.tare_g != draft.record.extension.tare_g:
        return None
    tares_ms = [each.answered_ms or 0 for each in timeline.findings if each.subject == STATED_TARE]
    tares_ms += [each.recorded_ms for each in timeline.amendments for name, _, _ in each.changes if name == "tare_g"]
    for each in reversed(timeline.readings):
        had_vehicle = each.event != "read" or each.authority == draft.custodian
        # On the road, a yard could otherwise move the starting point of the fuel with a tare of its choice.
        counts = each.recorded_ms <= started_ms(draft.plan, timeline) or may_overrule(draft, each.by, draft.by)
        if had_vehicle and counts and each.goods_g is not None and agrees_with_record(draft, each):
            return each if each.recorded_ms >= max(tares_ms, default=0) else None
    return None


def claimed_change_g(draft: MovementDraft, finding: Finding) -> int | None:
    """Return how much the vehicle must differ from its tare to explain a finding, or None if it cannot explain it."""
    expected, seen = finding.expected, finding.seen
    if finding.kind not in (FindingKind.MASS, FindingKind.TARE) or not isinstance(expected, int):
        return None
    difference_g = int(seen or 0) - expected
    if finding.kind == FindingKind.TARE:
        return difference_g
    return difference_g + explained_change_g(draft, finding.authority, finding.recorded_ms)


def take_vehicle_change(draft: MovementDraft, findings: Iterable[Finding]) -> None:
    """Let the sender's side count with the vehicle as the last of these findings has it."""
    if draft.rules.changed_tare_counts_once:  # the new tare has that difference already
        findings = [each for each in findings if each.recorded_ms > _tare_changed_ms(draft.timeline)]
    for change_g in [g for each in findings if (g := claimed_change_g(draft, each)) is not None][-1:]:
        change = VehicleChange(draft.authority, change_g, draft.time_ms)
        draft.amend_additions(vehicle_changes=appended(draft.additions.vehicle_changes, change, ENTRIES_KEPT))


def _tare_changed_ms(timeline: Timeline) -> int:
    amended = [each.recorded_ms for each in timeline.amendments for name, _, _ in each.changes if name == "tare_g"]
    confirmed = (each for each in timeline.findings if (each.subject, each.verdict) == (STATED_TARE, CONFIRMED))
    return max([0, *amended, *(each.answered_ms or 0 for each in confirmed)])
