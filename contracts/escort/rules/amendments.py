"""The second mechanism: the side with custody restates parts of a movement.

Changing vehicles needs no weighing, because a road has no weighbridge. `amend` restates anything. `resume`, `reroute`
and `send_back` are amendments too.

## Amendments

An officer of the side with custody sends `amend`, with a reason, to restate the vehicle, trailer, containers, customs
seals, declarations, route, time limit, carrier or receiver. That side's customs system can amend the posts, the route
and the time limit, and on the way back also the vehicle and how the goods are carried.

- A new carrier or receiver, which may be a terminal, becomes liable when it sends `consent`.
- After a change of vehicle, the movement has no on-board computer unless the field `truck` names one. A movement has at
  most one trailer.
- To swap two trucks, first report the incident `vehicle_changed` on one movement, which frees its vehicle.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from comity._contracts.escort import record as states
from comity._contracts.escort.base.positions import MAX_FORMER_TRUCKS
from comity._contracts.escort.record_parts import PartedGoods, Seal, append_bounded
from comity._contracts.escort.rules.answers import close_findings, close_unknown_tare, confirm_own_findings
from comity._contracts.escort.rules.draft import MovementDraft, Terms
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.load_parts import amend_parts
from comity._contracts.escort.rules.mass import explaining_a_loss, losses_g, measure_the_lots, restating_the_load
from comity._contracts.escort.rules.quantities import divide, lighten, tare_of
from comity._contracts.escort.rules.readings import record_reading
from comity._contracts.escort.rules.seals import amended_seals, end_seals, restate_seals, seals_in_force
from comity._contracts.escort.rules.tares import take_tare
from comity._contracts.escort.rules.verdicts import shows
from comity._contracts.escort.rules.wrong_declarations import amended_away, drop_declarations, keep_other_shares
from comity._contracts.escort.timeline import (
    ABOARD,
    CONFIRMED,
    DELIVERED,
    DEPARTING,
    GRAMS,
    MAX_DECISIONS_KEPT,
    OFFERED,
    TAKEN_OFF,
    VEHICLE_CHANGED,
    Amendment,
    FieldChange,
    Lot,
    appended,
    shortened,
)
from comity._contracts.kernel.machine import Context

_OF_THE_PLAN = ("containers", "exit_post", "entry_post", "route")
# An offer is about these, so it lapses when one of them changes.
_OFFERED = frozenset(
    (
        "vehicle",
        "trailer",
        "containers",
        "seals",
        "declarations",
        "manifest",
        "tare_g",
        "goods_g",
        "shares",
        "removed_g",
    )
)


def amend(ctx: Context, draft: MovementDraft) -> None:
    restate(draft, ctx.payload)


def consent(ctx: Context, draft: MovementDraft) -> None:
    """Make the sender liable in the roles for which an amendment named it."""
    timeline = draft.timeline
    roles = {role: party for role, party in timeline.nominees if party == draft.by}
    timeline.nominees = tuple(each for each in timeline.nominees if each[0] not in roles)
    draft.plan = replace(draft.plan, **roles)
    if ("receiver" if draft.has_crossed else "carrier") in roles:
        draft.pass_custody(timeline.custody[-1].authority, draft.by)
    draft.step(StepKind.CONSENTED)


def as_amendment(draft: MovementDraft) -> dict[str, Any]:
    """Return the payload as the terms of an amendment, which lists the declarations that stay."""
    terms = dict(draft.payload)
    if "taken_off" in terms:
        terms["declarations"] = [ucr for ucr, _ in draft.plan.declarations if ucr not in terms["taken_off"]]
    return terms


def manifest_of(payload: Terms) -> tuple[bytes, int, int] | None:
    manifest = payload.get("manifest")
    return None if manifest is None else (manifest["sha256"], manifest["lines"], manifest["mass_g"])


def _amendable_fields(draft: MovementDraft) -> dict[str, Any]:
    """Return everything that an amendment can change, by the names under which it is recorded."""
    mass = draft.timeline.measure(GRAMS)
    return {
        "goods_g": None if mass is None else mass.reference,
        "vehicle": draft.vehicle,
        "truck": draft.truck,
        "manned": int(draft.extension.manned),
        "burns_fuel": draft.additions.burns_fuel,
        "removed_g": sum(each.mass_g for each in draft.timeline.supplement.named_removals()),
        "trailer": draft.timeline.trailer,
        "seals": tuple(seal.id for seal in seals_in_force(draft)),
        "unsealed": shortened(draft.extension.unsealed),
        "declarations": tuple(ucr for ucr, _ in draft.plan.declarations),
        "manifest": draft.timeline.manifest,
        "tare_g": draft.extension.tare_g,
        "limit_s": draft.limit_s,
        "shares": tuple((lot.ucr, lot.mass_g) for lot in draft.aboard()),
        **{name: getattr(draft.plan, name) for name in (*_OF_THE_PLAN, "carrier", "receiver")},
        **dict(draft.timeline.nominees),
    }


def restate(draft: MovementDraft, terms: Terms, kept_seals: Sequence[Seal] = ()) -> None:
    """Apply the terms, and record what they changed. A weighing among them is a reading that the sender confirms."""
    timeline, before = draft.timeline, _amendable_fields(draft)
    new_seals, kept_seals = amended_seals(draft, terms, kept_seals)
    if draft.rules.tracks_parts_of_load:
        amend_parts(draft, terms)
    _restate_vehicle(draft, terms)
    draft.plan = replace(draft.plan, **{name: _frozen(terms[name]) for name in _OF_THE_PLAN if name in terms})
    if draft.plan.containers != before["containers"]:
        draft.amend_extension(containers_g=0)  # the types of the new containers are not known
        left_behind = [seal for seal in draft.seals if seal.container not in (None, *draft.plan.containers)]
        end_seals(draft, states.REMOVED, left_behind)
    if "seals" in terms or "add_seals" in terms or "unsealed" in terms:
        restate_seals(draft, new_seals, kept_seals)
    if "declarations" in terms or "shares" in terms:
        _restate_load(draft, terms.get("declarations", before["declarations"]))
    timeline.manifest = manifest_of(terms) or timeline.manifest
    nominees = {**dict(timeline.nominees), **{role: terms[role] for role in ("carrier", "receiver") if role in terms}}
    timeline.nominees = tuple(sorted(each for each in nominees.items() if each[1] != getattr(draft.plan, each[0])))
    if "limit_s" in terms:
        draft.limit_s = terms["limit_s"]
        draft.end_delay(draft.happened_ms)
    if "tare_g" in terms:
        take_tare(draft, terms["tare_g"])
        close_unknown_tare(draft)
        confirm_own_findings(draft)
    if "mass_g" in terms or "quantities" in terms:
        record_reading(draft, with_identity=False)
        confirm_own_findings(draft)
        draft.changes["loaded_mass_g"] = terms.get("mass_g", draft.record.loaded_mass_g)
    changes = tuple((name, before[name], new) for name, new in _amendable_fields(draft).items() if new != before[name])
    if changes:
        _record(draft, changes)
        if draft.rules.confirming_changes_record:
            close_findings(draft, [each for each in timeline.open_findings() if shows(draft, each)], CONFIRMED)


def _frozen(value: Any) -> Any:
    return tuple(value) if isinstance(value, list) else value


def _record(draft: MovementDraft, changes: tuple[tuple[str, Any, Any], ...]) -> None:
    timeline, names = draft.timeline, {name for name, _, _ in changes}
    reason_code, reason = draft.reason
    amendment = Amendment(
        changes=tuple(map(FieldChange._make, changes)),
        reason_code=reason_code,
        reason=reason,
        by=draft.by,
        statement=draft.statement,
        happened_ms=draft.happened_ms,
        recorded_ms=draft.time_ms,
    )
    timeline.amendments = appended(timeline.amendments, amendment, MAX_DECISIONS_KEPT)
    draft.undoable = False
    draft.step(StepKind.AMENDED)
    if not names.isdisjoint(("exit_post", "entry_post")):
        posts = (draft.record.plan.exit_post, draft.record.plan.entry_post)
        draft.amend_extension(former_posts=append_bounded(draft.extension.former_posts, posts), stood_in=())
        if timeline.phase in (DEPARTING, OFFERED):
            draft.changes.update(truck_at_border_ms=None, gate_at_border_ms=None)
            draft.move(states.STARTED, StepKind.REROUTED)
    elif timeline.phase == OFFERED and not names.isdisjoint(_OFFERED):
        draft.move(states.AT_BORDER, StepKind.OFFER_WITHDRAWN)


def _restate_vehicle(draft: MovementDraft, terms: Terms) -> None:
    record, timeline = draft.record, draft.timeline
    # Another vehicle has its own computer and crew. A corrected plate is the same vehicle.
    is_other = terms.get("vehicle", draft.vehicle) != draft.vehicle and terms.get("reason_code") != "data_error"
    if is_other and draft.rules.vehicle_has_own_crew:
        terms = {"truck": "", "manned": "truck" not in terms, **terms}
    if "burns_fuel" in terms:
        draft.amend_additions(burns_fuel=int(terms["burns_fuel"]))
    elif is_other and draft.additions.burns_fuel is not None:
        draft.amend_additions(burns_fuel=None)
    if "manned" in terms:
        draft.amend_extension(manned=terms["manned"])
    draft.vehicle, draft.truck = terms.get("vehicle", draft.vehicle), terms.get("truck", draft.truck)
    timeline.trailer = terms.get("trailer", timeline.trailer)
    if "vehicle" in terms or "truck" in terms:
        timeline.vehicle_left = 0
        draft.set_flag(VEHICLE_CHANGED, False)
    if draft.vehicle != record.vehicle:
        draft.changes["vehicle_since_ms"] = draft.time_ms
    if record.truck and draft.truck != record.truck:
        # The old truck's part ended when the movement stopped: its later reports are not about this journey.
        until_ms = record.journey_ended_ms or (record.since_ms if record.state == states.HELD else draft.time_ms)
        others = tuple(each for each in record.former_trucks if each[0] != record.truck)
        draft.changes["former_trucks"] = (*others, (record.truck, until_ms))[-MAX_FORMER_TRUCKS:]


def _restate_load(draft: MovementDraft, ucrs: Sequence[str]) -> None:
    """Change the declarations aboard or their shares. Goods that come aboard add to what was loaded."""
    if not draft.rules.conserves_mass:
        restate_declarations(draft, ucrs)
    elif draft.rules.drops_wrong_declarations and (wrong := amended_away(draft, ucrs)):
        _replace_wrong_declarations(draft, ucrs, wrong)
    elif {*ucrs} - {ucr for ucr, _ in draft.plan.declarations}:
        with restating_the_load(draft):
            restate_declarations(draft, ucrs)
        measure_the_lots(draft)
    else:
        lost_g, supplement = losses_g(draft, abroad=draft.has_crossed), draft.timeline.supplement
        leaving = [lot for lot in draft.aboard() if lot.ucr not in ucrs]
        off_g = sum(lot.mass_g - supplement.removed_g(lot.ucr, abroad=True) + lost_g[lot.ucr] for lot in leaving)
        with explaining_a_loss(draft, off_g, abroad=draft.has_crossed):
            restate_declarations(draft, ucrs)


def _replace_wrong_declarations(draft: MovementDraft, ucrs: Sequence[str], wrong: set[str]) -> None:
    """The load keeps its mass, so that repeated replacements cannot lower it by one tolerance each."""
    measure = draft.timeline.measure(GRAMS)
    is_loaded = measure is not None or draft.timeline.milestone != states.PLANNED
    before_g = {lot.ucr: lot.mass_g for lot in draft.aboard()}
    with restating_the_load(draft):
        drop_declarations(draft, wrong)
        restate_declarations(draft, ucrs)
        if is_loaded:
            divide(draft, sum(before_g.values()), anew=True)
        if is_loaded and "shares" not in draft.payload:
            keep_other_shares(draft, before_g)


def restate_declarations(draft: MovementDraft, ucrs: Sequence[str], how: str = "taken off") -> None:
    """Make these the declarations aboard. The goods of the others stay on the side that has custody."""
    timeline, versions = draft.timeline, dict(draft.plan.declarations)
    leaving = [lot for lot in draft.aboard() if lot.ucr not in ucrs]
    coming = [ucr for ucr in ucrs if ucr not in versions]
    place = DELIVERED if draft.has_crossed else TAKEN_OFF
    lots = {lot.ucr: lot._replace(place=place) if lot in leaving else lot for lot in timeline.lots}
    lots.update({ucr: lots.get(ucr, Lot(ucr))._replace(place=ABOARD) for ucr in coming})
    timeline.lots = tuple(lots.values())
    parted = [each for each in draft.extension.parted if each.ucr not in coming]
    parted += [PartedGoods(lot.ucr, versions[lot.ucr], how, draft.time_ms, lot.mass_g) for lot in leaving]
    draft.amend_extension(parted=tuple(parted), empty=not ucrs)
    now = tuple((ucr, versions.get(ucr) or draft.declaration(ucr).version) for ucr in ucrs)
    draft.plan = replace(draft.plan, declarations=now)
    measure = timeline.measure(GRAMS)
    if draft.rules.conserves_mass and measure is not None and not coming:
        # The mass stays what it was. A weighing in the same statement is compared with it afterwards.
        if leaving:
            lighten(draft, measure.latest - draft.on_vehicle_g())
        if "shares" in draft.payload:
            divide(draft, draft.on_vehicle_g(), anew=True)
    elif coming or "shares" in draft.payload:
        mass_g, goods_g = draft.payload.get("mass_g"), None if measure is None else measure.latest
        if mass_g is not None:
            goods_g = mass_g - (draft.payload.get("tare_g") or tare_of(draft, mass_g))
        divide(draft, goods_g, anew=True)
    elif leaving:
        off_g = sum(lot.mass_g - timeline.supplement.removed_g(lot.ucr, abroad=True) for lot in leaving)
        lighten(draft, off_g)
