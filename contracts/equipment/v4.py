"""Version 4 of the `equipment` contract: an entry can name the carrier that operates the equipment."""

from dataclasses import replace

from comity._contracts.equipment.v3 import EQUIPMENT_3
from comity._contracts.kernel.identifiers import parse_participant_id
from comity._contracts.kernel.machine import CARRIER, Context, Machine, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Field, identifier
from comity._contracts.registry.record import load_participant

_PROPOSALS = ("register", "revise")
_CARRIER = Field(
    "carrier",
    identifier(parse_participant_id, "participant id"),
    False,
    "the firm that operates it, whose requests a connector may then plan",
)


@refuses(Outcome.EQUIPMENT_CARRIER_UNKNOWN)
def carrier_is_enrolled(ctx: Context) -> Outcome | None:
    """If it names a carrier, that participant is enrolled as one."""
    if "carrier" not in ctx.payload:
        return None
    firm = load_participant(ctx.working, ctx.payload["carrier"])
    return None if firm and CARRIER in firm.roles else Outcome.EQUIPMENT_CARRIER_UNKNOWN


def _guarded(machine: Machine) -> Machine:
    rows = dict(machine.transitions)
    for (state, event), row in machine.transitions.items():
        if event in _PROPOSALS:
            rows[state, event] = replace(row, guards=(*row.guards, carrier_is_enrolled))
    return replace(machine, transitions=rows)


EQUIPMENT_4 = replace(
    EQUIPMENT_3,
    version=4,
    machines=tuple(map(_guarded, EQUIPMENT_3.machines)),
    schemas={
        event: replace(schema, fields=(*schema.fields, _CARRIER)) if event in (*_PROPOSALS, "attest") else schema
        for event, schema in EQUIPMENT_3.schemas.items()
    },
)
