"""The events after the handover: arrival, unloading, onward transit, the way back, and the discharge.

### Differences at the destination

Customs may find at the unloading that one consignment on a shared truck is short. It reports that with `read`, in the
field `by_declaration`. If a scale has already shown a loss, that loss is attributed to the short declaration first.

Customs may also find goods with a tariff code that the declaration lacks. That opens the finding `undeclared`, and the
declaration cannot be cleared before a joint ruling. The undeclared goods are
[a breach](docs/reference/corrections.md#breaches). They also use up the declaration's documents, unless the ruling
gives the tariff codes of all the goods.

### Release without unloading

To release goods that stay on their truck, such as a refrigerated one that drives on to the buyer, customs send
`release_loaded` in place of `unload`, with the seals that they have read. That ends the movement. If anything differs,
the truck is held instead: answer the finding, and send the statement again.

## Transit

Goods for a third country end their movement with `forward` instead of `unload`, which also frees the guarantee for
their duties. **Send it only when they leave the destination side's country**, and have an onward declaration. If you
sent it at the entry post, no movement would cover the road across the country. The plan's time limit must allow for
that road. [Journeys](docs/reference/journeys.md) link the movement to the next ledger.
"""

from typing import Any, cast

from comity._contracts.escort import record as states
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record_parts import GateReading, OnwardTransit, UnloadingDifference, append_bounded
from comity._contracts.escort.rules.amendments import as_amendment, restate, restate_declarations
from comity._contracts.escort.rules.answers import confirm_answerable
from comity._contracts.escort.rules.departure import note_gate
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import open_finding, open_findings_for, open_reported_findings
from comity._contracts.escort.rules.inspections import take_up_inspections
from comity._contracts.escort.rules.invariants import violations
from comity._contracts.escort.rules.items import is_declared
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.rules.mass import assign_losses
from comity._contracts.escort.rules.procedural_findings import SEALS_NOT_READ
from comity._contracts.escort.rules.readings import record_reading
from comity._contracts.escort.rules.seals import restate_seals, seals_in_force, take_seals_as_found
from comity._contracts.escort.timeline import BREACH, FINDING, LATE, RECOVERY
from comity._contracts.kernel.machine import Context


def arrive(ctx: Context, draft: MovementDraft) -> None:
    note_gate(ctx, draft)
    draft.move(states.ARRIVED, StepKind.ARRIVED)
    if draft.extension.empty and not draft.timeline.flags:
        draft.move(states.DISCHARGED, StepKind.DISCHARGED)


def unload(ctx: Context, draft: MovementDraft) -> None:
    """Goods that are as declared discharge the movement. If only some are unloaded, the others continue."""
    payload, timeline = ctx.payload, draft.timeline
    take_up_inspections(draft)
    record_reading(draft)
    if "seals" not in payload and seals_in_force(draft):
        open_finding(draft, FindingKind.REPORTED, seen=SEALS_NOT_READ)
    if not payload["as_declared"] and FINDING not in timeline.flags:
        open_finding(draft, FindingKind.REPORTED, seen=payload.get("note", "not as declared"))
    take_seals_as_found(draft, states.REMOVED)
    staying = [ucr for ucr, _ in draft.plan.declarations if ucr not in payload.get("declarations", (ucr,))]
    if staying:
        restate_declarations(draft, staying, states.UNLOADED)
        restate_seals(draft, payload.get("new_seals", ()))
        draft.limit_s, draft.undoable = draft.plan.limit_to_destination_s, False
        draft.move(states.HANDED_OVER, StepKind.PARTLY_UNLOADED)
        open_findings_for(draft, [each for each in violations(draft) if each.kind == FindingKind.IN_USE])
    elif {*timeline.flags} - {LATE}:
        draft.move(states.UNLOADED, StepKind.UNLOADED)
    else:
        draft.step(StepKind.UNLOADED)
        draft.move(states.DISCHARGED, StepKind.DISCHARGED)


