"""A lane of an earlier release is upgraded in the middle of an outage."""

import json
import pickle
import shutil

from comity._api.bridge.lane.core.events import OfficersOrder
from comity._api.protocol.required_versions import required_versions
from tests.border_day.gateway_site import gateway_site
from tests.border_day.outage import PassGate
from tests.support.harnesses.lane_on_contracts import EXIT, PassPost
from tests.support.harnesses.memory_post import KZ, grams
from tests.support.lanes.single_trucks import TRAILER, after, drives_in, opens, trip
from tests.support.releases.history import RELEASES, Checkout

PLATES = ("KZ/111AAA01", "CN/新G22222", "KZ/333CCC03", "KZ/444DDD04")
# It runs with the release's own code and test support.
BEFORE = f"""
import asyncio, pathlib, pickle, sys
from comity._api.bridge.lane.director import OfficersOrder
from tests.border_day.outage import PassGate, PassLedger
from tests.border_day.post import EXIT
from tests.border_day.single_trucks import drives_in, trip

async def main(folder):
    ledger = PassLedger()
    lane = PassGate(ledger, folder, EXIT, required=("guard",))
    mrns = [trip(ledger, "started", vehicle=plate, trailer=None) for plate in {PLATES}]
    await lane.renew()
    ledger.is_down = True
    lane.hear("guard", answer="yes", plate={PLATES[0]!r})
    assert await drives_in(lane, mrns[0])
    assert not await drives_in(lane, mrns[1])
    for order in ("hold", "aside"):
        lane.lane.order(OfficersOrder(order, order, lane.lane.director.trucks()[0].passage.began_ms, "", "officer"))
    await lane.work()
    assert not await drives_in(lane, mrns[2])
    lane.hear("guard", answer="yes")
    lane.hear("portal", answer="alarm", plate={PLATES[3]!r})
    assert lane.device.waiting == 1
    (folder / "ledger").write_bytes(pickle.dumps((mrns, ledger.now_ms, ledger.state.records)))

asyncio.run(main(pathlib.Path(sys.argv[1])))
"""


async def test_the_truck_on_the_scale_the_one_aside_and_the_unsent_statements_are_kept(tmp_path):
    old = tmp_path / "old"
    old.mkdir()
    Checkout(RELEASES["0.7.0"], tmp_path / "release").python("-c", BEFORE, old)
    ledger = PassPost()
    lane = PassGate(ledger, tmp_path, EXIT, required=("guard",))
    passed, held, waiting, alarming = mrns = [trip(ledger, "started", vehicle=plate, trailer=None) for plate in PLATES]
    their_mrns, ledger.now_ms, records = pickle.loads((old / "ledger").read_bytes())
    assert their_mrns == mrns
    ledger.state.records.update(records)
    for name, version in required_versions().items():  # they are activated before a lane is upgraded
        ledger.under(name, version)
    ledger.is_down = True
    lane.device.close()
    lane.device = None
    shutil.rmtree(lane.folder)
    (old / lane.folder.name).rename(lane.folder)
    for _ in range(2):  # the second start reads what the first has written
        lane.start()
    assert [path.name for path in lane.folder.glob("*.json")] == ["state.json"]
    trucks = lane.lane.director.trucks()
    assert [(truck.movement, truck.is_in_lane, truck.is_held) for truck in trucks] == [
        (waiting, True, False),
        (held, False, True),
    ]

    lane.lane.weighed(grams(45))
    assert not await opens(lane)
    lane.see(plate=[PLATES[2]])
    assert (await opens(lane), lane.why()) == (False, "no_approval guard")  # a yes without a plate ends at a restart
    lane.hear("guard", answer="yes")
    assert await opens(lane)
    for plate in PLATES:
        lane.hear("guard", answer="yes", plate=plate)
    for mrn, why in ((passed, "used_pass"), (alarming, "objection"), (held, "stopped")):
        assert (await drives_in(lane, mrn), lane.alert.why) == (False, why)
    lane.lane.order(OfficersOrder("1", "release", lane.lane.director.trucks()[0].visit.began_ms, "", KZ))
    assert await opens(lane)

    ledger.is_down = False
    await after(lane, 60)
    await lane.catch_up()
    assert [ledger.view(mrn)["state"] for mrn in mrns] == ["offered", "offered", "offered", "held"]
    lane.device.close()


# The first alarm is closed for a truck that has no trip yet, which starts a search. The second stays open.
WITH_ALARMS = f"""
import asyncio, pathlib, sys
from tests.border_day.outage import PassGate, PassLedger
from tests.border_day.post import EXIT
from tests.border_day.single_trucks import after, close_alarm, trip

async def main(folder):
    ledger = PassLedger()
    lane = PassGate(ledger, folder, EXIT)
    trip(ledger, "started", vehicle={PLATES[0]!r}, trailer=None)
    await lane.renew()
    ledger.is_down = True
    lane.hear("scanner", answer="alarm", plate={PLATES[2]!r})
    await close_alarm(lane, {PLATES[3]!r})
    await after(lane, 60)
    lane.hear("portal", answer="alarm", plate={PLATES[0]!r})
    lane.hear("guard", answer="no", plate={PLATES[1]!r})
    assert any(notice.seeks_current_trip for notice in lane.lane.core.state.notices)

asyncio.run(main(pathlib.Path(sys.argv[1])))
"""
GOING_BACK = f"""
import pathlib, sys
from comity._api.bridge.lane.shell.state_file import StateFile

state = StateFile(pathlib.Path(sys.argv[1])).load(0, sys.exit)
suspects = [notice.subject for notice in state.notices if notice.what == "alarm"]
assert suspects == ["read:{PLATES[2]}", "read:{PLATES[0]}"]
assert (len(state.alarms), [hold.names for hold in state.holds.values()]) == (1, [({PLATES[3]!r},)])
"""


def test_the_open_alarm_and_the_suspects_of_0_10_0_are_kept_and_its_search_becomes_a_hold(tmp_path):
    old = tmp_path / "old"
    old.mkdir()
    release = Checkout(RELEASES["0.10.0"], tmp_path / "release")
    release.python("-c", WITH_ALARMS, old)
    stored = json.loads((old / "offer/state.json").read_bytes())["state"]
    with gateway_site(tmp_path) as site:
        lane = site.first
        site.ledger.now_ms = max(site.ledger.now_ms, stored["alarms"][0]["heard_ms"])
        shutil.copy(old / "offer/state.json", lane.folder)
        for _ in range(2):  # the second start reads what the first has written
            lane.start()
        written = json.loads((lane.folder / "state.json").read_bytes())["state"]
        assert {name for name in stored if stored[name] != written[name]} == {"notices", "holds"}
        kept = [row for row in stored["notices"] if not row["seeks_current_trip"]]
        assert len(kept) == len(written["notices"]) == 3
        for row in kept:
            (same,) = (each for each in written["notices"] if each["subject"] == row["subject"])
            assert all(same[name] == value for name, value in row.items() if name in same)
        release.python("-c", GOING_BACK, lane.folder)

        suspected = trip(site.ledger, "started", vehicle=PLATES[0], trailer=None)
        sought = trip(site.ledger, "sealed", vehicle=PLATES[3])
        site.wait()
        assert site.open_alarms() == [stored["alarms"][0]["heard_ms"]]
        assert site.held_names() == {PLATES[3], TRAILER, sought}
        assert [site.ledger.open(mrn) for mrn in (suspected, sought)] == [["reported"]] * 2
