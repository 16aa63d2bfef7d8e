"""The status of the network, and the gateway's liveness and readiness checks."""

import time
from contextlib import suppress
from dataclasses import asdict
from typing import Annotated, Any

from fastapi import APIRouter, Header
from fastapi.responses import Response

from comity._api.gateway.core import Gateway
from comity._api.gateway.health import redact_state
from comity._api.gateway.holds.follower import NOT_CURRENT
from comity._api.gateway.models.examples import EXAMPLE_STATUS
from comity._api.gateway.models.network import Health, NetworkStatus
from comity._api.gateway.routes.common import NO_STORE, GatewayDep, example, json_response
from comity._api.gateway.upstream.channel import HEALTH_MISSES_MAX
from comity._api.proto import validator_pb2
from comity._api.protocol.problems import Problem
from comity._api.protocol.tokens import audience_of
from comity._api.runtime.expiry import ExpiryTime, expiring_soon

router = APIRouter(tags=["status"])


def _readiness(gateway: Gateway) -> dict[str, Any]:
    best = gateway.pool.best_status()
    if best is None:
        return {"state": gateway._health.without_validators(), "state_code": "no_validator", "ready": False}
    is_ready = best.ready and not best.halted
    if is_ready and gateway.ledger_holds.is_behind:
        return {"state": NOT_CURRENT, "state_code": "holds_not_current", "ready": False}
    code = best.state_code or ("ready" if best.ready else "unknown")
    return {"state": redact_state(best.state), "state_code": code, "ready": is_ready}


def network_status(gateway: Gateway) -> dict[str, Any]:
    """Return the network status as the best validator reports it, with the health of each own validator."""
    pool = gateway.pool
    best = pool.best_status()
    genesis_sha256 = gateway.genesis_sha256()
    validators = []
    for lane in pool.lanes:
        status = lane.status
        reachable = lane.up and lane.misses < HEALTH_MISSES_MAX
        validators.append(
            {
                "name": lane.name,
                "reachable": reachable,
                "ready": reachable and status is not None and status.ready and not status.halted,
                "leader": status.leader if status else "",
                "size": status.size if status else 0,
                "final_size": status.final_size if status else 0,
                "halted": status.halted if status else "",
                "state": redact_state(status.state) if reachable and status else "",
                "peers": [_peer(each) for each in status.peers] if reachable and status else [],
            }
        )
    authorities = [
        {
            "name": authority.name,
            "country": authority.country,
            "reachable": authority.reachable,
            "validators_reachable": list(authority.validators_reachable),
            "validators_missing": list(authority.validators_missing),
            "last_cosigned_size": authority.last_cosigned_size,
            "last_cosigned_at_s": authority.last_cosigned_at_s,
            "cosigners_needed": authority.cosigners_needed,
        }
        for authority in (best.authorities if best is not None else ())
    ]
    return {
        "origin": gateway.config.origin,
        "gateway": gateway.config.name,
        "authority": gateway.config.authority,
        "release": gateway._release,
        "token_audience": audience_of(gateway.config.origin, gateway.config.authority),
        "genesis_sha256": None if genesis_sha256 is None else genesis_sha256.hex(),
        **_readiness(gateway),
        "conditions": [asdict(each) for each in gateway._health.conditions()],
        "size": best.size if best else 0,
        "height": best.height if best else 0,
        "final_size": max(pool.finality.size, best.final_size if best else 0),
        "final_lag_ms": best.final_lag_ms if best else 0,
        "authorities": authorities,
        "validators": validators,
        "programs": gateway._health.post.programs(),
        "protocol_effective": best.protocol_effective if best else 0,
        "protocols": [
            {
                "validator": protocol.validator,
                "lowest": protocol.lowest,
                "highest": protocol.highest,
                "release": protocol.release,
                "refusal": protocol.refusal,
            }
            for protocol in (best.protocols if best is not None else ())
        ],
        "endings": _expiries(gateway),
        "evidence": _evidence(gateway),
        "releases_needed": list(best.releases_needed) if best is not None else [],
        "further": _further(gateway),
        "unreachable": _unreachable(gateway),
    }


