"""A truck is judged by its own goods. `tests/browser/test_lot_verdicts.py` gives the same stories to every reader."""

import pytest

from comity._contracts.declaration.additions import MAX_IMPORTS
from tests.support.harnesses.memory_post import DAY, MemoryPost
from tests.support.lots.checks import routine_obstacle, verdict
from tests.support.lots.lot import Lot
from tests.support.lots.stories import FEW_LOADS_KEPT, STORIES


@pytest.mark.parametrize("story", STORIES)
def test_each_truck_gets_the_verdict_of_its_story(story, monkeypatch):
    monkeypatch.setattr(*FEW_LOADS_KEPT)
    post = MemoryPost(9, phytosanitary="10")
    for step, (trucks, expected) in enumerate(story(post)):
        assert [verdict(post, mrn) for mrn in trucks] == expected.split(), step


def test_a_refusal_that_version_4_has_dropped_never_becomes_a_yes():
    lot = Lot(post=MemoryPost(8))
    lot.declare(0, "cancel")
    for serial in range(1, MAX_IMPORTS + 1):
        lot.declare(serial)
    assert lot.verdicts() == ["not_shown"] * 2
    lot.post.under("declaration", 5)
    lot.declare(1_000, tonnes=60)
    assert lot.verdicts() == ["not_shown"] * 2
    lot.do("release", 1_000)
    assert lot.verdicts() == ["not_shown"] * 2


def test_a_truck_within_the_lots_tolerance_is_not_covered_by_the_others():
    post = MemoryPost(9)
    post.govern("goods_tolerances", "84:100")
    lot = Lot(11, 305, post)
    lot.declare(1, "cancel")
    lot.declare(2, "release", tonnes=305)
    assert set(lot.verdicts()) == {"not_yet"}


def test_the_queue_asks_for_trucks_only_after_bad_news_and_the_activation():
    lot = Lot(post=MemoryPost(8))
    lot.declare(1, "release")
    lot.declare(2, "cancel")
    assert lot.post.clear(lot.ucr) == "accepted"
    assert lot.partners_tasks() == []
    lot.post.under("declaration", 5)
    assert lot.partners_tasks() == ["assign_import"]
    lot.assign(2, 1)
    assert (lot.partners_tasks(), lot.verdicts()) == ([], ["yes", "no"])


def test_only_an_examination_of_its_own_import_stops_a_routine_start():
    lot = Lot(1, 90)
    lot.trucks.append(lot.post.trip(lot.ucr, "sealed"))
    lot.declare(1, "control")
    assert routine_obstacle(lot.post, lot.trucks[1]) is None
    lot.assign(1, 1)
    assert "Being checked" in routine_obstacle(lot.post, lot.trucks[1])


def test_a_stale_plan_of_a_national_system_is_not_started_routinely():
    post = MemoryPost(9)
    mrn = post.trip(post.declare(), "planned")
    post.wait(400 * DAY)
    post.on(mrn, "sealed")
    assert "plan_lapse_s" in routine_obstacle(post, mrn)
