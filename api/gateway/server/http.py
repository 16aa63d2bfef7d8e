"""Builds the gateway's HTTP application: routes, request metrics and the limit on open requests.

Guarantees: every error is an RFC 9457 problem document, including FastAPI's own errors. Health checks are served even
when too many requests are open.

`api.gateway.server.serve` opens the ports.
"""

import re
import time
from typing import Any

import structlog
from fastapi import FastAPI, Request
from fastapi.exceptions import RequestValidationError
from fastapi.responses import Response
from prometheus_client import CONTENT_TYPE_LATEST
from starlette.applications import Starlette
from starlette.exceptions import HTTPException
from starlette.middleware.cors import CORSMiddleware
from starlette.requests import ClientDisconnect
from starlette.routing import Match, Route

from comity._api.gateway.core import Gateway
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.routes.callers import require_declared_routes
from comity._api.gateway.routes.common import NO_STORE, instance_of, problem_response
from comity._api.gateway.routes.files import attachments, documents, erasures, holds
from comity._api.gateway.routes.files import official_documents as _official_documents
from comity._api.gateway.routes.files import sealing as _sealing
from comity._api.gateway.routes.files import wanted_attachments as _wanted_attachments
from comity._api.gateway.routes.log import browser as _log_browser
from comity._api.gateway.routes.log import events, evidence, log, statements
from comity._api.gateway.routes.network import enrolment_lists as _enrolment_lists
from comity._api.gateway.routes.network import (
    enrolments,
    governance,
    membership,
    reference,
    status,
    terminal_gaps,
    underived_trips,
)
from comity._api.gateway.routes.pages import api_page, console, verify
from comity._api.gateway.routes.proofs import bundles as _bundles
from comity._api.gateway.routes.proofs import certificates, lanes, proofs
from comity._api.gateway.routes.proofs import freshness as _freshness
from comity._api.gateway.routes.records import (
    alerts,
    contracts,
    formats,
    gates,
    inbound,
    live_lanes,
    lookup,
    own_work,
    profiles,
    recalls,
    records,
    tares,
    truck_hold_list,
    work,
)
from comity._api.gateway.routes.records import any_contract as _any_contract
from comity._api.gateway.routes.records import citations as _citations
from comity._api.gateway.routes.records import firms as _firms
from comity._api.gateway.routes.records import fleet as _fleet
from comity._api.gateway.routes.records import objections as _objections
from comity._api.gateway.routes.records import trials as _trials
from comity._api.gateway.routes.records import verdicts as _verdicts
from comity._api.gateway.routes.records import whereabouts as _whereabouts
from comity._api.gateway.routes.reports import mirror as _mirror
from comity._api.gateway.routes.reports import statistics
from comity._api.gateway.routes.reports import traffic as _traffic
from comity._api.gateway.server import response_notes
from comity._api.gateway.server.admission import RequestAdmission, needs_slot, reads_ledger
from comity._api.gateway.server.fast_path import App, FastPathMiddleware, Message, Receive, Scope, Send
from comity._api.gateway.server.openapi import complete
from comity._api.protocol.problems import Problem
from comity._contracts.queries.names import suggestion

# In matching order.
ROUTES = (
    statements,
    _trials,
    _firms,
    attachments,
    _wanted_attachments,
    erasures,
    holds,
    documents,
    _official_documents,
    certificates,
    proofs,
    _freshness,
    profiles,
    formats,  # before `records`: a UCR may contain slashes, so those routes match any suffix
    inbound,
    _citations,
    _whereabouts,
    _objections,
    _verdicts,
    live_lanes,
    truck_hold_list,
    recalls,
    own_work,
    tares,
    alerts,
    work,
    records,
    lookup,
    statistics,
    _traffic,
    _mirror,
    _fleet,
    _bundles,
    _sealing,
    _log_browser,
    _enrolment_lists,
    terminal_gaps,
    underived_trips,
    reference,
    contracts,
    _any_contract,
    governance,
    log,
    membership,
    events,
    evidence,
    status,
    enrolments,
    gates,
    lanes,
    verify,
    api_page,
    console,
)
ALL_ROUTES = [route for module in ROUTES for route in module.router.routes if isinstance(route, Route)]
# Routes with their own HEAD handler, which avoids building the body.
HEAD_ROUTES = [route for route in ALL_ROUTES if "HEAD" in (route.methods or ())]
API_VERSION = "1"
REQUESTS_MAX = 1_024

