"""Random days on one ledger: gateway, commands, SQL examples and the model of the goods give the same figures."""

from collections import Counter

import pytest

from comity._nodes.validator.indexes.state_lists import AT, PREFIX, StateLists
from tests.support.contracts import corridor as c
from tests.support.harnesses.indexed_post import (
    BAKETU,
    BAKHTY,
    KHORGOS,
    commands_of,
    gateway_of,
)
from tests.support.harnesses.memory_post import T
from tests.support.tables.trading_day import MACHINES, TRACTORS, UNCOMPARED_TONNES, date_of, played_day, query_tables

AMOUNTS = ("declared_g", "recognised_g", "undecided_g", "contested_g", "compared_g", "imported_g")
# On this day a truck crosses again on another certificate, and the released contract writes its goods off both.
KNOWN_FAULTS = {52: {"broken": [("write-offs", 70, 50, 55)], "duplicate_tonnes": 15}}


def tonnes_by(rows, key, name):
    found = Counter()
    for row in rows:
        found[row[key]] += row[name] / T
    return +found


async def check_traffic(day, ask, command, sql, days):
    for post, offset_min in (
        ("", 0),
        (KHORGOS, day.random.choice((300, 480))),
        (BAKHTY, day.random.randint(-700, 800)),
    ):
        query, trucks = {**days, "post": post, "utc_offset_min": offset_min}, day.crossed(post)
        expected = {}
        for truck in trucks:
            sums = expected.setdefault((date_of(truck.crossed_ms, offset_min), *day.post.routes[truck.mrn]), [0, 0])
            sums[:] = sums[0] + 1, sums[1] + truck.crossed.total()
        traffic = await ask("statistics/traffic", **query)
        rows = traffic["by_post"]
        assert {(r["day"], r["exit_post"], r["entry_post"]): [r["trucks"], r["mass_g"] / T] for r in rows} == expected
        assert tonnes_by(traffic["figures"], "day", "mass_g") == tonnes_by(rows, "day", "mass_g")
        listed = (await ask("statistics/traffic/crossings", **query))["crossings"]
        assert {row["mrn"]: row["mass_g"] / T for row in listed} == {each.mrn: each.crossed.total() for each in trucks}
        if post != KHORGOS:
            traffic.pop("days")
            assert traffic.items() <= command("traffic", **query).items()
        if not post:
            assert {tuple(row[:3]): list(row[3:]) for row in sql["crossings-by-day"]} == expected


async def check_trade(day, ask, command, sql, months):
    trade, declared = await ask("statistics/trade", **months), day.declared(day.world.consignments)
    assert trade == command("trade", **months)
    assert tonnes_by(trade["figures"], "heading", "declared_g") == declared
    assert {row[0]: row[3] for row in sql["tonnes-by-heading"] if row[3]} == declared
    transit = await ask("statistics/trade", transit=True, **months)
    assert tonnes_by(transit["figures"], "heading", "declared_g") == {MACHINES: 11}

    carried = {ucr for truck in day.crossed(KHORGOS) for ucr in truck.crossed}
    at_post = await ask("statistics/trade", post=KHORGOS, **months)
    assert at_post == command("trade", post=KHORGOS, **months)
    assert tonnes_by(at_post["figures"], "heading", "declared_g") == day.declared(carried)
    listed = await ask("declarations", month=months["from"], post=KHORGOS)
    assert {each["ucr"] for each in listed["declarations"]} == carried

    imported, compared = Counter(), day.declared({ucr for ucr, _, _ in day.imports.values()})
    for _, heading, tonnes in day.imports.values():
        imported[heading] += tonnes
    mirror = (await ask("statistics/mirror", **months))["figures"]
    assert tonnes_by(mirror, "heading", "imported_g") == imported
    assert tonnes_by(mirror, "heading", "compared_g") == compared
    contested = [ucr for ucr, goods in day.world.consignments.items() if goods.contested]
    assert tonnes_by(mirror, "heading", "contested_g") == day.declared(contested)
    for amount in AMOUNTS:
        for heading in ("", *{row["heading"] for row in mirror}):
            listed = await ask("declarations", month=months["from"], heading=heading, amount=amount)
            total_g = sum(row[amount] for row in mirror if heading in ("", row["heading"]))
            shares_g = [each["share_g"] for each in listed["declarations"]]
            without_mass = int(amount == "declared_g" and heading in ("", TRACTORS))  # it counts as a declaration
            assert (sum(shares_g), shares_g.count(0)) == (total_g, without_mass), (amount, heading)
    assert [row[5:] for row in sql["mirror-by-month"]] == [(declared.total(), imported.total(), compared.total())]
    assert sql["imported"] == [(len(day.imports) + 1, (imported.total() + UNCOMPARED_TONNES) * T)]


