"""A lane of release 0.7.0 is upgraded in the middle of an outage."""

import pickle
import shutil

from comity._api.bridge.lane.core.events import OfficersOrder
from tests.border_day.outage import PassGate, PassLedger
from tests.border_day.post import EXIT
from tests.border_day.single_trucks import after, drives_in, opens, trip
from tests.contracts.escort.v4.post_support import KZ, grams
from tests.releases import RELEASES, Checkout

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
    ledger = PassLedger()
    lane = PassGate(ledger, tmp_path, EXIT, required=("guard",))
    passed, held, waiting, alarming = mrns = [trip(ledger, "started", vehicle=plate, trailer=None) for plate in PLATES]
    their_mrns, ledger.now_ms, records = pickle.loads((old / "ledger").read_bytes())
    assert their_mrns == mrns
    ledger.state.records.update(records)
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