logger = structlog.get_logger("comity.api.gateway._server.http")

DESCRIPTION = """\
The interface of one authority to the ledger that two customs authorities share.

**Send.** A statement is signed by its issuer, so sending it needs no token. It is *committed* when it is on the disks
of both authorities, and *final* when validators of both have executed and cosigned it.

**Read.** Most reads need a token: `Authorization: Bearer` with a JWT that the participant signs with its enrolled key.
Its header has `alg` (`EdDSA` or `Ed25519` for an Ed25519 key, `ES256` for a P-256 key) and `kid` (the thumbprint, hex).
Its claims are `iss` (participant id), `aud` (`token_audience` of `GET /v1/status`; valid only for the gateways of this
authority), `genesis_sha256` (as in `GET /v1/status`; binds it to this ledger), `iat`, and `exp` (at most five minutes
later). `comity token` prints one. Without a token the answer is 401. If you may not see
something, the answer is 404, as if it did not exist.

Every `GET` also works as `HEAD`. `OPTIONS` lists the methods of an address. Not every route supports every filter.
If you pass one that only other routes support, the answer is not filtered by it. The ignored filters are then named
in the header `Comity-Ignored-Filters`, and in JSON as `ignored_filters`.

A list, search or figure may lack a record that the servers have set aside after an error. Its JSON then has
`set_aside`, with the keys of those that you may see. Past a hundred, `set_aside_unnamed` counts the rest. The header
`Comity-Set-Aside` has the sum of both.
"""


class AdmissionMiddleware:
    """ASGI middleware that limits open requests and measures the time until each response starts.

    Metrics are labelled by operation, never by path, which callers control. At most `REQUESTS_MAX` requests run at
    once, divided as `api.gateway.access.capacity` describes. The others get 429.
    """

    def __init__(self, app: App, gateway: Gateway) -> None:
        self._app = app
        self._gateway = gateway
        self._admission = RequestAdmission(gateway)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http":
            await self._app(scope, receive, send)
            return
        started_s = time.perf_counter()
        if scope["method"] == "HEAD" and not any(each.matches(scope)[0] is Match.FULL for each in HEAD_ROUTES):
            scope, receive, send = _without_body(scope, receive, send)

        def observe(status: int) -> None:
            operation = getattr(scope.get("route"), "operation_id", None) or "none"
            seconds = time.perf_counter() - started_s
            self._gateway.metrics.observe_request(operation, status, seconds)
            logger.debug("request", operation=operation, status=status, ms=round(seconds * 1000, 2))

        async def measured_send(message: Message) -> None:
            if message["type"] == "http.response.start":
                observe(message["status"])
            await send(message)

        holder = None
        if needs_slot(scope):
            holder, receive = await self._admission.admit(scope, receive, REQUESTS_MAX)
            if holder is None:
                detail = "too many requests are open, in all or from your address"
                problem = Problem("overloaded", detail, retry_after_ms=1_000)
                await problem_response(problem, instance_of(scope))(scope, receive, measured_send)
                return
        try:
            if reads_ledger(scope):
                await self._gateway.catch_up()
            await self._app(scope, receive, measured_send)
        except ClientDisconnect:
            raise
        except Exception:
            # An outer middleware sends the response. An error in the middle of a response counts too.
            observe(500)
            raise
        finally:
            if holder is not None:
                self._admission.places.release(holder)


def _without_body(scope: Scope, receive: Receive, send: Send) -> tuple[Scope, Receive, Send]:
    """Turn a HEAD request into a GET whose response ends after its headers (RFC 9110 section 9.3.2)."""
    answered = False

    async def receive_until_answered() -> Message:
        return {"type": "http.disconnect"} if answered else await receive()

    async def send_headers(message: Message) -> None:
        nonlocal answered
        if answered:
            return
        await send(message)
        if message["type"] == "http.response.start":
            answered = True
            await send({"type": "http.response.body", "body": b"", "more_body": False})

    return {**scope, "method": "GET"}, receive_until_answered, send_headers


