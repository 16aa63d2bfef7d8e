"""Two carriers and two elevators use one connector. Neither can block or read the other's trips."""

import pytest

from comity._api.connect.config import ROUTINE_STEPS, Routine, RoutineRule
from comity._api.connect.routine.plans import route_of
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.trip_references import request_id
from comity._contracts.queries.started_equipment import started_equipment
from tests.support.connectors.clerk import post_with_clerk
from tests.support.contracts.customs import attest
from tests.support.harnesses.memory_post import KZ, NEWEST_ESCORT, SILK, STEPPE, WHY

TRACTOR, TRAILER, OTHER_TRACTOR = "KZ/778ABC18", "KZ/12ABC18", "KZ/779ABC18"
CONTAINER = "CSQU3054383"
SEVEN, NINE, MILL = "KZ/ELEVATOR-7@46700000,82700000", "KZ/ELEVATOR-9@46710000,82710000", "CN/MILL@46740000,82950000"
NOT_ITS_OWN = "is not known as this carrier's"


@pytest.fixture
def p(tmp_path, monkeypatch):
    with post_with_clerk(tmp_path, monkeypatch, escort=NEWEST_ESCORT) as post:
        post.knows_fleet = False
        post.govern("corridor", pilot_corridor().text())
        yield post


def ask(p, carrier, vehicle=TRACTOR, **terms):
    """Return the request's record, and why it is left to officers."""
    subject = request_id(carrier, f"ORDER-{p.height}")
    load = {} if "declarations" in terms else {"empty": True}
    p.do("trip.request", carrier, subject, {"departure": "kz-kgd", "vehicle": vehicle, "manned": True} | load | terms)
    reason = p.connect().get(subject, "")
    return Trip.decode(p.state.get(Trip.key(subject))), reason


def plan_by_hand(p, carrier, vehicle, **fields):
    route = route_of({}, pilot_corridor(), "KZ")
    empty = route | {"empty": True, "partner": "cn-gacc", "limit_to_destination_s": None}
    mrn, plan = p.plan([], vehicle=vehicle, carrier=carrier, receiver=carrier, **empty, **fields)
    p.do("plan", KZ, mrn, plan)
    return mrn


def drive(p, carrier, vehicle=TRACTOR, **fields):
    """An officer plans and starts an empty trip."""
    mrn = plan_by_hand(p, carrier, vehicle, **fields)
    p.weigh_in(mrn)
    p.do("start", KZ, mrn, {})
    p.connect()
    return mrn


def end(p, mrn):
    p.do("end", KZ, mrn, {"result": "returned", "reason_code": "vehicle_fault"})


def test_a_strangers_request_gets_no_plan_and_does_not_block_the_owner(p):
    attest(p, TRACTOR, 8_000, carrier=STEPPE)

    stranger, reason = ask(p, SILK)
    owner, _ = ask(p, STEPPE)

    assert (stranger.state, owner.state) == ("requested", "planned")
    assert NOT_ITS_OWN in reason


def test_a_stranger_gets_the_same_answer_whatever_the_truck_is_doing(p):
    def answer():
        request, _ = ask(p, SILK)
        reported = p.client._report_routine.call_args.kwargs["unplanned"][Trip.key(request.subject)]
        return reported["cause"], reported["subject"]

    unknown = answer()
    attest(p, TRACTOR, 15_000, carrier=STEPPE)
    idle = answer()
    mrn = ask(p, STEPPE)[0].mrn
    planned = answer()
    p.weigh_in(mrn)
    p.connect()

    assert p.movement(mrn).state == "started"
    assert unknown == idle == planned == answer() == ("operator", TRACTOR)


def test_a_strangers_request_does_not_send_an_idle_plan_to_an_officer(p):
    attest(p, TRACTOR, 15_000, carrier=STEPPE)
    mrn = ask(p, STEPPE, declarations=[p.declare(90)])[0].mrn
    p.wait(2 * 86_400)
    ask(p, SILK)

    assert p.depart(mrn) == "started"


def test_a_truck_is_planned_for_the_carrier_of_its_last_started_trip(p):
    assert NOT_ITS_OWN in ask(p, STEPPE)[1]
    end(p, drive(p, SILK))

    assert NOT_ITS_OWN in ask(p, STEPPE)[1]
    assert ask(p, SILK)[0].state == "planned"


def test_a_plan_that_never_started_or_whose_start_was_undone_gives_no_truck(p):
    plan_by_hand(p, SILK, OTHER_TRACTOR)
    mrn = drive(p, SILK)
    started = p.movement(mrn).since_statement
    p.do("undo", KZ, mrn, {"statement": started, **WHY})

    assert NOT_ITS_OWN in ask(p, SILK, OTHER_TRACTOR)[1]
    assert NOT_ITS_OWN in ask(p, SILK)[1]


def test_a_new_attestation_takes_a_sold_truck_from_its_former_carrier(p):
    end(p, drive(p, SILK))
    p.wait(60)
    attest(p, TRACTOR, 8_000, carrier=STEPPE)

    assert NOT_ITS_OWN in ask(p, SILK)[1]
    assert ask(p, STEPPE)[0].state == "planned"


def test_a_lent_truck_is_still_its_owners(p):
    attest(p, TRACTOR, 15_000, carrier=STEPPE)
    p.wait(60)
    end(p, drive(p, SILK))

    assert ask(p, STEPPE)[0].state == "planned"


@pytest.mark.parametrize(("field", "value"), [("trailer", TRAILER), ("containers", [CONTAINER])])
def test_a_rivals_trailer_or_container_is_not_planned(p, field, value):
    attest(p, TRACTOR, 8_000, carrier=STEPPE)
    attest(p, TRAILER, 6_000, carrier=SILK)

    request, reason = ask(p, STEPPE, **{field: value})

    assert request.state == "requested"
    assert NOT_ITS_OWN in reason


