"""What a declarant has typed or dropped is part of the draft. Nothing leaves it without a notice."""

import re

import pytest
from playwright.sync_api import expect

from comity._api.messages.formatting import translate
from tests.support.browser.console import go, lock_and_unlock, settled, sign, upload
from tests.support.harnesses.memory_post import AGRO
from tests.support.paths import ROOT
from tests.support.waiting import wait_until

HEADER = "Seller: Urzhar Mills;;;\nBuyer: Tacheng Bakery;;;\nInvoice No: UM-1;;;\n"
FILES = {
    "invoice.csv": f"{HEADER}Goods;HS code;Qty (pcs);Amount (USD)\nSieve;960400;90;900\n".encode(),
    "packing.csv": f"{HEADER}Goods;Qty (pcs);CTNS;Total G.W. (kg)\nSieve;90;9;186\n".encode(),
}
XML = (ROOT / "docs/examples/wheat.xml").read_bytes()
IS_STORED = """async (name) => {
  const { openDraft } = await import("./core/drafts.js");
  return Boolean((await openDraft("declaration.lodge/form").read())?.[name]);
}"""

# The drafts' other transactions wait for this one, as they would for a slow disk.
STALL_DISK = """async () => {
  const { transact } = await import("./core/store.js");
  globalThis.isStalled = true;
  transact(["drafts"], "readwrite", function read(store) {
    store.count().onsuccess = () => globalThis.isStalled && read(store);
  });
}"""


def field(page, name):
    return page.locator(f"[name='content.{name}']")


def drop(page, files, answer=""):
    page.set_input_files("#import", [{"name": n, "mimeType": "text/plain", "buffer": b} for n, b in files.items()])
    if answer:
        page.click(answer)
    expect(page.locator("main")).to_contain_text(f"Filled in from {', '.join(files)}")


def reload_once_stored(page, name):
    wait_until(lambda: page.evaluate(IS_STORED, name))
    page.reload()
    settled(page)


def add_certificate(page):
    page.click("[data-add='content.documents']")
    field(page, "documents.0.kind").select_option("phytosanitary certificate")
    field(page, "documents.0.number").fill("PH-77")
    upload(page, "[name='content.documents.0.file']", "health.pdf", b"%PDF-1.7 health")


def signed_content(console, page):
    sign(page)
    return console.gateway.ask(f"declarations/{console.post.last_statement.sub}/content")["content"]


def test_a_packing_list_is_still_attached_after_a_reload(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, FILES)

    reload_once_stored(page, "original")

    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv, packing.csv")
    assert len(signed_content(console, page)["attachments"]) == 2


def test_a_declarants_own_fields_are_never_called_confidential(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, FILES)
    sign(page)
    held = []
    page.route(re.compile("/content"), lambda route: held.append(route))

    with page.expect_request(re.compile("/content")):
        page.evaluate("(ucr) => { location.hash = `#/declaration/${ucr}`; }", console.post.last_statement.sub)

    expect(page.locator("#goods")).to_contain_text("960400")
    assert "confidential" not in page.locator("main").inner_text()
    held[0].continue_()
    expect(page.locator("main")).to_contain_text("Tacheng Bakery")
    assert "confidential" not in page.locator("main").inner_text()


def test_files_that_are_detached_go_together(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, FILES)

    page.get_by_role("button", name="Do not attach").click()

    assert "attachments" not in signed_content(console, page)