def methods_of(scope: Scope) -> list[str]:
    """Return all HTTP methods that the path of a request supports."""
    found = (route.methods or () for route in ALL_ROUTES if route.matches(scope)[0] is not Match.NONE)
    methods = {method for methods in found for method in methods}
    return sorted(methods | {"OPTIONS"} | ({"HEAD"} if "GET" in methods else set()))


def create_app(gateway: Gateway) -> FastAPI:
    """Create the HTTP application. The caller starts and closes the gateway.

    Raises Misuse if a route does not declare who may call it.
    """
    app = FastAPI(
        title="Comity gateway",
        version=API_VERSION,
        description=DESCRIPTION,
        # FastAPI's pages load scripts from a public CDN; `/docs` is our own (`api.gateway.routes.pages.api_page`).
        docs_url=None,
        redoc_url=None,
        openapi_url="/openapi.json",
        # Behind a proxy, its redirect would lose the scheme, the port and the prefix.
        redirect_slashes=False,
    )
    app.state.gateway = gateway
    app.add_middleware(response_notes.ResponseNotesMiddleware, gateway=gateway)
    app.add_middleware(FastPathMiddleware, gateway=gateway)
    app.add_middleware(AdmissionMiddleware, gateway=gateway)  # the last is the outermost
    if gateway.config.cors_origins:
        # Without credentials: callers prove themselves by tokens and signatures, never by cookies.
        app.add_middleware(
            CORSMiddleware,
            allow_origins=gateway.config.cors_origins,
            allow_methods=["*"],
            allow_headers=["*"],
            expose_headers=[
                *response_notes.HEADERS,
                "Content-Disposition",
                "Date",
                "ETag",
                "Link",
                "Location",
                "Retry-After",
                "WWW-Authenticate",
            ],
        )
    # `include_router` would analyse every operation again, for each application and during its first requests.
    app.router.routes.extend(ALL_ROUTES)
    require_declared_routes(app.routes)

    @app.exception_handler(Problem)
    async def on_problem(request: Request, problem: Problem) -> Response:
        return problem_response(problem, instance_of(request.scope))

    @app.exception_handler(StorageUnavailable)
    async def on_outage(request: Request, error: StorageUnavailable) -> Response:
        return problem_response(disk_problem(error), instance_of(request.scope))

    @app.exception_handler(RequestValidationError)
    async def on_invalid(request: Request, error: RequestValidationError) -> Response:
        first = error.errors()[0]
        where = ".".join(str(part) for part in first["loc"])
        detail = f"{where}: {first['msg']}".lower()
        if first["type"] == "literal_error":
            detail += suggestion(str(first["input"]), re.findall(r"'([^']*)'", first["ctx"]["expected"]))
        return problem_response(Problem("bad_request", detail), instance_of(request.scope))

    @app.exception_handler(HTTPException)
    async def on_http(request: Request, error: HTTPException) -> Response:
        if error.status_code == 405:
            allowed = {"Allow": ", ".join(methods_of(request.scope))}
            if request.method == "OPTIONS":
                return Response(status_code=204, headers={**NO_STORE, **allowed})
            error.headers = {**(error.headers or {}), **allowed}
        code = {404: "not_found", 405: "method_not_allowed", 413: "too_large"}.get(error.status_code, "bad_request")
        response = problem_response(Problem(code), instance_of(request.scope))
        for name, value in (error.headers or {}).items():
            response.headers[name] = value
        return response

    @app.exception_handler(Exception)
    async def on_failure(request: Request, error: Exception) -> Response:
        # Log the route, not the path, which names declarations, movements and people.
        route = getattr(request.scope.get("route"), "path", "")
        logger.error("request_failed", method=request.method, route=route, exc_info=error)
        return problem_response(Problem("internal"), instance_of(request.scope))

    _describe_api(app)
    return app


def create_metrics_app(gateway: Gateway) -> Starlette:
    """Create an application that serves only `/metrics`, for a separate listener."""

    async def metrics(request: Request) -> Response:
        return Response(await gateway.metrics.scrape(), headers={"Content-Type": CONTENT_TYPE_LATEST})

    return Starlette(routes=[Route("/metrics", metrics)])


def _describe_api(app: FastAPI) -> None:
    build = app.openapi

    def openapi() -> dict[str, Any]:
        if app.openapi_schema is None:
            app.openapi_schema = complete(build(), ALL_ROUTES)
        return app.openapi_schema

    app.openapi = openapi  # type: ignore[method-assign]
