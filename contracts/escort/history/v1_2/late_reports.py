"""Additions of `escort` version 2: late position reports, and comparing weighings of the same vehicle only.

**Late reports.** A truck reports its position during its whole journey, also while it is held or waits at the border.
When offline it signs reports and sends them later: perhaps after the gate has reported its arrival, an officer has
turned it back, or the goods have moved to another vehicle. `contracts.escort.base.positions` has the conditions
on such a report.

**Weighings.** A weighing includes the vehicle, so it is compared only with weighings of the same vehicle. After a
change of vehicle, it is compared with the mass that the officer states when the movement resumes. If the officer states
none, no comparison is made.

Late reports from gates, officers and electronic seals are not accepted. They act on the current state, and can record
late information with `discrepancy` or `reason`.
"""

from collections.abc import Callable
from typing import Any

from comity._contracts.escort.base.positions import MAX_FORMER_TRUCKS
from comity._contracts.escort.history.v1_2 import effects as do
from comity._contracts.escort.history.v1_2 import guards as guard
from comity._contracts.escort.record import ABORTED, ARRIVED, RECOVERY, RETURNED, Movement
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome

# States that end the journey, whatever happens to the movement afterwards.
_ENDS = (ARRIVED, RETURNED, ABORTED, RECOVERY)


# Guards.


@refuses(Outcome.MASS_OUT_OF_TOLERANCE)
def as_declared_has_the_mass_of_this_vehicle(ctx: Context) -> Outcome | None:
    """If the goods are reported as declared, the mass agrees with the destination side's last weighing of this
    vehicle.
    """
    mass_g, weighed_g = ctx.payload.get("mass_g"), weighed_since_handover_g(ctx.record)
    if not ctx.payload["as_declared"] or mass_g is None or weighed_g is None:
        return None
    return None if ctx.parameters.mass_within_tolerance(mass_g, weighed_g) else Outcome.MASS_OUT_OF_TOLERANCE


def weighed_since_handover_g(record: Movement) -> int | None:
    """Return the mass last known to the destination side, or None if the vehicle changed and was not weighed."""
    if record.vehicle_since_ms is not None and record.vehicle_since_ms >= record.custody.since_ms:
        return record.loaded_mass_g
    return None if record.acceptance is None else record.acceptance.mass_g


# Effects.


def with_journey_end(effect: Callable[[Context], Movement]) -> Callable[[Context], Movement]:
    """Wrap an effect so that it records the end time of the journey, which later decisions do not change."""

    def noted(ctx: Context) -> Movement:
        moved = effect(ctx)
        return moved.amended(journey_ended_ms=ctx.time_ms) if moved.state in _ENDS else moved

    return noted


def resume(ctx: Context) -> Movement:
    """Resume as in version 1, and also record the replaced truck and the time of a vehicle change."""
    record: Movement = ctx.record
    moved = do.resume(ctx)
    changes: dict[str, Any] = {}
    if guard.vehicle_changes(ctx):
        changes = {"vehicle_since_ms": ctx.time_ms, "loaded_mass_g": ctx.payload.get("mass_g")}
    if moved.truck != record.truck:
        # The old truck's part ends when the movement was held: its later reports are not about this journey.
        before = tuple(each for each in record.former_trucks if each[0] != record.truck)
        changes["former_trucks"] = (*before, (record.truck, record.since_ms))[-MAX_FORMER_TRUCKS:]
    return moved.amended(**changes)
