"""Version 1 of the `trip` contract. The subject is a reference that the carrier chooses.

A request has the fields of a plan that a carrier knows. `escort.plan` names it in `request`, which closes it.
"""

from dataclasses import replace

from comity._contracts.escort.payloads.events import schemas
from comity._contracts.escort.payloads.fields import TIME
from comity._contracts.escort.trip_request import DECLINED, LAPSED, PLANNED, REQUESTED, WITHDRAWN, Trip
from comity._contracts.escort.versions import VERSION_4
from comity._contracts.kernel.deadlines import ceil_s
from comity._contracts.kernel.identifiers import parse_ucr
from comity._contracts.kernel.listing import Listing, Summary, Task
from comity._contracts.kernel.machine import (
    ABSENT,
    CARRIER,
    OFFICER,
    SYSTEM,
    AllowedSender,
    Context,
    Subject,
    Transition,
    refuses,
)
from comity._contracts.kernel.notes import any_authority, with_notes
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.plain_record import create_record, customs_of, end, plain_contract
from comity._contracts.kernel.reasons import REASON_CODE
from comity._contracts.kernel.schema import Field, Schema, text
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_authority
from comity._ledger.cbor import encode

_OF_A_PLAN = (
    *("declarations", "empty", "truck", "manned", "trailer", "containers"),
    *("receiver", "exit_post", "entry_post", "priority"),
)
_PLAN_FIELDS = {each.name: each for each in schemas(VERSION_4)["plan"].fields}
SCHEMAS = {
    "request": Schema(
        (
            Field("departure", text(64), meaning="the authority that is to plan it"),
            _PLAN_FIELDS["vehicle"],
            *(replace(_PLAN_FIELDS[name], required=False) for name in _OF_A_PLAN),
            Field("wanted_ms", TIME, False, "when the vehicle is ready"),
            Field("note", text(), False),
        ),
        meaning="A carrier asks customs of departure to plan a movement.",
    ),
    "withdraw": Schema((Field("reason", text(), False),), meaning="The carrier withdraws its request."),
    "decline": Schema(
        (replace(REASON_CODE, required=True), Field("reason", text(), False)),
        meaning="Customs of departure will not plan the trip.",
    ),
}


def requester(ctx: Context) -> bool:
    """The carrier that made the request."""
    return bool(ctx.record.carrier == ctx.issuer.id)


@refuses(Outcome.TRIP_AUTHORITY_UNKNOWN)
def departure_is_known(ctx: Context) -> Outcome | None:
    """The departure side is an authority of this network."""
    return None if load_authority(ctx.working, ctx.payload["departure"]) else Outcome.TRIP_AUTHORITY_UNKNOWN


def request(ctx: Context) -> Trip:
    due_s = ceil_s(ctx.time_ms) + ctx.parameters.plan_lapse_s
    terms = encode(dict(ctx.payload))
    return create_record(
        Trip, ctx, REQUESTED, carrier=ctx.issuer.id, requested_ms=ctx.time_ms, terms=terms, due_s=due_s
    )


def _summary(record: Trip) -> Summary:
    return Summary(record.state, record.since_ms, record.requested_ms, title=record.carrier, vehicle=record.vehicle)


def _tasks(record: Trip, working: WorkingSet) -> list[Task]:
    return [Task.of(["plan", "decline"], record.departure, (OFFICER, SYSTEM))] if record.state == REQUESTED else []


_CARRIER = (AllowedSender(CARRIER, requester),)
_CUSTOMS = customs_of("departure", "The authority that was asked.")
_TRANSITIONS = {
    (ABSENT, "request"): Transition(
        (AllowedSender(CARRIER, any_authority),), request, (REQUESTED,), (departure_is_known,)
    ),
    (REQUESTED, "withdraw"): end(_CARRIER, WITHDRAWN),
    (REQUESTED, "decline"): end(_CUSTOMS, DECLINED),
}
_PLAIN = plain_contract(
    Trip,
    1,
    "Trips that carriers ask customs to plan",
    Subject(parse_ucr, "reference"),
    visible_to=lambda trip: frozenset((trip.carrier,)),
    transitions=_TRANSITIONS,
    states={
        REQUESTED: "waiting for customs of departure",
        PLANNED: "customs has planned a movement for it",
        DECLINED: "customs will not plan it",
        WITHDRAWN: "the carrier no longer wants it",
        LAPSED: "nobody decided within `plan_lapse_s`",
    },
    schemas=SCHEMAS,
    outcomes=range(550, 560),
    lapse=(LAPSED, "not planned in time"),
    listing=Listing(_summary, _tasks),
)
_MACHINE = replace(_PLAIN.machines[0], by_itself={(REQUESTED, PLANNED): "`escort.plan` names it"})
TRIP = with_notes(replace(_PLAIN, machines=(_MACHINE,)), Outcome.TRIP_NOTE_REFERENCE_UNKNOWN)
