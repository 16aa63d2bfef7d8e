"""Finds the recalled crossings whose recall is closed, or has never existed, so that they get tasks of their own.

A movement does not name the suspect, so its listing cannot look the recall up. The work list therefore keeps such
crossings apart, grouped by recall. Only the first row of an open recall's group is read.
"""

from functools import partial

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.records.lists import BATCH_MAX_RECORDS, listed_records
from comity._api.gateway.records.summaries import Found, evaluate_on_state
from comity._contracts.catalogue import read_record
from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.recall_notes import RECALL, open_recalls
from comity._contracts.queries.figures.posts import concerns_post
from comity._contracts.queries.lists import NUMBER_BYTES, WORK, list_query, recall_order
from comity._contracts.queries.work import work_of

# The others appear as these are settled.
ORPHANS_AT_ONCE = 100


def orphan_task(authority: str) -> Task:
    return Task.of(["note"], authority, (OFFICER,), "orphaned_crossing")


async def orphaned_crossings(gateway: Gateway, caller: Principal, post: str) -> list[Found]:
    """Return those that are not in the caller's queue already, ordered by key."""
    if OFFICER not in caller.roles:
        return []
    found: list[Found] = []
    for key, raw in sorted((await _orphaned_records(gateway, caller.authority)).items()):
        with gateway.unreadable.skipping(key):
            record_type, record = read_record("escort", raw)
            (work,) = await evaluate_on_state(gateway.pool, [partial(work_of, "escort", record)])
            is_queued = any(task.by == caller.authority and OFFICER in task.roles for task in work.tasks)
            if not is_queued and concerns_post(record, post=post):
                found.append((key, record, record_type.view(record)))
    return found


async def _orphaned_records(gateway: Gateway, authority: str) -> dict[str, bytes]:
    read = partial(gateway.pool.listed, *list_query(WORK, by=authority, role=RECALL, contract="escort"))
    rows = (await read(limit=1)).records
    open_groups = await _open_groups(gateway, authority) if rows else set()
    raws: dict[str, bytes] = {}
    while rows:
        raws |= {row.key: row.value for row in rows if row.position[:NUMBER_BYTES] not in open_groups}
        if len(raws) >= ORPHANS_AT_ONCE:
            break
        group = rows[-1].position[:NUMBER_BYTES]
        if group in open_groups:
            rows = (await read(after=group + b"\xfe", limit=1)).records
        else:
            rows = (await read(after=rows[-1].position, limit=ORPHANS_AT_ONCE - len(raws))).records
    return raws


async def _open_groups(gateway: Gateway, authority: str) -> set[bytes]:
    """Return the groups of the recalls that have a task in this side's queue."""
    query = list_query(WORK, by=authority, role=OFFICER, contract="registry")
    page = await listed_records(gateway, *query, "", BATCH_MAX_RECORDS)
    recalls = (recall for _, signer, _ in page.found for recall in open_recalls(notes_of(signer.notes), signer.id))
    return {recall_order(recall.statement) for recall in recalls if recall.authority == authority}
