"""Checks the tables of every contract in the catalogue for mistakes, before anything is executed.

Tests may never reach some mistakes: an unreachable state, an event without a payload schema, a guard that returns an
outcome of another contract. `check_contract` raises `InvalidContract` and names the contract and the row. The behaviour
of guards and effects is not checked here.
"""

from collections.abc import Callable, Iterator
from dataclasses import fields

from comity._contracts.kernel.machine import ABSENT, ROLES, Contract, Machine, Transition, refusals
from comity._contracts.kernel.outcome import Outcome

# State key prefixes used by indexes, the kernel and governance. A contract with one of these names would read those
# rows as its own records and halt every validator.
RESERVED_NAMES = frozenset(
    (
        "allowance",
        "authority",
        "container",
        "contract",
        "derived",
        "display",
        "documents",
        "due",
        "envelope_keys",
        "governed",
        "key",
        "legal_basis",
        "number",
        "officer_start",
        "parameter",
        "recognised",
        "scale",
        "seal",
        "standings",
        "steps_required",
        "struck",
        "successor",
        "tare",
        "truck",
        "vehicle",
    )
)


class InvalidContract(Exception):
    """A contract's definition is inconsistent. The message names the contract, the row and what was expected."""


def check_contract(contract: Contract) -> None:
    """Raise InvalidContract unless the contract's definition is complete and consistent."""
    for problem in find_problems(contract):
        raise InvalidContract(f"contract {contract.name} version {contract.version}: {problem}")


def find_problems(contract: Contract) -> Iterator[str]:
    """Yield one message for each mistake in a contract's definition."""
    if "/" in contract.name or "." in contract.name or not contract.name:
        yield f"name: expected a word without / and ., got {contract.name!r}"
    if contract.name in RESERVED_NAMES:
        yield f"name: expected a name that is not a reserved state key prefix, got {contract.name}"
    if contract.record.key("x") != f"{contract.name}/x":
        yield f"records: expected keys {contract.name}/<subject>, got {contract.record.key('<subject>')}"
    if "flagged" not in {each.name for each in fields(contract.record.type)}:
        yield "records: expected a field flagged, where the kernel counts late statements, got none"
    if not contract.title:
        yield "title: expected one line, got none"
    yield from _check_events(contract)
    yield from _check_deadlines(contract)
    for machine in contract.machines:
        for problem in _check_machine(contract, machine):
            yield f"machine {machine.name}: {problem}"
    for outcome in (contract.unknown, contract.exists, *(machine.not_allowed for machine in contract.machines)):
        yield from _check_outcome_range(contract, "contract", outcome)


def _check_events(contract: Contract) -> Iterator[str]:
    owner: dict[str, str] = {}
    for machine in contract.machines:
        for event in dict.fromkeys(event for _, event in machine.transitions):
            if event in owner:
                yield f"event {event}: expected in one machine, got {owner[event]} and {machine.name}"
            owner[event] = machine.name
            schema = contract.schemas.get(event)
            if schema is None:
                yield f"event {event}: expected a payload schema, got none"
            elif not schema.meaning:
                yield f"event {event}: expected a description in Schema.meaning, got none"
    for event in contract.schemas:
        if event not in owner:
            yield f"schema {event}: expected an event of this name in a machine, got none"


def _check_machine(contract: Contract, machine: Machine) -> Iterator[str]:
    senders: dict[str, object] = {}
    creating = {event for state, event in machine.transitions if state == ABSENT}
    for key, row in machine.transitions.items():
        state, event = key
        for problem in _check_row(contract, row):
            yield f"row ({state}, {event}): {problem}"
        if senders.setdefault(event, row.who) != row.who:
            yield (
                f"row ({state}, {event}): expected the same senders as in the other rows of {event}, got different ones"
            )
        if event in creating and state != ABSENT:
            yield f"row ({state}, {event}): {event} creates a record, so it cannot apply to an existing one"
        for end in (state, *row.to):
            if end != ABSENT and end not in machine.states:
                yield f"row ({state}, {event}): expected a state listed in Machine.states, got {end}"
    for outcome in machine.no_state:
        yield from _check_outcome_range(contract, "state", outcome)
    for (state, to), why in machine.by_itself.items():
        for end in (state, to):
            if end not in machine.states:
                yield f"by_itself ({state}, {to}): expected a state listed in Machine.states, got {end}"
        if not why:
            yield f"by_itself ({state}, {to}): expected a reason, got none"
    yield from _check_reachability(contract, machine)


def _check_row(contract: Contract, row: Transition) -> Iterator[str]:
    if not row.to:
        yield "expected a target state, got none"
    if not row.who:
        yield "expected an allowed sender, got none"
    for who in row.who:
        if who.role not in ROLES:
            yield f"expected a role, got {who.role}"
        yield from _check_docstring("side", who.side)
    for guard in row.guards:
        name = _name(guard)
        yield from _check_docstring("guard", guard)
        if not refusals(guard):
            yield f"guard {name}: expected outcomes declared with @refuses, got none"
        for outcome in refusals(guard):
            yield from _check_outcome_range(contract, f"guard {name}", outcome)


def _name(function: Callable[..., object]) -> str:
    return getattr(function, "__name__", repr(function))


def _check_docstring(what: str, function: Callable[..., object]) -> Iterator[str]:
    if not (function.__doc__ or "").strip():
        yield f"{what} {_name(function)}: expected a docstring that states its condition, got none"


def _check_outcome_range(contract: Contract, where: str, outcome: Outcome) -> Iterator[str]:
    if int(outcome) not in contract.outcomes:
        block = f"{contract.outcomes.start} to {contract.outcomes.stop - 1}"
        yield f"{where}: expected an outcome in the range {block}, got {int(outcome)} {outcome.fact}"


def _steps(contract: Contract, machine: Machine) -> set[tuple[str, str]]:
    """Return every (from, to) pair of states that a row, a deadline or `by_itself` connects."""
    steps = {
        (state, to)
        for (state, event), row in machine.transitions.items()
        for to in row.to
        if event not in machine.corrections
    }
    if contract.deadlines is not None and contract.deadlines.machine == machine.name:
        steps |= {(state, rule.to) for state, rule in contract.deadlines.rules.items()}
    return steps | set(machine.by_itself)


def _check_reachability(contract: Contract, machine: Machine) -> Iterator[str]:
    steps = _steps(contract, machine)
    reached, found = set(machine.begins), set(machine.begins)
    while found:
        found = {to for state, to in steps if state in found} - reached
        reached |= found
    for state in machine.states:
        leaves = any(origin == state and to != state for origin, to in steps)
        if state not in reached:
            yield f"state {state}: unreachable from {', '.join(machine.begins)}"
        if state in machine.ends and leaves:
            yield f"state {state}: declared final, but a transition leaves it"
        if state not in machine.ends and not any(origin == state for origin, _ in steps):
            yield f"state {state}: not declared final, but no transition leaves it"
    for state in machine.ends:
        if state not in machine.states:
            yield f"final state {state}: not listed in Machine.states"


def _check_deadlines(contract: Contract) -> Iterator[str]:
    if contract.deadlines is None:
        return
    machine = next((each for each in contract.machines if each.name == contract.deadlines.machine), None)
    if machine is None:
        yield f"deadlines: expected a machine of the contract, got {contract.deadlines.machine}"
        return
    for state, rule in contract.deadlines.rules.items():
        for end in (state, rule.to):
            if end not in machine.states:
                yield f"deadline of {state}: expected a state of machine {machine.name}, got {end}"
        if not rule.reason:
            yield f"deadline of {state}: expected a reason, got none"
