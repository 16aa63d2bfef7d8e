"""What form 3 adds to a crossing pass: the part of the record with which the contract compares a lane's readings."""

from typing import Any, NamedTuple

from comity._ledger.errors import Malformed


class Baseline(NamedTuple):
    """The fields are described in `docs/reference/proof-formats.md`. As in the record, none holds a boolean."""

    destination: str
    moved_ms: int
    offer: bytes
    trailer: str
    goods_g: int | None
    tare_g: int | None
    assumed_tare_g: int | None
    containers_g: int
    tolerances: tuple[int, ...]  # the values of `TOLERANCES`
    road_ms: tuple[int, ...]
    weighings: tuple[tuple[int, int, str, int, int], ...]
    vehicle_changes: tuple[tuple[str, int, int], ...]
    poor_readings: tuple[tuple[str, str, str, str, str, int], ...]
    clearances: tuple[tuple[str, str, int], ...]


TOLERANCES = (
    "mass_tolerance_permille",
    "mass_tolerance_g",
    "empty_tolerance_g",
    "container_tare_g",
    "fuel_burn_g_per_hour",
    "fuel_burn_limit_g",
    "fuel_tank_g",
    "gate_wait_s",
)
# A tuple stands for an array of exactly these items, a list for any number of its item, and None for an optional mass.
_SHAPE = (
    *(str, int, bytes, str, None, None, None, int),
    (int,) * len(TOLERANCES),
    [int],
    [(int, int, str, int, int)],
    [(str, int, int)],
    [(str, str, str, str, str, int)],
    [(str, str, int)],
)


def _parsed(value: Any, shape: Any) -> Any:
    if type(value) is list and type(shape) is list:
        return tuple(_parsed(each, shape[0]) for each in value)
    if type(value) is list and type(shape) is tuple and len(value) == len(shape):
        return tuple(map(_parsed, value, shape, strict=False))
    if type(value) is shape or (shape is None and (value is None or type(value) is int)):
        return value
    raise Malformed("bad_pass", f"baseline: expected the layout of form 3, got {value!r:.40}")


def parse_baseline(value: object) -> Baseline:
    """Read the decoded CBOR array. Raises Malformed."""
    return Baseline(*_parsed(value, _SHAPE))


def baseline_view(baseline: Baseline) -> dict[str, Any]:
    """Return what a person at a gate can compare."""
    return {
        "trailer": baseline.trailer or None,
        "goods_g": baseline.goods_g,
        "tare_g": baseline.tare_g,
        "tolerances": dict(zip(TOLERANCES, baseline.tolerances, strict=True)),
    }
