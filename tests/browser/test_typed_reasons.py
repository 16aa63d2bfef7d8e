"""What an officer has typed in a dialog outlasts the lock, and comes back only for what it was typed for."""

from playwright.sync_api import expect

from tests.support.browser.console import confirm, give_reason, go, settled
from tests.support.harnesses.memory_post import GATE, KZ
from tests.support.lanes.lane_status import status_of

PIN = "704913"


def lock_and_unlock(page):
    page.evaluate("import('./core/session.js').then(({ lockDesk }) => lockDesk())")
    page.fill("[name=pin]", PIN)
    page.click("#unlock")
    settled(page)


def signed_hold(console, mrn, note):
    console.gateway.submit(console.gateway.sign("incident", mrn, code="customs_hold", note=note))


def test_a_reason_to_lift_comes_back_with_its_tick_and_not_for_other_holds(console, computers):
    mrn = console.post.trip(console.post.declare(), "started")
    for note in ("Permit", "Court order", "Fine"):
        signed_hold(console, mrn, note)
    page = console.enter(computers, KZ, f"movement/{mrn}", pin=PIN)
    page.click("button#hold")
    page.get_by_label("Permit").check()
    page.fill("[name=hold-reason]", "It has arrived")

    lock_and_unlock(page)
    page.click("button#hold")

    expect(page.locator("[name=hold-reason]")).to_have_value("It has arrived")
    expect(page.get_by_label("Permit")).to_be_checked()
    page.click("[data-confirm]")
    expect(page.locator("#held")).not_to_contain_text("Permit")
    page.click("button#hold")
    expect(page.locator("[name=hold-reason]")).to_have_value("")


def test_a_dialog_asks_before_it_drops_a_typed_reason(console, computers):
    mrn = console.post.trip(console.post.declare(), "started")
    for note in ("Permit", "Fine"):
        signed_hold(console, mrn, note)
    page = console.enter(computers, KZ, f"movement/{mrn}")
    reason, cancel = page.locator("[name=hold-reason]"), page.locator("[data-close]")
    page.click("button#hold")
    reason.fill("It has arrived")

    for leave in (cancel.click, page.locator("dialog .card-head button").click, lambda: page.keyboard.press("Escape")):
        leave()
        page.click("[data-keep-draft]")
        expect(reason).to_be_visible()
        expect(reason).to_have_value("It has arrived")
    cancel.click()
    page.click("[data-discard]")

    page.click("button#hold")
    expect(reason).to_have_value("")
    cancel.click()
    expect(page.locator("dialog")).to_have_count(0)


def test_a_dialog_asks_during_its_review_but_not_once_it_is_signed(console, computers):
    mrn = console.post.trip(console.post.declare(), "at_border")
    console.post.do("read", GATE, mrn, console.post.weighed(mrn, 40))
    status = status_of(mrn)
    status["trucks"][0] |= {"in_lane": True, "action": "wait", "why": "finding", "photos": []}
    console.gateway.report(status)
    page = console.enter(computers, KZ, "lanes")
    page.click("[data-answer][aria-disabled=false]")
    page.check("[data-name=verdict][value=misread]")
    give_reason(page, "data_error")
    page.click("[data-review]")
    expect(page.locator("[data-sign]")).to_be_visible()

    page.keyboard.press("Escape")
    page.click("[data-keep-draft]")
    confirm(page)
    page.keyboard.press("Escape")

    expect(page.locator("dialog")).to_have_count(0)


