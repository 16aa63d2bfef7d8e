"""Work lists over HTTP: declarations, records that need the caller's action, and statements that the caller may sign
now.

A statement that is listed as possible can still be rejected because of its content.
"""

import asyncio
import time
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from functools import partial
from typing import Annotated, Any, Literal

from fastapi import APIRouter, Header, Path, Query
from fastapi.responses import Response

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.counts import CACHE_TTL_S, COUNT_LIMIT
from comity._api.gateway.models.examples import EXAMPLE_MRN
from comity._api.gateway.models.records import (
    BeginningsDocument,
    CountsDocument,
    DeclarationPage,
    PossibleDocument,
    WorkPage,
)
from comity._api.gateway.records.lists import ListedRecords, listed_records, viewers_of
from comity._api.gateway.records.orphaned_crossings import orphan_task, orphaned_crossings
from comity._api.gateway.records.summaries import Found, bare_row, describe, found_by_key, scales_to_check, visible_to
from comity._api.gateway.records.totals import onward_loads_of
from comity._api.gateway.records.trip_requests import meant_subject
from comity._api.gateway.records.trips import count_at_post, last_movement_ms
from comity._api.gateway.routes.callers import AnyParticipant, CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    json_response,
    problems,
)
from comity._api.gateway.routes.log.log import lists_tag
from comity._api.gateway.routes.paging import Limit, list_response, page_size, page_tag, position_of
from comity._api.gateway.routes.records.blocked_steps import add_obstacles
from comity._api.gateway.routes.records.contracts import MAX_CONTRACT_CHARS
from comity._api.gateway.routes.records.own_work import rows_needing
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.gateway.routes.reports.filters import FIGURE_REQUEST, FlowDep, PostDep
from comity._api.gateway.routes.spelling import require_one_of
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import CONTRACT_NAMES, contract_of, read_record
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import load_movement
from comity._contracts.escort_views.objections import review_objections
from comity._contracts.execute import contract_key
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER, Contract
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.recall_notes import recalls_in
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.allowed_actions import AllowedAction, allowed_actions, schema_name
from comity._contracts.queries.figures.posts import concerns_post
from comity._contracts.queries.figures.trade import BILATERAL, NOTHING_ONWARD, trade_share
from comity._contracts.queries.lists import (
    ALL,
    DECLARATIONS,
    MOVEMENTS,
    WORK,
    ListQuery,
    declarations_at_post,
    list_query,
    trade_query,
    work_query,
)
from comity._contracts.queries.trade import MAX_MONTHS, MONTH, months_between
from comity._contracts.queries.work import LISTINGS
from comity._contracts.verdict.objections import handover_ms
from comity._ledger.cbor import decode

Status = Literal[
    "lodged",
    "registered",
    "accepted",
    "under_control",
    "released",
    "cleared",
    "rejected",
    "refused",
    "invalidated",
]
_Amount = Literal["declared_g", "recognised_g", "undecided_g", "contested_g", "compared_g", "imported_g"]
RecognitionState = Literal["none", "recognised", "refused", "suspended", "withdrawn"]

router = APIRouter(tags=["records"])

# It sorts after every position in the validators' work list, which begins with a small rank.
_AFTER_WORK_LIST = "\xfe"

_MOVEMENT = {"mrn": EXAMPLE_MRN, "state": "held", "pending": [{"event": "resume or abort", "by": "kz-kgd"}]}
_TASK = asdict(Task.of(["resume", "abort"], "kz-kgd", (OFFICER,)))
DESCRIBED = {
    "key": f"escort/{EXAMPLE_MRN}",
    "contract": "escort",
    "subject": EXAMPLE_MRN,
    "since_ms": 1_795_312_800_123,
    "summary": {
        "state": "held",
        "since_ms": 1_795_312_800_123,
        "began_ms": 1_795_312_000_000,
        "title": "",
        "category": "",
        "vehicle": "fleet/BKT-0001",
    },
    "tasks": [{**_TASK, "mine": True}],
    "urgent": False,
    "priority": "trusted trader",
    "record": _MOVEMENT,
}
_LISTED = problems(
    "bad_request", "bad_identifier", "bad_cursor", *AUTHENTICATION, "validators_unreachable", "index_incomplete"
)
ContractInPath = Annotated[
    str, Path(max_length=MAX_CONTRACT_CHARS, description=f"One of {', '.join(CONTRACT_NAMES)}.", examples=["escort"])
]
Cursor = Annotated[str | None, Query(max_length=512, description="`next` of the previous page.")]


