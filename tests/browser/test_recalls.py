"""The officer's guide to a recall, click by click."""

from playwright.sync_api import expect

from comity._contracts.kernel.recall_notes import citing_note, opening_note, recalling_note
from tests.support.browser.console import accessibility_faults, go
from tests.support.harnesses.demo_network import CN, KZ


def press(page, *labels):
    for label in labels:
        page.locator("a:visible, button:visible").filter(has_text=label).first.click()


def test_a_week_of_a_scale_is_recalled_seen_and_settled(corridor, computers):
    trips = [corridor.trip() for _ in range(2)]
    for trip in trips:
        corridor.crossed(trip)
    under_way = corridor.offered()
    record = corridor.record(under_way)
    scale = record["readings"][-1]["by"]
    page = computers.enter(corridor)
    page.get_by_placeholder("Plate, number").fill(scale)
    page.keyboard.press("Enter")
    go(page, f"#/participant/{scale}")
    press(page, "Affected crossings")
    expect(page.get_by_label(under_way.mrn)).to_be_checked()
    expect(page.get_by_label(trips[0].mrn)).not_to_be_checked()
    assert accessibility_faults(page) == []
    page.fill("[name=reason]", "It read low")
    press(page, "Choose all", "Recall the crossings")
    expect(page.locator(".review")).to_contain_text("closes no barrier")
    page.check("[name=hold]")
    page.route("**/hold", lambda route: route.abort())
    page.route("**/v1/recalls/*among=*", lambda route: route.abort())
    with page.expect_event("requestfailed", lambda request: "among=" in request.url):
        page.click("[data-sign]")
    go(page, "#/decide")
    page.unroute("**/hold")
    page.unroute("**/v1/recalls/*among=*")
    press(page, "Show the recall", "Resume the recall")
    page.click("[data-sign]")
    expect(page.locator("#recalled")).to_contain_text("Still open: 3 of 3")
    press(page, "Add crossings")
    expect(page.locator("#reliance")).to_contain_text("No crossing to recall")
    go(page, f"#/participant/{scale}")
    expect(page.locator("#notes")).to_contain_text("It read low")

    carrier = computers.enter(corridor, "carrier", link={"as": record["carrier"]})
    expect(carrier.locator("#recalled")).to_contain_text(trips[0].mrn)
    carrier.close()
    partner = computers.enter(corridor, authority=CN)
    press(partner, "Show the recall", "Acknowledge")
    partner.click("[data-sign]")
    expect(partner.locator("#recalled")).to_be_visible()
    expect(partner.locator("[data-step]")).to_have_count(0)
    partner.close()

    go(page, "#/decide")
    expect(page.locator("#holds")).to_contain_text(under_way.mrn)
    corridor.offered()
    go(page, f"#/movement/{trips[0].mrn}")
    expect(page.locator("main")).to_contain_text("checking this crossing again")
    expect(page.locator("main")).not_to_contain_text("No decision pending")
    press(page, "Show the recall", "Choose all")
    expect(page.locator("main")).to_contain_text("since the review: 1")
    page.get_by_label(trips[0].mrn).uncheck()
    press(page, "Clear the chosen")
    page.click("[data-sign]")
    expect(page.locator("#recalled")).to_contain_text("Still open: 1 of 3")
    press(page, "Record findings")
    page.fill("[name=note]", "Two tonnes more")
    page.click("[data-review]")
    page.click("[data-sign]")
    expect(page.locator("h1")).to_have_text("Closed recall")
    expect(page.locator("main")).to_contain_text("may still be held")
    expect(page.locator("#recalled")).to_contain_text("Adverse result")


def test_a_second_attempt_does_not_hold_a_truck_that_a_colleague_has_cleared(corridor, computers):
    cleared = corridor.offered()
    still_open = corridor.offered()
    scale = corridor.record(cleared)["readings"][-1]["by"]
    page = computers.enter(corridor)
    go(page, f"#/participant/{scale}")
    press(page, "Affected crossings")
    page.get_by_label(cleared.mrn).check()
    page.get_by_label(still_open.mrn).check()
    page.fill("[name=reason]", "It read high")
    press(page, "Recall the crossings")
    page.check("[name=hold]")
    page.route("**/hold", lambda route: route.abort())
    page.click("[data-sign]")
    expect(page.locator("[role=alert]")).to_be_visible()
    page.unroute("**/hold")

    (recalling,) = corridor.record(cleared)["notes"]
    result = citing_note(recalling["sha256"], settles=bytes.fromhex(recalling["statement"]), result="satisfactory")
    corridor.do(corridor.running.traffic.say(f"{KZ}/officer", KZ, "escort.note", cleared.mrn, result))
    page.click("[data-sign]")
    expect(page.locator("#recalled")).to_be_visible()
    go(page, "#/decide")
    expect(page.locator("#holds")).to_contain_text(still_open.mrn)
    expect(page.locator("#holds")).not_to_contain_text(cleared.mrn)


def test_a_marked_note_that_belongs_to_no_recall_is_settled_like_any_other(corridor, computers):
    trip = corridor.trip()
    corridor.crossed(trip)
    note = recalling_note("00" * 32, trip.mrn) | {"note": "Marked by hand"}
    corridor.do(corridor.running.traffic.say(f"{KZ}/officer", KZ, "escort.note", trip.mrn, note))
    page = computers.enter(corridor)
    go(page, f"#/sign/escort.note/{trip.mrn}")
    expect(page.locator("[name=settles]")).to_contain_text("Marked by hand")


def test_a_recall_whose_file_is_no_list_can_be_acknowledged(corridor, computers):
    suspect = f"{KZ}/system"
    note = opening_note(suspect, "A stolen key", bytes(32))
    corridor.do(corridor.running.traffic.say(f"{CN}/officer", CN, "registry.note", suspect, note))
    page = computers.enter(corridor)
    page.route("**/v1/attachments/*", lambda route: route.fulfill(body=b"\xff\xd8", content_type="image/jpeg"))
    go(page, f"#/participant/{suspect}")
    page.locator("#notes a").click()
    expect(page.locator("main")).to_contain_text("does not have the reviewed list")
    press(page, "Acknowledge")
    page.click("[data-sign]")
    expect(page.locator("#recalled")).to_be_visible()
    expect(page.locator("[data-step]")).to_have_count(0)
