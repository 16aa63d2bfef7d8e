"""What people type on Russian and Chinese keyboards, and what the console tells them after a mistake."""

from playwright.sync_api import expect

from comity._ledger.algorithms import PrivateKey
from tests.browser.scenes import DECLARANT, address, lodged, record_of, say
from tests.support.browser.console import go, sign, upload
from tests.support.harnesses.demo_network import KZ

FULL_WIDTH = {code: code + 0xFEE0 for code in range(ord("!"), ord("~") + 1)}


def test_a_filter_finds_a_plate_from_any_keyboard(call):
    trip = {"vehicle": "KZ/417BKA18", "mrn": "26KZ000009000900J4", "carrier": "kz/a", "declarations": []}
    typed = ["417ВКА18", "417 вка 18", "417BKA18".translate(FULL_WIDTH), "418ВКА18"]
    assert call([["ru", "screens/fleet/trips", "matches", trip, each] for each in typed]) == [True, True, True, False]


def test_a_national_number_may_have_full_width_digits(computers, corridor):
    ucr = lodged(corridor)
    wrong = f"57608/011125/{corridor.serial():07}"
    right = f"57608/011125/{corridor.serial():07}"
    page = computers.enter(corridor)
    go(page, address("sign", "declaration.register", ucr))
    page.fill("[name=number]", wrong.translate(FULL_WIDTH))
    sign(page)
    expect(page.locator(".page-title")).to_contain_text("Released")
    go(page, address("sign", "declaration.correct_number", ucr))
    page.fill("[name=wrong]", wrong.translate(FULL_WIDTH))
    page.fill("[name=number]", right.translate(FULL_WIDTH))
    page.select_option("[name='reason#code']", "data_error")
    sign(page)
    assert right in record_of(corridor, "declarations", ucr)["numbers"].values()


def test_a_wrong_id_of_a_single_truck_is_marked_in_its_field(computers, corridor):
    page = computers.enter(corridor, "customs.registrar")
    go(page, "#/enrol")
    page.fill("[name=id]", "cn/truck/t-1")
    upload(page, "[name=file]", "truck.pub", PrivateKey.generate().public.cose_key)
    page.click("button:has-text('Check the key')")
    expect(page.locator("form [role=alert]")).to_contain_text("kz/")
    page.fill("[name=id]", f"kz/truck/t-{corridor.serial()}")
    page.click("button:has-text('Check the key')")
    expect(page.locator("[data-review]")).to_be_visible()


def test_a_declarant_is_told_when_a_lodged_declaration_can_be_changed(computers, corridor):
    ucr = lodged(corridor)
    page = computers.enter(corridor, "declarant", link={"as": DECLARANT})
    go(page, address("declaration", ucr))
    expect(page.locator("#amend-later")).to_be_visible()
    say(corridor, f"{KZ}/officer", "declaration.register", ucr, {})
    expect(page.locator("[data-action='declaration.request_amendment']")).to_be_visible()
    expect(page.locator("#amend-later")).to_have_count(0)
