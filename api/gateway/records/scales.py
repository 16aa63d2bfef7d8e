"""Compares scales from the validators' totals, and turns a listed one into a task."""

import asyncio
from contextlib import suppress
from functools import partial

from comity._api.gateway.core import Gateway
from comity._api.gateway.records.totals import read_totals
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER, TERMINAL
from comity._contracts.queries.figures import totals
from comity._contracts.queries.figures.scales import SCALE_TRIPS, ScaleComparison, compare_scale
from comity._contracts.registry.record import Participant

CACHE_TTL_S = 60
MAX_WAIT_S = 0.5
_MASS_KINDS = (FindingKind.MASS, FindingKind.EXCESS, FindingKind.TARE)


async def read_scale(gateway: Gateway, lane: str, until_ms: int = totals.END_OF_TIME_MS) -> ScaleComparison:
    """Compare a scale on its last trips before a time. It reads only those, however many there were."""
    first = (totals.SCALES, lane, totals.descending_time_key(until_ms - 1))
    reply = await gateway.pool.totals(wire.TotalsQuery(first=first, last=first[:2], limit=SCALE_TRIPS))
    return compare_scale([totals.scale_sample_of(total.group, total.amounts) for total in reply.totals])


async def listed_scales(gateway: Gateway) -> dict[str, int]:
    """Return the offset of each listed scale. If the totals are slow or unavailable, the last answer stands in."""
    with suppress(TimeoutError):
        async with asyncio.timeout(MAX_WAIT_S):
            await gateway.reports.get("scales", CACHE_TTL_S, partial(_refresh, gateway))
    return gateway.listed_scales


async def _refresh(gateway: Gateway) -> None:
    with suppress(Problem):  # otherwise every poll would try again
        found, _ = await read_totals(gateway, (totals.SCALES,), (totals.SCALES,), only_last=True)
        comparisons = {total.group[1]: await read_scale(gateway, total.group[1]) for total in found}
        gateway.listed_scales = {lane: scale.offset_ppm or 0 for lane, scale in comparisons.items() if scale.listed}


async def scale_task(gateway: Gateway, record: object) -> Task | None:
    """Return the task of a lane whose scale is listed, unless the lane is out of service."""
    if not isinstance(record, Participant) or TERMINAL not in record.roles:
        return None
    is_in_service = any(key.usable(int(gateway.access.now_s * 1000)) for key in record.keys)
    if is_in_service and record.id in await listed_scales(gateway):
        return Task.of(["note"], record.authority, (OFFICER,), "scale_differs")
    return None


async def scales_behind_stop(gateway: Gateway, record: Movement) -> dict[str, int]:
    """Return the listed scales that have weighed a truck, if it is stopped over its mass."""
    timeline = timeline_of(record)
    if not any(finding.kind in _MASS_KINDS for finding in timeline.open_findings()):
        return {}
    scales = {reading.by for reading in timeline.readings if reading.mass_g or reading.tare_g}
    return {lane: offset_ppm for lane, offset_ppm in (await listed_scales(gateway)).items() if lane in scales}
