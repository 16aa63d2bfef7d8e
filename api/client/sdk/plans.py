"""A connection's plans.

### Planning

`connection.plan(...)` makes the MRN, and `movement(mrn).plan(...)` takes yours. Both fill in what you leave out, such
as the carrier and the route, from unverified answers of the gateway. To avoid that, give `movement(mrn).plan` the
declarations, vehicle, carrier, containers, posts, route, corridor width and time to the border. A handle's `sign.plan`
and `queue.plan` work offline, so they need all of these.

With the same participant and `idempotency_key`, `connection.plan` always makes the same MRN, so a retry cannot plan
twice. Without a key, a new plan warns if its vehicle has an open or queued trip.
"""

import base64
import hashlib
import time
from collections.abc import Collection
from contextlib import suppress
from functools import partial
from typing import Any

from comity._api.client.errors import NotFound
from comity._api.client.http import Client
from comity._api.client.planning import (
    POSTS,
    PostError,
    complete_movement,
    corridor_in_force,
    find_request,
    make_mrn,
    new_mrn,
    place_of_post,
)
from comity._api.client.sdk.client_adapter import record_if_any
from comity._api.client.sdk.fields import missing_fields, refuse_missing
from comity._api.client.sdk.signing import Identity, Payload, seed_of
from comity._api.client.typed_identifiers import with_posts
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.kernel.trip_references import request_id
from comity._contracts.kernel.typed_plates import typed_vehicle
from comity._contracts.payloads import SCHEMAS

PLAN = "escort.plan"
_OF_THE_ROUTE = (*POSTS, "route", "corridor_m", "limit_to_border_s")
# A call that has all of these is signed as it is, without defaults.
_COMPLETE_PLAN = frozenset(("declarations", "vehicle", "carrier", "containers", *_OF_THE_ROUTE))


def needs_defaults(kind: str, arguments: Payload) -> bool:
    return kind == PLAN and not _COMPLETE_PLAN.issubset(arguments)


def names_request(kind: str, arguments: Payload) -> bool:
    return kind.startswith("trip.") or (kind == PLAN and isinstance(arguments.get("request"), str))


def with_request_id(
    participant: str, kind: str, subject: str, arguments: Payload, client: Client | None = None
) -> tuple[str, Payload]:
    """Return a statement's subject and arguments, with its request's id in place of the carrier's reference."""
    id_of = request_id if client is None else partial(find_request, client)
    if kind != PLAN:
        return id_of(participant, subject), arguments
    request = id_of(str(arguments.get("carrier")), arguments["request"])
    return subject, {**arguments, "request": request}


def completed_plan(participant: str, arguments: Payload, client: Client) -> dict[str, Any]:
    """Return the arguments with their defaults. Raises PayloadError, naming all that is still missing."""
    _check_types(arguments)
    payload = dict(arguments)
    for name in payload.keys() & {"vehicle", "trailer"}:
        with suppress(IdentifierError):  # signing refuses it, with advice
            payload[name] = typed_vehicle(payload[name])

    def read(contract: str, subject: str) -> Any:
        try:
            return client.record(contract, subject)["record"]
        except NotFound as error:
            error.args = (f"{error}: {contract} {subject} does not exist, or {participant} may not see it",)
            raise

    try:
        complete_movement(client, participant, read, "plan", payload)
    except PostError as error:
        if not error.choices:
            raise PayloadError(Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS, error.path, error.reason) from error
        others = (each for each in _missing(payload) if each not in (*_OF_THE_ROUTE, "limit_to_destination_s"))
        refuse_missing([error.path, *others], f"; {error.path} is one of {error.choices}")
    refuse_missing(_missing(payload))
    return payload


def completed_posts(kind: str, arguments: Payload, client: Client) -> dict[str, Any]:
    """Return the arguments of any statement with its posts as the corridor has them. Raises PayloadError."""
    try:
        return with_posts(kind, arguments, partial(place_of_post, corridor_in_force(client)))
    except PostError as error:
        raise PayloadError(Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS, error.path, error.reason) from error


def _check_types(arguments: Payload) -> None:
    """Check what the defaults are derived from. Signing checks the rest."""
    for name, value in arguments.items():
        if name in ("declarations", "route"):
            is_valid = isinstance(value, list | tuple) and all(isinstance(each, str) for each in value)
            expected = "a list of texts"
        else:
            is_valid = isinstance(value, str) or name not in (*POSTS, "request", "vehicle", "trailer")
            expected = "text"
        if not is_valid:
            raise PayloadError(Outcome.PAYLOAD_FIELD_WRONG_TYPE, name, f"expected {expected}, got {value!r:.80}")


def _missing(payload: Payload) -> list[str]:
    crew = [] if payload.keys() & {"truck", "manned"} else ["truck or manned"]
    # The schema makes it optional, because an empty truck has no second leg.
    has_second_limit = payload.get("empty") or "limit_to_destination_s" in payload
    second_limit = [] if has_second_limit else ["limit_to_destination_s"]
    return [*missing_fields(SCHEMAS[PLAN], payload), *second_limit, *crew]


def mrn_for(identity: Identity, key: str | None, queued: Collection[str], client: Client) -> str:
    """Return the MRN of a new plan. `queued` has the subjects of the statements that the ledger may not have yet."""
    country = client.participant(identity.participant)["record"]["country"]
    if key is None:
        return new_mrn(country)
    digest = hashlib.sha256(identity.genesis_sha256 + seed_of(key) + identity.participant.encode()).digest()
    serial = base64.b32encode(digest).decode()[:12]
    this_year = time.gmtime().tm_year
    # An MRN begins with its year, and a retry may come after New Year.
    for year in range(time.gmtime(identity.founded_ms // 1000).tm_year, this_year):
        mrn = make_mrn(year, country, serial)
        if mrn in queued or record_if_any(client, "escort", mrn) is not None:
            return mrn
    return make_mrn(this_year, country, serial)
