"""The first mechanism: every reading is recorded, and every difference from the record becomes a finding.

The record follows a reading that agrees with it at once, and one that differs only when an officer has confirmed it
(`answers`).

## Readings and findings

A *reading* is what a gate or an officer saw of a truck, such as its plates, seals and mass. It comes with a step such
as `offer`, or at any time with `read`. The ledger records it even if it contradicts the record. A difference that no
scale or camera shows, such as wet grain, is reported in the field `found`.

Each difference from the record becomes a *finding*, unless it is only [a poor reading](#poor-readings). While a finding
is open, the movement's `state` is `held` or `disputed`. The truck cannot be handed over, and the declaration of its
goods cannot be cleared.

Each finding says in `authority` which side must deal with it. An officer of that side sends `answer`, to confirm the
difference or to dismiss it as `misread`. Sending `resume` or `discharge` also confirms it. If the finding began a
dispute at the handover, the receiving gate must then accept the truck again.

- **The side without custody reports a difference.** Its report does not change the record's facts, and becomes a
  finding for the side that has the truck. The exception is the border, where either side's reading can change them.
- **A statement arrives over five minutes late.** It is judged as of its signing, so its weighing does not replace a
  newer one.
- **The empty truck is weighed only after `unload`.** Avoid this order, because `unload` can close the movement and
  release the guarantee for its duties before a shortage is known. For two hours after the discharge, the lane that
  signed the arrival still stops a truck whose net mass differs.
- **The movement is closed.** A `read` then opens no finding, because the truck may be on another trip. Report a
  shortage or a broken seal with [a `note`](docs/reference/contract-escort.md). Only
  [a yard's report](docs/reference/terminals.md#what-a-yard-may-send) becomes a note by itself. To cover the road to an
  inland office, keep the movement open as far as that office.
- **An alarm is real but harmless**, such as radiation from potash.
  [Answer it `misread`](docs/reference/contract-escort.md), and give the cause.
- **The truck carries parcels.** They cross under one declaration, with a list of them (`manifest`), and a finding
  refers to a line of that list. The parcels' own declarations stay in the national systems.
"""

from comity._contracts.declaration.quantities import from_millionths, to_millionths
from comity._contracts.escort.account import crossed_at_ms
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.lane_steps import WEIGH_IN, WEIGH_OUT, WEIGH_OUT_WITHIN_MS
from comity._contracts.escort.rules.answers import close_findings, close_unknown_tare
from comity._contracts.escort.rules.containers import settled_containers_g
from comity._contracts.escort.rules.crossing import uncovered_gain
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import (
    dismissed_at_this_lane,
    is_weighed,
    open_finding,
    open_findings_for,
    open_reported_findings,
)
from comity._contracts.escort.rules.identity import compare_identity, record_poor_reading
from comity._contracts.escort.rules.invariants import excesses
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.mass import fix_the_estimate, take_amount
from comity._contracts.escort.rules.quantities import agrees, declared_amount, differs_from, divided
from comity._contracts.escort.rules.scales import may_vote, outvote, outvote_plates
from comity._contracts.escort.rules.stale_readings import date_new_findings, keep_newer_findings, weighs_earlier_load
from comity._contracts.escort.rules.tares import lacks_tare, premature_tares, take_tare, tare_of_weighing
from comity._contracts.escort.rules.terminals import may_overrule
from comity._contracts.escort.timeline import (
    CLOSED,
    ENDED,
    GRAMS,
    MAX_READINGS_KEPT,
    MISREAD,
    PLANNED,
    Reading,
    shortened,
)
from comity._contracts.kernel.container_types import typical_tare_g

MAX_UNITS = 16  # in which one movement is compared
# These events say what is on the vehicle from now on, so their weighing replaces every earlier one.
_RESTATING_THE_LOAD = ("load", "amend", "resume", "send_back")


