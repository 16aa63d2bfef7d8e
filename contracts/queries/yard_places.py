"""Keeps a yard's place to one firm. Validators apply this at intake, as they do the rules of `terminal_gaps`."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from comity._contracts.kernel.machine import REGISTRAR, TERMINAL
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.terminal_gaps import is_valid_payload, owner_in
from comity._contracts.registry.record import REVOKED, Participant, load_participant
from comity._contracts.registry.terminal_steps import CUSTOMS_STEPS
from comity._ledger.statement import Statement

_PLACING_KINDS = (
    "registry.enrol",
    "registry.rotate",
    "registry.change_roles",
    "registry.assign_post",
    "registry.assign_steps",
)


class Yard(NamedTuple):
    terminal: str
    place: str  # without its position

    @property
    def firm(self) -> str:
        names_firm = len(owner_in(self.terminal)) > 1
        return self.terminal.rpartition("/")[0] if names_firm else self.terminal


def yard_of(terminal: str, fields: Mapping[Any, Any]) -> Yard | None:
    """Return the yard that a participant's view or the payload of its enrolment describes, if it is one."""
    steps, post = fields.get("steps"), fields.get("post")
    is_yard = TERMINAL in fields["roles"] and steps and CUSTOMS_STEPS.isdisjoint(steps)
    return Yard(terminal, post.partition("@")[0]) if is_yard and post else None


def enrolled_yards(participants: Iterable[Participant]) -> list[Yard]:
    active = (each for each in participants if any(key.state != REVOKED for key in each.keys))
    return [*filter(None, (yard_of(each.id, _fields_of(each)) for each in active))]


def _fields_of(participant: Participant) -> dict[str, Any]:
    return {"roles": participant.roles, "steps": participant.steps, "post": participant.post}


def may_place_yard(working: WorkingSet, statement: Statement) -> bool:
    signer = load_participant(working, statement.iss) if statement.kind in _PLACING_KINDS else None
    if signer is None or REGISTRAR not in signer.roles or not is_valid_payload(statement):
        return False
    record = load_participant(working, statement.sub)
    return record is None or record.authority == signer.authority


def placed_yard(working: WorkingSet, statement: Statement, earlier: Sequence[Statement] = ()) -> Yard | None:
    """Return the yard that a registrar's statement would leave at a place, after the `earlier` changes of it."""
    if not may_place_yard(working, statement):
        return None
    record = load_participant(working, statement.sub)
    if record and statement.kind == "registry.enrol":  # execution rejects this
        return None
    fields: dict[Any, Any] = _fields_of(record) if record else {}
    for change in (*earlier, statement):
        if bool(fields) != (change.kind == "registry.enrol"):  # execution rejects the others
            fields.update(change.payload)
    return yard_of(statement.sub, fields) if fields else None


def rival_of(yard: Yard, others: Iterable[Yard]) -> str | None:
    """Return another firm's terminal at a yard's place."""
    return next((each.terminal for each in others if each.place == yard.place and each.firm != yard.firm), None)


def place_taken(yard: Yard, enrolled: Sequence[Yard], queued: Iterable[Yard] = ()) -> tuple[Outcome, str] | None:
    """Return the refusal of a yard that is new to another firm's place. One that is there already may stay."""
    rival = None if yard in enrolled else rival_of(yard, [*enrolled, *queued])
    advice = "a yard needs a place of its own, and one firm's ids name it before the last slash, as in kz/agro/scale-1"
    return (Outcome.POST_NOT_OF_TERMINAL, f"this place belongs to the firm of {rival}; {advice}") if rival else None
