"""The goods editor: pasting, filling down, remembered codes, what a change clears, and an officer's correction."""

import re

from playwright.sync_api import expect

from comity._api.documents.attachments.documents import Document
from tests.browser import scenes
from tests.browser.scenes import address, opened_content, say
from tests.support.browser.console import give_reason, go, paste, sign, upload
from tests.support.formats.r055 import wheat
from tests.support.harnesses.demo_network import KZ

ITEMS = "screens/lodging/items"
SETTING = {"country": "CN", "currency": "USD"}


def cell(row, name):
    return f"[name='content.goods.{row}.{name}']"


def test_copied_cells_are_read_as_a_spreadsheet_writes_them(call):
    copied = 'a\t"two\r\nlines, ""quoted"""\r\n\t\r\n"Astana" flour\t12" pipe\r\n\r\n'
    assert call([["en", ITEMS, "cellsOf", copied]]) == [
        [["a", 'two\nlines, "quoted"'], ["", ""], ['"Astana" flour', '12" pipe']]
    ]


def test_a_paste_guesses_no_number_and_writes_nothing_that_does_not_fit(call):
    def pasted(language, at, name, rows):
        return call([[language, ITEMS, "pasted", [{}] * (at + 1), at, name, rows, SETTING]])[0]

    (item,) = pasted("ru", 0, "origin", [["Россия", "1 200,5", "24,110"]])["goods"]
    assert item == {"origin": "RU", "mass_g": 1_200_500, "gross_mass_g": "24,110"}
    assert "at most 999" in pasted("en", 998, "hs", [["100199"]] * 2)["refusal"]
    assert "Columns copied: 3" in pasted("en", 0, "value.amount", [["1", "2", "3"]])["refusal"]


def test_a_description_that_had_two_codes_is_not_remembered(offline):
    goods = [("Bolts", "731815"), ("bolts ", "741533"), ("Nuts", "731816")]
    earlier = [{"status": "released", "content": {"goods": [{"description": d, "hs": hs}]}} for d, hs in goods]
    earlier.append({"status": "rejected", "content": {"goods": [{"description": "Nuts", "hs": "080211"}]}})
    fill = """async (earlier) => {
      const { rememberedGoods, withRememberedCodes } = await import("./screens/lodging/items.js");
      return withRememberedCodes([{ description: "Bolts" }, { description: "NUTS" }], rememberedGoods(earlier));
    }"""
    assert [item.get("hs") for item in offline.evaluate(fill, earlier)] == [None, "731816"]


def test_a_copy_for_another_party_and_other_goods_keeps_nothing_of_the_old_ones(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"as": scenes.DECLARANT, "to": "lodge"})
    upload(page, "#import", "wheat.xml", wheat())
    expect(page.locator(cell(0, "origin"))).to_have_value("KZ")
    description, hs = (page.input_value(cell(0, name)) for name in ("description", "hs"))
    first = f"KZ26-FIRST-{corridor.serial()}"
    page.fill("[name=subject]", first)
    page.fill("[name=consignee_number]", "91654200MA0000001X")
    sign(page)
    page.click("nav a[href='#/lodge']")
    expect(page.locator("[name='content.consignee']")).to_have_value("")
    paste(page, cell(0, "description"), f"{description}\nSomething new\n")
    page.click("[data-remembered]")
    expect(page.locator(cell(0, "hs"))).to_have_value(hs)
    expect(page.locator(cell(1, "hs"))).to_have_value("")

    go(page, address("copy", first))
    number = page.input_value("[name=consignor_number]")
    page.fill("[name='content.consignor']", "The same firm, spelled otherwise")
    expect(page.locator("[name=consignor_number]")).to_have_value("")
    page.click("[data-keep]")
    page.fill("[name='content.consignee']", "Another mill")
    expect(page.locator(".cleared")).to_contain_text("91654200MA0000001X")
    page.fill(cell(0, "hs"), "100590")
    page.fill(cell(0, "description"), "Maize")
    second = page.input_value("[name=subject]")
    sign(page)
    content = opened_content(corridor, second)
    numbers = {party["role"]: party.get("business_number") for party in content["parties"]}
    assert (numbers["consignor"], "consignee" in numbers) == (number, False)
    assert not {"origin", "tariff_codes", "specification"} & set(content["goods"][0])


def test_the_longest_declaration_is_pasted_filled_down_and_walked_by_keyboard(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    for name, text in (("consignor", "A"), ("consignee", "B"), ("gross_mass_g", "2000")):
        page.fill(f"[name='content.{name}']", text)
    paste(page, cell(0, "description"), "".join(f"Part {n}\t\t1.5\r\n" for n in range(999)))
    for name, text in (("hs", "8708 99"), ("origin", "germany")):
        page.fill(cell(0, name), text)
        page.keyboard.press("Control+d")
    assert page.locator(".goods-row:not(.goods-head)").first.bounding_box()["height"] < 45
    page.press(cell(24, "origin"), "Enter")
    expect(page.locator(cell(25, "origin"))).to_be_focused()
    page.keyboard.type("cn")
    page.keyboard.press("ArrowUp")
    expect(page.locator(cell(24, "origin"))).to_be_focused()
    ucr = page.input_value("[name=subject]")
    sign(page)
    assert opened_content(corridor, ucr)["goods"] == [
        {"hs": "870899", "description": f"Part {n}", "origin": "CN" if n == 25 else "DE", "mass_g": 1_500}
        for n in range(999)
    ]


def test_an_officer_corrects_sealed_values_in_the_same_editor(corridor, computers):
    invoice = Document("invoice.pdf", "application/pdf", scenes.INVOICE)
    ucr = scenes.lodge_wheat(corridor, f"KZ26-CORRECT-{corridor.serial()}", invoice)
    before = opened_content(corridor, ucr)
    say(corridor, f"{KZ}/officer", "declaration.control", ucr, {"control": "documentary", "version": 1})
    page = computers.enter(corridor)
    go(page, address("sign", "declaration.control_result", ucr))
    page.check("[data-name=result][value=corrected]")
    page.click("[data-correct]")
    page.fill(cell(0, "origin"), "RU")
    sign(page)
    before["goods"][0]["origin"] = "RU"
    assert opened_content(corridor, ucr) == before

    say(corridor, f"{KZ}/officer", "declaration.release", ucr, {"version": 2})
    go(page, address("sign", "declaration.correct", ucr))
    page.fill(cell(0, "value.amount"), "9000")
    give_reason(page, "data_error")
    page.click("[data-review]")
    expect(page.locator(".review .changes")).to_contain_text(re.compile(r"value per kilogram.*9,000\.00", re.S))
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    record = scenes.record_of(corridor, "declarations", ucr)
    assert (record["version"], record["content"]["value"]) == (3, None)
    assert opened_content(corridor, ucr)["value"] == {"amount": 900_000, "currency": "USD"}
