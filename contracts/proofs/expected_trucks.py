"""What a border lane may learn of a movement ahead of time, so that it can work through an outage."""

from collections.abc import Callable, Iterable
from hashlib import sha256
from itertools import zip_longest
from typing import Any

from comity._contracts.escort import record as states
from comity._contracts.escort.base.guards import may_act_on_route
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.lane_steps import BEFORE_HANDOVER, LANE_STEPS
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import CLOSED, ENDED
from comity._contracts.kernel.machine import TERMINAL, Issuer
from comity._contracts.proofs.pass_facts import pass_declaration

EXPECTED_STATES = (*BEFORE_HANDOVER, states.HELD, states.OVERDUE, states.DISPUTED)


def is_on_open_route(terminal: Issuer, record: Movement) -> bool:
    is_open, sides = timeline_of(record).phase not in (ENDED, CLOSED), (record.plan.departure, record.plan.destination)
    return is_open and TERMINAL in terminal.roles and terminal.authority in sides and may_act_on_route(terminal, record)


def expects(terminal: Issuer, step: str, record: Movement) -> bool:
    """Return whether a truck has started, has not crossed, and may come to this terminal for this step."""
    is_own_step = terminal.authority == getattr(record.plan, LANE_STEPS[step].side)
    return is_own_step and timeline_of(record).milestone in BEFORE_HANDOVER and is_on_open_route(terminal, record)


def expected_view(get: Callable[[str], bytes | None], record: Movement) -> dict[str, Any]:
    """`get` reads its declarations. The revision leaves out positions, which change all the time."""
    declarations = [pass_declaration(get, *each) for each in record.plan.declarations]
    return {
        "mrn": record.plan.mrn,
        "revision": sha256(record.state.encode() + timeline_of(record).encoded).hexdigest()[:16],
        "stopped": record.state not in BEFORE_HANDOVER or any(each.objection() for each in declarations),
        # Other objections only deny a pass: after an amendment, for example, the goods may still cross online.
        "suspended": any(each.recognition in ("suspended", "withdrawn") for each in declarations),
    }


def plate_rows(records: Iterable[Movement]) -> list[dict[str, str]]:
    """Return the plates of these movements, each with its radio tag if the register has one."""
    tags: dict[str, str] = {}
    for record in records:
        timeline = timeline_of(record)
        for plate, tag in zip_longest((record.vehicle, timeline.trailer), timeline.supplement.additions.tags):
            tags[plate] = tag or tags.get(plate, "")
    return [{"id": plate, "tag": tag} if tag else {"id": plate} for plate, tag in sorted(tags.items()) if plate]
