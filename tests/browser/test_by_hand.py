"""A post without gate devices: officers sign every step of a truck, and rule on one whose record is wrong."""

import re
import time

from playwright.sync_api import expect

from comity._contracts.escort.special_cases import GENERAL_FORMS
from comity._nodes.demo.pictures import picture
from tests.browser.scenes import address
from tests.support.browser.console import PHONE, confirm, downloaded, give_reason, go, sign
from tests.support.harnesses.demo_network import CN

COUNT_CLICKS = "() => { window.clicks = 0; addEventListener('pointerdown', () => { clicks += 1; }, true); }"
HISTORY = """async (mrn) =>
  (await (await import("./screens/records/profiles.js")).fetchView("escort", mrn)).history"""


def type_into(page, name, text):
    """Type without a click: the form must have put the cursor there."""
    expect(page.locator(f"[name='{name}']")).to_be_focused()
    page.keyboard.type(text)


def read_and_sign(page, trip):
    type_into(page, "mass_g", f"{trip.mass_g / 1e6} t")
    page.check("input[value=intact]")
    sign(page)


def follow(page, event):
    page.click(f".primary[data-next='escort.{event}']")


def test_a_truck_is_moved_from_its_plan_to_its_discharge_in_at_most_25_clicks(computers, corridor):
    trip = corridor.trip()
    corridor.do(trip.declare())
    corridor.do(trip.plan())
    kz, cn = computers.enter(corridor), computers.enter(corridor, authority=CN)
    for page in (kz, cn):
        page.evaluate(COUNT_CLICKS)

    kz.locator("#work tr", has_text=trip.mrn).locator("[data-action='escort.load']").click()
    type_into(kz, "mass_g", str(trip.mass_g // 1000))
    sign(kz)
    follow(kz, "seal")
    type_into(kz, "seals.0.id", f"hs {corridor.serial():07}")
    kz.check("[data-name='seals.0.class'][value=H]")
    with kz.expect_file_chooser() as choosing:
        kz.click("#decision .drop-zone")
    choosing.value.set_files({"name": "seal.jpg", "mimeType": "image/jpeg", "buffer": picture("seal", trip.mrn)})
    sign(kz)
    follow(kz, "start")
    confirm(kz)
    follow(kz, "offer")
    read_and_sign(kz, trip)

    cn.locator("#work tr", has_text=trip.mrn).locator("[data-action='escort.accept']").click()
    read_and_sign(cn, trip)
    follow(cn, "arrive")
    confirm(cn)
    follow(cn, "unload")
    type_into(cn, "mass_g", str(trip.mass_g // 1000))
    cn.check("[data-name=as_declared][value=true]")
    cn.check("input[value=intact]")
    sign(cn)

    record = corridor.record(trip)
    assert (record["state"], record["finding_details"]) == ("discharged", [])
    assert set(record["masses_g"].values()) == {trip.mass_g}
    assert kz.evaluate("clicks") + cn.evaluate("clicks") <= 25

    # The carrier is shown by its name, and its name finds the truck.
    expect(cn.locator("#journey")).to_contain_text("Baketu Logistics")
    go(cn, address("search", "zhetysu trans"))
    expect(cn.locator("tr", has_text=trip.mrn)).to_contain_text("Zhetysu Trans")
    assert trip.mrn in downloaded(cn, ".table-foot button:has-text('CSV')").decode()


def test_a_driving_truck_has_its_next_step_as_the_main_button_and_a_position_is_typed_in_degrees(computers, corridor):
    trip = corridor.offered()
    corridor.do(trip.answer())
    page = computers.enter(corridor, authority=CN, language="ru", link={"to": f"movement/{trip.mrn}"})
    page.click("#next-step .primary[data-action='escort.arrive']")
    page.click("[data-back]")
    page.click("#decision summary")
    expect(page.locator(".with-unit")).to_contain_text("UTC+8")
    page.fill("[name='fix.at_ms']", local_time(time.time(), 8))
    page.fill("[name='fix.latitude_udeg']", "46.697")
    page.fill("[name='fix.longitude_udeg']", "82,815001°")
    sign(page)
    history = page.evaluate(HISTORY, trip.mrn)
    (position,) = [each["payload"]["fix"] for each in history if each["kind"] == "escort.arrive"]
    assert (position["latitude_udeg"], position["longitude_udeg"]) == (46_697_000, 82_815_001)

    page.set_viewport_size(PHONE)
    here = page.url
    page.click(".menu-button")
    expect(page.locator(".menu-backdrop")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator(".sidebar")).to_be_hidden()
    assert page.url == here


def local_time(moment_s, ahead_h):
    return time.strftime("%Y-%m-%dT%H:%M", time.gmtime(moment_s + ahead_h * 3600))


def countersign(page, shown):
    expect(page.locator("#decision .notice")).to_contain_text(shown)
    page.check("[data-name='#terms'][value=theirs]")
    give_reason(page, "checked")
    sign(page)


def test_a_programs_ruling_that_nothing_was_removed_is_countersigned_in_the_same_terms(computers, corridor):
    trip = corridor.offered()
    terms = {"result": "handed_over", "happened_ms": int(time.time() * 1000), "goods_g": trip.mass_g, "removed": []}
    corridor.do(
        trip.traffic.submit("kz-kgd/officer", "kz-kgd", "escort.rule", trip.mrn, {**terms, "reason": "checked"})
    )
    cn = computers.enter(corridor, authority=CN)

    go(cn, address("sign", "escort.rule", trip.mrn))
    countersign(cn, "Any removals on record are cancelled")

    assert corridor.record(trip)["state"] == "handed_over"


def test_a_joint_ruling_states_the_account_and_the_page_shows_its_equation(computers, corridor):
    trip = corridor.offered()
    kz, cn = computers.enter(corridor), computers.enter(corridor, authority=CN)
    go(kz, address("sign", "escort.rule", trip.mrn))
    kz.check("[data-name=result][value=returned]")
    kz.fill("[name=happened_ms]", local_time(time.time() + 59, 5))
    expect(kz.locator("[name=goods_g], [name='#divided'], #removals")).to_have_count(0)
    kz.check("[name='#restates']")
    expect(kz.locator("[name='account.0.status']")).to_have_value("returned")
    kz.check("[data-name=result][value=handed_over]")
    expect(kz.locator("[name='account.0.status']")).to_have_value("crossed")
    kz.fill("[name='account.0.mass_g']", str(trip.mass_g // 1000 - 2000))
    expect(kz.locator("#ruled-total .notice")).to_have_class(re.compile("warning"))
    kz.click("[data-add=account]")
    kz.fill("[name='account.1.ucr']", trip.ucr)
    kz.fill("[name='account.1.mass_g']", "2 t")
    kz.select_option("[name='account.1.status']", "seized")
    expect(kz.locator("#ruled-total .notice")).not_to_have_class(re.compile("warning"))
    give_reason(kz, "checked")
    sign(kz)
    cn.locator("#work tr", has_text=trip.mrn).locator("[data-action='escort.rule']").click()
    countersign(cn, "Seized")
    assert corridor.record(trip)["balance"]["seized_g"] == 2_000_000
    go(cn, address("movement", trip.mrn))
    expect(cn.locator("#balance")).to_contain_text(re.compile(r"loaded = .* crossed \+ 2,000\skg seized"))


def test_a_ruling_keeps_goods_that_were_seized_at_home_from_counting_as_exported(computers, corridor):
    trip = corridor.offered()
    kz, cn = computers.enter(corridor), computers.enter(corridor, authority=CN)
    go(kz, address("sign", "escort.amend", trip.mrn, "seize"))
    kz.fill("[name='removed.0.mass_g']", "2 t")
    give_reason(kz, "legal_order")
    sign(kz)

    def rule(status):
        go(kz, address("movement", trip.mrn))
        go(kz, address("sign", "escort.rule", trip.mrn))
        kz.check("[data-name=result][value=handed_over]")
        kz.fill("[name=happened_ms]", local_time(time.time() + 59, 5))
        kz.check("[name='#restates']")
        expect(kz.locator("[data-name='account.1.abroad'][value=false]")).to_be_checked()
        kz.select_option("[name='account.1.status']", status)
        give_reason(kz, "checked")
        sign(kz)
        go(cn, address("movement", trip.mrn))
        cn.click("main .primary[href*='escort.rule']")
        countersign(cn, status.capitalize())
        return {(each["status"], each["crossed"]) for each in corridor.record(trip)["account"]}

    assert rule("seized") == {("crossed", True), ("seized", False)}
    # A form that is filled before the other side's signature has reached the page is rightly refused.
    go(kz, address("movement", trip.mrn))
    expect(kz.locator("main .badge", has_text="Handed over").first).to_be_visible()
    assert rule("crossed") == {("crossed", True)}


def test_an_officer_ends_a_movement_with_one_form_that_offers_what_is_possible(computers, corridor):
    trip, kz = corridor.offered(), computers.enter(corridor)
    go(kz, address("movement", trip.mrn))
    offered = kz.locator("#next-step [data-action]")
    expect(offered.first).to_be_attached()
    events = {each.get_attribute("data-action").removeprefix("escort.") for each in offered.all()}
    assert "end" in events
    assert not events & GENERAL_FORMS.keys()
    go(kz, address("sign", "escort.end", trip.mrn))
    expect(kz.locator("[data-name=result]")).to_have_count(2)
    kz.check("[data-name=result][value=returned]")
    give_reason(kz, "health")
    sign(kz)
    assert corridor.record(trip)["state"] == "returned"


def test_a_dispute_that_an_earlier_program_has_signed_is_countersigned_in_the_same_form(computers, corridor):
    trip, kz = corridor.disputed(), computers.enter(corridor)
    corridor.decided_by_the_other_side(trip)
    go(kz, address("movement", trip.mrn))
    kz.click("#next-step .primary[data-action='escort.resolve']")
    kz.check("[data-name=decision][value=handed_over]")
    give_reason(kz, "checked")
    sign(kz)
    assert corridor.record(trip)["state"] == "handed_over"


def test_a_ruling_denies_reports_and_a_later_one_lifts_its_breaches(computers, corridor):
    trip = corridor.offered()
    kz, cn = computers.enter(corridor), computers.enter(corridor, authority=CN)
    # The truck really crossed two hours before the gate's reports, with more than was declared.
    go(kz, address("sign", "escort.rule", trip.mrn))
    kz.check("[data-name=result][value=handed_over]")
    kz.fill("[name=happened_ms]", local_time(time.time() - 7200, 5))
    kz.check("[name='#restates']")
    kz.fill("[name='account.0.mass_g']", "90 t")
    kz.fill("[name=loaded_g]", "90 t")
    give_reason(kz, "outage")
    sign(kz, "refused")
    expect(kz.locator(".progress")).to_contain_text("mark the report as wrong")
    kz.click("[data-retry]")
    expect(kz.locator("[data-name=denies]")).to_have_count(3)
    for report in kz.locator("[data-name=denies]").all():
        report.check()
    sign(kz)
    cn.locator("#work tr", has_text=trip.mrn).locator("[data-action='escort.rule']").click()
    countersign(cn, re.compile(r"Offered.*90,000\skg|90,000\skg.*Offered"))
    record = corridor.record(trip)
    assert (record["state"], [lot["mass_g"] for lot in record["lots"]]) == ("handed_over", [90_000_000])
    assert [step["void"] for step in record["steps"] if step["what"] == "offered"] == [True]
    assert "excess" in {each["kind"] for each in record["breaches"]}

    # Both were wrong: it crossed just now, with what was declared.
    go(cn, "#/help")
    go(cn, address("sign", "escort.rule", trip.mrn))
    cn.check("[data-name=result][value=handed_over]")
    cn.fill("[name=happened_ms]", local_time(time.time() + 59, 8))
    cn.check("[name='#restates']")
    for name in ("account.0.mass_g", "loaded_g"):
        cn.fill(f"[name='{name}']", str(trip.mass_g // 1000))
    cn.check("[name=lift_breaches]")
    give_reason(cn, "data_error")
    sign(cn)
    go(kz, address("movement", trip.mrn))
    kz.click("#next-step .primary[data-action='escort.rule']")
    countersign(kz, "Lift the breaches")
    record = corridor.record(trip)
    assert (record["breaches"], [lot["mass_g"] for lot in record["lots"]]) == ([], [trip.mass_g])
    assert [(each["status"], each["mass_g"]) for each in record["account"]] == [("crossed", trip.mass_g)]
    expect(kz.locator("#rulings")).to_contain_text(re.compile("breaches lifted", re.I))
