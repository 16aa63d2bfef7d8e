"""One consignment goes through everybody's hands, and each of them sees every value that they sign."""

import datetime
import re
from decimal import Decimal

from playwright.sync_api import expect

from comity._api.messages import catalogue
from comity._contracts.official_documents.ids import document_id
from comity._ledger.statement import parse_statement
from tests.browser import scenes
from tests.browser.scenes import address, client_of, opened_content, say
from tests.support.browser.console import give_reason, go, paste, settled, upload
from tests.support.harnesses.demo_network import CN, KZ

WORDS = catalogue("verify", "console")
NAMES = {"KZ": "Kazakhstan", KZ: "Kazakhstan", "CN": "China", CN: "China", "RU": "Russia", "TNE": " t"}
GOODS = (
    "1204009000\tLinseed\tKZ\t12000\t12060\t12\tt\t240\t6000\t1204000000\n"
    "1206009900\tSunflower seeds\tRussia\t11900.5\t11950\t\t\t238\t6900.55\t\n"
)


def spellings(name, value, files):
    """Yield, for each value within a payload, the texts of which a person must have seen one."""
    if isinstance(value, dict) and "hex" in value:
        value = bytes.fromhex(value["hex"])
    if isinstance(value, dict) and "currency" in value:
        yield [f"{Decimal(value['amount']) / 100:,.2f} {value['currency']}"]
    elif isinstance(value, dict):
        for member, each in value.items():
            yield from spellings(member, each, files)
    elif isinstance(value, list | tuple):
        for each in value:
            yield from spellings(name, each, files)
    elif isinstance(value, bytes):
        yield [value.hex()[:16], *files]
    elif name.endswith("_g"):
        yield [f"{Decimal(value) / 1000:,} kg"]
    elif name.endswith("_ms"):
        yield [f"{datetime.datetime.fromtimestamp(value / 1000 + 5 * 3600, datetime.UTC):%Y-%m-%d %H:%M}"]
    elif name == "version":
        yield [f"Version {value}"]
    elif value in NAMES and name != "country":
        yield [NAMES[value]]
    else:
        keys = (f"{prefix}.{value}" for prefix in ("value", "reason", "document.code"))
        code = str(value).partition(": ")[0]
        yield [str(value), NAMES.get(value, code), *(WORDS[key][0] for key in keys if key in WORDS)]


def sign_what_is_shown(page, corridor, *also, files=()):
    """Sign the open form. Fail unless the review showed each value of the signed bytes, and the texts in `also`."""
    page.click("[data-review]")
    for text in also:
        expect(page.locator(".review")).to_contain_text(text)
    shown = " ".join(page.inner_text(".review").split())
    with page.expect_request(re.compile(r"/v1/statements\?wait=committed")) as sent:
        page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    statement = parse_statement(sent.value.post_data_buffer)
    payload = dict(statement.payload)
    if "content" in payload:
        assert "value" not in payload["content"], "the prices are sealed"
        payload["content"] = opened_content(corridor, statement.sub, statement.id_hex)
    expected = list(spellings("", payload, files))
    assert [each for each in expected if not any(text.lower() in shown.lower() for text in each)] == [], shown
    return statement


def decide(page, corridor, event, ucr, *also):
    go(page, address("sign", f"declaration.{event}", ucr))
    if event in ("register", "accept"):
        page.check(f"[data-name='#until'][value='declaration.{event}']")
    if event == "accept":
        page.fill("[name=number]", f"57608/011125/{corridor.serial():07}")
    if event == "recognise":
        page.fill("[name=number]", f"94052025100{corridor.serial():07}")
        give_reason(page, "checked")
        expect(page.get_by_role("button", name="Change", exact=True)).to_be_visible()  # The legal basis is known.
    return sign_what_is_shown(page, corridor, ucr, *also)


def lodge(page, corridor, trip, certificate):
    typed = {
        "content.consignor": "Abai Agro",
        "consignor_number": "180940012345",
        "content.consignee": "Tacheng Oil Mill",
        "consignee_number": "91654200MA0000001X",
        "carrier": trip.carrier,
        "content.gross_mass_g": "24110.5",
        "content.value.amount": "12900.55",
        "content.delivery_terms.code": "dap",
        "content.delivery_terms.place": "Baketu",
        "procedure_code": "1000",
        "exit_office": "57301",
    }
    for name, text in typed.items():
        page.fill(f"[name='{name}']", text)
    paste(page, "[name='content.goods.0.hs']", GOODS)
    page.click("[data-add='content.documents']")
    page.select_option("[name='content.documents.0.kind']", "phytosanitary certificate")
    page.fill("[name='content.documents.0.number']", certificate)
    ucr = sign_what_is_shown(page, corridor).sub
    content = opened_content(corridor, ucr)
    assert [item["origin"] for item in content["goods"]] == ["KZ", "RU"]
    assert [party["business_number"] for party in content["parties"]] == ["180940012345", "91654200MA0000001X"]
    assert content["delivery_terms"] == {"code": "DAP", "place": "Baketu"}
    assert (content["procedure"]["code"], content["offices"][0]["code"]) == ("1000", "57301")
    return ucr


