"""What a terminal's enrolment must say. A validator's intake and dry runs apply it, but execution does not.

### What a terminal needs

Validators refuse to enrol or change a terminal unless it meets these rules:

- **It has steps.** Otherwise two yards could record a crossing that no customs lane has seen.
- **A yard has a place of its own** as its `post`, such as `KZ/ELEVATOR-7@46700000,82700000`. Otherwise it could read
  and load its neighbour's trucks. A border post will not do, because every plan names it.
- **A place belongs to one firm.** A firm's terminals have the same id up to the last slash, such as
  `kz/agro/scale-1` and `kz/agro/gate`. An id that names no firm, such as `kz/scale-1` or `kz/yard/agro`, shares
  its place with no other. A place is free again once all keys of its terminals are revoked. They get no new key
  while another firm has it. Each validator checks this by itself, so do not give one place to two firms at the same
  moment through different gateways.
- **A customs lane has an id of its authority.** That begins with the authority's name, as in `kz-kgd/ayagoz/scale-1`.
  At the border, it may instead name a post, as in `kz/bakhty/lane-1`, or be an installation's `kz/lane/NAME`. Otherwise
  a yard could get the steps of customs by mistake.

[Terminals of earlier releases](docs/reference/old-data.md#terminals) keep working.
"""

import re
from collections.abc import Collection, Mapping
from enum import StrEnum
from typing import Any

from comity._contracts.corridors.in_force import corridor_in_state
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.machine import OFFICER, REGISTRAR, TERMINAL
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.payloads import validate_payload
from comity._contracts.registry.record import Participant, load_participant
from comity._contracts.registry.terminal_steps import CUSTOMS_STEPS
from comity._ledger.statement import Statement

REGISTRY_WITH_STEPS = 5
# The payload of `registry.require_steps`, which a new network signs before its first terminal.
STEPS_REQUIRED: dict[str, Any] = {"reason": "Every terminal has its steps."}
_KINDS_OF_YARD = ("yard", "elevator", "warehouse", "depot")
_KINDS_OF_TERMINAL = ("lane", "terminal", "scale", "weighbridge", "gate", *_KINDS_OF_YARD)
_ENROL = "registry.enrol"
# The field of the participant that each event replaces.
_FIELD_CHANGED = {"registry.change_roles": "roles", "registry.assign_steps": "steps", "registry.assign_post": "post"}


class Gap(StrEnum):
    """What a terminal lacks."""

    STEPS = "steps"
    PLACE = "place"
    CUSTOMS_ID = "customs_id"


# The console translates each clause.
EXPLANATIONS = {
    Gap.STEPS: "a terminal needs its steps; a customs lane has offer, accept or control, and any other is a yard",
    Gap.PLACE: "a yard needs a place of its own, which is no border post; equipment of customs needs the step control",
    Gap.CUSTOMS_ID: "a yard gets no offer, accept or control; "
    "equipment of customs needs an id that begins with the authority's name, or names its border post",
}
_NEW_TERMINAL_BY_ROLE = "a change of roles gives no steps; enrol the terminal under a new id"


def terminal_gap(terminal_id: str, authority: str, terminal: Mapping[Any, Any], corridor: Corridor) -> Gap | None:
    """Return what is lacking in `terminal`, which is a participant's view or the payload of its enrolment."""
    roles: Collection[str] = terminal["roles"]
    if TERMINAL not in roles or OFFICER in roles:
        return None
    if not terminal.get("steps"):
        return Gap.STEPS
    post = terminal.get("post")
    has_own_place = bool(post) and corridor.post(str(post)) is None
    if CUSTOMS_STEPS.isdisjoint(terminal["steps"]):
        return None if has_own_place else Gap.PLACE
    is_of_border = not has_own_place and _is_border_id(terminal_id, corridor)
    return None if is_of_border or terminal_id.startswith(f"{authority}/") else Gap.CUSTOMS_ID


def owner_in(terminal_id: str) -> list[str]:
    """Return the parts of an id after its country, without a first word that only says what kind of thing it is."""
    parts = terminal_id.split("/")[1:]
    return parts[1:] if parts[1:] and parts[0] in _KINDS_OF_TERMINAL else parts


def _is_border_id(terminal_id: str, corridor: Corridor) -> bool:
    names = (name for post in corridor.posts for name in (post.code.rpartition("/")[2], *post.names.values()))
    owner = re.sub(r"-\d+$", "", "".join(owner_in(terminal_id)[:1]))
    kind = "".join(terminal_id.split("/")[1:2])
    return kind == "lane" or (
        kind not in _KINDS_OF_YARD and owner in (name.lower().replace(" ", "-") for name in names)
    )


def gap_of(participant: Participant, corridor: Corridor) -> Gap | None:
    return terminal_gap(participant.id, participant.authority, _fields_of(participant), corridor)


def _fields_of(participant: Participant) -> dict[str, Any]:
    return {name: getattr(participant, name) for name in _FIELD_CHANGED.values()}


def has_steps(working: WorkingSet) -> bool:
    """Return whether the registry in force can record a terminal's steps."""
    return contract_version(working, "registry") >= REGISTRY_WITH_STEPS


def new_terminal_gap(working: WorkingSet, state: StateView, statement: Statement) -> tuple[Outcome, str] | None:
    """Return the refusal of a statement that would leave a terminal with a gap, or None.

    `state` has the parameters. Whatever else is wrong with a statement is left to its execution, which says why.
    """
    kind, payload = statement.kind, statement.payload
    if (kind != _ENROL and kind not in _FIELD_CHANGED) or not has_steps(working):
        return None
    signer, record = load_participant(working, statement.iss), load_participant(working, statement.sub)
    if signer is None or REGISTRAR not in signer.roles or not is_valid_payload(statement):
        return None
    corridor = corridor_in_state(state.get)
    if record is None:
        gap = terminal_gap(statement.sub, signer.authority, payload, corridor) if kind == _ENROL else None
        return None if gap is None else (_outcome_of(gap), EXPLANATIONS[gap])
    # A terminal that is incomplete already is repaired one statement at a time.
    if kind == _ENROL or record.authority != signer.authority or gap_of(record, corridor):
        return None
    changed = _FIELD_CHANGED[kind]
    gap = terminal_gap(record.id, record.authority, _fields_of(record) | {changed: payload.get(changed)}, corridor)
    if gap is None:
        return None
    return _outcome_of(gap), EXPLANATIONS[gap] if TERMINAL in record.roles else _NEW_TERMINAL_BY_ROLE


def _outcome_of(gap: Gap) -> Outcome:
    return Outcome.PAYLOAD_IDENTIFIER_INVALID if gap is Gap.CUSTOMS_ID else Outcome.PAYLOAD_FIELD_MISSING


def is_valid_payload(statement: Statement) -> bool:
    payload: Any = statement.payload
    try:
        validate_payload(statement.kind, payload)
    except PayloadError:
        return False
    return True
