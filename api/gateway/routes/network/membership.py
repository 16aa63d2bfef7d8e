"""Membership over HTTP: read the members, and submit a change that the registrars of both authorities have signed."""

from typing import Any

from fastapi import APIRouter, Request
from fastapi.responses import Response

from comity._api.gateway.models.examples import EXAMPLE_MEMBERSHIP
from comity._api.gateway.models.network import ChangeReply, MembershipDocument
from comity._api.gateway.routes.common import NO_STORE, GatewayDep, example, json_response, problems, read_body
from comity._api.protocol.problems import Problem
from comity._ledger.tlog.membership import MAX_CHANGE_BYTES

router = APIRouter(tags=["membership"])

_BODY: dict[str, Any] = {
    "requestBody": {
        "required": True,
        "description": "A signed note, as `comity membership sign` writes it.",
        "content": {"text/plain": {"schema": {"type": "string"}, "example": "comity membership change v1\n…\n\n— …\n"}},
    }
}


@router.get(
    "/v1/membership",
    operation_id="getMembership",
    summary="The members of the network, and how far behind each is",
    description=(
        "For everybody. `text` is the present membership, and `digest` its hash, which the next change must"
        " name. `changes` has all signed changes: with them and the genesis record, anybody can compute the"
        " same membership."
    ),
    response_model=MembershipDocument,
    responses={200: example(EXAMPLE_MEMBERSHIP), **problems("validators_unreachable")},
)
async def get_membership(gateway: GatewayDep) -> Response:
    reply = await gateway.pool.membership()
    document = {
        "number": reply.number,
        "digest": reply.digest.hex(),
        "text": reply.text,
        "committed": reply.committed,
        "joint": reply.joint,
        "members": [
            {
                "name": member.name,
                "party": member.party,
                "role": member.role,
                "address": member.address,
                "reachable": member.reachable,
                "leader": member.leader,
                "size": member.size,
                "behind": member.behind,
            }
            for member in reply.members
        ],
        "changes": [change.decode() for change in reply.changes],
        "pending_steps": list(reply.pending_steps),
        "key_history_stale": reply.key_history_stale,
    }
    return json_response(document, 200, NO_STORE)


@router.post(
    "/v1/membership",
    operation_id="changeMembership",
    summary="Submit a signed change of the membership",
    description=(
        "Needs no token: the registrars of all authorities have signed the change, and it can be used only "
        "once. Submit the same change again to learn what became of it. If it is refused, the answer is "
        "409, and `detail` begins with a code for the reason."
    ),
    openapi_extra=_BODY,
    response_model=ChangeReply,
    responses=problems("too_large", "body_too_slow", "change_refused", "validators_unreachable"),
)
async def change_membership(request: Request, gateway: GatewayDep) -> Response:
    note = await read_body(request, MAX_CHANGE_BYTES)
    reply = await gateway.pool.change_membership(note)
    if reply.state == "refused":
        raise Problem("change_refused", f"{reply.code}: {reply.detail}")
    return json_response({"state": reply.state, "number": reply.number, "detail": reply.detail}, 200, NO_STORE)
