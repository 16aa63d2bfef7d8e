"""What an officer's queue leaves to lanes, connectors and colleagues."""

from dataclasses import asdict

import pytest

from comity._api.gateway.access.access import principal_of
from comity._api.gateway.routes.records.own_work import QueueFilter
from comity._contracts.kernel.parameters import read_parameters
from tests.support.contracts.customs import colleague, dismissed_shortage
from tests.support.harnesses.memory_post import CN, DAY, FAR, GATE, KZ, MemoryPost


@pytest.fixture
def p():
    return MemoryPost(8)


def is_shown(p, mrn, who, lanes=(), connectors=(), **row):
    officer = principal_of(p.participant(who), b"")
    tasks = [task for task in p.tasks("escort", p.movement(mrn)) if task.by == officer.authority]
    assert tasks
    row |= {"key": mrn, "urgent": False, "tasks": [asdict(task) | {"mine": True} for task in tasks]}
    live = [(step, p.participant(FAR if who == CN else GATE)) for step in lanes]
    queue = QueueFilter(officer, connectors, live, read_parameters(p.state.get), p.now_ms)
    return queue.needs_officer(row, p.movement(mrn))


@pytest.mark.parametrize(
    ("state", "who", "lane", "late_s"),
    [("planned", KZ, "seal", 7 * DAY), ("at_border", KZ, "offer", 1800), ("offered", CN, "accept", 1800)],
)
def test_a_lanes_step_is_shown_without_that_lane_with_an_obstacle_or_when_late(p, state, who, lane, late_s):
    mrn = p.trip(p.declare(), state)
    p.wait(late_s - 60)
    assert not is_shown(p, mrn, who, [lane])
    assert is_shown(p, mrn, who, ["weigh_out"])
    assert is_shown(p, mrn, who, [lane], obstacles=[{"kind": "document"}])
    p.wait(60)
    assert is_shown(p, mrn, who, [lane])


def test_a_routine_step_is_shown_unless_some_connector_will_take_it(p):
    mrn = p.trip(p.declare(), "sealed")
    others = [{"steps": ["start"], "left": [mrn]}, {"steps": ["plan"], "left": []}]
    taking = {"steps": ["start"], "left": []}
    assert is_shown(p, mrn, KZ, connectors=others)
    assert not is_shown(p, mrn, KZ, connectors=[*others, taking])
    p.do("read", KZ, mrn, {"found": ["A false floor."]})
    assert is_shown(p, mrn, KZ, connectors=[taking])


@pytest.mark.parametrize(("tonnes", "shown"), [(45, False), (40, True)])
def test_a_plate_that_the_other_side_misread_is_theirs_to_answer(p, tonnes, shown):
    mrn = p.trip(p.declare(), "offered")
    p.do("accept", FAR, mrn, p.weighed(mrn, tonnes, vehicle="KZ/888XYZ01"))
    assert (is_shown(p, mrn, KZ), is_shown(p, mrn, CN, ["accept"])) == (shown, True)


def test_a_second_answer_is_for_every_officer_but_the_first(p):
    mrn = dismissed_shortage(p)
    assert [is_shown(p, mrn, who) for who in (CN, colleague(p, CN), KZ)] == [False, True, True]