@router.get(
    "/v1/declarations",
    operation_id="listDeclarations",
    summary="Declarations, by status, recognition and side",
    description=(
        "Customs and auditors get all; a declarant and a carrier get their own. Those that have not changed for the "
        "longest time come first: they may wait for a decision. The filter `post` leaves out declarations whose goods "
        "go only through other posts. With `month`, you get instead the declarations behind that month's trade "
        "statistics."
    ),
    response_model=DeclarationPage,
    responses=_LISTED,
)
async def list_declarations(
    gateway: GatewayDep,
    caller: AnyParticipant,
    status: Annotated[Status | None, Query(description="Only of this status.")] = None,
    recognition: Annotated[
        RecognitionState | None, Query(description="Only with this state of the partner's recognition.")
    ] = None,
    home: Annotated[str, Query(max_length=64, description="Only those that this authority received.")] = "",
    partner: Annotated[str, Query(max_length=64, description="Only those that this authority is to recognise.")] = "",
    month: Annotated[
        str | None,
        Query(
            pattern=MONTH,
            description="For customs and auditors: only those that `/v1/statistics/trade` counts in this month. Cannot "
            "be combined with `status` or `recognition`; `transit` needs it.",
        ),
    ] = None,
    heading: Annotated[str, Query(max_length=8, description="With `month`: only what counts under this heading.")] = "",
    recognised: Annotated[
        bool | None, Query(description="With `month`: only those that the partner recognises as they are, or does not.")
    ] = None,
    order: Annotated[
        Literal["oldest", "newest"], Query(description="By the last decision on it; with `month`, by lodging.")
    ] = "oldest",
    cursor: Cursor = None,
    limit: Limit = None,
    declarant: Annotated[str, Query(max_length=64, description="Only those that this participant lodged.")] = "",
    post: PostDep = "",
    flow: FlowDep = BILATERAL,
    to: Annotated[
        str | None, Query(pattern=MONTH, description=f"With `month`: the last of at most {MAX_MONTHS} months.")
    ] = None,
    amount: Annotated[
        _Amount | None,
        Query(description="With `month`: only those that add to this figure of the mirror, each with its `share_g`."),
    ] = None,
) -> Response:
    limit = page_size(gateway, limit)
    # Until a validator has answered, the gateway does not know the authorities.
    if (network := gateway.pool.best_status()) is not None:
        authorities = [each.name for each in network.authorities]
        require_one_of("home", home, authorities)
        require_one_of("partner", partner, authorities)
    sides = {"home": home or None, "partner": partner or None}
    if month is not None:
        if status or recognition or not caller.sees_all:
            raise Problem(
                "bad_request", "month: only for customs and auditors, and not together with status or recognition"
            )
        query = trade_query(
            post=post,
            flow=flow,
            month=_months(month, to or month),
            heading=heading or None,
            recognised=recognised,
            with_imports=amount is not None,
            **sides,
        )
    elif heading or recognised is not None:
        raise Problem("bad_request", "heading and recognised: allowed only together with month")
    elif to or amount or flow != BILATERAL:
        raise Problem("bad_request", "to, amount and transit: allowed only together with month")
    elif post:
        if not caller.sees_all:
            raise Problem("bad_request", "post: only for customs and auditors")
        query = declarations_at_post(post, status=status, recognition=recognition, **sides)
    else:
        viewers = (declarant,) if declarant and caller.sees_all else await viewers_of(gateway, caller)
        query = list_query(DECLARATIONS, viewer=viewers, status=status, recognition=recognition, **sides)
    filters = "\n".join((gateway.config.origin, caller.id, query.name, order, declarant, *map(str, query.facets)))
    filters += amount or ""
    after = position_of(cursor, filters, gateway.cursors)

    def wanted(record: Any) -> bool:
        if declarant not in ("", record.declarant):
            return False
        # A heading without a stated mass still counts among the declarations.
        is_counted = amount == "declared_g" and trade_share(record, "declarations", heading) > 0
        return amount is None or is_counted or trade_share(record, amount, heading) > 0

    page = await listed_records(gateway, *query, after, limit, wanted, newest_first=order == "newest")

    async def with_share(record: Any, view: dict[str, Any]) -> dict[str, Any]:
        if amount is None:
            return view
        onward = await onward_loads_of(gateway, record.ucr) if record.exits else NOTHING_ONWARD
        return view | {"share_g": trade_share(record, amount, heading, flow, onward)}

    async def with_shares(batch: list[Found]) -> list[dict[str, Any]]:
        return [await with_share(record, view) for _, record, view in batch]

    views = list((await gateway.unreadable.map_batch(found_by_key(page.found), with_shares)).values())
    return list_response("declarations", views, page.next, filters, gateway.cursors)


