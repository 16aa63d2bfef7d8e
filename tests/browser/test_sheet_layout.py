"""A broker points at the parts of a sheet, confirms once, and changes files. All files are model-written."""

from playwright.sync_api import expect

from tests.support.browser.console import replace_file, sign, upload
from tests.support.formats.sheets import as_csv, as_xlsx, rows_of
from tests.support.harnesses.demo_network import KZ

TURKISH = """Fatura no: {number}
Satıcı;{seller}
Alıcı;Tacheng Homeware
Ürün;GTİP;Miktar;Brüt;Tutar
Halı;570110;40;520;8000
Havlu;630260;900;310;2700
"""
FIRST = TURKISH.format(number="UT-7", seller="Urzhar Tekstil") + "Toplam;;940;830;10700"
NEXT = TURKISH.format(number="UT-8", seller="Urzhar Tekstil") + "Perde;630392;60;70;900\nToplam;;1000;900;11600"


def drop(page, name, text):
    replace_file(page, name, as_csv(rows_of(text)))
    expect(page.locator(".sheet-layout h3")).to_have_text(name)


def field(page, name):
    return page.locator(f"[name='content.{name}']")


def lodged(corridor, page):
    expect(page.locator("main")).to_contain_text("Filled in from")
    ucr = page.input_value("[name=subject]")
    sign(page)
    content = corridor.do(corridor.running.clients[KZ].open_content(ucr))["content"]
    page.click("main a[href='#/lodge']")
    assert (content["consignor"], content["consignee"]) == ("Urzhar Tekstil", "Tacheng Homeware")
    assert {(each["quantities"][0]["unit"], each["value"]["currency"]) for each in content["goods"]} == {("H87", "TRY")}
    return content["documents"][0]["number"], [
        (
            each["description"],
            each["hs"],
            each["quantities"][0]["amount"],
            each["gross_mass_g"],
            each["value"]["amount"],
        )
        for each in content["goods"]
    ]


