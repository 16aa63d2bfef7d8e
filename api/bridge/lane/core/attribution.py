"""Decides whether a visit's readings are those of one movement, and which of them to sign.

### When the lane is in doubt

Readers also pick up the truck behind, so the lane may be unsure whose load is on the scale. In these cases it signs
nothing, and calls an officer, who identifies the truck or has it back off the scale and come again:

- It has already signed this load for another movement.
- It has heard a tag or a seal, but has seen no plate, container or pass. A radio also hears the truck behind.
- It has not seen the load arrive, as after a restart, and no trailer or container confirms the plate.
- Before the expected plate, or instead of it, it has read a wholly different one that belongs to another open movement.
- It has read two vehicles' plates, and at most half of the identifiers match the movement.
- It has read two vehicles' plates, and a trailer that is not the movement's. That trailer cannot be the next truck's,
  which a rear camera does not see.
- [A partial plate](docs/reference/lanes.md#partial-plates) fits several open movements, and nothing else decides.
- A Chinese plate was read without its province, and the lane's readers have found no trailer, container or seal of the
  movement that would confirm it.
- Only one camera has identified the truck, and another open movement's plate differs in one character. As an exception,
  a lane without a tag reader or a second camera believes its one camera, and `comity bridge check` warns of that.

If the lane knows which truck it has, and only some readings belong to a neighbour:

- If two cameras disagree, it signs the plate that agrees with the record.
- If it has read all of the truck's own seals, it leaves out those that it knows to be another truck's. It does the same
  with containers, if the truck is sealed and the lane weighs it.
- If an officer has identified the truck, but the camera has read the front plate of another open movement, it signs the
  plate as unread.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from typing import Final

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core.events import Identifier
from comity._api.bridge.lane.core.identification import identifiers_of, identifiers_read, nearly_read, plates_of
from comity._api.bridge.lane.core.readings import LaneReadings
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.visit import PlateReading, Visit
from comity._api.protocol.plates import fitting, has_province, plates_are_alike
from comity._contracts.view_types.movement import MovementView


def _rests_on_one_reading(rules: LaneRules, visit: Visit, view: MovementView) -> bool:
    """Return whether a single camera names the movement, although the lane has the means to confirm it."""
    own = plates_of(view)
    if not (rules.confirms_plates or (rules.reads_trailers and view["trailer"])):
        return False
    matched = identifiers_of(view).intersection(identifiers_read(visit))
    is_tagged = any(each in own for each in visit.identity.tagged.values())
    return len(matched) == 1 and sum(plate in own for plate in visit.plates_read()) == 1 and not is_tagged


def needs_plates_in_use(rules: LaneRules, visit: Visit, view: MovementView) -> bool:
    own = plates_of(view)
    return any(reading.reported not in own for reading in visit.plates) or _rests_on_one_reading(rules, visit, view)


@dataclass(frozen=True, slots=True)
class _Evidence:
    """A visit's readings beside one movement. `in_use` has the plates of all open movements."""

    rules: LaneRules
    visit: Visit
    view: MovementView
    in_use: Collection[str]

    @property
    def own(self) -> list[str]:
        return plates_of(self.view)

    @property
    def tagged(self) -> list[str]:
        return [*self.visit.identity.tagged.values()]

    @property
    def read(self) -> set[Identifier]:
        has_new_seals = self.view["milestone"] in ("planned", "loaded")  # they are on no record yet
        return {(kind, text) for kind, text in identifiers_read(self.visit) if not (has_new_seals and kind == "seal")}

    @property
    def fronts(self) -> list[str]:
        """The front plates in the order of their first reading, which may have been before this visit began."""
        if self.is_like_own(self.visit.next_in_queue):
            return sorted(self.visit.front_plates, key=lambda plate: not self.is_like_own(plate))
        return self.visit.front_plates

    @property
    def against(self) -> set[str]:
        """The identifiers that are neither the movement's nor misreadings of its plates."""
        others = (text for _, text in self.read - identifiers_of(self.view))
        return {text for text in others if text in self.in_use or not self.is_like_own(text)}

    @property
    def support(self) -> int:
        """The number of identifiers that speak for the movement."""
        read = self.read
        return len(read & identifiers_of(self.view)) + nearly_read(self.view, read, {*self.in_use, *self.own})

    def is_like_own(self, plate: str) -> bool:
        return any(plates_are_alike(plate, each) for each in self.own)


def _between(*candidates: str) -> Halt:
    return Halt(Reason.AMBIGUOUS, ", ".join(candidates))


def _signed_for_another(evidence: _Evidence) -> Halt | None:
    signed_for = evidence.visit.signing.movement
    mrn = evidence.view["mrn"]
    return None if signed_for in ("", mrn) else _between(signed_for, mrn)


def _only_heard(evidence: _Evidence) -> Halt | None:
    visit = evidence.visit
    was_seen = visit.plates or visit.seen.containers or visit.crossing_pass
    if was_seen or "vehicle" not in evidence.rules.devices:
        return None
    return Halt(Reason.AMBIGUOUS, f"no camera has read {evidence.view['vehicle']}")


def _arrived_unseen(evidence: _Evidence) -> Halt | None:
    if not _lacks_rear_reading(evidence):
        return None
    return Halt(Reason.AMBIGUOUS, f"no camera has read {evidence.view['vehicle']} with this load")


def _another_read_first(evidence: _Evidence) -> Halt | None:
    for plate in (*evidence.fronts[:1], *evidence.tagged[:1]):
        may_be_misread = plate not in evidence.tagged and evidence.is_like_own(plate)
        if plate in evidence.in_use and plate not in evidence.own and not may_be_misread:
            return _between(plate, evidence.view["vehicle"])
    return None


