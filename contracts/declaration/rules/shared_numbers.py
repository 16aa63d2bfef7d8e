"""Lets one import declaration cover several exports. The index of numbers then lists them all, oldest first.

### One import for several exports

One import declaration may cover up to 20 exports. Send `declare_import` for each, with the same `number`, `shared`
true, and only that export's figures. Send every later decision for each too, because a refusal on one export changes no
verdict of the others.

If the importing side refuses or examines the import on only one export, it gets a task on that export. To close that
task, record the same decision on the others. If the decision concerns only that export, add a `remark` there that
quotes the import's number.

Only `declare_import` can share a number. So recognise these exports without giving a number, or after their imports are
declared.
"""

from functools import wraps

from comity._contracts.declaration.record import Declaration, load_declaration, number_key
from comity._contracts.declaration.rules.numbers import number_can_be_given
from comity._contracts.kernel.machine import Context, Effect, refusals, refuses
from comity._contracts.kernel.outcome import Outcome

MAX_EXPORTS_PER_IMPORT = 20


def holders_of(ctx: Context, number: str) -> tuple[str, ...]:
    return tuple(map(str, ctx.working.row(number_key(ctx.issuer.country, number)) or ()))


def sharing_refusal(ctx: Context, *, is_of_import: bool) -> Outcome | None:
    """Return why this export cannot have a number that another export got first, or None."""
    holders = holders_of(ctx, ctx.payload["number"])
    if ctx.record.ucr in holders:
        return None
    first = load_declaration(ctx.working, holders[0])
    if not is_of_import or first is None or first.partner != ctx.issuer.authority:
        ctx.detail = "number: another declaration has it, and only the number of an import can be shared"
    elif not ctx.payload.get("shared"):
        ctx.detail = f"number: {holders[0]} has it; set `shared` if one import covers both exports"
    elif len(holders) >= MAX_EXPORTS_PER_IMPORT:
        ctx.detail = f"number: expected at most {MAX_EXPORTS_PER_IMPORT} exports for one import, got one more"
    else:
        return None
    return Outcome.DECLARATION_NUMBER_TAKEN


@refuses(*refusals(number_can_be_given))
def number_is_free_or_shared(ctx: Context) -> Outcome | None:
    """The number, if any, is a possible import number. With `shared`, up to 20 exports have it; otherwise only one."""
    refusal = number_can_be_given(ctx) if "number" in ctx.payload else None
    if refusal is not Outcome.DECLARATION_NUMBER_TAKEN:
        return refusal
    return sharing_refusal(ctx, is_of_import=ctx.statement.kind == "declaration.declare_import")


def keeping_other_exports(effect: Effect) -> Effect:
    """Extend an effect that gives or frees a number as if no other export had it."""

    @wraps(effect)
    def kept(ctx: Context) -> Declaration:
        numbers = [ctx.payload[name] for name in ("number", "wrong") if name in ctx.payload]
        holders_before = [holders_of(ctx, number) for number in numbers]
        after: Declaration = effect(ctx)
        for number, before in zip(numbers, holders_before, strict=True):
            if others := tuple(ucr for ucr in before if ucr != after.ucr):
                with_this = before if after.ucr in before else (*before, after.ucr)
                holders = with_this if after.ucr in holders_of(ctx, number) else others
                ctx.working.put(number_key(ctx.issuer.country, number), holders)
        return after

    return kept
