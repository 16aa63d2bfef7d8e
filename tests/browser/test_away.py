"""Signed and typed input survives while the other side or the gateway is down.

`pytest -m soak tests/browser/test_away.py`
"""

from __future__ import annotations

import time

import pytest

from comity.api.client.http import RejectedStatement
from tests.browser.corridor import CN, KZ, Corridor, fill_in, final
from tests.browser.driving import Page


@pytest.mark.soak
def test_a_decision_signed_during_the_other_sides_outage_becomes_final_once(corridor: Corridor, officer: Page) -> None:
    trip = corridor.sealed_and_broken()
    fill_in(officer, trip.mrn, "escort.abort")
    officer.type("textarea[name=reason]", "Signed alone")
    processes = corridor.running.running.processes
    away = corridor.running.running.validators_of(CN)
    for name in away:
        processes[name].terminate()
        processes[name].wait(time.monotonic() + 30)
    officer.until_text("The other side does not answer", "#health")
    officer.click("button.main")
    officer.until("document.querySelector('.way')?.dataset.state === 'signed'")
    processes.start(away)
    final(officer)
    assert corridor.record(trip)["reason"] == "Signed alone"
    with pytest.raises(RejectedStatement):
        corridor.do(corridor.running.traffic.say(f"{KZ}/officer", KZ, "escort.abort", trip.mrn, {"reason": "twice"}))


@pytest.mark.soak
def test_nothing_typed_is_lost_when_the_gateway_starts_again(corridor: Corridor, officer: Page) -> None:
    trip = corridor.sealed_and_broken()
    fill_in(officer, trip.mrn, "escort.abort")
    officer.type("textarea[name=reason]", "Half a sentence")
    processes = corridor.running.running.processes
    gateway = next(each.name for each in corridor.running.running.network.gateways if each.authority == KZ)
    processes[gateway].terminate()
    processes[gateway].wait(time.monotonic() + 30)
    officer.until_text("No connection to the gateway", "#health")
    assert officer.run("document.querySelector('textarea[name=reason]').value") == "Half a sentence"
    officer.click("button.main")
    processes.start([gateway])
    final(officer)
    assert corridor.record(trip)["reason"] == "Half a sentence"
