"""The first mechanism: every reading is recorded, every difference is a finding, and an officer answers it.

A quantity is compared with the previous reading, and with the first or last confirmed one, so that small losses cannot
add up unnoticed. The record follows a reading that differs only when an officer has confirmed it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from comity.contracts.declaration.quantities import from_millionths, to_millionths
from comity.contracts.escort import record as states
from comity.contracts.escort.timeline import (
    CLOSED,
    CONFIRMED,
    DISPUTED,
    ENDED,
    FINDING,
    GRAMS,
    MAX_READINGS_KEPT,
    MISREAD,
    MISSING,
    PLANNED,
    RETURNING,
    Finding,
    Measure,
    Reading,
    appended,
    shortened,
)
from comity.contracts.escort.v4._draft import MovementDraft, Violation
from comity.contracts.escort.v4._invariants import excesses
from comity.contracts.escort.v4._quantities import agrees, declared_amount, divide, divided, tare_of
from comity.contracts.kernel.container_types import typical_tare_g

MAX_FINDINGS_KEPT = 200
MAX_UNITS = 16  # in which one movement is compared
_STATED_TARE = "tare_g"  # the subject of a finding about the tare itself
_SEAL_STATES = {"seal_broken": states.BROKEN, "seal_missing": states.MISSING}


def find(
    draft: MovementDraft, kind: str, subject: str = "", expected: Any = None, seen: Any = None, line: Any = None
) -> None:
    """Open a finding, unless this side has the same one open already.

    A full list drops its oldest answered finding. If all are open, the movement is blocked anyway, and the difference
    is found again by the next reading.
    """
    seen = shortened(seen) if isinstance(seen, str) else seen
    timeline, new = draft.timeline, (kind, subject, expected, seen, line, draft.authority)
    if any(each[1:7] == new for each in timeline.open_findings()):
        return
    kept = list(timeline.findings)
    if len(kept) >= MAX_FINDINGS_KEPT:
        answered = [each for each in kept if each.verdict]
        if not answered:
            return
        kept.remove(answered[0])
    if timeline.finding_count == draft.before.finding_count:
        draft.step("found")
    timeline.finding_count += 1
    timeline.findings = (*kept, Finding(timeline.finding_count, *new, *draft.stamp))
    draft.set_flag(FINDING)


def find_violations(draft: MovementDraft, violations: Iterable[Violation]) -> None:
    for each in violations:
        if not any((known.kind, known.subject) == each[:2] for known in draft.timeline.open_findings()):
            find(draft, each.kind, each.subject, seen=draft.public_detail(each) or None)


def find_reported(draft: MovementDraft) -> None:
    """Open a finding for each difference that the statement reports in words."""
    payload = draft.payload
    for text in (*payload.get("found", ()), *payload.get("findings", ())):
        find(draft, "reported", seen=text)
    for each in payload.get("by_line", ()):
        find(draft, "reported", seen=each["found"], line=each["line"])


def read(draft: MovementDraft, *, with_identity: bool = True, compares: bool = True) -> None:
    """Record the statement's reading and compare it. `with_identity` is false where the statement restates the load."""
    payload, timeline = draft.payload, draft.timeline
    mass_g, goods_g = payload.get("mass_g"), None
    # After a movement is closed, its vehicle is on other journeys.
    compares = compares and timeline.phase != CLOSED
    if compares:
        _take_particulars(draft)
        if mass_g is not None and draft.weighs_this_load():
            draft.before_weighing(mass_g)
            goods_g = _compare_mass(draft, mass_g)
        for each in payload.get("quantities", ()):
            _compare_quantity(draft, each["unit"], to_millionths(each["amount"]))
    identity = payload if with_identity else {}
    seals = tuple([(each["id"], each["state"]) for each in identity["seals"]]) if "seals" in identity else None
    containers = tuple(identity["containers"]) if "containers" in identity else None
    vehicle, trailer = identity.get("vehicle", ""), identity.get("trailer", "")
    if compares:
        _compare_identity(draft, seals, containers, vehicle, trailer)
        find_reported(draft)
    quantities = tuple([(each["unit"], each["amount"]) for each in payload.get("quantities", ())])
    remark = shortened(payload.get("not_weighed") or payload.get("mass_reason") or payload.get("note", ""))
    seen = (mass_g, payload.get("tare_g"), goods_g, quantities, seals, containers, vehicle, trailer, remark)
    reading = Reading(draft.event, *seen, draft.authority, *draft.stamp)
    timeline.readings = appended(timeline.readings, reading, MAX_READINGS_KEPT)
    draft.after_reading(reading)


