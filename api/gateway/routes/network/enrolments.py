"""Enrolment requests over HTTP: anybody may send one, and this authority's registrars list and decline them.

A request enrols nobody. A registrar checks the key with the person, and then signs `registry.enrol`, or
`registry.rotate` if the participant already has a key.
"""

from contextlib import suppress
from typing import Annotated, Any

from fastapi import APIRouter, Path, Request
from fastapi.responses import Response
from pydantic import BaseModel, ConfigDict, Field, ValidationError

from comity._api.documents.formats.enrolment_list import PRIVILEGED_ROLES
from comity._api.gateway.files.storage.threads import in_storage_thread
from comity._api.gateway.models.records import DeclinedRequest, EnrolmentRequests, Hex32
from comity._api.gateway.routes.callers import OwnRegistrar
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    read_body,
)
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import read_record
from comity._contracts.kernel.identifiers import IdentifierError, parse_participant_id
from comity._contracts.kernel.machine import ROLES
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Malformed

MAX_BODY_BYTES = 16 * 1024

router = APIRouter(tags=["enrolments"])


class EnrolmentRequest(BaseModel):
    """A request to enrol a newly created public key."""

    model_config = ConfigDict(extra="forbid")

    participant: Annotated[str, Field(max_length=64)]
    key: Annotated[str, Field(max_length=8192, pattern=r"^(?:[0-9a-f]{2})+$")]
    roles: Annotated[list[str], Field(min_length=1, max_length=len(ROLES))]
    description: Annotated[str | None, Field(max_length=500)] = None
    repeat: bool = Field(False, description="Only keep an earlier request alive. The answer has `declined`.")


_REQUEST = {
    "participant": "kz-kgd/officer-17",
    "key": "a4010220012158…",
    "roles": ["customs.officer"],
    "description": "A. Omarova, Bakhty",
}
_THUMBPRINT: Hex32 = "6f1c2f6b0c9d7a3e5b8d4f20a1c3e5f7092b4d6f8a1c3e5072b4d6f8091a3c5e"
_LISTED = {**_REQUEST, "thumbprint": _THUMBPRINT, "since_ms": 1_795_312_800_123, "enrolled": False, "privileged": True}


@router.post(
    "/v1/enrolments",
    operation_id="askToBeEnrolled",
    summary="Ask this authority's registrar to enrol a key",
    description=(
        "Needs no token. This enrols nobody: the registrar compares the key's thumbprint with the person, "
        "and signs `registry.enrol`, or `registry.rotate` if the participant is enrolled already. The "
        "gateway keeps the request for an hour, even across a restart. After that, send it again."
    ),
    openapi_extra={
        "requestBody": {
            "required": True,
            "content": {"application/json": {"schema": EnrolmentRequest.model_json_schema(), "example": _REQUEST}},
        }
    },
    responses={
        200: example({"thumbprint": _THUMBPRINT}),
        **problems("bad_request", "bad_identifier", "too_large", "body_too_slow", "overloaded", "storage_unavailable"),
    },
)
async def request_enrolment(request: Request, gateway: GatewayDep) -> Response:
    body = await read_body(request, MAX_BODY_BYTES)
    try:
        requested = EnrolmentRequest.model_validate_json(body)
        parse_participant_id(requested.participant)
        key = PublicKey.from_canonical_cose_key(bytes.fromhex(requested.key))
    except ValidationError as error:
        first = error.errors()[0]
        where = ".".join(map(str, first["loc"])) or "body"
        raise Problem("bad_request", f"{where}: {first['msg']}".lower()) from error
    except IdentifierError as error:
        raise Problem("bad_identifier", f"participant: {error}") from error
    except Malformed as error:
        raise Problem("bad_request", f"key: {error}") from error
    if not set(requested.roles) <= set(ROLES):
        raise Problem("bad_request", f"roles: expected some of {', '.join(ROLES)}")
    address = request.client.host if request.client else ""
    roles = tuple(dict.fromkeys(requested.roles))
    store = gateway.asking.repeat if requested.repeat else gateway.asking.ask
    is_waiting = await in_storage_thread(store, requested.participant, key, roles, requested.description, address)
    declined = {"declined": not is_waiting} if requested.repeat else {}
    return json_response({"thumbprint": key.kid.hex(), **declined}, 200, NO_STORE)


@router.get(
    "/v1/enrolments",
    operation_id="listEnrolmentRequests",
    summary="Pending enrolment requests",
    description=(
        "For registrars of this gateway's authority. A request disappears when the key is enrolled. These are the "
        "requests that were sent to this gateway, or to one that shares its storage."
    ),
    response_model=EnrolmentRequests,
    responses={
        200: example({"asked": [_LISTED]}),
        **problems(*AUTHENTICATION, "not_found", "overloaded", "storage_unavailable", "validators_unreachable"),
    },
)
async def list_enrolment_requests(gateway: GatewayDep, caller: OwnRegistrar) -> Response:
    waiting = await in_storage_thread(gateway.asking.waiting)
    declined = await in_storage_thread(gateway.asking.declined) if waiting else set()
    raws = await gateway.pool.records([f"registry/{each.participant}" for each in waiting])
    enrolled = gateway.unreadable.map(raws, lambda raw: read_record("registry", raw)[1])
    requested: list[dict[str, Any]] = []
    for each in waiting:
        participant = enrolled.get(f"registry/{each.participant}")
        if participant is not None and participant.key(each.key.kid) is not None:
            with suppress(Problem):  # if the disk is full, the request stays hidden until it expires
                await in_storage_thread(gateway.asking.settle, each.key.kid)
            continue
        requested.append(
            {
                "participant": each.participant,
                "thumbprint": each.key.kid.hex(),
                "key": each.key.cose_key.hex(),
                "roles": list(each.roles),
                "description": each.description,
                "since_ms": int(each.since_s * 1000),
                "enrolled": f"registry/{each.participant}" in raws,
                "privileged": not PRIVILEGED_ROLES.isdisjoint(participant.roles if participant else each.roles),
                "declined_before": each.key.kid.hex() in declined,
            }
        )
    return json_response({"asked": requested}, 200, NO_STORE)


@router.delete(
    "/v1/enrolments/{thumbprint}",
    operation_id="declineEnrolmentRequest",
    summary="Decline an enrolment request",
    description=(
        "For registrars of this gateway's authority. Nothing is recorded on the ledger. A `repeat` of the request is "
        "then answered as `declined`. The sender may ask anew, and is listed as `declined_before`."
    ),
    response_model=DeclinedRequest,
    responses=problems("bad_request", *AUTHENTICATION, "not_found", "overloaded", "storage_unavailable"),
)
async def decline_enrolment_request(
    thumbprint: Annotated[
        str, Path(pattern="^[0-9a-f]{64}$", description="The key's thumbprint.", examples=[_THUMBPRINT])
    ],
    gateway: GatewayDep,
    caller: OwnRegistrar,
) -> Response:
    await in_storage_thread(gateway.asking.decline, bytes.fromhex(thumbprint), caller.id)
    return json_response({"declined": thumbprint}, headers=NO_STORE)
