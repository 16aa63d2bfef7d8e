"""Lists what relied on a signer, the crossings of a recall, and a firm's recalled trips."""

from __future__ import annotations

from typing import Annotated, Any

from fastapi import APIRouter, Path, Query
from fastapi.responses import Response

from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_ID
from comity._api.gateway.models.recalls import RecalledTripPage, RecallPage, ReliancePage
from comity._api.gateway.records.lists import listed_records, viewers_of
from comity._api.gateway.records.periods import PeriodOrDaysDep
from comity._api.gateway.records.reliance import RelianceQuery, reliance_page
from comity._api.gateway.records.summaries import found_by_key, visible_to
from comity._api.gateway.routes.callers import AnyParticipant, CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
)
from comity._api.gateway.routes.paging import Limit, encode_cursor, list_response, page_size, position_of
from comity._api.gateway.upstream.set_aside import may_lack_records
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.recall_notes import RECALL, informed_sides, open_recalls, opens_recall
from comity._contracts.queries.lists import RECALLED, list_query
from comity._contracts.queries.reliance import crossing_row, recalled_row
from comity._contracts.registry.record import decode_participant, participant_key
from comity._ledger.statement import parse_statement

router = APIRouter(tags=["records"])

PAGE_CROSSINGS = 200
Cursor = Annotated[str | None, Query(max_length=2048, description="`next` of the previous page.")]
_PROBLEMS = problems(
    "bad_request", "bad_cursor", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete"
)
_PAGE: dict[str, Any] = {"crossings": [], "incomplete": False, "next": "M6hTTl1L5hplc2NvcnQv"}
_RECALL = {
    "id": EXAMPLE_ID,
    "signer": "kz/terminal/scale-1",
    "by": "kz-kgd/officer",
    "authority": "kz-kgd",
    "reason": "It read 2 % low",
    "list_sha256": EXAMPLE_ID,
    "open": True,
    "note_pending": True,
    "informed": ["kz-kgd"],
}


def _page(gateway: Gateway, rows: list[dict[str, Any]], following: bytes | None, filters: str) -> dict[str, Any]:
    cursor = None if following is None else encode_cursor(following.hex(), filters, gateway.cursors)
    return {"crossings": rows, "incomplete": may_lack_records(), "next": cursor}


@router.get(
    "/v1/reliance",
    operation_id="listReliance",
    summary="The crossings that relied on what a participant signed in a period",
    description=(
        "For customs and auditors. A page follows a part of the signer's statements, so it may be empty although more "
        "follow, and a crossing may be on several pages. Join its `grounds`. The other side saw the same only if each "
        "of its rows says so."
    ),
    response_model=ReliancePage,
    responses={200: example(_PAGE), **_PROBLEMS},
)
async def list_reliance(
    gateway: GatewayDep,
    caller: CustomsOrAuditor,
    period: PeriodOrDaysDep,
    signer: Annotated[str, Query(min_length=1, max_length=64, description="The participant's id.")],
    kid: Annotated[str, Query(max_length=64, description="Only the key whose hexadecimal id begins like this.")] = "",
    cursor: Cursor = None,
) -> Response:
    query = RelianceQuery(signer, kid.lower(), *period)
    filters = "\n".join((gateway.config.origin, caller.id, repr(query)))
    after = bytes.fromhex(position_of(cursor, filters, gateway.cursors))
    rows, following = await reliance_page(gateway.pool, query, after, gateway.unreadable.skipping)
    return json_response(_page(gateway, rows, following, filters), 200, NO_STORE)


async def describe_recall(gateway: Gateway, recall: bytes) -> dict[str, Any]:
    found = await gateway.pool.statement(recall)
    statement = parse_statement(found.statement) if found.found else None
    if statement is None or not opens_recall(statement.kind, statement.sub, statement.payload):
        raise Problem("not_found", "there is no recall with this id")
    stored = await gateway.pool.records({participant_key(statement.sub), participant_key(statement.iss)})
    notes = notes_of(decode_participant(stored[participant_key(statement.sub)]).notes)
    payload: Any = statement.payload
    return {
        "id": recall.hex(),
        "signer": statement.sub,
        "by": statement.iss,
        "authority": decode_participant(stored[participant_key(statement.iss)]).authority,
        "reason": payload.get("note", ""),
        "list_sha256": payload["sha256"].hex(),
        "open": any(note.statement == recall for note in open_recalls(notes, statement.sub)),
        "note_pending": any(note.statement == recall and note.status == "pending" for note in notes),
        "informed": sorted(informed_sides(notes, recall, statement.sub)),
    }


@router.get(
    "/v1/recalls/{id}",
    operation_id="getRecall",
    summary="A recall, its open crossings, and who settled the others",
    description="For customs and auditors. A participant's recalls are among the notes of its record.",
    response_model=RecallPage,
    responses={200: example({**_RECALL, **_PAGE}), **_PROBLEMS},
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
) -> Response:
    recall = bytes.fromhex(recall_id)
    described = await describe_recall(gateway, recall)
    filters = "\n".join((gateway.config.origin, caller.id, recall_id))
    following = None
    if among:
        keys = [movement_key(mrn) for mrn in among.split(",") if mrn]
    else:
        after = bytes.fromhex(position_of(cursor, filters, gateway.cursors))
        reply = await gateway.pool.find(RECALL, recall_id, after, PAGE_CROSSINGS)
        keys = [match.key for match in reply.found]
        following = reply.found[-1].position if reply.more else None
    stored = await gateway.pool.records(keys) if keys else {}
    rows = gateway.unreadable.map(
        stored, lambda raw: recalled_row(decode_movement(raw), recall, described["authority"], described["signer"])
    )
    page = _page(gateway, [row for row in rows.values() if row], following, filters)
    return json_response(described | page, 200, NO_STORE)


@router.get(
    "/v1/fleet/recalled",
    operation_id="listRecalledTrips",
    summary="Your trips that customs have recalled and not settled yet",
    description="It has trips of any age, newest first. It does not say whose statements were recalled, or why.",
    response_model=RecalledTripPage,
    responses={200: example({"trips": [], "next": "M6hTTl1L5hplc2NvcnQv"}), **_PROBLEMS},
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