def _peer(peer: validator_pb2.PeerConnection) -> dict[str, Any]:
    return {
        "validator": peer.validator,
        "direction": peer.direction,
        "round_trip_ms": peer.round_trip_ms if peer.HasField("round_trip_ms") else None,
        "sent_bytes": peer.sent_bytes,
        "received_bytes": peer.received_bytes,
    }


def _unreachable(gateway: Gateway) -> list[dict[str, str]]:
    """Return the validators that this gateway or its best validator cannot reach, with the reasons."""
    best = gateway.pool.best_status()
    reasons = {each.validator: each.reason for each in (best.unreachable if best is not None else ())}
    reasons |= gateway.pool.unreachable.reasons
    return [{"validator": name, "reason": reason} for name, reason in sorted(reasons.items())]


def _further(gateway: Gateway) -> dict[str, Any] | None:
    """Return the extra cosigners' progress, as reported by the validator that is furthest ahead."""
    reported = [lane.status.further for lane in gateway.pool.lanes if lane.status and lane.status.HasField("further")]
    if not reported:
        return None
    most = max(reported, key=lambda each: (each.size, -each.lag_ms))
    cosigners = [
        {"name": each.name, "size": each.size, "time_s": each.time_s, "trouble": each.trouble}
        for each in most.cosigners
    ]
    return {"size": most.size, "lag_ms": most.lag_ms, "cosigners": cosigners}


def _evidence(gateway: Gateway) -> list[str]:
    """Return the distinct descriptions of the evidence that this authority's validators have."""
    reported = (words for lane in gateway.pool.lanes if lane.status for words in lane.status.evidence)
    return list(dict.fromkeys(reported))


def _expiries(gateway: Gateway) -> list[dict[str, Any]]:
    """Return the certificates and keys of this gateway and its validators that expire soon."""
    now_ms = time.time_ns() // 1_000_000
    reported = {
        ExpiryTime(each.what, each.ends_ms)
        for lane in gateway.pool.lanes
        if lane.status
        for each in lane.status.endings
    }
    return [
        {"what": each.what, **_named(each.what), "ends_ms": each.ends_ms, "within_days": each.within_days(now_ms)}
        for each in expiring_soon({*reported, *gateway.endings}, now_ms)
    ]


def _named(what: str) -> dict[str, str]:
    """Split a text such as `CA certificate of kz-kgd` into a code and a name, for translation."""
    kind, _, whose = what.partition(" of ")
    return {"code": kind.lower().replace(" ", "_"), "whose": whose}


@router.get(
    "/v1/status",
    operation_id="getStatus",
    summary="The state of the network",
    description="For everybody. `endings` has a participant's key only if a bearer token may read that participant.",
    response_model=NetworkStatus,
    responses={200: example(EXAMPLE_STATUS)},
)
async def get_status(
    gateway: GatewayDep, authorization: Annotated[str | None, Header(include_in_schema=False)] = None
) -> Response:
    status = network_status(gateway)
    hidden = [each for each in status["endings"] if each["code"] == "key"]
    if hidden:
        with suppress(Problem):  # the status must be readable when tokens cannot be checked
            caller = await gateway.access.authenticate(authorization)
            hidden = [
                each for each in hidden if not await gateway.access.may_see_record(caller, "registry", each["whose"])
            ]
    status["endings"] = [each for each in status["endings"] if each not in hidden]
    return json_response(status, 200, NO_STORE)


@router.get(
    "/healthz",
    operation_id="getHealth",
    summary="Whether the process is running",
    response_model=Health,
)
async def get_health() -> Response:
    return json_response({"status": "ok", "detail": "alive"}, 200, NO_STORE)


@router.get(
    "/readyz",
    operation_id="getReadiness",
    summary="Whether statements can be ordered and executed now",
    response_model=Health,
    responses={
        200: example({"status": "ok", "detail": "ready"}),
        503: {"model": Health, **example({"status": "unavailable", "detail": "waiting for cn-gacc"}, "Not ready")},
    },
)
async def get_readiness(gateway: GatewayDep) -> Response:
    status = network_status(gateway)
    is_ready, detail = (False, "stopping") if gateway.stopping.is_set() else (status["ready"], status["state"])
    document = {"status": "ok" if is_ready else "unavailable", "detail": detail, "conditions": status["conditions"]}
    return json_response(document, 200 if is_ready else 503, NO_STORE)
