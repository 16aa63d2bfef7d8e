"""Compares the plates, containers and seals of a reading with the record.

### Poor readings

A dirty plate should not need an officer. So the ledger excuses a lane for **one wrong value**: one that it has missed,
one with a misread character, or one number too many. Such a *poor reading* is noted in `poor_readings`, and the truck
proceeds.

A poor reading is excused only if the rest shows that it is the right truck. The mass and all other identifiers must
agree, and at least one identifier must have been read exactly. A lane without a scale must read two exactly. For
example, a truck passes with an unread plate if its seal and its mass agree.

These always open a finding:

- an unread container at `weigh_in`, unless [a crane loads it](#containers), because it would count as goods;
- a seal that is reported broken or missing;
- another container number with a right check digit;
- the plate of another open movement, or its seal in the place of this one's;
- the same wrong value at two lanes;
- any difference that a person reports, or a lane whose `strictness` is `strict`.

Seals are treated more strictly, because a reader without a signal cannot tell a missed seal from a cut one. If one
lane misses a seal, or gets one character of it wrong, the next lane must read it intact. An unread seal always stops
the sealing and the discharge. It also stops the truck at the entry lane, unless that lane is `lenient`.

A trailer's plate is compared only if the plan has a trailer.

A [radio tag](#the-register-of-vehicles) identifies a vehicle as well as its plate does. So if a lane has read the tag,
a poor reading of that plate does not count as its one wrong value. This does not apply to a `strict` lane.

If poor readings have stopped a truck, for example because there were two, it can be read again. Each finding closes by
itself when a lane of that side reads the value exactly. An officer can also answer `misread`, after which the same
misreading does not stop the truck again at that lane.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from comity._contracts.escort import record as states
from comity._contracts.escort.additions import ENTRIES_KEPT, PoorReading
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.lane_steps import LENIENT, STRICT, WEIGH_IN, is_near, is_near_plate
from comity._contracts.escort.record import seal_key
from comity._contracts.escort.rules.answers import close_findings
from comity._contracts.escort.rules.claims import is_plate_of_other_movement, other_holder
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import dismissed_at_this_lane, open_finding
from comity._contracts.escort.rules.lanes import check_seal_count, is_confirmed_by_officer, is_lane, lane_step
from comity._contracts.escort.rules.seals import seals_in_force
from comity._contracts.escort.rules.stale_readings import was_signed_before
from comity._contracts.escort.rules.terminals import may_overrule
from comity._contracts.escort.timeline import MISREAD

SEAL, CONTAINER = "seal", "container"
_PLATES = ("vehicle", "trailer")


class Difference(NamedTuple):
    """One identifier that was not read as the record has it."""

    part: str
    expected: str  # empty if it was read besides those on record
    seen: str  # empty if it was unread
    is_poor: bool  # whether a poor reading could explain it
    is_broken: bool = False

    def findings(self) -> Iterator[tuple[FindingKind, str, str | None, str | None]]:
        """Yield kind, subject, expected and seen value of each finding that stands for it."""
        if self.part in _PLATES:
            yield FindingKind(self.part), "", self.expected, self.seen or None
            return
        if self.seen:
            yield FindingKind(f"{self.part}_unknown"), self.seen, None, None
        if self.expected:
            yield FindingKind(f"{self.part}_{'broken' if self.is_broken else 'missing'}"), self.expected, None, None


def compare_identity(draft: MovementDraft, *, is_weighed: bool, mass_agrees: bool) -> None:
    """Open a finding for each difference that is not forgiven. A part that the statement leaves out is not compared."""
    awaits_sealing = "passage" in draft.payload and draft.timeline.milestone in (states.PLANNED, states.LOADED)
    if awaits_sealing:
        check_seal_count(draft)
    found = [*(() if awaits_sealing else _of_seals(draft)), *_of_containers(draft), *_of_plates(draft)]
    if (found or draft.timeline.findings) and draft.rules.forgives_poor_readings and is_lane(draft):
        exact = _read_exactly(draft)
        _close_what_is_read_now(draft, exact)
        found = _judged(draft, found, is_supported=mass_agrees and len(exact) >= (1 if is_weighed else 2))
    for difference in found:
        for kind, subject, expected, seen in difference.findings():
            open_finding(draft, kind, subject, expected=expected, seen=seen)


def _of_seals(draft: MovementDraft) -> Iterator[Difference]:
    if "seals" not in draft.payload:
        return
    entries, in_force = draft.payload["seals"], [seal.id for seal in seals_in_force(draft)]
    for each in entries:
        seal, state = each["id"], each["state"]
        if seal not in in_force and state == states.INTACT:
            yield Difference(SEAL, "", seal, is_poor=True)
        elif seal in in_force and state != states.INTACT:
            yield Difference(SEAL, seal, "", is_poor=False, is_broken=state == states.BROKEN)
    named = {each["id"] for each in entries}
    for seal in () if draft.payload.get("some_seals") else in_force:
        if seal not in named:  # a broken seal with another number may be this one, misread
            yield Difference(SEAL, seal, "", is_poor=all(each["state"] == states.INTACT for each in entries))


def _of_containers(draft: MovementDraft) -> Iterator[Difference]:
    if "containers" not in draft.payload:
        return
    seen = draft.payload["containers"]
    for each in sorted({*seen, *draft.absent_containers} ^ {*draft.plan.containers}):
        yield Difference(CONTAINER, "", each, is_poor=False) if each in seen else Difference(CONTAINER, each, "", True)
    for text in draft.passage.get("garbled", ()):
        if not any(is_near(text, each) for each in seen):  # otherwise the lane has read that number again, rightly
            yield Difference(CONTAINER, "", text, is_poor=True)


def _plates(draft: MovementDraft) -> Iterator[tuple[str, str]]:
    return zip(_PLATES, (draft.vehicle, draft.timeline.trailer), strict=True)


def _of_plates(draft: MovementDraft) -> Iterator[Difference]:
    for part, expected in _plates(draft):
        seen = draft.payload.get(part, "")
        if expected and seen != expected and (seen or part in draft.passage.get("unread", ())):
            yield Difference(part, expected, seen, is_poor=not seen or is_near_plate(seen, expected))


def _tags_read(draft: MovementDraft) -> list[str]:
    """Return the parts of the combination whose radio tags, as the register has them, the lane has read."""
    read = draft.passage.get("tags", ())
    return [part for part, tag in zip(_PLATES, draft.additions.tags, strict=False) if tag in read]


def _read_exactly(draft: MovementDraft) -> set[tuple[str, str]]:
    payload = draft.payload
    intact = {each["id"] for each in payload.get("seals", ()) if each["state"] == states.INTACT}
    return {
        *((part, plate) for part, plate in _plates(draft) if payload.get(part) == plate),
        *((CONTAINER, each) for each in draft.plan.containers if each in payload.get("containers", ())),
        *((SEAL, seal.id) for seal in seals_in_force(draft) if seal.id in intact),
        *(("tag", each) for each in _tags_read(draft)),
    }


def _judged(draft: MovementDraft, found: Sequence[Difference], *, is_supported: bool) -> list[Difference]:
    """Record the poor readings of a lane, and return the differences that become findings."""
    dismissed = {(each.kind, each.subject, each.expected, each.seen) for each in dismissed_at_this_lane(draft)}
    excused = _PLATES if is_confirmed_by_officer(draft) else ()
    identified = [each for each in found if each.is_poor and each.part in _tags_read(draft)]
    if identified and draft.passage.get("strictness") != STRICT:
        found = [each for each in found if each not in identified]
        for each in identified:
            record_poor_reading(draft, each.part, each.expected, each.seen, forgiven=True)
    found = [
        each._replace(is_poor=each.is_poor and not _is_corroborated(draft, each))
        for each in _paired(found)
        if not dismissed.issuperset(each.findings()) and not (each.is_poor and each.part in excused)
    ]
    is_forgiven = is_supported and len(found) == 1 and found[0].is_poor and _may_forgive(draft, found[0])
    for each in found:
        if each.is_poor:
            record_poor_reading(draft, each.part, each.expected, each.seen, forgiven=is_forgiven)
    return [] if is_forgiven else found


def _paired(found: Sequence[Difference]) -> list[Difference]:
    """Make one difference of an unread number and the strays that are one character away from it."""
    paired = list(found)
    for unread in (each for each in found if each.is_poor and not each.seen):
        strays = (each for each in paired if each.is_poor and (each.part, each.expected) == (unread.part, ""))
        if near := [each for each in strays if is_near(each.seen, unread.expected)]:
            paired = [each for each in paired if each != unread and each not in near]
            paired.append(unread._replace(seen=near[-1].seen))
    return paired


def _at_other_lanes(draft: MovementDraft, part: str) -> list[PoorReading]:
    lane = (draft.by, lane_step(draft))
    return [each for each in draft.additions.poor_readings if each.part == part and (each.by, each.step) != lane]


def _is_corroborated(draft: MovementDraft, difference: Difference) -> bool:
    """Return whether something besides this reading says that the wrong value is real."""
    part, seen = difference.part, difference.seen
    if not seen:
        return False
    if any(each.seen == seen for each in _at_other_lanes(draft, part)):
        return True
    if part in _PLATES:
        return is_plate_of_other_movement(draft, seen)
    return part == SEAL and bool(difference.expected) and other_holder(draft, seal_key(seen)) is not None


def _may_forgive(draft: MovementDraft, difference: Difference) -> bool:
    strictness, step = draft.passage.get("strictness"), lane_step(draft)
    if strictness == STRICT:
        return False
    if difference.part == CONTAINER and step == WEIGH_IN and not difference.seen:
        return False  # a container that is not in the tare would count as goods
    if difference.part != SEAL or not difference.expected:
        return True
    # Nobody reads the seals again after goods have come back, or after an empty vehicle has entered.
    is_entry = "accept" in (step, draft.event) or draft.event == "accept_with_differences"
    is_last = step == "take_back" or (draft.extension.empty and (is_entry or step == "arrive"))
    return not (is_last or (is_entry and strictness != LENIENT) or is_still_unread(draft, difference.expected))


def is_still_unread(draft: MovementDraft, seal: str) -> bool:
    """Return whether an earlier lane was forgiven for this seal, and nobody has found it intact since."""
    earlier = [each for each in _at_other_lanes(draft, SEAL) if each.expected == seal]
    if not earlier or not earlier[-1].forgiven:
        return False
    for reading in reversed(draft.timeline.readings):
        if reading.statement == earlier[-1].statement:
            break
        if (seal, states.INTACT) in (reading.seals or ()) and may_overrule(draft, reading.by, earlier[-1].by):
            return False
    return True


def record_poor_reading(draft: MovementDraft, part: str, expected: str, seen: str, *, forgiven: bool) -> None:
    """Add a poor reading. One that the lane merely repeats counts once."""
    new = PoorReading(part, expected, seen, lane_step(draft), draft.by, draft.statement, int(forgiven))
    known = draft.additions.poor_readings
    if all(each._replace(statement=new.statement) != new for each in known):
        draft.amend_additions(poor_readings=draft.appended(known, new, ENTRIES_KEPT))


def _close_what_is_read_now(draft: MovementDraft, exact: set[tuple[str, str]]) -> None:
    cured = {
        (poor.statement, *finding)
        for poor in draft.additions.poor_readings
        if (poor.part, poor.expected) in exact
        for finding in Difference(poor.part, poor.expected, poor.seen, is_poor=True).findings()
    }
    found = [
        each
        for each in draft.timeline.open_findings()
        if (each.statement, each.kind, each.subject, each.expected, each.seen) in cured
        and each.authority == draft.authority
        and may_overrule(draft, draft.by, each.by)
        and not was_signed_before(draft.signed_s, each)
    ]
    close_findings(draft, found, MISREAD, by_rule="equipment_fault")
