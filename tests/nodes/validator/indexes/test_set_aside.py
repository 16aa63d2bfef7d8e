"""An error in an index costs one record. Officers see that record, and every answer that may lack it names it."""

from dataclasses import replace

import pytest
from structlog.testing import capture_logs

from comity._api.gateway.access import access
from comity._api.gateway.records import lookup, summaries
from comity._api.gateway.routes.proofs import lanes
from comity._contracts.escort_views import movement as views
from comity._contracts.queries.dwell import Measurement
from comity._contracts.queries.figures.trade import OnwardLoads
from comity._contracts.queries.mentions import BATCH
from comity._contracts.queries.work import LISTINGS
from comity._ledger.errors import Misuse, UnknownDurableState
from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.indexes import dwell_index, list_encoding, log_index, recent, set_aside, state_lists
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.indexes.state_lists import StateLists
from comity._nodes.validator.intake import service
from tests.support.contracts import corridor as c
from tests.support.contracts import mistyped_lot as lot
from tests.support.contracts.today import ESCORT_WITH_MISTYPED_MASSES, NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost, gateway_of
from tests.support.harnesses.memory_post import AGRO, CN, CN_SYSTEM, FAR, GATE, MILL, STEPPE
from tests.support.plugins.contained_errors import PlantedError, expected

DECLARATION, MOVEMENT = f"declaration/{lot.UCR}", f"escort/{lot.MRN}"
WHEAT = c.make_ucr(2)
MONTH = {"from": "2026-01", "to": "2026-12"}


def play(border, *steps):
    for step in steps:
        border.must(*step)
    while border.lists.list_waiting():
        pass


def restart(border):
    border.index = LogIndex(border.store, border.chain)
    border.lists = StateLists(border.store, border.chain, border.records)
    while border.index.catch_up() or border.lists.catch_up() or border.lists.list_waiting():
        pass


def derived(border):
    return {
        key: value
        for prefix in (b"index/", b"listed/")
        for key, value in border.store.iterate(prefix, prefix + b"\xff")
    }


@pytest.fixture
def border():
    """A border with two released lots of 30 t."""
    border = IndexedPost(ESCORT_WITH_MISTYPED_MASSES)
    steps = lot.released("30000")
    play(border, *steps)
    for kind, signer, _, payload in steps[3:]:
        number = {"number": c.make_kz_number(2)} if "number" in payload and kind.endswith("accept") else {}
        number = number or ({"number": c.make_cn_number(2)} if "number" in payload else {})
        play(border, (kind, signer, WHEAT, payload | number))
    return border


def plant(patch, owner, name, is_odd):
    original = getattr(owner, name)

    def planted(*arguments):
        if is_odd(*arguments):
            raise PlantedError
        return original(*arguments)

    patch.setattr(owner, name, planted)


def is_the_movement(record, *_):
    return getattr(getattr(record, "plan", None), "mrn", None) == lot.MRN


PLACES = {
    "lists": (state_lists, "rows_of", is_the_movement),
    "totals": (state_lists.totals, "totals_of", is_the_movement),
    "search": (log_index, "search_terms", lambda _, subject, *rest: subject == lot.MRN),
    "dwell times": (log_index, "timeline_dwell_writes", lambda *arguments: arguments[3][0].sub == lot.MRN),
}
ANSWERS = {
    "lists": ("movements", {}),
    "totals": ("statistics/traffic", {}),
    "search": ("lookup", {"ucr": lot.UCR}),
    "dwell times": ("statistics/dwell", {}),
}


async def queue_of(ask, **query):
    return {row["key"]: row.get("set_aside_in") for row in (await ask("work", who=CN, **query))["work"]}


@pytest.mark.parametrize("amount", [lot.SERIAL_NUMBER, "10000000000000000", "18446744043709551"])
async def test_a_mistyped_import_is_left_out_of_the_totals_until_it_is_amended(border, amount):
    """The last amount still fits a sum, but leaves no room for an honest import."""
    honest = (
        "declaration.declare_import",
        CN_SYSTEM,
        WHEAT,
        {"number": c.make_cn_number(78), "figures": lot.figures("30000")},
    )
    with expected(Misuse):
        play(border, lot.declare_import(amount))
        play(border, honest)
        async with gateway_of(border) as ask:
            mirror = await ask("statistics/mirror", **MONTH)
            assert mirror["set_aside"] == [DECLARATION]
            assert [(each["declared_g"], each["imported_g"]) for each in mirror["figures"]] == [(30_000_000,) * 2]
            assert (await ask("statistics/trade", **MONTH))["set_aside"] == [DECLARATION]
            assert (await queue_of(ask, needs_me=True))[DECLARATION] == ["totals"]
            # Its own lists still have it, and the figures of trucks do not depend on it.
            assert len((await ask("declarations", who=AGRO))["declarations"]) == 2
            assert "set_aside" not in await ask("statistics/traffic")

    play(
        border,
        ("declaration.amend_import", CN_SYSTEM, lot.UCR, {"number": lot.IMPORT, "figures": lot.figures("30000")}),
    )
    async with gateway_of(border) as ask:
        mirror = await ask("statistics/mirror", **MONTH)
        assert ("set_aside" in mirror, mirror["figures"][0]["imported_g"]) == (False, 60_000_000)
        assert not any((await queue_of(ask)).values())


