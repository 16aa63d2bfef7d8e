"""Version 1 of the `standing` contract. While it is in force, every block derives the rows of what it has changed.

A trip that has ended before the activation may never change again, so customs name it in the contract's only event.
"""

from dataclasses import dataclass

from comity._contracts.escort.record import load_movement
from comity._contracts.kernel.identifiers import parse_mrn
from comity._contracts.kernel.machine import (
    ABSENT,
    OFFICER,
    REGISTRAR,
    SYSTEM,
    AllowedSender,
    Context,
    Subject,
    Transition,
    refuses,
)
from comity._contracts.kernel.notes import any_authority
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.plain_record import PlainRecord, create_record, plain_contract
from comity._contracts.kernel.schema import Schema

DERIVED = "derived"


@dataclass(frozen=True, kw_only=True)
class DerivedTrip(PlainRecord):
    """Who had the rows of an earlier trip derived, and when."""

    TAG = "standing.v1"
    CONTRACT = "standing"


@refuses(Outcome.STANDING_TRIP_UNKNOWN)
def trip_has_timeline(ctx: Context) -> Outcome | None:
    """The movement exists, and has run under `escort` 4 or later."""
    trip = load_movement(ctx.working, ctx.statement.sub)
    return Outcome.STANDING_TRIP_UNKNOWN if trip is None or trip.timeline is None else None


def derive(ctx: Context) -> DerivedTrip:
    return create_record(DerivedTrip, ctx, DERIVED)


_CUSTOMS = tuple(AllowedSender(role, any_authority) for role in (OFFICER, SYSTEM, REGISTRAR))
STANDING = plain_contract(
    DerivedTrip,
    1,
    "The rows from which every party gets a trip's verdict",
    Subject(parse_mrn, "MRN"),
    visible_to=lambda record: frozenset(),
    transitions={(ABSENT, "derive"): Transition(_CUSTOMS, derive, (DERIVED,), (trip_has_timeline,))},
    states={DERIVED: "the trip has its rows"},
    schemas={
        "derive": Schema((), meaning="Customs have the rows of a trip derived that began before this contract did.")
    },
    outcomes=range(580, 590),
)
