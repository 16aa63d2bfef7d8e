"""Version 5 of the contract `declaration`: imports can name their trucks (`imports`), and recognition needs no number.

## Recognition

By recognising a declaration, the other country's customs (the *partner*) relies on the home authority's acceptance of
it. Each decision of the partner names one version of the declaration, and the agreement that is its legal basis. The
partner may add its own national number.

| recognition | follows | may goods cross? |
| --- | --- | --- |
| `none` | lodging, or a new version | only on trucks planned under a recognised version, up to its mass |
| `recognised` | `recognise`, or `resume_recognition` | yes, once the home authority has released them |
| `refused` | `refuse_recognition` of an undecided version | not until `recognise` |
| `suspended` | `suspend_recognition` of a recognised version | not until `resume_recognition` |
| `withdrawn` | `withdraw_recognition` of a recognised or suspended version | not until `recognise` |

[Another table](docs/reference/verdicts.md#later-events) says what these mean for a truck that has crossed.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.declaration.numbers import number_can_be_given
from comity._contracts.declaration.record import RECOGNISED
from comity._contracts.declaration.v1.contract import partner
from comity._contracts.declaration.v3.imports import corrected_number_is_good, misnumbered
from comity._contracts.declaration.v5 import imports
from comity._contracts.kernel.machine import Context, Contract, Guard, Transition, refusals, refuses
from comity._contracts.kernel.outcome import Outcome


@refuses(*refusals(number_can_be_given))
def number_is_absent_or_valid(ctx: Context) -> Outcome | None:
    """The number, if there is one, is a possible import number of its country, and belongs to no other declaration."""
    return number_can_be_given(ctx) if "number" in ctx.payload else None


@refuses(*refusals(corrected_number_is_good))
def corrected_number_is_valid(ctx: Context) -> Outcome | None:
    """The right number is another one, and can be given. A recognition may be left without a number."""
    refusal = corrected_number_is_good(ctx)
    is_of_recognition = partner(ctx) and misnumbered(ctx) is None
    return None if is_of_recognition and refusal is Outcome.DECLARATION_NUMBER_MISSING else refusal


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
