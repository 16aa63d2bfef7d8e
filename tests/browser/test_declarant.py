"""A declarant: from a file to a lodged declaration with its documents, then an amendment, a copy and a draft."""

import io
import re
from pathlib import Path
from urllib.parse import quote

import openpyxl
import pytest
from playwright.sync_api import expect

from tests.browser.scenes import record_of
from tests.support.browser.console import confirm, downloaded, go, replace_file, sign, speak, upload
from tests.support.formats.profiles import NEXT_WHEAT, chinese_import
from tests.support.formats.r055 import wheat
from tests.support.harnesses.demo_network import CN, KZ
from tests.support.waiting import wait_until

DECLARANT = "kz/urzhar-meat"
EXAMPLES = Path(__file__).parents[2] / "docs/examples"
INVOICE = b"%PDF-1.7 the invoice"
GOODS = """Invoice 17
HS code;Description;Net weight, kg;Amount, USD
020230;Beef, frozen;12000;4000
02O442;Mutton;about 900;1200
770000;Offal;100;0
"""


def opened(corridor, ucr, authority=KZ):
    return corridor.do(corridor.running.clients[authority].open_content(ucr))["content"]


def documents(corridor, ucr):
    client = corridor.running.clients[KZ]
    hashes = [each["sha256"] for each in corridor.do(client.documents(ucr)) if each["kind"] == "document"]
    files = [corridor.do(client.open_document(ucr, each)) for each in hashes]
    return {each.name: each.data for each in files}


def fill_in_the_parties(page):
    page.fill("[name='content.consignor']", "Urzhar Meat")
    page.fill("[name='content.consignee']", "Tacheng Cold Chain")


def test_a_declarant_corrects_a_file_attaches_an_invoice_signs_amends_and_copies(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"as": DECLARANT})
    page.click("nav a[href='#/lodge']")
    expect(page.locator("[name='content.origin']")).to_have_value("KZ")
    expect(page.locator("[name='content.destination']")).to_have_value("CN")
    upload(page, "#import", "goods.csv", GOODS.encode())
    expect(page.locator(".goods-row.faulty .goods-number")).to_have_text(["2"])
    expect(page.locator(".error-summary")).to_contain_text("Row 2, HS code")
    expect(page.locator("[name='content.goods.1.mass_g']")).to_have_value("about 900")
    speak(page, "zh")
    expect(page.locator(".error-summary")).to_contain_text("第2行，商品编码")
    speak(page, "en")
    page.fill("[name='content.goods.1.hs']", "0204 42")
    page.fill("[name='content.goods.1.mass_g']", "900")
    fill_in_the_parties(page)
    page.fill("[name='content.gross_mass_g']", "13,500")
    page.fill("[name='content.value.amount']", "5200")
    page.click("[data-add='content.containers']")
    page.fill("[name='content.containers.0']", "csqu 3054384")
    expect(page.locator("[name='content.documents.0.number']")).to_have_value("17")
    upload(page, "[name='content.documents.0.file']", "invoice.pdf", INVOICE)
    ucr = page.input_value("[name=subject]")
    page.click("[data-review]")
    expect(page.locator(".error-summary")).to_contain_text("Container CSQU3054384: the check digit is wrong")
    expect(page.locator(".goods-row.faulty .goods-number")).to_have_text(["3"])
    page.fill("[name='content.containers.0']", "CSQU3054383")
    page.get_by_role("button", name="Remove row 3").click()
    page.press("[name='content.consignor']", "Enter")
    expect(page.locator(".review")).to_contain_text("5,200.00 USD")
    page.click("[data-sign]")
    page.click("[data-follow]")
    expect(page.locator("h1")).to_contain_text(ucr)

    content = opened(corridor, ucr)
    assert content["value"] == {"amount": 520_000, "currency": "USD"}
    assert [(item["hs"], item["mass_g"]) for item in content["goods"]] == [("020230", 12_000_000), ("020442", 900_000)]
    assert not corridor.do(corridor.running.traffic.record(KZ, "declarations", ucr))["content"].get("value")
    assert documents(corridor, ucr) == {"invoice.pdf": INVOICE, "goods.csv": GOODS.encode()}

    go(page, f"#/draft/{ucr}")
    assert b"CSQU3054383" in downloaded(page, "#save-draft")
    go(page, f"#/attach/{ucr}")
    upload(page, "[name='files.0']", "cmr.pdf", b"%PDF-1.7 the waybill")
    sign(page)
    assert documents(corridor, ucr)["cmr.pdf"] == b"%PDF-1.7 the waybill"

    corridor.do(corridor.running.traffic.submit(f"{KZ}/system", KZ, "declaration.register", ucr, {}))
    go(page, f"#/amend/{ucr}")
    expect(page.locator("[name='content.value.amount']")).to_have_value("5,200")
    page.fill("[name='content.goods.1.mass_g']", "950")
    page.fill("[name=reason]", "Weighed again")
    page.click("[data-review]")
    expect(page.locator(".changes tbody td")).to_have_text(["Goods · № 2 · Net mass", "900 kg", "950 kg"])
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")

    go(page, "#/declarations")
    row = page.locator("tr", has_text=ucr)
    expect(row).to_contain_text("Change requested")
    row.get_by_role("link", name="Copy").click()
    page.select_option("[name=currency]", "JPY")
    copy = page.input_value("[name=subject]")
    sign(page)
    assert opened(corridor, copy)["value"] == {"amount": 5_200, "currency": "JPY"}
    assert "attachments" not in opened(corridor, copy)
    assert record_of(corridor, "declarations", copy)["content"]["goods"][0]["description"] == "Beef, frozen"