def _months(first: str, last: str) -> tuple[str, ...]:
    count = months_between(first, last)
    if not 1 <= count <= MAX_MONTHS:
        raise Problem("bad_request", f"months: expected 1 to {MAX_MONTHS}, got {count}")
    start = 12 * int(first[:4]) + int(first[5:]) - 1
    return tuple(f"{each // 12}-{each % 12 + 1:02}" for each in range(start, start + count))


@router.get(
    "/v1/work",
    operation_id="getWork",
    summary="What the caller must decide or do, in the order to serve it",
    description=(
        "The records for which the caller must take the next step, by its authority and roles. An officer "
        "gets trucks and documents that wait; a terminal gets what it must weigh or read. `possible` lists "
        "what the caller may sign about each record now. Urgent records come first, then those with "
        "`priority`, such as a trusted trader's, then those that have waited longest. `post` leaves out the trucks, "
        "requests and declarations of other posts. To poll, send the last `ETag` as `If-None-Match`: an unchanged "
        "page is answered with 304."
    ),
    response_model=WorkPage,
    responses=_LISTED,
)
async def get_work(
    gateway: GatewayDep,
    caller: AnyParticipant,
    contract: Annotated[
        str | None, Query(max_length=MAX_CONTRACT_CHARS, description="Only records of this contract.")
    ] = None,
    cursor: Cursor = None,
    limit: Limit = None,
    post: PostDep = "",
    needs_me: Annotated[
        bool, Query(description="For officers: leave out what a machine or a colleague is about to do.")
    ] = False,
    if_none_match: Annotated[str, Header(include_in_schema=False)] = "",
) -> Response:
    limit = page_size(gateway, limit)
    require_one_of("contract", contract or "", LISTINGS)
    filters = "\n".join((gateway.config.origin, caller.id, WORK, "ranked", f"{contract}{post}", *sorted(caller.roles)))
    after = position_of(cursor, filters, gateway.cursors)
    work, following = await work_page(gateway, caller, contract, post, after, limit, needs_me=needs_me)
    tag = page_tag(work, following, filters, gateway.cursors)
    if lists_tag(if_none_match, tag):
        response = Response(status_code=304, headers=NO_STORE)
    else:
        response = list_response("work", work, following, filters, gateway.cursors)
    response.headers["ETag"] = f"W/{tag}"  # weak, because the same position is encrypted differently each time
    return response


async def work_page(
    gateway: Gateway, caller: Principal, contract: str | None, post: str, after: str, limit: int, *, needs_me: bool
) -> tuple[list[dict[str, Any]], str | None]:
    """Return a page of the caller's queue, and the position of the next page if there is one."""
    page, actions = await asyncio.gather(
        listed_records(gateway, *queue_query(caller, contract, post), after, limit, partial(concerns_post, post=post)),
        AllowedActions.of(gateway, caller),
    )
    orphans: list[Found] = []
    if page.next is None and contract in (None, "", "escort"):
        orphans = await orphaned_crossings(gateway, caller, post)
        page = _continued(page, orphans, after, limit)
    if page.next is None and contract in (None, "", "registry"):
        page = _continued(page, await scales_to_check(gateway, caller), after, limit)
    found = await visible_to(gateway, caller, page.found)
    work = await _queue_rows(gateway, caller, actions, found, page.dependencies)
    orphaned = found_by_key(orphans)
    for item in work:
        if item["key"] in orphaned:
            item["tasks"].append({**asdict(orphan_task(caller.authority)), "mine": True})
        if OFFICER in caller.roles and item["key"] in page.set_aside:
            item["set_aside_in"] = [*page.set_aside[item["key"]], *item.get("set_aside_in", ())]
    if needs_me:
        work = await rows_needing(gateway, caller, work, found)
    return work, page.next


