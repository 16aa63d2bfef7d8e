"""Streams final statements as server-sent events. Event ids are log indexes, so a listener can resume."""

import base64
import json
from collections.abc import AsyncIterator, Callable, Sequence
from functools import partial
from typing import Annotated

from fastapi import APIRouter, Depends, Header, Query, Request
from fastapi.responses import StreamingResponse

from comity._api.gateway.access.capacity import client_of
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway, StreamEvent
from comity._api.gateway.models.examples import EXAMPLE_EVENT, EXAMPLE_UCR
from comity._api.gateway.routes.callers import AnyParticipant
from comity._api.gateway.routes.common import AUTHENTICATION, CallerDep, GatewayDep, problems
from comity._api.gateway.routes.log.ending_events import ending_events, first_possible_ending
from comity._api.gateway.routes.log.verdict_events import verdict_events
from comity._api.protocol.payload_json import as_json
from comity._api.protocol.problems import Problem
from comity._contracts.equipment.subjects import escape_plate
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_subject
from comity._contracts.queries.endings import ENDED, VERDICT, parse_trip_event_id
from comity._contracts.queries.kinds import UnknownKindError, select_kinds
from comity._contracts.reference.view_schemas import REFERENCE
from comity._contracts.view_types.common import EventView, TripEventView

POSITION_MAX = 2**63 - 1
RECONNECT_MS = 1_000
_PARAMETERS = ("from", "subject", "kind")
_TRIP_EVENTS: dict[str, Callable[..., AsyncIterator[Sequence[TripEventView]]]] = {
    ENDED: ending_events,
    VERDICT: verdict_events,
}
_CONNECTOR_KINDS = {
    "escort.certificate": f"ask for {VERDICT}, and then fetch the movement's certificate",
    "escort.stopped": "ask for escort.*, and read the `state` of each event",
}
_EXAMPLE = f"id: 4711\nevent: statement\ndata: {json.dumps(EXAMPLE_EVENT)}\n\n: final up to 4713\nid: 4713\n\n"

router = APIRouter(tags=["events"])


def encode_event(event: StreamEvent) -> bytes:
    """Encode an event in the WHATWG server-sent events format. Without a statement, it only advances the event id."""
    statement = event.statement
    if statement is None:
        # An id without data moves the listener's last event id and dispatches nothing.
        return b": alive\n\n" if event.index < 0 else f": final up to {event.index}\nid: {event.index}\n\n".encode()
    data: EventView = {
        "index": event.index,
        "id": statement.id_hex,
        "height": event.height,
        "block_time_ms": event.block_time_ms,
        "kind": statement.kind,
        "iss": statement.iss,
        "sub": statement.sub,
        "iat_s": statement.iat_s,
        "version": event.version,
        "state": event.states[0][1] if event.states else None,
        "states": dict(event.states),
        "payload": as_json(statement.payload),
        "statement": base64.b64encode(statement.raw).decode(),
    }
    return f"id: {event.index}\nevent: statement\ndata: {json.dumps(data, separators=(',', ':'))}\n\n".encode()


def _encode_trip_event(kind: str, event: TripEventView) -> bytes:
    name = kind.removeprefix("escort.")
    return f"id: {event['id']}\nevent: {name}\ndata: {json.dumps(event, separators=(',', ':'))}\n\n".encode()


def first_event_index(from_index: int | None, last_event_id: str | None) -> int:
    """Return the first log index to stream: the one after `Last-Event-ID`, or else `from_index`, or else 0."""
    if last_event_id is not None and last_event_id != "":
        if not (last_event_id.isascii() and last_event_id.isdigit() and len(last_event_id) <= 19):
            raise Problem("bad_event_position", "Last-Event-ID must be the index of an entry")
        return min(int(last_event_id), POSITION_MAX) + 1
    return from_index if from_index is not None else 0


async def _address(request: Request) -> str:
    return client_of(request.scope)


async def _kinds(
    request: Request,
    _caller: CallerDep,
    kind: Annotated[
        list[str] | None,
        Query(description="Only these kinds, such as `escort.incident` or `escort.*`. Repeat it, or use commas."),
    ] = None,
) -> frozenset[str]:
    """Return the kinds that the query selects. Raises a Problem for any filter that would otherwise be ignored."""
    query = request.query_params
    for name in query:
        if name not in _PARAMETERS:
            raise Problem("bad_request", f"expected only the parameters {', '.join(_PARAMETERS)}, got {name!r:.60}")
        if name != "kind" and len(query.getlist(name)) > 1:
            raise Problem("bad_request", f"{name}: expected it at most once")
    names = [each.strip() for listed in kind or () for each in listed.split(",")]
    for name in names:
        if name in _TRIP_EVENTS:
            if set(names) != {name}:
                raise Problem("bad_request", f"kind: expected {name} alone: open a second stream for other kinds")
            return frozenset(names)
        if name in _CONNECTOR_KINDS:
            raise Problem("bad_request", f"kind: only `comity connect` has {name}; here, {_CONNECTOR_KINDS[name]}")
    try:
        return select_kinds(names)
    except UnknownKindError as error:
        raise Problem("bad_request", f"kind: {error}") from error


