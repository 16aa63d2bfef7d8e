"""Determines in which paged lists a record appears, for customs, carriers and terminals.

A list has a sort order, and facets that a query can filter on. A record is indexed under each viewer who may see it: a
participant id, the id for all terminals of an authority, or `ALL` for those who may see everything. So a page never has
gaps caused by records that the reader may not see.

The rows follow from the record and its contract's `Listing`, which may read other records. Nothing hashed depends on
them. Declarations, movements and participants have lists with further facets; all other contracts share `records`.

    list           facets                                              order
    declarations   viewer, home, partner, status, recognition          longest unchanged first
    movements      viewer, state (for a party: open or over)           by MRN
    participants   viewer, role, whether it has flagged statements     by id
    records        viewer, contract, category, state                   longest unchanged first
    work           who must act, in which role, contract               urgent, with priority, longest waiting
    due            authority that has custody                          earliest deadline first
    trade          month, heading, home, partner, whether recognised   by time of lodging
    trips          viewer (carrier, receiver, declarants)              by time of planning
    crossings      authority of departure                              by time of handover
"""

from __future__ import annotations

import datetime
from collections.abc import Callable, Iterator
from dataclasses import dataclass, fields
from functools import cache, lru_cache
from operator import attrgetter
from typing import Any, NamedTuple

from comity.contracts.declaration.record import ACCEPTED, CLEARED, RELEASED, UNDER_CONTROL, Declaration
from comity.contracts.declaration.v3.net_mass import net_masses
from comity.contracts.escort.record import DISCHARGED, REFUSED, Movement, active_terminal_authorities, movement_parties
from comity.contracts.kernel.machine import Contract
from comity.contracts.kernel.working_set import WorkingSet
from comity.contracts.queries.work import LISTINGS, contract_of_type, work_of
from comity.contracts.registry.record import Participant

DECLARATIONS = "declarations"
MOVEMENTS = "movements"
PARTICIPANTS = "participants"
RECORDS = "records"
WORK = "work"
DUE = "due"
TRADE = "trade"
TRIPS = "trips"
CROSSINGS = "crossings"
# The facets of each list, in the order in which a row has them.
FACETS: dict[str, tuple[str, ...]] = {
    DECLARATIONS: ("viewer", "home", "partner", "status", "recognition"),
    MOVEMENTS: ("viewer", "state"),
    PARTICIPANTS: ("viewer", "role", "flagged"),
    RECORDS: ("viewer", "contract", "category", "state"),
    WORK: ("by", "role", "contract"),
    DUE: ("custody",),
    TRADE: ("month", "heading", "home", "partner", "recognised"),
    TRIPS: ("viewer",),
    CROSSINGS: ("departure",),
}
# Lists sorted by a number and then by record key. The others are sorted by key alone.
NUMBERED = frozenset({DECLARATIONS, RECORDS, WORK, DUE, TRADE, TRIPS, CROSSINGS})
# The viewer that stands for everyone who may see all records.
ALL = "*"
FLAGGED = ("flagged",)
RECOGNISED = "recognised"
OPEN, OVER = "open", "over"
NUMBER_BYTES = 8
HEADING_DIGITS = 4
_DAY_S = 86_400
_IN_TRADE = (ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED)

# In the work list, the rank is stored above the time in the sort number.
_RANK_SHIFT = 56

DeclarantOf = Callable[[str], str | None]


class Row(NamedTuple):
    """A record's entry in a list. Rows with equal facets are sorted by `order`, then by record key."""

    list: str
    facets: tuple[str, ...]
    order: bytes = b""


def all_terminals(authority: str) -> str:
    """Return the viewer id for all terminals of an authority. No participant can have this id."""
    return f"@{authority}"


def phase_of(state: str) -> str:
    """Return `open` or `over`, which replaces a movement's state in a party's list."""
    return OVER if state in (DISCHARGED, REFUSED) else OPEN


def rows_of(record: Any, declarant_of: DeclarantOf, working: WorkingSet | None = None) -> tuple[Row, ...]:
    """Return a record's list rows in no particular order. `working` has the other records that listings may read."""
    record_type: type = type(record)
    contract = contract_of_type(record_type)
    if contract is None:
        return ()
    if isinstance(record, Movement):
        rows = _movement_rows(record, declarant_of)
    elif isinstance(record, Declaration):
        rows = _declaration_rows(record)
    elif isinstance(record, Participant):
        rows = (Row(PARTICIPANTS, (ALL, role, *(FLAGGED if record.flagged else ("",)))) for role in record.roles)
    else:
        rows = _record_rows(contract, record)
    return tuple(dict.fromkeys((*rows, *_work_rows(contract.name, record, working or WorkingSet({})))))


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
    for viewer in filter(None, (ALL, plan.carrier, plan.receiver, *map(declarant_of, record.came_with()))):
        yield Row(TRIPS, (viewer,), _number(plan.planned_ms))
    for handover in record.custody_passages()[1:2]:
        yield Row(CROSSINGS, (plan.departure,), _number(handover.since_ms))


def _declaration_rows(record: Declaration) -> Iterator[Row]:
    since_ms = max(record.since_ms, record.recognition.since_ms)
    facets = (record.home, record.partner, record.status, record.recognition.state)
    for viewer in filter(None, (ALL, record.declarant, record.carrier)):
        yield Row(DECLARATIONS, (viewer, *facets), _number(since_ms))
    for share in shares_of(record):
        recognised = "" if share.recognised_g is None else RECOGNISED
        group = (share.month, share.heading, share.home, share.partner, recognised)
        yield Row(TRADE, group, _number(record.lodged_ms))


def _record_rows(contract: Contract, record: Any) -> Iterator[Row]:
    summary = LISTINGS[contract.name].summary(record)
    for viewer in filter(None, (ALL, *contract.record.visible_to(record))):
        yield Row(RECORDS, (viewer, contract.name, summary.category, summary.state), _number(summary.since_ms))


def _work_rows(contract: str, record: Any, working: WorkingSet) -> Iterator[Row]:
    work = work_of(contract, record, working)
    if not work.tasks:
        return
    order = _number(work.rank << _RANK_SHIFT | LISTINGS[contract].summary(record).since_ms)
    for task in work.tasks:
        for role in task.roles:
            yield Row(WORK, (task.by, role, contract), order)


# Used instead of a heading for a goods list that has several.
SEVERAL = "several"


@dataclass(frozen=True, slots=True)
class TradeShare:
    """A declaration's contribution to one month's trade in one Harmonized System heading and direction."""

    month: str
    heading: str
    home: str
    partner: str
    declared_g: int
    recognised_g: int | None  # None unless the partner recognises the current version


def shares_of(record: Any) -> tuple[TradeShare, ...]:
    """Return a declaration's contributions to trade statistics; none unless it is accepted and still valid.

    The month is the UTC month of lodging, so that later decisions do not change it.
    """
    if not isinstance(record, Declaration) or record.status not in _IN_TRADE:
        return ()
    month = _month_of(record.lodged_ms // 1000 // _DAY_S)
    masses = net_masses(record.content, HEADING_DIGITS, SEVERAL)
    recognised = record.recognised()
    return tuple(
        TradeShare(month, heading, record.home, record.partner, mass_g, mass_g if recognised else None)
        for heading, mass_g in sorted(masses.items())
    )


@lru_cache(64)
def _month_of(day: int) -> str:
    return f"{datetime.datetime.fromtimestamp(day * _DAY_S, datetime.UTC):%Y-%m}"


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