def test_a_rivals_truck_computer_is_not_planned(p):
    end(p, drive(p, SILK, OTHER_TRACTOR, truck="kz/truck/t-001"))
    attest(p, TRACTOR, 8_000, carrier=STEPPE)

    assert f"kz/truck/t-001 {NOT_ITS_OWN}" in ask(p, STEPPE, truck="kz/truck/t-001")[1]


def test_a_new_computer_is_planned_only_for_the_carrier_that_lists_it(p):
    p.routine = Routine(dict.fromkeys(ROUTINE_STEPS, RoutineRule(trucks={STEPPE: ("kz/truck/t-00*",)})))
    attest(p, TRACTOR, 15_000, carrier=STEPPE)
    attest(p, OTHER_TRACTOR, 15_000, carrier=SILK)

    assert f"kz/truck/t-001 {NOT_ITS_OWN}" in ask(p, SILK, OTHER_TRACTOR, truck="kz/truck/t-001", manned=None)[1]
    assert ask(p, STEPPE, truck="kz/truck/t-001", manned=None)[0].state == "planned"


def test_an_officer_plans_only_the_first_trip_of_a_computer_that_is_not_listed(p):
    attest(p, TRACTOR, 15_000, carrier=STEPPE)
    request, reason = ask(p, STEPPE, truck="kz/truck/t-001")
    assert f"kz/truck/t-001 {NOT_ITS_OWN}" in reason

    end(p, drive(p, STEPPE, OTHER_TRACTOR, truck="kz/truck/t-001"))
    p.connect()

    assert Trip.decode(p.state.get(Trip.key(request.subject))).state == "planned"


@pytest.mark.parametrize(("owner", "state"), [(None, "planned"), (STEPPE, "planned"), (SILK, "requested")])
def test_a_declared_container_is_planned_unless_it_is_attested_for_a_rival(p, owner, state):
    attest(p, TRACTOR, 8_000, carrier=STEPPE)
    if owner:
        attest(p, CONTAINER, 2_200, type="22G1", carrier=owner)

    request, _ = ask(p, STEPPE, declarations=[p.declare(30, [CONTAINER])], containers=[CONTAINER])

    assert request.state == state


@pytest.mark.parametrize("is_attested", [True, False])
def test_a_mistyped_plate_is_its_owners_again_once_it_is_corrected(p, is_attested):
    attest(p, TRACTOR, 15_000, carrier=STEPPE) if is_attested else end(p, drive(p, STEPPE))
    p.wait(60)
    p.do("amend", KZ, drive(p, SILK), {"vehicle": OTHER_TRACTOR, "reason_code": "data_error"})
    p.connect()

    assert NOT_ITS_OWN in ask(p, SILK)[1]
    assert ask(p, STEPPE)[0].state == "planned"


def test_a_tractor_that_broke_down_stays_its_carriers_and_the_relief_does_not_become_it(p):
    mrn = drive(p, SILK)
    p.wait(60)
    p.do("amend", KZ, mrn, {"vehicle": "KZ/770ABC18", "reason_code": "vehicle_fault"})
    p.do("amend", KZ, mrn, {"vehicle": OTHER_TRACTOR, "reason_code": "data_error"})

    assert started_equipment(p.movement(mrn)).own == {TRACTOR}


def test_the_trips_that_an_earlier_release_has_read_count(p):
    mrn = drive(p, SILK)
    end(p, mrn)
    p.store.run("DELETE FROM meta WHERE name LIKE 'last_start/%' OR name = 'has_trip_index'")
    p.store.run("INSERT INTO state VALUES (?, ?)", f"escort/{mrn}", p.state.get(f"escort/{mrn}"))
    p.follows_starts = False
    p.restart()

    assert ask(p, SILK)[0].state == "planned"


@pytest.mark.parametrize(
    ("listed", "chosen", "result"),
    [
        ((SEVEN, MILL), None, [SEVEN, MILL]),
        ((SEVEN, NINE, MILL), ["KZ/ELEVATOR-9"], [NINE, MILL]),
        ((SEVEN, NINE), ["KZ/ELEVATOR-9", "KZ/ELEVATOR-7"], [NINE, SEVEN]),
        ((SEVEN, NINE, MILL), None, "which yard in KZ"),
        ((SEVEN, NINE, MILL), ["CN/MILL"], "which yard in KZ"),
        ((SEVEN,), ["KZ/ELEVATOR-9"], "have not listed the yard KZ/ELEVATOR-9"),
    ],
)
def test_a_plan_names_only_the_yards_of_its_trip(p, listed, chosen, result):
    rule = RoutineRule(needs_named_carrier=False, yards={STEPPE: listed, SILK: (NINE,)})
    p.routine = Routine(dict.fromkeys(ROUTINE_STEPS, rule))
    attest(p, TRACTOR, 8_000, carrier=STEPPE)

    request, reason = ask(p, STEPPE, declarations=[p.declare(90)], yards=chosen)

    if isinstance(result, str):
        assert (request.state, result in reason) == ("requested", True)
    else:
        assert [each for each in p.movement(request.mrn).plan.route if each in (SEVEN, NINE, MILL)] == result


def test_an_empty_trip_needs_no_yard_abroad(p):
    rule = RoutineRule(yards={STEPPE: (SEVEN, MILL, "CN/MILL-2@46750000,82960000")})
    p.routine = Routine(dict.fromkeys(ROUTINE_STEPS, rule))
    attest(p, TRACTOR, 8_000, carrier=STEPPE)

    route = p.movement(ask(p, STEPPE)[0].mrn).plan.route

    assert SEVEN in route
    assert MILL not in route
