"""The current records of declarations, movements and participants over HTTP, and lists of movements and participants.

Guarantees: a caller gets only the records that it may see, so a page may be short or empty although more follow.

`api.gateway.routes.records.work` lists declarations.
"""

import time
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Annotated, Any

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response
from pydantic import StringConstraints

from comity._api.gateway.access.access import named_by_movement
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.records import (
    DeclarationResponse,
    MovementPage,
    MovementResponse,
    ParticipantPage,
    ParticipantResponse,
)
from comity._api.gateway.records.lists import NO_LISTS, ListedPage, listed_page, listed_records, viewers_of
from comity._api.gateway.records.summaries import visible_to
from comity._api.gateway.records.trip_filter import ALL_TRIPS, TripFilterDep, trip_page
from comity._api.gateway.records.trip_requests import hide_reference
from comity._api.gateway.records.trips import by_key
from comity._api.gateway.routes.callers import AnyParticipant, DeclarationViewer, MovementViewer
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    LINEARIZABLE,
    NO_STORE,
    Consistency,
    GatewayDep,
    json_response,
    problems,
)
from comity._api.gateway.routes.paging import Limit, list_response, page_size, position_of
from comity._api.gateway.routes.records.formats import (
    EPCIS,
    JSON,
    JSON_LD,
    XML,
    declaration_wco,
    movement_epcis,
    preferred_media_type,
)
from comity._api.gateway.routes.reports.filters import PostDep
from comity._api.gateway.routes.spelling import require_one_of
from comity._api.gateway.routes.subjects import (
    MrnInPath,
    ParticipantInPath,
    UcrInPath,
    check_sees_participant,
)
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import read_record
from comity._contracts.escort.record import Movement, decode_movement, movement_parties
from comity._contracts.kernel.machine import CARRIER, DECLARANT, ROLES
from comity._contracts.queries.figures.posts import concerns_post
from comity._contracts.queries.lists import (
    ALL,
    DUE,
    FLAGGED,
    MOVEMENTS,
    OPEN,
    PARTICIPANTS,
    UNDER_WAY,
    list_query,
    phase_of,
)
from comity._contracts.queries.names import states_of
from comity._contracts.registry.record import Participant

SCAN_PAGE_RECORDS = 200
SCAN_MAX_RECORDS = 2_000
DUE_MAX_S = 30 * 86_400
DUE_SCAN_LIMIT = 200
DUE_FIRST_BATCH = 5
MOVEMENT_PREFIX = "escort/"
PARTICIPANT_PREFIX = "registry/"

router = APIRouter(tags=["records"])

_PROBLEMS = problems(
    "bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable", "read_not_confirmed"
)


async def _record(gateway: Gateway, key: str, consistency: str) -> tuple[bytes, int]:
    reply = await gateway.pool.records_reply([key], linearizable=consistency == LINEARIZABLE)
    if not reply.records:
        raise Problem("not_found")
    return reply.records[0].value, reply.size


@router.get(
    "/v1/declarations/{ucr:path}",
    operation_id="getDeclaration",
    summary="A declaration, and its recognition by the other authority",
    description=(
        "For its declarant, its carrier, customs and auditors. A UCR may contain `/`, encoded or not. With `Accept: "
        "application/xml`: what the authorities decided, as WCO responses."
    ),
    response_model=DeclarationResponse,
    responses={**_PROBLEMS, **problems("not_found", "no_decision_yet")},
)
async def get_declaration(
    request: Request,
    ucr: UcrInPath,
    gateway: GatewayDep,
    caller: DeclarationViewer,
    consistency: Consistency = "local",
) -> Response:
    if preferred_media_type(request.headers.get("accept", ""), (JSON, XML)) == XML:
        return await declaration_wco(gateway, ucr, caller)
    key = f"declaration/{ucr}"
    raw, size = await _record(gateway, key, consistency)
    return json_response({"key": key, "size": size, "record": _view("declaration", raw)}, 200, NO_STORE)