def certify(computers, corridor, number, ucr):
    agency = f"kz/agency/plants-{corridor.serial()}"
    page = computers.open(f"{corridor.running.console(KZ)}#try=agency&as={agency}")
    # The registrar, not the demonstration, enrols it: for one kind only.
    page.route("**/v1/enrolments", lambda route: route.fulfill(status=202, json={}))
    with page.expect_request("**/v1/enrolments") as asked:
        page.click("#try")
    key = bytes.fromhex(asked.value.post_data_json["key"])
    enrolment = {"key": key, "roles": ["agency"], "document_kinds": ["phytosanitary"]}
    say(corridor, f"{KZ}/registrar", "registry.enrol", agency, enrolment)
    settled(page)
    go(page, "#/sign/document.issue/new")
    page.select_option("[name='#kind']", "phytosanitary")
    for name, text in (("number", number), ("mass_g", "24000"), ("holders.0", scenes.DECLARANT), ("ucr", ucr)):
        page.fill(f"[name='{name}']", text)
    upload(page, "[name='#original']", "certificate.pdf", scenes.INVOICE)
    sign_what_is_shown(page, corridor, f"Phytosanitary certificate {number}", files=["certificate.pdf"])
    page.close()


def test_everybody_sees_every_value_that_they_sign(computers, corridor):
    trip, number = corridor.trip(), f"0701/2026-ФС {corridor.serial()}"
    corridor.do(trip.declare())  # The partner has then cited a legal basis, which its form offers again.
    declarant = computers.enter(corridor, "declarant", link={"as": scenes.DECLARANT, "to": "lodge"})
    ucr = lodge(declarant, corridor, trip, number)
    certify(computers, corridor, number, ucr)

    kz, cn = (computers.enter(corridor, authority=side, link={"to": "help"}) for side in (KZ, CN))
    go(cn, address("sign", "document.recognise", document_id("phytosanitary", "KZ", number)))
    sign_what_is_shown(cn, corridor, number)
    decide(kz, corridor, "register", ucr, "Kazakhstan, Russia")
    decide(kz, corridor, "accept", ucr, "12,900.55 USD")
    decide(cn, corridor, "recognise", ucr, "Kazakhstan, Russia")
    expect(cn.locator("#goods tr", has_text="Sunflower")).to_contain_text("Russia")

    go(declarant, address("amend", ucr))
    declarant.fill("[name='content.goods.1.value.amount']", "9000")
    total = declarant.locator("[name='content.value.amount']")
    expect(total).to_have_value(re.compile("15,?000"))
    total.fill("12900.55")
    declarant.fill("[name=reason]", "Price agreed anew")
    change = re.compile(r"№\s2 · Value\s*6,900\.55\sUSD\s*9,000\.00\sUSD")
    flags = ("add up to 15,000.00 USD, but the invoice total is 12,900.55 USD", "0.58 USD to 0.76 USD (+30%)")
    checked = "the invoice total is 12900.55 USD, but the items add up to 15000 USD"
    request = sign_what_is_shown(declarant, corridor, change, checked, flags[1])
    declarant.close()  # An open page keeps polling.

    envelope = request.payload["content"]["envelope_sha256"].hex()
    with client_of(corridor, f"{CN}/officer", CN) as client:
        scenes.wait_for_file(client, envelope)
    go(cn, address("declaration", ucr))
    expect(cn.locator("#amendment")).to_contain_text(change)
    allowed = decide(kz, corridor, "accept_amendment", ucr, change, *flags)
    assert allowed.payload["amendment"] == request.id
    expect(cn.locator("#changes")).to_contain_text(change)
    expect(cn.locator("#goods tfoot")).to_contain_text("15,000.00 USD")
    recognised = decide(cn, corridor, "recognise", ucr, "Changes since version 1", change, *flags)
    assert recognised.payload["version"] == 2
    # A release does not need the recognition, and the console refuses to sign if that arrives during the review.
    go(kz, address("declaration", ucr))
    expect(kz.locator(f"a[href='#/entry/{recognised.id_hex}']").first).to_be_visible()
    assert decide(kz, corridor, "release", ucr, "Tacheng Oil Mill", flags[0]).payload["version"] == 2
    for side, officer in ((KZ, allowed.iss), (CN, recognised.iss)):
        with client_of(corridor, f"{side}/officer", side) as client:
            readers = {each["by"] for each in client.openings(ucr) if each["sha256"] == envelope}
        assert officer in readers
    kz.close()
    cn.close()

    carrier = computers.enter(corridor, "carrier", link={"as": trip.carrier, "to": "request"})
    carrier.check(f"[data-name=declarations][value='{ucr}']")
    carrier.fill("[name=vehicle]", trip.truck.vehicle)
    carrier.fill("[name=truck]", trip.truck.id)
    assert list(sign_what_is_shown(carrier, corridor).payload["declarations"]) == [ucr]
