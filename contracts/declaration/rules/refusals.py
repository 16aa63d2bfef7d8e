"""A cancellation says whether it refuses the goods, and a system ends a refusal only by naming the truck.

### Refusing goods

| `refused` in `cancel_import` | the trucks that stay refused |
| --- | --- |
| true, or absent with the reason code `health` or `goods_differ` | those assigned, or the only one if it has crossed |
| false | none, even if some were assigned; a system cannot say this of an approved refusal |
| absent otherwise | those assigned |

If it stays unclear which trucks are refused, [the queue may ask](docs/reference/verdicts.md#imports).

A later release must not make a true refusal look like a typing error. So the ledger gives a cancellation the receipt
code `return` in two cases. One is that it cancels an approved refusal, unless `refused` is false. The other is that it
refuses goods without naming a truck, and the export has at most one truck.

An outdated list from a customs system must not undo an officer's decision. So a system's `assign_import` must name in
`frees` each truck that it takes off a refusal. To end a refusal that names no trucks, a system must name one of the
export's trucks in `frees`. `POST /v1/trials` shows which trucks a list would free.

If a refused truck's trip is given up, the refusal may lose its list of trucks. Nobody can then see which trucks a new
list would free. So from then on, only an officer can assign trucks to a refusal or cancellation of that export that has
no list.
"""

from collections.abc import Callable
from dataclasses import replace
from typing import cast

from comity._contracts.declaration import import_decisions, open_refusals
from comity._contracts.declaration import procedure_marks as marks
from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.declaration.export_trucks import only_truck
from comity._contracts.declaration.procedure_marks import REFUSING_REASON_CODES
from comity._contracts.declaration.record import Declaration
from comity._contracts.declaration.rules.imports import current_import
from comity._contracts.declaration.rules.movements import Carries
from comity._contracts.declaration.rules.procedures import refusal_is_not_approved
from comity._contracts.kernel.machine import OFFICER, SYSTEM, Context, Guard, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import FollowUp


def _with_import(record: Declaration, old: ImportDeclaration, new: ImportDeclaration) -> Declaration:
    return record.with_additions(imports=tuple(new if each is old else each for each in record.all_imports))


def recording_refusal(has_crossed: Callable[[Context, str], bool]) -> FollowUp:
    def record_refusal(ctx: Context, after: Declaration) -> Declaration:
        """Add to a cancelled import what the statement says about its goods."""
        before = current_import(ctx)
        is_refused = ctx.payload.get("refused", ctx.payload.get("reason_code") in REFUSING_REASON_CODES)
        movements = before.movements
        if ctx.payload.get("refused") is False:
            movements = ()
        elif is_refused and not movements and (mrn := only_truck(after)) and has_crossed(ctx, mrn):
            # Before the crossing, the goods might turn back and come on another truck, which the list would spare.
            movements = (mrn,)
        cancelled = next(each for each in after.imports if each.number == before.number)
        stored = replace(cancelled, movements=movements)
        # In these cases a release of the same mass would make the cancellation look like a corrected typing error.
        if marks.is_approved(before, marks.POSSIBLY_REFUSING) and movements != ():
            stored = open_refusals.marked_as_return(stored)
        elif is_refused and not movements:
            open_refusals.open_refusal(ctx.working, stored)
        return open_refusals.with_marked_refusals(ctx.working, _with_import(after, cancelled, stored))

    return record_refusal


def restore_receipt(ctx: Context, after: Declaration) -> Declaration:
    """Give a refusal its own receipt back once it has a list, or certificates would call it a destruction or return."""
    target = cast(ImportDeclaration, import_decisions.assigned_import(after, ctx.payload))
    return _with_import(after, target, open_refusals.close_refusal(ctx.working, target))


@refuses(Outcome.REFUSAL_ALREADY_APPROVED)
def system_keeps_approved_refusal(ctx: Context) -> Outcome | None:
    """A system does not cancel an approved refusal with `refused` false, which would free trucks unnamed."""
    frees_all = SYSTEM in ctx.issuer.roles and ctx.payload.get("refused") is False
    return refusal_is_not_approved(ctx) if frees_all else None


def _dropped_trucks(ctx: Context) -> list[str]:
    """Return the trucks that leave a refusal's list, even if another refusal names them: that one may end first."""
    target = cast(ImportDeclaration, import_decisions.assigned_import(ctx.record, ctx.payload))
    if not open_refusals.may_refuse(target):
        return []
    return sorted(set(target.movements or ()).difference(ctx.payload["movements"]))


@refuses(Outcome.DECLARATION_OFFICER_NEEDED)
def officer_replaces_lost_list(ctx: Context) -> Outcome | None:
    """If a refusal of the export has ever lost its list, only an officer gives a list to a refusal that has none."""
    target = cast(ImportDeclaration, import_decisions.assigned_import(ctx.record, ctx.payload))
    awaits_list = target.movements is None and open_refusals.may_refuse(target)
    if OFFICER in ctx.issuer.roles or not awaits_list or not open_refusals.has_lost_list(ctx.working, ctx.record.ucr):
        return None
    ctx.detail = "a refused truck's trip was given up, so an officer must say which trucks stay refused"
    return Outcome.DECLARATION_OFFICER_NEEDED


@refuses(Outcome.FREED_TRUCKS_DIFFER)
def freed_trucks_are_listed(ctx: Context) -> Outcome | None:
    """`frees` has every truck that leaves a refusal's list, and none of `movements`. An officer may omit it."""
    if "frees" not in ctx.payload and SYSTEM not in ctx.issuer.roles:
        return None
    listed = set(ctx.payload.get("frees", ()))
    unlisted = [mrn for mrn in _dropped_trucks(ctx) if mrn not in listed]
    if unlisted:
        ctx.detail = f"expected the refused truck {unlisted[0]} in movements or in frees, got it in neither"
    elif in_both := listed.intersection(ctx.payload["movements"]):
        ctx.detail = f"expected {min(in_both)} in movements or in frees, got it in both"
    else:
        return None
    return Outcome.FREED_TRUCKS_DIFFER


def empty_list_guard(carries: Carries) -> Guard:
    @refuses(Outcome.FREED_TRUCKS_DIFFER)
    def system_ends_refusal_expressly(ctx: Context) -> Outcome | None:
        """A system that gives an empty list to a refusal without one names a truck of this export in `frees`."""
        target = cast(ImportDeclaration, import_decisions.assigned_import(ctx.record, ctx.payload))
        if SYSTEM not in ctx.issuer.roles or ctx.payload["movements"] or target.movements is not None:
            return None
        if not marks.is_return(target) and not open_refusals.is_open_refusal(ctx.working, target):
            return None
        # All are read, so that a gateway's dry run fetches them together.
        if [mrn for mrn in ctx.payload.get("frees", ()) if carries(ctx, mrn)]:
            return None
        ctx.detail = "frees: expected the refused trucks, because an empty list ends the refusal; an officer needs none"
        return Outcome.FREED_TRUCKS_DIFFER

    return system_ends_refusal_expressly