@router.get(
    "/v1/movements/{mrn}",
    operation_id="getMovement",
    summary="An escorted movement: its state, and who has custody",
    description=(
        "For its carrier, receiver, truck and terminals, the declarants of its goods, customs and auditors. With "
        "`Accept: application/vnd.gs1.epcis+json`, or `application/ld+json`: its events, as EPCIS 2.0."
    ),
    response_model=MovementResponse,
    responses=_PROBLEMS,
)
async def get_movement(
    request: Request,
    mrn: MrnInPath,
    gateway: GatewayDep,
    caller: MovementViewer,
    consistency: Consistency = "local",
) -> Response:
    media_type = preferred_media_type(request.headers.get("accept", ""), (JSON, EPCIS, JSON_LD))
    if media_type != JSON:
        return await movement_epcis(gateway, mrn, media_type, caller)
    key = f"{MOVEMENT_PREFIX}{mrn}"
    raw, size = await _record(gateway, key, consistency)
    return json_response({"key": key, "size": size, "record": _view("escort", raw)}, 200, NO_STORE)


@router.get(
    "/v1/movements",
    operation_id="listMovements",
    summary="Movements that the caller may see",
    description=(
        "Sorted by MRN, unless you select a vehicle or a period of planning. A page may be short or empty although "
        "more records follow, so continue until `next` is null. `limit` is at most 200, unless this gateway has "
        "another setting."
    ),
    response_model=MovementPage,
    responses=problems("bad_request", "bad_identifier", "bad_cursor", *AUTHENTICATION, "validators_unreachable"),
)
async def list_movements(
    gateway: GatewayDep,
    caller: AnyParticipant,
    state: Annotated[
        list[Annotated[str, StringConstraints(max_length=32)]] | None,
        Query(description="Only in this state; repeat it for several.", examples=["started"]),
    ] = None,
    carrier: Annotated[str, Query(max_length=64, description="Only of this carrier.")] = "",
    under_way: Annotated[bool, Query(description="Only those that have not ended.")] = False,
    due_within_s: Annotated[
        int | None,
        Query(ge=0, le=DUE_MAX_S, description="Only those whose time limit ends within this time, the next one first."),
    ] = None,
    cursor: Annotated[str | None, Query(max_length=256, description="`next` of the previous page.")] = None,
    limit: Limit = None,
    post: PostDep = "",
    trips: TripFilterDep = ALL_TRIPS,
) -> Response:
    limit = page_size(gateway, limit)
    wanted_states = tuple(filter(None, state or ()))
    for each in wanted_states:
        require_one_of("state", each, states_of("escort"))
    if due_within_s is not None:
        if wanted_states or carrier or trips != ALL_TRIPS:
            raise Problem(
                "bad_request", "due_within_s: cannot be combined with state or carrier, a vehicle or a period"
            )
        filters = "\n".join((gateway.config.origin, caller.id, DUE, f"{due_within_s}{post}"))
        page = await _due(gateway, caller, due_within_s, position_of(cursor, filters, gateway.cursors), limit, post)
        views = [hide_reference(caller, each) for each in page.views]
        return list_response("movements", views, page.next, filters, gateway.cursors)
    filters = "\n".join(
        (gateway.config.origin, caller.id, ",".join(wanted_states), carrier, *(("under way",) if under_way else ()))
    )
    filters += post and f"\n{post}"
    selection = {} if trips == ALL_TRIPS else {"selection": {"vehicle": trips.vehicle, **trips.period._asdict()}}
    filters += f"\n{selection}" if selection else ""
    after = position_of(cursor, filters, gateway.cursors)
    viewers = (carrier,) if carrier and caller.sees_all else await viewers_of(gateway, caller)
    states = wanted_states or (UNDER_WAY if under_way else ())
    asked = states if viewers == (ALL,) else tuple(dict.fromkeys(map(phase_of, states)))

    def wanted(movement: Movement) -> bool:
        if not trips.period.includes(movement.plan.planned_ms):
            return False
        if (under_way and phase_of(movement.state) != OPEN) or not concerns_post(movement, post):
            return False
        return (not wanted_states or movement.state in wanted_states) and (
            not carrier or movement.plan.carrier == carrier
        )

    async def wanted_and_visible(movements: list[Movement]) -> list[bool]:
        return [each is not None and wanted(each) for each in await _visible(gateway, caller, movements)]

    # Devices and terminals have no list that is sorted by time.
    has_dated_list = caller.sees_all or caller.roles <= {CARRIER, DECLARANT}
    if trips.vehicle or (selection and has_dated_list):
        listed, following = await trip_page(
            gateway, caller, trips, after, limit, lambda each: wanted(decode_movement(each.value))
        )
        views = list(gateway.unreadable.map(by_key(listed), lambda trip: _view("escort", trip.value)).values())
        return list_response(
            "movements",
            [hide_reference(caller, each) for each in views],
            following,
            filters,
            gateway.cursors,
            selection,
        )
    try:
        found = await listed_records(gateway, *list_query(MOVEMENTS, viewer=viewers, state=asked), after, limit, wanted)
        views = await _still_visible_views(gateway, caller, found.found)
        page = ListedPage(views, found.next)
    except Problem as problem:
        if problem.code not in NO_LISTS:
            raise
        page = await _scan_page(gateway, MOVEMENT_PREFIX, wanted_and_visible, after, limit)
    views = [hide_reference(caller, each) for each in page.views]
    return list_response("movements", views, page.next, filters, gateway.cursors, selection)