@pytest.mark.parametrize(("authority", "name"), [(KZ, "wheat-r055.xml"), (CN, "cn-export.xml")])
def test_a_national_declaration_is_lodged_as_it_is_and_only_once(corridor, computers, authority, name):
    page = computers.enter(corridor, "declarant", authority, link={"to": "lodge"})
    for attempt in range(2):
        go(page, "#/lodge")
        upload(page, "#import", name, (EXAMPLES / name).read_bytes())
        expect(page.locator("main")).to_contain_text(f"Filled in from {name}")
        ucr = page.input_value("[name=subject]")
        if attempt:
            page.click("[data-review]")
            expect(page.locator(".error-summary")).to_contain_text("lodged already")
        else:
            sign(page)
            go(page, f"#/declaration/{quote(ucr, safe='')}")
    assert opened(corridor, ucr, authority)["goods"][0]["tariff_codes"]


def test_the_descriptions_of_a_wco_file_are_sealed_without_that_file_and_in_a_copy(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    upload(page, "#import", "wheat.xml", (EXAMPLES / "wheat.xml").read_bytes())
    page.get_by_role("button", name="Do not attach").click()
    page.fill("[name=subject]", "KZ-WCO-DETACHED")
    sign(page)
    go(page, "#/declarations")
    page.locator("tr", has_text="KZ-WCO-DETACHED").get_by_role("link", name="Copy").click()
    page.fill("[name=subject]", "KZ-WCO-COPY")
    sign(page)
    for ucr in ("KZ-WCO-DETACHED", "KZ-WCO-COPY"):
        assert opened(corridor, ucr)["goods"][0]["description"]
        assert record_of(corridor, "declarations", ucr)["content"]["goods"][0]["description"] is None


@pytest.mark.parametrize(("has_invoice_line", "warnings"), [(False, 0), (True, 1)])
def test_only_an_invoice_line_must_have_the_invoices_currency(corridor, computers, has_invoice_line, warnings):
    text = (EXAMPLES / "wheat.xml").read_text()
    total = '<InvoiceAmount currencyID="EUR">6500</InvoiceAmount>'
    text = text.replace("<GoodsItemQuantity>", f"{total}<GoodsItemQuantity>")
    if has_invoice_line:
        line = '<InvoiceLine><ItemChargeAmount currencyID="USD">7200.50</ItemChargeAmount></InvoiceLine>'
        text = text.replace("</Commodity>", f"{line}</Commodity>")
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    upload(page, "#import", "wheat.xml", text.encode())
    expect(page.locator("main")).to_contain_text("Filled in from wheat.xml")
    page.fill("[name=subject]", f"KZ-WCO-CURRENCY-{warnings}")

    page.click("[data-review]")

    expect(page.locator("#sealed-fields")).to_be_visible()
    expect(page.locator(".concerns li", has_text="but the items are in")).to_have_count(warnings)


AS_SAVED_BY_0_10 = """async () => {
  const { openDraft } = await import("./core/drafts.js");
  const { readKeys, write } = await import("./core/store.js");
  for (const key of await readKeys("drafts")) {
    const { sealsAll, ...values } = await openDraft(key.split("|")[1]).read();
    if (values.subject === "KZ-WCO-OLD-DRAFT") return write("drafts", key, values).then(() => sealsAll);
  }
}"""


def test_a_wco_draft_of_an_earlier_release_publishes_no_description(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    upload(page, "#import", "wheat.xml", (EXAMPLES / "wheat.xml").read_bytes())
    page.get_by_role("button", name="Do not attach").click()
    page.fill("[name=subject]", "KZ-WCO-OLD-DRAFT")
    go(page, "#/declarations")
    wait_until(lambda: page.evaluate(AS_SAVED_BY_0_10))
    go(page, "#/lodge")
    sign(page)
    assert record_of(corridor, "declarations", "KZ-WCO-OLD-DRAFT")["content"]["goods"][0]["description"] is None


def test_the_review_names_the_sealed_fields_and_a_declarant_can_add_the_descriptions(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    fill_in_the_parties(page)
    upload(page, "#import", "pine.csv", b"HS code;Description;Gross weight, kg\n440711;Pine boards;1000\n")
    expect(page.locator(".goods .table-foot")).to_contain_text("Items: 1")
    page.get_by_role("button", name="Do not attach").click()
    page.fill("[name=subject]", "KZ-SEALED-BY-CHOICE")
    page.click("[data-review]")
    expect(page.locator("#open-descriptions")).to_be_visible()
    expect(page.locator("#sealed-fields")).to_contain_text("Consignor")
    expect(page.locator("#sealed-fields")).not_to_contain_text("Description")
    page.click("[data-back]")
    page.check("[name=seal_texts]")
    page.click("[data-review]")
    expect(page.locator("#sealed-fields")).to_contain_text("Description")
    expect(page.locator("#open-descriptions")).to_have_count(0)
    confirm(page)
    assert record_of(corridor, "declarations", "KZ-SEALED-BY-CHOICE")["content"]["goods"][0]["description"] is None


def test_an_error_on_a_later_page_of_a_long_workbook_is_found(corridor, computers):
    book, file = openpyxl.Workbook(), io.BytesIO()
    book.active.append(["HS code", "Description", "Gross weight, kg"])
    for number in range(1, 301):
        book.active.append([None if number == 277 else "440711", f"Pine {number}", 10])
    book.save(file)
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    upload(page, "#import", "notes.txt", b"no table at all")
    expect(page.get_by_role("alert")).to_contain_text("This file cannot be read")
    fill_in_the_parties(page)
    upload(page, "#import", "timber.xlsx", file.getvalue())
    expect(page.locator(".goods .table-foot")).to_contain_text("Items: 300")
    expect(page.locator(".error-summary")).to_have_count(0)
    page.click("[data-review]")
    expect(page.locator(".error-summary")).to_contain_text("in rows 277")
    page.click("[data-faulty]")
    page.fill(".goods-row.faulty [name$=hs]", "440712")
    ucr = page.input_value("[name=subject]")
    sign(page)
    goods = opened(corridor, ucr)["goods"]
    assert (len(goods), goods[276]["hs"]) == (300, "440712")


def test_an_invoice_with_its_packing_list_is_lodged_once_and_the_next_one_too(corridor, computers):
    header = "Seller: Urzhar Mills;;;\nBuyer: Tacheng Bakery;;;\nInvoice No: {};;;\n"
    invoice = header + "Goods;HS code;Qty (pcs);Amount (USD)\nSieve;960400;90;900\nTray;732393;40;800\n"
    packing = header + "Goods;Qty (pcs);CTNS;Total G.W. (kg)\nSieve;60;6;121\nTray;40;10;150\nSieve;30;3;65\n"
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})

    def drop(number, *, is_further=False):
        files = {"invoice.csv": invoice.format(number).encode(), "packing.csv": packing.format(number).encode()}
        page.set_input_files("#import", [{"name": n, "mimeType": "text/csv", "buffer": b} for n, b in files.items()])
        if is_further:
            page.click("#replace-files")
        expect(page.locator(".sheet-header").first).to_contain_text(f"{number} A3")
        return page.input_value("[name=subject]"), files

    ucr, files = drop("UM-1")
    sign(page)
    content = opened(corridor, ucr)
    assert [item["gross_mass_g"] for item in content["goods"]] == [186_000, 150_000]
    assert (content["consignor"], content["documents"][0]["number"]) == ("Urzhar Mills", "UM-1")
    assert documents(corridor, ucr) == files

    page.click("main a[href='#/lodge']")
    assert drop("UM-1")[0] == ucr
    expect(page.locator(".remarks")).to_contain_text(f"{ucr} is lodged with the same load or invoice")
    assert drop("UM-2", is_further=True)[0] != ucr
    expect(page.locator(".remarks li")).to_have_count(0)


def test_a_warning_and_a_refusal_of_the_importer_are_shown_in_the_readers_language(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"}, language="ru")
    goods = b"Description,HS code,Quantity (pcs),Unit price (USD),Amount (USD)\nTea,090210,2,3,70\n"
    upload(page, "#import", "goods.csv", goods)
    expect(page.locator(".remarks li")).to_have_text(["E2: стоимость не равна количеству, умноженному на цену"])
    speak(page, "zh")
    expect(page.locator(".remarks li")).to_have_text(["E2：总价不等于数量乘以单价"])
    for language, refusal in (
        ("zh", "RAR压缩包：应为报关单或商品清单：请先解压"),
        ("ru", "Архив RAR: требуется декларация на товары или список товаров: сначала распакуйте его"),
    ):
        speak(page, language)
        replace_file(page, f"goods-{language}.rar", b"Rar!\x1a\x07\x00")
        expect(page.get_by_role("alert").filter(has_text="RAR")).to_contain_text(refusal)


def test_the_quantities_and_gross_mass_of_a_national_file_are_corrected_in_the_goods_table(corridor, computers):
    page = computers.enter(corridor, "declarant", CN, link={"to": "lodge"}, language="ru")
    upload(page, "#import", "export.xml", (EXAMPLES / "cn-export.xml").read_bytes())
    expect(page.locator("main")).to_contain_text("export.xml")  # the blank form has the same cells
    amount, gross = (f"[name='content.goods.0.{path}']" for path in ("quantities.0.amount", "gross_mass_g"))
    page.fill(amount, "1.234")
    ucr = f"CN26-MEASURES-{corridor.serial()}"
    page.fill("[name=subject]", ucr)
    page.fill("[name='content.goods.0.mass_g']", "900")
    page.fill(gross, "800")
    page.click("[data-review]")
    expect(page.locator(".error-summary li")).to_have_text([re.compile("меньше веса"), re.compile("1.234.*1,234")])
    page.fill(gross, "950,5")
    page.fill(amount, "12 345 678 901,000025")
    page.select_option("[name='content.goods.0.quantities.0.unit']", "LTR")
    page.click("[data-review]")
    expect(page.locator(".review")).to_contain_text("12 345 678 901,000025 л")
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    item = opened(corridor, ucr, CN)["goods"][0]
    assert item["gross_mass_g"] == 950_500
    assert (item["quantities"][0]["amount"], item["quantities"][0]["unit"]) == ("12345678901.000025", "LTR")


def test_a_profile_made_from_one_import_completes_the_next_draft(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"as": DECLARANT})

    def open_draft_of(export):
        go(page, "#/lodge")
        upload(page, "#import", "wheat.xml", export)
        expect(page.locator("[name='content.consignee']")).to_have_value("塔城样例面粉有限公司")
        ucr = page.input_value("[name=subject]")
        sign(page)
        go(page, f"#/draft/{ucr}")

    open_draft_of(wheat(("CMR-604118", "CMR-1")))
    upload(page, "#profile", "broken.toml", b'format = "cn-decmessage"\n[importer]\nname = "A"\nTradeMode = 110')
    expect(page.get_by_role("alert").filter(has_text="broken.toml")).to_contain_text("line 4")
    page.click("#forget-profile")
    expect(page.locator("#missing")).to_contain_text("TradeMode")
    upload(page, "#profile", "filed.xml", chinese_import())
    expect(page.locator("#missing tbody tr")).to_have_count(3)
    assert b'CodeTS = "1001990001"' in downloaded(page, "#save-profile")
    open_draft_of(wheat(*NEXT_WHEAT))
    expect(page.locator("#filled tr", has_text="TradeMode")).to_contain_text(
        "importer.toml, line 5, taken from filed.xml"
    )
    assert b"<FirstQty>21500</FirstQty>" in downloaded(page, "#save-draft")
