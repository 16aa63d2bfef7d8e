"""The parts of the contract's definition that no version of `escort` changes."""

from collections.abc import Mapping

from comity._contracts.escort.incidents import INCIDENTS_3, Incident
from comity._contracts.escort.record import Movement, decode_movement, load_movement, movement_key, movement_parties
from comity._contracts.kernel.deferred import deferred_view
from comity._contracts.kernel.identifiers import parse_mrn
from comity._contracts.kernel.listing import Listing
from comity._contracts.kernel.machine import Contract, DeadlineRule, Deadlines, Machine, RecordType, Subject
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import Schema

_RECORD = RecordType(
    Movement,
    movement_key,
    decode_movement,
    load_movement,
    deferred_view("escort_views.movement:movement_view"),
    movement_parties,
)


def escort_contract(
    version: int,
    machine: Machine,
    schemas: Mapping[str, Schema],
    deadlines: Mapping[str, DeadlineRule],
    *,
    listing: Listing | None,
    codes: Mapping[str, Incident] = INCIDENTS_3,
    title: str = "The escort of goods and empty vehicles, and their handover at the border",
) -> Contract:
    return Contract(
        name="escort",
        version=version,
        title=title,
        subject=Subject(parse_mrn, "MRN"),
        listing=listing,
        record=_RECORD,
        machines=(machine,),
        schemas=schemas,
        deadlines=Deadlines(machine.name, lambda movement: movement.deadline_s, deadlines),
        unknown=Outcome.MOVEMENT_UNKNOWN,
        exists=Outcome.MOVEMENT_ALREADY_PLANNED,
        outcomes=range(300, 400),
        sources=(
            "Convention on a common transit procedure (1987), Appendix I",
            "TIR Convention (1975), articles 10 and 11",
            "Revised Kyoto Convention, Specific Annex E, chapter 1",
        ),
        codes=codes,
    )
