"""What a lane learns of a truck with a past, and what that costs."""

from unittest import mock

import pytest

from comity._api.protocol.problems import Problem
from tests.support.contracts.corridor import decision
from tests.support.contracts.freight import EMPTY
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN, GATE, KZ_SYSTEM, box

PLATE = "KZ/778ABC18"


@pytest.fixture
def post():
    with local_gateway() as post:
        yield post


def trips(post, state, count=1):
    return [post.border.trip(post.border.declare(), state, vehicle=PLATE) for _ in range(count)]


def found(post):
    page = post.ask(f"lookup?vehicle={PLATE}", GATE)
    assert page["next"] is None
    return [row["subject"] for row in page["found"]]


def test_more_trips_cost_no_more_records(post):
    pool = post.gateway.pool
    counts = []
    for _ in range(2):
        closed = trips(post, "discharged", 7)
        (current,) = trips(post, "started")
        with mock.patch.object(pool, "records_reply", wraps=pool.records_reply) as reads:
            assert found(post) == [current, closed[-1], closed[-2]]
        counts.append(sum(len(call.args[0]) for call in reads.call_args_list))
        post.border.on(current, "discharged")
    assert 0 < counts[1] <= counts[0]
    assert len(post.ask(f"lookup?vehicle={PLATE}")["found"]) == 16


def test_an_old_plan_is_found_behind_later_trips_also_once_it_has_started(post, monkeypatch):
    monkeypatch.setattr("comity._api.gateway.upstream.current_movements._MATCHES_READ", 5)
    (old,) = trips(post, "planned")
    closed = trips(post, "discharged", 7)
    assert found(post) == [closed[-1], closed[-2], old]
    post.border.on(old, "started")
    assert found(post) == [closed[-1], closed[-2], old]


def test_many_plans_hide_neither_the_first_nor_the_last_closed_trip(post):
    made = trips(post, "discharged") + trips(post, "planned", 9)
    assert found(post) == made[::-1]


def test_plates_and_movements_are_found_during_a_rebuild(post, monkeypatch):
    post.border.trip(post.border.declare(), "discharged")
    planned = trips(post, "planned")
    for name in ("listed", "find"):
        monkeypatch.setattr(post.gateway.pool, name, mock.AsyncMock(side_effect=Problem("index_incomplete")))
    monkeypatch.setattr(post.gateway.pool, "_responding", lambda: [(None, mock.Mock(indexing=True))])
    assert post.ask("lanes/plates", GATE)["plates"] == [{"id": PLATE}]
    assert found(post) == planned


def test_an_exit_lane_learns_of_a_suspension_during_a_rebuild(post, monkeypatch):
    (mrn,) = trips(post, "started")
    trips(post, "planned")
    monkeypatch.setattr(post.gateway.pool, "listed", mock.AsyncMock(side_effect=Problem("index_incomplete")))
    post.border.do("declaration.suspend_recognition", CN, post.border.movement(mrn).came_with()[0], decision())
    assert [(row["mrn"], row["suspended"]) for row in post.ask("lanes/trucks", GATE)["trucks"]] == [(mrn, True)]


def test_the_expected_mass_of_an_empty_truck_includes_its_container(post):
    empty = post.border.trip([], "planned", containers=[box(1)], tare_g=15_000_000, **EMPTY)
    post.border.do("start", KZ_SYSTEM, empty)
    post.border.do("read", GATE, empty, {"mass_g": 18_800_000})
    masses_g = [post.ask(f"view/escort/{mrn}")["expected_gross_g"] for mrn in (empty, *trips(post, "started"))]
    assert masses_g == [18_800_000, 45_000_000]