@pytest.mark.parametrize("part", PLACES)
async def test_a_planted_error_costs_one_record_until_an_upgrade(border, part, monkeypatch):
    with monkeypatch.context() as patch, capture_logs() as logs:
        plant(patch, *PLACES[part])
        play(border, *lot.TO_THE_FAR_GATE, lot.ACCEPT)
        restart(border)
        async with gateway_of(border) as ask:
            queue = await queue_of(ask)
            assert {key: parts for key, parts in queue.items() if parts} == {MOVEMENT: [part]}
            assert (await ask("counts", who=CN))["work"]["escort"] == 1
            for other, (path, query) in ANSWERS.items():
                named = (await ask(path, **query)).get("set_aside")
                assert named == ([MOVEMENT] if other == part else None), other
    assert {(each["record"], each["part"]) for each in logs if each["event"] == "record_set_aside"} == {
        (MOVEMENT, part)
    }

    monkeypatch.setattr(set_aside, "current_release", lambda: "99.0.0")
    restart(border)
    healed = derived(border)
    border.store.write(dict.fromkeys(healed))
    restart(border)
    assert healed == derived(border)
    assert not set_aside.parts_lacking(border.lists.set_aside, border.index.set_aside)


@pytest.mark.parametrize("part", PLACES)
async def test_no_lane_misses_a_truck_that_is_set_aside(border, part, monkeypatch):
    plant(monkeypatch, *PLACES[part])
    async with gateway_of(border) as ask:
        # A plan has no claim on its vehicle yet.
        for steps in (lot.TO_THE_FAR_GATE[:1], lot.TO_THE_FAR_GATE[1:]):
            play(border, *steps)
            assert [each["subject"] for each in (await ask("lookup", who=GATE, vehicle=lot.PLATE))["found"]] == [
                lot.MRN
            ]
            assert (await ask("lanes/plates", who=GATE))["plates"] == [{"id": lot.PLATE}]
        assert [each["mrn"] for each in (await ask("lanes/trucks", who=FAR, step="accept"))["trucks"]] == [lot.MRN]


async def test_no_lane_misses_a_truck_among_more_records_than_a_validator_names(border, monkeypatch):
    monkeypatch.setattr(service, "MAX_SET_ASIDE_NAMED", 1)
    plant(monkeypatch, log_index, "search_terms", lambda *_: True)
    play(border, ("declaration.lodge", AGRO, c.make_ucr(3), lot.released("30000")[3][3]), lot.TO_THE_FAR_GATE[0])
    async with gateway_of(border) as ask:
        assert [each["subject"] for each in (await ask("lookup", who=GATE, vehicle=lot.PLATE))["found"]] == [lot.MRN]


async def test_an_error_in_the_shortcut_for_unchanged_rows_costs_nothing(border, monkeypatch):
    plant(monkeypatch, state_lists, "row_inputs", is_the_movement)
    play(border, *lot.TO_THE_FAR_GATE)
    async with gateway_of(border) as ask:
        assert (await ask("lanes/plates", who=GATE))["plates"] == [{"id": lot.PLATE}]
    assert not border.lists.set_aside.parts


async def test_a_look_up_keeps_a_truck_that_it_cannot_summarise(border, monkeypatch):
    play(border, *lot.TO_THE_FAR_GATE)

    def fail(_):
        raise PlantedError

    monkeypatch.setattr(lookup, "LISTINGS", {**LISTINGS, "escort": replace(LISTINGS["escort"], summary=fail)})
    async with gateway_of(border) as ask:
        page = await ask("lookup", who=GATE, vehicle=lot.PLATE)
    assert [(each["subject"], each["state"]) for each in page["found"]] == [(lot.MRN, border.movement(lot.MRN).state)]
    assert page["set_aside"] == [MOVEMENT]


