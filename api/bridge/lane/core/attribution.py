"""Decides whether a visit's readings are those of one movement, and which of them to sign.

### When the lane is in doubt

One load on the scale belongs to one movement. In these cases the lane signs nothing for any truck, and calls an
officer, who names the lane or has the truck back off the scale and come again:

- It has read the plates of two vehicles, and no more identifiers speak for the movement than against it.
- It has read a wholly different plate of another open movement before this one's, or in its place.
- It has heard a tag or a seal, but has seen no plate, container or pass. A radio also hears the truck behind.
- It has not seen the load arrive, as after a restart, and no trailer or container confirms the plate.
- [A partial plate](#partial-plates) fits several open movements, and nothing else decides. Or its province was not
  read, and the movement has a trailer, container or seal that this lane could have read, and has not.
- It has already signed this load for another movement.
- A single reading names the truck, another open movement has a near plate, and the lane has a tag reader or a second
  camera. A lane with neither believes its one camera, and `comity bridge check` warns of that.

Otherwise readers of one kind back each other up: the lane signs the plate that agrees with the record, if any camera
has read it. Once it has read all of the truck's own seals, it leaves out those that it knows to be another truck's. On
a sealed truck that it weighs, it does the same with containers.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace

from comity._api.bridge.lane.core.events import Identifier, View
from comity._api.bridge.lane.core.identification import identifiers_of, identifiers_read, nearly_read, plates_of
from comity._api.bridge.lane.core.plates import fitting, has_province, plates_are_alike
from comity._api.bridge.lane.core.readings import LaneReadings
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.visit import Visit


def _rests_on_one_reading(rules: LaneRules, visit: Visit, view: View) -> bool:
    """Return whether a single camera names the movement, although the lane has the means to confirm it."""
    own = plates_of(view)
    if not (rules.confirms_plates or (rules.reads_trailers and view.get("trailer"))):
        return False
    matched = identifiers_of(view).intersection(identifiers_read(visit))
    is_tagged = any(each in own for each in visit.identity.tagged.values())
    return len(matched) == 1 and sum(plate in own for plate in visit.plates_read()) == 1 and not is_tagged


def needs_plates_in_use(rules: LaneRules, visit: Visit, view: View) -> bool:
    own = plates_of(view)
    return any(reading.reported not in own for reading in visit.plates) or _rests_on_one_reading(rules, visit, view)


def doubt(rules: LaneRules, visit: Visit, view: View, in_use: Collection[str]) -> str:
    """Return why the load may not be this movement's, or "". `in_use` has the plates of all open movements."""
    if visit.signing.movement not in ("", view["mrn"]):
        return f"{visit.signing.movement}, {view['mrn']}"
    own, read = plates_of(view), {*identifiers_read(visit)}
    tagged = [*visit.identity.tagged.values()]
    if "vehicle" in rules.devices and not (visit.plates or visit.seen.containers or visit.crossing_pass):
        return f"no camera has read {view['vehicle']}"
    fronts = visit.front_plates
    if view.get("milestone") in ("planned", "loaded"):  # its new seals are on no record yet
        read = {each for each in read if each[0] != "seal"}

    def is_like_own(plate: str) -> bool:
        return any(plates_are_alike(plate, each) for each in own)

    if _lacks_rear_reading(rules, visit, view):
        return f"no camera has read {view['vehicle']} with this load"
    if is_like_own(visit.next_in_queue):  # it was first read before this visit began
        fronts.sort(key=lambda each: not is_like_own(each))
    for plate in (*fronts[:1], *tagged[:1]):
        if plate in in_use and plate not in own and (plate in tagged or not is_like_own(plate)):
            return f"{plate}, {view['vehicle']}"
    against = {text for _, text in read - identifiers_of(view) if text in in_use or not is_like_own(text)}
    plates = {*fronts, *tagged}
    # What is read after the truck's own plate, and is on no movement, may be a badge or an unrecorded trailer.
    competing = {each for each in against & plates if each in in_use or each in fronts[:1]}
    support = len(read & identifiers_of(view)) + nearly_read(view, read, {*in_use, *own})
    if competing and support <= (_count_unlike(against) if len(plates) > 1 else 0):
        return ", ".join(sorted(plates))
    rears = against.intersection(visit.plates_read(is_trailer=True)) - plates
    if len(plates) > 1 and not all(map(is_like_own, plates)) and not all(map(is_like_own, rears)):
        return ", ".join(sorted(plates | rears))  # a rear camera does not see the truck behind
    is_confirmed = support > 1 or any(plate in own for plate in tagged)
    if namesakes := _namesakes(rules, visit, view, in_use, is_confirmed=is_confirmed):
        return ", ".join(namesakes)
    if _rests_on_one_reading(rules, visit, view):
        plate = next(plate for plate in visit.plates_read() if plate in own)
        if near := sorted(each for each in in_use if each not in own and plates_are_alike(each, plate)):
            return ", ".join((plate, *near[:3]))
    return ""


