"""A page says why it does not show a file, and says at once what has been stopped or rejected."""

from playwright.sync_api import expect

from tests.support.browser.console import go
from tests.support.browser.local_console import local_console
from tests.support.contracts.documents import PLANTS
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import AGRO, CN_REGISTRAR, KZ, KZ_REGISTRAR, STEPPE, T1

FILE = bytes(range(32))
REFUSAL = {"type": "urn:comity:problem:not-found"}


def test_a_carrier_is_told_that_files_are_confidential_and_that_photos_have_not_come(console, computers):
    invoice = {"kind": "invoice", "number": "7", "sha256": FILE}
    ucr = console.declare_for(STEPPE, documents=[invoice], attachments=[FILE])
    mrn = console.post.trip(ucr, "sealed")

    page = console.enter(computers, STEPPE, f"movement/{mrn}")

    expect(page.locator(".file-list")).to_contain_text("Files are confidential")
    expect(page.locator(".photo figcaption")).to_contain_text("the photo is not here yet")


def test_a_photo_that_is_refused_is_said_to_be_so(console, computers):
    mrn = console.post.trip(console.post.declare(30), "sealed")
    page = console.enter(computers, STEPPE, "help")
    page.route("**/v1/attachments/**", lambda route: route.fulfill(status=404, json=REFUSAL))

    go(page, f"#/movement/{mrn}")

    expect(page.locator(".photo figcaption")).to_contain_text("confidential or deleted")


def test_a_declarants_list_names_a_withdrawn_certificate(computers):
    post = IndexedPost(phytosanitary="all")
    certificate = post.certificate(30)
    ucr = post.wheat(30)
    post.do("document.withdraw", PLANTS, certificate, {"reason": "Pests were found"})

    with local_console(post) as console:
        page = console.enter(computers, AGRO, "declarations")

        expect(page.locator("tr", has_text=ucr)).to_contain_text("Phytosanitary certificate: Withdrawn")


def test_a_rejected_proposal_names_who_rejected_it(console, computers):
    change = {"parameter": {"name": "empty_tolerance_g", "from": 500_000, "to": 600_000}}
    console.post.do("governance.propose", KZ_REGISTRAR, "kz-kgd/7", {"title": "Fuel", "changes": [change]})
    rejection = {"proposal": console.post.last_statement.id, "reason": "Too wide"}
    console.post.do("governance.reject", CN_REGISTRAR, "kz-kgd/7", rejection)

    page = console.enter(computers, KZ, "proposal/kz-kgd/7")

    expect(page.locator("dt:has-text('Rejected:') + dd")).to_contain_text(CN_REGISTRAR)


def test_a_truck_is_offered_no_action_of_a_terminal_or_a_registrar(console, computers):
    registrar = console.post.enrol("kz-kgd/deputy", "customs.registrar")

    page = console.enter(computers, registrar, f"participant/{T1.replace('/', '%2F')}")

    expect(page.locator("[data-do=end], a[href*='registry.']").first).to_be_attached()
    expect(page.locator("a[href*='assign_post'], a[href*='strike_basis']")).to_have_count(0)
