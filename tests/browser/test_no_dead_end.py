"""Every card of a lane and every row of the queue says what has happened, and its button leads to a step that helps."""

import pytest
from playwright.sync_api import expect

from comity._api.bridge.alerts import Reason
from comity._api.protocol.lanes import alarm_finding
from tests.support.browser.console import confirm, give_reason
from tests.support.browser.local_console import local_console
from tests.support.harnesses.memory_post import CN, GATE, KZ, WHY
from tests.support.lanes.lane_status import status_of
from tests.support.lots.lot import number
from tests.support.lots.mishaps import HEALTH

FORM = "dialog form :is(input, select, textarea), dialog .prediction[data-result=accepted]"

# A refresh that was on its way arrives.
ARRIVE_LATE = "(path) => import('./core/data.js').then(({ recall, remember }) => remember(path, recall(path)))"


@pytest.fixture
def china():
    with local_console(authority="cn-gacc") as console:
        yield console


def report(console, mrn, reasons):
    """Report a lane for each reason, with this truck waiting in it."""
    for why in reasons:
        status = status_of(mrn) | {"lane": why}
        status["trucks"][0] |= {"in_lane": True, "action": "wait", "why": why, "detail": "portal", "photos": []}
        console.gateway.report(status)


def after_a_harmless_alarm(post):
    mrn = post.trip(post.declare(), "at_border")
    post.do("read", GATE, mrn, {"found": [alarm_finding("portal")]})
    post.answer(KZ, mrn, "misread")
    return mrn


def with_a_finding(post):
    mrn = post.trip(post.declare(), "at_border")
    post.do("read", GATE, mrn, post.weighed(mrn, 40))
    return mrn


@pytest.mark.parametrize("trip", [after_a_harmless_alarm, with_a_finding])
def test_whatever_a_lane_waits_for_its_button_leads_to_a_form_or_an_accepted_step(console, computers, trip):
    mrn = trip(console.post)
    page = console.enter(computers, KZ, "help")
    lanes = {}
    page.route("**/v1/lanes/status*", lambda route: route.fulfill(json=lanes))
    report(console, mrn, [Reason.FINDING])
    lanes |= console.gateway.ask("lanes/status")
    page.goto(f"{console.url}/console/#/lanes")
    card, pressed = page.locator(".lane-case"), set()

    for visit, why in enumerate(Reason, 10):
        lanes["lanes"][0]["trucks"][0] |= {"why": why, "visit": visit}
        card = page.locator(f".lane-case[data-visit$=' {visit}']")
        expect(card.locator("[data-part=mass]")).to_be_visible()
        expect(card.locator(".lane-case-head strong")).not_to_be_empty()
        if card.locator("[data-answer]").get_attribute("aria-disabled") == "true":
            expect(card.locator("[data-answer]")).to_have_text("Nothing to sign")
            continue
        card.locator("[data-answer]").click()
        expect(page.locator(FORM).first).to_be_visible()
        if "Answer findings" in page.inner_text("dialog h2"):
            expect(page.locator("dialog [data-name=findings]").first).to_be_visible()
        page.keyboard.press("Escape")
        pressed.add(why)

    assert Reason.NO_APPROVAL in pressed


def test_after_a_harmless_alarm_the_card_approves_in_the_portals_place(console, computers):
    mrn = after_a_harmless_alarm(console.post)
    page = console.enter(computers, KZ, "lanes")
    report(console, mrn, [Reason.NO_APPROVAL])

    page.locator("[data-answer].primary", has_text="Approve in place of: portal").click()
    confirm(page)

    assert [(each["lane"], each["system"]) for each in console.post.view(mrn)["stand_ins"]] == [(GATE, "portal")]


def test_the_queue_names_a_refusal_and_the_trucks_that_it_puts_in_doubt(china, computers):
    post = china.post
    ucr = post.declare(90)
    other, refused = post.trip(ucr, "discharged"), post.trip(ucr, "arrived")
    post.wait(600)
    post.do("declaration.declare_import", CN, ucr, {"number": number(1)})
    post.do("declaration.assign_import", CN, ucr, {"number": number(1), "movements": [refused]})
    post.do("declaration.cancel_import", CN, ucr, {"number": number(1), **HEALTH})
    page = china.enter(computers, CN, "decide")

    truck, lot = (page.locator("#work tr", has_text=each) for each in (refused, ucr))
    expect(truck.locator(".badge.tone-danger")).to_have_text("Goods refused")
    expect(truck).to_contain_text("Risk to people, animals or plants")
    expect(truck.locator("[data-action]")).to_have_attribute("data-action", "escort.send_back")
    expect(lot).to_contain_text(post.movement(other).vehicle.partition("/")[2])
    (task,) = china.gateway.ask("work?contract=declaration&needs_me=true")["work"]
    assert post.now_ms - task["since_ms"] < 60_000


def test_the_side_that_can_only_propose_a_ruling_has_that_button(console, computers):
    post = console.post
    mrn = post.trip(post.declare(), "offered")
    post.do("accept", CN, mrn, post.weighed(mrn, 40))
    page = console.enter(computers, KZ, "decide")

    button = page.locator("#work tr", has_text=mrn).locator("[data-action]")
    expect(button).to_have_attribute("data-action", "escort.rule")


def test_a_slow_gateway_warns_once_and_then_lets_the_officer_sign(console, computers):
    post = console.post
    mrn = post.trip(post.declare(), "started")
    post.do("incident", KZ, mrn, {"code": "customs_hold", **WHY})
    page = console.enter(computers, KZ, f"sign/escort.resume/{mrn}")
    give_reason(page, "checked")
    page.route("**/v1/view/**", lambda route: route.abort())

    def try_to_sign_after(seconds):
        # The gateway's clock moves too, because it refuses a new token from the future.
        post.now_ms += seconds * 1000
        page.clock.set_fixed_time(post.now_ms / 1000)
        page.click("[data-review]")
        page.click("[data-sign]")

    try_to_sign_after(15)
    expect(page.locator(".error-summary")).to_be_visible()
    page.evaluate(ARRIVE_LATE, f"v1/view/escort/{mrn}")
    try_to_sign_after(15)

    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
