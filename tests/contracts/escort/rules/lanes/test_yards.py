"""A yard signs only for its own trips, replaces nothing of customs, and can still do all that an honest one must."""

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.queries.allowed_actions import allowed_actions
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import in_order, lane, with_customs_lanes
from tests.support.harnesses.memory_post import CN, GATE, HOUR, KZ, WHY, T, bolt

pytestmark = pytest.mark.first_version(11)

ELEVATOR = "KZ/ELEVATOR@46700000,82700000"
PLATE = "KZ/778ABC18"
NOT_DUE = "movement_transition_not_allowed"


@pytest.fixture
def p(p):
    return with_customs_lanes(p)


@pytest.fixture
def yard(p):
    return lane(p, "kz/yard", "weigh_in", "load", "seal")


def load(p, who, mrn, tonnes=45, tare=15, **more):
    return p.say("load", who, mrn, {"containers": [], "mass_g": tonnes * T, "tare_g": tare * T, **more})


def seal(p, who, mrn, name, **more):
    return p.say("seal", who, mrn, {"seals": [bolt(name)], "photo_sha256": c.PHOTO, **more})


def barrier(step):
    return {"passage": {"step": step, "ticket": 1}}


def cleared_steps(p, mrn):
    return [each.step for each in p.movement(mrn).timeline.supplement.additions.clearances]


def started_by(p, yard):
    mrn = p.trip(p.declare(), "planned", vehicle=PLATE)
    load(p, yard, mrn)
    seal(p, yard, mrn, "YARD000001", **barrier("seal"))
    p.do("start", KZ, mrn)
    return mrn


def test_a_yard_corrects_its_own_tare_load_and_seal(p, yard):
    mrn = p.trip(p.declare(), "planned", tare_g=14 * T)
    load(p, yard, mrn, 44, 16)
    seal(p, yard, mrn, "YARD000001")

    load(p, yard, mrn, 45, 15)
    seal(p, yard, mrn, "YARD000002")

    assert p.open(mrn) == []
    assert p.account(mrn) == [("loaded", None, 30)]
    assert list(p.movement(mrn).seals_in_force()) == ["YARD000002"]


def test_a_second_key_of_a_yard_weighs_again(p, yard):
    mrn = p.trip(p.declare(), "planned")
    load(p, yard, mrn, 44)

    load(p, lane(p, "kz/yard-2", "load"), mrn, 45)

    assert p.account(mrn) == [("loaded", None, 30)]


def test_a_yard_closes_its_own_poor_reading_and_no_other_yard_does(p, yard):
    mrn = p.trip(p.declare(), "planned", vehicle=PLATE)
    p.do("read", yard, mrn, {"vehicle": "KZ/778ABC13"})

    p.do("read", lane(p, "kz/neighbour", "load"), mrn, {"vehicle": PLATE})
    assert p.open(mrn) == ["vehicle"]

    p.do("read", yard, mrn, {"vehicle": PLATE})
    assert p.open(mrn) == []


def test_a_yard_cannot_hide_a_lanes_finding_behind_its_own(p, yard):
    mrn = p.trip(p.declare(), "planned", vehicle=PLATE)
    p.do("read", yard, mrn, {"vehicle": "KZ/778ABC13"})
    p.do("read", GATE, mrn, {"vehicle": "KZ/778ABC13"})

    p.do("read", yard, mrn, {"vehicle": PLATE})

    assert [each.by for each in p.movement(mrn).timeline.open_findings()] == [GATE]


def test_no_yard_outvotes_another(p):
    mrn = p.trip(p.declare(), "arrived")
    p.do("read", lane(p, "cn/buyer", "arrive", "weigh_out"), mrn, p.weighed(mrn, 40))

    p.do("read", lane(p, "cn/neighbour", "weigh_out"), mrn, p.weighed(mrn, 45))

    assert p.open(mrn) == ["mass"]


