"""Makes a plan from a carrier's request, its declarations, the corridor and the register, and from nothing else."""

import datetime
from base64 import b32encode
from collections.abc import Mapping, Sequence
from hashlib import sha256
from typing import Any

from comity._api.connect.config import RoutineRule
from comity._api.connect.routine.unplanned import NotPlannedError
from comity._api.messages import Message
from comity._api.protocol.planning import implied_containers, requested_fields, with_yards
from comity._contracts.declaration.record import RELEASED, Declaration, load_declaration
from comity._contracts.escort.base.guards import place_of
from comity._contracts.escort.lane_steps import could_be_empty
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.identifiers import iso6346_check_digit
from comity._contracts.kernel.typed_plates import plate_doubt
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.registered_tares import attested_mass_g, planned_containers_g


def mrn_of(request: Trip, country: str) -> str:
    """Every copy of the connector derives the same number."""
    year = datetime.datetime.fromtimestamp(request.requested_ms // 1000, datetime.UTC).year
    serial = b32encode(sha256(f"{request.requested_ms} {request.subject}".encode()).digest()).decode()[:12]
    stem = f"{year % 100:02}{country}{serial}J"
    return f"{stem}{iso6346_check_digit(stem)}"


def route_of(terms: Mapping[str, Any], corridor: Corridor, country: str) -> dict[str, Any]:
    """Return the fields of the one agreed route that fits a request. Raises NotRoutineError."""
    if not corridor.routes:
        raise NotPlannedError("no_routes", detail="the registrars can agree on a corridor file with routes")
    wanted = [terms.get(name, "").partition("@")[0] for name in ("exit_post", "entry_post")]
    ways = [way for each in corridor.routes for way in (each.posts, each.posts[::-1]) if way[0].startswith(country)]
    ways = [way for way in ways if all(post in ("", own) for post, own in zip(wanted, way, strict=True))]
    if len(ways) != 1:
        raise NotPlannedError("route", detail=f"{len(ways)} routes of the corridor file fit the request")
    return corridor.plan_fields(*ways[0]) or {}


def requested_declaration(ucr: str, carrier: str, working: WorkingSet, rule: RoutineRule) -> Declaration:
    """Return a declaration whose goods the carrier may take. Raises NotRoutineError.

    Otherwise any carrier who learns a UCR could have those goods planned on its own truck. A stranger is not even told
    whether the declaration exists.
    """
    declaration = load_declaration(working, ucr)
    if declaration is None:
        raise NotPlannedError("not_named", ucr, detail=f"there is no declaration {ucr}")
    is_open_to_all = not declaration.carrier and not rule.needs_named_carrier
    if carrier not in (declaration.carrier, declaration.declarant) and not is_open_to_all:
        raise NotPlannedError("not_named", ucr, detail=f"it names {declaration.carrier or 'no carrier'}")
    return declaration


def plan_of(
    request: Trip, declarations: Sequence[Declaration], route: Mapping[str, Any], partner: str, rule: RoutineRule
) -> dict[str, Any]:
    """Return the payload of `escort.plan`. Raises NotRoutineError."""
    terms = request.view()["terms"]
    carrier = request.carrier
    for declaration in declarations:
        if declaration.status != RELEASED:
            raise NotPlannedError("not_released", declaration.ucr)
        if declaration.recognition.state != "recognised":
            raise NotPlannedError("not_recognised", declaration.ucr)
    receiver = terms.get("receiver", carrier)
    if receiver not in (carrier, *rule.receivers):
        raise NotPlannedError("receiver", receiver, detail="the operator can add it to `receivers`")
    declared = implied_containers(each.content.containers for each in declarations)
    if "containers" not in terms and declared is None:
        raise NotPlannedError("containers")
    plan = {
        **requested_fields(carrier, terms),
        **route,
        "route": _with_yards(route, terms, [*(each.declarant for each in declarations), carrier, receiver], rule),
        "declarations": [each.ucr for each in declarations],
        "containers": terms.get("containers", declared),
        "receiver": receiver,
        "request": request.subject,
    }
    if not plan.keys() & {"truck", "manned"}:  # to assume a driver would allow for fuel, and so widen the tolerance
        raise NotPlannedError("crew")
    if terms.get("empty"):  # its journey ends at the border
        plan["partner"] = partner
        del plan["limit_to_destination_s"]
    return plan


def _with_yards(
    route: Mapping[str, Any], terms: Mapping[str, Any], firms: Sequence[str], rule: RoutineRule
) -> list[str]:
    """Return the route's places with the request's yards. A yard reads each trip that names it, so none is guessed."""
    places: list[str] = route["route"]
    listed = {place_of(each).code: each for firm in firms for each in rule.yards.get(firm, ()) if each not in places}
    chosen: Sequence[str] = terms.get("yards", ())
    for code in (each for each in chosen if each not in listed):
        raise NotPlannedError("yard_not_listed", code, detail="the operator can add it to `yards`")
    # An empty vehicle's journey ends at the border.
    for post in ("exit_post",) if terms.get("empty") else ("exit_post", "entry_post"):
        country = route[post][:2]
        possible = [code for code in listed if code.startswith(country)]
        wanted = [code for code in chosen if code.startswith(country)]
        if not wanted and len(possible) > 1:
            raise NotPlannedError("yards", country, detail=f"its firms have {', '.join(possible)}")
        places = with_yards(places, route["exit_post"], [listed[code] for code in wanted or possible])
    return places


def check_plates(terms: Mapping[str, Any], working: WorkingSet) -> None:
    """Raise NotRoutineError if a request has an impossible plate, which every lane would stop."""
    for field in ("vehicle", "trailer"):
        plate = terms.get(field, "")
        if (doubt := plate_doubt(plate, field)) and attested_mass_g(working, terms["departure"], plate) is None:
            raise NotPlannedError("plate", plate, detail=Message(doubt, plate=plate))


def with_heavy_tare(plan: dict[str, Any], working: WorkingSet, authority: str, tolerance_g: int) -> dict[str, Any]:
    """State the attested tare of a vehicle that its weigh-in would otherwise take for a loaded one."""
    vehicle_g = attested_mass_g(working, authority, plan["vehicle"], plan.get("trailer", ""))
    if vehicle_g is None or could_be_empty(vehicle_g + tolerance_g, None, ()):
        return plan
    return plan | {"tare_g": vehicle_g + planned_containers_g(working, authority, plan)}