async def _still_visible_views(
    gateway: Gateway, caller: Principal, found: list[tuple[str, Any, dict[str, Any]]]
) -> list[dict[str, Any]]:
    """Return the views of the listed movements that the caller may still see.

    Lists are built from records alone. They include the movements that a caller has only written about or was replaced
    on, those that ended before a truck got its current key, and those that wait for other terminals of a yard's side.
    """

    def is_doubtful(movement: Movement) -> bool:
        may_be_listed_wrongly = caller.is_yard or caller.id in movement_parties(movement)
        return may_be_listed_wrongly and not named_by_movement(movement).include(caller)

    if caller.sees_all:
        return [view for _, _, view in found]
    doubts = gateway.unreadable.map({key: movement for key, movement, _ in found}, is_doubtful)
    confirmed = await visible_to(gateway, caller, [each for each in found if doubts.get(each[0])])
    visible = {key for key, has_doubt in doubts.items() if not has_doubt} | {key for key, _, _ in confirmed}
    return [view for key, _, view in found if key in visible]


async def _due(gateway: Gateway, caller: Principal, within_s: int, after: str, limit: int, post: str) -> ListedPage:
    """Return a page of the movements whose deadline is within `within_s`. There are usually none, so start small."""
    until_s = time.time() + within_s
    views: list[dict[str, Any]] = []
    at, more, asked, scanned = after.encode("latin-1"), True, DUE_FIRST_BATCH, 0
    while more and scanned < DUE_SCAN_LIMIT:
        reply = await gateway.pool.listed(*list_query(DUE), after=at, limit=asked)
        read = gateway.unreadable.map(by_key(reply.records), lambda each: read_record("escort", each.value))
        due = {key: movement for key, (_, movement) in read.items() if (movement.deadline_s or until_s) <= until_s}
        visible = await gateway.unreadable.map_batch(due, partial(_visible, gateway, caller))
        for listed in reply.records:
            if listed.key in read and listed.key not in due:
                continue
            if len(views) == limit:
                return ListedPage(views, at.decode("latin-1"))
            at = listed.position
            if visible.get(listed.key) is not None:
                record_type, movement = read[listed.key]
                with gateway.unreadable.skipping(listed.key):
                    if concerns_post(movement, post):
                        views.append(record_type.view(movement))
        more = reply.more and len(due) == len(read)
        scanned += len(reply.records)
        asked = DUE_SCAN_LIMIT - DUE_FIRST_BATCH
    return ListedPage(views, at.decode("latin-1") if more else None)


