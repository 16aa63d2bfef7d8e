"""An inconsistent contract is refused before it is executed, and the error names the row."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest

from comity._contracts import catalogue
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.contract_validation import RESERVED_NAMES, InvalidContract, check_contract, find_problems
from comity._contracts.kernel.machine import (
    ABSENT,
    AllowedSender,
    Context,
    Contract,
    DeadlineRule,
    Deadlines,
    Transition,
)
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Schema
from tests.support.contracts import stages as s
from tests.support.contracts.governing import Governed, parameter

ESCORT = CONTRACTS[("escort", 1)]
DECLARATION = CONTRACTS[("declaration", 1)]


def _with_rows(contract: Contract, rows: dict[tuple[str, str], Transition], index: int = 0, **changes: Any) -> Contract:
    machines = list(contract.machines)
    machines[index] = replace(machines[index], transitions={**machines[index].transitions, **rows}, **changes)
    return replace(contract, machines=tuple(machines))


def _row(contract: Contract, key: tuple[str, str]) -> Transition:
    return next(machine.transitions[key] for machine in contract.machines if key in machine.transitions)


def _undeclared(ctx: Context) -> Outcome | None:
    """Always passes."""
    return None


def _unsaid(ctx: Context) -> bool:
    return True


START = _row(ESCORT, ("sealed", "start"))
MOVEMENT = ESCORT.machines[0]
LOST = {**MOVEMENT.states, "lost": "nobody knows where it is"}

BROKEN: list[tuple[str, Callable[[], Contract], str]] = [
    (
        "a state that nothing leads to",
        lambda: _with_rows(ESCORT, {("lost", "start"): START}, states=LOST),
        "state lost: unreachable from -",
    ),
    (
        "a row that ends in a state without a meaning",
        lambda: _with_rows(ESCORT, {("sealed", "start"): replace(START, to=("gone",))}),
        r"row \(sealed, start\): expected a state listed in Machine.states, got gone",
    ),
    (
        "a row that ends nowhere",
        lambda: _with_rows(ESCORT, {("sealed", "start"): replace(START, to=())}),
        r"row \(sealed, start\): expected a target state, got none",
    ),
    (
        "a state that is no end and that nothing leaves",
        lambda: _with_rows(ESCORT, {("sealed", "start"): replace(START, to=("started", "lost"))}, states=LOST),
        "state lost: not declared final, but no transition leaves it",
    ),
    (
        "an end that a row leaves",
        lambda: _with_rows(ESCORT, {}, ends=(*MOVEMENT.ends, "sealed")),
        "state sealed: declared final, but a transition leaves it",
    ),
    (
        "an end that is no state",
        lambda: _with_rows(ESCORT, {}, ends=(*MOVEMENT.ends, "nirvana")),
        "final state nirvana: not listed in Machine.states",
    ),
    (
        "an event without a payload",
        lambda: replace(ESCORT, schemas={name: s for name, s in ESCORT.schemas.items() if name != "start"}),
        "event start: expected a payload schema, got none",
    ),
    (
        "a payload without an event",
        lambda: replace(ESCORT, schemas={**ESCORT.schemas, "vanish": Schema((), meaning="It vanishes.")}),
        "schema vanish: expected an event of this name in a machine, got none",
    ),
    (
        "an event of which nothing is said",
        lambda: replace(ESCORT, schemas={**ESCORT.schemas, "start": replace(ESCORT.schemas["start"], meaning="")}),
        "event start: expected a description in Schema.meaning, got none",
    ),
    (
        "an event in two machines",
        lambda: _with_rows(DECLARATION, {("none", "release"): _row(DECLARATION, ("accepted", "release"))}, 1),
        "event release: expected in one machine, got status and recognition",
    ),
    (
        "other senders in one row of an event than in the others",
        lambda: _with_rows(
            ESCORT, {("sealed", "refuse_start"): replace(_row(ESCORT, ("sealed", "refuse_start")), who=START.who[:1])}
        ),
        r"row \(sealed, refuse_start\): expected the same senders as in the other rows of refuse_start, "
        "got different ones",
    ),
    (
        "an event that makes a record and meets one",
        lambda: _with_rows(ESCORT, {("planned", "plan"): _row(ESCORT, (ABSENT, "plan"))}),
        r"row \(planned, plan\): plan creates a record, so it cannot apply to an existing one",
    ),
    (
        "a row for nobody",
        lambda: _with_rows(ESCORT, {("sealed", "start"): replace(START, who=())}),
        r"row \(sealed, start\): expected an allowed sender, got none",
    ),
    (
        "a role that there is not",
        lambda: _with_rows(
            ESCORT, {("sealed", "start"): replace(START, who=(AllowedSender("pirate", START.who[0].side),))}
        ),
        r"row \(sealed, start\): expected a role, got pirate",
    ),
    (
        "a side of which nothing is said",
        lambda: _with_rows(ESCORT, {("sealed", "start"): replace(START, who=(AllowedSender("truck", _unsaid),))}),
        r"row \(sealed, start\): side _unsaid: expected a docstring",
    ),
    (
        "a guard that never said what it refuses with",
        lambda: _with_rows(ESCORT, {("sealed", "start"): replace(START, guards=(_undeclared,))}),
        r"row \(sealed, start\): guard _undeclared: expected outcomes declared with @refuses, got none",
    ),
    (
        "a guard that answers with another contract's number",
        lambda: _with_rows(
            ESCORT, {("sealed", "start"): replace(START, guards=_row(DECLARATION, ("released", "clear")).guards)}
        ),
        r"guard no_movement_is_under_way: expected an outcome in the range 300 to 399, got 216 declaration_in_movement",
    ),
    (
        "an outcome of the contract itself in another's block",
        lambda: replace(ESCORT, unknown=Outcome.DECLARATION_UNKNOWN),
        "contract: expected an outcome in the range 300 to 399, got 200 declaration_unknown",
    ),
    (
        "a deadline of a state that there is not",
        lambda: replace(
            ESCORT, deadlines=Deadlines("movement", lambda r: None, {"asleep": DeadlineRule("held", "x", lambda x: x)})
        ),
        "deadline of asleep: expected a state of machine movement, got asleep",
    ),
    (
        "deadlines of a machine that there is not",
        lambda: replace(ESCORT, deadlines=Deadlines("sleep", lambda r: None, {})),
        "deadlines: expected a machine of the contract, got sleep",
    ),
    (
        "something that happens by itself between states that there are not",
        lambda: _with_rows(ESCORT, {}, by_itself={("sealed", "asleep"): "it is late"}),
        r"by_itself \(sealed, asleep\): expected a state listed in Machine.states, got asleep",
    ),
    (
        "something that happens by itself for no reason",
        lambda: _with_rows(ESCORT, {}, by_itself={("sealed", "started"): ""}),
        r"by_itself \(sealed, started\): expected a reason, got none",
    ),
    (
        "records under another name than the contract's",
        lambda: replace(ESCORT, name="convoy"),
        "records: expected keys convoy/<subject>, got escort/<subject>",
    ),
    ("no title", lambda: replace(ESCORT, title=""), "title: expected one line, got none"),
]


@pytest.mark.parametrize(("what", "make", "message"), BROKEN, ids=[what for what, _, _ in BROKEN])
def test_an_invalid_contract_is_refused_and_the_row_is_named(
    what: str, make: Callable[[], Contract], message: str
) -> None:
    with pytest.raises(InvalidContract, match=message):
        check_contract(make())


@pytest.mark.parametrize("name", sorted(RESERVED_NAMES))
def test_a_reserved_name_is_refused(name: str) -> None:
    with pytest.raises(InvalidContract, match=f"not a reserved state key prefix, got {name}"):
        check_contract(replace(ESCORT, name=name, record=replace(ESCORT.record, key=lambda sub: f"{name}/{sub}")))


def test_every_state_key_prefix_that_is_not_a_contract_is_reserved() -> None:
    governed = Governed.begin()
    basis = {"legal_basis": {"agreement": "an agreement", "article": "4", "to": "2025-07-01"}}
    governed.agree("kz/p-1", parameter("corridor_m", 2_500), basis)
    governed.until(governed.proposal("kz/p-1").effect_height + 1)
    ledgers = [s.movement_at(state) for state in s.MOVEMENT_STATES] + [governed]
    firsts = {key.partition("/")[0] for ledger in ledgers for key in ledger.state.records}
    names = {name for name, _ in CONTRACTS}
    assert firsts - names <= RESERVED_NAMES
    assert names.isdisjoint(RESERVED_NAMES)
    assert {"due", "governed", "key", "legal_basis", "seal"} <= firsts


@pytest.mark.parametrize("contract", CONTRACTS.values(), ids=lambda contract: f"{contract.name}-{contract.version}")
def test_every_contract_of_the_catalogue_is_valid(contract: Contract) -> None:
    assert list(find_problems(contract)) == []


@pytest.mark.parametrize("name", ["a/b", "a.b", ""])
def test_a_name_must_fit_into_keys_and_kinds(name):
    assert next(find_problems(replace(ESCORT, name=name))).startswith("name: expected a word")


def test_a_record_must_count_late_statements():
    contract = replace(ESCORT, record=replace(ESCORT.record, type=Transition))
    assert "expected a field flagged" in next(find_problems(contract))


def test_a_deadline_must_have_a_reason():
    rules = {state: replace(rule, reason="") for state, rule in ESCORT.deadlines.rules.items()}
    assert "expected a reason" in next(find_problems(replace(ESCORT, deadlines=replace(ESCORT.deadlines, rules=rules))))


def test_a_state_that_only_leads_to_itself_is_unreachable():
    contract = _with_rows(ESCORT, {("lost", "start"): replace(START, to=("lost",))}, states=LOST)
    assert "state lost: unreachable" in next(find_problems(contract))


def test_the_deadlines_of_another_machine_reach_no_state():
    contract = replace(ESCORT, deadlines=replace(ESCORT.deadlines, machine="other"))
    assert any("unreachable" in problem for problem in find_problems(contract))


def test_the_catalogue_refuses_a_contract_under_another_version(monkeypatch):
    monkeypatch.setitem(catalogue._DEFINITIONS, ("escort", 99), "equipment.v3:EQUIPMENT_3")
    with pytest.raises(InvalidContract, match="got equipment 3"):
        catalogue._load("escort", 99)
