"""Determines in which paged lists a record appears, for customs, carriers and terminals.

A list has a sort order, and facets that a query can filter on. A record is indexed under each viewer who may see it: a
participant id, the id for all terminals of an authority, or `ALL` for those who may see everything. So a page never has
gaps caused by records that the reader may not see.

The rows follow from the record and its contract's `Listing`, which may read other records. Nothing hashed depends on
them. Declarations, movements and participants have lists with further facets; all other contracts share `records`.

    list           facets                                              order
    declarations   viewer, home, partner, status, recognition          longest unchanged first
    at_post        post (empty: none yet), as `declarations`           longest unchanged first
    movements      viewer, state (for a party: open or over)           by MRN
    participants   viewer, role, whether it has flagged statements     by id
    records        viewer, contract, category, state                   longest unchanged first
    work           who must act, in which role, contract               urgent, with priority, longest waiting
    due            authority that has custody                          earliest deadline first
    trade          month, heading, home, partner, whether recognised   by time of lodging
    shares         post, flow, as `trade`; also the importer's headings by time of lodging
    trips          viewer (carrier, receiver, declarants)              by time of planning
    recalled       as `trips`, while a recall's note is pending        by time of planning
    crossings      authority of departure                              by time of handover
    citations      the goods of another ledger that are cited, or `open`  by UCR
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import fields
from functools import cache
from hashlib import sha256
from operator import attrgetter
from typing import Any, NamedTuple

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.declaration.citations import MAX_CITATIONS
from comity._contracts.declaration.record import CLEARED, Declaration
from comity._contracts.declaration.recorded_citations import recorded_citations
from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, active_terminal_authorities, movement_parties
from comity._contracts.kernel.machine import Contract
from comity._contracts.kernel.recall_notes import RECALL, is_recalled, is_recalling
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.endings import has_ended
from comity._contracts.queries.figures.trade import (
    BILATERAL,
    NOTHING_ONWARD,
    OnwardLoads,
    trade_lines,
)
from comity._contracts.queries.reliance import is_under_way
from comity._contracts.queries.work import LISTINGS, contract_of_type, work_of
from comity._contracts.registry.record import Participant

DECLARATIONS = "declarations"
AT_POST = "at_post"
MOVEMENTS = "movements"
PARTICIPANTS = "participants"
RECORDS = "records"
WORK = "work"
DUE = "due"
TRADE = "trade"
SHARES = "shares"
TRIPS = "trips"
CROSSINGS = "crossings"
RECALLED = "recalled"
CITATIONS = "citations"
# The facets of each list, in the order in which a row has them.
FACETS: dict[str, tuple[str, ...]] = {
    DECLARATIONS: ("viewer", "home", "partner", "status", "recognition"),
    AT_POST: ("post", "home", "partner", "status", "recognition"),
    MOVEMENTS: ("viewer", "state"),
    PARTICIPANTS: ("viewer", "role", "flagged"),
    RECORDS: ("viewer", "contract", "category", "state"),
    WORK: ("by", "role", "contract"),
    DUE: ("custody",),
    TRADE: ("month", "heading", "home", "partner", "recognised"),
    SHARES: ("post", "flow", "month", "heading", "home", "partner", "recognised"),
    TRIPS: ("viewer",),
    RECALLED: ("viewer",),
    CITATIONS: ("cited",),
    CROSSINGS: ("departure",),
}
# Lists sorted by a number and then by record key. The others are sorted by key alone.
NUMBERED = frozenset({DECLARATIONS, AT_POST, RECORDS, WORK, DUE, TRADE, SHARES, TRIPS, CROSSINGS, RECALLED})
# The viewer that stands for everyone who may see all records.
ALL = "*"
FLAGGED = ("flagged",)
RECOGNISED = "recognised"
OPEN, OVER = "open", "over"
NUMBER_BYTES = 8
_VOID = ("rejected", "refused", "invalidated")
# In place of `recognised`, for a heading that only the importer uses.
_IMPORTED = "imported"

# In the work list, the rank is stored above the time in the sort number.
_RANK_SHIFT = 56

DeclarantOf = Callable[[str], str | None]


class Row(NamedTuple):
    """A record's entry in a list. Rows with equal facets are sorted by `order`, then by record key."""

    list: str
    facets: tuple[str, ...]
    order: bytes = b""


class ListQuery(NamedTuple):
    """A list's name and the allowed values of each facet, in stored order. No values at all allow any."""

    name: str
    facets: tuple[tuple[str, ...], ...]


