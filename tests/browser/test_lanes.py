"""The lanes' screen, with real lanes."""

from contextlib import aclosing

from playwright.sync_api import expect

from comity._ledger.algorithms import PrivateKey
from comity._nodes.demo.lanes.devices import running_lane
from comity._nodes.demo.participants import Participants
from tests.browser.lanes_support import TARE_G, at_the_border, bakhty_lane, drive_in, entered
from tests.support.browser.console import PHONE, accessibility_faults, give_reason, go, overflows, sign, speak
from tests.support.harnesses.demo_network import KZ
from tests.support.waiting import PATIENCE_S, wait_until


def case_of(page, trip):
    return page.locator(f".lane-case[data-movement='{trip.mrn}']")


def test_a_misread_plate_at_a_real_bridge_is_settled_by_keyboard(corridor, computers, tmp_path):
    network, who = corridor.running, "kz/bakhty/bridge-9"
    key = network.keys[who] = PrivateKey.generate()
    cast, trip = Participants(network.running, network.keys, tmp_path), at_the_border(corridor, "CN/新G52317", "cn")
    corridor.do(
        cast.submit(
            f"{KZ}/registrar",
            "registry.enrol",
            who,
            {"roles": ["terminal"], "key": key.public.cose_key, "steps": ["accept"]},
        )
    )
    page = computers.enter(corridor, link={"to": "lanes"})
    tile, case = page.locator(f"[data-lane='{who}']"), case_of(page, trip)
    with entered(corridor, aclosing(cast), running_lane(cast, who, ["accept"], tmp_path / "Entry 9")) as (_, devices):
        seals = [each["id"] for each in corridor.record(trip)["seals"]]
        corridor.do(devices.read(plate="CN/新G58817", containers=[trip.container], seals=seals))
        corridor._loop.call_soon_threadsafe(devices.weigh, (trip.mass_g + TARE_G) // 1000 + 6)
        expect(case.locator("mark")).to_have_text(["8", "8"])  # and not the 6 kg
        expect(case.locator("[data-part=vehicle] td")).to_have_text(["CN 新G58817", "CN 新G52317", "CN 新G52317"])
        expect(case.locator(".photo img")).to_have_count(2)
        go(page, f"#/movement/{trip.mrn}")
        expect(page.locator("#next-step .primary")).to_have_attribute("data-action", "escort.answer")
        expect(page.locator("#sides mark, #sides .differs")).to_have_text(["8", "8"])
        go(page, "#/lanes")
        expect(case.locator("[data-answer].primary")).to_have_text("The plate was misread")
        for name in ("j", "Tab", "Enter"):
            page.keyboard.press(name)
        expect(page.locator(".prediction")).to_have_attribute("data-state", "offered")
        assert not devices.opened.is_set()
        page.set_viewport_size({"width": 1366, "height": 768})
        expect(page.locator("[data-sign]")).to_be_in_viewport(ratio=1)
        page.press("[data-sign]", "Enter")
        corridor.do(devices.opened.wait())
    expect(tile).to_contain_text("No signal")
    expect(tile.locator(".plate, .lane-barrier")).to_have_count(0)


def test_a_light_truck_is_sent_aside_its_carrier_hears_of_it_and_rows_stay_still(corridor, computers, tmp_path):
    light, dirty = (at_the_border(corridor, each) for each in ("KZ/407KTA18", "KZ/215MRB18"))
    cast = Participants(corridor.running.running, corridor.running.keys, tmp_path)
    page = computers.enter(corridor, link={"to": "lanes"})
    case = case_of(page, light)

    def instructions():
        return [
            (each.lane, each.action, each.place)
            for each in corridor.do(cast.connection(light.carrier).movement(light.mrn).instructions())
        ]

    with entered(corridor, aclosing(cast), bakhty_lane(corridor, "Exit", 1)) as (_, lane):
        visit = drive_in(corridor, lane, light, short_kg=900)
        expect(case.locator(".primary")).to_have_text("Send aside")
        expect(case.locator(".cause")).to_have_attribute("data-part", "mass")
        case.locator(".primary").click()
        assert visit.result(PATIENCE_S)
        expect(page.locator("#aside li")).to_contain_text("KZ 407KTA18")
        assert instructions() == [("Exit 1", "aside", "Bay A")]
        visit = drive_in(corridor, lane, dirty, is_dirty=True)
        expect(case_of(page, dirty).locator("mark")).to_have_count(2)
        assert accessibility_faults(page) == []
        case.locator("[data-order=recall]").click()
        wait_until(lambda: instructions() == [("Exit 1", "return", "")], "the recall")
        expect(case.locator(".lane-actions [aria-disabled=true]")).to_have_count(4)
        page.mouse.move(0, 0)
        expect(case).to_have_count(0)
        page.set_viewport_size(PHONE)
        speak(page, "kk")
        assert not overflows(page)
        page.evaluate("scrollTo(0, 0)")
        expect(case_of(page, dirty).locator("h2")).to_be_in_viewport()
        assert case_of(page, dirty).bounding_box()["y"] < page.locator(".lane-tiles").bounding_box()["y"]
        page.route("**/v1/lanes/status", lambda route: route.abort())
        expect(page.locator(".lane-tile:not(.silent), .lane-case")).to_have_count(0)
        visit.cancel()


def test_a_hold_from_the_trucks_page_binds_this_side_until_it_is_lifted(corridor, computers):
    trip = at_the_border(corridor, "KZ/512HLD18")
    page = computers.enter(corridor)
    go(page, f"#/movement/{trip.mrn}")
    for label, notices, state in (("Hold the truck", 1, "held"), ("Lift the hold", 0, "at_border")):
        page.locator("a#hold", has_text=label).click()
        give_reason(page, "inspection")
        sign(page)
        go(page, f"#/movement/{trip.mrn}")
        expect(page.locator("#held")).to_have_count(notices)
        assert corridor.record(trip)["state"] == state


def test_an_opening_that_the_barrier_cannot_confirm_is_shown_as_unconfirmed(corridor, computers):
    page = computers.enter(corridor)
    truck = {"visit": 1, "in_lane": True, "action": "go", "why": "", "waited_ms": 0, "vehicle": "KZ/778ABC18"}
    lane = {"terminal": "kz/bakhty/exit", "silent": False, "devices": [], "trucks": [truck | {"read": {}}]}
    lanes = [lane | {"lane": f"Exit {number}", "unconfirmed_barrier": number == 2} for number in (1, 2)]
    page.route("**/v1/lanes/status*", lambda route: route.fulfill(json={"lanes": lanes}))

    go(page, "#/lanes")

    expect(page.locator(".lane-barrier")).to_have_text(["Open", "Opening unconfirmed"])


def test_only_the_wrong_characters_are_marked(call):
    pairs = [("778ABC", "778ABC"), ("78ABC", "718ABC"), ("7718ABO", "718ABC")]
    found = call([["en", "screens/movement/characters", "aligned", *each] for each in pairs])
    assert [[text for text, differs in each if differs] for each in found] == [[], [""], ["7", "O"]]
