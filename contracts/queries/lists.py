"""Determines in which paged lists a record appears, for customs, carriers and terminals.

A list has a sort order, and facets that a query can filter on. A record is indexed under each viewer who may see it: a
participant id, the id for all terminals of an authority, or `ALL` for those who may see everything. So a page never has
gaps caused by records that the reader may not see.

The result depends only on the record (and on who lodged a movement's declarations, which never changes). Nothing hashed
depends on it.

    list           facets                                              order
    declarations   viewer, home, partner, status, recognition          longest unchanged first
    movements      viewer, state (for a party: open or over)           by MRN
    participants   viewer, role, whether it has flagged statements     by id
    work           who must act, in which role, contract               longest waiting first
    due            authority that has custody                          earliest deadline first
    trade          month, heading, home, partner, whether recognised   by time of lodging
"""

from __future__ import annotations

import datetime
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import lru_cache
from operator import attrgetter
from typing import Any, NamedTuple

from comity.contracts.declaration.record import ACCEPTED, CLEARED, RELEASED, UNDER_CONTROL, Declaration
from comity.contracts.declaration.v3.net_mass import net_masses
from comity.contracts.declaration.views import declaration_pending
from comity.contracts.escort.record import DISCHARGED, REFUSED, Movement, active_terminal_authorities, movement_parties
from comity.contracts.escort.views import movement_pending
from comity.contracts.kernel.machine import DECLARANT, OFFICER, SYSTEM, TERMINAL, TRUCK
from comity.contracts.kernel.plain_view import View
from comity.contracts.registry.record import Participant

DECLARATIONS = "declarations"
MOVEMENTS = "movements"
PARTICIPANTS = "participants"
WORK = "work"
DUE = "due"
TRADE = "trade"
# The facets of each list, in the order in which a row has them.
FACETS: dict[str, tuple[str, ...]] = {
    DECLARATIONS: ("viewer", "home", "partner", "status", "recognition"),
    MOVEMENTS: ("viewer", "state"),
    PARTICIPANTS: ("viewer", "role", "flagged"),
    WORK: ("by", "role", "contract"),
    DUE: ("custody",),
    TRADE: ("month", "heading", "home", "partner", "recognised"),
}
# Lists sorted by a number and then by record key. The others are sorted by key alone.
NUMBERED = frozenset({DECLARATIONS, WORK, DUE, TRADE})
# The viewer that stands for everyone who may see all records.
ALL = "*"
FLAGGED = ("flagged",)
RECOGNISED = "recognised"
OPEN, OVER = "open", "over"
NUMBER_BYTES = 8
HEADING_DIGITS = 4
_DAY_S = 86_400
_IN_TRADE = (ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED)

# Maps the `role` of a pending event in a view to participant roles.
_WAITED_FOR = {
    "customs": (OFFICER, SYSTEM),
    "officer": (OFFICER,),
    "terminal": (TERMINAL,),
    "customs or terminal": (OFFICER, SYSTEM, TERMINAL),
    "terminal or officer": (TERMINAL, OFFICER),
    "truck": (TRUCK,),
    "declarant": (DECLARANT,),
}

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


def rows_of(record: Any, declarant_of: DeclarantOf) -> tuple[Row, ...]:
    """Return a record's list rows in no particular order, or an empty tuple for other record types."""
    if isinstance(record, Movement):
        return tuple(dict.fromkeys(_movement_rows(record, declarant_of)))
    if isinstance(record, Declaration):
        return tuple(dict.fromkeys(_declaration_rows(record)))
    if isinstance(record, Participant):
        return tuple(Row(PARTICIPANTS, (ALL, role, *(FLAGGED if record.flagged else ("",)))) for role in record.roles)
    return ()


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
    yield from _work_rows("escort", record, record.since_ms, movement_pending(record))
    if record.deadline_s is not None:
        yield Row(DUE, (record.custody.authority,), _number(record.deadline_s * 1000))


def _declaration_rows(record: Declaration) -> Iterator[Row]:
    since_ms = max(record.since_ms, record.recognition.since_ms)
    facets = (record.home, record.partner, record.status, record.recognition.state)
    for viewer in filter(None, (ALL, record.declarant, record.carrier)):
        yield Row(DECLARATIONS, (viewer, *facets), _number(since_ms))
    yield from _work_rows("declaration", record, since_ms, declaration_pending(record))
    for share in shares_of(record):
        recognised = "" if share.recognised_g is None else RECOGNISED
        group = (share.month, share.heading, share.home, share.partner, recognised)
        yield Row(TRADE, group, _number(record.lodged_ms))


def _work_rows(contract: str, record: Any, since_ms: int, waits: list[View]) -> Iterator[Row]:
    for pending in waits:
        # A released declaration is cleared when its goods have left: until then it waits for trucks, not for people.
        if pending["event"] == "clear" and not (record.exits and not record.movements_open):
            continue
        for role in _WAITED_FOR.get(pending["role"], (pending["role"],)):
            yield Row(WORK, (pending["by"], role, contract), _number(since_ms))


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


_MOVEMENT_ROW_INPUTS = attrgetter(
    "state",
    "since_ms",
    "deadline_s",
    "truck",
    "truck_at_border_ms",
    "gate_at_border_ms",
    "departure_decision",
    "destination_decision",
    "by",
    "custody",
    "offer",
    "acceptance",
    "seals",
    "incidents",
    "former_trucks",
    "plan.declarations",
    "more.controls",
    "more.sightings",
    "more.gates",
    "more.parted",
)


def row_inputs(record: Any) -> Any:
    """Return a value that changes whenever a record's rows may change, or None if they must always be recomputed.

    A movement changes with every position report, but its rows rarely do.
    """
    return _MOVEMENT_ROW_INPUTS(record) if isinstance(record, Movement) else None
