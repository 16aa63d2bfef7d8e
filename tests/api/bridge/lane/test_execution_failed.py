"""A lane whose statement meets an error in the contract calls an officer, and opens after the correction."""

from comity._api.bridge.lane.core.online import REFUSAL_RETRY_S
from comity._ledger.errors import Misuse
from tests.support.contracts import corridor as c
from tests.support.contracts import mistyped_lot as lot
from tests.support.harnesses.scripted_lane import (
    FAR_GATE,
    JPEG,
    PHOTO,
    PLATE,
    SEALS,
    VEHICLE,
    ScriptedLane,
    ScriptedLink,
)
from tests.support.plugins.contained_errors import expected


async def test_the_truck_of_a_mistyped_lot_gets_an_officer_and_then_crosses(tmp_path):
    (kind, signer, mrn, plan), *others = lot.TO_THE_FAR_GATE
    steps = [(kind, signer, mrn, plan | {"vehicle": VEHICLE}), *others]
    steps = [(kind, signer, c.MRN, payload) for kind, signer, _, payload in steps]
    link = ScriptedLink(lot.post_after(*lot.released(lot.SERIAL_NUMBER), *steps))
    gate = ScriptedLane(tmp_path, link, ("accept",), FAR_GATE)
    gate.see((PLATE, {"plate": VEHICLE}), (SEALS, {"tags": [c.SEAL]}), (PHOTO, JPEG))
    gate.lane.weighed(45_000_000)
    with expected(Misuse):
        for _ in range(10):
            gate.now_ms += 20_000
            await gate.go()
    assert (gate.rows[-1].why, gate.rows[-1].detail, gate.barrier.opened) == ("refused", "execution_failed", 0)

    for step in lot.CORRECTION:
        link.ledger.must(*step)
    gate.now_ms += round(1000 * (REFUSAL_RETRY_S + 1))
    await gate.go()
    assert (link.ledger.movement(c.MRN).state, gate.barrier.opened) == ("handed_over", 1)
    gate.device.close()
