"""Cases just outside the rules on plans, equipment and their amendment."""

import pytest

from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.plain_record import load_plain
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts.escort.rules.edge_cases_support import BOXES, kinds
from tests.support.contracts.freight import AGV, EMPTY
from tests.support.harnesses.memory_post import (
    AGRO,
    DAY,
    GATE,
    KZ,
    STEPPE,
    T1,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
    grams,
)

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


def test_a_party_or_a_request_that_does_not_exist_is_refused(p):
    u = p.declare(60)
    assert "carrier" in p.say("amend", KZ, p.trip(u, "started"), {"carrier": "kz/carrier/nobody", **WHY})
    m, plan = p.plan(u, request="R-1")
    assert p.say("plan", KZ, m, plan) == "trip_not_requested"
    p.do("trip.request", STEPPE, "R-1", {"departure": "kz-kgd", "vehicle": "KZ/111AAA02", "empty": True})
    assert p.say("plan", KZ, m, plan) == "trip_not_requested"


def test_an_amendment_that_keeps_the_vehicle_keeps_its_computer(p):
    m = p.trip(p.declare(), "started", **AGV)
    p.do("amend", KZ, m, {"limit_s": DAY, **WHY})
    assert p.movement(m).truck == T1


def test_a_seal_that_is_named_with_another_class_is_restated(p):
    m = p.trip(p.declare(), "started", seals=[bolt("S1")])
    p.do("amend", KZ, m, {"seals": [{"id": "S1", "class": "S"}], **WHY})
    assert [each.seal_class for each in p.movement(m).seals] == ["S"]


def test_a_declarant_cannot_be_made_the_carrier(p):
    assert "carrier" in p.say("amend", KZ, p.trip(p.declare(), "started"), {"carrier": AGRO, **WHY})


@pytest.mark.parametrize(("mass_g", "found"), [(47 * T, []), (None, ["tare"])])
def test_another_trailer_explains_another_tare_only_with_a_weighing(p, escort, mass_g, found):
    m = p.trip(p.declare(), "started", trailer="fleet/TR-1")
    p.do("amend", KZ, m, {"trailer": "fleet/TR-2", "tare_g": 17 * T, "mass_g": mass_g, **WHY})
    assert kinds(p, m) == (found if escort < 8 else ["tare"])  # version 8 wants a second source for every amended tare


def test_a_second_loading_keeps_the_types_of_full_containers(p):
    m = p.trip(p.declare(20), "loaded", mass=24, tare=0, containers=[box(1)], load={"container_types": ["22G1"]})
    first_g = p.view(m)["goods_g"]
    p.do("load", GATE, m, {"containers": [box(1)], "mass_g": 24 * T})
    assert p.view(m)["goods_g"] == first_g > 20 * T


def test_a_weighing_of_full_containers_does_not_tell_what_they_weigh_empty(p):
    assert p.movement(p.trip(p.declare(), "loaded", containers=BOXES)).extension.containers_g == 0


def empty_truck(p, containers, tonnes):
    m, plan = p.plan([], containers, tare_g=15 * T, **EMPTY)
    p.do("plan", KZ, m, plan)
    p.do("load", GATE, m, {"containers": containers, "mass_g": grams(tonnes)})
    p.do("start", KZ, m)
    return m


def test_an_empty_truck_without_containers_weighs_its_tare(p):
    assert p.movement(empty_truck(p, [], 15)).timeline.readings[-1].goods_g == 0


def test_empty_containers_that_were_exchanged_are_weighed_anew(p):
    m = empty_truck(p, [box(1)], 18.5)
    p.do("amend", KZ, m, {"containers": [box(2)], **WHY})
    p.do("read", GATE, m, {"mass_g": grams(17.2)})
    assert p.open(m) == []


def test_a_request_changes_only_when_its_plan_is_cancelled_and_then_says_why(p):
    def request():
        return load_plain(Trip, WorkingSet(p.state), "R-1")

    u = p.declare()
    p.do("trip.request", STEPPE, "R-1", {"departure": "kz-kgd", "vehicle": "KZ/111AAA02", "declarations": [u]})
    m = p.trip(u, "planned", request="R-1")
    planned = request()
    p.on(m, "started")
    assert request() == planned
    p.do("undo", KZ, m, {"statement": p.last_statement.id, **WHY})
    p.do("refuse_start", KZ, m, {"reason": "no driver", **WHY})
    assert (request().reason_code, request().reason) == ("checked", "no driver")
