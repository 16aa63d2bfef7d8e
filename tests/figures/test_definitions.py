"""Each definition of docs/reference/figures.md, on a case whose right answer is known."""

from collections import Counter
from unittest.mock import AsyncMock

import pytest

from comity._api.protocol.problems import Problem
from comity._api.tables.schema import TABLES, time_text
from comity._contracts.queries.dwell import DAY_MS, date_text, day_of
from comity._nodes.exit_status import EXIT_USAGE
from comity._nodes.validator.indexes import state_lists
from tests.figures import overview_support as overview
from tests.support.contracts import corridor as c
from tests.support.contracts.freight import shares
from tests.support.harnesses.indexed_post import (
    BAKETU,
    BAKHTY,
    KHORGOS,
    NUR_ZHOLY,
    POSTS,
    SECOND_ROUTE,
    IndexedPost,
    commands_of,
    gateway_of,
)
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    KZ_REGISTRAR,
    KZ_SYSTEM,
    STEPPE,
    WHY,
    T,
    bolt,
)
from tests.support.harnesses.signed_chain import CROSSED, DECLARED
from tests.support.tables.log import built, rows
from tests.support.tables.trading_day import query_tables

DAYS = {"from": date_text(day_of(c.NUMBERS_MS) - 3), "to": date_text(day_of(c.NUMBERS_MS) + 3)}
MONTHS = dict.fromkeys(DAYS, date_text(day_of(c.NUMBERS_MS))[:7])
FIGURES = ("now", "dwell", "dwell/passages", "wait", "trade", "mirror", "traffic", "traffic/crossings", "vehicles")
LISTS = ("work", "counts", "fleet", "trips", "movements", "declarations", "records/trip", "gates")


async def crossed_tonnes(ask, **query):
    listed = await ask("statistics/traffic/crossings", **DAYS, **query)
    return {each["mrn"]: each["mass_g"] / T for each in listed["crossings"]}


@pytest.mark.parametrize("escort", [4, 5])
async def test_traffic_counts_the_goods_that_crossed_and_not_the_vehicle_or_a_new_carrier(escort):
    p = IndexedPost(escort)
    ordinary, corrected = p.trip(p.declare(), "discharged"), p.trip(p.declare(), "discharged")
    p.rule(corrected, "delivered", goods_g=20 * T)
    on_paper, plan = p.plan(p.declare(), on_paper=True)
    p.do("plan", KZ_SYSTEM, on_paper, plan)
    p.rule(on_paper, "delivered", goods_g=30 * T)
    at_home, other = p.trip(p.declare(), "started"), p.enrol("kz/carrier/other", "carrier")
    p.do("amend", KZ, at_home, {"carrier": other, **WHY})
    p.do("consent", other, at_home)
    async with gateway_of(p) as ask:
        assert await crossed_tonnes(ask) == {ordinary: 30, on_paper: 30, corrected: 20}
        traffic = await ask("statistics/traffic", **DAYS)
        assert (traffic["trucks"], traffic["mass_g"]) == (3, 80 * T)
        assert [each["mass_g"] for each in (await ask("fleet"))["trips"] if each["mrn"] == at_home] == [30 * T]


@pytest.mark.parametrize(("escort", "declaration"), [(1, 1), (2, 1), (3, 2)])
async def test_a_ledger_of_an_early_version_has_the_same_figures_everywhere(escort, declaration, tmp_path):
    p = IndexedPost(versions={"registry": 1, "governance": 1, "declaration": declaration, "escort": escort})
    for step in (*DECLARED, *CROSSED):
        p.must(*step)
        p.now_ms += 59_000
    sent = [kind.removeprefix("escort.") for kind, *_ in CROSSED]
    minutes, mass_g = sent.index("accept") - sent.index("reach_border"), CROSSED[sent.index("load")][3]["mass_g"]
    async with gateway_of(p) as ask:
        assert await crossed_tonnes(ask, post=BAKETU) == {c.MRN: mass_g / T}
        assert (await ask("statistics/wait", **DAYS))["p50_ms"] == minutes * 60_000
        trade = await ask("statistics/trade", post=BAKHTY, **MONTHS)
    assert [each["declared_g"] for each in trade["figures"]] == [33 * T]
    assert commands_of(p, tmp_path)("trade", post=BAKHTY, **MONTHS) == trade
    with built(tmp_path, p.entries()) as database:
        assert [(row["crossed_g"], row["border_wait_s"]) for row in rows(database, "movements")] == [
            (mass_g, minutes * 60)
        ]