def list_query(name: str, **allowed: str | Sequence[str] | None) -> ListQuery:
    """Return the query for the rows that have, in each named facet, this value or one of these values.

    A facet that is left out, None or an empty sequence allows any value, but the empty text is a value.
    Raises TypeError for a facet that the list lacks, and for a missing viewer, which would select everybody's rows.
    """
    facets = FACETS[name]
    if unknown := allowed.keys() - facets:
        raise TypeError(f"list {name}: expected facets among {', '.join(facets)}, got {', '.join(sorted(unknown))}")
    if "viewer" in facets and not allowed.get("viewer"):
        raise TypeError(f"list {name}: expected a viewer")
    given = (allowed.get(facet) for facet in facets)
    return ListQuery(name, tuple((values,) if isinstance(values, str) else tuple(values or ()) for values in given))


def declarations_at_post(post: str, **allowed: str | Sequence[str] | None) -> ListQuery:
    """Return the query for a post's declarations, including those that have no post yet."""
    return list_query(AT_POST, post=(post, ""), **allowed)


def trade_query(
    *, post: str, flow: str, recognised: bool | None, with_imports: bool, **allowed: str | Sequence[str] | None
) -> ListQuery:
    """Return the query for the declarations behind the trade statistics. An empty `post` means the whole border.

    `with_imports` includes the headings that only the importer uses, unless `recognised` is given.
    """
    marks = {None: (), True: (RECOGNISED,), False: ("",)}[recognised]
    unfiltered = () if with_imports else (RECOGNISED, "")
    return list_query(SHARES, post=post, flow=flow, recognised=marks or unfiltered, **allowed)


def work_query(*, by: Sequence[str], roles: Collection[str], contract: str | None, post: str) -> ListQuery:
    """Return the query for the tasks of these sides or participants, in one contract or in all."""
    names = (contract,) if contract else tuple(LISTINGS)
    contracts = [each for name in names for each in work_at_post(name, post)] if contract or post else None
    return list_query(WORK, by=by, role=sorted(roles), contract=contracts)


def all_terminals(authority: str) -> str:
    """Return the viewer id for all terminals of an authority. No participant can have this id."""
    return f"@{authority}"


def phase_of(state: str) -> str:
    """Return `open` or `over`, which replaces a movement's state in a party's list."""
    return OVER if has_ended(state) else OPEN


UNDER_WAY = tuple(state for state in CONTRACTS["escort", 3].machines[0].states if phase_of(state) == OPEN)


def rows_of(
    record: Any,
    declarant_of: DeclarantOf,
    working: WorkingSet | None = None,
    posts: Sequence[str] = (),
    onward: OnwardLoads = NOTHING_ONWARD,
) -> tuple[Row, ...]:
    """Return a record's list rows in no particular order. `working` has the other records that listings may read.

    For a declaration, `posts` and `onward` say where its goods are carried.
    """
    record_type: type = type(record)
    contract = contract_of_type(record_type)
    if contract is None:
        return ()
    if isinstance(record, Movement):
        rows = _movement_rows(record, declarant_of)
    elif isinstance(record, Declaration):
        rows = _declaration_rows(record, posts, onward)
    elif isinstance(record, Participant):
        rows = (Row(PARTICIPANTS, (ALL, role, *(FLAGGED if record.flagged else ("",)))) for role in record.roles)
    else:
        rows = _record_rows(contract, record)
    return tuple(dict.fromkeys((*rows, *work_rows(contract.name, record, working or WorkingSet({}), posts))))


def _number(value: int) -> bytes:
    return value.to_bytes(NUMBER_BYTES, "big")


def _movement_rows(record: Movement, declarant_of: DeclarantOf) -> Iterator[Row]:
    yield Row(MOVEMENTS, (ALL, record.state))
    # A movement has a dozen parties and as many states, so party rows change only when it finishes.
    phase = phase_of(record.state)
    for party in movement_parties(record):
        yield Row(MOVEMENTS, (party, phase))
    for ucr in record.came_with():
        declarant = declarant_of(ucr)
        if declarant is not None:
            yield Row(MOVEMENTS, (declarant, phase))
    for authority in active_terminal_authorities(record):
        yield Row(MOVEMENTS, (all_terminals(authority), phase))
    yield from _dated_movement_rows(record, declarant_of)
    if record.deadline_s is not None:
        yield Row(DUE, (record.custody.authority,), _number(record.deadline_s * 1000))