def take_tare(draft: MovementDraft, tare_g: int) -> None:
    """Take a stated tare. After the start, another tare for the same vehicle could hide a loss, so it is a finding."""
    known_g = draft.extension.tare_g
    if known_g is None or draft.timeline.phase == PLANNED or draft.explains_new_tare():
        draft.amend_extension(tare_g=tare_g)
    elif not draft.parameters.mass_within_tolerance(tare_g, known_g):
        find(draft, "tare", _STATED_TARE, known_g, tare_g)


def _take_particulars(draft: MovementDraft) -> None:
    payload = draft.payload
    if "tare_g" in payload:
        take_tare(draft, payload["tare_g"])
    if "container_types" in payload:
        draft.amend_extension(containers_g=sum(map(typical_tare_g, payload["container_types"])))
    if "not_weighed" in payload:
        draft.amend_extension(not_weighed=draft.extension.not_weighed + 1)
    if "mass_reason" in payload:
        draft.amend_extension(mass_reason=payload["mass_reason"])


def _compare_identity(
    draft: MovementDraft,
    seals: tuple[tuple[str, str], ...] | None,
    boxes: tuple[str, ...] | None,
    vehicle: str,
    trailer: str,
) -> None:
    if seals is not None:
        in_force = [seal.id for seal in draft.seals if seal.state == states.INTACT]
        for seal, state in seals:
            if seal not in in_force and state == states.INTACT:
                find(draft, "seal_unknown", seal)
            elif seal in in_force and state != states.INTACT:
                find(draft, f"seal_{state}", seal)
        named = dict(seals)
        for seal in in_force:
            if seal not in named:
                find(draft, "seal_missing", seal)
    if boxes is not None and boxes != draft.plan.containers:
        for box in sorted({*boxes} ^ {*draft.plan.containers}):
            find(draft, "container_unknown" if box in boxes else "container_missing", box)
    for kind, expected, seen in (("vehicle", draft.vehicle, vehicle), ("trailer", draft.timeline.trailer, trailer)):
        if seen and expected and seen != expected:
            find(draft, kind, "", expected, seen)


def _differs_from(draft: MovementDraft, unit: str, seen: int, tare_g: int = 0) -> int | None:
    """Return the earlier amount with which a reading does not agree, or None."""
    measure = draft.timeline.measure(unit)
    for expected in () if measure is None else (measure.latest, measure.reference):
        if expected != seen and not agrees(draft, unit, seen, expected, tare_g):
            return expected
    return None


def _compare_mass(draft: MovementDraft, mass_g: int) -> int:
    """Compare a weighing with the earlier ones and with the declarations, and return the mass of the goods."""
    timeline, is_first = draft.timeline, draft.timeline.measure(GRAMS) is None
    tare_g = tare_of(draft, mass_g)
    goods_g, findings_before = mass_g - tare_g, timeline.finding_count
    expected_g = _differs_from(draft, GRAMS, goods_g, tare_g)
    if is_first and draft.extension.empty and not agrees(draft, GRAMS, goods_g, 0, tare_g):
        expected_g = 0
    differs = expected_g is not None
    if differs:
        find(draft, "mass", "", expected_g, goods_g)
    elif is_first and (draft.extension.tare_g is None if draft.extension.empty else goods_g <= 0):
        differs = True
        find(draft, "tare", "", None, goods_g)
    if differs or is_first or (not timeline.count_is_final and goods_g > sum(lot.mass_g for lot in draft.aboard())):
        for each in excesses(draft, divided(draft, goods_g, anew=is_first)):
            differs = True
            find(draft, "excess", each.subject, None, goods_g)
    # Before the start the load is whatever was loaded, and an overloaded vehicle cannot start.
    if not differs or (is_first and timeline.phase == PLANNED):
        take_amount(draft, GRAMS, goods_g, draft.authority, findings_before)
    return goods_g


def contradicts_receiving_side(draft: MovementDraft) -> bool:
    """Return whether the mass on record is the departure side's, and differs from what the receiving side weighed."""
    timeline, destination = draft.timeline, draft.plan.destination
    measure = timeline.measure(GRAMS)
    if measure is None or timeline.weighed_by == destination:
        return False
    misread = {each.statement for each in timeline.findings if each.verdict == MISREAD and isinstance(each.seen, int)}
    for reading in reversed(timeline.readings):
        if reading.authority == destination and reading.goods_g is not None and reading.statement not in misread:
            return not agrees(draft, GRAMS, reading.goods_g, measure.latest, (reading.mass_g or 0) - reading.goods_g)
    return False


def _compare_quantity(draft: MovementDraft, unit: str, seen: int) -> None:
    expected = _differs_from(draft, unit, seen)
    declared = declared_amount(draft, unit) if draft.timeline.measure(unit) is None else None
    if declared is not None and (seen > declared[0] or declared[1]) and not agrees(draft, unit, seen, declared[0]):
        expected = declared[0]
    if expected is None and len(draft.timeline.measures) >= MAX_UNITS and draft.timeline.measure(unit) is None:
        return  # it is on record in the reading
    if expected is None:
        take_amount(draft, unit, seen, draft.authority, draft.timeline.finding_count)
    else:
        find(draft, "quantity", unit, from_millionths(expected), from_millionths(seen))


