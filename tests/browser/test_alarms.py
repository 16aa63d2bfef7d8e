"""An officer settles an alarm in the console, as the guide says, at a real lane that needs its portal's approval."""

from contextlib import aclosing, contextmanager

from playwright.sync_api import expect

from comity._ledger.algorithms import PrivateKey
from comity._nodes.demo.lanes.devices import running_lane
from comity._nodes.demo.participants import Participants
from tests.browser.lanes_support import TARE_G, at_the_border, entered
from tests.support.browser.console import accessibility_faults, give_reason, go, sign
from tests.support.harnesses.demo_network import KZ
from tests.support.waiting import wait_until

COUNT_CLICKS = "() => addEventListener('pointerdown', () => (window.clicks = (window.clicks ?? 0) + 1), true)"
LIFT_AS_A_RELEASED_PROGRAM = """async (mrn) => {
  const { get } = await import("./core/gateway.js");
  await get(`v1/movements/${mrn}/hold`, { method: "PUT", json: { held: false } });
}"""


@contextmanager
def alarm_at_lane(corridor, folder, trip, number, portal):
    """Yield the devices of an exit lane in which this trip's truck stands, after an alarm that names no known plate."""
    network = corridor.running
    who = f"kz/bakhty/portal-lane-{number}"
    key = network.keys[who] = PrivateKey.generate()
    cast = Participants(network.running, network.keys, folder)
    enrolment = {"roles": ["terminal"], "key": key.public.cose_key, "steps": ["offer"]}
    corridor.do(cast.submit(f"{KZ}/registrar", "registry.enrol", who, enrolment))
    lane = running_lane(cast, who, ["offer"], folder / f"Exit {number}", portal=portal)
    with entered(corridor, aclosing(cast), lane) as (_, devices):
        record = corridor.record(trip)
        seals = [each["id"] for each in record["seals"]]
        corridor.do(devices.raise_alarm("KZ/060WWW02"))
        corridor.do(devices.read(plate=record["vehicle"], containers=[trip.container], seals=seals))
        corridor._loop.call_soon_threadsafe(devices.weigh, (trip.mass_g + TARE_G) // 1000)
        yield devices


def name_the_truck(page, plate, button):
    page.locator("nav a[href='#/lanes']").click()
    page.locator("#alarms ~ .lane-board .lane-tiles").wait_for()
    page.click("[name=alarm-truck]")
    page.keyboard.type(plate)
    page.locator("#alarms").get_by_role("button", name=button).click()
    return page.locator("dialog[open]")


def test_a_harmless_alarm_is_settled_in_six_clicks(corridor, computers, tmp_path):
    trip = at_the_border(corridor, "KZ/611FRT18")
    page = computers.enter(corridor)
    page.evaluate(COUNT_CLICKS)
    with alarm_at_lane(corridor, tmp_path, trip, 1, "required") as devices:
        dialog = name_the_truck(page, "611frt18", "Harmless: release the truck")
        expect(dialog.locator("[name=alarm-reason]")).to_be_focused()
        page.keyboard.type("Potash fertiliser")
        assert accessibility_faults(page) == []
        dialog.get_by_role("button", name="Close the alarm").click()
        expect(dialog.locator(".review")).to_contain_text("Alarm: portal")
        expect(page.locator("[name=alarm-truck]")).to_have_count(0)
        assert not devices.opened.is_set()
        # The lane offers the truck at once, so its state need not stay the predicted one, as `confirm` demands.
        page.click("[data-sign]")
        expect(page.locator(".progress")).to_have_attribute("data-state", "final")
        dialog.locator("[data-close]").click()
        wait_until(devices.opened.is_set)
    assert page.evaluate("window.clicks") == 6
    (finding,) = corridor.record(trip)["finding_details"]
    assert (finding["verdict"], finding["reason"]) == ("misread", "Potash fertiliser")


def test_the_reason_of_a_harmless_alarm_waits_for_a_later_answer(corridor, computers, tmp_path):
    trip = at_the_border(corridor, "KZ/619LTR18")
    page = computers.enter(corridor)
    with alarm_at_lane(corridor, tmp_path, trip, 9, "optional"):
        dialog = name_the_truck(page, "619LTR18", "Harmless: release the truck")
        page.fill("[name=alarm-reason]", "Potash fertiliser")
        dialog.get_by_role("button", name="Close the alarm").click()
        dialog.get_by_role("button", name="Answer later").click()

        page.click(f".lane-case[data-movement='{trip.mrn}'] [data-answer][aria-disabled=false]")

        expect(dialog.locator("[name=reason]")).to_have_value("Potash fertiliser")


def test_the_truck_of_a_real_alarm_stays_after_its_finding_is_confirmed_until_the_hold_is_lifted(
    corridor, computers, tmp_path
):
    trip = at_the_border(corridor, "KZ/612SRC18")
    page = computers.enter(corridor)
    case = page.locator(f".lane-case[data-movement='{trip.mrn}']")
    with alarm_at_lane(corridor, tmp_path, trip, 2, "optional") as devices:
        dialog = name_the_truck(page, "612 SRC 18", "Hold the truck")
        expect(dialog).to_contain_text(trip.container)
        dialog.get_by_role("button", name="Close the alarm").click()
        expect(dialog).to_contain_text("KZ 612SRC18 is held")
        dialog.locator("[data-close]").click()
        expect(case.locator("[data-answer]")).to_have_attribute("aria-disabled", "false")
        case.locator("[data-answer]").click()
        dialog.get_by_label("Source found").check()
        give_reason(page, "inspection")
        sign(page)
        dialog.locator("[data-close]").click()
        expect(case).to_contain_text("held after an alarm")
        case.locator("[data-order=read_again]").click()
        expect(case.locator(".lane-case-foot [role=status]")).to_contain_text("done")
        assert not devices.opened.is_set()
        case.get_by_role("button", name="Lift the hold").click()
        expect(dialog).to_contain_text("Alarm confirmed")
        page.fill("[name=hold-reason]", "Source removed")
        page.click("[data-confirm]")
        assert accessibility_faults(page) == []
        assert not devices.opened.is_set()
        page.click("[data-sign]")
        expect(page.locator(".progress")).to_have_attribute("data-state", "final")
        wait_until(devices.opened.is_set)
    go(page, f"#/movement/{trip.mrn}")
    expect(page.locator("#history")).to_contain_text("hold of an alarm lifted by")
    expect(page.locator("main")).not_to_contain_text("reported difference", ignore_case=True)
    assert "Source removed" not in str(corridor.record(trip))


def test_a_lifting_without_its_note_stays_in_the_queue_until_an_officer_signs_it(corridor, computers, tmp_path):
    trip = at_the_border(corridor, "KZ/613NTE18")
    page = computers.enter(corridor)
    with alarm_at_lane(corridor, tmp_path, trip, 3, "optional"):
        dialog = name_the_truck(page, "613NTE18", "Hold the truck")
        dialog.get_by_role("button", name="Close the alarm").click()
        expect(dialog).to_contain_text("KZ 613NTE18 is held")
    page.evaluate(LIFT_AS_A_RELEASED_PROGRAM, trip.mrn)
    go(page, "#/decide")
    page.click(f"#unrecorded [data-movement='{trip.mrn}'] [data-record]")
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    expect(page.locator("#unrecorded")).to_have_count(0)
