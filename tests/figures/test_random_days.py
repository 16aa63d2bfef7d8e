"""Random days on one ledger: gateway, commands, SQL examples and the model of the goods give the same figures."""

import itertools
import random
from collections import Counter
from datetime import UTC, datetime, timedelta

import pytest

from comity.nodes.execution.state_lists import AT, PREFIX, StateLists
from tests.api.tables.log_support import QUERIES, built
from tests.contracts import corridor as c
from tests.contracts.escort.v4.post_support import CN_SYSTEM, T
from tests.contracts.escort.v5.border_support import CITES
from tests.contracts.escort.v5.day_support import AMPLE, CARELESS, SECOND, Day, _last_day
from tests.contracts.escort.v5.test_model import end_truthfully
from tests.contracts.escort.v5.world import Certificate, Consignment, World
from tests.figures.ledger_support import (
    BAKETU,
    BAKHTY,
    KHORGOS,
    NUR_ZHOLY,
    SECOND_ROUTE,
    ChainedBorder,
    commands_of,
    gateway_of,
)

WHEAT, MACHINES, BARLEY = "1001", "8433", "1003"
STEPS = 60


class TwoPosts(ChainedBorder):
    def plan(self, ucrs, containers=(), **changes):
        mrn, plan = super().plan(ucrs, containers, **changes, **self.random.choice(({}, SECOND_ROUTE)))
        self.routes[mrn] = (NUR_ZHOLY, KHORGOS) if plan["entry_post"] == KHORGOS else (BAKHTY, BAKETU)
        return mrn, plan


class TradingDay(Day):
    """A random day at two pairs of posts, with importers, and one declaration in transit."""

    def __init__(self, seed):
        self.escort, self.random, self.careless = 5, random.Random(seed), CARELESS[seed % len(CARELESS)]
        post = self.post = TwoPosts(phytosanitary="10")
        post.random, post.routes = self.random, {}
        for scale in SECOND.values():
            post.enrol(scale, "terminal")
        last_day, expires_ms = _last_day(post.now_ms, 1)
        name = post.certificate(AMPLE, valid_until=last_day)
        goods = {post.wheat(70): (70, 1), post.wheat(60): (60, 1), post.declare(60, **CITES): (60, 0)}
        consignments = {ucr: Consignment(tonnes, share, share) for ucr, (tonnes, share) in goods.items()}
        self.world = World(consignments, [Certificate(name, AMPLE, [*goods], expires_ms)], False)
        post.declare(11, destination="MN")
        post._numbers = self.numbers = itertools.count(100)
        self.offline, self.backlog, self.misreadings, self.acknowledged = set(), [], set(), set()
        self.log, self.broken, self._views = [], [], {}
        self.imports = {}  # by number: UCR, heading and tonnes

    def act(self):
        super().act()
        if self.chance(0.15):
            self.declare_import()

    def declare_import(self):
        """An importer states its own heading and mass. Sometimes the number is corrected, or it is cancelled."""
        ucr, number = self.random.choice([*self.world.consignments]), c.make_cn_number(next(self.numbers))
        heading, tonnes = self.random.choice((WHEAT, BARLEY)), self.random.randint(5, 30)
        mass = self.random.choice(({"mass_g": tonnes * T}, {"quantities": [{"amount": f"{tonnes}000", "unit": "KGM"}]}))
        payload = {"number": number, "figures": {"goods": [{"hs": f"{heading}90", **mass}]}}
        if self.say("declaration.declare_import", CN_SYSTEM, ucr, payload) != "accepted":
            return
        if self.chance(0.5):
            wrong, number = number, c.make_cn_number(next(self.numbers))
            correction = {"wrong": wrong, "number": number, "reason": "typing error"}
            self.post.do("declaration.correct_number", CN_SYSTEM, ucr, correction)
        if self.chance(0.25):
            self.post.do("declaration.cancel_import", CN_SYSTEM, ucr, {"number": number, "reason": "withdrawn"})
        else:
            self.imports[number] = ucr, heading, tonnes

    def crossed(self, post=""):
        return [each for each in self.world.trucks if each.crossed_ms and post in ("", *self.post.routes[each.mrn])]

    def declared(self, ucrs):
        tonnes = Counter()
        for goods in map(self.world.consignments.get, ucrs):
            tonnes[WHEAT if goods.share else MACHINES] += goods.tonnes * (goods.share or 1)
        return tonnes