async def _queue_rows(
    gateway: Gateway,
    caller: Principal,
    actions: AllowedActions,
    found: Sequence[Found],
    known: Mapping[str, bytes | None],
) -> list[dict[str, Any]]:
    """Return the row of each record. One that cannot be described gets a bare row, so that the queue still opens."""

    async def rows_of(batch: list[Found]) -> list[dict[str, Any]]:
        rows = await describe(gateway, caller, batch, known)
        await add_obstacles(gateway, caller, rows, batch)
        for row, (_, record, _) in zip(rows, batch, strict=True):
            row["possible"] = actions.possible(row["contract"], record)
            if [each["events"][0] for each in row["tasks"] if each["mine"]] == ["clear"]:
                # The task arose with the last truck, which leaves no time in the declaration's own record.
                query = partial(last_movement_ms, gateway, row["subject"])
                row["since_ms"] = max(row["since_ms"], await gateway.reports.get(("ended", row["key"]), 30, query))
            if [each["events"][0] for each in row["tasks"] if each["mine"]] == ["free_trucks"]:
                doubted = partial(evaluate, gateway, partial(_doubted_since_ms, record))
                row["since_ms"] = await gateway.reports.get(("doubted", row["key"]), 30, doubted)
            if row["contract"] == "registry" and (recalls := recalls_in(notes_of(record.notes), record.id)):
                row["since_ms"] = recalls[-1].recorded_ms
            if {each["code"] for each in row["tasks"] if each["mine"]} == {"recall_adverse"}:
                # A note does not change the time of the record's state.
                notes = (note for note in timeline_of(record).notes if note.authority != caller.authority)
                row["since_ms"] = max(note.recorded_ms for note in notes if note.result == "findings")
        return rows

    described = await gateway.unreadable.map_batch(found_by_key(found), rows_of)
    return [described.get(each[0]) or bare_row(each) for each in found]


def _doubted_since_ms(export: Declaration, working: WorkingSet, _: object) -> int:
    """Return since when a truck of an export has been in doubt: both its handover and an objection were needed."""
    review = review_objections(export, working)
    waiting = filter(None, (load_movement(working, mrn) for mrn in review.waiting[:1]))
    objected = filter(None, (load_movement(working, each.mrn) for each in review.open if each.mrn))
    refusals_ms = [each.since_ms for each in export.all_imports if each.state == "cancelled"]
    objected_ms = max(refusals_ms or [each.since_ms for each in objected], default=0)
    return max([objected_ms, *(handover_ms(truck) or 0 for truck in waiting)])


def _continued(page: ListedRecords, further: Sequence[Found], after: str, limit: int) -> ListedRecords:
    """Continue the last page of the work list with records that it lacks. They must come in the order of their keys."""
    rest = [found for found in further if _AFTER_WORK_LIST + found[0] >= after]
    room = limit - len(page.found)
    following = _AFTER_WORK_LIST + rest[room][0] if len(rest) > room else None
    return ListedRecords([*page.found, *rest[:room]], following, page.dependencies, page.set_aside)


def queue_query(caller: Principal, contract: str | None, post: str) -> ListQuery:
    return work_query(by=(caller.authority, caller.id), roles=caller.roles, contract=contract, post=post)


@router.get(
    "/v1/possible/{contract}",
    operation_id="getBeginnings",
    summary="What the caller may begin: a movement, a declaration",
    description=(
        "The statements that create a new record: `escort.plan` for customs, `declaration.lodge` for a declarant."
    ),
    response_model=BeginningsDocument,
    responses=problems("bad_request", *AUTHENTICATION, "not_found", "validators_unreachable"),
)
async def get_creating_actions(contract: ContractInPath, gateway: GatewayDep, caller: AnyParticipant) -> Response:
    if contract_of(contract) is None:
        raise Problem("not_found")
    actions = await AllowedActions.of(gateway, caller)
    return json_response({"possible": actions.possible(contract, None)}, 200, NO_STORE)


