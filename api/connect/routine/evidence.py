"""What must have been reported before a truck is started, or is recorded as unloaded."""

from typing import Any

from comity._api.connect.errors import NotDueError, NotRoutineError
from comity._contracts.escort.additions import STATED
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.lane_steps import could_be_empty
from comity._contracts.escort.record import ARRIVED, INTACT, Movement
from comity._contracts.escort.rules.attested_tares import attested_sum_g, containers_in_tare_g, is_tare_attested
from comity._contracts.escort.rules.containers import is_unusual, look_up_container_tares
from comity._contracts.escort.rules.draft import MovementDraft, RecordContext
from comity._contracts.escort.rules.equipment_history import gain_over_lightest_g
from comity._contracts.escort.timeline import CONFIRMED, GRAMS
from comity._contracts.escort.versions import VERSION_8
from comity._contracts.kernel.machine import TERMINAL
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant

_MAX_GAIN_OVER_LIGHTEST_G = 2_000_000
# The lightest trip may have had a container of unknown tare, which leaves up to 2.4 t of it in that figure.
_MAX_LOSS_G = 3_000_000


def check_tare(ctx: RecordContext, *, must_be_attested: bool) -> None:
    """Raise NotRoutineError unless the tare is credible. The contract itself compares it with the register."""
    record, tare_g = ctx.record, ctx.record.extension.tare_g
    draft = MovementDraft(VERSION_8, ctx)
    look_up_container_tares(draft)
    for each in draft.additions.container_tares:
        if each.source == STATED and is_unusual(each, ctx.parameters):
            raise NotRoutineError(f"{each.container} is new, and its tare of {each.tare_g // 1000:,} kg is unusual")
    if is_tare_attested(draft):
        return
    if must_be_attested:
        raise NotRoutineError("its tare is not attested")
    if attested_sum_g(draft) is not None and tare_g is None:
        raise NotRoutineError("the vehicle is in the register, and has not been weighed in")
    if attested_sum_g(draft) is None and (gain_g := gain_over_lightest_g(draft)) >= _MAX_GAIN_OVER_LIGHTEST_G:
        raise NotRoutineError(f"its tare is {gain_g // 1000:,} kg above its lightest weighing")
    # A scale that shows too little would add goods to the record that the truck does not carry.
    least_g, most_g = containers_in_tare_g(draft)
    if attested_sum_g(draft) is None and (loss_g := -gain_over_lightest_g(draft) - (most_g - least_g)) >= _MAX_LOSS_G:
        raise NotRoutineError(f"its tare is {loss_g // 1000:,} kg below its lightest weighing")
    # Goods that are counted as tare would pass every later scale.
    if tare_g is not None and not could_be_empty(tare_g, None, record.plan.containers):
        raise NotRoutineError(f"its tare of {tare_g // 1000:,} kg is so high that it may include goods")


def is_weighed_in(record: Movement) -> bool:
    """Return whether this vehicle's tare was read on this trip. One from a plan or an amendment is only expected."""
    readings = (
        reading for reading in timeline_of(record).readings if reading.recorded_ms >= (record.vehicle_since_ms or 0)
    )
    return any(reading.tare_g or (record.extension.empty and reading.mass_g) for reading in readings)


def check_ready_to_start(record: Movement) -> None:
    """Raises NotRoutineError."""
    if record.extension.empty:
        if record.extension.tare_g is None or not is_weighed_in(record):
            raise NotDueError("the empty vehicle has not been weighed in")
    elif timeline_of(record).measure(GRAMS) is None:
        raise NotRoutineError("the load has not been weighed")
    elif not record.seals_in_force():
        raise NotRoutineError("the load has no customs seal")
    elif record.extension.tare_g is not None and not is_weighed_in(record):
        raise NotRoutineError("the vehicle was not weighed in on this trip")


def unloading_of(record: Movement, working: WorkingSet) -> dict[str, Any]:
    """Return the payload of `escort.unload`, which repeats the last readings of terminals. Raises NotRoutineError."""
    timeline, in_force = timeline_of(record), record.seals_in_force()
    arrivals = [each for each in timeline.steps if each.what == ARRIVED]
    if len(arrivals) != 1:
        raise NotRoutineError("the goods are delivered at several places")
    arrived_ms, gate = arrivals[0].recorded_ms, arrivals[0].by
    own = (each for each in timeline.readings if (each.authority, each.event) == (record.plan.destination, "read"))
    # A lane reads the seals just before it reports the arrival.
    here = [
        each for each in own if (each.recorded_ms >= arrived_ms or each.by == gate) and _is_terminal(working, each.by)
    ]
    seals = next((each for each in reversed(here) if each.seals), None)
    if seals is None or not in_force or any((each, INTACT) not in (seals.seals or ()) for each in in_force):
        raise NotDueError("no terminal at the destination has read every customs seal intact")
    weighing = next((each for each in reversed(here) if each.mass_g and each.recorded_ms >= arrived_ms), None)
    # With the tare on record, fuel or ballast could stand in for stolen goods.
    if weighing is None or (weighing.tare_g is None and record.extension.tare_g is not None):
        raise NotDueError("no terminal has reported the net mass since the arrival")
    masses = {name: mass_g for name in ("mass_g", "tare_g") if (mass_g := getattr(weighing, name)) is not None}
    dismissed = {
        finding.statement
        for finding in timeline.findings
        if finding.verdict not in ("", CONFIRMED) and isinstance(finding.seen, int)
    }
    # The lane signs a dismissed weighing again, which is not compared. From us, it would open the finding anew.
    if weighing.statement in dismissed or (dismissed and weighing.goods_g is None):
        masses = {}
    return {
        "as_declared": True,
        "seals": [{"id": each, "state": INTACT} for each in sorted(in_force)],
        **masses,
        "note": f"Routine step. The seals were read by {seals.by}, and the goods were weighed by {weighing.by}.",
    }


def _is_terminal(working: WorkingSet, participant: str) -> bool:
    record = load_participant(working, participant)
    return record is not None and TERMINAL in record.roles
