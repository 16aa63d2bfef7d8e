"""Shared code of the HTTP routes: authentication, size-limited bodies, identifiers and OpenAPI descriptions."""

import asyncio
import json
from collections.abc import Callable, Mapping, MutableMapping
from typing import Annotated, Any, Literal
from urllib.parse import quote

from fastapi import Depends, Query, Request
from fastapi.responses import Response
from pydantic import BaseModel, ValidationError
from starlette.requests import ClientDisconnect

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.records import ProblemDocument
from comity._api.gateway.routes.spelling import refuse_misspelt_parameters
from comity._api.protocol.problems import CONTENT_TYPE, PROBLEMS, Problem, type_of
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.identify import require_canonical

PROBLEM_SCHEMA = {"$ref": f"#/components/schemas/{ProblemDocument.__name__}"}
BODY_TIMEOUT_S = 10.0
NO_STORE = {"Cache-Control": "no-store"}
COSE = "application/cose"


async def gateway_of(request: Request) -> Gateway:
    """Return the application's gateway. This is async because FastAPI runs synchronous dependencies in a thread."""
    gateway: Gateway = request.app.state.gateway
    return gateway


async def _gateway_for_query(request: Request) -> Gateway:
    refuse_misspelt_parameters(request)
    return await gateway_of(request)


# Every route that reads the ledger has this dependency, so none has to remember to check its query.
GatewayDep = Annotated[Gateway, Depends(_gateway_for_query)]


async def caller_of(request: Request) -> Principal:
    """Return the participant that the request's bearer token authenticates."""
    gateway: Gateway = request.app.state.gateway
    return await gateway.access.authenticate(request.headers.get("authorization"))


CallerDep = Annotated[Principal, Depends(caller_of)]


LINEARIZABLE = "linearizable"
Consistency = Annotated[
    Literal["local", "linearizable"],
    Query(
        description=(
            "`local`: what the answering validator has executed so far. `linearizable`: everything that was "
            "committed anywhere before the request. This needs an answer from a majority of the validators; "
            "without one it is 503 `read_not_confirmed`."
        )
    ),
]


def json_response(document: Any, status: int = 200, headers: Mapping[str, str] | None = None) -> Response:
    """Return a compact JSON response, without validating it against a model."""
    content = json.dumps(document, separators=(",", ":"), ensure_ascii=False).encode()
    return Response(content, status, headers, media_type="application/json")


def instance_of(scope: MutableMapping[str, Any]) -> str:
    """Return the path of a request as a fully percent-encoded URI reference (RFC 3986)."""
    raw = scope.get("raw_path") or quote(scope["path"]).encode()
    path = quote(raw, safe="/%:@!$&'()*+,;=~")
    # A leading "//" would be read as a host name.
    return f"/.{path}" if path.startswith("//") else path


def problem_response(problem: Problem, instance: str | None = None) -> Response:
    """Return the RFC 9457 response for a problem."""
    content = json.dumps(problem.document(instance), separators=(",", ":"), ensure_ascii=False).encode()
    return Response(content, problem.row.status, {**NO_STORE, **problem.headers()}, media_type=CONTENT_TYPE)


def too_large(limit_bytes: int, got_bytes: int | str) -> Problem:
    return Problem("too_large", f"body is too large: expected at most {limit_bytes} bytes, got {got_bytes}")


async def read_body(request: Request, limit_bytes: int, timeout_s: float | None = None) -> bytes:
    """Read the request body. Raises a Problem as soon as it is too large or too slow, or if it is compressed."""
    coding = request.headers.get("content-encoding", "identity").strip().lower()
    if coding not in ("", "identity"):
        raise Problem("unsupported_media_type", f"content-encoding: expected none, got {coding[:40]!r}")
    timeout_s = BODY_TIMEOUT_S if timeout_s is None else timeout_s
    declared = request.headers.get("content-length")
    if declared is not None and declared.isascii() and declared.isdigit() and int(declared[:20]) > limit_bytes:
        raise too_large(limit_bytes, declared[:20])
    chunks = []
    size_bytes = 0
    try:
        # A slower sender would occupy a slot that others need.
        async with asyncio.timeout(timeout_s):
            async for chunk in request.stream():
                size_bytes += len(chunk)
                if size_bytes > limit_bytes:
                    raise too_large(limit_bytes, "more")
                chunks.append(chunk)
    except TimeoutError as error:
        raise Problem("body_too_slow", f"the body did not arrive within {timeout_s:.0f} s") from error
    except ClientDisconnect as error:  # a device lost its connection; this is not a server error
        raise Problem("bad_request", "the connection was closed before the body was complete") from error
    return b"".join(chunks)


async def read_model[M: BaseModel](request: Request, model: type[M], limit_bytes: int) -> M:
    """Read a JSON body. Raises a Problem that names the first member that is wrong."""
    try:
        return model.model_validate_json(await read_body(request, limit_bytes))
    except ValidationError as error:
        first = error.errors()[0]
        where = ".".join(map(str, first["loc"])) or "body"
        raise Problem("bad_request", f"{where}: {first['msg']}".lower()) from error


def validate_identifier(parse: Callable[[str], object], text: str) -> str:
    """Validate an identifier from a URL and return it. Raises a Problem that may suggest the intended one."""
    try:
        return require_canonical(parse, text)
    except IdentifierError as error:
        raise Problem("bad_identifier", str(error)) from error


def problems(*codes: str) -> dict[int | str, dict[str, Any]]:
    """Return the OpenAPI description of these problem responses, with an example of each."""
    by_status: dict[int | str, dict[str, Any]] = {}
    # An operation that needs stored files or records also needs the storage to be up.
    implied = ("storage_unavailable",) if "attachments_not_kept" in codes else ()
    for code in dict.fromkeys((*codes, *implied)):
        row = PROBLEMS[code]
        response = by_status.setdefault(
            row.status, {"description": "", "content": {CONTENT_TYPE: {"schema": PROBLEM_SCHEMA, "examples": {}}}}
        )
        response["description"] = "; ".join(filter(None, [response["description"], f"`{type_of(code)}` {row.title}"]))
        example = Problem(code, row.description or row.title)
        if row.status in (429, 503):
            example.retry_after_ms = 1_000
            response["headers"] = {"Retry-After": {"description": "Seconds", "schema": {"type": "integer"}}}
        if code == "authority_unreachable":
            example.missing_authorities = ("cn-gacc",)
        if code == "rejected":
            example.outcome_code, example.outcome = 307, "declaration_not_released"
        response["content"][CONTENT_TYPE]["examples"][code] = {"value": example.document()}
    return by_status


def example(value: Any, description: str = "OK", media_type: str = "application/json") -> dict[str, Any]:
    """Return the OpenAPI description of a successful response with an example."""
    return {"description": description, "content": {media_type: {"example": value}}}


def signed_body(description: str) -> dict[str, Any]:
    """Return the OpenAPI description of a request body that is one signed statement."""
    content = {COSE: {"schema": {"type": "string", "format": "binary"}, "example": "d2845893… (binary)"}}
    return {"requestBody": {"required": True, "description": description, "content": content}}


AUTHENTICATION = (
    "token_missing",
    "token_malformed",
    "token_expired",
    "token_too_long",
    "token_wrong_audience",
    "token_binding_required",
    "token_untrusted",
)