async def _scan_page(
    gateway: Gateway, prefix: str, kept: Callable[[list[Any]], Awaitable[list[bool]]], after: str, limit: int
) -> ListedPage:
    """Return a page by scanning records, for validators that are still building their lists or have none.

    `kept` selects the records that match the query and that the caller may see.
    """
    views: list[dict[str, Any]] = []
    scanned = 0
    more = True
    full = None
    while more and scanned < SCAN_MAX_RECORDS:
        page = await gateway.pool.list_records(prefix, after, SCAN_PAGE_RECORDS)
        more = page.more and bool(page.records)
        raws = {listed.key: listed.value for listed in page.records}
        read = gateway.unreadable.map(raws, partial(read_record, prefix.rstrip("/")))
        keeps = await gateway.unreadable.map_batch({key: record for key, (_, record) in read.items()}, kept)
        for listed in page.records:
            after = listed.key
            scanned += 1
            if not keeps.get(listed.key):
                continue
            if full is not None:
                return ListedPage(views, full)
            record_type, record = read[listed.key]
            with gateway.unreadable.skipping(listed.key):
                views.append(record_type.view(record))
            if len(views) == limit:
                full = listed.key  # scan on to see whether another visible record follows
    return ListedPage(views, after if more else None)


async def _visible(gateway: Gateway, caller: Principal, movements: list[Movement]) -> list[Movement | None]:
    """Return the movements, with None in place of each one that the caller may not see."""
    if caller.sees_all:
        return list(movements)
    viewers = await gateway.access.movements_viewers(movements)
    return [movement if who.include(caller) else None for movement, who in zip(movements, viewers, strict=True)]


@router.get(
    "/v1/participants",
    operation_id="listParticipants",
    summary="Participants, or only those with a wrong clock",
    description=(
        "For customs and auditors; others get only themselves. `flagged` is the number of statements whose "
        "time of signing differs from the block time by more than `iat_skew_soft_s`: the participant had no"
        " connection, or its clock is wrong."
    ),
    response_model=ParticipantPage,
    responses=problems("bad_request", "bad_cursor", *AUTHENTICATION, "validators_unreachable"),
)
async def list_participants(
    gateway: GatewayDep,
    caller: AnyParticipant,
    flagged_min: Annotated[int, Query(ge=0, le=2**53, description="Only those flagged at least so often.")] = 0,
    role: Annotated[str, Query(max_length=32, description="Only with this role.", examples=["truck"])] = "",
    cursor: Annotated[str | None, Query(max_length=256, description="`next` of the previous page.")] = None,
    limit: Limit = None,
) -> Response:
    limit = page_size(gateway, limit)
    require_one_of("role", role, ROLES)
    filters = "\n".join((gateway.config.origin, caller.id, "participants", str(flagged_min), role))
    after = position_of(cursor, filters, gateway.cursors)

    async def wanted(people: list[Participant]) -> list[bool]:
        return [each.flagged >= flagged_min and (not role or role in each.roles) for each in people]

    if not caller.sees_all:
        found = await gateway.pool.records([f"{PARTICIPANT_PREFIX}{caller.id}"])
        own = [read_record("registry", raw) for raw in found.values()]
        views = [kind.view(who) for kind, who in own if (await wanted([who]))[0]]
        return json_response({"participants": views, "next": None}, 200, NO_STORE)
    try:
        query = list_query(PARTICIPANTS, viewer=ALL, role=role or None, flagged=FLAGGED if flagged_min else None)
        page = await listed_page(gateway, *query, after, limit, lambda each: each.flagged >= flagged_min)
    except Problem as problem:
        if problem.code not in NO_LISTS:
            raise
        page = await _scan_page(gateway, PARTICIPANT_PREFIX, wanted, after, limit)
    return list_response("participants", page.views, page.next, filters, gateway.cursors)


@router.get(
    "/v1/participants/{id:path}",
    operation_id="getParticipant",
    summary="An enrolled participant: roles and keys",
    description=(
        "For itself, customs and auditors. You may encode the slashes of an id (`%2F`). You must do so if "
        "the id ends in `/status-proof`."
    ),
    response_model=ParticipantResponse,
    responses=_PROBLEMS,
)
async def get_participant(
    id: ParticipantInPath,
    gateway: GatewayDep,
    caller: AnyParticipant,
    consistency: Consistency = "local",
) -> Response:
    check_sees_participant(caller, id)
    key = f"registry/{id}"
    raw, size = await _record(gateway, key, consistency)
    return json_response({"key": key, "size": size, "record": _view("registry", raw)}, 200, NO_STORE)


def _view(contract: str, raw: bytes) -> Any:
    """Return the JSON view of a record, whichever version of its contract wrote it."""
    record_type, record = read_record(contract, raw)
    return record_type.view(record)