def record_reading(draft: MovementDraft, *, with_identity: bool = True) -> None:
    """Record the statement's reading and compare it. `with_identity` is false where the statement restates the load."""
    timeline, rules = draft.timeline, draft.rules
    goods_g = compare(draft, with_identity=with_identity)
    reading = append_reading(draft, goods_g, with_identity=with_identity)
    if rules.late_readings_keep_their_time:
        if timeline.measures is not draft.before.measures and draft.event not in _RESTATING_THE_LOAD:
            keep_newer_findings(draft, draft.signed_s)
        date_new_findings(draft)
    if timeline.findings and rules.second_camera_outvotes and may_vote(draft):
        outvote_plates(draft, reading)
    if goods_g is None:
        return
    if timeline.findings and rules.second_scale_outvotes and may_vote(draft):
        draft.outvoted_scale = outvote(draft, reading)
    if timeline.lots is not draft.before.lots and rules.one_crossing_rule and draft.has_crossed:
        # More may have crossed than the documents covered.
        open_findings_for(draft, uncovered_gain(draft, crossed_at_ms(draft.plan, timeline) or draft.time_ms))


def record_non_custodian_reading(draft: MovementDraft) -> None:
    """Record a reading by the side that does not have the vehicle. The side with custody answers its differences.

    It is compared on a copy, so nothing but the findings can reach the record.
    """
    trial = draft.trial()
    trial.authority = draft.custodian
    goods_g = compare(trial)
    for each in [each for each in trial.timeline.findings if each.number > draft.timeline.finding_count]:
        open_finding(
            draft,
            FindingKind(each.kind),
            each.subject,
            expected=each.expected,
            seen=each.seen,
            line=each.line,
            authority=each.authority,
        )
    append_reading(draft, goods_g)
    if draft.rules.late_readings_keep_their_time:
        date_new_findings(draft)


def append_reading(draft: MovementDraft, goods_g: int | None, *, with_identity: bool = True) -> Reading:
    """Add what the statement saw to the timeline, without comparing it."""
    payload = draft.payload
    identity = payload if with_identity else {}
    reading = Reading(
        event=draft.event,
        mass_g=payload.get("mass_g"),
        tare_g=payload.get("tare_g"),
        goods_g=goods_g,
        quantities=tuple([(each["unit"], each["amount"]) for each in payload.get("quantities", ())]),
        seals=tuple([(each["id"], each["state"]) for each in identity["seals"]]) if "seals" in identity else None,
        containers=tuple(identity["containers"]) if "containers" in identity else None,
        vehicle=identity.get("vehicle", ""),
        trailer=identity.get("trailer", ""),
        remark=shortened(payload.get("not_weighed") or payload.get("mass_reason") or payload.get("note", "")),
        authority=draft.authority,
        by=draft.by,
        statement=draft.statement,
        happened_ms=draft.happened_ms,
        recorded_ms=draft.time_ms,
    )
    draft.timeline.readings = draft.appended(draft.timeline.readings, reading, MAX_READINGS_KEPT)
    return reading