def forward(ctx: Context, draft: MovementDraft) -> None:
    """Send the closed goods on to a third country, unless something is open. After a breach, an officer discharges."""
    take_up_inspections(draft)
    record_reading(draft)
    if {*draft.timeline.flags} <= {LATE, BREACH}:
        draft.amend_extension(onward=OnwardTransit(ctx.payload["onward"]["country"], ctx.payload["onward"]["number"]))
        draft.step(StepKind.FORWARDED)
        if BREACH in draft.timeline.flags:
            draft.move(states.UNLOADED)
        else:
            draft.move(states.DISCHARGED, StepKind.DISCHARGED)


def release_loaded(ctx: Context, draft: MovementDraft) -> None:
    """Discharge the movement with its goods on board, unless something is open."""
    take_up_inspections(draft)
    record_reading(draft)
    if {*draft.timeline.flags} <= {LATE, BREACH}:
        draft.step(StepKind.RELEASED_LOADED)
        draft.move(states.DISCHARGED, StepKind.DISCHARGED)


def discrepancy(ctx: Context, draft: MovementDraft) -> None:
    open_reported_findings(draft)
    record_discrepancy(draft)


def record_discrepancy(draft: MovementDraft) -> None:
    """Record what differed at unloading. Of a declaration's differences, missing and undeclared goods are findings."""
    for each in draft.payload.get("by_declaration", ()):
        found = UnloadingDifference(each["ucr"], each.get("hs", ""), each.get("mass_g", 0), each.get("missing", False))
        draft.amend_extension(found=append_bounded(draft.extension.found, found))
        if each.get("missing"):
            open_finding(draft, FindingKind.GOODS_MISSING, each["ucr"])
        elif draft.rules.accounts_for_undeclared_goods:
            _report_goods(draft, each["ucr"], each.get("hs", ""), each.get("mass_g"))
    if draft.timeline.milestone == states.UNLOADED:
        draft.move(states.DISCREPANCY, StepKind.DISCREPANCY)


def _report_goods(draft: MovementDraft, ucr: str, hs: str, mass_g: int | None) -> None:
    """Open a finding for goods that the declaration lacks, by default its whole lot, or for a mass that differs."""
    if not is_declared(draft.declaration(ucr), hs):
        lot_g = sum(lot.mass_g for lot in draft.timeline.lots if lot.ucr == ucr)
        open_finding(draft, FindingKind.UNDECLARED, ucr, expected=mass_g or lot_g, seen=hs)
    elif mass_g is not None:
        open_finding(draft, FindingKind.REPORTED, ucr, seen=f"{ucr} differs by {mass_g} g")
        assign_losses(draft)


def recover(ctx: Context, draft: MovementDraft) -> None:
    draft.set_flag(RECOVERY)
    draft.step(StepKind.RECOVERY)


def discharge(ctx: Context, draft: MovementDraft) -> None:
    confirm_answerable(draft)
    draft.move(states.DISCHARGED, StepKind.DISCHARGED)


def send_back(ctx: Context, draft: MovementDraft) -> None:
    """Begin the way back. The count of what crossed is final, so that a loss on the way shows as goods that stayed."""
    restate(draft, as_amendment(draft), seals_in_force(draft))
    draft.timeline.count_is_final, draft.timeline.vehicle_left = 1, 0
    draft.move(states.SENT_BACK, StepKind.SENT_BACK)


def take_back(ctx: Context, draft: MovementDraft) -> None:
    record_reading(draft)
    note_gate(ctx, draft)
    seen = draft.timeline.readings[-1]
    taken = GateReading(cast(Any, seen.seals), seen.mass_g, draft.by, draft.time_ms, draft.statement)
    draft.amend_extension(handed_over=draft.record.custody, taken_back=taken)
    take_seals_as_found(draft, states.INTACT)
    draft.pass_custody(draft.plan.departure, draft.plan.carrier)
    draft.move(states.RETURNED, StepKind.TAKEN_BACK)


def free_documents(ctx: Context, draft: MovementDraft) -> None:
    draft.amend_supplement(keeps_documents=0)
    draft.undoable = False
    draft.step(StepKind.DOCUMENTS_FREED)