def _has_readable_rear(rules: LaneRules, view: View) -> bool:
    has_containers = rules.has_container_camera and view["containers"] and not view.get("by_crane")
    return bool(has_containers or (rules.reads_trailers and view.get("trailer")))


def _has_own_trailer(visit: Visit, view: View) -> bool:
    return any(plates_are_alike(plate, own) for plate in visit.plates_read(is_trailer=True) for own in plates_of(view))


def _lacks_rear_reading(rules: LaneRules, visit: Visit, view: View) -> bool:
    """A front camera also sees the truck behind. Only a rear one shows whose load has come while nobody looked."""
    if visit.arrival == "seen" or (visit.arrival == "unseen" and not _has_readable_rear(rules, view)):
        return False
    return not (_has_own_trailer(visit, view) or {*visit.seen.containers}.intersection(view["containers"]))


def _namesakes(rules: LaneRules, visit: Visit, view: View, in_use: Collection[str], *, is_confirmed: bool) -> list[str]:
    """Return the plates that a partial reading may be, unless a second identifier shows that it is this movement's."""
    readings = [reading for reading in visit.plates if visit.plate_of(reading) in plates_of(view)]
    if not readings or any(reading.reported == view["vehicle"] for reading in readings):
        return []
    # A radio also hears the tag and the seal of the truck behind, so they do not outweigh a foreign trailer.
    if is_confirmed and (_has_own_trailer(visit, view) or not (visit.seen.trailer and view.get("trailer"))):
        return []
    reading = readings[0]
    if len(plates := fitting(reading.reported, in_use)) > 1:
        return sorted(plates)
    has_seals = rules.has_seal_reader and view["seals"] and not rules.weighs_empty_vehicles
    lacks_province = has_province(visit.plate_of(reading)) and not has_province(reading.reported)
    return [reading.reported, *plates] if lacks_province and (has_seals or _has_readable_rear(rules, view)) else []


def _count_unlike(texts: Collection[str]) -> int:
    """Count identifiers, and the readings of one plate only once."""
    plates = sorted(each for each in texts if "/" in each)
    return len(texts) - sum(
        any(plates_are_alike(plate, each) for each in plates[:at]) for at, plate in enumerate(plates)
    )


def foreign_identifiers(rules: LaneRules, visit: Visit, view: View, others: Sequence[View]) -> tuple[str, ...]:
    """Return the seals, containers and tags that were read, and are known to be other trucks'."""
    own = identifiers_of(view)
    read = {*identifiers_read(visit)}
    is_weighed_sealed = rules.weighs and any(kind == "seal" for kind, _ in own)
    kinds = {"seal", *(("container",) if is_weighed_sealed else ())} - {kind for kind, _ in own - read}
    theirs: set[Identifier] = set().union(*(identifiers_of(other) for other in others if _is_on_the_road(other)))
    foreign = {
        *visit.identity.foreign,
        *visit.identity.tagged,
        *(text for kind, text in read & theirs if kind in kinds),
    }
    own_tags = {tag for tag, plate in visit.identity.tagged.items() if ("vehicle", plate) in own}
    return tuple(sorted(foreign - {text for _, text in own} - own_tags))


def attributed_plates(visit: Visit, vehicle: str, trailer: str) -> LaneReadings:
    """Return the readings with the plates that are to be signed, given those of the record."""
    front = _best_plate(visit.plates_read(is_trailer=False), vehicle)
    return replace(visit.seen, vehicle=front, trailer=_best_plate(visit.plates_read(is_trailer=True), trailer))


def _is_on_the_road(view: View) -> bool:
    return view["milestone"] in ("sealed", "started", "at_border", "offered", "handed_over", "arrived")


def _best_plate(plates: Sequence[str], expected: str) -> str:
    """Prefer the recorded plate, and then a near one. The truck behind is read later, so otherwise the first counts."""
    # A repeated reading is the better one, and two lanes must agree on a changed character to reveal it.
    near = [each for each in reversed(plates) if plates_are_alike(each, expected)]
    return expected if expected in plates else next(iter((*near, *plates)), "")