def compare(draft: MovementDraft, *, with_identity: bool = True, weighs_containers: bool = True) -> int | None:
    """Open a finding for each difference and take what agrees. Return the mass of the goods, if they were weighed."""
    payload, timeline, rules = draft.payload, draft.timeline, draft.rules
    if timeline.phase == CLOSED:  # the vehicle is on other journeys by now
        _compare_after_discharge(draft)
        return None
    counted, goods_g = timeline.lots, None
    # After a ruling on the count, or after unloading, a first weighing does not show that less has crossed.
    is_counted = (draft.before.count_is_final or draft.before.phase == ENDED) and draft.has_crossed
    if is_counted and rules.conserves_mass and "mass_g" in payload:
        fix_the_estimate(draft)
    is_dismissed = _repeats_dismissed_weighing(draft)
    if not is_dismissed:
        _adopt_stated_fields(draft)
    is_weighed_now = "mass_g" in payload and not is_dismissed
    if "mass" in draft.passage.get("unread", ()):
        _note_unread_mass(draft)
    if is_weighed_now and lacks_tare(draft, payload["mass_g"]):
        open_finding(draft, FindingKind.TARE)
    elif is_weighed_now and not (rules.late_readings_keep_their_time and weighs_earlier_load(draft)):
        if draft.extension.empty and rules.weighs_empty_containers and weighs_containers:
            _weigh_empty_containers(draft, payload["mass_g"])
        goods_g = _compare_mass(draft, payload["mass_g"])
    for each in payload.get("quantities", ()):
        _compare_quantity(draft, each["unit"], to_millionths(each["amount"]))
    if is_counted and rules.crossed_mass_stands and not rules.conserves_mass:
        timeline.lots = max(timeline.lots, counted, key=lambda lots: sum(lot.mass_g for lot in lots))
    if with_identity:
        mass_agrees = goods_g is None or not timeline.findings or differs_from(draft, GRAMS, goods_g) is None
        is_weighed_in = "tare_g" in payload and draft.passage.get("step") == WEIGH_IN
        compare_identity(
            draft, is_weighed=goods_g is not None or is_dismissed or is_weighed_in, mass_agrees=mass_agrees
        )
    open_reported_findings(draft)
    return goods_g


def _compare_after_discharge(draft: MovementDraft) -> None:
    """Compare the net mass of a vehicle that is weighed out after customs has signed its unloading."""
    payload = draft.payload
    if draft.passage.get("step") != WEIGH_OUT or "mass_g" not in payload or "tare_g" not in payload:
        return
    if any(step.what == StepKind.RELEASED_LOADED and not step.void for step in draft.timeline.steps):
        return  # it rightly leaves the yard with its goods
    has_left = any(each.step == WEIGH_OUT for each in draft.additions.clearances)
    if has_left or draft.happened_ms - draft.record.since_ms > WEIGH_OUT_WITHIN_MS:
        return
    if payload["tare_g"] < (draft.extension.tare_g or 0) - draft.parameters.empty_tolerance_g:
        return  # its trailer and containers are free by now, and may have stayed behind
    goods_g = max(0, payload["mass_g"] - payload["tare_g"])
    known = (each.seen for each in draft.timeline.findings if (each.kind, each.by) == (FindingKind.MASS, draft.by))
    if any(abs(int(seen or 0) - goods_g) <= draft.parameters.mass_tolerance_g for seen in known):
        return  # the lane signs its weighing again after the officer's answer
    if (expected_g := differs_from(draft, GRAMS, goods_g, payload["tare_g"])) is not None:
        open_finding(draft, FindingKind.MASS, expected=expected_g, seen=goods_g)


def _adopt_stated_fields(draft: MovementDraft) -> None:
    payload = draft.payload
    if "tare_g" in payload:
        take_tare(draft, payload["tare_g"])
        close_unknown_tare(draft)
        if premature := premature_tares(draft):
            close_findings(draft, premature, MISREAD, by_rule="equipment_fault", follows=False)
    if "container_types" in payload:
        draft.amend_extension(containers_g=sum(map(typical_tare_g, payload["container_types"])))
    if "not_weighed" in payload:
        draft.amend_extension(not_weighed=draft.extension.not_weighed + 1)
    if "mass_reason" in payload:
        draft.amend_extension(mass_reason=payload["mass_reason"])


def _weigh_empty_containers(draft: MovementDraft, mass_g: int) -> None:
    """The tare of a container type is an upper bound, so the first weighing tells what empty containers weigh."""
    extension, containers = draft.extension, draft.plan.containers
    if settled_g := settled_containers_g(draft):
        draft.amend_extension(containers_g=settled_g)
    elif extension.tare_g is not None and containers:
        most_g = extension.containers_g or len(containers) * draft.parameters.container_tare_g
        if draft.timeline.measure(GRAMS) is None or not extension.containers_g:
            draft.amend_extension(containers_g=max(1, min(most_g, mass_g - extension.tare_g)))


