"""Reduces a movement to the baseline of a pass, and builds a record from that again.

An offline lane has no rules of its own: it runs the contract's `record_reading` on the rebuilt record. That record has
no lots, because the validators have judged the declarations and documents before they signed the pass.
"""

from collections.abc import Collection, Mapping
from dataclasses import replace
from itertools import cycle
from typing import Any, NamedTuple, cast

from comity._contracts.escort import record as states
from comity._contracts.escort.additions import Additions, Clearance, PoorReading, VehicleChange
from comity._contracts.escort.record import Movement, movement_key, seal_key
from comity._contracts.escort.record_parts import Custody, MovementExtension, Plan, Seal
from comity._contracts.escort.rules.claims import plate_key
from comity._contracts.escort.rules.commit import record_steps
from comity._contracts.escort.rules.containers import settled_containers_g
from comity._contracts.escort.rules.draft import MovementDraft, RecordContext
from comity._contracts.escort.rules.identity import SEAL, is_still_unread
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.outage import note_arrival
from comity._contracts.escort.rules.quantities import goods_permille, scale_floor_g
from comity._contracts.escort.rules.readings import record_reading
from comity._contracts.escort.rules.vehicle_mass import last_weighing, road_times_ms
from comity._contracts.escort.timeline import (
    GRAMS,
    PHASE_OF,
    CustodyPeriod,
    Measure,
    Reading,
    Step,
    Supplement,
    Timeline,
)
from comity._contracts.escort.versions import VERSION_7, rules_in_force
from comity._contracts.kernel.machine import TERMINAL
from comity._contracts.kernel.parameters import PARAMETERS, encode_parameter, parameter_key, read_parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.proofs.crossing_pass import PassFacts
from comity._contracts.proofs.pass_baseline import TOLERANCES, Baseline
from comity._contracts.registry.record import Participant

_DEFAULTS = {parameter_key(name): encode_parameter(rule.default) for name, rule in PARAMETERS.items()}


def baseline_of(ctx: RecordContext) -> Baseline | None:
    """Return the baseline of a movement, or None if the version in force takes no statements of offline lanes."""
    rules = rules_in_force(ctx.working)
    if rules is None or not rules.crosses_on_pass:
        return None
    draft = MovementDraft(rules, ctx)
    timeline, extension, additions = draft.timeline, draft.extension, draft.additions
    permille = max(ctx.parameters.mass_tolerance_permille, goods_permille(draft))
    parameters = replace(ctx.parameters, mass_tolerance_permille=permille, gate_wait_s=draft.offer_limit_s)
    parameters = replace(parameters, mass_tolerance_g=scale_floor_g(draft, draft.on_vehicle_g()))
    unweighed_g = None if settled_containers_g(draft) is None else 0
    measure, uses_fuel = timeline.measure(GRAMS), additions.uses_fuel(extension.manned)
    last = last_weighing(draft) if uses_fuel else None
    return Baseline(
        destination=draft.plan.destination,
        moved_ms=timeline.moved_ms,
        offer=next((each.statement for each in reversed(timeline.readings) if each.event == "offer"), b""),
        trailer=timeline.trailer,
        # A lane cannot compare a first weighing with the declarations, so an estimate counts as weighed.
        goods_g=draft.on_vehicle_g() if draft.aboard() else unweighed_g if measure is None else measure.latest,
        tare_g=extension.tare_g,
        assumed_tare_g=timeline.assumed_tare_g,
        containers_g=extension.containers_g,
        tolerances=tuple(getattr(parameters, name) for name in TOLERANCES),
        road_ms=tuple(road_times_ms(timeline)) if uses_fuel else (),
        weighings=tuple(
            (each.mass_g or 0, each.goods_g or 0, each.authority, each.happened_ms, each.recorded_ms)
            for each in filter(None, [last])
        ),
        vehicle_changes=tuple(each[:3] for each in additions.vehicle_changes),
        poor_readings=tuple(
            (*each[:5], int(each.part == SEAL and is_still_unread(draft, each.expected)))
            for each in additions.poor_readings
        ),
        clearances=tuple(
            each[:3] for each in additions.clearances if (each.step, timeline.milestone) == ("offer", states.OFFERED)
        ),
    )


