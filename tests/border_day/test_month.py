"""A wrong scale and a dirty camera, from real lanes to the figures, the queue and the tables."""

import asyncio
from collections import Counter
from unittest import mock

import pytest

from comity._api.protocol.problems import Problem
from comity._contracts.queries.dwell import DAY_MS
from comity._contracts.queries.figures import totals
from comity._contracts.queries.figures.scales import SCALE_TRIPS, compare_scales
from comity._contracts.queries.figures.weighings import PLACES, weighed_trip
from comity._ledger.cbor import encode
from comity._nodes.validator.indexes import state_lists
from comity._nodes.validator.indexes.running_totals import read_totals
from tests.border_day.month import WRONG_SCALE, Month, with_wrong_scale
from tests.support.harnesses.indexed_post import commands_of, gateway_of
from tests.support.harnesses.memory_post import CN, KZ, STEPPE
from tests.support.tables.log import built, rows

DAYS = {"from": "2026-12-01", "to": "2026-12-31"}


def test_the_tables_and_figures_have_what_each_lane_saw_in_both_directions(tmp_path):
    month = Month(tmp_path, drift_days=(-2, -1)).play(1, 8)
    truth = month.truth()["trips"]
    assert {mrn[2:4] for mrn in truth} == {"KZ", "CN"}
    with built(tmp_path, month.ledger.entries()) as database:
        assert {
            row["mrn"]: {place: (row[f"{place}_scale"], row[f"{place}_g"]) for place in PLACES}
            for row in rows(database, "weighings")
        } == {mrn: trip["weighings"] for mrn, trip in truth.items()}
        verdicts = {row["mrn"]: row["in_order"] for row in rows(database, "movements")}
    assert verdicts == {mrn: trip["in_order"] for mrn, trip in truth.items()}
    lanes = commands_of(month.ledger, tmp_path)("traffic", "--no-index", **DAYS)["lanes"]
    assert {lane["lane"]: lane["trucks"] for lane in lanes} == Counter(
        lane for trip in truth.values() for lane in dict(trip["weighings"].values())
    )
    assert {lane["scale"]["reason"] for lane in lanes} == {"too_few_trips"}


def test_a_wrong_scale_is_named_to_customs_until_it_is_repaired(tmp_path, monkeypatch):
    monkeypatch.setattr("comity._api.gateway.records.scales.MAX_WAIT_S", None)
    month, stopped = with_wrong_scale(tmp_path, carriers=2)
    ledger = month.ledger
    command = commands_of(ledger, tmp_path)
    asyncio.run(check_figures(month, command))
    asyncio.run(check_task(ledger, stopped))
    asyncio.run(check_cost(ledger))
    month.drift_days = None
    month.play(1, 25)
    assert asyncio.run(scales_in_queue(ledger)) == []


async def scales_in_queue(ledger, who=KZ):
    async with gateway_of(ledger) as ask:
        found = [row["subject"] for row in (await ask("work", who=who, contract="registry"))["work"]]
        assert (await ask("counts", who=who))["work"]["registry"] == len(found)
        return found


async def check_figures(month, command):
    async with gateway_of(month.ledger) as ask:
        lanes = (await ask("statistics/traffic", **DAYS))["lanes"]
        await ask("statistics/traffic", 404, STEPPE, **DAYS)
        first_day = await ask("statistics/traffic", **dict.fromkeys(DAYS, DAYS["from"]))
    assert not any(lane["scale"]["listed"] for lane in first_day["lanes"])
    assert lanes == command("traffic", **DAYS)["lanes"]
    assert command("traffic", as_json=False, **DAYS).stdout.count("%: have it checked") == 1
    assert Counter({lane["lane"]: lane["poorly_read"] for lane in lanes}) == month.poorly_read != Counter()
    (listed,) = [lane for lane in lanes if lane["scale"]["listed"]]
    assert listed["lane"] == WRONG_SCALE
    assert listed["scale"]["offset_ppm"] == pytest.approx(-6000, abs=1200)
    trips = filter(None, (weighed_trip(month.ledger.movement(mrn)) for mrn in month.trips))
    (reported,) = [result for result in compare_scales(trips, 0, month.ledger.now_ms) if result.worst]
    assert reported.latest._asdict() == listed["scale"] | {"mrns": tuple(listed["scale"]["mrns"])}


async def check_task(ledger, stopped):
    assert await scales_in_queue(ledger) == [WRONG_SCALE]
    assert await scales_in_queue(ledger, CN) == await scales_in_queue(ledger, WRONG_SCALE) == []
    async with gateway_of(ledger) as ask:
        pages = [await ask("work", limit=1)]
        while pages[-1]["next"]:
            pages.append(await ask("work", limit=1, cursor=pages[-1]["next"]))
        assert max(len(page["work"]) for page in pages) == 1
        assert [row["subject"] for page in pages for row in page["work"]].count(WRONG_SCALE) == 1
        assert [*(await ask(f"view/escort/{stopped}"))["listed_scales"]] == [WRONG_SCALE]
        assert "listed_scales" not in await ask(f"view/escort/{stopped}", who=STEPPE)
        assert (await ask(f"view/registry/{WRONG_SCALE}", who=WRONG_SCALE))["tasks"] == []
    async with gateway_of(ledger) as ask:
        ask.gateway.pool.totals = mock.AsyncMock(side_effect=Problem("index_incomplete"))
        assert (await ask("work"))["work"], "the queue needs no totals"


async def check_cost(ledger):
    """Give the validator's totals nine earlier months like this one, and count the rows that it reads."""
    before = await rows_read(ledger)
    earlier = {}
    for kind in (totals.SCALES, totals.LANES, totals.CAUSES):
        for group, amounts in read_totals(ledger.store, kind.encode(), kind.encode()):
            for months in range(1, 10):
                shift_ms = months * 31 * DAY_MS * (1 if kind == totals.SCALES else -1)
                shifted = (*group[:-3], totals.time_key(int(group[-3]) + shift_ms), *group[-2:])
                # A quiet lane's comparison would only now get all its trips.
                if "exit" not in group[1]:
                    earlier[state_lists.TRADE + "\0".join(shifted).encode()] = encode(amounts)
    ledger.store.write(earlier)
    assert await rows_read(ledger) == before > SCALE_TRIPS


async def rows_read(ledger):
    iterate = ledger.store.iterate
    count = 0

    def counting(*bounds, **options):
        nonlocal count
        for row in iterate(*bounds, **options):
            count += 1
            yield row

    with mock.patch.object(ledger.store, "iterate", counting):
        async with gateway_of(ledger) as ask:
            await ask("statistics/traffic", **DAYS)
        assert await scales_in_queue(ledger) == [WRONG_SCALE]
    return count
