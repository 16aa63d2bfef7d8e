"""The events from the plan to the border: planning, loading, sealing, starting and reaching the post."""

from comity._contracts.escort import record as states
from comity._contracts.escort.base.guards import reports_for_truck
from comity._contracts.escort.base.positions import is_implausible_fix, newest_position
from comity._contracts.escort.base.records import gate_change, new_record
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement
from comity._contracts.escort.record_parts import SubstituteReport
from comity._contracts.escort.rules.amendments import manifest_of
from comity._contracts.escort.rules.answers import close_as_mended
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import open_finding
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.order import started_ms
from comity._contracts.escort.rules.quantities import divide
from comity._contracts.escort.rules.readings import append_reading, record_reading
from comity._contracts.escort.rules.seals import restate_seals, seals_in_force
from comity._contracts.escort.rules.tares import is_still_empty, lacks_tare
from comity._contracts.escort.rules.terminals import is_load_fixed, may_replace
from comity._contracts.escort.timeline import GRAMS, PLANNED, CustodyPeriod, Lot, Part, Timeline
from comity._contracts.kernel.machine import Context


def planned_record(ctx: Context) -> Movement:
    """Return the record that a plan begins with."""
    timeline = Timeline(PLANNED, states.PLANNED, ctx.time_ms)
    first = CustodyPeriod(
        authority=ctx.issuer.authority,
        liable=ctx.payload["carrier"],
        statement=ctx.statement.id,
        happened_ms=ctx.time_ms,
        recorded_ms=ctx.time_ms,
    )
    timeline.custody, timeline.claims = (first,), []
    timeline.lots = tuple([Lot(ucr) for ucr in ctx.payload["declarations"]])
    return new_record(ctx, timeline)


def plan(ctx: Context, draft: MovementDraft) -> None:
    draft.timeline.trailer, draft.timeline.manifest = ctx.payload.get("trailer", ""), manifest_of(ctx.payload)
    divide(draft, _documented_g(draft), anew=True)
    draft.step(StepKind.PLANNED)
    if stated := {
        name: int(ctx.payload[name]) for name in ("burns_fuel", "seal_count", "by_crane") if name in ctx.payload
    }:
        draft.amend_additions(**stated)
    if "request" in ctx.payload and draft.rules.request_follows_plan:
        draft.amend_supplement(request=ctx.payload["request"])


def _documented_g(draft: MovementDraft) -> int | None:
    manifest = draft.timeline.manifest
    estimate_g: int | None = draft.payload.get("estimate_g")
    return estimate_g or (None if manifest is None else manifest[2])


def load(ctx: Context, draft: MovementDraft) -> None:
    """Record the loading. It cannot be undone, because sending it again corrects it."""
    timeline = draft.timeline
    if timeline.milestone == states.PLANNED and is_still_empty(draft):
        append_reading(draft, None)
        return
    is_fixed = is_load_fixed(draft)
    if is_fixed:
        draft.payload = {name: value for name, value in draft.payload.items() if name != "container_types"}
    if is_fixed and timeline.milestone != states.PLANNED:
        record_reading(draft)
        draft.undoable = False
        return
    if "shares" not in ctx.payload and (timeline.supplement.stowage or timeline.supplement.items):
        draft.amend_supplement(stowage=(), items=_ruled_items(draft))
    if timeline.phase == PLANNED and not is_fixed:  # loading may go on until the start, so all is weighed anew
        timeline.measures, timeline.assumed_tare_g = (), None
        if draft.extension.empty and draft.rules.weighs_empty_containers:
            draft.amend_extension(containers_g=0)
    record_reading(draft)
    if "mass_g" in ctx.payload and lacks_tare(draft, ctx.payload["mass_g"]):
        return  # the lane reports the loading again once the tare is known
    if "mass_g" not in ctx.payload and timeline.measure(GRAMS) is None:
        divide(draft, _documented_g(draft), anew=True)
    if "estimate_g" in ctx.payload and not timeline.lots:
        open_finding(draft, FindingKind.EXCESS, seen=ctx.payload["estimate_g"])
    draft.changes["loaded_mass_g"], draft.undoable = ctx.payload.get("mass_g"), False
    if timeline.milestone == states.PLANNED:
        draft.move(states.LOADED, StepKind.LOADED)


def _ruled_items(draft: MovementDraft) -> tuple[Part, ...]:
    """Return the items that outlast a new loading: those of lots in which both sides have found undeclared goods."""
    if not draft.rules.write_offs_follow_rulings:
        return ()
    supplement = draft.timeline.supplement
    ucrs = {each.ucr for each in supplement.undeclared}
    return tuple(each for each in supplement.items if each.ucr in ucrs)


def seal(ctx: Context, draft: MovementDraft) -> None:
    kept = {each.id: each for each in seals_in_force(draft) if not may_replace(draft, [each.by])}
    if kept:  # the load is not unsealed, whatever a yard says
        draft.payload = {name: value for name, value in draft.payload.items() if name != "unsealed"}
    restate_seals(draft, [each for each in ctx.payload.get("seals", ()) if each["id"] not in kept], [*kept.values()])
    close_as_mended(draft, [each for each in draft.timeline.open_findings() if each.kind == FindingKind.SEAL_COUNT])
    draft.move(states.SEALED, StepKind.SEALED)


def start(ctx: Context, draft: MovementDraft) -> None:
    draft.move(states.STARTED, StepKind.STARTED)


def note_gate(ctx: Context, draft: MovementDraft) -> None:
    """Take the position of a report from a gate, and name the gate, which may read the record from now on."""
    draft.changes["position"] = newest_position(ctx)
    if gate := gate_change(ctx):
        draft.amend_extension(**gate)


def reach_border(ctx: Context, draft: MovementDraft) -> None:
    party = "truck" if reports_for_truck(ctx) else "gate"
    if draft.rules.crosses_on_pass and draft.is_late and draft.timeline.milestone != states.STARTED:
        # After an outage, the lanes' statements may arrive before this earlier one.
        draft.happened_ms = min(draft.happened_ms, max(draft.signed_s * 1000, started_ms(draft.plan, draft.timeline)))
    note_gate(ctx, draft)
    if draft.extension.stood_in or "in_place_of" in ctx.payload:
        others = tuple(each for each in draft.extension.stood_in if each.party != party)
        stand_in = (SubstituteReport(party, draft.by, ctx.payload["reason"]),) if "in_place_of" in ctx.payload else ()
        draft.amend_extension(stood_in=(*others, *stand_in))
    if is_implausible_fix(ctx, at_post=True):
        draft.amend_extension(odd_fixes=draft.extension.odd_fixes + 1)
    if getattr(draft.record, f"{party}_at_border_ms") is None:
        draft.changes[f"{party}_at_border_ms"], draft.undoable = draft.happened_ms, False
        draft.step(StepKind(f"{party}_at_border"))
    _move_if_at_border(draft)


def _move_if_at_border(draft: MovementDraft) -> None:
    """The border is reached when the gate has reported it, and the truck too if it has a computer."""
    gate_ms = draft.changes.get("gate_at_border_ms", draft.record.gate_at_border_ms)
    truck_ms = draft.changes.get("truck_at_border_ms", draft.record.truck_at_border_ms)
    if draft.timeline.milestone == states.STARTED and gate_ms is not None and (truck_ms is not None or not draft.truck):
        draft.move(states.AT_BORDER)