async def check_waits(day, ask, command, sql, days):
    assert await ask("statistics/dwell", **days) == command("dwell", **days)
    medians = {post: (trucks, median_s) for post, trucks, median_s in sql["waiting-by-post"]}
    for post in (BAKHTY, BAKETU, KHORGOS):
        wait = await ask("statistics/wait", post=post, **days)
        assert (wait["count"], (wait["p50_ms"] or 0) // 1000) == medians.get(post, (0, 0))
    passages = (await ask("statistics/dwell/passages", interval="border", side="departure", **days))["passages"]
    crossed_ms = {each.mrn: each.crossed_ms for each in day.crossed()}
    assert all(abs(each["ended_ms"] - crossed_ms[each["mrn"]]) <= 1000 for each in passages)
    assert (await ask("statistics/wait", **days))["count"] == sum(row[1] for row in sql["waiting-by-hour"])


async def check_write_offs(day, ask, sql, duplicate_tonnes):
    written_off = 0
    for ucr in day.world.consignments:
        written_off += sum(
            each["amount"] for each in (await ask(f"declarations/{ucr}/required-documents"))["written_off"]
        )
    assert [(written_off,)] == sql["used"]
    least, most = day.world.write_off_bounds()
    assert least - 0.01 <= written_off / T - duplicate_tonnes <= most + 0.01


def check_rebuilt_lists(post):
    while post.lists.list_waiting():
        pass
    live = dict(post.store.iterate(PREFIX, PREFIX + b"\xff"))
    post.store.write(dict.fromkeys(live))
    rebuilt = StateLists(post.store, post.chain, post.records)
    while rebuilt.catch_up():
        pass
    assert dict(post.store.iterate(PREFIX, PREFIX + b"\xff")) | {AT: b""} == live | {AT: b""}


async def check_day(seed, folder, broken=(), duplicate_tonnes=0):
    day = played_day(seed)
    assert day.broken == list(broken), "\n".join(day.log)
    days = {"from": date_of(c.NUMBERS_MS, -1440), "to": date_of(day.post.now_ms, 1440)}
    months = dict.fromkeys(("from", "to"), date_of(c.NUMBERS_MS)[:7])
    sql, command = query_tables(day.post, folder / "tables"), commands_of(day.post, folder)
    async with gateway_of(day.post) as ask:
        await check_traffic(day, ask, command, sql, days)
        await check_trade(day, ask, command, sql, months)
        await check_waits(day, ask, command, sql, days)
        await check_write_offs(day, ask, sql, duplicate_tonnes)
    check_rebuilt_lists(day.post)
    return day


@pytest.mark.parametrize("seed", range(6))
async def test_every_source_gives_the_figures_of_the_model(seed, tmp_path):
    (tmp_path / "tables").mkdir()
    assert (await check_day(seed, tmp_path)).crossed()


@pytest.mark.parametrize("seed", range(6, 200))
async def test_every_source_agrees_on_many_more_days(seed, tmp_path):
    (tmp_path / "tables").mkdir()
    await check_day(seed, tmp_path, **KNOWN_FAULTS.get(seed, {}))
