"""Cases just outside the rules on reports and weighings."""

import pytest

from tests.support.contracts import corridor as c
from tests.support.contracts.freight import AGV
from tests.support.harnesses.memory_post import (
    CN,
    DAY,
    FAR,
    GATE,
    KZ,
    KZ_REGISTRAR,
    T1,
    WHY,
    MemoryPost,
    T,
    bolt,
)

pytestmark = pytest.mark.first_version(5)


@pytest.fixture
def p(escort):
    return MemoryPost(escort, phytosanitary="10")


def test_a_report_without_a_weighing_outvotes_no_scale(p):
    m = p.trip(p.declare(), "offered")
    p.do("read", FAR, m, {"mass_g": 40 * T})
    p.do("read", p.enrol("cn/terminal/camera", "terminal"), m, {"seals": p.weighed(m, 45)["seals"]})
    assert p.open(m) == ["mass"]


@pytest.mark.parametrize(("state", "gate"), [("started", GATE), ("handed_over", FAR)])
def test_the_side_with_custody_may_have_the_truck(p, state, gate):
    m = p.trip(p.declare(), state)
    p.do("seen", gate, m, {"here": True})
    assert p.open(m) == []


def test_a_truck_abroad_reports_its_own_seal(p):
    m = p.trip(p.declare(), "handed_over", seals=[bolt("S1")], **AGV)
    p.do("incident", T1, m, {"code": "seal_broken", "seal": "S1"})
    assert p.movement(m).seals_in_force() == ()


def test_a_weighing_at_the_line_counts_for_the_side_that_made_it(p):
    m = p.trip(p.declare(), "offered")
    p.do("read", FAR, m, {"mass_g": 40 * T})
    assert (p.answer(CN, m), p.view(m)["goods_g"]) == ("offered", 25 * T)


def test_a_scale_from_afar_outvotes_no_scale_of_the_side_with_custody(p):
    m = p.trip(p.declare(), "started")
    p.do("read", GATE, m, {"mass_g": 40 * T})
    p.do("read", FAR, m, {"mass_g": 45 * T})
    assert p.open(m) == ["mass"]


@pytest.mark.parametrize(
    ("state", "who", "payload", "found"),
    [
        ("started", FAR, {}, []),
        ("handed_over", KZ, {"vehicle_left": True}, ["left"]),
        ("arrived", KZ, {}, []),
        ("arrived", GATE, {"vehicle_left": True}, []),
    ],
)
def test_a_sighting_from_afar_that_may_be_true_is_not_out_of_place(p, state, who, payload, found):
    m = p.trip(p.declare(), state)
    p.do("seen", who, m, payload)
    assert p.open(m) == found


def test_a_vehicle_that_is_taking_goods_back_is_not_freed_by_an_earlier_sighting(p):
    m = p.trip(p.declare(), "handed_over")
    p.do("seen", GATE, m, {"vehicle_left": True})
    p.do("send_back", CN, m, WHY)
    p.answer(CN, m)
    assert (p.open(m), p.movement(m).timeline.vehicle_left) == ([], 0)


@pytest.mark.parametrize("who", [KZ, CN])
def test_giving_up_confirms_what_the_side_with_custody_has_weighed(p, who):
    m = p.trip(p.declare(), "started")
    p.do("read", GATE, m, {"mass_g": 40 * T})
    p.wait(200 * DAY)
    p.do("give_up", who, m, WHY)
    assert p.view(m)["goods_g"] == 25 * T


def test_a_scale_of_another_post_outvotes_none(p):
    m, far_away = p.trip(p.declare(), "started"), "kz/terminal/khorgos"
    p._keys[far_away] = c.key_of(far_away)
    enrolment = {"key": p._keys[far_away].cose_key, "roles": ["terminal"], "post": "KZ/KHORGOS@44210000,80380000"}
    p.do("registry.enrol", KZ_REGISTRAR, far_away, enrolment)
    p.do("read", GATE, m, {"mass_g": 40 * T})
    p.do("read", far_away, m, {"mass_g": 45 * T})
    assert p.open(m) == ["mass"]


@pytest.mark.parametrize("by_officer", [False, True])
def test_a_misread_weighing_does_not_close_an_excess_that_is_on_record(p, by_officer):
    m = p.trip(p.declare(), "at_border")
    p.do("read", GATE, m, {"mass_g": 55 * T})
    p.answer(KZ, m)
    p.do("offer", GATE, m, p.weighed(m, 55))
    p.do("accept", FAR, m, p.weighed(m, 40))
    assert p.open(m) == ["mass", "excess"]
    if by_officer:
        p.do("answer", CN, m, {"findings": [3], "verdict": "misread", **WHY})
    else:
        p.do("read", p.enrol("cn/terminal/second", "terminal"), m, {"mass_g": 55 * T})
    assert p.open(m) == ["excess"]
