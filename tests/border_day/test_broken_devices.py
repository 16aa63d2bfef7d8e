"""What the truck and the officer are told when a device or a file fails. Masses are in tonnes."""

from unittest import mock

import pytest

from comity._api.bridge.drivers.command_errors import AnswerLost
from comity._api.client.exchange import error_of
from tests.support.harnesses.memory_post import KZ, grams
from tests.support.lanes.single_trucks import BEHIND, PLATE, drives_in, opens
from tests.support.lanes.stopped_truck import Scene


def fault_of(lane):
    return lane.lane.core.tracker.fault(lane.ledger.now_ms)


async def test_go_lasts_until_the_truck_moves_and_an_officer_can_reopen_a_frozen_arm(tmp_path):
    lane = Scene(tmp_path)
    assert await drives_in(lane, lane.mrn)
    lane.see(plate=[BEHIND])
    assert (await lane.after(60), lane.lane.director.sign().action) == (["go"], "go")
    assert (await lane.after(30), lane.alert.why, lane.alert.movement) == (["wait"], "not_passed", lane.mrn)
    assert (await lane.order("read_again"), lane.barrier.opened) == ("done", 1)
    lane.see(plate=[PLATE])
    assert (await lane.after(1), lane.barrier.opened, lane.alert) == (["go"], 2, None)
    lane.lane.weighed(grams(30))
    assert lane.lane.director.sign().action == "wait"


async def test_an_uncertain_opening_is_neither_go_nor_repeated(tmp_path):
    lane = Scene(tmp_path)
    lane.barrier.open = mock.AsyncMock(side_effect=AnswerLost("no answer"))
    lane.arrive()
    assert [await lane.after(seconds) for seconds in (1, 10)] == [["wait"], ["wait"]]
    assert (lane.barrier.open.await_count, lane.alert.why) == (1, "not_passed")


async def test_an_unread_truck_on_a_loop_is_shown_with_its_photo(tmp_path):
    lane = Scene(tmp_path, not_weighed="no scale", side_exit=None)
    lane.hear("loop", presence="occupied")
    lane.enter(0)
    await lane.after(3600)
    assert (lane.alert.why, len(lane.trucks()[0].photos)) == ("unknown_vehicle", 1)


@pytest.mark.parametrize("snow_kg", [400, 600, -200])
async def test_a_scale_that_does_not_return_to_zero_is_reported_and_not_corrected(tmp_path, snow_kg):
    lane = Scene(tmp_path)
    lane.hear("scale", mass={"kg": snow_kg, "stable": True})
    assert (await lane.after(100), lane.side_exit.opened) == ([], 0)
    lane.arrive()
    assert (await opens(lane), lane.ledger.view(lane.mrn)["readings"][-1]["mass_g"]) == (True, grams(45))
    assert f"{snow_kg} kg" in fault_of(lane)
    lane.leave()
    assert not fault_of(lane)


async def test_a_frozen_mass_is_reported_and_not_signed_even_on_an_officers_word(tmp_path):
    lane = Scene(tmp_path)
    lane.hear("curtain", presence="none")
    lane.lane.weighed(grams(45))
    await lane.after(10)
    assert "says none" in fault_of(lane)
    lane.hear("curtain", presence="whole")
    lane.arrive()
    lane.ledger.do("read", KZ, lane.mrn, {"lane": lane.who})
    assert not await opens(lane)
    assert not any(row["mass_g"] for row in lane.ledger.view(lane.mrn)["readings"] if row["by"] == lane.who)
    assert "drive off it and on again" in fault_of(lane)


@pytest.mark.parametrize("presence", ["none", "partial"])
async def test_an_officers_word_replaces_a_stuck_sensor(tmp_path, presence):
    lane = Scene(tmp_path)
    lane.hear("curtain", presence=presence)
    assert (await drives_in(lane, lane.mrn), lane.alert.why) == (False, "position")
    lane.ledger.do("read", KZ, lane.mrn, {"lane": lane.who})
    assert await opens(lane)


async def test_a_tagged_truck_passes_while_the_plates_in_use_cannot_be_listed(tmp_path):
    lane = Scene(tmp_path)
    lane.link._for_lanes = mock.Mock(
        side_effect=error_of({"type": "urn:comity:problem:validators-unreachable", "status": 503})
    )
    lane.arrive()
    lane.hear("radio", tags=["E280AA"])
    assert await lane.work()


async def test_nothing_opens_before_that_is_on_disk(tmp_path):
    lane = Scene(tmp_path)
    save = lane.lane._file.save

    def save_unless_opening(state):
        if state.is_opening:
            raise OSError("no space left on device")
        return save(state)

    with mock.patch.object(lane.lane._file, "save", save_unless_opening), pytest.raises(OSError, match="no space"):
        await drives_in(lane, lane.mrn)
    assert lane.barrier.opened == 0
    assert await opens(lane)


def test_the_state_of_a_later_release_is_refused_and_kept(tmp_path):
    lane = Scene(tmp_path)
    (lane.folder / "state.json").write_text('{"format": 99}')
    with pytest.raises(OSError, match="upgrade"):
        lane.start()
    assert (lane.folder / "state.json").read_text() == '{"format": 99}'