def record_of(facts: PassFacts) -> Movement:
    """Return as much of the record as a verified pass of form 3 has."""
    baseline = cast(Baseline, facts.baseline)
    since_ms = baseline.moved_ms
    plan = Plan(
        mrn=facts.mrn,
        departure=facts.custody,
        destination=baseline.destination,
        carrier="",
        receiver="",
        declarations=tuple((each.ucr, each.planned) for each in facts.declarations),
        containers=facts.containers,
        exit_post=facts.exit_post,
        entry_post=facts.entry_post,
        route=(),
        corridor_m=0,
        limit_to_border_s=0,
        limit_to_destination_s=0,
        planned_ms=since_ms,
        planned_statement=b"",
    )
    return Movement(
        plan=plan,
        state=facts.state,
        since_ms=since_ms,
        since_statement=None,
        by="",
        custody=Custody(facts.custody, "", since_ms, b""),
        truck="",
        vehicle=facts.vehicle,
        seals=_seals(facts.seals),
        stored_extension=MovementExtension(
            empty=not facts.declarations, tare_g=baseline.tare_g, containers_g=baseline.containers_g
        ),
        timeline=_timeline(facts, baseline),
    )


def _seals(numbers: Collection[str]) -> tuple[Seal, ...]:
    return tuple(Seal(each, "", None, None, states.INTACT, "") for each in numbers)


def _timeline(facts: PassFacts, baseline: Baseline) -> Timeline:
    goods_g, legs = baseline.goods_g, zip(cycle((StepKind.STARTED, StepKind.GATE_AT_BORDER)), baseline.road_ms)
    additions = Additions(
        burns_fuel=int(bool(baseline.road_ms)),
        poor_readings=tuple(PoorReading(*each[:5], b"", each[5]) for each in baseline.poor_readings),
        clearances=tuple(map(Clearance._make, baseline.clearances)),
        vehicle_changes=tuple(map(VehicleChange._make, baseline.vehicle_changes)),
    )
    return Timeline(
        PHASE_OF[facts.state],
        facts.state,
        baseline.moved_ms,
        trailer=baseline.trailer,
        assumed_tare_g=baseline.assumed_tare_g,
        custody=(CustodyPeriod(facts.custody, "", b"", baseline.moved_ms, baseline.moved_ms),),
        measures=() if goods_g is None else (Measure(GRAMS, goods_g, goods_g, 0),),
        steps=tuple(Step("", str(what), facts.state, "", None, time_ms, time_ms) for what, time_ms in legs),
        readings=tuple(
            Reading("", mass_g, None, net_g, (), None, None, "", "", "", side, "", b"", happened_ms, recorded_ms)
            for mass_g, net_g, side, happened_ms, recorded_ms in baseline.weighings
        ),
        supplement=Supplement(additions=additions),
    )


class LaneReading(NamedTuple):
    """A statement of a lane, which may be unsigned as yet."""

    event: str
    lane: str
    time_s: int
    payload: Mapping[Any, Any]


def findings_on_pass(facts: PassFacts, readings: Collection[LaneReading], in_use: Collection[str]) -> list[str]:
    """Return the kinds of the findings that would be open after these readings.

    `in_use` has the plates and seals of the open movements that the lane knows.
    """
    record = record_of(facts)
    tolerances: dict[str, Any] = dict(zip(TOLERANCES, cast(Baseline, facts.baseline).tolerances, strict=True))
    parameters = replace(read_parameters(_DEFAULTS.get), **tolerances)
    for number, each in enumerate(readings):
        working = _other_movements(record, each.payload, in_use)
        draft = MovementDraft(VERSION_7, RecordContext(working, parameters, each.time_s * 1000, record))
        is_exit = each.payload["passage"]["step"] == "offer"
        draft.authority = record.plan.departure if is_exit else record.plan.destination
        draft.issuer = Participant(each.lane, draft.authority, "", (TERMINAL,), "", 0, None, "", ())
        draft.event, draft.by, draft.signed_s, draft.payload = each
        draft.statement = b"%d" % number
        note_arrival(draft)
        record_reading(draft)
        record_steps(draft, facts.state)
        record = draft.preview().amended(**draft.changes)
    return [*dict.fromkeys(each.kind for each in cast(Timeline, record.timeline).open_findings())]


def _other_movements(record: Movement, payload: Mapping[str, Any], in_use: Collection[str]) -> WorkingSet:
    """Return a state in which another movement has each plate and seal that was read, is foreign, and is in use."""
    working = WorkingSet(dict[str, bytes]())
    own = (record.vehicle, cast(Timeline, record.timeline).trailer, *record.seals_in_force())
    for text in (payload.get("vehicle"), payload.get("trailer"), *(each["id"] for each in payload.get("seals", ()))):
        if text and text in in_use and text not in own:
            working.put(movement_key(text), record.amended(vehicle=text, seals=_seals([text])))
            working.put(plate_key(text), (text,))
            working.put(seal_key(text), (text,))
    return working
