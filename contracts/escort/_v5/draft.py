"""The draft of version 5: that of version 4, with the rules that replace its own."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from comity.contracts.declaration.record import Declaration
from comity.contracts.escort._account import crossed_at_ms
from comity.contracts.escort._v5 import amendments, precedence, reports, scales, settlement, stale_readings
from comity.contracts.escort._v5.crossing import uncovered_gain
from comity.contracts.escort._v5.handover import is_late, lapse_of
from comity.contracts.escort.record import Movement
from comity.contracts.escort.timeline import ENDED, GRAMS, Finding, Lot, Reading
from comity.contracts.escort.v3.sides import terminal_is_on_route
from comity.contracts.escort.v4._draft import MovementDraft, Violation
from comity.contracts.escort.v4._readings import find_violations
from comity.contracts.kernel.machine import TERMINAL, Context
from comity.contracts.registry.record import load_participant

_RESTATING_THE_LOAD = ("load", "amend", "resume", "send_back")


def _total_g(lots: tuple[Lot, ...]) -> int:
    return sum(lot.mass_g for lot in lots)


class MovementDraft5(MovementDraft):
    """A movement while a statement changes it."""

    outvoted: str | None = None  # the scale that this statement's weighing has outvoted
    _lots_before_weighing: tuple[Lot, ...] = ()

    def __init__(self, ctx: Context, record: Movement | None = None) -> None:
        super().__init__(ctx, record)
        # A copy, because `ctx` caches this draft. A cycle would keep the block's state until a garbage collection.
        self._ctx = replace(ctx)
        if is_late(ctx) and lapse_of(self.timeline) is not None:
            # A lapse is no event at the post, so a statement that was signed before it does not have to follow it.
            offers = (each.happened_ms for each in self.timeline.readings if each.event == "offer")
            self.happened_ms = max([ctx.statement.iat_s * 1000, *offers])
        if "shares" in self.payload and not self.is_ruling:
            shares, stowage = amendments.split_shares(self.payload["shares"])
            self.payload = {**self.payload, "shares": shares}
            self.timeline.supplement = self.timeline.supplement._replace(stowage=stowage)

    def public_detail(self, violation: Violation) -> str:
        return violation.summary

    def explains_new_tare(self) -> bool:
        """Only a weighing of other equipment does. A trailer that is named for the first time was there before."""
        record, trailer = self.record, self.before.trailer
        exchanged = (record.vehicle, record.plan.containers) != (self.vehicle, self.plan.containers)
        return "mass_g" in self.payload and (exchanged or trailer not in ("", self.timeline.trailer))

    def yielded_g(self, declaration: Declaration) -> int:
        return precedence.yielded_g(self, declaration)

    def weighs_this_load(self) -> bool:
        """The first weighing is taken unchecked, so it must not be of an earlier load."""
        if self.event != "read" or self.timeline.measure(GRAMS) is not None:
            return True
        return not stale_readings.predates_reloading(self, self._ctx.statement.iat_s)

    def before_weighing(self, mass_g: int) -> None:
        """The tare of a container type is an upper bound, so the first weighing tells what empty containers weigh."""
        extension, self._lots_before_weighing = self.extension, self.timeline.lots
        if extension.empty and extension.tare_g is not None and self.plan.containers:
            most_g = extension.containers_g or len(self.plan.containers) * self.parameters.container_tare_g
            if self.timeline.measure(GRAMS) is None or not extension.containers_g:
                self.amend_extension(containers_g=max(1, min(most_g, mass_g - extension.tare_g)))

    def after_reading(self, reading: Reading) -> None:
        timeline, issuer, signed_s = self.timeline, self._ctx.issuer, self._ctx.statement.iat_s
        if timeline.measures is not self.before.measures and self.event not in _RESTATING_THE_LOAD:
            stale_readings.keep_newer_findings(self, signed_s)
        if is_late(self._ctx):
            stale_readings.date_new_findings(self, signed_s)
        is_counted = self.has_crossed and (self.before.count_is_final or self.before.phase == ENDED)
        if is_counted and _total_g(timeline.lots) < _total_g(self._lots_before_weighing):
            # After a ruling on the count, or after unloading, a first weighing does not show that less has crossed.
            timeline.lots = self._lots_before_weighing
        if reading.goods_g is None or reading.authority != issuer.authority:  # not weighed, or from afar
            return
        is_scale = timeline.findings and TERMINAL in issuer.roles and terminal_is_on_route(self._ctx) is None
        if is_scale and self.parameters.second_scale:
            self.outvoted = scales.outvote(self, reading, signed_s)
        if timeline.lots is not self.before.lots and self.has_crossed:
            crossed_ms = crossed_at_ms(self.plan, timeline) or self.time_ms
            find_violations(self, uncovered_gain(self, crossed_ms))

    def before_following(self, finding: Finding) -> bool:
        if stale_readings.is_superseded(self, finding):
            return False
        if self.event == "give_up" and finding.authority != self.authority:
            reporter = load_participant(self.working, finding.by)
            if reporter is not None and reporter.authority == self.authority:
                return False  # a side cannot confirm what it reported from afar
        if self.has_crossed and not self.is_ruling:
            if self.event == "give_up" and finding.kind == "goods_missing":
                return False
            if finding.kind in ("mass", "excess"):
                self.timeline.count_is_final = 1  # so one side's word can only raise it
        if finding.kind == reports.LEFT:
            reports.follow_departure(self, finding)
        return True

    def after_ruling_custody(self, goods_g: int | None) -> int | None:
        """The mass of goods that have crossed includes those that have left the vehicle since."""
        if crossed_at_ms(self.plan, self.timeline) is None:
            amendments.undo_removals_abroad(self)
        if goods_g is None or not self.has_crossed:
            return goods_g
        return max(0, goods_g - self.removed_abroad_g())

    def before_restating(self, terms: Mapping[str, Any]) -> Mapping[str, Any]:
        return amendments.prepare(self, terms)


def commit(draft: MovementDraft) -> Movement:
    if isinstance(draft, MovementDraft5) and draft.outvoted is not None:
        scales.count_outvoted(draft, draft.outvoted)
    return settlement.commit(draft)
