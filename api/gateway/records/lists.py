"""Reads pages of the validators' record lists (`contracts.queries.lists`), filtered for the caller."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._contracts.catalogue import read_record
from comity._contracts.kernel.machine import DECLARANT, TERMINAL
from comity._contracts.queries.lists import ALL, WORK, all_terminals
from comity._contracts.registry.succession import MAX_SUCCESSIONS, successor_in_row, successor_key

# Problems that mean the validators give no lists: they are still building them, or that query fails.
NO_LISTS = ("index_incomplete", "validators_unreachable")
# The maximum number of records scanned for one page, however few of them match.
SCAN_MAX_RECORDS = 2_000
BATCH_MAX_RECORDS = 500
SUCCESSORS = successor_key("")
SUCCESSIONS_SCAN_LIMIT = 10_000


@dataclass(frozen=True, slots=True)
class ListedPage:
    """A page of record views, and the position after which the next page starts (None on the last page)."""

    views: list[dict[str, Any]]
    next: str | None


@dataclass(frozen=True, slots=True)
class ListedRecords:
    """A page of listed records, each as key, decoded record and view."""

    found: list[tuple[str, Any, dict[str, Any]]]
    next: str | None
    # For the work list: state that the records' tasks depend on, which saves the queries for it.
    dependencies: dict[str, bytes | None] = field(default_factory=dict)
    # For the work list: by key, the parts of the validator's indexes that lack a record.
    set_aside: dict[str, list[str]] = field(default_factory=dict)


async def viewers_of(gateway: Gateway, caller: Principal) -> tuple[str, ...]:
    """Return the viewer ids under which the caller's records are listed."""
    if caller.sees_all:
        return (ALL,)
    terminals = (all_terminals(caller.authority),) if TERMINAL in caller.roles else ()
    taken_over = await _predecessors(gateway, caller.id) if DECLARANT in caller.roles else ()
    return (caller.id, *terminals, *taken_over, *sorted(caller.groups))


async def _predecessors(gateway: Gateway, successor: str) -> tuple[str, ...]:
    """Return the companies that a declarant has succeeded. Their records are listed under their original ids."""
    rows: dict[str, str] = {}
    after, more = "", True
    while more and len(rows) < SUCCESSIONS_SCAN_LIMIT:
        page = await gateway.pool.list_records(SUCCESSORS, after, BATCH_MAX_RECORDS)
        rows |= {each.key.removeprefix(SUCCESSORS): successor_in_row(each.value) for each in page.records}
        more = page.more and bool(page.records)
        after = page.records[-1].key if page.records else after
    found = [successor]
    for _ in range(MAX_SUCCESSIONS):
        found += [each for each, by in rows.items() if by in found and each not in found]
    return tuple(found[1:])


async def listed_records(
    gateway: Gateway,
    name: str,
    facets: Sequence[Sequence[str]],
    after: str,
    limit: int,
    keep: Callable[[Any], bool] = lambda record: True,
    *,
    newest_first: bool = False,
) -> ListedRecords:
    """Return a page of the records that pass `keep`. It may have fewer than `limit` even if there are more."""
    found: list[tuple[str, Any, dict[str, Any]]] = []
    set_aside: dict[str, list[str]] = {}
    scanned, at, batch_size = 0, after.encode("latin-1"), limit
    while True:
        reply = await gateway.pool.listed(
            name, facets, after=at, limit=batch_size, newest_first=newest_first, _with_dependencies=name == WORK
        )
        # Not those of an earlier batch, which may be older than this one's records.
        dependencies = dict.fromkeys(reply.absent_dependencies) | {each.key: each.value for each in reply.dependencies}
        for position, listed in enumerate(reply.records, 1):
            at = listed.position
            if listed.set_aside_in:
                set_aside[listed.key] = list(listed.set_aside_in)
            with gateway.unreadable.skipping(listed.key):
                record_type, record = read_record(listed.key.partition("/")[0], listed.value)
                if keep(record):
                    found.append((listed.key, record, record_type.view(record)))
            if len(found) == limit:
                more = reply.more or position < len(reply.records)
                return ListedRecords(found, at.decode("latin-1") if more else None, dependencies, set_aside)
        scanned += len(reply.records)
        if not reply.more:
            return ListedRecords(found, None, dependencies, set_aside)
        if scanned >= SCAN_MAX_RECORDS:
            return ListedRecords(found, at.decode("latin-1"), dependencies, set_aside)
        batch_size = min(2 * batch_size, BATCH_MAX_RECORDS)


async def listed_page(
    gateway: Gateway,
    name: str,
    facets: Sequence[Sequence[str]],
    after: str,
    limit: int,
    keep: Callable[[Any], bool] = lambda record: True,
) -> ListedPage:
    """Return a page of a list as JSON views. The arguments are those of `listed_records`."""
    page = await listed_records(gateway, name, facets, after, limit, keep)
    return ListedPage([view for _, _, view in page.found], page.next)
