"""Position reports, which a truck that was offline may send after its part of the journey has ended.

A late report is accepted and counted, and changes neither custody nor state nor deadlines. By the device's clock it
must fall in the truck's own part of the journey, so that no track continues after the goods have left the vehicle. That
part must have ended at most `late_report_s` ago in block time, so that every record eventually closes. This window is
separate from the limit on clock skew, because a batch is signed long after its first position. The statements of gates,
officers and seals decide something, so they have no such window.
"""

from comity._contracts.escort.base.guards import place_of
from comity._contracts.escort.base.records import amend_extension
from comity._contracts.escort.record import (
    AT_BORDER,
    DISPUTED,
    HANDED_OVER,
    HELD,
    OFFERED,
    OVERDUE,
    SENT_BACK,
    STARTED,
    Movement,
)
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome

# States in which the journey is in progress and the truck reports its position.
UNDER_WAY = (STARTED, AT_BORDER, OFFERED, DISPUTED, HELD, HANDED_OVER, OVERDUE)
MAX_FORMER_TRUCKS = 16  # the latest are kept
# A fix farther than this from a post (about 20 km) is not at the post.
POST_RADIUS_UDEG = 200_000


def truck_part_ended_ms(record: Movement, truck: str) -> int | None:
    """Return the block time at which a truck's part of the journey ended, or None if it is still in progress."""
    if record.truck == truck:
        if record.state in UNDER_WAY or record.state == SENT_BACK:
            return None
        return record.since_ms if record.journey_ended_ms is None else record.journey_ended_ms
    return max(until_ms for former, until_ms in record.former_trucks if former == truck)


def _newest_ms(ctx: Context) -> int:
    """Return the latest time that a report covers, by the device's clock."""
    fix = ctx.payload.get("fix")
    return int(ctx.payload["batch"]["until_ms"] if fix is None else fix["at_ms"])


@refuses(Outcome.REPORT_AFTER_JOURNEY)
def report_is_of_its_journey(ctx: Context) -> Outcome | None:
    """A late report is about a time in the truck's own part of the journey, with a tolerance of `iat_skew_soft_s`."""
    ended_ms = truck_part_ended_ms(ctx.record, ctx.issuer.id)
    if ended_ms is None:
        return None
    beyond = _newest_ms(ctx) > ended_ms + ctx.parameters.iat_skew_soft_s * 1000
    return Outcome.REPORT_AFTER_JOURNEY if beyond else None


@refuses(Outcome.REPORT_TOO_LATE)
def report_is_not_too_late(ctx: Context) -> Outcome | None:
    """The truck's part of the journey ended at most `late_report_s` ago."""
    ended_ms = truck_part_ended_ms(ctx.record, ctx.issuer.id)
    if ended_ms is None:
        return None
    return Outcome.REPORT_TOO_LATE if ctx.time_ms > ended_ms + ctx.parameters.late_report_s * 1000 else None


def newest_fix(ctx: Context) -> tuple[int, int, int, int] | None:
    """Return the newest position fix by the device's clock, since fixes can arrive late and out of order.

    A fix dated in the future is ignored: otherwise every later genuine fix would appear older.
    """
    known: tuple[int, int, int, int] | None = ctx.record.position
    fix = ctx.payload.get("fix")
    if fix is None or (known is not None and fix["at_ms"] < known[0]):
        return known
    if fix["at_ms"] > ctx.time_ms + ctx.parameters.iat_skew_soft_s * 1000:
        return known
    return (fix["at_ms"], fix["latitude_udeg"], fix["longitude_udeg"], fix.get("speed_mm_s", 0))


def newest_position(ctx: Context) -> tuple[int, int, int, int] | None:
    """Return the newest position fix by the device's clock. Ignore 0, 0, which receivers send without a signal."""
    known: tuple[int, int, int, int] | None = ctx.record.position
    return known if is_implausible_fix(ctx) else newest_fix(ctx)


def is_implausible_fix(ctx: Context, *, at_post: bool = False) -> bool:
    """Return whether the statement's fix is implausible: 0, 0, or (with `at_post`) far from the border posts."""
    fix = ctx.payload.get("fix")
    if fix is None:
        return False
    at = fix["latitude_udeg"], fix["longitude_udeg"]
    if at == (0, 0):
        return True
    if not at_post:
        return False
    known = False
    # The two posts are adjacent, so either position will do if one is unknown.
    for post in (ctx.record.plan.exit_post, ctx.record.plan.entry_post):
        place = place_of(post)
        if place.latitude_udeg is None or place.longitude_udeg is None:
            continue
        known = True
        if max(abs(at[0] - place.latitude_udeg), abs(at[1] - place.longitude_udeg)) <= POST_RADIUS_UDEG:
            return False
    return known


def record_fixes(ctx: Context) -> Movement:
    """Count the fixes of a report, and keep the newest position."""
    record: Movement = ctx.record
    batch = ctx.payload.get("batch")
    return record.amended(
        position=newest_fix(ctx),
        position_count=record.position_count + (1 if batch is None else batch["fixes"]),
        batch_count=record.batch_count + (batch is not None),
    )


def record_fixes_and_delay(ctx: Context) -> Movement:
    """Record the fixes, and count the report as late if the truck's part of the journey has ended."""
    moved = record_fixes(ctx)
    late = truck_part_ended_ms(ctx.record, ctx.issuer.id) is not None
    return moved.amended(late_reports=moved.late_reports + 1) if late else moved


def record_position(ctx: Context) -> Movement:
    """Record a report. A fix at 0, 0 is counted, but does not change the position."""
    if is_implausible_fix(ctx):
        record: Movement = ctx.record
        known = amend_extension(record, odd_fixes=record.extension.odd_fixes + 1)
        return record.amended(position_count=record.position_count + 1, stored_extension=known)
    return record_fixes_and_delay(ctx)
