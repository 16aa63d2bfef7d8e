"""The released module `contracts.escort.v4.contract`, from the time when version 4 had a folder of its own."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, cast

from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules import draft
from comity._contracts.escort.rules.definition import ESCORT_4
from comity._contracts.escort.rules.draft import RecordContext, Violation
from comity._contracts.escort.rules.guards import reason_is_given
from comity._contracts.escort.rules.tares import explains_new_tare
from comity._contracts.escort.rules.versions import VERSION_4
from comity._contracts.escort.timeline import OFFERED, Finding, Reading
from comity._contracts.kernel.machine import Context, DeadlineContext, Deadlines

SCHEMAS = ESCORT_4.schemas
TRANSITIONS_4 = ESCORT_4.machines[0].transitions
DEADLINES_4 = cast(Deadlines, ESCORT_4.deadlines).rules
REASONED = tuple(
    event
    for event in SCHEMAS
    if any(reason_is_given in row.guards for (_, name), row in TRANSITIONS_4.items() if name == event)
)
no_breach_follows = TRANSITIONS_4[OFFERED, "resolve"].guards[-1]


class MovementDraft(draft.MovementDraft):
    """A draft under version 4. Its last methods give the answers that they gave, but no rule calls them any more."""

    def __init__(self, ctx: Context | DeadlineContext | RecordContext, record: Movement | None = None) -> None:
        super().__init__(VERSION_4, ctx, record)

    @property
    def stamp(self) -> tuple[str, Any, int, int]:
        return self.by, self.statement or None, self.happened_ms, self.time_ms

    def public_detail(self, violation: Violation) -> str:
        return violation.detail

    def explains_new_tare(self) -> bool:
        return explains_new_tare(self)

    def yielded_g(self, declaration: Declaration) -> int:
        return 0

    def weighs_this_load(self) -> bool:
        return True

    def before_weighing(self, mass_g: int) -> None:
        pass

    def after_reading(self, reading: Reading) -> None:
        pass

    def before_following(self, finding: Finding) -> bool:
        return True

    def after_ruling_custody(self, goods_g: int | None) -> int | None:
        return goods_g

    def before_restating(self, terms: Mapping[str, Any]) -> Mapping[str, Any]:
        return terms
