"""How long stopped trucks have blocked each lane.

## How long a lane is blocked

When a lane stops a truck, it is **blocked** from the weighing until the barrier opens or the truck leaves the scale, as
when it is sent aside. The figures give each lane's number of such stops, the longest and the median. Of two middle
values, the median is the longer.

A stop counts on the day on which the lane is free again, whether or not the truck crosses. A vehicle that the lane
never identifies has no record, so its stop is not counted.
"""

from collections import Counter, defaultdict
from collections.abc import Mapping
from statistics import median_high
from typing import Any

from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement

# Indexes keep only sums, so each duration is counted as a cause of its own.
BLOCKED_FOR = "blocked_for:"


def blockages_of(record: Movement, step_ms: int) -> Counter[tuple[int, str, str]]:
    """Count a movement's stops by time, lane and cause. Times are rounded down to a multiple of `step_ms`."""
    found = () if record.timeline is None else timeline_of(record).supplement.additions.blockages
    return Counter(
        (each.happened_ms // step_ms * step_ms, each.lane, f"{BLOCKED_FOR}{each.blocked_s}") for each in found
    )


def blockage_report(counts: Mapping[tuple[str, str], int]) -> list[dict[str, Any]]:
    """Return each lane's figures, given the stops by lane and cause."""
    durations_s = defaultdict[str, list[int]](list)
    for (lane, cause), count in counts.items():
        durations_s[lane] += [int(cause.removeprefix(BLOCKED_FOR))] * count
    return [
        {"lane": lane, "stops": len(each), "median_s": median_high(each), "worst_s": max(each)}
        for lane, each in sorted(durations_s.items())
        if each
    ]