def test_a_sheet_whose_layout_is_not_confirmed_yet_outlasts_a_reload(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    upload(page, "#import", "mill.csv", b"Seller: Dala Inc 12 Abai Road;;\nGoods;HS code;G.W. (kg)\nSieve;960400;9\n")

    reload_once_stored(page, "unconfirmed")
    page.click("#confirm-layout")

    expect(field(page, "goods.0.description")).to_have_value("Sieve")


def test_a_typed_reference_and_certificate_outlast_every_file(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    page.fill("[name=subject]", "KZ-TYPED-1")
    add_certificate(page)

    drop(page, FILES)
    drop(page, {"wheat.xml": XML}, "#replace-files")

    expect(page.locator(".replaced")).to_have_count(0)
    certificate = signed_content(console, page)["documents"][0]
    assert console.post.last_statement.sub == "KZ-TYPED-1"
    assert certificate["number"] == "PH-77"
    assert certificate["sha256"]


def test_a_file_replaces_the_proposed_reference(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    proposed = page.input_value("[name=subject]")

    drop(page, {"wheat.xml": XML})

    expect(page.locator("[name=subject]")).not_to_have_value(proposed)


def test_a_notice_names_the_entries_that_a_file_has_replaced(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, FILES)
    field(page, "consignee").fill("Nur Bakery")
    field(page, "goods.0.description").fill("Flour sieve")
    upload(page, "[name='content.documents.0.file']", "scan.pdf", b"%PDF-1.7 invoice")

    drop(page, {"wheat.xml": XML}, "#replace-files")

    expect(page.locator(".replaced li")).to_have_text(["Consignee: Nur Bakery", "Documents: scan.pdf", "Goods"])
    page.click("#undo-file")
    expect(field(page, "consignee")).to_have_value("Nur Bakery")
    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv, packing.csv")


def test_the_page_asks_before_it_closes_only_while_a_draft_is_not_stored_yet(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, FILES)
    page.evaluate(STALL_DISK)
    field(page, "consignee").press_sequentially("Yili ")
    typed = field(page, "consignee").input_value()

    with page.expect_event("dialog") as question:
        page.evaluate("setTimeout(() => location.reload())")
    question.value.dismiss()
    page.evaluate("globalThis.isStalled = false")
    expect(page.locator(".draft-note")).to_be_visible()
    page.reload()

    assert question.value.type == "beforeunload"
    expect(field(page, "consignee")).to_have_value(typed)


@pytest.mark.parametrize("is_reloaded", [False, True])
def test_a_packing_list_that_follows_its_invoice_is_joined_on_request(console, computers, is_reloaded):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"]})
    if is_reloaded:
        reload_once_stored(page, "original")

    upload(page, "#import", "packing.csv", FILES["packing.csv"])
    expect(field(page, "goods.0.hs")).to_have_value("960400")
    page.click("#join-files")

    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv, packing.csv")
    content = signed_content(console, page)
    assert (content["goods"][0]["hs"], content["gross_mass_g"], len(content["attachments"])) == ("960400", 186_000, 2)


@pytest.mark.parametrize(("invoice", "is_known"), [("UM-1", True), ("UM-2", False)])
def test_an_invoice_is_recognised_whatever_documents_were_added_to_it(console, computers, invoice, is_known):
    page = console.enter(computers, AGRO, "lodge")
    page.fill("[name=subject]", "KZ-TYPED-1")
    add_certificate(page)
    drop(page, FILES)
    sign(page)
    go(page, "#/declarations")
    go(page, "#/lodge")

    drop(page, {name: data.replace(b"UM-1", invoice.encode()) for name, data in FILES.items()})

    expect(page.locator(".remarks li", has_text="KZ-TYPED-1")).to_have_count(int(is_known))


def test_a_wrong_encoding_can_be_changed(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    upload(page, "#import", "a.csv", "HS code;Description;Gross weight, kg\n110100;Мука;90\n".encode("cp1251"))
    expect(page.locator("[role=alert] p").first).to_have_text(
        "The file does not say in which encoding its letters are."
    )
    page.click("[data-encoding=windows-1252]")
    expect(field(page, "goods.0.description")).to_have_value("Ìóêà")

    page.click("[data-encoding=windows-1251]")

    expect(field(page, "goods.0.description")).to_have_value("Мука")


def test_what_a_registrar_has_typed_to_enrol_a_device_outlasts_the_lock(console, computers):
    page = console.enter(computers, console.post.enrol("kz-kgd/deputy", "customs.registrar"), "enrol", pin="704913")
    page.fill("[name=id]", "kz/truck/t-77")

    lock_and_unlock(page, "704913")

    expect(page.locator("[name=id]")).to_have_value("kz/truck/t-77")


def test_joining_a_packing_list_keeps_a_typed_code(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"].replace(b"960400", b"")})
    field(page, "goods.0.hs").fill("960400")
    upload(page, "#import", "packing.csv", FILES["packing.csv"])
    page.click("#join-files")

    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv, packing.csv")
    expect(field(page, "goods.0.hs")).to_have_value("960400")
    expect(page.locator(".replaced")).to_have_count(0)


def test_joining_a_packing_list_keeps_the_cells_that_were_edited(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"] + b"Brush;960390;10;50\n"})
    edits = {
        "consignee": "Nur Bakery",
        "goods.0.description": "Flour sieve",
        "goods.0.gross_mass_g": "190",
        "goods.1.value.amount": "60",
    }
    for name, text in edits.items():
        field(page, name).fill(text)
    upload(page, "#import", "packing.csv", FILES["packing.csv"] + b"Brush;10;1;4\n")

    page.click("#join-files")

    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv, packing.csv")
    expect(page.locator(".replaced")).to_have_count(0)
    content = signed_content(console, page)
    assert (content["consignee"], content["gross_mass_g"], content["value"]["amount"]) == (
        "Nur Bakery",
        194_000,
        96_000,
    )
    assert [(each["description"], each["gross_mass_g"], each["packages"]) for each in content["goods"]] == [
        ("Flour sieve", 190_000, 9),
        ("Brush", 4_000, 1),
    ]


def test_a_join_keeps_items_that_were_rewritten_added_and_removed(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"] + b"Brush;960390;10;50\nScoop;821599;5;20\n"})
    page.get_by_role("button", name="Add an item").click()
    edits = {
        "0.description": "Flour sieve",
        "0.value.amount": "950",
        "2.description": "Ladle",
        "2.hs": "821591",
        "3.hs": "392410",
        "3.description": "Bowl",
        "3.value.amount": "7",
    }
    for name, text in edits.items():
        field(page, f"goods.{name}").fill(text)
    page.get_by_role("button", name=translate("en", "goods.remove", n=2)).click()
    upload(page, "#import", "packing.csv", FILES["packing.csv"] + b"Brush;10;1;4\nScoop;5;1;2\n")

    page.click("#join-files")

    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv, packing.csv")
    expect(page.locator(".replaced")).to_have_count(0)
    field(page, "goods.2.gross_mass_g").fill("1")
    field(page, "goods.2.packages").fill("1")
    content = signed_content(console, page)
    assert (content["gross_mass_g"], content["value"]["amount"]) == (189_000, 97_700)
    assert [(each["description"], each["hs"], each["gross_mass_g"]) for each in content["goods"]] == [
        ("Flour sieve", "960400", 186_000),
        ("Ladle", "821591", 2_000),
        ("Bowl", "392410", 1_000),
    ]


def test_a_join_asks_before_it_drops_an_edit_and_can_be_undone(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    pallets = FILES["packing.csv"].replace(b"Sieve;90;9;186\n", b"Sieve;40;4;86\nSieve;50;5;100\n")
    drop(page, {"packing.csv": pallets})
    mass = field(page, "goods.0.gross_mass_g")
    mass.fill("87")

    for answer, expected in [("#keep-edits", "87"), ("#lose-edits", "186")]:
        upload(page, "#import", "invoice.csv", FILES["invoice.csv"])
        page.click("#join-files")
        expect(page.locator("[role=alert]")).to_contain_text("Your changes to those items cannot be kept")
        expect(mass).to_have_value("87")
        page.click(answer)
        expect(mass).to_have_value(expected)
    page.click("#undo-file")

    expect(mass).to_have_value("87")


def test_undo_returns_to_the_form_before_another_encoding_and_ends_with_an_edit(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    upload(page, "#import", "a.csv", "HS code;Description;Gross weight, kg\n110100;Мука;90\n".encode("cp1251"))
    page.click("[data-encoding=windows-1251]")
    mass = field(page, "goods.0.gross_mass_g")
    expect(mass).to_have_value("90")
    page.fill("[name=carrier]", "kz/carrier")

    for is_reloaded in (False, True):
        mass.fill("900")
        if is_reloaded:
            expect(page.locator(".draft-note")).to_be_visible()
            reload_once_stored(page, "carrier")
        page.click("[data-encoding=windows-1252]")
        page.click("#lose-edits")
        page.click("#undo-file")

        expect(mass).to_have_value("900")
        expect(field(page, "goods.0.description")).to_have_value("Мука")
        expect(page.locator("[name=carrier]")).to_have_value("kz/carrier")
        expect(page.locator("main")).to_contain_text("Filled in from a.csv")

    page.click("[data-encoding=windows-1252]")
    page.click("#lose-edits")
    expect(page.locator("#undo-file")).to_be_visible()
    mass.fill("91")

    expect(page.locator("#undo-file")).to_have_count(0)


def test_undo_returns_to_the_form_before_all_steps_of_a_change_of_layout(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    field(page, "consignee").fill("Nur Bakery")
    drop(page, {"invoice.csv": FILES["invoice.csv"]})
    edit_first_item(page)
    swap_columns(page)

    page.click("#undo-file")

    expect(field(page, "goods.0.hs")).to_have_value("732393")
    expect(page.get_by_label("What column A holds")).to_have_value("description")
    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv")


def swap_columns(page):
    page.get_by_label("What column A holds").select_option("none")
    page.get_by_label("What column B holds").select_option("description")
    page.click("#confirm-layout")
    page.click("#lose-edits")
    expect(page.locator(".replaced li")).to_have_text(["Goods"])


def edit_first_item(page):
    field(page, "goods.0.hs").fill("732393")
    field(page, "goods.0.hs").blur()


@pytest.mark.parametrize("undone", ["confirmed", "forgotten"])
def test_undo_also_returns_to_the_layout_that_was_kept_before(console, computers, undone):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"]})
    edit_first_item(page)
    swap_columns(page)
    if undone == "forgotten":
        edit_first_item(page)
        for answer in ("#keep-edits", "#lose-edits"):
            page.click("#forget-answers")
            page.click(answer)

    page.click("#undo-file")

    expect(page.locator(".replaced")).to_have_count(0)
    drop(page, {"next.csv": FILES["invoice.csv"]}, "#replace-files")
    expect(field(page, "goods.0.description")).to_have_value("Sieve" if undone == "confirmed" else "960400")


def test_the_notice_drops_what_is_typed_again_and_can_then_be_closed(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    field(page, "consignee").fill("Nur Bakery")
    field(page, "goods.0.description").fill("Flour sieve")
    drop(page, {"wheat.xml": XML})
    expect(page.locator(".replaced li")).to_have_text(["Consignee: Nur Bakery", "Goods"])

    field(page, "consignee").fill("Nur Bakery LLP")

    expect(page.locator(".replaced li")).to_have_text(["Goods"])
    page.click("#close-replaced")
    expect(page.locator(".replaced")).to_have_count(0)
    expect(field(page, "consignee")).to_have_value("Nur Bakery LLP")


def test_undo_restores_what_the_notice_lists_after_further_readings(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    field(page, "consignee").fill("Nur Bakery")
    drop(page, {"invoice.csv": FILES["invoice.csv"]})
    upload(page, "#import", "packing.csv", FILES["packing.csv"].replace(b"Sieve;90", b"Sieve;2000"))
    page.click("#join-files")
    page.get_by_role("button", name="leave it out").click()
    page.click("#confirm-layout")
    expect(field(page, "goods.0.hs")).to_have_value("960400")
    expect(page.locator(".replaced li")).to_have_text(["Consignee: Nur Bakery"])

    page.click("#undo-file")

    expect(field(page, "consignee")).to_have_value("Nur Bakery")


def test_a_typed_part_of_a_field_that_a_reading_keeps_is_not_called_replaced(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": b"Terms: FCA Bakhty\n" + FILES["invoice.csv"]})
    place = page.get_by_label("Place of delivery")
    expect(place).to_have_value("Bakhty")
    place.fill("Tacheng")
    upload(page, "#import", "packing.csv", FILES["packing.csv"])

    page.click("#join-files")

    expect(field(page, "goods.0.gross_mass_g")).to_have_value("186")
    expect(place).to_have_value("Tacheng")
    expect(page.locator(".replaced li")).to_have_count(0)


def test_a_join_keeps_edits_while_the_layout_is_not_confirmed(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"]})
    field(page, "goods.0.hs").fill("732393")
    page.get_by_label("What column D holds").select_option("none")
    expect(page.locator("#confirm-layout")).to_be_enabled()
    expect(field(page, "consignee")).to_have_count(0)  # what was typed now would be lost
    page.get_by_role("button", name="Review and sign").click()
    expect(page.locator(".error-summary li")).to_have_text([re.compile("once you confirm the layout")])
    upload(page, "#import", "packing.csv", FILES["packing.csv"])
    expect(page.locator("main")).to_contain_text("Your answers about the layout are not confirmed")

    page.click("#join-files")

    expect(field(page, "goods.0.hs")).to_have_value("732393")


def test_edited_goods_outlast_a_change_of_a_single_files_layout(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"]})
    field(page, "goods.0.hs").fill("732393")

    page.get_by_label("What column D holds").select_option("none")
    page.click("#confirm-layout")

    expect(field(page, "goods.0.hs")).to_have_value("732393")
    expect(field(page, "goods.0.value.amount")).to_have_value("")

    page.get_by_label("What column A holds").select_option("none")
    page.get_by_label("What column B holds").select_option("description")
    page.click("#confirm-layout")
    page.click("#keep-edits")

    expect(field(page, "goods.0.hs")).to_have_value("732393")


def test_a_question_names_its_unit_and_a_list_that_is_left_out_is_not_attached(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"]})
    upload(page, "#import", "packing.csv", FILES["packing.csv"].replace(b"Sieve;90", b"Sieve;2000"))
    page.click("#join-files")
    expect(page.locator(".sheet-result")).to_contain_text(re.compile(r"Sieve: 90\spcs / 2.000\spcs.* packing\.csv"))

    page.get_by_role("button", name="leave it out").click()
    page.click("#confirm-layout")

    expect(page.get_by_text("Filled in from")).to_have_text("Filled in from invoice.csv")
    expect(page.locator(".remarks")).to_contain_text("packing.csv is not used")


def test_an_answer_names_its_unit(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"] + b"Brush;960390;10;50\n"})
    upload(page, "#import", "packing.csv", FILES["packing.csv"] + b"Scoop;5;1;2\n")

    page.click("#join-files")

    expect(page.locator(".readings button", has_text="Brush")).to_have_text(re.compile(r"\(10\spcs\)"))


def test_typed_codes_outlast_a_reload_while_a_joined_file_has_a_question(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"].replace(b"960400", b"")})
    field(page, "goods.0.hs").fill("960400")
    upload(page, "#import", "packing.csv", FILES["packing.csv"].replace(b"G.W. (kg)", b"G.W."))
    page.click("#join-files")
    reload_once_stored(page, "unconfirmed")

    page.select_option("[data-key=mass_unit]", "kg")
    page.click("#confirm-layout")

    expect(field(page, "goods.0.hs")).to_have_value("960400")


def test_a_code_typed_after_a_join_outlasts_another_reading(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, {"invoice.csv": FILES["invoice.csv"]})
    upload(page, "#import", "packing.csv", FILES["packing.csv"])
    page.click("#join-files")
    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv, packing.csv")
    field(page, "goods.0.hs").fill("847989")
    page.evaluate("document.querySelectorAll('details').forEach((each) => { each.open = true; })")
    rows = page.locator("[data-key=items]").first
    first_row = rows.input_value().partition("-")[0]

    rows.fill(first_row if "-" in rows.input_value() else f"{first_row}-{first_row}")
    rows.press("Enter")
    page.click("#confirm-layout")

    expect(field(page, "goods.0.description")).to_have_value("Sieve")
    expect(field(page, "goods.0.hs")).to_have_value("847989")


def test_a_refusal_of_one_field_ends_with_a_change_to_another(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    packing = f"{HEADER}Goods;Qty (pcs);N.W. (kg);G.W. (kg)\nSieve;90;180;186\n".encode()
    drop(page, {**FILES, "packing.csv": packing})
    field(page, "net_mass_g").fill("500")
    page.click("[data-review]")
    expect(page.locator(".error-summary")).to_contain_text("expected at least the net mass")

    field(page, "net_mass_g").fill("180")

    assert signed_content(console, page)["net_mass_g"] == 180_000


@pytest.mark.parametrize("is_joined", [False, True])
def test_a_total_is_empty_while_an_item_lacks_its_part(console, computers, is_joined):
    page = console.enter(computers, AGRO, "lodge")
    invoice, packing = FILES["invoice.csv"] + b"Brush;960390;10;50\n", FILES["packing.csv"] + b"Brush;10;1;4\n"
    drop(page, {"invoice.csv": invoice} if is_joined else {"invoice.csv": invoice, "packing.csv": packing})
    page.get_by_role("button", name="Add an item").click()
    field(page, "goods.2.hs").fill("392410")
    field(page, "goods.2.description").fill("Bowl")
    page.get_by_role("button", name=translate("en", "goods.remove", n=1)).click()
    if is_joined:
        upload(page, "#import", "packing.csv", packing)
        page.click("#join-files")
        expect(page.locator("main")).to_contain_text("Filled in from invoice.csv, packing.csv")

    for name in ("gross_mass_g", "value.amount"):
        expect(field(page, name)).to_have_value("")
    for name in ("gross_mass_g", "value.amount", "packages"):
        field(page, f"goods.1.{name}").fill("2")

    content = signed_content(console, page)
    assert (content["gross_mass_g"], content["value"]["amount"], content["packages"]) == (6_000, 5_200, 3)


def test_the_review_says_that_remarks_on_a_file_ignore_edits(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    drop(page, FILES)
    sign(page)
    go(page, "#/declarations")
    go(page, "#/lodge")
    page.fill("[name=subject]", "KZ-TYPED-2")
    drop(page, FILES)
    field(page, "goods.0.value.amount").fill("950")

    page.click("[data-review]")

    expect(page.locator(".review .tone-warning:has(.remarks)")).to_contain_text("do not reflect your edits")


def test_cancel_asks_before_it_discards_a_draft(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    cancel = page.get_by_role("link", name="Cancel")
    drop(page, FILES)
    cancel.click()
    page.click("[data-keep-draft]")
    reload_once_stored(page, "original")

    cancel.click()
    page.click("[data-discard]")

    wait_until(lambda: not page.evaluate(IS_STORED, "original"))
    go(page, "#/lodge")
    cancel.click()
    expect(page).to_have_url(re.compile("#/declarations$"))
