"""A form says what is wrong with an entry, or what looks like a slip, before anything is signed."""

import pytest
from playwright.sync_api import expect

from comity._contracts.kernel.trip_references import reference_of, request_id
from tests.support.browser.console import go, sign, upload
from tests.support.browser.local_console import local_console
from tests.support.contracts.corridor import make_kz_number
from tests.support.contracts.documents import PLANTS
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import AGRO, KZ, SILK, STEPPE
from tests.support.harnesses.signed_chain import POLICY

POSITION = "@46700000,82700000"
RIVAL = "kz/rival-trans"
INVOICE = b"Seller: Ili Mills;;\nBuyer: Sham;;\nInvoice No: L-3;;\nGoods;HS code;G.W. (kg)\nSieve;960400;120\n"


def fill_in_request(page, ucr):
    page.check(f"[data-name=declarations][value='{ucr}']")
    page.fill("[name=vehicle]", "640TAC18")
    page.check("[data-name=driver][value=manned]")


@pytest.fixture
def lot(console):
    return console.declare_for(STEPPE)


def test_a_departure_in_the_past_and_a_repeated_request_are_pointed_out(console, computers, lot):
    page = console.enter(computers, STEPPE, "request")
    fill_in_request(page, lot)
    page.click("[data-review]")
    expect(page.locator("[data-sign]")).to_be_visible()
    expect(page.locator(".concerns")).to_have_count(0)
    page.click("[data-back]")
    sign(page)
    first = console.post.last_statement.sub
    go(page, "#/requests")
    go(page, "#/request")

    fill_in_request(page, lot)
    page.fill("[name=wanted_ms]", "2024-01-05T10:00")
    page.click("[data-review]")

    expect(page.locator(".concerns li")).to_contain_text(["The departure is in the past", reference_of(first)])


def test_a_half_typed_optional_date_is_not_left_out_silently(console, computers, lot):
    page = console.enter(computers, STEPPE, "request")
    fill_in_request(page, lot)

    page.locator("[name=wanted_ms]").press_sequentially("0105")
    page.click("[data-review]")

    expect(page.locator(".error-summary")).to_contain_text("complete the date")