def _no_majority(evidence: _Evidence) -> Halt | None:
    plates = {*evidence.fronts, *evidence.tagged}
    against = evidence.against
    # What is read after the truck's own plate, and is on no movement, may be a badge or an unrecorded trailer.
    if not any(plate in evidence.in_use or plate in evidence.fronts[:1] for plate in against & plates):
        return None
    opposition = _count_unlike(against) if len(plates) > 1 else 0
    return _between(*sorted(plates)) if evidence.support <= opposition else None


def _foreign_trailer(evidence: _Evidence) -> Halt | None:
    plates = {*evidence.fronts, *evidence.tagged}
    if len(plates) <= 1 or all(map(evidence.is_like_own, plates)):
        return None
    trailers = evidence.against.intersection(evidence.visit.plates_read(is_trailer=True)) - plates
    return None if all(map(evidence.is_like_own, trailers)) else _between(*sorted(plates | trailers))


def _fits_several(evidence: _Evidence) -> Halt | None:
    reading = _unconfirmed_partial_plate(evidence)
    plates = fitting(reading.reported, evidence.in_use) if reading else set()
    return _between(*sorted(plates)) if len(plates) > 1 else None


def _province_unread(evidence: _Evidence) -> Halt | None:
    rules = evidence.rules
    reading = _unconfirmed_partial_plate(evidence)
    if reading is None or has_province(reading.reported) or not has_province(evidence.visit.plate_of(reading)):
        return None
    has_readable_seals = rules.has_seal_reader and evidence.view["seals"] and not rules.weighs_empty_vehicles
    if has_readable_seals or _has_readable_rear(rules, evidence.view):
        return _between(reading.reported, *fitting(reading.reported, evidence.in_use))
    return None


def _near_plate_in_use(evidence: _Evidence) -> Halt | None:
    if not _rests_on_one_reading(evidence.rules, evidence.visit, evidence.view):
        return None
    own = evidence.own
    plate = next(plate for plate in evidence.visit.plates_read() if plate in own)
    near = sorted(each for each in evidence.in_use if each not in own and plates_are_alike(each, plate))
    return _between(plate, *near[:3]) if near else None


# One rule for each case in this module's documentation, in the same order.
_DOUBTS: Final = (
    _signed_for_another,
    _only_heard,
    _arrived_unseen,
    _another_read_first,
    _no_majority,
    _foreign_trailer,
    _fits_several,
    _province_unread,
    _near_plate_in_use,
)


def doubt(rules: LaneRules, visit: Visit, view: MovementView, in_use: Collection[str]) -> Halt | None:
    """Return the first reason why the load may not be this movement's."""
    evidence = _Evidence(rules, visit, view, in_use)
    return next(filter(None, (rule(evidence) for rule in _DOUBTS)), None)


def _has_readable_rear(rules: LaneRules, view: MovementView) -> bool:
    has_containers = rules.has_container_camera and view["containers"] and not view["by_crane"]
    return bool(has_containers or (rules.reads_trailers and view["trailer"]))


def _has_own_trailer(evidence: _Evidence) -> bool:
    """The trailer of another open movement is no misreading, however near its plate is."""
    return any(plate not in evidence.against for plate in evidence.visit.plates_read(is_trailer=True))


def _lacks_rear_reading(evidence: _Evidence) -> bool:
    """A front camera also sees the truck behind. Only a rear one shows whose load has come while nobody looked."""
    visit = evidence.visit
    view = evidence.view
    if visit.arrival == "seen" or (visit.arrival == "unseen" and not _has_readable_rear(evidence.rules, view)):
        return False
    return not (_has_own_trailer(evidence) or {*visit.seen.containers}.intersection(view["containers"]))


def _unconfirmed_partial_plate(evidence: _Evidence) -> PlateReading | None:
    """Return the partial reading that names the movement, unless a second identifier confirms it."""
    visit = evidence.visit
    readings = [reading for reading in visit.plates if visit.plate_of(reading) in evidence.own]
    if not readings or any(reading.reported == evidence.view["vehicle"] for reading in readings):
        return None
    return None if _has_second_identifier(evidence) else readings[0]


def _has_second_identifier(evidence: _Evidence) -> bool:
    """A radio also hears the tag and the seal of the truck behind, so they do not outweigh a foreign trailer."""
    visit = evidence.visit
    if visit.seen.trailer and evidence.view["trailer"] and not _has_own_trailer(evidence):
        return False
    return evidence.support > 1 or any(plate in evidence.own for plate in evidence.tagged)


def _count_unlike(texts: Collection[str]) -> int:
    """Count identifiers, and the readings of one plate only once."""
    plates = sorted(each for each in texts if "/" in each)
    return len(texts) - sum(
        any(plates_are_alike(plate, each) for each in plates[:at]) for at, plate in enumerate(plates)
    )


def foreign_identifiers(
    rules: LaneRules, visit: Visit, view: MovementView, others: Sequence[MovementView]
) -> tuple[str, ...]:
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


def _is_on_the_road(view: MovementView) -> bool:
    return view["milestone"] in ("sealed", "started", "at_border", "offered", "handed_over", "arrived")


def _best_plate(plates: Sequence[str], expected: str) -> str:
    """Prefer the recorded plate, and then a near one. The truck behind is read later, so otherwise the first counts."""
    # A repeated reading is the better one, and two lanes must agree on a changed character to reveal it.
    near = [each for each in reversed(plates) if plates_are_alike(each, expected)]
    return expected if expected in plates else next(iter((*near, *plates)), "")
