"""Limits the goods lines of a truck, under `Rules.limits_goods_lines`.

### Goods lines

A declaration's items with the same tariff code and producer form one *goods line*. A handover matches every line with
the documents, while all other statements wait. So a truck's declarations are limited to 2,000 lines together.

The ledger rejects a plan or a movement's amendment that exceeds this limit. If amended declarations exceed it, their
truck cannot start. Between the start and the border, such an amendment is itself rejected if documents are required. A
trip that exceeds the limit all the same can finish, and a joint ruling can record any load.
"""

from collections.abc import Iterable
from typing import cast

from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.declaration.required_documents import declared_goods
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet

MAX_TRUCK_LINES = 2_000


def _declarations(working: WorkingSet, ucrs: Iterable[str]) -> list[Declaration]:
    return [cast(Declaration, load_declaration(working, ucr)) for ucr in ucrs]


def line_count(working: WorkingSet, ucrs: Iterable[str]) -> int:
    return sum(
        len(declared_goods(each.ucr, each.declarant, each.content).lines) for each in _declarations(working, ucrs)
    )


def has_room_for(working: WorkingSet, ucrs: Iterable[str], added_lines: int) -> bool:
    return line_count(working, ucrs) + added_lines <= MAX_TRUCK_LINES


# "Goods lines": one truck's handover must not delay every other statement for seconds.
@refuses(Outcome.TOO_MANY_GOODS_LINES)
def goods_lines_are_few_enough(ctx: Context) -> Outcome | None:
    """The declarations have at most 2,000 goods lines together, or the truck already has them all."""
    ucrs = ctx.payload.get("declarations", ())
    count = line_count(ctx.working, ucrs)
    aboard = set() if ctx.record is None else {ucr for ucr, _ in ctx.record.plan.declarations}
    if count <= MAX_TRUCK_LINES or aboard.issuperset(ucrs):
        return None
    ctx.detail = f"declarations: expected at most {MAX_TRUCK_LINES} goods lines, got {count}"
    return Outcome.TOO_MANY_GOODS_LINES


# "Goods lines": a declaration does not know the trucks that have yet to load it, so it can outgrow their plans.
@refuses(Outcome.TOO_MANY_GOODS_LINES)
def amended_lines_are_few_enough(ctx: Context) -> Outcome | None:
    """If a declaration has a new version since the plan, there are still at most 2,000 goods lines."""
    planned = dict(ctx.record.plan.declarations)
    is_as_planned = all(each.version == planned[each.ucr] for each in _declarations(ctx.working, planned))
    fits = is_as_planned or line_count(ctx.working, planned) <= MAX_TRUCK_LINES
    return None if fits else Outcome.TOO_MANY_GOODS_LINES
