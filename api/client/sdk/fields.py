"""Turns a call's arguments into the fields of a payload, and says what is wrong with them. No network is used."""

import datetime
import math
from collections.abc import Iterator, Mapping, Sequence
from decimal import Decimal
from numbers import Real
from typing import Any

from comity._api.client.usage_warnings import warn
from comity._api.protocol.freed_trucks import freeing_warning
from comity._contracts.declaration.private_fields import unsealed_fields
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError, Schema
from comity._ledger.errors import Misuse
from comity._ledger.statement import Statement

IN_THE_OPEN = "in_the_open"
LATEST = "latest"
ASSIGN_IMPORT = "declaration.assign_import"
RECEIVER_ARGUMENTS = ("latitude", "longitude", "at")
_SEALING_CALLS = {
    "declaration.lodge": "the connection's lodge()",
    "declaration.request_amendment": "the connection's lodge(..., amend=REASON)",
    "declaration.control_result": "the connection's lodge(..., correct=REASON, version=N)",
    "declaration.correct": "the connection's lodge(..., correct=REASON, version=N)",
}
_EXAMPLES = {
    "containers": "containers=['CSQU3054383'], or containers=[] if there are none",
    "photo_sha256": "photo=, the bytes of a JPEG file",
    "legal_basis": "legal_basis={'agreement': 'pilot', 'article': '4', 'effective': '2026-01-01'}",
}
_EPOCH = datetime.datetime.fromtimestamp(0, datetime.UTC)


def refuse_unsealed(statement: Statement) -> None:
    """Raise Misuse if the statement has readable parties or prices."""
    if names := unsealed_fields(statement.kind, statement.payload):
        way = _SEALING_CALLS.get(statement.kind, "`comity inbound`")
        advice = f"seal them with {way}, or pass {IN_THE_OPEN}=True"
        raise Misuse(f"{statement.sub}: {', '.join(names)} would be on the ledger unsealed, for ever: {advice}")


def leaves_import_open(kind: str, arguments: Mapping[str, Any]) -> bool:
    """Return whether a call is an `assign_import` that does not say which of several imports it would mean."""
    return kind == ASSIGN_IMPORT and arguments.get("cancellation") is None and arguments.get(LATEST) is not True


def refuse_ambiguous_import(statement: Statement, trial: Mapping[str, Any] | None) -> None:
    """Raise Misuse if an `assign_import` fits several imports, or if there is no trial to rule that out."""
    if trial is None or trial.get("also_fitting"):
        fits = "may fit several imports, which cannot be checked offline" if trial is None else "fits several imports"
        advice = f"pass cancellation to change a refusal, or {LATEST}=True for the latest import"
        raise Misuse(f"{statement.sub}: {statement.payload['number']!s} {fits}: {advice}")


def warn_if_trucks_are_freed(statement: Statement, trial: Mapping[str, Any]) -> None:
    """Warn of a recorded `assign_import` that has ended refusals, or that could not be checked for it."""
    freed = [] if trial.get("outcome") == "nothing_changes" else trial.get("freed_trucks")
    if freed is None:
        warn(f"{statement.sub}: the gateway did not say which refusals this list ends, so check whom it has freed")
    elif freed:
        warn(f"{statement.sub}: {freeing_warning(str(statement.payload['number']), freed)}")


def missing_fields(schema: Schema | None, given: object, prefix: str = "") -> Iterator[str]:
    """Yield the path of each required field that is absent, at any depth."""
    if schema is None or not isinstance(given, Mapping):
        return
    for field in schema.fields:
        path = prefix + field.name
        if field.name not in given:
            if field.required:
                yield path
        elif field.type.element is not None and isinstance(given[field.name], list):
            for index, item in enumerate(given[field.name]):
                yield from missing_fields(field.type.element.schema, item, f"{path}[{index}].")
        else:
            yield from missing_fields(field.type.schema, given[field.name], f"{path}.")


def refuse_missing(paths: Sequence[str], advice: str = "") -> None:
    """Raise one PayloadError that names all these fields, if there are any. Its `path` is the first."""
    if paths:
        others = f"; also missing: {', '.join(paths[1:]):.1000}" if paths[1:] else ""
        advice += "".join(f"; give {_EXAMPLES[path]}" for path in paths if path in _EXAMPLES)
        raise PayloadError(Outcome.PAYLOAD_FIELD_MISSING, paths[0], f"expected the field, got none{others}{advice}")


def with_fix(arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Replace a receiver's degrees and time with the integers of a `fix`."""
    payload = {name: value for name, value in arguments.items() if name not in RECEIVER_ARGUMENTS}
    if len(payload) == len(arguments):
        return payload
    if "fix" in payload:
        raise PayloadError(Outcome.PAYLOAD_FIELD_UNKNOWN, "fix", "expected it or latitude, longitude and at, got both")
    refuse_missing([name for name in RECEIVER_ARGUMENTS if name not in arguments])
    at = arguments["at"]
    # A receiver's time is UTC, but Python would take it for local time.
    if not isinstance(at, datetime.datetime) or at.utcoffset() is None:
        expected = "a datetime with its time zone, such as datetime.now(UTC)"
        raise PayloadError(Outcome.PAYLOAD_FIELD_WRONG_TYPE, "at", f"expected {expected}, got {at!r:.80}")
    payload["fix"] = {
        "at_ms": (at - _EPOCH) // datetime.timedelta(milliseconds=1),
        "latitude_udeg": _microdegrees("latitude", arguments["latitude"], 90),
        "longitude_udeg": _microdegrees("longitude", arguments["longitude"], 180),
    }
    return payload


def _microdegrees(name: str, given: object, limit: int) -> int:
    degrees = float(given) if isinstance(given, Real | Decimal) and not isinstance(given, bool) else math.nan
    if not -limit <= degrees <= limit:
        message = f"expected degrees from -{limit} to {limit}, got {given!r:.40}"
        raise PayloadError(Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS, name, message)
    return round(degrees * 1_000_000)