def test_an_unsigned_reason_to_resume_is_not_offered_for_a_later_hold(console, computers):
    mrn = console.post.trip(console.post.declare(), "started")
    for note in ("Permit", "Fine"):
        signed_hold(console, mrn, note)
    page = console.enter(computers, KZ, f"movement/{mrn}", pin=PIN)
    page.click("button#hold")
    for note in ("Permit", "Fine"):
        page.get_by_label(note).check()
    page.fill("[name=hold-reason]", "Both are settled")
    page.click("[data-confirm]")
    expect(page.locator("[name=note]")).to_have_value("Both are settled")
    lock_and_unlock(page)
    expect(page.locator("[name=note]")).to_have_value("Both are settled")
    go(page, "#/help")

    console.gateway.submit(console.gateway.sign("resume", mrn, reason_code="checked"))
    signed_hold(console, mrn, "Court order")
    go(page, f"#/sign/escort.resume/{mrn}")

    expect(page.locator("main")).to_contain_text("Court order")
    expect(page.locator("[name=note]")).to_have_value("")


def test_a_lanes_hold_asks_again_for_its_interrupted_reason(console, computers):
    status = status_of("")
    status["trucks"][0] |= {"in_lane": True, "action": "wait", "why": "no_movement", "photos": []}
    console.gateway.report(status)
    page = console.enter(computers, KZ, "lanes", pin=PIN)
    with page.expect_response("**/orders"):
        page.click("[data-order=hold]")
    (order,) = console.gateway.report(status)["orders"]
    status["trucks"][0]["held"] = True
    console.gateway.report(status | {"results": {order["id"]: "done"}})
    page.fill("[name=hold-reason]", "No papers")

    lock_and_unlock(page)

    expect(page.locator("[name=hold-reason]")).to_have_value("No papers")


def test_an_alarms_truck_and_reason_come_back_but_not_for_another_truck(console, computers):
    mrn = console.post.trip(console.post.declare(), "at_border", vehicle="KZ/417BKA18")
    alarm = {"since_ms": 77, "why": "alarm", "detail": "portal", "missing": ["vehicle"]}
    console.gateway.ask("gates/1: alarm 77", GATE, method="PUT", json=alarm)
    page = console.enter(computers, KZ, "decide", pin=PIN)

    def review():
        console.gateway.report(status_of(mrn) | {"trucks": []})  # a silent lane takes no orders
        page.click("[data-review-alarm]")

    page.fill("[name=alarm-truck]", "417BKA18")
    review()
    page.fill("[name=alarm-reason]", "Caesium")

    lock_and_unlock(page)

    expect(page.locator("[name=alarm-truck]")).to_have_value("417BKA18")
    review()
    expect(page.locator("[name=alarm-reason]")).to_have_value("Caesium")
    lock_and_unlock(page)
    page.fill("[name=alarm-truck]", "KZ/555XYZ18")
    review()
    expect(page.locator("[name=alarm-reason]")).to_have_value("")


def test_a_second_answer_outlasts_the_lock(console, computers):
    post = console.post
    mrn = post.trip(post.declare(), "at_border")
    post.do("read", GATE, mrn, post.weighed(mrn, 40))
    post.answer(post.enrol("kz-kgd/colleague", "customs.officer"), mrn, "misread")
    page = console.enter(computers, KZ, "answers", pin=PIN)
    page.get_by_label("Yes, I agree").check()

    lock_and_unlock(page)

    expect(page.get_by_label("Yes, I agree")).to_be_checked()


def test_the_reason_for_a_legal_hold_outlasts_the_lock(console, computers):
    page = console.enter(computers, KZ, f"erasure/{console.post.declare()}", pin=PIN)
    page.click("#hold summary")
    page.fill("#hold [name=reason]", "Court order 12")

    lock_and_unlock(page)

    expect(page.locator("#hold [name=reason]")).to_have_value("Court order 12")


def test_a_truck_is_held_although_it_moves_on_during_the_review_and_can_be_held_again(console, computers):
    mrn = console.post.trip(console.post.declare(), "started")
    page = console.enter(computers, KZ, f"sign/escort.incident/{mrn}/hold")
    give_reason(page, "legal_order")
    page.click("[data-review]")
    console.post.do("reach_border", GATE, mrn)

    confirm(page)

    assert console.post.movement(mrn).state == "held"
    page.click("#further-hold")
    expect(page.locator("[data-review]")).to_be_visible()
