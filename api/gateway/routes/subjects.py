"""Validates the declaration, movement or participant in a URL path, and checks that the caller may see it."""

from typing import Annotated

from fastapi import Path

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_MRN, EXAMPLE_UCR
from comity._api.gateway.routes.common import validate_identifier
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.identifiers import parse_mrn, parse_participant_id, parse_ucr

UcrInPath = Annotated[str, Path(description="Unique consignment reference.", examples=[EXAMPLE_UCR])]
MrnInPath = Annotated[str, Path(description="Movement reference number.", examples=[EXAMPLE_MRN])]
ParticipantInPath = Annotated[str, Path(description="Participant id.", examples=["kz/truck/t-001"])]


# A hidden subject gets the same response as a missing one.


async def check_sees_declaration(gateway: Gateway, caller: Principal, ucr: str) -> None:
    """Raise a Problem unless `ucr` is a valid UCR and the caller may see its declaration."""
    validate_identifier(parse_ucr, ucr)
    if not await gateway.access.may_see_declaration(caller, ucr):
        raise Problem("not_found")


async def check_sees_movement(gateway: Gateway, caller: Principal, mrn: str) -> None:
    """Raise a Problem unless `mrn` is a valid MRN and the caller may see its movement."""
    validate_identifier(parse_mrn, mrn)
    if not await gateway.access.may_see_movement(caller, mrn):
        raise Problem("not_found")


def check_sees_participant(caller: Principal, participant_id: str) -> None:
    """Raise a Problem unless the participant id is valid and the caller may see that participant."""
    validate_identifier(parse_participant_id, participant_id)
    if not caller.sees_all and caller.id != participant_id:
        raise Problem("not_found")