@router.get(
    "/v1/possible/{contract}/{subject:path}",
    operation_id="getPossible",
    summary="A record, and what the caller may sign about it now",
    description=(
        "Use it to decide which actions to offer a user. The gateway checks the caller's role and side, the record's "
        "state, and the contract's conditions that depend only on the record. A statement that is marked `refused` "
        "would be rejected now. Any other can still be rejected because of what you put in it."
    ),
    response_model=PossibleDocument,
    responses=problems("bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable"),
)
async def get_possible(
    contract: ContractInPath,
    subject: Annotated[str, Path(description="What its statements are about.", examples=[EXAMPLE_MRN])],
    gateway: GatewayDep,
    caller: AnyParticipant,
) -> Response:
    declared = contract_of(contract)
    if declared is None:
        raise Problem("not_found")
    subject = await meant_subject(gateway, caller, contract, subject)
    try:
        declared.subject.parse(subject)
    except IdentifierError as error:
        raise Problem("bad_identifier", str(error)) from error
    if not await gateway.access.may_see_record(caller, contract, subject):
        raise Problem("not_found")
    key = declared.record.key(subject)
    reply = await gateway.pool.records_reply([key, f"registry/{caller.id}", *map(contract_key, CONTRACT_NAMES)])
    raws = {record.key: record.value for record in reply.records}
    if key not in raws:
        raise Problem("not_found")
    record_type, record = read_record(contract, raws[key])
    document = {
        "key": key,
        "size": reply.size,
        "record": record_type.view(record),
        "possible": AllowedActions(raws, caller).possible(contract, record),
    }
    return json_response(document, 200, NO_STORE)


@router.get(
    "/v1/statistics/now",
    operation_id="getCounts",
    summary="How many movements and declarations there are in each state",
    description=(
        "For customs of either authority and auditors. Counts unfinished movements by state, and declarations that "
        f"await the home authority's decision by status. Counting stops at {COUNT_LIMIT}. The counts are cached for "
        "two seconds. The filter `post` applies only to the movements, because a declaration that awaits a decision "
        "has no post yet."
    ),
    response_model=CountsDocument,
    responses=problems(
        "bad_request", "bad_identifier", *AUTHENTICATION, "not_found", "validators_unreachable", "index_incomplete"
    ),
    dependencies=[FIGURE_REQUEST],
)
async def get_counts(gateway: GatewayDep, caller: CustomsOrAuditor, post: PostDep = "") -> Response:
    counts = await gateway.counts.now()

    async def at_post() -> dict[str, int]:
        return {
            state: await count_at_post(gateway, *list_query(MOVEMENTS, viewer=ALL, state=state), post, COUNT_LIMIT)
            for state in counts["movements"]
        }

    movements = await gateway.reports.get(("now", post), CACHE_TTL_S, at_post) if post else counts["movements"]
    return json_response({**counts, "movements": movements}, 200, NO_STORE)


class AllowedActions:
    """Lists the statements that a caller may sign. `raws` has the contracts in force and the caller's own record."""

    def __init__(self, raws: Mapping[str, bytes], caller: Principal) -> None:
        self._issuer = read_record("registry", raws[f"registry/{caller.id}"])[1]
        self._versions: dict[str, int] = {}
        for name in CONTRACT_NAMES:
            row: Any = decode(raws[contract_key(name)]) if contract_key(name) in raws else None
            if row:
                self._versions[name] = row[0]

    @classmethod
    async def of(cls, gateway: Gateway, caller: Principal) -> AllowedActions:
        keys = [f"registry/{caller.id}", *map(contract_key, CONTRACT_NAMES)]
        return cls(await gateway.pool.records(keys), caller)

    def possible(self, name: str, record: Any) -> list[dict[str, Any]]:
        contract = contract_of(name, self._versions.get(name))
        if contract is None:
            return []
        actions = allowed_actions(contract, record, self._issuer, time.time_ns() // 1_000_000)
        return [_document(contract, each) for each in actions]


def _document(contract: Contract, each: AllowedAction) -> dict[str, Any]:
    steps, event = LISTINGS[contract.name].routine if contract.name in LISTINGS else (), each.kind.partition(".")[2]
    following = steps[steps.index(event) + 1 :] if event in steps else ()
    return {
        "kind": each.kind,
        "schema": f"/v1/schemas/{each.schema}",
        "to": list(each.to),
        "refused": None if each.refused is None else _refusal(each.refused),
        "superseded_by": [{"kind": form.kind, "payload": dict(form.values)} for form in each.superseded_by],
        "followed_by": [
            {"kind": f"{contract.name}.{step}", "schema": f"/v1/schemas/{schema_name(contract, step)}"}
            for step in following
        ],
    }


def _refusal(outcome: Outcome) -> dict[str, Any]:
    return {"outcome_code": int(outcome), "outcome": outcome.fact}
