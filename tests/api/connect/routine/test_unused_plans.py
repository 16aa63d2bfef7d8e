"""The clerk with unused plans, impossible plates and planned tares, and what it leaves in the officers' queue."""

from dataclasses import replace

import pytest

from comity._api.connect.routine import sampling, unused_plans
from comity._contracts.corridors.in_force import pilot_corridor
from tests.support.connectors.clerk import PLATE, SEEDS, WHEAT, post_with_clerk
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import attest
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, DAY, FAR, KZ, STEPPE, grams


@pytest.fixture(params=["running", "restarted"])
def p(request, tmp_path, monkeypatch):
    with post_with_clerk(tmp_path, monkeypatch, restarts=request.param == "restarted") as post:
        yield post


def test_an_unused_plan_is_cancelled_and_the_next_trip_needs_nobody(p):
    unused = p.request()
    for days, state in ((6, "planned"), (1, "refused")):
        p.wait(days * DAY)
        assert (p.connect(), p.movement(unused).state) == ({}, state)
    assert p.depart(p.request(WHEAT)) == "started"


def test_the_reason_for_unused_plans_does_not_free_a_loaded_truck(p):
    mrn = p.trip(p.declare(), "sealed")
    p.do("end", KZ, mrn, unused_plans.CANCELLATION)
    assert sampling.is_kept_back(p.movement(mrn), p.now_ms)


@pytest.mark.parametrize("why", ["off", "weighed in", "noted", "wanted later", "not routine"])
def test_other_plans_are_not_cancelled(p, why):
    p.routine = replace(p.routine, cancels_unused_plans=why != "off")
    wanted_ms = p.now_ms + 5 * DAY * 1000 if why == "wanted later" else None
    mrn = p.trip(p.declare(), "planned") if why == "not routine" else p.request(wanted_ms=wanted_ms)
    if why == "weighed in":
        p.weigh_in(mrn)
    if why == "noted":
        p.do("note", KZ, mrn, {"kind": "laboratory", "pending": True})
    p.wait(8 * DAY)
    p.connect()
    assert p.movement(mrn).state == "planned"


def test_a_selected_truck_stays_selected_and_no_other_takes_its_place(p, monkeypatch):
    unused = p.request(ucr=(ucr := p.declare(90)))
    monkeypatch.setattr(sampling, "is_selected", lambda _, __, subject: subject == unused)
    p.wait(8 * DAY)
    p.connect()
    assert p.depart(p.request(ucr=ucr, vehicle="KZ/778ABC18")) == "started"
    assert f"in place of {unused}" in p.depart(p.request())


@pytest.mark.parametrize(("hs", "days", "is_weighed_in"), [(WHEAT, 0, False), (SEEDS, 20, False), (WHEAT, 20, True)])
def test_other_goods_do_not_leave_on_a_plan_that_lay_unused(p, hs, days, is_weighed_in):
    p.routine = replace(p.routine, cancels_unused_plans=False)
    unused = p.request()
    if is_weighed_in:
        p.weigh_in(unused)
    p.wait(days * DAY)
    p.request(hs)
    assert unused in p.connect()[p.reference]
    p.wait(8 * DAY)  # the second request expires
    assert "lay unused" in p.depart(unused)


@pytest.mark.parametrize(("hs", "is_weighed_in"), [(SEEDS, False), (WHEAT, True)])
def test_a_shuttle_that_requests_its_next_trip_early_needs_nobody(p, hs, is_weighed_in):
    first = p.request()
    if is_weighed_in:
        p.weigh_in(first)
    p.request(hs)
    assert p.connect() == {}
    assert p.depart(first) == "started"
    assert p.connect() == {}
    p.cross(first, 35)
    assert p.connect() == {}
    assert p.last_statement.payload["request"] == p.reference


@pytest.mark.parametrize(("field", "plate"), [("vehicle", "KZ/新G12345"), ("trailer", "CN/新G1234")])
def test_an_impossible_plate_is_planned_only_once_it_is_attested(p, field, plate):
    p.request(**{field: plate})
    assert plate in p.connect()[p.reference]
    attest(p, plate, 8_000)
    assert (p.connect(), p.last_statement.kind) == ({}, "escort.plan")


@pytest.mark.parametrize(("containers", "tare"), [([], 24), ([c.BOX], 27.9)])
def test_an_attested_heavy_vehicle_needs_nobody(p, containers, tare):
    attest(p, PLATE, 24_000)
    assert p.depart(p.request(ucr=p.declare(90, containers)), tare) == "started"


def test_a_tare_in_the_plan_is_no_weigh_in(p):
    attest(p, PLATE, 24_000)
    empty = p.request(empty=True, declarations=[])
    assert (p.connect(), p.movement(empty).state) == ({}, "planned")
    p.do("end", KZ, empty, {"result": "cancelled", "reason_code": "trader_request"})
    assert "not weighed in" in p.load(p.request(), 24)


def test_an_unloading_reaches_officers_when_it_is_late_and_does_not_repeat_an_answered_weighing(p):
    p.system = CN_SYSTEM
    mrn = p.trip(p.declare(), "arrived")
    assert p.connect() == {}
    p.wait(4 * 3600)
    assert mrn in p.connect()
    p.do("read", FAR, mrn, p.weighed(mrn, 45, tare_g=grams(15.3)))
    p.answer(CN, mrn, "vehicle")
    assert (p.connect(), p.movement(mrn).state) == ({}, "discharged")


def test_the_gateway_is_told_why_a_request_waits_until_it_is_planned(p):
    def reported():
        p.connect()
        unplanned = p._session.ledger.client._report_routine.call_args.kwargs["unplanned"]
        return {key: reason["cause"] for key, reason in unplanned.items()}

    terms = {"departure": "kz-kgd", "vehicle": PLATE, "manned": True, "declarations": [p.declare()]}
    p.do("trip.request", STEPPE, "T-1", terms)
    assert reported() == {"trip/T-1": "no_routes"}
    p.govern("corridor", pilot_corridor().text())
    assert reported() == {}
