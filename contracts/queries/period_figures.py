"""Collects the figures of a period from the records that an audit has verified. It defines none of them itself."""

from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple

from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.account import last_handover
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.queries.dwell import Measurement, day_of
from comity._contracts.queries.figures.carriers import CarrierResult, compare_carriers
from comity._contracts.queries.figures.crossings import Crossing, Traffic, crossing_of, traffic_of, traffic_report
from comity._contracts.queries.figures.interventions import causes_of
from comity._contracts.queries.figures.loads import add_onward_loads
from comity._contracts.queries.figures.scales import ScaleResult, compare_scales
from comity._contracts.queries.figures.trade import BILATERAL, NOTHING_ONWARD, OnwardLoads, TradeLine, trade_lines
from comity._contracts.queries.figures.weighings import WeighedTrip, lanes_of, weighed_trips
from comity._contracts.queries.timeline_dwell import border_wait, measurements_of
from comity._contracts.verdict.movement import MovementSummary
from comity._contracts.verdict.remark import verdict_of

# The audited state ends with the period, so nothing later needs to be excluded.
_NO_END_MS = 2**62


class ReportedCrossing(NamedTuple):
    crossing: Crossing
    carrier: str
    wait_ms: int | None
    needed_person: bool
    verdict: str


class PeriodFigures:
    """Read its results only after the last record. `waivers_ms` has the times of waived inspections by MRN."""

    def __init__(self, from_ms: int, waivers_ms: Mapping[str, Sequence[int]]) -> None:
        self.from_ms = from_ms
        self.crossings: list[ReportedCrossing] = []
        self.backdated: list[str] = []  # crossed earlier, but no earlier report could know it
        self.measured: list[Measurement] = []
        self.onward: dict[str, OnwardLoads] = {}  # by UCR
        self.mrns_by_lane: dict[str, list[str]] = defaultdict(list)
        self.countries: dict[str, str] = {}  # by authority
        self.has_old_records = False  # from before `escort` 4, which keep too little to give all their intervals
        self._waivers_ms = waivers_ms
        self._declarations: list[Declaration] = []
        self._traffic: list[Traffic] = []
        self._trips: list[WeighedTrip] = []

    def add_movement(self, record: Movement, summary: MovementSummary, declarations: Sequence[Declaration]) -> None:
        plan = record.plan
        self.has_old_records |= record.timeline is None
        add_onward_loads(self.onward, record)
        self.measured += measurements_of(record, _NO_END_MS, self._waivers_ms.get(plan.mrn, ()))
        self._traffic += (row for row in traffic_of([record]) if row.time_ms >= self.from_ms)
        trips = weighed_trips([record], {declaration.ucr: declaration for declaration in declarations})
        # The earlier trips that a period reviews again may be months old, and must not count as the latest ones.
        self._trips += (trip for trip in trips if trip.ended_ms >= self.from_ms)
        crossing = crossing_of(record)
        if crossing is None:
            return
        if crossing.crossed_ms >= self.from_ms:
            _, wait_ms = border_wait(record)
            needed_person = any(causes_of(record).values())
            verdict = verdict_of(summary.remarks)
            self.crossings.append(ReportedCrossing(crossing, plan.carrier, wait_ms, needed_person, verdict))
            for lane in lanes_of(record):
                self.mrns_by_lane[lane].append(plan.mrn)
        elif (handover := last_handover(plan, timeline_of(record))) and handover.recorded_ms >= self.from_ms:
            self.backdated.append(plan.mrn)

    def add_declaration(self, record: Declaration) -> None:
        if record.lodged_ms >= self.from_ms:
            self._declarations.append(record)

    @cached_property
    def _bilateral_lines(self) -> list[tuple[str, TradeLine]]:
        """A declaration's flow depends on its movements, which may come after it."""
        return [
            (record.ucr, line)
            for record in self._declarations
            for line in trade_lines(record, self.onward.get(record.ucr, NOTHING_ONWARD))
            if line.flow == BILATERAL and line.sums.declarations
        ]

    @cached_property
    def trade_g(self) -> Counter[tuple[str, str]]:
        """The bilateral trade, by heading and exporting side."""
        masses_g = Counter[tuple[str, str]]()
        for _, line in self._bilateral_lines:
            masses_g[line.heading, line.home] += line.sums.declared_g
        return masses_g

    @cached_property
    def trade_ucrs(self) -> dict[tuple[str, str], list[str]]:
        ucrs = defaultdict(list)
        for ucr, line in self._bilateral_lines:
            ucrs[line.heading, line.home].append(ucr)
        return ucrs

    @cached_property
    def traffic(self) -> dict[str, Any]:
        return traffic_report(self._traffic, day_of(self.from_ms), day_of(_NO_END_MS))

    @cached_property
    def scales(self) -> list[ScaleResult]:
        return compare_scales(self._trips, self.from_ms, _NO_END_MS)

    @cached_property
    def carriers(self) -> list[CarrierResult]:
        return compare_carriers(self._trips, self.from_ms, _NO_END_MS)
