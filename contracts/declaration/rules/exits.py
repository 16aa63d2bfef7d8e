"""The exit of the goods, which clears a declaration and ends the chance to invalidate it.

A released declaration is cleared when the exit of its goods is confirmed: by movements that carried them across the
border, or by another proof that the home authority names (the alternative evidence of article 335 of the implementing
regulation (EU) 2015/2447). If not all have left, the home authority says why the rest will not. A declaration is not
cleared while more has left than it declares, and no proof clears goods that crossed in breach of the rules.

After goods have left, lawfully or not, the declaration can no longer be invalidated, as in article 148 (4) of the
delegated regulation (EU) 2015/2446.
"""

from dataclasses import replace

from comity._contracts.declaration import consignment
from comity._contracts.declaration.record import CLEARED, Declaration, Document
from comity._contracts.declaration.rules.decisions import with_status
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.notes import add_note
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import Parameters

# The heaviest vehicle that is common: its weighing error may fall on one declaration.
_VEHICLE_G = 60_000_000


def _excess_g(record: Declaration, parameters: Parameters) -> int:
    """Return how much more has crossed or is under way than is declared, or 0 if that is within the tolerances."""
    count, declared_g = record.consignment, record.content.gross_mass_g
    excess_g = 0 if count is None else count.gone_g() + count.under_way_g() - declared_g
    allowed_g = consignment.goods_tolerance_g(record, declared_g, parameters)
    return excess_g if excess_g > max(allowed_g, consignment.tolerance_g(declared_g + _VEHICLE_G, parameters)) else 0


@refuses(
    Outcome.DECLARATION_EXCEEDED,
    Outcome.DECLARATION_HAS_BREACH,
    Outcome.EXIT_NOT_CONFIRMED,
    Outcome.GOODS_STILL_TO_COME,
)
def exits_account_for_the_goods(ctx: Context) -> Outcome | None:
    """The declared goods have left and no more, by movements or by another proof; or a reason is given why the rest
    will not come. Goods that crossed in breach of the rules do not count, whatever the proof.
    """
    record: Declaration = ctx.record
    count, declared_g = record.consignment, record.content.gross_mass_g
    if _excess_g(record, ctx.parameters):
        return Outcome.DECLARATION_EXCEEDED
    if count is not None and count.breached[0] and ("evidence" in ctx.payload or "rest" not in ctx.payload):
        return Outcome.DECLARATION_HAS_BREACH
    if "evidence" in ctx.payload:
        return None
    if not record.exits:
        return Outcome.EXIT_NOT_CONFIRMED
    if count is None or "rest" in ctx.payload:
        return None
    complete = count.gone_g() + consignment.goods_tolerance_g(record, declared_g, ctx.parameters) >= declared_g
    return None if complete else Outcome.GOODS_STILL_TO_COME


def noting_excess(ctx: Context, after: Declaration) -> Declaration:
    """Add a note to a new version that declares less than has already left."""
    excess_g = _excess_g(after, ctx.parameters)
    if not excess_g:
        return after
    text = f"version {after.version} declares {excess_g} g less than has left or is under way"
    noted = replace(ctx, payload={"kind": "remark", "result": "findings", "note": text})
    return after.with_additions(notes=add_note(noted, after.additions.notes))


@refuses(Outcome.DECLARATION_IN_MOVEMENT)
def nothing_is_on_a_vehicle(ctx: Context) -> Outcome | None:
    """None of its goods are loaded on a vehicle or in transit."""
    record: Declaration = ctx.record
    loaded = record.consignment is not None and record.consignment.under_way
    return Outcome.DECLARATION_IN_MOVEMENT if record.movements_open or loaded else None


@refuses(Outcome.DECLARATION_HAS_EXITED)
def nothing_has_left(ctx: Context) -> Outcome | None:
    """No movement has carried its goods across the border, lawfully or not."""
    count = ctx.record.consignment
    has_breach = count is not None and count.breached[0]
    return Outcome.DECLARATION_HAS_EXITED if has_breach or ctx.record.exits else None


def clear(ctx: Context) -> Declaration:
    proof = ctx.payload.get("evidence")
    document = None if proof is None else Document(proof["kind"], proof["number"], proof["sha256"])
    reasons = (ctx.payload["rest"],) if "rest" in ctx.payload else ()
    return with_status(ctx, CLEARED, exit_evidence=document, reasons=reasons)