def date_of(time_ms, offset_min=0):
    return str((datetime.fromtimestamp(time_ms // 1000, UTC) + timedelta(minutes=offset_min)).date())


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
    assert {row[0]: row[3] for row in sql["tonnes-by-heading"]} == declared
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
    suspended = [ucr for ucr, goods in day.world.consignments.items() if goods.suspended]
    assert tonnes_by(mirror, "heading", "contested_g") == day.declared(suspended)
    assert [row[5:] for row in sql["mirror-by-month"]] == [(declared.total(), imported.total(), compared.total())]
    assert sql["imported"] == [(len(day.imports), imported.total() * T)]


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


async def check_write_offs(day, ask, sql):
    written_off = 0
    for ucr in day.world.consignments:
        written_off += sum(
            each["amount"] for each in (await ask(f"declarations/{ucr}/required-documents"))["written_off"]
        )
    assert [(written_off,)] == sql["used"]
    crossed, destroyed = (sum(day.world.wheat(getattr(t, name)) for t in day.world.trucks) for name in _FATES)
    assert crossed - 0.01 <= written_off / T <= crossed + destroyed + 0.01


_FATES = ("crossed", "destroyed")
_MORE_QUERIES = {
    "imported": "SELECT count(*), coalesce(sum(net_mass_g), 0) FROM imports WHERE state <> 'cancelled'",
    "used": "SELECT sum(used) FROM documents WHERE kind = 'phytosanitary' AND replaced_by IS NULL",
}


def query_tables(post, folder):
    """The tables are updated in two runs, so that the second must replace and delete rows."""
    entries, queries = post.entries(), {path.stem: path.read_text() for path in QUERIES} | _MORE_QUERIES
    with built(folder, entries[: len(entries) // 2]):
        pass
    with built(folder, entries) as database:
        return {name: database.sql.execute(text).fetchall() for name, text in queries.items()}


def check_rebuilt_lists(post):
    live = dict(post.store.iterate(PREFIX, PREFIX + b"\xff"))
    post.store.write(dict.fromkeys(live))
    rebuilt = StateLists(post.store, post.chain, post.records)
    while rebuilt.catch_up():
        pass
    assert dict(post.store.iterate(PREFIX, PREFIX + b"\xff")) | {AT: b""} == live | {AT: b""}


async def check_day(seed, folder):
    day = TradingDay(seed)
    for _ in range(STEPS):
        day.act()
    end_truthfully(day)
    assert not day.broken, "\n".join(day.log)
    days = {"from": date_of(c.NUMBERS_MS, -1440), "to": date_of(day.post.now_ms, 1440)}
    months = dict.fromkeys(("from", "to"), date_of(c.NUMBERS_MS)[:7])
    sql, command = query_tables(day.post, folder / "tables"), commands_of(day.post, folder)
    async with gateway_of(day.post) as ask:
        await check_traffic(day, ask, command, sql, days)
        await check_trade(day, ask, command, sql, months)
        await check_waits(day, ask, command, sql, days)
        await check_write_offs(day, ask, sql)
    check_rebuilt_lists(day.post)
    return day


@pytest.mark.parametrize("seed", range(6))
async def test_every_source_gives_the_figures_of_the_model(seed, tmp_path):
    (tmp_path / "tables").mkdir()
    await check_day(seed, tmp_path)


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(6, 200))
async def test_every_source_agrees_on_many_more_days(seed, tmp_path):
    (tmp_path / "tables").mkdir()
    await check_day(seed, tmp_path)
