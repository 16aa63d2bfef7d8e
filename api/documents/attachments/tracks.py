"""Makes a telemetry batch from a file of positions, and checks a batch against its statement and its movement's plan.

The errors are those of `api.runtime.failures`. Their texts name no file, because only the caller knows it.
"""

from collections.abc import Mapping
from typing import Any

from comity._api.runtime.failures import RefusedError, UsageError
from comity._contracts.escort.payloads.fields import MAX_BATCH_FIXES
from comity._contracts.escort.telemetry import BatchSummary, Fix, check_batch, encode_telemetry, parse_telemetry
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.queries.route_deviation import RouteDeviation, deviation, positions_of
from comity._ledger.errors import LedgerError, Misuse, Untrue
from comity._ledger.parsing.json_text import parse_json_lines
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.statement import Statement, parse_statement

MAX_FIXES_FILE_BYTES = MAX_BATCH_FIXES * 512
_REQUIRED_FIELDS = {"at_ms", "latitude_udeg", "longitude_udeg"}
# Unix times of the years 2000 and 2100, to detect a timestamp given in the wrong unit.
_SECONDS_OF_THIS_CENTURY = (946_684_800, 4_102_444_800)


def batch_of_lines(lines: bytes) -> bytes:
    """Encode JSON Lines of fixes as a batch."""
    fixes: list[Fix] = []
    try:
        for number, value in parse_json_lines(lines):
            if len(fixes) == MAX_BATCH_FIXES:
                raise UsageError(f"expected at most {MAX_BATCH_FIXES} fixes in a batch")
            fixes.append(_fix(value, f"line {number}"))
        return encode_telemetry(fixes)
    except (UnparsableInput, LedgerError) as error:
        raise UsageError(str(error)) from error


def _fix(value: Any, where: str) -> Fix:
    if not isinstance(value, dict) or not _REQUIRED_FIELDS <= set(value) <= set(Fix._fields):
        got = ", ".join(value)[:120] if isinstance(value, dict) else type(value).__name__
        raise UsageError(f"{where}: expected {', '.join(Fix._fields)}, got {got or 'nothing'}")
    for name, each in value.items():
        if type(each) is not int and not (each is None and name == "speed_mm_s"):
            raise UsageError(f"{where}: {name}: expected a whole number, got {each!r:.40}")
    for unit, in_a_second in (("seconds", 1), ("microseconds", 10**6), ("nanoseconds", 10**9)):
        if _SECONDS_OF_THIS_CENTURY[0] <= value["at_ms"] // in_a_second < _SECONDS_OF_THIS_CENTURY[1]:
            got = f"{value['at_ms']}, which looks like {unit}"
            raise UsageError(f"{where}: at_ms: expected milliseconds since 1970, got {got}")
    return Fix(**value)


def check_signed_batch(batch: bytes, signed: bytes) -> tuple[Statement, BatchSummary]:
    """Check that a batch is the one that an `escort.position` names. The signature is not verified."""
    try:
        statement = parse_statement(signed)
        named = statement.payload.get("batch")
        if statement.kind != "escort.position" or not isinstance(named, dict):
            raise Untrue("no_batch_signed", f"{statement.kind} about {statement.sub} refers to no telemetry batch")
        return statement, check_batch(batch, {str(name): value for name, value in named.items()})
    except LedgerError as error:
        raise RefusedError(str(error)) from error


def deviation_from_plan(
    batch: bytes, mrn: str, signed_plan: bytes, places: Mapping[str, tuple[int, int]]
) -> RouteDeviation:
    """Measure how far a checked batch leaves the corridor of a movement's plan. `places` locates UN/LOCODEs."""
    from comity._contracts.catalogue import CONTRACTS, default_versions  # slow to load

    try:
        plan = parse_statement(signed_plan)
        payload: Any = plan.payload
        if plan.kind != "escort.plan" or plan.sub != mrn:
            raise RefusedError(f"expected the escort.plan of {mrn}, got {plan.kind} about {plan.sub}")
        # The newest version accepts the plans of all earlier ones.
        CONTRACTS["escort", default_versions()["escort"]].schemas["plan"].check("", payload)
        # A plan without waypoints means the direct route between the two posts.
        way = payload["route"] or [payload["exit_post"], payload["entry_post"]]
        return deviation(parse_telemetry(batch), positions_of(way, places), payload["corridor_m"])
    except Misuse as error:
        raise UsageError(f"{error}: give its position with --place CODE=LAT,LON") from error
    except (LedgerError, PayloadError) as error:
        raise RefusedError(f"is not a plan: {error}") from error