def _dated_movement_rows(record: Movement, declarant_of: DeclarantOf) -> Iterator[Row]:
    plan = record.plan
    awaits_result = is_recalled(timeline_of(record).notes, record.plan.mrn)
    for viewer in filter(None, (ALL, plan.carrier, plan.receiver, *map(declarant_of, record.came_with()))):
        yield Row(TRIPS, (viewer,), _number(plan.planned_ms))
        if awaits_result:
            yield Row(RECALLED, (viewer,), _number(plan.planned_ms))
    if (crossed_ms := crossed_at_ms(plan, timeline_of(record))) is not None:
        yield Row(CROSSINGS, (plan.departure,), _number(crossed_ms))


def _declaration_rows(record: Declaration, posts: Sequence[str], onward: OnwardLoads) -> Iterator[Row]:
    since_ms = max(record.since_ms, record.recognition.since_ms)
    facets = (record.home, record.partner, record.status, record.recognition.state)
    for viewer in filter(None, (ALL, record.declarant, record.carrier)):
        yield Row(DECLARATIONS, (viewer, *facets), _number(since_ms))
    for post in posts or ("",):
        yield Row(AT_POST, (post, *facets), _number(since_ms))
    yield from _citation_rows(record)
    for line in trade_lines(record, onward):
        recognised = RECOGNISED if line.sums.recognised else "" if line.sums.declarations else _IMPORTED
        group = (line.month, line.heading, line.home, line.partner, recognised)
        if line.flow == BILATERAL and line.sums.declarations:  # a gateway of release 0.13.0 asks for this list
            yield Row(TRADE, group, _number(record.lodged_ms))
        for post in ("", *posts):
            yield Row(SHARES, (post, line.flow, *group), _number(record.lodged_ms))


def _citation_rows(record: Declaration) -> Iterator[Row]:
    citations = recorded_citations(record)
    if citations and record.status not in _VOID:
        yield from (Row(CITATIONS, (each.key,)) for each in citations[:MAX_CITATIONS])
        if record.status != CLEARED:
            yield Row(CITATIONS, (OPEN,))


def _record_rows(contract: Contract, record: Any) -> Iterator[Row]:
    summary = LISTINGS[contract.name].summary(record)
    for viewer in filter(None, (ALL, *contract.record.visible_to(record))):
        yield Row(RECORDS, (viewer, contract.name, summary.category, summary.state), _number(summary.since_ms))


def work_at_post(contract: str, post: str) -> tuple[str, ...]:
    """Return the values of the work list's facet `contract` that select one post's work.

    A declaration does not name its posts, so it has a further row for each. Other records are filtered once read.
    """
    return (f"{contract}@{post}", f"{contract}@") if post and contract == "declaration" else (contract,)


def recall_order(recall: bytes) -> bytes:
    """It is hashed, so that a note cannot join a recall's rows by citing only the beginning of its id."""
    # A list is read only up to the first byte 0xff.
    return _number(int.from_bytes(sha256(recall).digest()[:NUMBER_BYTES], "big") >> 1)


def _rows_left_to_recalls(record: Movement) -> Iterator[Row]:
    """These rows are in no role's queue. From them, a gateway finds the crossings whose recall is not open."""
    for note in timeline_of(record).notes:
        if (
            note.sha256
            and note.status == "pending"
            and is_recalling(note, record.plan.mrn)
            and not is_under_way(record)
        ):
            yield Row(WORK, (note.authority, RECALL, "escort"), recall_order(note.sha256))


def work_rows(contract: str, record: Any, working: WorkingSet, posts: Sequence[str]) -> Iterator[Row]:
    if isinstance(record, Movement):
        yield from _rows_left_to_recalls(record)
    work = work_of(contract, record, working)
    if not work.tasks:
        return
    order = _number(work.rank << _RANK_SHIFT | LISTINGS[contract].summary(record).since_ms)
    at_posts = [f"{contract}@{post}" for post in posts or ("",)] if isinstance(record, Declaration) else []
    for task in work.tasks:
        for role in task.roles:
            yield from (Row(WORK, (task.by, role, each), order) for each in (contract, *at_posts))


@cache
def _inputs_getter(record_type: type) -> Callable[[Any], Any] | None:
    contract = contract_of_type(record_type)
    ignored = () if contract is None else LISTINGS[contract.name].ignores
    return attrgetter(*(each.name for each in fields(record_type) if each.name not in ignored)) if ignored else None


def row_inputs(record: Any) -> Any:
    """Return a value that changes whenever a record's rows may change, or None if they must always be recomputed.

    A movement changes with every position report, but its rows rarely do.
    """
    record_type: type = type(record)
    getter = _inputs_getter(record_type)
    return None if getter is None else getter(record)
