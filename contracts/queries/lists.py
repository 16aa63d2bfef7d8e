"""Says in which lists a record appears: what customs, carriers and terminals read page by page.

A list has an order, and facets that a question may fix. Somebody who may see a record finds it under their own id,
under the id for all terminals of an authority, or under `ALL` if they may see everything. So a page never has gaps from
records that the reader may not see.

Promises: the result depends on the record alone (and on who lodged the declarations of a movement, which never
changes). Nothing that is hashed depends on it.

    declarations   viewer, home, partner, status, recognition     the longest unchanged first
    movements      viewer, state; for a party whether it is over  by MRN
    participants   viewer, role, whether its clock was ever wrong  by id
    work           who is waited for, in which role, contract     the longest waiting first
    due            authority that has custody                     the next to be late first
    trade          month, heading, home, partner, whether recognised   the first to be lodged first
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
# Ordered by a number that stands before the key of the record; the others by the key alone.
NUMBERED = frozenset({DECLARATIONS, WORK, DUE, TRADE})
# In the place of a viewer: everybody who sees all.
ALL = "*"
FLAGGED = ("flagged",)
RECOGNISED = "recognised"
OPEN, OVER = "open", "over"
NUMBER_BYTES = 8
HEADING_DIGITS = 4
_DAY_S = 86_400
_IN_TRADE = (ACCEPTED, UNDER_CONTROL, RELEASED, CLEARED)

# Who is meant where a record says what it waits for, as roles of participants.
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
    """A place in a list. Rows with equal facets stand by `order`, and then by the key of their record."""

    list: str
    facets: tuple[str, ...]
    order: bytes = b""


def all_terminals(authority: str) -> str:
    """The viewer that stands for every terminal of an authority; no participant can have this id."""
    return f"@{authority}"


def phase_of(state: str) -> str:
    """What stands in the place of a movement's state where a party looks for it."""
    return OVER if state in (DISCHARGED, REFUSED) else OPEN


def rows_of(record: Any, declarant_of: DeclarantOf) -> tuple[Row, ...]:
    """The rows of a record of the state, in no order that means anything; nothing for what is in no list."""
    if isinstance(record, Movement):
        return tuple(dict.fromkeys(_of_movement(record, declarant_of)))
    if isinstance(record, Declaration):
        return tuple(dict.fromkeys(_of_declaration(record)))
    if isinstance(record, Participant):
        return tuple(Row(PARTICIPANTS, (ALL, role, *(FLAGGED if record.flagged else ("",)))) for role in record.roles)
    return ()


def _number(value: int) -> bytes:
    return value.to_bytes(NUMBER_BYTES, "big")


def _of_movement(record: Movement, declarant_of: DeclarantOf) -> Iterator[Row]:
    yield Row(MOVEMENTS, (ALL, record.state))
    # A movement has a dozen parties and as many states: their rows change when it ends, and not with each state.
    phase = phase_of(record.state)
    for party in movement_parties(record):
        yield Row(MOVEMENTS, (party, phase))
    for ucr in record.came_with():
        declarant = declarant_of(ucr)
        if declarant is not None:
            yield Row(MOVEMENTS, (declarant, phase))
    for authority in active_terminal_authorities(record):
        yield Row(MOVEMENTS, (all_terminals(authority), phase))
    yield from _work("escort", record, record.since_ms, movement_pending(record))
    if record.deadline_s is not None:
        yield Row(DUE, (record.custody.authority,), _number(record.deadline_s * 1000))


def _of_declaration(record: Declaration) -> Iterator[Row]:
    since_ms = max(record.since_ms, record.recognition.since_ms)
    facets = (record.home, record.partner, record.status, record.recognition.state)
    for viewer in filter(None, (ALL, record.declarant, record.carrier)):
        yield Row(DECLARATIONS, (viewer, *facets), _number(since_ms))
    yield from _work("declaration", record, since_ms, declaration_pending(record))
    for share in shares_of(record):
        recognised = "" if share.recognised_g is None else RECOGNISED
        group = (share.month, share.heading, share.home, share.partner, recognised)
        yield Row(TRADE, group, _number(record.lodged_ms))


def _work(contract: str, record: Any, since_ms: int, waits: list[View]) -> Iterator[Row]:
    for pending in waits:
        # A released declaration is cleared when its goods have left: until then it waits for trucks, not for people.
        if pending["event"] == "clear" and not (record.exits and not record.movements_open):
            continue
        for role in _WAITED_FOR.get(pending["role"], (pending["role"],)):
            yield Row(WORK, (pending["by"], role, contract), _number(since_ms))


# In the place of a heading: of a goods list with more than one.
SEVERAL = "several"


@dataclass(frozen=True, slots=True)
class Share:
    """What a declaration adds to the trade of a month: one heading of the Harmonized System, in one direction."""

    month: str
    heading: str
    home: str
    partner: str
    declared_g: int
    recognised_g: int | None  # None as long as the partner does not recognise the present version


def shares_of(record: Any) -> tuple[Share, ...]:
    """Nothing for what the home authority has not accepted, or has taken back. The month is that of lodging, by UTC:
    it stays as it is whatever is decided later.
    """
    if not isinstance(record, Declaration) or record.status not in _IN_TRADE:
        return ()
    month = _month_of(record.lodged_ms // 1000 // _DAY_S)
    masses = net_masses(record.content, HEADING_DIGITS, SEVERAL)
    recognised = record.recognised()
    return tuple(
        Share(month, heading, record.home, record.partner, mass_g, mass_g if recognised else None)
        for heading, mass_g in sorted(masses.items())
    )


@lru_cache(64)
def _month_of(day: int) -> str:
    return f"{datetime.datetime.fromtimestamp(day * _DAY_S, datetime.UTC):%Y-%m}"


_MOVEMENT_DECIDES = attrgetter(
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


def deciding(record: Any) -> Any:
    """What the rows of a record follow from: as long as it is equal, they are. None: it has to be looked at anew.

    A movement changes with each position of its truck, and its rows seldom.
    """
    return _MOVEMENT_DECIDES(record) if isinstance(record, Movement) else None
