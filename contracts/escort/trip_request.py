"""The record of a requested trip, `trip/<id>`."""

from dataclasses import dataclass, replace
from typing import Any, cast

from comity._contracts.kernel.deadlines import cancel_deadline
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.notes import notes_of, notes_view
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.plain_record import PlainRecord, load_plain
from comity._contracts.kernel.trip_references import reference_of
from comity._ledger.cbor import decode

REQUESTED, PLANNED, DECLINED, WITHDRAWN, LAPSED = "requested", "planned", "declined", "withdrawn", "lapsed"


@dataclass(frozen=True, kw_only=True)
class Trip(PlainRecord):
    """A carrier's request. It reserves nothing: only the movement that customs plans does."""

    TAG = "trip.v1"
    CONTRACT = "trip"

    carrier: str
    departure: str
    vehicle: str
    requested_ms: int
    terms: bytes  # the payload of the request, encoded
    reason_code: str = ""
    mrn: str = ""  # the movement that was planned for it
    notes: tuple[tuple[Any, ...], ...] = ()

    def view(self) -> dict[str, Any]:
        return {
            **super().view(),
            "reference": reference_of(self.subject),
            "terms": decode(self.terms),
            "notes": notes_view(notes_of(self.notes)),
        }


@refuses(Outcome.TRIP_NOT_REQUESTED)
def request_is_open(ctx: Context) -> Outcome | None:
    """If the plan answers a request, its carrier made that request to this authority, and it is still open."""
    if "request" not in ctx.payload:
        return None
    trip = load_plain(Trip, ctx.working, ctx.payload["request"])
    expected = (REQUESTED, ctx.issuer.authority, ctx.payload["carrier"])
    return None if trip and (trip.state, trip.departure, trip.carrier) == expected else Outcome.TRIP_NOT_REQUESTED


def mark_planned(ctx: Context) -> None:
    """Close the request that an `escort.plan` names."""
    trip = cast(Trip, load_plain(Trip, ctx.working, ctx.payload["request"]))
    key = Trip.key(trip.subject)
    if trip.due_s is not None:
        cancel_deadline(ctx.working, trip.due_s, key)
    since: dict[str, Any] = {"since_ms": ctx.time_ms, "by": ctx.issuer.id, "statement": ctx.statement.id}
    ctx.working.put(key, replace(trip, state=PLANNED, mrn=ctx.statement.sub, due_s=None, **since))
