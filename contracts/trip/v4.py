"""Version 4 of the `trip` contract: a request can choose its yards, and no carrier can take another's reference."""

import re
from dataclasses import replace

from comity._contracts.kernel.identifiers import MAX_LOCAL_POST_CHARS, IdentifierError
from comity._contracts.kernel.machine import ABSENT, Context, Machine, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Field, identifier, list_of
from comity._contracts.kernel.trip_references import is_of_other_carrier
from comity._contracts.trip.v3 import TRIP_3

MAX_REQUESTED_YARDS = 8
_is_place_code = re.compile(f"[A-Z]{{2}}([A-Z2-9]{{3}}|/[A-Z0-9-]{{1,{MAX_LOCAL_POST_CHARS}}})").fullmatch


def parse_place_code(text: str) -> str:
    """Parse a place without its position, which customs know better than the carrier."""
    if not _is_place_code(text):
        raise IdentifierError("yard", 1, "a place without its position, such as KZ/ELEVATOR-7", repr(text[:40]))
    return text


@refuses(Outcome.TRIP_REFERENCE_OF_OTHER_CARRIER)
def reference_is_its_own(ctx: Context) -> Outcome | None:
    """The request's id does not have another carrier's prefix."""
    return Outcome.TRIP_REFERENCE_OF_OTHER_CARRIER if is_of_other_carrier(ctx.statement.sub, ctx.issuer.id) else None


def _guarded(machine: Machine) -> Machine:
    rows = dict(machine.transitions)
    if row := rows.get((ABSENT, "request")):
        rows[ABSENT, "request"] = replace(row, guards=(*row.guards, reference_is_its_own))
    return replace(machine, transitions=rows)


_YARDS = Field(
    "yards",
    list_of(identifier(parse_place_code, "place code"), 1, MAX_REQUESTED_YARDS, unique=True),
    False,
    "where it loads and unloads, such as KZ/ELEVATOR-7; needed if its firms have several yards in one country",
)
_REQUEST = TRIP_3.schemas["request"]
TRIP_4 = replace(
    TRIP_3,
    version=4,
    machines=tuple(map(_guarded, TRIP_3.machines)),
    schemas={**TRIP_3.schemas, "request": replace(_REQUEST, fields=(*_REQUEST.fields, _YARDS))},
)