def take_amount(
    draft: MovementDraft, unit: str, seen: int, side: str, findings_before: int, confirmed: bool = False
) -> None:
    """Let the record follow a reading by `side`.

    The declarations count the loading, then each confirmed change, and finally what the receiving side weighed. After
    that, a loss is no longer theirs, but a confirmed gain shows that more has crossed.
    """
    timeline, earlier, received = draft.timeline, draft.timeline.measure(unit), side == draft.plan.destination
    from_afar = not received and draft.has_crossed and timeline.phase != RETURNING
    if from_afar and earlier is not None and (timeline.count_is_final or seen > earlier.latest):
        return  # the departure side cannot change what was accepted
    reference = seen if earlier is None or confirmed else earlier.reference
    others = [each for each in timeline.measures if each.unit != unit]
    timeline.measures = (*others, Measure(unit, reference, seen, findings_before))
    if unit != GRAMS:
        return
    timeline.weighed_by = side
    if earlier is None or (not timeline.count_is_final and (confirmed or received)):
        divide(draft, seen, anew=earlier is None and not any(lot.booked_g for lot in timeline.lots))
        timeline.count_is_final |= int(received and draft.has_crossed)
    elif (
        confirmed and draft.has_crossed and seen + draft.removed_abroad_g() > sum(lot.mass_g for lot in draft.aboard())
    ):
        divide(draft, seen)


def answer(draft: MovementDraft, findings: Iterable[Finding], verdict: str) -> None:
    """Close findings with a verdict. The record follows those that are confirmed."""
    timeline, said = draft.timeline, (verdict, *draft.reason, draft.by, draft.statement, draft.time_ms)
    answered = {each.number: Finding._make((*each[: -len(said)], *said)) for each in findings}
    if not answered:
        return
    timeline.findings = tuple(answered.get(each.number, each) for each in timeline.findings)
    if verdict == CONFIRMED:
        # The receiving side's readings come last, because they decide what is exported.
        for each in sorted(answered.values(), key=lambda each: (each.authority == draft.plan.destination, each.number)):
            if draft.before_following(each):
                _follow(draft, each)
    draft.set_flag(FINDING, bool(timeline.open_findings()))
    if FINDING not in timeline.flags:
        draft.set_flag(DISPUTED, False)
    draft.undoable = False
    draft.step("answered")


def _follow(draft: MovementDraft, finding: Finding) -> None:
    timeline = draft.timeline
    if finding.kind in _SEAL_STATES:
        state = _SEAL_STATES[finding.kind]
        draft.seals = tuple(
            s.now(state) if (s.id, s.state) == (finding.subject, states.INTACT) else s for s in draft.seals
        )
    elif finding.subject == _STATED_TARE:
        if finding.authority == draft.plan.destination or not draft.has_crossed:
            draft.amend_extension(tare_g=finding.seen)
    elif finding.kind == "goods_missing":
        timeline.lots = tuple(
            lot._replace(place=MISSING) if lot.ucr == finding.subject else lot for lot in timeline.lots
        )
    elif finding.kind == "quantity" or isinstance(finding.seen, int):
        unit = GRAMS if isinstance(finding.seen, int) else finding.subject
        if not _is_replaced(draft, finding, timeline.measure(unit)):
            seen = finding.seen if isinstance(finding.seen, int) else to_millionths(str(finding.seen))
            take_amount(draft, unit, seen, finding.authority, finding.number, confirmed=True)


def _is_replaced(draft: MovementDraft, finding: Finding, measure: Measure | None) -> bool:
    """Return whether a later reading has replaced a finding's. The departure side's replaces the receiving side's only
    after the load was amended.
    """
    if measure is None or finding.number > measure.findings_before:
        return False
    timeline, destination = draft.timeline, draft.plan.destination
    amended = any(each.recorded_ms >= finding.recorded_ms for each in timeline.amendments)
    return finding.authority != destination or timeline.weighed_by == destination or amended


def answerable(draft: MovementDraft) -> list[Finding]:
    """Return the open findings that the sender's side may answer: its own, and all once it ends a journey in custody.

    That the goods are in the other country is never for one side alone to confirm.
    """
    timeline = draft.timeline
    all_of_them = timeline.phase == ENDED and timeline.custody[-1].authority == draft.authority
    mine = [each for each in timeline.open_findings() if all_of_them or each.authority == draft.authority]
    if draft.payload.get("verdict") == MISREAD:
        return [each for each in mine if each.kind != "out_of_place" or each.authority == draft.authority]
    return [each for each in mine if each.kind != "out_of_place"]
