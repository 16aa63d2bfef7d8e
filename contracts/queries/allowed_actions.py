"""Says what a participant may sign about a record now, from the tables of the contract.

Promises: what is missing here, or has an outcome beside it, the contracts would refuse with any payload. It is made
from the tables alone, so it covers new contracts and versions without extra code.

Does not: promise that an offered statement is accepted. Its payload, other records or a faster colleague may prevent
it; only the ledger decides.

How it works: the guards are asked as usual, but with a payload and a state that cannot be read. If a guard tries to
read them, its answer is open. If it answers from the record alone, the answer is final.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, NoReturn

from comity.contracts.catalogue import contract_of
from comity.contracts.kernel.machine import ABSENT, Context, Contract, Transition
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.registry.record import Participant


@dataclass(frozen=True, slots=True)
class Possible:
    """One event; `refused`: why the ledger would not take it now, None if nothing is known against it."""

    kind: str
    schema: str
    to: tuple[str, ...]
    refused: Outcome | None


class _Unsaid(Exception):
    """Something was looked at that is not known beforehand."""


class _Unknown:
    """In the place of what is not known beforehand."""

    def _unsaid(self, *_: object, **__: object) -> NoReturn:
        raise _Unsaid

    __getattr__ = __getitem__ = __contains__ = __iter__ = __len__ = __bool__ = _unsaid


_UNKNOWN: Any = _Unknown()


def possible(contract: Contract, record: Any, issuer: Participant, time_ms: int) -> list[Possible]:
    """In the order of the contract's tables: what `issuer` may sign about the record, and what only seems so.

    `record` None: about something that there is not yet.
    """
    context = Context(_UNKNOWN, _UNKNOWN, time_ms, 0, _UNKNOWN, _UNKNOWN, issuer, record)
    found: dict[str, Possible] = {}
    for machine in contract.machines:
        try:
            states = {ABSENT if record is None else machine.state_of(record, _UNKNOWN)}
        except _Unsaid:  # the payload names the part of the record that it is about, as one of its keys
            states = set(machine.states)
        for (begins, event), row in machine.transitions.items():
            kind = f"{contract.name}.{event}"
            is_open = kind in found and found[kind].refused is None
            if begins in states and not is_open and _may(row, context):
                refused = next(_refusals(row, context), None)
                found[kind] = Possible(kind, schema_name(contract, event), row.to, refused)
    return list(found.values())


def _may(row: Transition, context: Context) -> bool:
    for who in row.who:
        if who.role in context.issuer.roles:
            try:
                if who.side(context):
                    return True
            except _Unsaid:
                return True
    return False


def _refusals(row: Transition, context: Context) -> Iterator[Outcome]:
    for guard in row.guards:
        try:
            refusal = guard(context)
        except _Unsaid:
            continue
        if refusal is not None:
            yield refusal


def schema_name(contract: Contract, event: str) -> str:
    """The name of the schema document of an event, as `contracts.reference.json_schema` names them."""
    latest = contract_of(contract.name)
    same = latest is not None and (latest is contract or contract.schemas[event] == latest.schemas.get(event))
    return f"{contract.name}.{event}" + ("" if same else f".v{contract.version}")