def test_a_yard_reports_a_broken_seal_after_the_truck_has_crossed(p, yard):
    mrn = started_by(p, yard)
    assert p.offer_and_accept(mrn)

    p.do("read", yard, mrn, {"seals": [{"id": "YARD000001", "state": "broken"}], "some_seals": True}, age_s=HOUR // 2)

    (finding,) = p.movement(mrn).timeline.open_findings()
    assert finding.kind == "seal_broken"
    assert finding.authority == "cn-gacc"


def test_a_yard_that_no_longer_has_the_truck_changes_no_fact(p, yard):
    mrn = started_by(p, yard)
    p.do("reach_border", GATE, mrn)
    measures = p.movement(mrn).timeline.measures

    p.do("read", yard, mrn, {"fix": {**c.FIX, "at_ms": p.now_ms}, "quantities": [{"unit": "XBG", "amount": "7"}]})

    assert p.movement(mrn).position is None
    assert p.movement(mrn).timeline.measures == measures
    assert load(p, yard, mrn) == NOT_DUE


def test_a_neighbour_has_no_say_once_the_truck_has_passed_the_barrier(p, yard):
    mrn = started_by(p, yard)

    assert p.say("read", lane(p, "kz/neighbour", "seal"), mrn, {"mass_g": 35 * T}) == NOT_DUE
    assert "an officer can sign in its place" in p.detail


def test_a_yard_opens_its_barrier_after_somebody_else_has_signed_its_step(p, yard):
    mrn = p.trip(p.declare(), "sealed")

    p.do("read", yard, mrn, p.weighed(mrn, 45, **barrier("seal")))

    assert cleared_steps(p, mrn) == ["seal"]


def test_an_officer_who_names_a_yards_lane_gives_it_a_part(p, yard):
    mrn = p.trip(p.declare(), "at_border")
    assert p.say("read", yard, mrn, {"found": ["radiation"]}) == NOT_DUE

    p.do("read", KZ, mrn, {"lane": yard})

    assert p.say("read", yard, mrn, {"found": ["radiation"]}) == "held"


@pytest.mark.parametrize(("wait_s", "result"), [(HOUR, "discharged"), (3 * HOUR, NOT_DUE)])
def test_a_scale_of_its_own_weighs_the_truck_out_soon_after_the_discharge(p, wait_s, result):
    scale = lane(p, "cn/scale", "weigh_out")
    mrn = p.trip(p.declare(), "discharged")
    p.wait(wait_s)

    assert p.say("read", scale, mrn, {"tare_g": 15 * T, **barrier("weigh_out")}) == result


def test_a_yard_with_a_place_of_its_own_needs_that_in_the_route(p):
    elevator = p.enrol("kz/elevator", "terminal", steps=["load"], post=ELEVATOR)
    mrn = p.trip(p.declare(), "planned")
    assert p.say("read", elevator, mrn, {"tare_g": 20 * T}) == "terminal_of_other_post"

    p.do("amend", KZ, mrn, {"route": [ELEVATOR, *c.plan()["route"]], **WHY})

    assert load(p, elevator, mrn) == "loaded"


def test_groupage_is_loaded_at_a_second_yard_that_the_route_names(p, yard):
    elevator = p.enrol("kz/elevator", "terminal", steps=["load"], post=ELEVATOR)
    mrn = p.trip(p.declare(), "planned", route=[ELEVATOR, *c.plan()["route"]])
    load(p, yard, mrn, 30, **barrier("load"))

    assert load(p, elevator, mrn, 45) == "loaded"
    assert p.movement(mrn).loaded_mass_g == 45 * T


def test_a_yard_cannot_undo_an_officers_weighing_and_seal(p, yard):
    mrn = p.trip(p.declare(), "planned")
    load(p, KZ, mrn)
    seal(p, KZ, mrn, "CUSTOMS001")

    load(p, yard, mrn, 50, 20)
    p.do("seal", yard, mrn, {"unsealed": "bulk", "photo_sha256": c.PHOTO})
    seal(p, yard, mrn, "YARD000001")

    assert p.open(mrn) == ["tare"]
    assert p.movement(mrn).extension.tare_g == 15 * T
    assert p.movement(mrn).extension.unsealed == ""
    assert list(p.movement(mrn).seals_in_force()) == ["CUSTOMS001", "YARD000001"]


def test_a_yard_does_not_restate_its_tare_under_a_gross_mass_of_customs(p, yard):
    mrn = p.trip(p.declare(), "planned")
    p.do("read", yard, mrn, {"tare_g": 15 * T})
    p.do("load", KZ, mrn, {"containers": [], "mass_g": 45 * T})

    load(p, yard, mrn, 50, 20)

    assert (p.movement(mrn).extension.tare_g, "tare" in p.open(mrn)) == (15 * T, True)


def test_an_officers_weighing_of_the_empty_truck_does_not_fix_its_load(p, yard):
    mrn = p.trip(p.declare(), "planned")
    p.do("read", KZ, mrn, {"mass_g": 15 * T, "tare_g": 15 * T})
    p.answer(KZ, mrn, "misread")

    assert load(p, yard, mrn) == "loaded"
    assert p.account(mrn) == [("loaded", None, 30)]


@pytest.mark.parametrize("act", ["weighed", "amended", "started"])
def test_a_yard_restates_no_shares_of_a_load_that_customs_has_checked(p, yard, act):
    first, second = p.declare(), p.declare()
    mrn = p.trip([first, second], "planned")

    def shares(tonnes):
        return [{"ucr": first, "mass_g": tonnes * T}, {"ucr": second, "mass_g": (30 - tonnes) * T}]

    load(p, yard, mrn, shares=shares(10))
    seal(p, yard, mrn, "YARD000001")
    event, payload = {
        "weighed": ("read", {"mass_g": 45 * T}),
        "amended": ("amend", {"shares": shares(12), **WHY}),
        "started": ("start", {}),
    }[act]
    p.do(event, KZ, mrn, payload)
    account = p.account(mrn)

    assert load(p, yard, mrn, shares=shares(20)) == "officer_needed"
    load(p, yard, mrn)
    assert p.account(mrn) == account


def test_a_yards_tare_does_not_close_a_lanes_finding_that_it_is_unknown(p, yard):
    mrn = p.trip(p.declare(), "planned")
    p.do("load", GATE, mrn, {"containers": [], "mass_g": 45 * T, **barrier("load")})

    p.do("read", yard, mrn, {"tare_g": 15 * T})

    assert p.open(mrn) == ["tare"]


def test_a_yard_does_not_settle_a_laboratorys_result(p, yard):
    mrn = p.trip(p.declare(), "discharged")
    p.do("note", KZ, mrn, {"kind": "laboratory", "pending": True})
    answer = {"kind": "laboratory", "result": "satisfactory", "settles": p.last_statement.id}

    assert p.say("note", yard, mrn, answer) == "side_not_allowed"
    assert in_order(p, mrn) == "not_yet"


def test_a_yard_that_is_named_as_receiver_consents(p):
    buyer = lane(p, "cn/buyer", "arrive")
    mrn = p.trip(p.declare(), "handed_over")
    p.do("amend", CN, mrn, {"receiver": buyer, **WHY})

    p.do("consent", buyer, mrn)

    assert p.movement(mrn).custody.liable == buyer


def test_a_yard_is_offered_none_of_the_events_of_customs(p, escort):
    record = p.movement(p.trip(p.declare(), "started"))

    def offered(signer):
        return {each.kind for each in allowed_actions(CONTRACTS["escort", escort], record, p.participant(signer), 0)}

    assert {"escort.note", "escort.incident"} <= offered(GATE)
    assert offered(lane(p, "kz/yard", "load")) == {"escort.load", "escort.reach_border", "escort.read"}
