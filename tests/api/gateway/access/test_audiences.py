"""Every operation declares who may call it or is public, and a gateway does not start otherwise."""

import pytest
from fastapi import APIRouter
from starlette.applications import Starlette
from starlette.routing import Mount

from comity._api.gateway.access.audiences import PUBLIC
from comity._api.gateway.routes.callers import OwnOfficer, require_declared_routes
from comity._api.gateway.routes.common import CallerDep
from comity._api.gateway.routes.reports.filters import PostDep
from comity._api.gateway.server import http
from comity._api.gateway.server.grpc_service import DeviceService
from comity._ledger.errors import Misuse
from tests.support.access.questions import CALLS
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN, KZ, KZ_SYSTEM


async def anonymous() -> None: ...
async def authenticated(caller: CallerDep) -> None: ...
async def filtered(post: PostDep) -> None: ...
async def for_officers(caller: OwnOfficer) -> None: ...


def route_to(endpoint, path="/v1/secrets"):
    router = APIRouter()
    router.get(path)(endpoint)
    return router.routes[0]


def test_every_route_declares_its_callers_or_is_public():
    require_declared_routes(http.ALL_ROUTES)


def test_the_public_list_names_only_operations_that_exist():
    served = {f"{method} {route.path_format}" for route in http.ALL_ROUTES for method in route.methods}
    assert PUBLIC - served - {f"gRPC {name}" for name in CALLS} == {"GET /openapi.json"}  # FastAPI adds that one


@pytest.mark.parametrize(
    "route",
    [
        route_to(anonymous),
        route_to(authenticated),
        route_to(filtered),
        route_to(for_officers, "/v1/status"),
        Mount("/v1/secrets", Starlette()),
    ],
    ids=["nothing", "only a token", "only a filter's token", "both public and declared", "a mount"],
)
def test_a_gateway_does_not_start_with_a_route_that_declares_nothing(route, monkeypatch):
    monkeypatch.setattr(http, "ALL_ROUTES", [*http.ALL_ROUTES, route])
    with pytest.raises(Misuse, match=f"{route.path}.*expected either an audience"), local_gateway():
        pass


def test_a_declaration_alone_keeps_others_from_a_route(monkeypatch):
    monkeypatch.setattr(http, "ALL_ROUTES", [*http.ALL_ROUTES, route_to(for_officers)])
    with local_gateway() as gateway:
        statuses = {who: gateway.request("GET", "secrets", who).status_code for who in (KZ, CN, KZ_SYSTEM, "kz/nobody")}
    assert statuses == {KZ: 200, CN: 404, KZ_SYSTEM: 404, "kz/nobody": 401}


def test_a_gateway_does_not_start_with_a_grpc_method_that_declares_nothing():
    class Careless(DeviceService):
        async def Events(self, request, context): ...

    with pytest.raises(Misuse, match="gRPC Events: expected either an audience"):
        Careless(None)