@pytest.mark.parametrize("query", [{}, {"vehicle": lot.PLATE}, {"due_within_s": 86_400}])
async def test_a_list_names_a_truck_that_it_cannot_show(border, monkeypatch, query):
    play(border, *lot.TO_THE_FAR_GATE)
    plant(monkeypatch, views, "_extension_view", lambda *_: True)
    async with gateway_of(border) as ask:
        page = await ask("movements", **query)
    assert (page["movements"], page["set_aside"]) == ([], [MOVEMENT])


async def test_a_record_whose_readers_are_unknown_fails_nobody_s_page(border, monkeypatch):
    plant(monkeypatch, *PLACES["lists"])
    play(border, *lot.TO_THE_FAR_GATE)
    plant(monkeypatch, access, "named_by_movement", is_the_movement)
    async with gateway_of(border) as ask:
        page = await ask("declarations", who=MILL)
    assert (page["set_aside"], page["set_aside_unnamed"]) == ([], 1)


@pytest.mark.parametrize(("part", "position"), [("lists", 0), ("search", -1), ("totals", -1)])
async def test_only_a_record_with_unknown_tasks_comes_before_other_work(border, monkeypatch, part, position):
    plant(monkeypatch, *PLACES[part])
    play(border, *lot.TO_THE_FAR_GATE, ("declaration.lodge", AGRO, c.make_ucr(3), lot.released("30000")[3][3]))
    async with gateway_of(border) as ask:
        keys = [row["key"] for row in (await ask("work"))["work"]]
    assert len(keys) > 1
    assert keys[position] == MOVEMENT


async def test_a_truck_that_the_gateway_cannot_judge_is_stopped(border, monkeypatch):
    play(border, *lot.TO_THE_FAR_GATE)
    plant(monkeypatch, lanes, "expected_view", lambda *_: True)
    async with gateway_of(border) as ask:
        (truck,) = (await ask("lanes/trucks", who=FAR, step="accept"))["trucks"]
    assert (truck["mrn"], truck["stopped"]) == (lot.MRN, True)


async def test_a_firm_is_told_only_of_its_own_records(border, monkeypatch):
    plant(monkeypatch, *PLACES["lists"])
    play(border, *lot.TO_THE_FAR_GATE)
    async with gateway_of(border) as ask:
        assert (await ask("movements", who=AGRO))["set_aside"] == [MOVEMENT]
        assert "set_aside" not in await ask("declarations", who=MILL)
        assert MOVEMENT not in [row["key"] for row in (await ask("work", who=STEPPE))["work"]]


async def test_the_queue_opens_although_the_gateway_has_the_same_bug(border, monkeypatch):
    plant(monkeypatch, *PLACES["lists"])
    plant(monkeypatch, summaries, "work_of", lambda _, record, working: is_the_movement(record))
    third = ("declaration.lodge", AGRO, c.make_ucr(3), lot.released("30000")[3][3])
    play(border, *lot.TO_THE_FAR_GATE, third)
    async with gateway_of(border) as ask:
        rows = {row["key"]: row for row in (await ask("work", needs_me=True))["work"]}
        assert (rows[MOVEMENT]["set_aside_in"], rows[MOVEMENT]["urgent"]) == (["lists", "page"], True)
        assert rows[f"declaration/{third[2]}"]["tasks"]
        assert "records_set_aside" in {each.code for each in ask.gateway.unreadable.observations("gateway")}


async def test_many_records_are_all_in_the_queue_once_and_counted_beyond_those_named(border, monkeypatch):
    monkeypatch.setattr(service, "MAX_SET_ASIDE_NAMED", 2)
    plant(monkeypatch, state_lists.totals, "totals_of", lambda *_: True)
    ucrs = [c.make_ucr(number) for number in range(3, 8)]
    play(border, *(("declaration.lodge", AGRO, ucr, lot.released("30000")[3][3]) for ucr in ucrs))
    async with gateway_of(border) as ask:
        assert (await ask("statistics/trade"))["set_aside_unnamed"] == 3
        subjects, page = [], {"next": ""}
        while page["next"] is not None:
            page = await ask(
                "work", contract="declaration", limit=2, **({"cursor": page["next"]} if page["next"] else {})
            )
            subjects += [row["subject"] for row in page["work"] if row.get("set_aside_in")]
    assert subjects == ucrs


def test_the_files_of_a_statement_that_cannot_be_searched_stay_named(border, monkeypatch):
    """A gateway deletes the others."""
    plant(monkeypatch, *PLACES["search"])
    monkeypatch.setattr(log_index, "attachment_references", lambda *_: [c.PHOTO])
    play(border, lot.TO_THE_FAR_GATE[0])
    assert [each.key for each in border.index.find(BATCH, c.PHOTO.hex(), limit=1)[0]] == [MOVEMENT]


