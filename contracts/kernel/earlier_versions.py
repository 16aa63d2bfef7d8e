"""Derives a contract's earlier version from the next one, so that only the newest is stated whole."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from typing import Any

from comity._contracts.kernel.machine import AllowedSender, Contract, Effect, Guard, Transitions
from comity._contracts.kernel.schema import Field, Schema


@dataclass(frozen=True, slots=True)
class Formerly:
    """What an event had in the earlier version, in some of its states or in all. Whatever is left out was the same."""

    event: str
    states: tuple[str, ...] | None = None
    senders: tuple[AllowedSender, ...] | None = None
    guards: tuple[Guard, ...] | None = None
    effect: Effect | None = None
    to: tuple[str, ...] | None = None
    is_allowed: bool = True


def earlier_version(later: Contract, schemas: Mapping[str, Schema], *differences: Formerly) -> Contract:
    """Return the version before `later`. It has only the events in `schemas`, and only the machines that they need."""
    tables = [{key: row for key, row in each.transitions.items() if key[1] in schemas} for each in later.machines]
    for former in differences:
        _restore(tables, former)
    machines = (replace(each, transitions=rows) for each, rows in zip(later.machines, tables, strict=True) if rows)
    return replace(later, version=later.version - 1, machines=tuple(machines), schemas=schemas)


def _restore(tables: list[Transitions], former: Formerly) -> None:
    rows = next((each for each in tables if any(event == former.event for _, event in each)), None)
    if rows is None:
        raise ValueError(f"expected an event that both versions have, got {former.event}")
    parts: dict[str, Any] = {"who": former.senders, "guards": former.guards, "effect": former.effect, "to": former.to}
    changes = {name: value for name, value in parts.items() if value is not None}
    for state in former.states or [state for state, event in rows if event == former.event]:
        if former.is_allowed:
            rows[state, former.event] = replace(rows[state, former.event], **changes)
        else:
            del rows[state, former.event]


def with_machine(contract: Contract, name: str, **changes: Any) -> Contract:
    """Return the contract with other fields, such as final states, in the machine of this name."""
    machines = (replace(each, **changes) if each.name == name else each for each in contract.machines)
    return replace(contract, machines=tuple(machines))


def without(
    schemas: Mapping[str, Schema], events: Collection[str] = (), /, **fields: Collection[str]
) -> dict[str, Schema]:
    """Return the schemas without some events. Each keyword names an event, and the fields that it loses."""
    return {
        event: replace(schema, fields=tuple(each for each in schema.fields if each.name not in fields.get(event, ())))
        for event, schema in schemas.items()
        if event not in events
    }


def with_field(schema: Schema, name: str, **changes: Any) -> Schema:
    """Return the schema with another type, meaning or obligation in the field of this name."""
    fields: list[Field] = [replace(each, **changes) if each.name == name else each for each in schema.fields]
    return replace(schema, fields=tuple(fields))
