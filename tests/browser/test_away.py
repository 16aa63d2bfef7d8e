"""The console keeps working, and loses nothing, while its connection, its gateway or the other side is down."""

import re
import time

import pytest
from playwright.sync_api import expect

from comity._api.client.http import RejectedStatement
from tests.browser import scenes
from tests.browser.scenes import address, record_of, say
from tests.support.browser.console import give_reason, go, sign, speak, wait_until_cached
from tests.support.harnesses.demo_network import CN, KZ
from tests.support.waiting import PATIENCE_S


def expect_all_final(page, count):
    go(page, "#/signed")
    expect(page.locator("[data-state=final]")).to_have_count(count)


def test_forms_that_were_never_opened_are_signed_offline_and_sent_later(computers, corridor):
    trip, ucr = corridor.sealed_and_broken(), scenes.lodge_wheat(corridor, f"KZ26-OFFLINE-{corridor.serial()}")
    page = computers.enter(corridor)
    needed = [f"v1/view/escort/{trip.mrn}", f"v1/declarations/{trip.ucr}", f"v1/view/declaration/{ucr}"]
    wait_until_cached(page, *needed)
    page.context.set_offline(True)
    expect(page.locator("#notice")).to_contain_text(re.compile("No connection.*Last updated at"))
    expect(page.locator("#notice")).to_contain_text("Do not close or reload this tab")

    page.locator("#work tr", has_text=ucr).locator("[data-action]").click()
    expect(page.locator("#goods")).to_contain_text("1001990000")
    sign(page, "signed")
    go(page, address("sign", "escort.abort", trip.mrn))
    expect(page.locator(".cargo")).to_contain_text(trip.ucr)
    give_reason(page, "other", "Signed offline")
    speak(page, "zh")
    expect(page.locator("[name=reason]")).to_have_value("Signed offline")
    sign(page, "signed")
    go(page, "#/decide")
    expect(page.locator("#work tr", has_text=trip.mrn)).to_contain_text("已签署")

    page.context.set_offline(False)
    expect_all_final(page, 2)
    expect(page.locator("#notice")).to_be_empty()
    assert corridor.record(trip)["reason"].endswith("Signed offline")
    assert record_of(corridor, "declarations", ucr)["status"] == "released"


def test_the_queue_keeps_polling_after_truncated_responses(computers, corridor):
    page = computers.enter(corridor)
    for path in ("counts", "status"):
        with page.expect_response(f"**/v1/{path}"):
            page.route(f"**/v1/{path}", lambda route: route.fulfill(body='{"wo'), times=2)
    trip = corridor.sealed_and_broken()
    expect(page.locator("#work")).to_contain_text(trip.mrn)
    expect(page.locator("#health")).to_have_text("Both sides online")


@pytest.mark.parametrize("status", [403, 408])
def test_a_decision_that_a_proxy_refused_is_retried_and_blocks_no_other(computers, corridor, status):
    page, trips = computers.enter(corridor), [corridor.sealed_and_broken() for _ in range(2)]

    def filter_first(route):
        if trips[0].mrn.encode() in route.request.post_data_buffer:
            route.fulfill(status=status, body="<h1>Not now</h1>")
        else:
            route.continue_()

    page.route("**/v1/statements?*", filter_first)
    for trip, state in zip(trips, ("signed", "final"), strict=True):
        go(page, address("sign", "escort.abort", trip.mrn))
        give_reason(page, "vehicle_fault")
        sign(page, state)
    assert corridor.record(trips[0])["state"] == "held"
    page.unroute("**/v1/statements?*")
    expect_all_final(page, 2)
    assert corridor.record(trips[0])["state"] == "aborted"


def stop(corridor, names):
    processes = corridor.running.running.processes
    for name in names:
        processes[name].terminate()
        processes[name].wait(time.monotonic() + PATIENCE_S)


@pytest.mark.parametrize("away", ["other side", "gateway"])
def test_a_decision_signed_during_an_outage_becomes_final_once(computers, corridor, away):
    page, trip, running = computers.enter(corridor), corridor.sealed_and_broken(), corridor.running.running
    go(page, address("sign", "escort.abort", trip.mrn))
    give_reason(page, "other", "Signed alone")
    gateways = [each.name for each in running.network.gateways if each.authority == KZ]
    names = gateways if away == "gateway" else running.validators_of(CN)
    stop(corridor, names)
    expect(page.locator("#health")).to_contain_text(away)
    sign(page, "signed")
    running.processes.start(names)
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    assert corridor.record(trip)["reason"].endswith("Signed alone")
    with pytest.raises(RejectedStatement):
        say(corridor, f"{KZ}/officer", "escort.abort", trip.mrn, {"reason": "twice"})
