"""Version 5 of `declaration`."""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.declaration.record import RECOGNISED
from comity._contracts.declaration.rules import import_trucks as imports
from comity._contracts.declaration.rules.number_corrections import corrected_number_is_good, corrected_number_is_valid
from comity._contracts.declaration.rules.numbers import number_can_be_given
from comity._contracts.kernel.machine import Context, Contract, Guard, Transition, refusals, refuses
from comity._contracts.kernel.outcome import Outcome


@refuses(*refusals(number_can_be_given))
def number_is_absent_or_valid(ctx: Context) -> Outcome | None:
    """The number, if there is one, is a possible import number of its country, and belongs to no other declaration."""
    return number_can_be_given(ctx) if "number" in ctx.payload else None


_GUARDS: dict[tuple[str, Guard], Guard] = {
    ("recognise", number_can_be_given): number_is_absent_or_valid,
    ("correct_number", corrected_number_is_good): corrected_number_is_valid,
}


def _upgraded(event: str, row: Transition) -> Transition:
    guards = tuple(_GUARDS.get((event, each), each) for each in row.guards)
    return imports.upgraded(event, replace(row, guards=guards))


def declaration_5(version_4: Contract, carries: imports.Carries) -> Contract:
    """Return the contract, which asks `carries` about the movements of a declaration."""
    machines = []
    for machine in version_4.machines:
        rows = {(state, event): _upgraded(event, row) for (state, event), row in machine.transitions.items()}
        states = dict(machine.states)
        if machine.name == "import":
            rows |= imports.assignment_rows(carries)
        elif machine.name == "recognition":
            states[RECOGNISED] = "the partner accepts the home authority's decision"
        machines.append(replace(machine, transitions=rows, states=states))
    recognise = version_4.schemas["recognise"]
    fields = tuple(replace(each, required=False) if each.name == "number" else each for each in recognise.fields)
    meaning = "The partner recognises the present version under a legal basis, with or without a number of its own."
    schemas = {
        **version_4.schemas,
        "recognise": replace(recognise, fields=fields, meaning=meaning),
        "assign_import": imports.ASSIGN_IMPORT,
    }
    return replace(version_4, version=5, machines=tuple(machines), schemas=schemas)
