"""The partner names the trucks of an import.

### The trucks of an import

If one of an export's imports is examined or cancelled, the ledger must know which trucks that concerns. No national
message says so reliably, so the work queue asks the importing side. That side *assigns* a list of movements to the
import with `assign_import`, and can replace the list at any time. For a cancelled import, an empty list says that no
goods stay refused.

A national system may use a cancelled import's number again. The cancelled import then moves to the record's
`earlier_imports`. To assign trucks to that one, name it in the field `cancellation`. Without that field, a list of
trucks goes to the latest import with the number, and an empty list to the latest cancelled one.

If refused goods are released later, for example after a treatment, the release does not end the refusal. To end it,
assign the cancellation's list again without the truck. In three cases, the queue asks whether the goods stay refused:

| the queue asks if | to answer that the goods stay refused |
| --- | --- |
| the refused number was declared again, and released | assign the same list to the cancellation again |
| the last release is unassigned, and releases outnumber the unrefused trucks or cover the export | assign it |
| unassigned releases outnumber the trucks that no release or refusal names | assign the extra release |

In an export with several trucks, a later release could belong to any of them. So the queue may ask only once all the
other trucks are released too. If you know that the refused goods were released, take their truck off the cancellation's
list without waiting. Only the console and `comity inbound assign` offer to do that when you name a refused truck on a
new import.

If a trip ends before the handover, an import that was assigned to it has no trucks again. But a refused truck that
turns back stays refused.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import cast

from comity._contracts.declaration.additions import CANCELLED, ImportDeclaration
from comity._contracts.declaration.import_decisions import assigned_import
from comity._contracts.declaration.record import Declaration
from comity._contracts.declaration.rules.imports import misnumbered, record_limits
from comity._contracts.declaration.rules.movements import Carries
from comity._contracts.kernel.machine import Context, Guard, refuses
from comity._contracts.kernel.outcome import Outcome


def _after_assignment(ctx: Context) -> tuple[ImportDeclaration, ...]:
    target = cast(ImportDeclaration, assigned_import(ctx.record, ctx.payload))
    assigned = replace(target, movements=tuple(sorted(ctx.payload["movements"])))
    imports = tuple(assigned if each is target else each for each in ctx.record.all_imports)
    if target.state != CANCELLED:
        return imports
    number_names_trucks = any(each.movements for each in imports if each.number == target.number)
    if number_names_trucks and not assigned.movements:
        return imports  # an empty list does not contradict the release of other trucks under this number
    # The partner's latest word on a refusal counts, whatever has been released under its number.
    return _detached(imports, target.number)


def _detached(imports: Sequence[ImportDeclaration], number: str) -> tuple[ImportDeclaration, ...]:
    return tuple(replace(each, follows_refusal=False) if each.number == number else each for each in imports)


@refuses(Outcome.IMPORT_TRANSITION_NOT_ALLOWED, Outcome.NOTHING_CHANGES)
def assignment_is_possible(ctx: Context) -> Outcome | None:
    """The list is new. If it is empty, or `cancellation` is given, the import declaration is a cancelled one."""
    target = assigned_import(ctx.record, ctx.payload)
    if target is not None:
        return Outcome.NOTHING_CHANGES if _after_assignment(ctx) == ctx.record.all_imports else None
    if "cancellation" in ctx.payload:
        ctx.detail = "cancellation: expected a statement that cancelled an import declaration with this number"
    else:
        ctx.detail = "movements: expected at least one, because the import declaration is not cancelled"
    return Outcome.IMPORT_TRANSITION_NOT_ALLOWED


assignment_fits = record_limits(_after_assignment)


def carried(carries: Carries) -> Guard:
    @refuses(Outcome.DECLARATION_NOT_CARRIED)
    def movements_carry_the_export(ctx: Context) -> Outcome | None:
        """Each movement has this declaration, and is not a cancelled plan."""
        # All are read, so that a gateway's dry run fetches them together.
        others = [mrn for mrn in ctx.payload["movements"] if not carries(ctx, mrn)]
        if not others:
            return None
        ctx.detail = f"movements: expected trucks of {ctx.record.ucr}, got {others[0]}"
        return Outcome.DECLARATION_NOT_CARRIED

    return movements_carry_the_export


def assign_import(ctx: Context) -> Declaration:
    record: Declaration = ctx.record
    return record.with_additions(imports=_after_assignment(ctx))


def detach_renumbered_import(ctx: Context, after: Declaration) -> Declaration:
    """An import that gets another number is not a refused one declared again."""
    if misnumbered(ctx) is None:
        return after
    return after.with_additions(imports=_detached(after.all_imports, ctx.payload["number"]))
