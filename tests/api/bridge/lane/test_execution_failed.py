"""A lane whose statement meets an error in the contract calls an officer, and opens after the correction."""

from comity._api.bridge.lane.core.online import REFUSAL_RETRY_S
from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c
from tests.support.harnesses.scripted_lane import FAR_GATE, ScriptedLane, ScriptedLink, ledger_at


async def test_a_truck_on_which_the_contract_fails_gets_an_officer_and_then_crosses(tmp_path, monkeypatch):
    link = ScriptedLink(ledger_at("offered"))
    gate = ScriptedLane(tmp_path, link, ("accept",), FAR_GATE)
    gate.see_all()
    with monkeypatch.context() as failing:
        failing.setattr(link.ledger, "send", lambda *_, **__: Outcome.EXECUTION_FAILED)
        for _ in range(10):
            gate.now_ms += 20_000
            await gate.go()
    assert (gate.rows[-1].why, gate.rows[-1].detail, gate.barrier.opened) == ("refused", "execution_failed", 0)

    gate.now_ms += round(1000 * (REFUSAL_RETRY_S + 1))
    await gate.go()
    assert (link.ledger.movement(c.MRN).state, gate.barrier.opened) == ("handed_over", 1)
    gate.device.close()
