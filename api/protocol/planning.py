"""What a plan takes from the carrier's request and the declarations, whether an officer or the connector signs it."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

# The connector signs these unseen, so a new field of a request must not reach a plan by default.
_AS_REQUESTED = (
    "vehicle",
    "truck",
    "trailer",
    "manned",
    "empty",
    "priority",
    "declarations",
    "containers",
    "container_tares",
    "by_crane",
    "receiver",
    "exit_post",
    "entry_post",
)


def requested_fields(carrier: str, terms: Mapping[str, Any]) -> dict[str, Any]:
    return {"carrier": carrier} | {name: value for name, value in terms.items() if name in _AS_REQUESTED}


def implied_containers(declared: Iterable[Iterable[str]]) -> list[str] | None:
    """Return the containers of a truck's declarations, or None if there are several: it may take only some."""
    numbers = {number for each in declared for number in each}
    return list(numbers) if len(numbers) < 2 else None


def with_yards(route: Sequence[str], exit_post: str, yards: Sequence[str]) -> list[str]:
    """Return a route with the yards of the departure side before it, and the others after it."""
    at_departure = [each for each in yards if each[:2] == exit_post[:2]]
    return [*dict.fromkeys((*at_departure, *route, *yards))]
