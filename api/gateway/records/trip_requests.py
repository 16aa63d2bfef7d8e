"""Finds the request that a carrier's reference means, and keeps references from other firms."""

from collections.abc import Mapping
from typing import Any

from comity._api.gateway.access.viewers import RECORDS_PER_QUERY, Principal
from comity._api.gateway.core import Gateway
from comity._api.protocol.problems import Problem
from comity._contracts.equipment.subjects import ledger_subject
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.identifiers import IdentifierError, parse_ucr
from comity._contracts.kernel.trip_references import reference_of, request_id
from comity._contracts.queries.mentions import SUBJECT


async def meant_subject(gateway: Gateway, caller: Principal, contract: str, typed: str) -> str:
    """Return the subject of the record that a path names. Raises Problem if a reference fits several requests."""
    if contract != "trip" or reference_of(typed) != typed:
        return ledger_subject(contract, typed)
    try:
        parse_ucr(typed)
    except IdentifierError:
        return typed  # the route refuses it
    own = request_id(caller.id, typed)
    stored = (await gateway.pool.records([Trip.key(typed)])).get(Trip.key(typed))
    if stored and (caller.sees_all or Trip.decode(stored).carrier == caller.id):  # its id has no prefix
        return typed
    if not caller.sees_all:
        return own
    found = (await gateway.pool.find(SUBJECT, typed, b"", RECORDS_PER_QUERY)).found
    raws = await gateway.pool.records([each.key for each in found if each.key.startswith(Trip.key(""))])
    # Preferring an open one would let a repeated command decline another carrier's request.
    fitting: list[Trip] = [*gateway.unreadable.map(raws, Trip.decode).values()]
    if len(fitting) > 1:
        choices = ", ".join(f"{each.subject} ({each.carrier})" for each in fitting)
        raise Problem("bad_request", f"several carriers have a request {typed}: name one of {choices}")
    return fitting[0].subject if fitting else typed


def may_see_reference(caller: Principal, carrier: str) -> bool:
    return caller.sees_all or caller.id == carrier


def hide_reference[T: Mapping[str, Any]](caller: Principal, trip: T) -> T | dict[str, Any]:
    """Return a movement's row or view, without the reference unless the caller is its carrier or customs."""
    is_shown = not trip.get("request") or may_see_reference(caller, trip["carrier"])
    return trip if is_shown else {**trip, "request": None}
