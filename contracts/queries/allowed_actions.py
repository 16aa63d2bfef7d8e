"""Lists the statements that a participant may currently sign about a record, from the contract's tables.

An event that is missing from the list, or listed with an outcome, would be rejected with any payload. An offered event
is not guaranteed to be accepted: its payload, other records or a concurrent statement may still prevent it. New
contracts and versions are covered without extra code.

The guards run as usual, but with placeholders for the payload and the state. A guard that reads a placeholder is
inconclusive; one that decides from the record alone is final.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, NoReturn

from comity._contracts.catalogue import contract_of
from comity._contracts.kernel.machine import ABSENT, Context, Contract, Transition
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import GeneralForm
from comity._contracts.registry.record import Participant


@dataclass(frozen=True, slots=True)
class AllowedAction:
    """An event that a participant may sign. `refused` is the outcome that would reject it now, if one is known."""

    kind: str
    schema: str
    to: tuple[str, ...]
    refused: Outcome | None
    superseded_by: tuple[GeneralForm, ...] = ()


class _UnknownValueRead(Exception):
    """A guard or side read a value that is not known in advance."""


class _Placeholder:
    """A placeholder that raises on any access."""

    def _raise(self, *_: object, **__: object) -> NoReturn:
        raise _UnknownValueRead

    __getattr__ = __getitem__ = __contains__ = __iter__ = __len__ = __bool__ = _raise


_UNKNOWN: Any = _Placeholder()


def allowed_actions(contract: Contract, record: Any, issuer: Participant, time_ms: int) -> list[AllowedAction]:
    """Return the events for which `issuer` is an allowed sender in the record's state, in table order.

    Pass None as `record` for a subject that has no record yet.
    """
    context = Context(_UNKNOWN, _UNKNOWN, time_ms, 0, _UNKNOWN, _UNKNOWN, issuer, record)
    found: dict[str, AllowedAction] = {}
    for machine in contract.machines:
        try:
            states = {ABSENT if record is None else machine.state_of(record, _UNKNOWN)}
        except _UnknownValueRead:  # the state depends on the payload, which selects a part of the record
            states = set(machine.states)
        for (begins, event), row in machine.transitions.items():
            kind = f"{contract.name}.{event}"
            is_open = kind in found and found[kind].refused is None
            if begins in states and not is_open and _is_allowed_sender(row, context):
                refused, general = next(_refusals(row, context), None), contract.schemas[event].superseded_by
                found[kind] = AllowedAction(kind, schema_name(contract, event), row.to, refused, general)
    return list(found.values())


def _is_allowed_sender(row: Transition, context: Context) -> bool:
    for who in row.who:
        if who.role in context.issuer.roles:
            try:
                if who.side(context):
                    return True
            except _UnknownValueRead:
                return True
    return False


def _refusals(row: Transition, context: Context) -> Iterator[Outcome]:
    for guard in row.guards:
        try:
            refusal = guard(context)
        except _UnknownValueRead:
            continue
        if refusal is not None:
            yield refusal


def schema_name(contract: Contract, event: str) -> str:
    """Return the name of an event's schema document. It has the version only if the newest one's payload differs."""
    latest = contract_of(contract.name)
    newest = None if latest is None else latest.schemas.get(event)
    same = latest is contract or (newest is not None and contract.schemas[event].json_schema() == newest.json_schema())
    return f"{contract.name}.{event}" + ("" if same else f".v{contract.version}")
