"""The types by which a route declares who may call it, as in `caller: OwnOfficer`.

FastAPI admits the caller before the route runs. `CallerDep` only authenticates, and declares nothing.
"""

from collections.abc import Awaitable, Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Annotated

from fastapi import Depends, Request
from fastapi.dependencies.models import Dependant
from fastapi.routing import APIRoute
from starlette.routing import BaseRoute, Route

from comity._api.gateway.access import audiences
from comity._api.gateway.access.audiences import PARTICIPANTS, Audience, require_declarations
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.routes.subjects import check_sees_declaration, check_sees_movement

# The key of the admitted caller in a request's scope.
CALLER = "comity.caller"


@dataclass(frozen=True, eq=False)
class Admission:
    """A dependency that admits an audience. `check_subject` narrows it to the viewers of the path's `parameter`."""

    audience: Audience
    check_subject: Callable[[Gateway, Principal, str], Awaitable[None]] | None = None
    parameter: str = ""

    async def __call__(self, request: Request) -> Principal:
        gateway: Gateway = request.app.state.gateway
        caller = await self.audience.admit(gateway.access, request.headers.get("authorization"))
        if self.check_subject is not None:
            await self.check_subject(gateway, caller, request.path_params[self.parameter])
        request.scope[CALLER] = caller
        return caller


AnyParticipant = Annotated[Principal, Depends(Admission(PARTICIPANTS))]
DeclarationViewer = Annotated[Principal, Depends(Admission(PARTICIPANTS, check_sees_declaration, "ucr"))]
MovementViewer = Annotated[Principal, Depends(Admission(PARTICIPANTS, check_sees_movement, "mrn"))]
CustomsOrAuditor = Annotated[Principal, Depends(Admission(audiences.CUSTOMS_AND_AUDITORS))]
CustomsAuditorOrAgency = Annotated[Principal, Depends(Admission(audiences.CUSTOMS_AUDITORS_AND_AGENCIES))]
AnyOfficer = Annotated[Principal, Depends(Admission(audiences.OFFICERS))]
AnyRegistrar = Annotated[Principal, Depends(Admission(audiences.REGISTRARS))]
AnyOfficerOrRegistrar = Annotated[Principal, Depends(Admission(audiences.OFFICERS_AND_REGISTRARS))]
AnyTerminal = Annotated[Principal, Depends(Admission(audiences.TERMINALS))]
AnyCustomsLane = Annotated[Principal, Depends(Admission(audiences.CUSTOMS_LANES))]
OwnCustomsOrAuditor = Annotated[Principal, Depends(Admission(audiences.OWN_CUSTOMS_AND_AUDITORS))]
OwnOfficer = Annotated[Principal, Depends(Admission(audiences.OWN_OFFICERS))]
AlertedOfficer = Annotated[Principal, Depends(Admission(audiences.ALERTED_OFFICERS))]
OwnSystem = Annotated[Principal, Depends(Admission(audiences.OWN_SYSTEMS))]
OwnRegistrar = Annotated[Principal, Depends(Admission(audiences.OWN_REGISTRARS))]
OwnOfficerOrSystem = Annotated[Principal, Depends(Admission(audiences.OWN_OFFICERS_AND_SYSTEMS))]
OwnOfficerOrRegistrar = Annotated[Principal, Depends(Admission(audiences.OWN_OFFICERS_AND_REGISTRARS))]
OwnTerminal = Annotated[Principal, Depends(Admission(audiences.OWN_TERMINALS))]
OwnTerminalOrTruck = Annotated[Principal, Depends(Admission(audiences.OWN_TERMINALS_AND_TRUCKS))]


def _has_admission(dependant: Dependant) -> bool:
    return isinstance(dependant.call, Admission) or any(map(_has_admission, dependant.dependencies))


def _operations(route: BaseRoute) -> Iterator[str]:
    if not isinstance(route, Route) or not route.methods:  # a mount, for example, would serve unknown operations
        yield repr(route)
        return
    for method in route.methods:
        yield f"{'GET' if method == 'HEAD' else method} {route.path_format}"


def require_declared_routes(routes: Iterable[BaseRoute]) -> None:
    """Raise Misuse unless each route either declares who may call it or is public."""
    for route in routes:
        is_declared = isinstance(route, APIRoute) and _has_admission(route.dependant)
        require_declarations(dict.fromkeys(_operations(route), is_declared))
