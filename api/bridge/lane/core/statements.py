"""Builds the payloads in which a lane says all that it saw, and what it could not read."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Final

from comity._api.bridge.lane.core import notices
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.events import Fields
from comity._api.bridge.lane.core.movement_status import READ
from comity._api.bridge.lane.core.readings import INTACT, YES
from comity._api.bridge.lane.core.visit import Visit
from comity._contracts.escort.lane_steps import NORMAL, WEIGH_IN, WEIGH_OUT
from comity._contracts.escort.payloads.fields import MAX_CONTAINERS, MAX_SEALS, MAX_TARE_G
from comity._contracts.escort.payloads.lanes import MAX_TAGS

# The other events have no fields for readings, so a `read` goes before them.
CARRY_READINGS: Final = ("load", "offer", "accept", READ)


@dataclass(frozen=True, slots=True)
class _Draft:
    """A statement that is being written. Each rule below returns some of its fields, with None for an absent one."""

    lane: LaneContext
    visit: Visit
    event: str
    last_step: str
    with_seals: bool


def _photo(draft: _Draft) -> Fields:
    return {} if draft.event == "load" else {"photo_sha256": draft.visit.seen.photo_sha256}


def _new_seals(draft: _Draft) -> Fields:
    if draft.event != "seal":
        return {}
    return {"seals": [{"id": each, "class": draft.lane.rules.seal_class} for each in sorted(draft.visit.seen.seals)]}


def _front_plate(visit: Visit) -> str:
    """Another truck's plate stays among the readings, so that a hold on it still counts, but is not signed."""
    return "" if visit.seen.vehicle in visit.identity.foreign else visit.seen.vehicle


def _plates(draft: _Draft) -> Fields:
    return {"vehicle": _front_plate(draft.visit) or None, "trailer": draft.visit.seen.trailer or None}


def _containers(draft: _Draft) -> Fields:
    seen = draft.visit.seen
    has_looked = draft.lane.rules.has_container_camera or seen.containers or seen.garbled
    return {"containers": sorted(seen.containers[:MAX_CONTAINERS])} if has_looked else {}


def _seals(draft: _Draft) -> Fields:
    # Seals that are not intact come first, so that a flood of stray tags cannot push one out.
    seals = sorted(draft.visit.seen.seals.items(), key=lambda each: (each[1] == INTACT, each[0]))[:MAX_SEALS]
    return {"seals": [{"id": number, "state": state} for number, state in seals]} if draft.with_seals else {}


def _mass(draft: _Draft) -> Fields:
    mass_g = draft.visit.seen.mass_g
    tare_g = draft.visit.seen.tare_g
    if mass_g is None:
        return {} if draft.event == READ else {"not_weighed": draft.lane.rules.not_weighed or None}
    if draft.last_step in (WEIGH_IN, WEIGH_OUT):
        return {"tare_g": mass_g}
    return {"mass_g": mass_g, "tare_g": tare_g if tare_g and 0 < tare_g <= MAX_TARE_G else None}


def _clearance_sought(draft: _Draft) -> Fields:
    return {"step": draft.last_step, "ticket": draft.visit.ticket}


def _seals_expected(draft: _Draft) -> Fields:
    rules = draft.lane.rules
    is_unusual = "seal" in rules.signs and rules.seals_per_container != 1
    return {"seals_per_container": rules.seals_per_container} if is_unusual else {}


def _how_to_judge(draft: _Draft) -> Fields:
    rules = draft.lane.rules
    return {"strictness": None if rules.strictness == NORMAL else rules.strictness, "net": rules.weighs_net or None}


def _what_was_not_read(draft: _Draft) -> Fields:
    rules = draft.lane.rules
    seen = draft.visit.seen
    expected = {"vehicle": True, "trailer": rules.reads_trailers, "mass": rules.weighs}
    read = {"vehicle": _front_plate(draft.visit), "trailer": seen.trailer, "mass": seen.mass_g}
    return {
        "unread": [part for part in expected if expected[part] and not read[part]] or None,
        "garbled": [*seen.garbled[-MAX_CONTAINERS:]] or None,
    }


def _tags_and_approvals(draft: _Draft) -> Fields:
    visit = draft.visit
    return {
        "tags": [each for each in visit.seen.tags if each in visit.identity.tagged][:MAX_TAGS] or None,
        "approved_by": notices.systems_saying(draft.lane, visit, YES) or None,
    }


def lane_payload(
    lane: LaneContext, visit: Visit, event: str, last_step: str, *, with_seals: bool, outage: Fields | None = None
) -> Fields:
    """Return the payload of an event, for a visit that ends with `last_step`. `outage` adds to its `passage`."""
    draft = _Draft(lane, visit, event, last_step, with_seals)
    fields = [_photo, _new_seals]
    passage = [_clearance_sought, _seals_expected]
    if event in CARRY_READINGS:
        fields += [_plates, _containers, _seals, _mass]
        passage += [_how_to_judge, _what_was_not_read, _tags_and_approvals]
    return {**_collect(fields, draft), "passage": {**_collect(passage, draft), **(outage or {})}}


def _collect(rules: Iterable[Callable[[_Draft], Fields]], draft: _Draft) -> Fields:
    return {name: value for rule in rules for name, value in rule(draft).items() if value is not None}