def test_a_route_within_one_country_is_pointed_out(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    upload(page, "#import", "invoice.csv", INVOICE)
    expect(page.locator("main")).to_contain_text("Filled in from")

    page.select_option("[name='content.destination']", "KZ")
    page.click("[data-review]")

    expect(page.locator(".concerns")).to_contain_text("the same country: Kazakhstan")


def test_an_amendment_says_that_descriptions_stay_sealed_and_names_its_files(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    upload(page, "#import", "invoice.csv", INVOICE)
    upload(page, "[name='content.documents.0.file']", "first.pdf", b"%PDF-1.7 first")
    page.check("[name=seal_texts]")
    sign(page)
    ucr = console.post.last_statement.sub
    console.post.do("declaration.register", KZ, ucr)
    console.post.do("declaration.accept", KZ, ucr, {"number": make_kz_number(1)})

    go(page, f"#/amend/{ucr}")
    expect(page.locator("main")).to_contain_text("Descriptions stay encrypted")
    expect(page.locator("[name=seal_texts]")).to_have_count(0)
    page.fill("[name=reason]", "A better scan")
    upload(page, "[name='content.documents.0.file']", "second.pdf", b"%PDF-1.7 second")
    page.click("[data-review]")

    change = page.locator(".changes tr", has_text="Documents")
    expect(change.locator(".change-before")).to_contain_text("first.pdf")
    expect(change.locator(".change-after")).to_contain_text("second.pdf")


def test_an_agency_is_told_that_a_mistyped_export_is_unknown(computers):
    with local_console(IndexedPost(phytosanitary="all")) as console:
        page = console.enter(computers, PLANTS, "sign/document.issue/new")
        page.select_option("[name='#kind']", "phytosanitary")
        for name, text in {"number": "7", "mass_g": "1000", "ucr": "KZ-MISTYPED"}.items():
            page.fill(f"[name={name}]", text)

        page.click("[data-review]")

        expect(page.locator(".review")).to_contain_text("KZ-MISTYPED")
        expect(page.locator(".review a", has_text="KZ-MISTYPED")).to_have_count(0)

        page.click("[data-sign]")

        expect(page.locator("main")).to_contain_text("No declaration or movement")


def test_a_percentage_with_too_many_decimals_is_explained(console, computers):
    registrar = console.post.enrol("kz-kgd/deputy", "customs.registrar")
    page = console.enter(computers, registrar, "propose?parameter=mass_tolerance_permille")

    page.fill("[name='changes.0.to.mass_tolerance_permille']", "0.85%")
    page.click("[data-review]")

    expect(page.locator(".error-summary")).to_contain_text("0.85% has too many decimals. The smallest step is 0.1")


def test_a_second_officer_does_not_see_the_tare_that_is_to_be_confirmed(console, computers):
    first = console.post.enrol("kz-kgd/colleague", "customs.officer")
    console.post.do("equipment.register", first, "KZ/640TAC18", {"tare_g": 8_240_000})

    page = console.enter(computers, KZ, "sign/equipment.attest/KZ%2F640TAC18")

    expect(page.locator("[name=tare_g]")).to_be_visible()
    expect(page.locator("main")).not_to_contain_text("8,240")


def test_a_file_that_is_no_trust_file_is_refused_and_a_chosen_one_can_be_removed(console, computers):
    console.post.declare(30)
    page = console.enter(computers, KZ, f"entry/{console.post.last_statement.id.hex()}")
    page.route("**/proof", lambda route: route.fulfill(body=b"no proof"))
    page.route("**/log/trust", lambda route: route.fulfill(body=POLICY))

    upload(page, "#own-trust", "invoice.pdf", b"%PDF-1.7")

    expect(page.locator("#verification [role=alert]")).to_contain_text("invoice.pdf is not a trust file")
    expect(page.locator("#verification .tone-danger")).to_have_count(0)

    upload(page, "#own-trust", "customs.trust", POLICY)
    expect(page.locator("#verification")).to_contain_text("With your own trust file")
    page.click("#forget-trust")

    expect(page.locator("#verification")).to_contain_text("With this server's trust file")


@pytest.mark.parametrize(
    ("path", "label"),
    [
        ("content.goods[0].origin", "Goods 1, Country or territory of origin"),
        ("items[1].description", "Goods 2, Description"),
    ],
)
def test_a_warning_names_its_field_by_its_label(call, path, label):
    warning = {"code": "import.repeats_party", "params": {"field": path, "party": "Sham"}}

    (text,) = call([["en", "ui/message", "messageText", warning, ""]])

    assert text.startswith(f"“{label}” stays readable")


def planning(console, computers, lot, vehicle):
    """Return an officer's page with the plan for a request that names no yard."""
    terms = {"departure": "kz-kgd", "declarations": [lot], "vehicle": vehicle, "manned": True}
    console.post.do("trip.request", STEPPE, request_id(STEPPE, "PO-1"), terms)
    page = console.enter(computers, KZ, f"plan?request={request_id(STEPPE, 'PO-1')}")
    page.select_option("[name=receiver]", SILK)
    return page


@pytest.mark.parametrize("yards", [[], ["KZ/SILO-2"]])
def test_a_plan_has_the_yards_that_the_officer_chooses_and_not_those_of_the_last_trip(console, computers, lot, yards):
    post = console.post
    for code in ("KZ/ELEVATOR-7", "KZ/SILO-2"):
        post.enrol(f"{code.lower()}/scale", "terminal", steps=["load"], post=code + POSITION)
    route = post.view(post.trip(post.declare(), "planned"))["route"]
    post.trip(post.declare(), "planned", route=[f"KZ/ELEVATOR-7{POSITION}", *route])
    page = planning(console, computers, lot, "KZ/777ABC02")

    for yard in yards:
        page.get_by_label(yard).check()
    sign(page)

    assert post.view(post.last_statement.sub)["route"] == [yard + POSITION for yard in yards] + route


@pytest.mark.parametrize(
    ("owner", "user", "warnings"),
    [
        (RIVAL, STEPPE, ["is attested for another carrier"]),
        (None, RIVAL, ["was last used by another carrier"]),
        (STEPPE, RIVAL, []),
        (None, STEPPE, []),
    ],
)
def test_the_review_of_a_plan_warns_of_another_carriers_truck(console, computers, lot, owner, user, warnings):
    post, plate = console.post, "KZ/777ABC02"
    post.enrol(RIVAL, "carrier")
    post.trip(post.declare(), "discharged", vehicle=plate, carrier=user)
    if owner:
        entry = {"tare_g": 15_000_000, "carrier": owner}
        post.do("equipment.register", post.enrol("kz-kgd/colleague", "customs.officer"), plate, entry)
        post.do("equipment.attest", KZ, plate, entry)
    page = planning(console, computers, lot, plate)

    page.click("[data-review]")

    expect(page.locator(".prediction")).to_have_attribute("data-result", "accepted")
    expect(page.locator(".prediction-line", has_text="another carrier")).to_contain_text(warnings)
    expect(page.locator(".prediction-line", has_text="another carrier")).to_have_count(len(warnings))


def test_a_reason_that_names_a_sealed_party_is_marked(console, computers):
    page = console.enter(computers, AGRO, "lodge")
    upload(page, "#import", "invoice.csv", INVOICE)
    buyer = page.locator("[name='content.consignee']")
    expect(buyer).not_to_have_value("")
    name = buyer.input_value()
    sign(page)
    ucr = console.post.last_statement.sub
    console.post.do("declaration.register", KZ, ucr)
    console.post.do("declaration.accept", KZ, ucr, {"number": make_kz_number(1)})

    go(page, f"#/amend/{ucr}")
    page.fill("[name=reason]", f"Asked for by {name}")
    page.click("[data-review]")

    expect(page.locator("[name=reason]")).to_have_attribute("aria-invalid", "true")
    expect(page.locator(".error-summary")).to_contain_text("write “the seller” or “the buyer” instead")
    page.fill("[name=reason]", "Asked for by the buyer")
    page.click("[data-review]")
    expect(page.locator(".review")).to_contain_text("Asked for by the buyer")
