"""Lists, counts and the complete view of a record over HTTP, for every contract that declares a listing."""

import asyncio
from collections import Counter
from functools import partial
from typing import Annotated, Any

from fastapi import APIRouter, Path, Query
from fastapi.responses import Response

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.counts import COUNT_LIMIT
from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import RecordPage, RecordView, StateCounts, WorkCounts
from comity._api.gateway.records.lists import BATCH_MAX_RECORDS, listed_records, viewers_of
from comity._api.gateway.records.orphaned_crossings import orphaned_crossings
from comity._api.gateway.records.scales import scales_behind_stop
from comity._api.gateway.records.summaries import Found, describe, found_by_key, scales_to_check, visible_to
from comity._api.gateway.records.trip_requests import meant_subject
from comity._api.gateway.records.trips import count_at_post
from comity._api.gateway.routes.callers import AnyParticipant
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    json_response,
    problems,
    validate_identifier,
)
from comity._api.gateway.routes.paging import Limit, list_response, page_size, position_of
from comity._api.gateway.routes.records.blocked_steps import add_obstacles
from comity._api.gateway.routes.records.unplanned_requests import add_why_not_planned
from comity._api.gateway.routes.records.work import AllowedActions, ContractInPath, Cursor, queue_query
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.gateway.routes.reports.filters import PostDep
from comity._api.gateway.routes.spelling import require_one_of
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import contract_of, read_record
from comity._contracts.escort.rules.queries import expected_gross_g
from comity._contracts.kernel.machine import ROLES, Contract, kind_parts
from comity._contracts.official_documents.kinds import document_kinds
from comity._contracts.queries import lists
from comity._contracts.queries.figures.posts import AT_POSTS, concerns_post
from comity._contracts.queries.names import states_of
from comity._contracts.queries.work import LISTINGS
from comity._contracts.reference.json_schema import history_item, payload_schemas
from comity._ledger.statement import parse_statement

HISTORY_PAGE_ENTRIES = 200

router = APIRouter(tags=["contracts"])

