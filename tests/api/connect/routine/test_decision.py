"""Which steps are routine, with careless and dishonest carriers. Masses are in tonnes, and a truck weighs 15."""

import pytest

from comity._api.connect.config import ROUTINE_STEPS, Routine, RoutineRule
from comity._api.connect.errors import NotRoutineError
from comity._api.connect.routine.decision import RoutineJudge
from comity._api.connect.routine.sampling import is_kept_back, is_selected, is_selected_and_unstarted
from comity._contracts.catalogue import read_record
from comity._contracts.corridors.in_force import pilot_corridor
from tests.support.connectors.clerk import fleet_of
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import attest, second_answers
from tests.support.harnesses.lane_on_contracts import LanePost
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_SYSTEM,
    FAR,
    KZ,
    KZ_SYSTEM,
    SILK,
    STEPPE,
    WHY,
    grams,
)


@pytest.fixture
def p():
    return LanePost()


def routine(steps=ROUTINE_STEPS, secret=b"s", **limits):
    """Most tests here are about other rules, so their vehicles need not be attested."""
    return Routine(dict.fromkeys(steps, RoutineRule(**{"needs_attested_tare": False} | limits)), secret)


def taken(p, key, who=KZ_SYSTEM, rules=None, others=(), unstarted=()):
    """Take the routine step. Return its kind, or why it is left to officers, or None if none is due."""
    rules = rules or routine()
    selected = [each for each in map(p.movement, others) if is_selected_and_unstarted(rules, each, p.now_ms)]
    kept = [each for each in map(p.movement, others) if is_kept_back(each, p.now_ms)]
    authority, countries = who.split("/")[0], {"kz-kgd": "KZ", "cn-gacc": "CN"}
    judge = RoutineJudge(
        rules, authority, countries, p.state, p.now_ms, selected, kept, unstarted, last_start=fleet_of(STEPPE)
    )
    try:
        intent = judge.next_step(key, read_record(key.split("/")[0], p.state.get(key))[1])
        if intent is None:
            return None
        judge.check_result(
            c.fake_statement(intent.kind, who, intent.subject, intent.payload, p.now_ms // 1000), p.height
        )
    except NotRoutineError as error:
        return str(error)
    p.do(intent.kind, who, intent.subject, intent.payload)
    return intent.kind


def requested(p, carrier=STEPPE, recognised=True, **terms):
    p.govern("corridor", pilot_corridor().text())
    ucr = p.declare(recognised=recognised)
    if carrier:
        p.do("declaration.name_carrier", AGRO, ucr, {"carrier": carrier, "reason": "It has the contract."})
    usual = {"departure": "kz-kgd", "vehicle": "KZ/778ABC18", "manned": True, "declarations": [ucr]}
    p.do("trip.request", STEPPE, ucr, usual | terms)
    return f"trip/{ucr}"


@pytest.mark.parametrize(
    ("terms", "limits", "result"),
    [
        ({}, {"carriers": (STEPPE,), "posts": ("CNBKT",), "goods": ("84",)}, "escort.plan"),
        ({"empty": True, "declarations": []}, {}, "escort.plan"),
        ({"manned": None}, {}, "does not say whether the truck has a driver"),
        ({"manned": False}, {}, "escort.plan"),
        ({}, {"carriers": (SILK,)}, "`carriers`"),
        ({}, {"posts": ("KZDOS",)}, "`posts`"),
        ({}, {"goods": ("10",)}, "`goods`"),
        ({"carrier": SILK}, {"needs_named_carrier": False}, "does not name"),
        ({"carrier": None}, {}, "Its declarant can name the carrier"),
        # A stranger learns neither the state of a declaration nor its goods.
        ({"carrier": SILK, "recognised": False}, {"goods": ("10",)}, "does not name"),
        ({"declarations": ["NONE-1"]}, {}, "does not name"),
        ({"carrier": None}, {"needs_named_carrier": False}, "escort.plan"),
        ({"receiver": SILK}, {}, "liable"),
        ({"receiver": SILK}, {"receivers": (SILK,)}, "escort.plan"),
        ({"recognised": False}, {}, "recognised"),
        ({"declarations": ["NONE-1"]}, {}, "no declaration"),
        ({"exit_post": "KZDOS"}, {}, "0 routes"),
        ({"empty": True}, {}, "would reject"),
    ],
)
def test_a_request_is_planned_only_within_the_limits(p, terms, limits, result):
    assert result in taken(p, requested(p, **terms), rules=routine(**limits))


def test_a_step_is_taken_once_by_its_own_side_and_only_if_it_is_turned_on(p):
    key = requested(p)
    attempts = taken(p, key, CN_SYSTEM), taken(p, key, rules=routine(["start"])), taken(p, key), taken(p, key)
    assert attempts == (None, None, "escort.plan", None)


@pytest.mark.parametrize(
    ("event", "who", "payload"),
    [
        ("read", KZ, {"found": ["The tarpaulin is torn."]}),
        ("note", KZ, {"kind": "laboratory", "pending": True}),
        ("declaration.suspend_recognition", CN, c.decision()),
        ("declaration.request_invalidation", AGRO, {"reason": "The sale was cancelled."}),
    ],
)
def test_a_truck_with_anything_open_is_not_started(p, event, who, payload):
    mrn = p.trip(ucr := p.declare(), "sealed")
    p.do(event, who, ucr if "." in event else mrn, payload)
    assert taken(p, f"escort/{mrn}")
    assert p.movement(mrn).state == "sealed"


def test_a_start_that_an_officer_has_undone_is_not_taken_again(p):
    mrn = p.trip(p.declare(), "sealed")
    assert taken(p, f"escort/{mrn}") == "escort.start"
    p.do("undo", KZ, mrn, {"statement": p.last_statement.id, **WHY})
    assert "undone" in taken(p, f"escort/{mrn}")


@pytest.mark.parametrize(
    ("who", "tonnes", "reading", "is_routine"),
    [
        (FAR, 45, {"tare_g": grams(15)}, True),
        (CN, 45, {"tare_g": grams(15)}, False),
        (FAR, 45, {}, False),
        (FAR, 45, {"tare_g": grams(15), "seals": None}, False),
        (FAR, 45, {"tare_g": grams(15.4)}, False),
        (FAR, 43, {"tare_g": grams(15)}, False),
    ],
)
def test_unloading_and_clearance_need_a_terminals_seals_and_net_mass(p, who, tonnes, reading, is_routine):
    mrn = p.trip(ucr := p.declare(), "arrived")
    assert "no terminal" in taken(p, f"escort/{mrn}", CN_SYSTEM)  # the entry gate's readings do not count
    p.do("read", who, mrn, p.weighed(mrn, tonnes) | reading)
    taken(p, f"escort/{mrn}", CN_SYSTEM)
    taken(p, f"declaration/{ucr}")
    assert (p.movement(mrn).state == "discharged", p.declaration(ucr).status == "cleared") == (is_routine, is_routine)


def test_the_exit_is_not_confirmed_while_goods_are_to_come_or_after_a_loss(p):
    p.trip(ucr := p.declare(60), "discharged")
    assert "to come" in taken(p, f"declaration/{ucr}")
    p.deliver(mrn := p.trip(ucr, "handed_over"), 43)
    p.answer(CN, mrn)
    assert taken(p, f"escort/{mrn}", CN_SYSTEM) is None
    p.do("discharge", CN, mrn, WHY)
    assert taken(p, f"declaration/{ucr}") not in (None, "declaration.clear")


def test_the_share_is_as_chosen_and_depends_on_the_secret():
    one, other = (
        {n for n in range(4000) if is_selected(routine(secret=each, officer_percent=5), "start", str(n))}
        for each in (b"a", b"b")
    )
    assert 160 < len(one) < 240
    assert len(one & other) < 25


def test_abandoning_a_selected_truck_gives_no_second_draw(p):
    ucr, other_ucr, plate = p.declare(300), p.declare(), "KZ/778ABC18"
    first, beside = p.trip(ucr, "sealed", vehicle=plate), p.trip(ucr, "sealed")
    later = [c.make_mrn(n) for n in range(4, 9)]
    candidates = (routine(secret=b"%d" % n, officer_percent=20) for n in range(999))
    rules = next(
        each for each in candidates if [mrn for mrn in (first, *later) if is_selected(each, "start", mrn)] == [first]
    )
    assert taken(p, f"escort/{first}", rules=rules) == "it is in the officers' share"
    assert taken(p, f"escort/{beside}", rules=rules, others=[first]) == "escort.start"
    p.do("end", KZ, first, {"result": "cancelled", "reason_code": "trader_request"})
    for again in (p.trip(ucr, "sealed"), p.trip(other_ucr, "sealed", vehicle=plate)):
        assert f"in place of {first}" in taken(p, f"escort/{again}", rules=rules, others=[first])


@pytest.mark.parametrize("event", ["read", "undo", "refuse_start"])
def test_a_truck_that_was_kept_back_is_not_started_under_another_mrn(p, event):
    ucr, plate = p.declare(300), "KZ/778ABC18"
    first = p.trip(ucr, "started" if event == "undo" else "sealed", vehicle=plate)
    payloads = {"read": {"found": ["A false floor."]}, "undo": {"statement": p.last_statement.id, **WHY}}
    p.do(event, KZ, first, payloads.get(event, {"reason_code": "inspection"}))
    again, beside = p.trip(ucr, "sealed", vehicle=plate), p.trip(ucr, "sealed")
    assert f"kept back on {first}" in taken(p, f"escort/{again}", others=[first])
    assert taken(p, f"escort/{beside}", others=[first], unstarted=[p.movement(again)]) == "escort.start"


@pytest.mark.parametrize(("tare", "result"), [(22, "escort.start"), (23, "may include goods")])
def test_a_tare_that_may_hide_goods_is_left_to_an_officer(p, tare, result):
    mrn = p.trip(p.declare(), "sealed", mass=tare + 30, tare=tare)
    assert result in taken(p, f"escort/{mrn}")


def test_a_cancelled_trip_does_not_keep_its_truck_back(p):
    first = p.trip(ucr := p.declare(), "sealed", vehicle="KZ/778ABC18")
    p.do("end", KZ, first, {"result": "cancelled", "reason_code": "trader_request"})
    again = p.trip(ucr, "sealed", vehicle="KZ/778ABC18")
    assert taken(p, f"escort/{again}", others=[first]) == "escort.start"


def test_a_vehicle_gets_no_second_unstarted_plan(p):
    empty = {"empty": True, "declarations": []}
    assert taken(p, requested(p, **empty)) == "escort.plan"
    first = p.movement(p.last_statement.sub)
    for again in (requested(p, **empty), requested(p)):
        assert f"has the plan {first.plan.mrn}" in taken(p, again, unstarted=[first])
    assert taken(p, requested(p, vehicle="KZ/779ABC18", **empty), unstarted=[first]) == "escort.plan"


@pytest.mark.parametrize("kept", [{"vehicle": "KZ/778ABC18"}, {"trailer": "KZ/12KLM16"}, {"containers": [c.BOX]}])
def test_each_part_of_a_kept_back_truck_is_followed_until_an_officer_starts_it(p, kept):
    first = p.trip(p.declare(), "sealed", **kept)
    p.do("read", KZ, first, {"found": ["A false floor."]})
    p.do("end", KZ, first, {"result": "cancelled", "reason_code": "trader_request"})
    again = p.trip(p.declare(), "sealed", **kept)
    assert "kept back" in taken(p, f"escort/{again}", others=[first])
    p.do("start", KZ, again)
    p.cross(again, 45)
    assert taken(p, f"escort/{p.trip(p.declare(), 'sealed', **kept)}", others=[first]) == "escort.start"


@pytest.mark.parametrize("ending", ["an officer starts it", "seven days pass"])
def test_a_cancelled_plan_is_followed_to_the_next_truck_of_its_declaration_only(p, ending):
    ucr = p.declare(300)
    first, earlier = p.trip(ucr, "sealed"), p.trip(ucr, "sealed")
    p.do("end", KZ, first, {"result": "cancelled", "reason_code": "inspection"})
    following, later = p.trip(ucr, "sealed"), p.trip(ucr, "sealed")
    waiting = [*map(p.movement, (earlier, following, later))]
    results = [taken(p, f"escort/{each.plan.mrn}", others=[first], unstarted=waiting) for each in waiting]
    assert [each == "escort.start" for each in results] == [True, False, True]
    if ending == "seven days pass":
        p.wait(7 * 86_400)
    else:
        p.do("start", KZ, following)
    assert taken(p, f"escort/{p.trip(ucr, 'sealed')}", others=[first]) == "escort.start"


def test_an_unattested_vehicle_is_compared_with_its_lightest_trip_and_not_its_last(p):
    for tare, result in (
        (15, "escort.start"),
        (16.9, "escort.start"),
        (17, "2,000 kg above its lightest"),
        (9.5, "5,500 kg below"),
    ):
        mrn = p.trip(p.declare(), "sealed", mass=tare + 30, tare=tare, vehicle="KZ/778ABC18")
        assert result in taken(p, f"escort/{mrn}")
        if result == "escort.start":
            p.cross(mrn, tare + 30)


def test_by_default_only_attested_vehicles_are_started_however_heavy(p):
    attest(p, "KZ/778ABC18", 24_000)
    rules, heavy = Routine({"start": RoutineRule()}), p.trip(p.declare(), "sealed", 54, 24, vehicle="KZ/778ABC18")
    assert taken(p, f"escort/{heavy}", rules=rules) == "escort.start"
    assert "not attested" in taken(p, f"escort/{p.trip(p.declare(), 'sealed')}", rules=rules)


def test_by_default_an_attested_tractor_with_an_unregistered_trailer_needs_an_officer(p):
    attest(p, "KZ/778ABC18", 8_000)
    mrn = p.trip(p.declare(), "sealed", 51.9, 21.9, vehicle="KZ/778ABC18", trailer="KZ/52CTA18")

    assert "not attested" in taken(p, f"escort/{mrn}", rules=Routine({"start": RoutineRule()}))


def test_an_unusually_heavy_container_needs_an_officer_the_first_time(p):
    reefer = {"containers": [c.BOX], "container_tares": [{"container": c.BOX, "type": "45R1", "tare_g": grams(4.8)}]}
    first = p.trip(p.declare(), "sealed", **reefer)
    assert "unusual" in taken(p, f"escort/{first}")
    p.do("start", KZ, first)
    p.cross(first, 45)
    assert taken(p, f"escort/{p.trip(p.declare(), 'sealed', **reefer)}") == "escort.start"


def test_the_clearance_waits_for_a_second_source_and_the_unloading_does_not(p):
    mrn = p.trip(ucr := p.declare(), "arrived")
    p.do("read", FAR, mrn, p.weighed(mrn, 35))
    p.answer(CN, mrn, "misread")
    p.do("read", FAR, mrn, p.weighed(mrn, 45, tare_g=grams(15)))
    assert (taken(p, f"escort/{mrn}", CN_SYSTEM), taken(p, f"declaration/{ucr}")) == ("escort.unload", None)
    assert second_answers(p, mrn) == 1
    assert taken(p, f"declaration/{ucr}") == "declaration.clear"


def test_a_plan_names_the_yards_of_its_own_firms_at_each_end_of_the_route(p):
    elevator, depot = "KZ/ELEVATOR@46700000,82700000", "KZ/DEPOT@46690000,82710000"
    mill, rival = "CN/MILL@46740000,82950000", "KZ/RIVAL@46710000,82710000"
    yards = {AGRO: (mill, elevator), STEPPE: (depot, elevator, "UZTAS"), SILK: (rival,)}

    key = requested(p, yards=["KZ/ELEVATOR", "KZ/DEPOT"])

    assert taken(p, key, rules=routine(yards=yards)) == "escort.plan"

    plan = p.movement(p.last_statement.sub).plan
    assert plan.route[:3] == (elevator, depot, plan.exit_post)
    assert plan.route[-2:] == (plan.entry_post, mill)
