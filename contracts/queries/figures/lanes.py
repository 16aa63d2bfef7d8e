"""Each lane's trucks, and how well its devices work.

## Lanes

For each lane, **trucks** is the number of crossings that used it. **Poorly read** is the number of those for
which it [missed or misread a value](docs/reference/readings.md#poor-readings). The lane's row also shows [how its
scale compares](#scales) with the others at the period's end.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.queries.figures.scales import ScaleComparison
from comity._contracts.queries.figures.weighings import lanes_of

# Indexes count these in the place of a cause.
LANE_COUNTS = ("trucks", "poorly_read")


def lane_counts(record: Movement) -> Iterator[tuple[str, str]]:
    """Yield a lane and one of the `LANE_COUNTS`, for each count that a crossing raises."""
    poor_readings = timeline_of(record).supplement.additions.poor_readings
    for lane in sorted(lanes_of(record)):
        yield lane, "trucks"
        if any(reading.by == lane for reading in poor_readings):
            yield lane, "poorly_read"


def lane_report(counts: Mapping[tuple[str, str], int]) -> list[dict[str, Any]]:
    lanes = sorted({lane for lane, _ in counts})
    return [{"lane": lane, **{name: counts.get((lane, name), 0) for name in LANE_COUNTS}} for lane in lanes]


def scale_view(comparison: ScaleComparison) -> dict[str, Any]:
    """Return the JSON of a comparison. Only a listed scale names its trips."""
    return comparison._asdict() | {"mrns": list(comparison.mrns) if comparison.listed else []}