def _check_subject(subject: str, kinds: frozenset[str]) -> None:
    """Refuse a subject that no selected statement can have, because its stream would just stay silent."""
    # An MRN in lower case is also a well-formed participant id, but its check digit shows what was meant.
    if not kinds and _fault("escort.plan", subject.upper()) is None:
        kinds = frozenset(["escort.plan"])
    faults = [_fault(kind, subject) for kind in sorted(kinds)]
    if faults and all(faults):
        raise Problem("bad_request", f"subject: {faults[0]}")


def _fault(kind: str, subject: str) -> str | None:
    try:
        validate_subject(kind, subject)
    except PayloadError as error:
        return str(error).removeprefix("sub: ")
    return None


async def _stream(
    gateway: Gateway,
    caller: Principal,
    first: int,
    subject: str,
    address: str,
    kinds: frozenset[str] = frozenset(),
    last_trip_event: tuple[int, str] | None = None,
) -> AsyncIterator[bytes]:
    try:
        with gateway.listening(caller, address):
            yield f"retry: {RECONNECT_MS}\n: from {first}\n\n".encode()
            trip_kind = next(iter(kinds.intersection(_TRIP_EVENTS)), "")
            if not trip_kind:
                events = gateway.events(caller, first, subject, kinds)
            else:
                # A statement with another subject can concern this movement, so the whole log is read.
                start = max(first, await first_possible_ending(gateway, caller, subject))
                events = gateway.events(caller, start, "", (), partial(_TRIP_EVENTS[trip_kind], gateway, subject))
            async for event in events:
                if not event.trips:
                    yield encode_event(event)
                for trip in event.trips:
                    if last_trip_event is None or (trip["index"], trip["mrn"]) > last_trip_event:
                        yield _encode_trip_event(trip_kind, trip)
    except Problem as problem:
        # The response has started, so report the problem in the stream. The listener resumes from its last event.
        yield f"event: problem\ndata: {json.dumps(problem.document())}\n\n".encode()


@router.get(
    "/v1/events",
    operation_id="getEvents",
    summary="Final statements, as they become final",
    description=(
        "Server-sent events `statement`, in the order of the ledger, each exactly once. `id` is the number "
        "of the entry. To continue after an entry, send `Last-Event-ID`; it has priority over `from`. You "
        "get only the statements that you may see. Comments keep the connection open; an id without data "
        "shows how far the stream has come. `version` and `state` are those in which the statement left its "
        "record; they are null if the validator received the block in a snapshot, or ran release 0.2. A deadline "
        "that passes gives no event here, because nobody signs it. Use `comity connect` if you need those too. "
        "An unknown parameter or kind is refused.\n\n"
        f"With `kind={ENDED}`, you get an event `ended` instead, with an `Ending`, each time that customs close one "
        "of your trips, whichever statement does it. An aborted or returned trip ends when it is discharged. If an "
        "ending is undone, the trip can end again.\n\n"
        f"With `kind={VERDICT}`, you get an event `verdict`, with a `VerdictEvent`, when a trip ends and whenever its "
        "verdict may have changed since. A verdict may repeat, but the last event of a trip has its true one."
    ),
    response_class=StreamingResponse,
    responses={
        200: {
            "description": "A stream that does not end. The `data` of each event is an `Event`.",
            "content": {"text/event-stream": {"schema": {"$ref": f"{REFERENCE}Event"}, "example": _EXAMPLE}},
        },
        **problems("bad_request", "bad_event_position", *AUTHENTICATION, "too_many_streams"),
    },
)
async def get_events(
    gateway: GatewayDep,
    caller: AnyParticipant,
    from_index: Annotated[
        int | None, Query(alias="from", ge=0, le=POSITION_MAX, description="Number of the first entry that you want.")
    ] = None,
    subject: Annotated[
        str, Query(max_length=128, description="Only statements about this subject.", examples=[EXAMPLE_UCR])
    ] = "",
    last_event_id: Annotated[str | None, Header(description="The id of the last event that you have received.")] = None,
    address: Annotated[str, Depends(_address)] = "",
    kinds: Annotated[frozenset[str], Depends(_kinds)] = frozenset(),
) -> StreamingResponse:
    last_trip_event = None if kinds.isdisjoint(_TRIP_EVENTS) else parse_trip_event_id(last_event_id or "")
    first = first_event_index(from_index, last_event_id) if last_trip_event is None else last_trip_event[0]
    subject = escape_plate(subject)  # only a plate can be other than ASCII
    if subject:
        _check_subject(subject, kinds)
    gateway.admit_stream(caller, address)
    headers = {"Cache-Control": "no-store", "X-Accel-Buffering": "no"}
    return StreamingResponse(
        _stream(gateway, caller, first, subject, address, kinds, last_trip_event),
        media_type="text/event-stream",
        headers=headers,
    )
