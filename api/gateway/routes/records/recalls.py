"""Answers what relied on a signer, how a recall stands, and which of a firm's trips are recalled."""

from typing import Annotated, Any, Literal

from fastapi import APIRouter, Path, Query
from fastapi.responses import Response

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_ID
from comity._api.gateway.models.recalls import RecalledTripPage, RecallPage, ReliancePage
from comity._api.gateway.records.lists import listed_records, viewers_of
from comity._api.gateway.records.periods import PeriodOrDaysDep
from comity._api.gateway.records.recalls import PAGE_CROSSINGS, RecallState, active_keys, reviewed_list
from comity._api.gateway.records.reliance import RelianceQuery, reliance_page
from comity._api.gateway.records.summaries import found_by_key, visible_to
from comity._api.gateway.routes.callers import AnyParticipant, CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    json_response,
    problems,
)
from comity._api.gateway.routes.paging import Limit, encode_cursor, list_response, page_size, position_of
from comity._api.gateway.routes.records.work import AllowedActions
from comity._api.gateway.upstream.recalls import find_recall
from comity._api.gateway.upstream.set_aside import may_lack_records
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.recall_notes import open_recalls
from comity._contracts.queries.lists import RECALLED, list_query
from comity._contracts.queries.reliance import crossing_row
from comity._contracts.registry.record import decode_participant, participant_key

router = APIRouter(tags=["records"])

Step = Literal["start", "resume", "clear", "adverse", "close", "acknowledge"]
Cursor = Annotated[str | None, Query(max_length=2048, description="`next` of the previous page.")]
_PROBLEMS = problems(
    "bad_request", "bad_cursor", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete"
)


@router.get(
    "/v1/reliance",
    operation_id="listReliance",
    summary="The crossings that relied on what a participant signed in a period",
    description=(
        "For customs and auditors. A page follows a part of the signer's statements, so it may be empty although more "
        "follow, and a crossing may be on several pages. Join its `grounds`. The other side saw the same only if each "
        "of its rows says so. It follows neither the holds that the signer has lifted nor whom it has enrolled."
    ),
    response_model=ReliancePage,
    responses=_PROBLEMS,
)
async def list_reliance(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    period: PeriodOrDaysDep,
    signer: Annotated[str, Query(min_length=1, max_length=64, description="The participant's id.")],
    kid: Annotated[str, Query(max_length=64, description="Only the key whose hexadecimal id begins like this.")] = "",
    cursor: Cursor = None,
    for_recall: Annotated[bool, Query(description="Add `starting` to the first page.")] = False,
) -> Response:
    query = RelianceQuery(signer, kid.lower(), *period)
    filters = "\n".join((gateway.config.origin, caller.id, repr(query)))
    after = bytes.fromhex(position_of(cursor, filters, gateway.cursors))
    rows, following = await reliance_page(gateway.pool, query, after, gateway.unreadable.skipping)
    following_cursor = None if following is None else encode_cursor(following.hex(), filters, gateway.cursors)
    page = {"crossings": rows, "incomplete": may_lack_records(), "next": following_cursor}
    if for_recall and not cursor:
        page["starting"] = await _starting(gateway, caller, query)
    return json_response(page, 200, NO_STORE)


async def _starting(gateway: Gateway, caller: Principal, query: RelianceQuery) -> dict[str, Any]:
    key = participant_key(query.signer)
    signer = decode_participant((await gateway.pool.records([key]))[key])
    kid = next(each.kid.hex() for each in signer.keys if each.kid.hex().startswith(query.kid)) if query.kid else ""
    alike = {}
    for note in open_recalls(notes_of(signer.notes), signer.id):
        is_own = note.authority == caller.authority
        reviewed = await reviewed_list(gateway, caller, note.statement, note.sha256) if is_own else None
        if reviewed and (reviewed.kid, reviewed.from_ms, reviewed.until_ms) == (kid, query.from_ms, query.until_ms):
            alike[note.text] = note.statement.hex()
    keys = active_keys(signer, kid, int(gateway.access.now_s * 1000))
    possible = (await AllowedActions.of(gateway, caller)).possible("registry", signer)
    suspension = "impossible"
    # With their own key suspended, an officer could not sign the recall.
    if keys and signer.id != caller.id and any(each["kind"] == "registry.suspend" for each in possible):
        suspension = "advised" if OFFICER in signer.roles else "possible"
    return {"side": caller.authority, "kid": kid, "open_recalls": alike, "active_keys": keys, "suspension": suspension}