@pytest.mark.parametrize("error", [UnknownDurableState, StoreUnavailable, MemoryError])
@pytest.mark.parametrize("part", PLACES)
def test_an_error_of_the_machine_is_never_contained(border, part, error, monkeypatch):
    def fail(*_):
        raise error

    monkeypatch.setattr(*PLACES[part][:2], fail)
    with expected(error), pytest.raises(error):
        play(border, lot.TO_THE_FAR_GATE[0])


def test_a_stored_row_that_cannot_be_read_is_damage(border):
    border.store.write({list_encoding.SHARES_OF + DECLARATION.encode(): b"\x82"})
    with pytest.raises(UnknownDurableState):
        play(border, lot.declare_import("30000"))


@pytest.mark.parametrize("change", [{"took_ms": -1}, {"took_ms": 2**63}, {"post": "KZ/\x00"}, {"interval": "lunch"}])
def test_an_interval_that_could_not_be_read_back_is_not_stored(change):
    fields = {"post": "CNBKT", "side": "departure", "interval": "border", "ended_ms": 5, "took_ms": 1}
    assert dwell_index._interval_writes(Measurement(**fields), 1, b"", "")
    with pytest.raises(Misuse):
        dwell_index._interval_writes(Measurement(**fields | change), 1, b"", "")


def test_a_change_to_a_record_that_has_just_healed_survives_a_restart(border):
    def amend(amount):
        figures = {"number": lot.IMPORT, "figures": lot.figures(amount)}
        border.must("declaration.amend_import", CN_SYSTEM, lot.UCR, figures)

    with expected(Misuse):
        play(border, lot.declare_import(lot.SERIAL_NUMBER))
    border.lists = StateLists(border.store, border.chain, border.records)
    amend("30000")
    while border.lists._list_work():
        pass
    amend("25000")
    restart(border)
    kept = derived(border)
    border.store.write(dict.fromkeys(kept))
    restart(border)
    assert kept == derived(border)


def test_an_error_in_a_truck_s_totals_does_not_take_its_declaration_from_the_post(border, monkeypatch):
    play(border, *lot.TO_THE_FAR_GATE)
    plant(monkeypatch, state_lists.totals, "scale_totals", is_the_movement)
    play(border, lot.ACCEPT)
    at_post, _ = border.lists.page("at_post", [["KZ/BAKHTY"], [], [], [], []], limit=10)
    assert [each.key for each in at_post] == [DECLARATION]
    assert border.lists.set_aside.parts == {MOVEMENT: ("totals",)}


def test_a_truck_whose_onward_load_cannot_be_stored_is_set_aside(border, monkeypatch):
    monkeypatch.setattr(state_lists.totals, "onward_loads", lambda _: {lot.UCR: OnwardLoads(1, 2**62)})
    with expected(Misuse):
        play(border, *lot.TO_THE_FAR_GATE)
    assert border.lists.set_aside.parts == {MOVEMENT: ("totals",)}


@pytest.mark.parametrize("function", ["mentions", "decode_movement"])
def test_the_look_up_of_a_rebuild_names_a_trip_that_fails_and_keeps_it_among_the_open_ones(monkeypatch, function):
    border = IndexedPost(NEWEST_ESCORT)
    odd = border.trip(border.declare(), None, vehicle="KZ/111AAA02")
    other = border.trip(border.declare(), None, vehicle="KZ/222BBB02")
    for mrn in (odd, other):
        border.on(mrn, "planned")
    plant(monkeypatch, recent, function, lambda *arguments: odd in repr(arguments))
    index = recent.RecentMovements(border.chain)
    with expected(PlantedError):
        assert [each.key for each in index.find("vehicle", "KZ/222BBB02")] == [f"escort/{other}"]
        assert [each.key for each in index.find("mrn", "")] == [f"escort/{odd}", f"escort/{other}"]
    assert index.set_aside.parts == {f"escort/{odd}": ("search",)}


async def test_lanes_stop_a_truck_that_neither_the_validator_nor_the_gateway_can_decode(monkeypatch):
    border = IndexedPost(NEWEST_ESCORT)
    mrn = border.trip(border.declare(), "started")
    stored = border.state.get(f"escort/{mrn}")
    plant(monkeypatch, state_lists, "cached_record", lambda raw: raw == stored)
    plant(monkeypatch, lanes, "decode_movement", lambda raw: raw == stored)
    with expected(PlantedError):
        play(border)
        async with gateway_of(border) as ask:
            (truck,) = (await ask("lanes/trucks", who=GATE))["trucks"]
    assert truck["mrn"] == mrn
    assert truck["stopped"]