def _repeats_dismissed_weighing(draft: MovementDraft) -> bool:
    """Return whether a lane signs a weighing again that an officer has set aside while the truck stood on its scale."""
    payload = draft.payload
    if "passage" not in payload or "mass_g" not in payload or not draft.timeline.findings:
        return False
    # After the verdict `vehicle`, a weighing without a tare of its own is compared with the changed vehicle.
    dismissed = (each for each in dismissed_at_this_lane(draft) if each.verdict == MISREAD or "tare_g" in payload)
    statements = {each.statement for each in dismissed if isinstance(each.seen, int)}
    return any(
        abs((each.mass_g or 0) - payload["mass_g"]) <= draft.parameters.mass_tolerance_g
        for each in draft.timeline.readings
        if each.statement in statements and each.tare_g == payload.get("tare_g")
    )


def _note_unread_mass(draft: MovementDraft) -> None:
    """A scale that shows nothing is never forgiven, because only the mass reveals a theft under intact seals."""
    record_poor_reading(draft, "mass", "", "", forgiven=False)
    if draft.event != "read":
        open_finding(draft, FindingKind.UNWEIGHED)


def _compare_mass(draft: MovementDraft, mass_g: int) -> int | None:
    """Compare a weighing with the record and the declarations. Return the mass of the goods, if its tare is known."""
    timeline, is_first = draft.timeline, draft.timeline.measure(GRAMS) is None
    tare_g = tare_of_weighing(draft, mass_g)
    if tare_g is None:
        return None
    goods_g, findings_before = mass_g - tare_g, timeline.finding_count
    expected_g = differs_from(draft, GRAMS, goods_g, tare_g)
    if is_first and draft.extension.empty and not agrees(draft, GRAMS, goods_g, 0, tare_g):
        expected_g = 0
    differs = expected_g is not None
    if differs:
        open_finding(draft, FindingKind.MASS, expected=expected_g, seen=goods_g)
    elif is_first and (draft.extension.tare_g is None if draft.extension.empty else goods_g <= 0):
        differs = True
        open_finding(draft, FindingKind.TARE, seen=goods_g)
    may_count = not draft.rules.conserves_mass and not timeline.count_is_final
    if differs or is_first or (may_count and goods_g > sum(lot.mass_g for lot in draft.aboard())):
        for each in excesses(draft, divided(draft, goods_g, anew=is_first)):
            differs = True
            open_finding(draft, FindingKind.EXCESS, each.subject, seen=goods_g)
    # Taking the weighing would keep the record from following an earlier finding that is then confirmed.
    differs = differs or any(
        is_weighed(each) and not may_overrule(draft, draft.by, each.by) for each in timeline.open_findings()
    )
    # Before the start the load is whatever was loaded, and an overloaded vehicle cannot start.
    if not differs or (is_first and timeline.phase == PLANNED):
        take_amount(draft, GRAMS, goods_g, draft.authority, findings_before)
    return goods_g


def _compare_quantity(draft: MovementDraft, unit: str, seen: int) -> None:
    expected = differs_from(draft, unit, seen)
    declared = declared_amount(draft, unit) if draft.timeline.measure(unit) is None else None
    if declared is not None and (seen > declared[0] or declared[1]) and not agrees(draft, unit, seen, declared[0]):
        expected = declared[0]
    # A measure does not name its signer, so customs get their half as further room.
    most_units = 2 * MAX_UNITS if draft.rules.signers_share_room and not draft.is_from_yard else MAX_UNITS
    if expected is None and len(draft.timeline.measures) >= most_units and draft.timeline.measure(unit) is None:
        return  # it is on record in the reading
    if expected is None:
        take_amount(draft, unit, seen, draft.authority, draft.timeline.finding_count)
    else:
        open_finding(draft, FindingKind.QUANTITY, unit, expected=from_millionths(expected), seen=from_millionths(seen))
