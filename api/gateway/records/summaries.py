"""Describes records of any contract for lists: summary, tasks and priority, and whether the caller may see them."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict
from functools import partial
from typing import Any

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.records.lookup import RecordSource, viewers_by_key
from comity._api.gateway.records.recalls import with_progress
from comity._api.gateway.records.scales import listed_scales, scale_task
from comity._api.gateway.records.trip_requests import hide_reference
from comity._contracts.catalogue import read_record
from comity._contracts.kernel.listing import Summary
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.work import LISTINGS, Work, work_of
from comity._contracts.registry.record import participant_key

# A record as lists return it: key, decoded record and view.
Found = tuple[str, Any, dict[str, Any]]


class _NotFetched(Exception):
    """A function read a state key that has not been fetched from the validators yet."""


class _FetchedState:
    def __init__(self) -> None:
        self.values: dict[str, bytes | None] = {}

    def get(self, key: str) -> bytes | None:
        if key not in self.values:
            raise _NotFetched(key)
        return self.values[key]


async def evaluate_on_state[T](
    source: RecordSource,
    functions: Sequence[Callable[[WorkingSet], T]],
    known: Mapping[str, bytes | None] | None = None,
) -> list[T]:
    """Evaluate functions that read the state. Each round fetches, in one query, the keys at which they stopped."""
    state = _FetchedState()
    state.values |= known or {}
    results: dict[int, T] = {}
    while True:
        missing: set[str] = set()
        working = WorkingSet(state)
        for number, function in enumerate(functions):
            if number not in results:
                try:
                    results[number] = function(working)
                except _NotFetched as error:
                    missing.add(error.args[0])
        if not missing:
            return [results[number] for number in range(len(functions))]
        state.values |= dict.fromkeys(missing)
        state.values |= await source.records(sorted(missing))


def found_by_key(found: Sequence[Found]) -> dict[str, Found]:
    return {each[0]: each for each in found}


async def visible_to(gateway: Gateway, caller: Principal, found: Sequence[Found]) -> list[Found]:
    """Return those of the records that the caller may see."""
    if caller.sees_all:
        return list(found)

    async def are_visible(batch: list[Found]) -> list[bool]:
        viewers = await viewers_by_key(gateway.access, {key: record for key, record, _ in batch})
        return [viewers[key].include(caller) for key, _, _ in batch]

    is_visible = await gateway.unreadable.map_batch(found_by_key(found), are_visible)
    return [each for each in found if is_visible.get(each[0])]


async def describe(
    gateway: Gateway, caller: Principal, found: Sequence[Found], known: Mapping[str, bytes | None] | None = None
) -> list[dict[str, Any]]:
    """Return the JSON description of each record. `known` is state that need not be fetched."""

    def work(key: str, record: Any) -> Callable[[WorkingSet], Work]:
        return lambda working: work_of(key.partition("/")[0], record, working)

    works = await evaluate_on_state(gateway.pool, [work(key, record) for key, record, _ in found], known)
    for number, (_, record, _) in enumerate(found):
        # A scale that is also outvoted has this task already.
        if caller.sees_all and not works[number].tasks and (task := await scale_task(gateway, record)):
            works[number] = Work((task,), "")
        if caller.sees_all:
            tasks = [await with_progress(gateway, caller, task, record) for task in works[number].tasks]
            works[number] = Work(tuple(tasks), works[number].priority)
    return [list_row(each, work, caller) for each, work in zip(found, works, strict=True)]


async def scales_to_check(gateway: Gateway, caller: Principal) -> list[Found]:
    """Return the lanes that are in the caller's queue only for a listed scale. The validators' work list lacks them."""
    lanes = await listed_scales(gateway) if OFFICER in caller.roles else {}
    raws = await gateway.pool.records([participant_key(lane) for lane in lanes]) if lanes else {}
    found: list[Found] = []
    for key, raw in sorted(raws.items()):
        with gateway.unreadable.skipping(key):
            record_type, record = read_record("registry", raw)
            task = await scale_task(gateway, record)
            if task is not None and task.by == caller.authority:
                (work,) = await evaluate_on_state(gateway.pool, [partial(work_of, "registry", record)])
                if not work.tasks:
                    found.append((key, record, record_type.view(record)))
    return found


def bare_row(found: Found) -> dict[str, Any]:
    """Return the queue's row of a record whose tasks cannot be worked out. It is urgent, because they may be."""
    key, _, view = found
    contract, _, subject = key.partition("/")
    return {
        "key": key,
        "contract": contract,
        "subject": subject,
        "since_ms": view.get("since_ms") or 0,
        "summary": asdict(Summary(view.get("state") or view.get("status") or "", view.get("since_ms") or 0)),
        "tasks": [],
        "urgent": True,
        "priority": None,
        "record": view,
        "possible": [],
        "set_aside_in": ["page"],
    }


def list_row(found: Found, work: Work, caller: Principal) -> dict[str, Any]:
    key, record, view = found
    contract, _, subject = key.partition("/")
    summary = LISTINGS[contract].summary(record)
    tasks = []
    for task in work.tasks:
        mine = task.by in (caller.authority, caller.id) and not caller.roles.isdisjoint(task.roles)
        # A reason can name a record of another contract, which a party to this record may not be allowed to see.
        withheld = () if mine or caller.sees_all else ("reason", "code", "about", "detail")
        tasks.append({**asdict(task), **dict.fromkeys(withheld, ""), "mine": mine})
    return {
        "key": key,
        "contract": contract,
        "subject": subject,
        "since_ms": summary.since_ms,
        "summary": asdict(summary),
        "tasks": tasks,
        "urgent": work.urgent,
        "priority": work.priority or None,
        "record": hide_reference(caller, view) if contract == "escort" else view,
    }
