"""The officer's guide to a recall, click by click."""

from playwright.sync_api import expect

from comity._contracts.kernel.recall_notes import citing_note, opening_note, recalling_note
from tests.support.browser.console import accessibility_faults, go, lock_and_unlock
from tests.support.harnesses.demo_network import CN, KZ
from tests.support.waiting import wait_until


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
    press(page, "Choose all")
    page.locator(f"#reliance a[href*='{trips[0].mrn}']").click()
    expect(page.locator("#journey")).to_be_visible()
    page.go_back()
    expect(page.locator("[name=reason]")).to_have_value("It read low")
    expect(page.get_by_label(trips[0].mrn)).to_be_checked()
    press(page, "Recall the crossings")
    expect(page.locator(".review")).to_contain_text("closes no barrier")
    expect(page.locator(".review")).not_to_contain_text("stops only their next movement")
    expect(page.locator("[name=suspend]")).not_to_be_checked()
    page.check("[name=hold]")
    lock_and_unlock(page)
    expect(page.get_by_label(trips[0].mrn)).to_be_checked()
    press(page, "Recall the crossings")
    expect(page.locator("[name=hold]")).to_be_checked()
    page.route("**/hold", lambda route: route.abort())
    page.route("**/v1/recalls/*among=*", lambda route: route.abort())
    with page.expect_event("requestfailed", lambda request: "among=" in request.url):
        page.click("[data-sign]")
    go(page, "#/decide")
    page.unroute("**/hold")
    page.unroute("**/v1/recalls/*among=*")
    expect(page.locator("main")).to_contain_text("Crossings without their note: 3")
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

    go(page, "#/decide")
    expect(page.locator("#holds")).to_contain_text(under_way.mrn)
    unreviewed = corridor.offered()
    go(page, f"#/movement/{trips[0].mrn}")
    expect(page.locator("main")).to_contain_text("checking this crossing again")
    expect(page.locator("main")).not_to_contain_text("No decision pending")
    press(page, "Show the recall", "Choose all")
    expect(page.locator("main")).to_contain_text("were not reviewed: 1")
    page.get_by_label(trips[0].mrn).uncheck()
    lock_and_unlock(page)
    press(page, "Clear the chosen")
    page.click("[data-sign]")
    expect(page.locator("#recalled")).to_contain_text("Still open: 1 of 3")
    press(page, "Record findings")
    page.fill("[name=note]", "Two tonnes more")
    page.click("[data-review]")
    page.click("[data-sign]")
    expect(page.locator("#recalled")).to_contain_text("Still open: 0 of 3")
    expect(page.locator("h1")).to_have_text("Open recall")
    press(page, "Close the recall")
    expect(page.locator(".review")).to_contain_text("you leave them out: 1")
    expect(page.locator(".review")).to_contain_text(corridor.record(unreviewed)["vehicle"].partition("/")[2])
    corridor.offered()
    page.click("[data-sign]")
    expect(page.locator(".review")).to_contain_text("This recall has changed")
    page.click("[data-back]")
    expect(page.locator("main")).to_contain_text("were not reviewed: 2")
    press(page, "Close the recall")
    page.click("[data-sign]")
    expect(page.locator("h1")).to_have_text("Closed recall")
    expect(page.locator("main")).to_contain_text("may still be held")
    expect(page.locator("#recalled")).to_contain_text("Adverse result")

    go(partner, "#/decide")
    expect(partner.locator("main")).to_contain_text("has recorded an adverse result")
    partner.locator("tr", has_text=trips[0].mrn).get_by_text("Show the recall").click()
    expect(partner.locator("#recalled")).to_contain_text("Two tonnes more")
    press(partner, "Acknowledge")
    expect(partner.locator(".review")).to_contain_text("Two tonnes more")
    partner.click("[data-sign]")
    expect(partner.locator("#recalled")).to_be_visible()
    expect(partner.locator("[data-step]")).to_have_count(0)


def test_the_review_preselects_the_suspension_of_a_colleague(corridor, computers):
    trip = corridor.offered()
    corridor.do(trip.answer())
    colleague = computers.enter(corridor)
    suspect = colleague.evaluate("import('./core/session.js').then(({ session }) => session.value.person.participant)")
    go(colleague, f"#/sign/escort.note/{trip.mrn}")
    colleague.select_option("[name=kind]", "remark")
    colleague.click("[data-review]")
    colleague.click("[data-sign]")
    wait_until(lambda: corridor.record(trip)["notes"])
    page = computers.enter(corridor)
    go(page, f"#/reliance/{suspect}")
    page.fill("[name=reason]", "Inquiry 12")
    press(page, "Recall the crossings")
    expect(page.locator("[name=suspend]")).to_be_checked()
    expect(page.locator(".review")).to_contain_text("stops only their next movement")
    page.click("[data-sign]")
    expect(page.locator("#recalled")).to_contain_text("Still open: 1 of 1")
    expect(page.locator("main")).not_to_contain_text("can go on signing")
    go(page, f"#/participant/{suspect}")
    expect(page.locator("#history")).to_contain_text("Key suspended")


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
    corridor.do(corridor.running.traffic.submit(f"{KZ}/officer", KZ, "escort.note", cleared.mrn, result))
    page.click("[data-sign]")
    expect(page.locator("#recalled")).to_be_visible()
    go(page, "#/decide")
    expect(page.locator("#holds")).to_contain_text(still_open.mrn)
    expect(page.locator("#holds")).not_to_contain_text(cleared.mrn)


def test_a_marked_note_that_belongs_to_no_recall_is_settled_like_any_other(corridor, computers):
    trip = corridor.trip()
    corridor.crossed(trip)
    note = recalling_note("00" * 32, trip.mrn) | {"note": "Marked by hand"}
    corridor.do(corridor.running.traffic.submit(f"{KZ}/officer", KZ, "escort.note", trip.mrn, note))
    page = computers.enter(corridor)
    go(page, f"#/sign/escort.note/{trip.mrn}")
    expect(page.locator("[name=settles]")).to_contain_text("Marked by hand")


def test_a_recall_whose_file_is_absent_can_be_acknowledged(corridor, computers):
    suspect = f"{KZ}/system"
    note = opening_note(suspect, "A stolen key", bytes(32))
    corridor.do(corridor.running.traffic.submit(f"{CN}/officer", CN, "registry.note", suspect, note))
    page = computers.enter(corridor)
    go(page, f"#/participant/{suspect}")
    page.locator("#notes a").click()
    expect(page.locator("main")).to_contain_text("does not have the reviewed list")
    press(page, "Acknowledge")
    page.click("[data-sign]")
    expect(page.locator("#recalled")).to_be_visible()
    expect(page.locator("[data-step]")).to_have_count(0)