def test_a_sheet_in_an_unknown_language_takes_at_most_twelve_actions_and_the_next_one_none(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    actions = [
        lambda: drop(page, "first.csv", FIRST),
        lambda: page.click("[data-cell=A1]"),
        lambda: page.click("[data-cell=B2]"),
        lambda: page.click("[data-cell=B3]"),
        lambda: page.get_by_label("What column C holds").select_option("quantity"),
        lambda: page.get_by_label("What column D holds").select_option("gross_mass"),
        lambda: page.get_by_label("What column E holds").select_option("value"),
        lambda: page.select_option("[data-key=unit]", "H87"),
        lambda: page.select_option("[data-key=mass_unit]", "kg"),
        lambda: page.select_option("[data-key=currency]", "TRY"),
        lambda: page.click("#confirm-layout"),
    ]
    assert len(actions) <= 12
    for act in actions:
        expect(field(page, "goods.0.hs")).to_have_value("")
        act()
    goods = [("Halı", "570110", "40", 520_000, 800_000), ("Havlu", "630260", "900", 310_000, 270_000)]
    assert lodged(corridor, page) == ("UT-7", goods)

    drop(page, "other.csv", FIRST.replace("Urzhar Tekstil", "Ayagoz Dokuma"))
    expect(page.locator(".sheet-doubts")).to_contain_text("confirmed for another supplier")
    page.select_option("[data-key=currency]", "EUR")
    page.click("#confirm-layout")
    expect(field(page, "consignor")).to_have_value("Ayagoz Dokuma")

    drop(page, "next.csv", NEXT)
    assert lodged(corridor, page) == ("UT-8", [*goods, ("Perde", "630392", "60", 70_000, 90_000)])

    drop(page, "cut.csv", NEXT.rpartition("\n")[0])
    expect(page.locator(".sheet-doubts")).to_contain_text("had a total")
    page.click("#forget-answers")
    expect(page.get_by_label("What column C holds")).to_have_value("none")


def test_the_sheet_the_rows_a_cell_and_a_rare_unit_are_chosen_with_keys(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    table = "Goods;HS code;Qty;G.W. (kg)\nHide;410792;800;61\nSuede;411410;300;22\nSample;411410;2;1"
    upload(page, "#import", "hides.xlsx", as_xlsx(rows_of(table), May=rows_of(f"Copy;<b>Altai</b>\n{table}")))
    page.get_by_label("May", exact=True).click()
    page.get_by_role("checkbox", name="Goods").click()
    expect(page.locator(".sheet-layout h3")).to_have_text(["hides.xlsx · May"])
    page.press("[data-cell=A1]", "ArrowRight")
    page.keyboard.press("2")
    expect(page.locator(".sheet-header")).to_contain_text("<b>Altai</b>")
    page.fill("[data-key=items]", "3-4")
    page.keyboard.press("Enter")
    expect(page.locator(".sheet-items li")).to_have_count(2)
    expect(page.locator("#confirm-layout")).to_be_disabled()
    page.select_option("[data-key=unit]", "other")
    page.get_by_placeholder("FTK").fill("ftk")
    page.keyboard.press("Enter")
    page.click("#confirm-layout")
    expect(field(page, "goods.1.quantities.0.unit")).to_have_value("FTK")
    expect(field(page, "gross_mass_g")).to_have_value("83")


def test_only_typed_values_survive_a_change_of_file(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    reference = page.input_value("[name=subject]")
    header = "Seller: Ili Lights\nBuyer: Sham\nInvoice No: L-3\nContainer: CSQU3054383\n"
    drop(page, "lamps.csv", f"{header}Goods;HS code;G.W. (kg)\nLamp;940521;120")
    field(page, "consignee").fill("Nur")
    field(page, "goods.0.gross_mass_g").fill("125")
    upload(page, "[name='content.documents.0.file']", "invoice.pdf", b"%PDF-1.7 lamps")
    drop(page, "fans.csv", "Goods;HS code;Amount (USD)\nFan;841451;800")
    for name, value in {"goods.0.hs": "841451", "consignee": "Nur", "consignor": "", "gross_mass_g": ""}.items():
        expect(field(page, name)).to_have_value(value)
    for name in ("documents.0.number", "containers.0"):
        expect(field(page, name)).to_have_count(0)
    expect(page.locator("[name=subject]")).to_have_value(reference)


def test_the_grid_opens_at_the_items_with_every_column(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"}, viewport={"width": 1366, "height": 800})
    head = "Invoice No: W-1\nSeller: Wide Trade LLP\nBuyer: Dala Inc 12 Abai Road\n"
    terms = "The goods remain the property of the supplier until they are paid for in full\n" * 16
    table = "Marks;Description;Model;HS code;Quantity;Unit;Cartons;Net weight (kg);Gross weight (kg);Amount (USD)\n"
    drop(page, "wide.csv", head + terms + table + "N/M;Kettle;K-170;851679;600;pcs;50;580;610;3000")
    for address in ("A21", "J21"):
        expect(page.locator(f"[data-cell={address}]")).to_be_in_viewport(ratio=0.9)
    expect(page.locator(".sheet-doubts")).to_contain_text("seems to include an address")
    expect(page.locator("[data-total=quantity]")).to_contain_text("600 pcs")
    expect(page.locator("[data-total=value]")).to_contain_text("3,000.00 USD")
    page.click("[data-point=consignee]")
    expect(page.locator("[data-cell=A3]")).to_be_in_viewport()


def test_a_csv_file_in_a_code_page_is_read_once_the_broker_has_chosen_its_encoding(corridor, computers):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"}, language="kk")
    kazakh = "Наименование;Код ТН ВЭД;Вес брутто, кг\nБидай ұны;110100;500\n".encode("kz1048")
    chinese = "品名,商品编码,毛重(kg)\n轮胎,401110,500\n".encode("gbk")
    for data, encoding, name in ((kazakh, "kz1048", "Бидай ұны"), (chinese, "gb18030", "轮胎")):
        replace_file(page, f"{encoding}.csv", data)
        expect(page.locator("[role=alert]")).to_contain_text("қай кодтауда екені көрсетілмеген")
        page.click(f"[data-encoding={encoding}]")
        expect(field(page, "goods.0.description")).to_have_value(name)

    # A changed layout reads the file again.
    page.get_by_label("C бағанында не бар").select_option("net_mass")
    expect(page.locator("#confirm-layout")).to_be_visible()
    expect(page.locator(".sheet-items")).to_contain_text("轮胎")