@router.get(
    "/v1/recalls/{id}",
    operation_id="getRecall",
    summary="How a recall stands, and what a step has to sign",
    description=(
        "For customs and auditors. A participant's recalls are among the notes of its record. With `step`, the answer "
        "has the notes and holds that are `due` for the crossings in `among`, or is `bad_request` if the caller may "
        "not take that step. The gateway itself signs and places nothing. The fields from `list` to `all_settled` "
        "need all crossings, so they are absent with `among`, with any step but `close`, and if `limit` makes "
        "several pages."
    ),
    response_model=RecallPage,
    responses=_PROBLEMS,
)
async def get_recall(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    recall_id: Annotated[
        str, Path(alias="id", pattern="^[0-9a-f]{64}$", description="Its statement's id.", examples=[EXAMPLE_ID])
    ],
    among: Annotated[
        str, Query(pattern="^[0-9A-Z,]*$", max_length=2000, description="Only these MRNs, separated by commas.")
    ] = "",
    cursor: Cursor = None,
    limit: Annotated[int | None, Query(ge=1, le=PAGE_CROSSINGS, description="Without it, one page has all.")] = None,
    step: Annotated[Step | None, Query(description="What the caller is about to do.")] = None,
    hold: Annotated[bool, Query(description="With `start` or `resume`: hold even the trucks that were freed.")] = False,
    leave_out: Annotated[int, Query(ge=0, description="With `close`: how many crossings may stay unreviewed.")] = 0,
    brief: Annotated[bool, Query(description="With `close`: stop at the first open crossing, and list none.")] = False,
) -> Response:
    if (cursor or limit) and (step or among):
        raise Problem("bad_cursor" if cursor else "bad_request", "a request with step or among has no pages")
    filters = "\n".join((gateway.config.origin, caller.id, recall_id))
    after = bytes.fromhex(position_of(cursor or None, filters, gateway.cursors))
    state = RecallState(gateway, caller, await find_recall(gateway.pool, bytes.fromhex(recall_id)))
    mrns = [mrn for mrn in dict.fromkeys(among.split(",")) if mrn]
    if step:
        page = await state.due(step, mrns, hold, leave_out, brief)
    elif cursor or limit:
        page, following = await state.read_page(after, limit or PAGE_CROSSINGS)
        page["next"] = None if following is None else encode_cursor(following.hex(), filters, gateway.cursors)
    else:
        page = await state.read(mrns if among else None)
    return json_response(page, 200, NO_STORE)


@router.get(
    "/v1/fleet/recalled",
    operation_id="listRecalledTrips",
    summary="Your trips that customs have recalled and not settled yet",
    description="It has trips of any age, newest first. It does not say whose statements were recalled, or why.",
    response_model=RecalledTripPage,
    responses=_PROBLEMS,
)
async def list_recalled_trips(
    gateway: GatewayDep, caller: AnyParticipant, cursor: Cursor = None, limit: Limit = None
) -> Response:
    filters = "\n".join((gateway.config.origin, caller.id, RECALLED))
    after = position_of(cursor, filters, gateway.cursors)
    query = list_query(RECALLED, viewer=await viewers_of(gateway, caller))
    page = await listed_records(gateway, *query, after, page_size(gateway, limit), newest_first=True)
    visible = found_by_key(await visible_to(gateway, caller, page.found))
    rows = gateway.unreadable.map(visible, lambda found: crossing_row(found[1]))
    return list_response("trips", list(rows.values()), page.next, filters, gateway.cursors)