_SCHEMAS = payload_schemas()
_PROBLEMS = problems("bad_request", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete")


def _listed_contract(name: str) -> Contract:
    contract = contract_of(name)
    if contract is None or name not in LISTINGS:
        raise Problem("not_found")
    return contract


def _list_query(
    contract: str, viewers: tuple[str, ...], states: tuple[str, ...], categories: tuple[str, ...] = ()
) -> lists.ListQuery:
    """Return the list and facets that include these records. A list with other facets may include further ones."""
    if contract == "escort":
        facet = states if viewers == (lists.ALL,) else tuple(map(lists.phase_of, states))
        return lists.list_query(lists.MOVEMENTS, viewer=viewers, state=facet)
    if contract == "declaration":
        return lists.list_query(lists.DECLARATIONS, viewer=viewers, status=states)
    if contract == "registry":
        return lists.list_query(lists.PARTICIPANTS, viewer=viewers, role=categories)
    return lists.list_query(lists.RECORDS, viewer=viewers, contract=contract, category=categories, state=states)


@router.get(
    "/v1/records/{contract}",
    operation_id="listRecords",
    summary="The records of any contract",
    description=(
        "Only those that the caller may see. The most recently changed come first; movements and participants are "
        "sorted by id, descending. A page may be short or empty although more follow, so continue until `next` is "
        "null."
    ),
    response_model=RecordPage,
    responses={
        **_PROBLEMS,
        **problems("bad_cursor"),
    },
)
async def list_records(
    contract: ContractInPath,
    gateway: GatewayDep,
    caller: AnyParticipant,
    state: Annotated[str, Query(max_length=32, description="Only in this state.")] = "",
    category: Annotated[str, Query(max_length=64, description="Only of this category: a kind of document.")] = "",
    cursor: Cursor = None,
    limit: Limit = None,
    post: PostDep = "",
) -> Response:
    _listed_contract(contract)
    require_one_of("state", state, states_of(contract))
    if contract == "registry":
        require_one_of("category", category, ROLES)
    elif contract == "document" and category:
        require_one_of("category", category, await evaluate(gateway, lambda working, _: document_kinds(working)))
    filters = "\n".join((gateway.config.origin, caller.id, lists.RECORDS, contract, state, category))
    filters += post and f"\n{post}"
    after = position_of(cursor, filters, gateway.cursors)
    viewers = await viewers_of(gateway, caller)
    query = _list_query(contract, viewers, (state,) if state else (), (category,) if category else ())
    if post and query.name == lists.DECLARATIONS and caller.sees_all:
        query = lists.declarations_at_post(post, status=state or None)

    def wanted(record: Any) -> bool:
        summary = LISTINGS[contract].summary(record)
        return state in ("", summary.state) and category in ("", summary.category) and concerns_post(record, post)

    page = await listed_records(gateway, *query, after, page_size(gateway, limit), wanted, newest_first=True)
    visible = found_by_key(await visible_to(gateway, caller, page.found))
    described = list((await gateway.unreadable.map_batch(visible, partial(describe, gateway, caller))).values())
    await add_why_not_planned(gateway, caller, described)
    return list_response("records", described, page.next, filters, gateway.cursors)


@router.get(
    "/v1/counts",
    operation_id="countWork",
    summary="How many records wait for the caller, by contract",
    description=f"The length of `/v1/work` for each contract. Counting stops at {COUNT_LIMIT}.",
    response_model=WorkCounts,
    responses=_PROBLEMS,
)
async def count_work(gateway: GatewayDep, caller: AnyParticipant, post: PostDep = "") -> Response:
    queries = (
        count_at_post(gateway, *queue_query(caller, name, post), post if name in AT_POSTS else "", COUNT_LIMIT)
        for name in LISTINGS
    )
    counts = dict(zip(LISTINGS, await asyncio.gather(*queries), strict=True))
    counts["escort"] += len(await orphaned_crossings(gateway, caller, post))
    counts["registry"] += len(await scales_to_check(gateway, caller))
    return json_response({"work": counts, "counted_to": COUNT_LIMIT}, 200, NO_STORE)


@router.get(
    "/v1/counts/{contract}",
    operation_id="countRecords",
    summary="How many records of a contract the caller may see, by state",
    description=(
        "Counting stops at the number that the answer gives in `counted_to`, so a count of that size means at least "
        "so many. A firm that asks about movements gets the states of only those that have not ended. The records of "
        "participants cannot be counted here."
    ),
    response_model=StateCounts,
    responses=_PROBLEMS,
)
async def count_records(contract: ContractInPath, gateway: GatewayDep, caller: AnyParticipant) -> Response:
    _listed_contract(contract)
    if contract == "registry":
        raise Problem("not_found")
    states, viewers = list(states_of(contract)), await viewers_of(gateway, caller)
    if contract == "escort" and not caller.sees_all:
        # A party's movements are not listed by state, so read them.
        query = lists.list_query(lists.MOVEMENTS, viewer=viewers, state=lists.OPEN)
        page = await listed_records(gateway, *query, "", BATCH_MAX_RECORDS)
        found = Counter(movement.state for _, movement, _ in await visible_to(gateway, caller, page.found))
        counts = {state: found[state] for state in states if lists.phase_of(state) == lists.OPEN}
        return json_response({"states": counts, "counted_to": BATCH_MAX_RECORDS}, 200, NO_STORE)
    queries = (gateway.pool.listed(*_list_query(contract, viewers, (each,)), count_to=COUNT_LIMIT) for each in states)
    counts = {state: reply.count for state, reply in zip(states, await asyncio.gather(*queries), strict=True)}
    return json_response({"states": counts, "counted_to": COUNT_LIMIT}, 200, NO_STORE)


@router.get(
    "/v1/view/{contract}/{subject:path}",
    operation_id="viewRecord",
    summary="Everything that a screen needs about a record of any contract",
    description=(
        "Its fields and state, who must act next, its final statements (oldest first), and what the caller may sign "
        "now, each with the JSON Schema of its payload. For those who may see the record."
    ),
    response_model=RecordView,
    responses=problems("bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable"),
)
async def view_record(
    contract: ContractInPath,
    subject: Annotated[str, Path(description="What its statements are about.", examples=[EXAMPLE_MRN])],
    gateway: GatewayDep,
    caller: AnyParticipant,
    history_from: Annotated[int, Query(ge=0, le=2**53, description="`history_next` of the previous answer.")] = 0,
) -> Response:
    declared = _listed_contract(contract)
    subject = await meant_subject(gateway, caller, contract, subject)
    validate_identifier(declared.subject.parse, subject)
    if not await gateway.access.may_see_record(caller, contract, subject):
        raise Problem("not_found")
    key = declared.record.key(subject)
    reply = await gateway.pool.records_reply([key])
    if not reply.records:
        raise Problem("not_found")
    record_type, record = read_record(contract, reply.records[0].value)
    found: Found = (key, record, record_type.view(record))
    (described,) = await describe(gateway, caller, [found])
    await add_why_not_planned(gateway, caller, [described])
    await add_obstacles(gateway, caller, [described], [found])
    if contract == "escort" and caller.sees_all:
        time_ms = int(gateway.access.now_s * 1000)
        described["expected_gross_g"] = await evaluate(
            gateway, lambda working, parameters: expected_gross_g(working, parameters, time_ms, record)
        )
        described["listed_scales"] = await scales_behind_stop(gateway, record)
    possible = (await AllowedActions.of(gateway, caller)).possible(contract, record)
    document = {
        **described,
        "size": reply.size,
        "contract_title": declared.title,
        "state_meaning": states_of(contract).get(described["summary"]["state"]),
        **await _history(gateway, caller, contract, subject, history_from),
        "possible": [{**each, "json_schema": _SCHEMAS[each["schema"].rpartition("/")[2]]} for each in possible],
    }
    return json_response(document, 200, NO_STORE)


async def _history(gateway: Gateway, caller: Principal, contract: str, subject: str, first: int) -> dict[str, Any]:
    """Return a page of a record's final statements, and the log index at which the next page starts."""
    reply = await gateway.pool.entries(first, HISTORY_PAGE_ENTRIES, subject)
    history = []
    for entry in reply.entries:
        statement = parse_statement(entry.raw)
        if kind_parts(statement.kind)[0] != contract:  # records of two contracts may have the same subject
            continue
        if await gateway.access.may_read(caller, statement, entry.index):
            history.append(history_item(entry.index, statement, entry.block_time_ms))
    # A validator also ends a page early when it is large. It then names the index of the entry that did not fit.
    more = bool(reply.entries) and bool((await gateway.pool.entries(reply.next, 1, subject)).entries)
    return {"history": history, "history_next": reply.next if more else None}
