"""Runs scripted border scenarios and checks the movement's state after each line.

A line has the event, the sender, the payload and the expected result: a state, or the fact for which it is rejected.
Names come from the contract tests' corridor, and the movement departs from Kazakhstan.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from comity._contracts.escort.record import Movement
from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s

KZ, CN = "kz-kgd/officer", "cn-gacc/officer"
KZ_SYSTEM, CN_SYSTEM = "kz-kgd/system", "cn-gacc/system"
GATE, FAR_GATE = "kz/terminal/bakhty", "cn/terminal/baketu"
TRUCK, OTHER_TRUCK = "kz/truck/t-001", "kz/truck/t-002"
DAY_S, DAY_MS = 86_400, 86_400_000
BECAUSE = {"reason": "because"}
PHOTO = {"photo_sha256": c.PHOTO}
READ = {"seals": c.readings()}
WEIGHED = {"mass_g": c.MASS}
BROKEN_SCALE = {"not_weighed": "weighbridge out of order since 06:10"}
# A statement that says no more than its event.
PLAIN: dict[str, Any] = {}
NO_SEALS: dict[str, Any] = {"seals": []}
Line = tuple[str, str, Mapping[str, Any], str]


def plan(**changes: Any) -> dict[str, Any]:
    """A plan with other fields; one that is None is left out."""
    return {name: value for name, value in {**c.plan(), **changes}.items() if value is not None}


EMPTY = plan(declarations=[], containers=[], empty=True, partner="cn-gacc", receiver=None, limit_to_destination_s=None)


def at(state: str, version: int = 3) -> c.MemoryLedger:
    return s.movement_at(state, version)


def play(ledger: c.MemoryLedger, lines: Iterable[Line], mrn: str = c.MRN) -> Movement:
    """Say every line; each must come to what it says."""
    for event, who, payload, expected in lines:
        outcome = ledger.send(f"escort.{event}", who, mrn, payload)
        got = ledger.movement(mrn).state if outcome is Outcome.ACCEPTED else outcome.fact
        assert got == expected, f"{event} by {who}: expected {expected}, got {got} ({ledger.detail})"
    return ledger.movement(mrn)


def last(ledger: c.MemoryLedger, mrn: str = c.MRN) -> bytes:
    """The last decision about a movement."""
    statement = ledger.movement(mrn).since_statement
    assert statement is not None
    return statement


def goods(ledger: c.MemoryLedger, ucr: str = c.UCR) -> tuple[int, int, int]:
    """Of a declaration: movements open, exits, and the mass that is under way or gone."""
    record = ledger.declaration(ucr)
    count = record.consignment
    return record.movements_open, record.exits, 0 if count is None else count.under_way_g() + count.gone_g()


def holds(ledger: c.MemoryLedger) -> list[str]:
    """Everything that is kept for movements: containers, and what falls due."""
    return sorted(key for key in ledger.state.records if key.startswith(("container/", "due")))


def play_refused(ledger: c.MemoryLedger, event: str, who: str, payload: Mapping[str, Any], fact: str) -> None:
    outcome = ledger.send(f"escort.{event}", who, c.MRN, payload)
    assert outcome.fact == fact, (outcome.fact, ledger.detail)


def corridor_with(**parameters: int | str) -> c.MemoryLedger:
    """A movement at the border of a corridor with other parameters."""
    ledger = c.to_declaration(c.MemoryLedger.of_corridor(**parameters).under("escort", 3), "recognise")
    return c.to_movement(ledger, "at_border")
