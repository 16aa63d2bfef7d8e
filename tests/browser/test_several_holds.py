"""Any one of a truck's holds can be lifted alone, and a review names every stop that its signature ends."""

from datetime import datetime, timedelta, timezone

import pytest
from playwright.sync_api import expect

from tests.support.browser.console import confirm, give_reason, go, sign
from tests.support.harnesses.memory_post import CN, DAY, KZ, WHY


def sign_hold(page, mrn, button, note):
    go(page, f"#/movement/{mrn}")
    page.click(button)
    give_reason(page, "document_missing")
    page.fill("[name=note]", note)
    sign(page)


def lift(page, mrn, label, reason):
    go(page, f"#/movement/{mrn}")
    page.click("button#hold")
    page.fill("[name=hold-reason]", reason)
    page.get_by_label(label).check()
    page.click("[data-confirm]")


def reasons_of_lifts(console):
    """Return why each hold was lifted, by the last words of why it was placed."""
    lifted = console.gateway.ask("lanes/holds?lifted_days=1")["lifted"]
    return {hold["reason"].rpartition(": ")[2]: each["reason"] for each in lifted for hold in each["holds"]}


@pytest.mark.parametrize("is_second_signed", [True, False])
def test_lifting_a_permits_hold_leaves_a_court_orders(console, computers, is_second_signed):
    mrn = console.post.trip(console.post.declare(), "started")
    page = console.enter(computers, KZ, "help")
    sign_hold(page, mrn, "#hold", "Permit")
    if is_second_signed:
        sign_hold(page, mrn, "#further-hold", "Court order")
    else:
        console.gateway.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, "reason": "Court order"})

    lift(page, mrn, "Permit", "Permit arrived")

    expect(page.locator("#held")).not_to_contain_text("Permit")
    expect(page.locator("#held")).to_contain_text("Court order")
    assert console.post.view(mrn)["state"] == "held"
    assert console.gateway.is_held(mrn)

    page.clock.set_fixed_time(console.post.now_ms / 1000)
    page.click("a#hold")
    give_reason(page, "checked")
    page.fill("[name=note]", "Order set aside")
    sign(page)

    assert console.post.view(mrn)["state"] == "started"
    assert not console.gateway.is_held(mrn)
    assert reasons_of_lifts(console) == {"Permit": "Permit arrived", "Court order": "checked: Order set aside"}


def test_lifting_the_last_holds_together_keeps_the_typed_reason_for_the_signature(console, computers):
    mrn = console.post.trip(console.post.declare(), "started")
    for note in ("Permit", "Court order"):
        console.gateway.submit(console.gateway.sign("incident", mrn, code="customs_hold", note=note))
    page = console.enter(computers, KZ, f"movement/{mrn}")
    page.click("button#hold")
    page.get_by_label("Permit").check()
    page.fill("[name=hold-reason]", "Both are settled")

    page.get_by_label("Court order").check()
    expect(page.locator("[data-needs-resume]")).to_be_visible()
    page.click("[data-confirm]")

    expect(page.locator("[name=note]")).to_have_value("Both are settled")
    expect(page.locator("[name=note]")).to_be_visible()
    assert console.gateway.is_held(mrn)


@pytest.mark.parametrize("is_proposed", [False, True])
def test_the_review_of_a_ruling_says_that_the_stop_ends_and_the_hold_stays(console, computers, is_proposed):
    post = console.post
    mrn = post.trip(post.declare(), "started")
    post.wait(DAY)
    console.gateway.submit(console.gateway.sign("incident", mrn, code="customs_hold", note="Court order"))
    post.wait(120)  # the form takes whole minutes
    if is_proposed:
        post.do("rule", CN, mrn, {"result": "departing", "happened_ms": post.now_ms, **WHY})
    page = console.enter(computers, KZ, f"sign/escort.rule/{mrn}")
    if is_proposed:
        page.check("[data-name='#terms'][value=theirs]")
    else:
        page.check("[data-name=result][value=departing]")
        at_post = datetime.fromtimestamp(post.now_ms // 1000, timezone(timedelta(hours=5)))
        page.fill("input[type=datetime-local]", f"{at_post:%Y-%m-%dT%H:%M}")
    give_reason(page, "checked")

    page.click("[data-review]")

    expect(page.locator(".prediction")).to_contain_text("The truck's stop on the ledger ends.")
    expect(page.locator(".prediction")).to_contain_text("Your side's lanes keep the truck held")


def test_a_hold_that_no_gateway_has_taken_says_so_until_it_arrives(console, computers):
    mrn = console.post.trip(console.post.declare(), "started")
    page = console.enter(computers, KZ, f"sign/escort.incident/{mrn}/hold")
    give_reason(page, "document_missing")
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_have_attribute("data-result", "accepted")
    page.route("**/v1/**", lambda route: route.abort())

    confirm(page, "signed")

    expect(page.locator("#undelivered")).to_contain_text("No lane knows of this hold yet")
    expect(page.locator("#undelivered")).to_contain_text(f"comity bridge stop {mrn}")
    page.unroute("**/v1/**")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    expect(page.locator("#undelivered")).to_have_count(0)


def hold_for_alarm(console, mrn, closure="1"):
    names = [mrn, console.post.movement(mrn).vehicle]
    console.gateway.gateway.lane_board.holds.place_for_alarm(closure, names, KZ, f"Source {closure}")


def test_the_review_of_a_lift_names_a_trip_that_was_planned_meanwhile_and_signs_no_note_on_it(console, computers):
    mrn = console.post.trip(console.post.declare(), "started")
    hold_for_alarm(console, mrn)
    page = console.enter(computers, KZ, f"movement/{mrn}")
    page.click("button#hold")
    page.fill("[name=hold-reason]", "Clean")
    following = console.post.trip(console.post.declare(), "planned", vehicle=console.post.movement(mrn).vehicle)

    page.click("[data-confirm]")

    expect(page.locator(".review")).to_contain_text(following)
    expect(page.locator(".review [data-staying]")).to_contain_text("Source 1")
    expect(page.locator(".review [data-staying]")).to_contain_text(f"These holds stay on movement {following}")
    expect(page.locator(".review")).not_to_contain_text(f"You sign a note on {following}")
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    assert [len(console.post.view(each)["notes"]) for each in (mrn, following)] == [1, 0]
    assert console.gateway.is_held(following)


def test_no_note_is_signed_on_a_trip_that_an_alarm_has_held_again_during_the_review(console, computers):
    mrn = console.post.trip(console.post.declare(), "started")
    hold_for_alarm(console, mrn)
    console.gateway.set_hold(mrn, False)
    page = console.enter(computers, KZ, "decide")
    page.click("[data-record]")
    hold_for_alarm(console, mrn, "2")

    page.click("[data-sign]")

    expect(page.locator("[data-not-due]")).to_contain_text(mrn)
    assert not console.post.view(mrn)["notes"]
