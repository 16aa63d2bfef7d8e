"""Builds the payloads in which a lane says all that it saw, and what it could not read."""

from __future__ import annotations

from typing import Any, Final

from comity._api.bridge.lane.core import notices
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.movement_status import READ
from comity._api.bridge.lane.core.readings import INTACT, YES
from comity._api.bridge.lane.core.rules import ESCORT_WITH_TAGS, LaneRules
from comity._api.bridge.lane.core.visit import Visit
from comity._contracts.escort.base.fields import MAX_CONTAINERS, MAX_SEALS, MAX_TARE_G
from comity._contracts.escort.lane_steps import NORMAL, WEIGH_IN, WEIGH_OUT
from comity._contracts.escort.rules.lane_payloads import MAX_TAGS

# The other events have no fields for readings, so a `read` goes before them.
CARRY_READINGS: Final = ("load", "offer", "accept", READ)


def lane_payload(lane: LaneContext, visit: Visit, event: str, last_step: str, *, with_seals: bool) -> dict[str, Any]:
    """Return the payload of an event, for a visit that ends with `last_step`."""
    rules = lane.rules
    seen = visit.seen
    about: dict[str, Any] = {"step": last_step, "ticket": visit.ticket}
    fields: dict[str, Any] = {"photo_sha256": None if event == "load" else seen.photo_sha256}
    if "seal" in rules.signs and rules.seals_per_container != 1:
        about["seals_per_container"] = rules.seals_per_container
    if event == "seal":
        fields["seals"] = [{"id": each, "class": rules.seal_class} for each in sorted(seen.seals)]
    if event in CARRY_READINGS:
        # Seals that are not intact come first, so that a flood of stray tags cannot push one out.
        seals = sorted(seen.seals.items(), key=lambda each: (each[1] == INTACT, each[0]))[:MAX_SEALS]
        has_containers = rules.has_container_camera or seen.containers or seen.garbled
        expected = {"vehicle": True, "trailer": rules.reads_trailers, "mass": rules.weighs}
        read = {"vehicle": seen.vehicle, "trailer": seen.trailer, "mass": seen.mass_g}
        fields |= {
            "vehicle": seen.vehicle or None,
            "trailer": seen.trailer or None,
            "containers": sorted(seen.containers[:MAX_CONTAINERS]) if has_containers else None,
            "seals": [{"id": number, "state": state} for number, state in seals] if with_seals else None,
            **_weighing(event, last_step, rules, visit),
        }
        about |= {
            "strictness": None if rules.strictness == NORMAL else rules.strictness,
            "unread": [part for part in expected if expected[part] and not read[part]] or None,
            "garbled": [*seen.garbled[-MAX_CONTAINERS:]] or None,
            "net": rules.weighs_net or None,
        }
        if lane.state.escort_version >= ESCORT_WITH_TAGS:
            about["tags"] = [each for each in seen.tags if each in visit.identity.tagged][:MAX_TAGS] or None
            about["approved_by"] = notices.systems_saying(lane, visit, YES) or None
    return _present({**fields, "passage": _present(about)})


def _weighing(event: str, last_step: str, rules: LaneRules, visit: Visit) -> dict[str, Any]:
    mass_g, tare_g = visit.seen.mass_g, visit.seen.tare_g
    if mass_g is None:
        return {"not_weighed": rules.not_weighed} if rules.not_weighed and event != READ else {}
    if last_step in (WEIGH_IN, WEIGH_OUT):
        return {"tare_g": mass_g}
    return {"mass_g": mass_g, "tare_g": tare_g if tare_g and 0 < tare_g <= MAX_TARE_G else None}


def _present(fields: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}
