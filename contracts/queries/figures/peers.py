"""What is usual among carriers. Each has one vote, so that a large one cannot set the norm."""

from collections import defaultdict
from collections.abc import Iterable

MIN_CARRIERS = 3
# Why a scale or a carrier was not compared.
TOO_FEW_TRIPS = "too_few_trips"
TOO_FEW_CARRIERS = "too_few_carriers"


def usual_value(values: Iterable[tuple[str, int]], min_carriers: int = MIN_CARRIERS) -> int | None:
    """Return the median of the carriers' medians, given carriers and values, or None if there are too few carriers."""
    by_carrier = defaultdict[str, list[int]](list)
    for carrier, value in values:
        by_carrier[carrier].append(value)
    if len(by_carrier) < min_carriers:
        return None
    return median(map(median, by_carrier.values()))


def median(values: Iterable[int]) -> int:
    """Return the median, rounded down."""
    ordered = sorted(values)
    return (ordered[len(ordered) // 2] + ordered[(len(ordered) - 1) // 2]) // 2
