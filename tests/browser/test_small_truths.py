"""Pages about documents and goods say what is so, and have room for it."""

from playwright.sync_api import expect

from tests.support.browser.console import give_reason, sign, upload
from tests.support.browser.local_console import local_console
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.harnesses.memory_post import AGRO, CITES, CN, KZ, STEPPE
from tests.support.lots.mishaps import HEALTH

LAPTOP = {"width": 1280, "height": 800}
INVOICE = b"Invoice No: UM-1;;;\nSeller: Urzhar Mills;;;\nBuyer: Tacheng Bakery;;;\n"
INVOICE += b"Goods;HS code;G.W. (kg);Amount (USD)\nSieve;960400;90;900\n"


def certified_trip(console):
    post = console.post
    post.enrol(PLANTS, "agency", document_kinds=["phytosanitary"])
    document = post.certificate(60)
    ucr = console.declare_for(STEPPE, hs=WHEAT, **CITES)
    return document, post.trip(ucr, "discharged")


def test_a_carrier_gets_no_dead_link_to_a_withdrawn_certificate_but_advice(console, computers):
    document, mrn = certified_trip(console)
    console.post.do("document.withdraw", PLANTS, document, HEALTH)

    page = console.enter(computers, STEPPE, f"movement/{mrn}")

    expect(page.locator("#not-in-order")).to_be_visible()
    expect(page.locator("#certificates tbody tr")).not_to_have_count(0)
    expect(page.locator("#certificates a[href*=document]")).to_have_count(0)
    expect(page.locator("main")).not_to_contain_text("No action is required")


def test_an_agency_sees_the_trips_that_its_withdrawal_affects(console, computers):
    document, mrn = certified_trip(console)
    page = console.enter(computers, PLANTS, "help")
    page.evaluate("(id) => { location.hash = `#/sign/document.withdraw/${encodeURIComponent(id)}`; }", document)
    give_reason(page, "health", "Pests were found")

    page.click("[data-review]")

    expect(page.locator(".prediction")).to_contain_text(f"may no longer be in order: {mrn}")


def test_a_few_grams_of_rounding_are_no_remainder_of_a_large_certificate(call):
    amounts = [(26_189_997, 26_190_000), (3, 26_190_000), (3, 500)]

    shown = call([["en", "screens/certificates/coverage", "balanceText", "mass", *each] for each in amounts])

    assert [text.split()[0] for text in shown] == ["26,190", "0", "0.003"]


def test_a_declarant_reads_its_goods_is_told_of_a_mistyped_carrier_and_finds_its_invoices_file(console, computers):
    page = console.enter(computers, AGRO, "lodge", viewport=LAPTOP)
    upload(page, "#import", "invoice.csv", INVOICE)
    expect(page.locator("[name='content.goods.0.description']")).to_have_value("Sieve")
    assert page.locator("[name='content.goods.0.description']").bounding_box()["width"] > 300
    page.fill("[name=carrier]", f"{STEPPE}x")

    page.click("[data-review]")
    expect(page.locator(".prediction")).to_have_attribute("data-outcome", "declaration_carrier_unknown")
    page.click("[data-back]")
    page.fill("[name=carrier]", STEPPE)
    sign(page)
    page.click("[data-follow]")

    expect(page.locator(".documents li").first).to_contain_text("The declaration was read from an attached file")


def test_beside_the_freeing_form_the_trucks_table_shows_its_buttons_and_whole_plates(computers):
    with local_console(authority="cn-gacc") as console:
        post = console.post
        ucr = post.declare(120)
        post.do("end", KZ, post.trip(ucr, "at_border"), {"result": "returned", **HEALTH})
        post.trip(ucr, "discharged")
        page = console.enter(computers, CN, f"sign/declaration.free_trucks/{ucr}", viewport=LAPTOP)
        expect(page.locator("#trucks [data-verdict]")).to_have_count(2)

        assert page.locator("#trucks .table-scroll").evaluate("(table) => table.scrollWidth <= table.clientWidth")
        assert page.locator("#trucks .record-link").first.evaluate("(plate) => plate.getClientRects().length") == 1
