"""Version 5 of the contract `registry`: a terminal is enrolled for its steps, which `escort` 8 enforces."""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.kernel.machine import ABSENT, Transition
from comity._contracts.kernel.schema import Field, Schema, boolean, choice, list_of, text
from comity._contracts.registry.history.v4 import REGISTRY_4
from comity._contracts.registry.record import ENROLLED
from comity._contracts.registry.rules.main_registrar import require_steps, subject_is_main_registrar
from comity._contracts.registry.rules.participants import assign_steps, enrol_for_steps, steps_are_for_a_terminal
from comity._contracts.registry.terminal_steps import STEPS

_STEPS = Field(
    "steps", list_of(choice(*STEPS), 1, len(STEPS), unique=True), meaning="the steps that a terminal may sign"
)
_REASON = Field("reason", text())
_ENROL = REGISTRY_4.schemas["enrol"]
_SCHEMAS = {
    "enrol": replace(_ENROL, fields=(*_ENROL.fields, replace(_STEPS, required=False))),
    "assign_steps": Schema((_STEPS, _REASON), meaning="A registrar sets the steps that a terminal may sign."),
    "require_steps": Schema(
        (Field("lift", boolean(), False, "true: such terminals may sign every step again"), _REASON),
        meaning="An authority forbids every step to its terminals that are enrolled for none. The subject is the "
        "authority's registrar.",
    ),
}


_PARTICIPANTS, *_OTHER_MACHINES = REGISTRY_4.machines
_ENROLMENT = _PARTICIPANTS.transitions[ABSENT, "enrol"]
_REGISTRAR = _PARTICIPANTS.transitions[ENROLLED, "describe"].who
_TRANSITIONS = _PARTICIPANTS.transitions | {
    (ABSENT, "enrol"): replace(
        _ENROLMENT, effect=enrol_for_steps, guards=(*_ENROLMENT.guards, steps_are_for_a_terminal)
    ),
    (ENROLLED, "assign_steps"): Transition(_REGISTRAR, assign_steps, (ENROLLED,), (steps_are_for_a_terminal,)),
    (ENROLLED, "require_steps"): Transition(_REGISTRAR, require_steps, (ENROLLED,), (subject_is_main_registrar,)),
}
REGISTRY_5 = replace(
    REGISTRY_4,
    version=5,
    machines=(replace(_PARTICIPANTS, transitions=_TRANSITIONS), *_OTHER_MACHINES),
    schemas={**REGISTRY_4.schemas, **_SCHEMAS},
)
