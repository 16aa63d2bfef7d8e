"""Version 2 of `escort`: reports that come after the journey, and weighings of one and the same vehicle.

**Late reports.** A truck reports its position during its whole journey, also while it is held or waits at the border.
Without a connection it signs, and sends later: perhaps after the gate has reported its arrival, an officer has turned
it back, or the goods have moved to another vehicle. Such a report is about a part of the journey that is over. It is
accepted and counted as late, and changes neither custody nor state nor deadlines. There are two conditions. By the
device's clock (within the governed soft skew), the report lies in the truck's own part of the journey, so no track
continues after the goods have left the vehicle. And that part ended at most `late_report_s` ago, in block time, so that
every record is closed one day, on all validators at the same moment.

**Weighings.** A weighing is of a vehicle with its load. So it is compared only with weighings of the same vehicle.
After a change of vehicle, it is compared with the mass that the officer states when the goods continue. If the officer
states none, there is nothing to compare with.

Does not: accept late reports from gates, officers or electronic seals. They decide about the present state, and have
their own words for what was late (`discrepancy`, `reason`).
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from comity.contracts.escort.record import (
    ABORTED,
    ARRIVED,
    AT_BORDER,
    DISPUTED,
    HANDED_OVER,
    HELD,
    OFFERED,
    OVERDUE,
    RECOVERY,
    RETURNED,
    SENT_BACK,
    STARTED,
    Movement,
)
from comity.contracts.escort.v1_2 import effects as do
from comity.contracts.escort.v1_2 import guards as guard
from comity.contracts.escort.v1_2.sides import its_truck
from comity.contracts.kernel.machine import Context, refuses
from comity.contracts.kernel.outcome import Outcome

# The journey lasts: the truck reports where it is.
UNDER_WAY = (STARTED, AT_BORDER, OFFERED, DISPUTED, HELD, HANDED_OVER, OVERDUE)
# What ends the journey, whatever comes of the movement afterwards.
_ENDS = (ARRIVED, RETURNED, ABORTED, RECOVERY)
MAX_FORMER_TRUCKS = 16  # the latest are kept


# Whose report it is, and since when its part is over.


def its_truck_now_or_before(ctx: Context) -> bool:
    """The truck that the movement is on, or was on before the goods went on with another."""
    return its_truck(ctx) or any(truck == ctx.issuer.id for truck, _ in ctx.record.former_trucks)


def part_over_ms(record: Movement, truck: str) -> int | None:
    """Since when, in block time, the part of a truck is over; None while its journey lasts."""
    if record.truck == truck:
        if record.state in UNDER_WAY or record.state == SENT_BACK:
            return None
        return record.since_ms if record.journey_ended_ms is None else record.journey_ended_ms
    return max(until_ms for former, until_ms in record.former_trucks if former == truck)


def _newest_ms(ctx: Context) -> int:
    """The last moment that a report is about, by the device's clock."""
    fix = ctx.payload.get("fix")
    return int(ctx.payload["batch"]["until_ms"] if fix is None else fix["at_ms"])


# Guards.


@refuses(Outcome.REPORT_AFTER_JOURNEY)
def report_is_of_its_journey(ctx: Context) -> Outcome | None:
    """A late report is about a time in the truck's own part of the journey, with a tolerance of `iat_skew_soft_s`."""
    over_ms = part_over_ms(ctx.record, ctx.issuer.id)
    if over_ms is None:
        return None
    beyond = _newest_ms(ctx) > over_ms + ctx.parameters.iat_skew_soft_s * 1000
    return Outcome.REPORT_AFTER_JOURNEY if beyond else None


@refuses(Outcome.REPORT_TOO_LATE)
def report_is_not_too_late(ctx: Context) -> Outcome | None:
    """The truck's part of the journey ended no longer than `late_report_s` ago."""
    over_ms = part_over_ms(ctx.record, ctx.issuer.id)
    if over_ms is None:
        return None
    return Outcome.REPORT_TOO_LATE if ctx.time_ms > over_ms + ctx.parameters.late_report_s * 1000 else None


@refuses(Outcome.MASS_OUT_OF_TOLERANCE)
def as_declared_has_the_mass_of_this_vehicle(ctx: Context) -> Outcome | None:
    """Unloading as declared finds the mass that the destination side weighed last, of the vehicle that is unloaded."""
    mass_g, weighed_g = ctx.payload.get("mass_g"), weighed_since_handover_g(ctx.record)
    if not ctx.payload["as_declared"] or mass_g is None or weighed_g is None:
        return None
    return None if ctx.parameters.mass_within_tolerance(mass_g, weighed_g) else Outcome.MASS_OUT_OF_TOLERANCE


def weighed_since_handover_g(record: Movement) -> int | None:
    """The mass of the vehicle as the destination side knows it; None if it is another and was not weighed."""
    if record.vehicle_since_ms is not None and record.vehicle_since_ms >= record.custody.since_ms:
        return record.loaded_mass_g
    return None if record.acceptance is None else record.acceptance.mass_g


# Effects.


def position(ctx: Context) -> Movement:
    """As in version 1; of a part of the journey that is over, it is counted as late too."""
    moved = do.position(ctx)
    late = part_over_ms(ctx.record, ctx.issuer.id) is not None
    return moved.amended(late_reports=moved.late_reports + 1) if late else moved


def ending(effect: Callable[[Context], Movement]) -> Callable[[Context], Movement]:
    """An effect that also notes when the journey ended, where it does: not to be moved by what is decided later."""

    def noted(ctx: Context) -> Movement:
        moved = effect(ctx)
        return moved.amended(journey_ended_ms=ctx.time_ms) if moved.state in _ENDS else moved

    return noted


def resume(ctx: Context) -> Movement:
    """As in version 1. A truck that is left behind stays on record, and so does since when it is another vehicle."""
    record: Movement = ctx.record
    moved = do.resume(ctx)
    changes: dict[str, Any] = {}
    if guard.vehicle_changes(ctx):
        changes = {"vehicle_since_ms": ctx.time_ms, "loaded_mass_g": ctx.payload.get("mass_g")}
    if moved.truck != record.truck:
        # It stood still since it was held: what it reports after that is not of this journey.
        before = tuple(each for each in record.former_trucks if each[0] != record.truck)
        changes["former_trucks"] = (*before, (record.truck, record.since_ms))[-MAX_FORMER_TRUCKS:]
    return moved.amended(**changes)