@pytest.mark.parametrize("escort", [4, 5])
@pytest.mark.parametrize(("gate", "officer", "minutes"), [(GATE, KZ, (25, 2)), (FAR, CN, (0, 27))])
async def test_an_open_finding_is_the_delay_of_the_side_that_must_answer_it(escort, gate, officer, minutes):
    p = IndexedPost(escort)
    mrn = p.trip(p.declare(), "at_border")
    p.do("offer", GATE, mrn, p.weighed(mrn, 43.65 if gate == GATE else 45))
    if gate == FAR:
        p.do("read", FAR, mrn, p.weighed(mrn, 43.65))
    p.wait(25 * 60)
    p.answer(officer, mrn, "misread")
    p.wait(2 * 60)
    p.do("accept", FAR, mrn, p.weighed(mrn, 45))
    async with gateway_of(p) as ask:
        took = {each["interval"]: each["all"]["p50_ms"] for each in (await ask("statistics/dwell", **DAYS))["figures"]}
    assert (took["offer"] // 60_000, took["answer"] // 60_000) == minutes
    assert took["offer"] + took["answer"] == took["border"]


async def test_the_median_counts_each_truck_once_and_has_a_baseline_only_where_one_is_set(tmp_path):
    p = IndexedPost(5)
    for minutes, route in ((10, {}), (40, SECOND_ROUTE), (20, {}), (30, {})):
        mrn = p.trip(p.declare(), "at_border", **route)
        p.wait(minutes * 60 - 2)
        p.on(mrn, "discharged")
    async with gateway_of(p, baselines={KHORGOS: (3_600_000, "survey")}) as ask:
        found = [await ask("statistics/wait", post=post, **DAYS) for post in ("", BAKETU, KHORGOS)]
    assert [(each["count"], each["p50_ms"] / 60_000, each["baseline"]) for each in found] == [
        (4, 20, None),
        (3, 20, None),
        (1, 40, {"p50_ms": 3_600_000, "source": "survey"}),
    ]
    assert "median 0:20:00 of 4" in commands_of(p, tmp_path)("dwell", as_json=False, **DAYS).output


async def test_midnight_divides_the_crossings_at_any_offset_and_averages_begin_with_the_first(monkeypatch):
    monkeypatch.setattr(state_lists, "_PAGE_MAX_TOTALS", 1)
    p = IndexedPost(5)
    day = day_of(p.now_ms) + 1
    for minute in (-40, -9, -5, 1):
        p.now_ms = day * DAY_MS + minute * 60_000
        p.trip(p.declare(), "discharged")
    monkeypatch.setattr("comity._api.gateway.routes.reports.traffic.today", lambda _: day + 1)
    async with gateway_of(p) as ask:
        for offset_min, trucks in ((0, [3, 1]), (7, [2, 2]), (15, [1, 3])):
            traffic = await ask("statistics/traffic", utc_offset_min=offset_min, **DAYS)
            assert ([each["trucks"] for each in traffic["figures"]], traffic["days"]) == (trucks, 3)
        first = await ask("statistics/traffic/crossings", limit=3, **DAYS)
        rest = await ask("statistics/traffic/crossings", limit=3, cursor=first["next"], **DAYS)
        assert (len({each["mrn"] for each in first["crossings"] + rest["crossings"]}), rest["next"]) == (4, None)


async def test_one_post_filters_the_queue_the_map_and_the_lists():
    p = IndexedPost(5)
    near, far = p.trip(p.declare(), "sealed"), p.trip(p.declare(), "sealed", **SECOND_ROUTE)
    p.do("declaration.lodge", AGRO, "WAITING-1", {"home": "kz-kgd", "partner": "cn-gacc", "content": p.content(5)})
    async with gateway_of(p) as ask:
        for post, mrns in (("", {near, far}), (BAKETU, {near}), (KHORGOS, {far})):
            for path, name in (("fleet", "trips"), ("trips", "trips"), ("movements", "movements")):
                assert {each["mrn"] for each in (await ask(path, post=post))[name]} == mrns, path
            assert {each["subject"] for each in (await ask("work", post=post))["work"]} == {*mrns, "WAITING-1"}
            assert +Counter((await ask("counts", post=post))["work"]) == {"escort": len(mrns), "declaration": 1}
            assert (await ask("statistics/now", post=post))["movements"]["sealed"] == len(mrns)


async def test_the_queue_of_a_post_has_no_declaration_that_went_through_another():
    p = IndexedPost(5)
    near, far = p.declare(), p.declare()
    p.trip(near, "discharged")
    p.trip(far, "discharged", **SECOND_ROUTE)
    async with gateway_of(p) as ask:
        for post, ucrs in (("", [near, far]), (BAKHTY, [near]), (BAKETU, [near]), (KHORGOS, [far])):
            for only in ({}, {"contract": "declaration"}):
                assert [each["subject"] for each in (await ask("work", post=post, **only))["work"]] == ucrs
            assert (await ask("counts", post=post))["work"]["declaration"] == len(ucrs)
            assert sorted(each["subject"] for each in (await ask("records/declaration", post=post))["records"]) == ucrs


async def test_a_declaration_or_an_alert_without_a_post_is_listed_at_every_post():
    p = IndexedPost(5)
    waiting, near, far = p.declare(), p.declare(), p.declare()
    mrns = p.trip(near, "started"), p.trip(far, "started", **SECOND_ROUTE)
    bound = "kz/terminal/nur-zholy"
    enrolment = {"key": c.key_of(bound).cose_key, "roles": ["terminal"], "post": SECOND_ROUTE["exit_post"]}
    p.must("registry.enrol", KZ_REGISTRAR, bound, enrolment)
    async with gateway_of(p) as ask:
        for lane, (terminal, mrn) in enumerate(((GATE, ""), (GATE, mrns[0]), (GATE, mrns[1]), (bound, ""))):
            ask.gateway.attended.tell(terminal, str(lane), {"since_ms": lane, "why": "refused", "movement": mrn})
        for post, ucrs, lanes in (("", {near, far}, "0123"), (BAKHTY, {near}, "01"), (NUR_ZHOLY, {far}, "023")):
            assert {each["ucr"] for each in (await ask("declarations", post=post))["declarations"]} == {waiting, *ucrs}
            assert "".join(each["lane"] for each in (await ask("gates", post=post))["gates"]) == lanes
        listed = (await ask("records/escort", post=KHORGOS))["records"]
        assert [each["subject"] for each in listed] == [mrns[1]]


async def test_a_filter_that_cannot_be_applied_is_refused(tmp_path):
    p = IndexedPost(5)
    async with gateway_of(p) as ask:
        assert (await ask("statistics/posts"))["posts"] == sorted(POSTS)
        for path in (*(f"statistics/{name}" for name in FIGURES), *LISTS):
            assert "KZ/BAKHTY" in (await ask(path, 400, post="KZ/BAKTY"))["detail"], path
        for path in (f"statistics/{name}" for name in FIGURES):
            assert "'posts'" in (await ask(path, 400, posts=BAKHTY))["detail"], path
            await ask(path, 400, post=[BAKHTY, KHORGOS])
            await ask(path, 404, STEPPE)
        await ask("declarations", 400, AGRO, post=BAKHTY)
        for query in ({"amount": "declared_g"}, {"to": "2026-01"}, {"month": "2026-02", "to": "2026-01"}):
            await ask("declarations", 400, **query)
    command = commands_of(p, tmp_path)
    for name in ("dwell", "trade", "traffic"):
        result = command(name, as_json=False, post="KZ/BAKTY")
        assert (result.exit_code, "KZ/BAKHTY" in result.output) == (EXIT_USAGE, True), name


async def test_a_vehicle_is_abroad_from_its_handover_until_it_crosses_back(monkeypatch):
    monkeypatch.setattr(state_lists, "_PAGE_MAX_TOTALS", 2)
    p = IndexedPost(5)
    p.trip(p.declare(), "discharged", vehicle="KZ/111AAA01")
    again = p.trip(p.declare(), "discharged", vehicle="KZ/111AAA01", **SECOND_ROUTE)
    p.trip(p.declare(), "discharged", vehicle="CN/A12345")  # it has gone home
    p.trip(p.declare(), "offered", vehicle="KZ/222AAA01")
    returned = p.trip(p.declare(), "handed_over", vehicle="KZ/333AAA01")
    p.do("send_back", CN, returned, WHY)
    p.do("take_back", GATE, returned, p.weighed(returned, 45))
    swapped = p.trip(p.declare(), "handed_over", vehicle="fleet/AGV-7")
    p.do("amend", CN, swapped, {"vehicle": "CN/B54321", **WHY})
    async with gateway_of(p) as ask:
        found = (await ask("statistics/vehicles"))["vehicles"]
        assert [(each["vehicle"], each["mrn"], each["host"]) for each in found] == [
            ("KZ/111AAA01", again, "cn-gacc"),
            ("fleet/AGV-7", swapped, "cn-gacc"),
        ]
        assert found[0]["since_ms"] == p.movement(again).custody.since_ms
        assert (await ask("statistics/vehicles", post=KHORGOS))["vehicles"] == found[:1]
        assert (await crossed_tonnes(ask))[returned] == 0


async def test_transit_is_apart_and_a_net_mass_counts_however_it_is_stated(tmp_path):
    p = IndexedPost(5)
    item = {"hs": "100199", "description": "wheat"}
    p.declare(21, goods=[item | {"quantities": [{"amount": "1", "unit": "H87"}]}], net_mass_g=20 * T)
    p.declare(16, goods=[item | {"quantities": [{"amount": "15000", "unit": "KGM"}], "origin": "RU"}])
    transit = {p.declare(7, destination="UZ"), p.declare(4, procedure={"kind": "transit"})}
    async with gateway_of(p) as ask:
        found = [await ask("statistics/trade", transit=each, **MONTHS) for each in (False, True)]
        listed = await ask("declarations", month=MONTHS["to"], transit=True)
    assert [[each["declared_g"] / T for each in report["figures"]] for report in found] == [[35], [11]]
    assert {each["ucr"] for each in listed["declarations"]} == transit
    assert commands_of(p, tmp_path)("trade", "--transit", **MONTHS) == found[1]
    with built(tmp_path, p.entries()) as database:
        query = "SELECT flow, sum(declared_g) / 1e6 FROM trade GROUP BY 1 ORDER BY 1"
        assert database.sql.execute(query).fetchall() == [("bilateral", 35), ("transit", 11)]
        assert Counter(row["origin"] for row in rows(database, "goods")) == {"KZ": 3, "RU": 1}


async def test_goods_that_customs_send_on_to_a_third_country_are_transit(tmp_path):
    p = IndexedPost(5)

    def send_on(ucr, country, tonnes=45):
        mrn = p.trip(ucr, "handed_over", mass=tonnes)
        assert (
            p.do("forward", CN, mrn, p.weighed(mrn, tonnes, onward={"country": country, "number": "T-1"}))
            == "discharged"
        )
        return mrn

    declared = (p.declare(tonnes, hs=f"84{n}000") for n, tonnes in enumerate((30, 30, 90, 30, 30), 1))
    whole, inland, lot, undone, overruled = declared
    send_on(whole, "VN", 44.9)
    send_on(inland, "CN")
    send_on(lot, "VN")
    p.trip(lot, "discharged")
    voided = send_on(overruled, "VN")
    mrn = send_on(undone, "VN")
    before_undoing = p.entries()
    p.do("undo", CN, mrn, {"statement": p.movement(mrn).since_statement, **WHY})
    p.wait(60)
    p.rule(voided, "handed_over")

    expected = [{"8420": 30, "8430": 60, "8440": 30, "8450": 30}, {"8410": 30, "8430": 30}]
    async with gateway_of(p) as ask:
        for is_transit, tonnes in enumerate(expected):
            query = {"transit": bool(is_transit), **MONTHS}
            trade, mirror = await ask("statistics/trade", **query), await ask("statistics/mirror", **query)
            for figures in (trade["figures"], mirror["figures"]):
                assert {each["heading"]: each["declared_g"] / T for each in figures} == tonnes
            listed = await ask("declarations", month=MONTHS["to"], transit=bool(is_transit), amount="declared_g")
            assert sorted(each["share_g"] / T for each in listed["declarations"]) == sorted(tonnes.values())
            options = ("--transit",) * is_transit
            assert commands_of(p, tmp_path)("trade", *options, **MONTHS) == trade
            goods = commands_of(p, tmp_path)("trade", "--goods", *options, **MONTHS)["figures"]
            assert {each["hs"][:4]: each["mass_g"] / T for each in goods} == tonnes
    with built(tmp_path, before_undoing):
        pass
    with built(tmp_path, p.entries()) as database:
        query = "SELECT heading, flow, transit_g / 1e6 FROM trade ORDER BY 1"
        assert database.sql.execute(query).fetchall() == [
            ("8410", "transit", 30),
            ("8420", "bilateral", 0),
            ("8430", "bilateral", 30),
            ("8440", "bilateral", 0),
            ("8450", "bilateral", 0),
        ]


async def test_the_mirror_shows_the_importers_heading_and_compares_only_stated_masses():
    p = IndexedPost(5)
    compared, unstated = p.declare(30), p.declare(20)
    figures = {"goods": [{"hs": "870190", "mass_g": 29 * T}]}
    for number, ucr, more in (
        (1, compared, {"figures": figures}),
        (2, unstated, {"figures": figures}),
        (3, unstated, {}),
    ):
        p.do("declaration.declare_import", CN_SYSTEM, ucr, {"number": c.make_cn_number(900 + number), **more})
    async with gateway_of(p) as ask:
        found = (await ask("statistics/mirror", **MONTHS))["figures"]
        listed = await ask("declarations", month=MONTHS["to"], heading="8701", amount="imported_g")
        year = await ask("declarations", month=f"{int(MONTHS['to'][:4]) - 1}-12", to=MONTHS["to"], amount="declared_g")
    assert [(each["heading"], each["declared_g"], each["compared_g"], each["imported_g"]) for each in found] == [
        ("8433", 50 * T, 30 * T, 0),
        ("8701", 0, 0, 29 * T),
    ]
    assert [(each["ucr"], each["share_g"]) for each in listed["declarations"]] == [(compared, 29 * T)]
    assert [each["share_g"] for each in year["declarations"]] == [30 * T, 20 * T]


async def test_the_mirror_leaves_out_an_export_that_omits_a_net_mass(tmp_path):
    p = IndexedPost(5)
    bare = {"hs": "100199", "description": "wheat", "quantities": [{"amount": "1", "unit": "H87"}]}
    exports = ({"goods": [bare]}, {"goods": [bare | {"mass_g": 5 * T}, bare]}, {"goods": [bare], "net_mass_g": 19 * T})
    for number, content in enumerate(exports, 900):
        payload = {"number": c.make_cn_number(number), "figures": {"goods": [{"hs": "100199", "mass_g": 18 * T}]}}
        p.do("declaration.declare_import", CN_SYSTEM, p.declare(20, **content), payload)
    async with gateway_of(p) as ask:
        (found,) = (await ask("statistics/mirror", **MONTHS))["figures"]
    assert [found[name] / T for name in ("declared_g", "imported_g", "compared_g")] == [24, 18, 19]
    assert [row[5:] for row in query_tables(p, tmp_path)["mirror-by-month"]] == [(24, 18, 19)]


async def minutes_of(ask, interval):
    passages = (await ask("statistics/dwell/passages", interval=interval, **DAYS))["passages"]
    return sorted({each["took_ms"] // 60_000 for each in passages})


@pytest.mark.parametrize("escort", [4, 5])
async def test_a_truck_that_is_ruled_back_crosses_with_its_next_handover(escort, tmp_path):
    p = IndexedPost(escort)
    midnight_ms = (day_of(p.now_ms) + 1) * DAY_MS
    p.now_ms = midnight_ms - 5 * 60_000
    again, turned_back = p.trip(p.declare(), "arrived"), p.trip(p.declare(), "handed_over")
    for mrn in (again, turned_back):
        p.rule(mrn, "departing")
    p.do("turn_back", KZ, turned_back, WHY)
    async with gateway_of(p) as ask:
        assert ((await ask("statistics/traffic", **DAYS))["trucks"], await crossed_tonnes(ask)) == (0, {})
        assert (await minutes_of(ask, "border"), await minutes_of(ask, "approach")) == ([], [])
    p.wait(10 * 60)
    assert p.offer_and_accept(again)
    async with gateway_of(p) as ask:
        (day,) = (await ask("statistics/traffic", **DAYS))["figures"]
        assert (day["day"], day["trucks"], day["mass_g"]) == (date_text(day_of(midnight_ms)), 1, 30 * T)
        assert [await minutes_of(ask, name) for name in ("offer", "answer", "border")] == [[0, 10], [0], [10]]
        assert await ask("statistics/dwell", **DAYS) == commands_of(p, tmp_path)("dwell", **DAYS)
    with built(tmp_path, p.entries()) as database:
        columns = ("handed_over_at", "handover_recorded_at", "crossed_g")
        found = {row["mrn"]: [row[name] for name in columns] for row in rows(database, "movements")}
    crossed_at = time_text(p.movement(again).custody.since_ms)
    assert found == {again: [crossed_at, crossed_at, 30 * T], turned_back: [None] * 3}


@pytest.mark.parametrize("end", ["amendment", "ruling", "backdated ruling", "lapse"])
async def test_the_wait_for_a_new_offer_is_the_turn_of_the_departure_side(end):
    p = IndexedPost(5)
    mrn = p.trip(p.declare(), "offered")
    if end == "amendment":
        p.do("amend", KZ, mrn, {"vehicle": "KZ/983TTT18", **WHY})
    elif end == "lapse":
        p.wait(p.movement(mrn).deadline_s - p.now_ms // 1000 + 1)
    else:
        p.rule(mrn, "departing", happened_ms=p.now_ms - (0 if end == "ruling" else 1500))
    p.wait(3 * 60)
    p.rule(mrn, "departing")  # it is waiting already, so this changes nothing
    p.wait(3 * 60)
    p.do("offer", GATE, mrn, p.weighed(mrn, 45))
    p.wait(2 * 60)
    p.do("accept", FAR, mrn, p.weighed(mrn, 45))
    async with gateway_of(p) as ask:
        assert (await minutes_of(ask, "offer"), await minutes_of(ask, "answer")) == ([0, 6], [2])


def test_lost_goods_have_not_arrived_and_goods_that_never_left_have_not_returned(tmp_path):
    p = IndexedPost(5)
    ucr = p.declare(300)
    _, _, _, lost = (p.trip(ucr, until) for until in ("discharged", "arrived", "handed_over", "handed_over"))
    p.rule(lost, "lost")
    p.rule(p.trip(ucr, "arrived"), "departing")
    p.rule(came_back := p.trip(ucr, "discharged"), "returned")
    for until in ("planned", "sealed"):
        p.do("refuse_start", KZ, p.trip(ucr, until), WHY)
    p.do("turn_back", KZ, turned_back := p.trip(ucr, "at_border"), WHY)
    assert [each["movements"] for each in commands_of(p, tmp_path)("trade", "--goods", **MONTHS)["figures"]] == [2]
    with built(tmp_path, p.entries()) as database:
        returned_g = {row["mrn"]: row["returned_g"] for row in rows(database, "loads") if row["returned_g"]}
    assert returned_g == {turned_back: 30 * T, came_back: 30 * T}


@pytest.mark.parametrize(("taken_off", "expected_t"), [("sealed", 0), ("started", 10)])
def test_goods_that_are_taken_off_have_returned_only_if_they_had_started(tmp_path, taken_off, expected_t):
    p = IndexedPost(5)
    stays, leaves = p.declare(20), p.declare(10)
    mrn = p.trip([stays, leaves], taken_off, load={"shares": shares({stays: 20, leaves: 10})})
    p.wait(60)
    p.do("amend", KZ, mrn, {"declarations": [stays], "mass_g": 35 * T, "seals": [bolt("N1")], **WHY})
    p.wait(60)
    if taken_off == "sealed":
        p.on(mrn, "started")
    with built(tmp_path, p.entries()) as database:
        assert {row["ucr"]: row["returned_g"] for row in rows(database, "loads")} == {stays: 0, leaves: expected_t * T}


async def test_a_declaration_shows_what_was_written_off_and_not_the_forecast():
    p = IndexedPost(5, phytosanitary="10")
    p.certificate(100)
    ucr = p.wheat(30)
    async with gateway_of(p) as ask:
        assert (await ask(f"declarations/{ucr}/required-documents"))["written_off"] == []
        mrn = p.trip(ucr, "discharged", mass=44.99)
        for path in (f"declarations/{ucr}", f"movements/{mrn}"):
            (found,) = (await ask(f"{path}/required-documents"))["written_off"]
            assert (found["number"], found["mrn"], found["amount"]) == ("1", mrn, 29_990_000)


@pytest.mark.parametrize("escort", [4, 5])
async def test_write_offs_include_the_movements_that_the_declaration_has_forgotten(escort, monkeypatch):
    monkeypatch.setattr("comity._contracts.declaration.consignment.MAX_GONE_KEPT", 1)
    monkeypatch.setattr("comity._contracts.escort.rules.settlement.MAX_MOVEMENTS_FOLLOWED", 1)
    monkeypatch.setattr("comity._api.gateway.records.trips.RECORDS_PER_QUERY", 2)
    p = IndexedPost(escort, phytosanitary="10")
    p.certificate(100)
    ucr = p.wheat(90)
    mrns = [p.trip(ucr, "discharged") for _ in range(3)]
    async with gateway_of(p) as ask:
        found = (await ask(f"declarations/{ucr}/required-documents"))["written_off"]
        assert [(each["mrn"], each["amount"]) for each in found] == [(mrn, 30 * T) for mrn in mrns]
        monkeypatch.setattr(ask.gateway.pool, "find", AsyncMock(side_effect=Problem("index_incomplete")))
        assert (await ask(f"declarations/{ucr}/required-documents"))["written_off"] is None


def test_a_period_has_every_version_of_its_declarations(tmp_path):
    p = IndexedPost(5)
    ucr, lodged_ms = p.declare(), p.now_ms
    p.now_ms += 2 * DAY_MS
    p.correct(ucr, 25)
    with built(tmp_path, p.entries()) as database:
        for name in ("versions", "goods"):
            assert [row[1] for row in database.rows(TABLES[name], "", time_text(lodged_ms))] == [1, 2]


async def test_the_overview_reads_as_much_of_the_store_whatever_came_before():
    reads = []
    for days in (overview.DAYS + 1, 3 * overview.DAYS):
        p = overview.ledger(days, 1)
        found, iterate, get = [], p.store.iterate, p.store.get
        p.store.get = lambda key, get=get, found=found: found.append(key) or get(key)
        p.store.iterate = lambda *bounds, read=iterate, found=found, **order: (
            found.append(row) or row for row in read(*bounds, **order)
        )
        async with gateway_of(p) as ask:
            assert await overview.load_overview(ask, p) == overview.DAYS
        reads.append(len(found))
    assert 100 < reads[1] <= 1.1 * reads[0]
