"""A page that cannot check a file says what to do, and never says "no"."""

import json
import subprocess
from dataclasses import replace

import pytest
from playwright.sync_api import expect

from comity._api.messages.formatting import translate
from comity._contracts.proofs.pass_code import encode_pass_code
from comity._ledger.tlog.checkpoint import checkpoint_body
from comity._ledger.tlog.cosignature import MlDsaCosigner
from comity._ledger.tlog.note import Note, format_note, format_vkey, parse_note
from comity._ledger.tlog.proof import format_proof
from tests.browser.photos_support import photo_of
from tests.browser.served_support import served_verifier
from tests.support.browser.cases import POLICY, Case
from tests.support.browser.console import upload
from tests.support.browser.modules import SCRIPTS
from tests.support.certificates.pdf import forged
from tests.support.ledger import corridor
from tests.support.ledger.formats_document import crossing
from tests.support.paths import ROOT

CAMERA = """async (bytes) => {
  const picture = await createImageBitmap(new Blob([Uint8Array.from(bytes)]));
  const canvas = Object.assign(document.createElement("canvas"), { width: picture.width, height: picture.height });
  setInterval(() => canvas.getContext("2d").drawImage(picture, 0, 0), 50);
  navigator.mediaDevices.getUserMedia = async () => canvas.captureStream();
}"""


@pytest.fixture(scope="module")
def url():
    with served_verifier() as url:
        yield url


@pytest.fixture
def page(browser):
    """A page whose script errors are expected."""
    with browser.new_context(locale="en") as context:
        yield context.new_page()


def trust(page, policy=POLICY):
    expect(page.locator("html[data-ready]")).to_be_attached()
    upload(page, "#files", "a.policy", policy)
    expect(page.locator("#keep")).to_be_visible()


@pytest.mark.parametrize("folder", ["verify", "console"])
def test_a_page_that_is_opened_as_a_file_says_where_to_open_it(page, folder):
    page.goto((ROOT / "api" / folder / "index.html").as_uri())
    expect(page.locator("p[lang=en]")).to_contain_text("cannot run from a file")
    expect(page.locator("p")).to_have_count(4)


def test_an_old_browser_gets_the_names_of_those_that_work_and_no_way_to_choose_a_file(page, url):
    page.add_init_script("delete window.MathMLElement")
    page.goto(url)
    expect(page.locator("p[lang=en]")).to_contain_text("Firefox 115, Chrome 109")
    expect(page.locator("#files")).to_have_count(0)


@pytest.mark.parametrize(
    "answer", [{"status": 502}, {"body": "syntax of the future", "content_type": "text/javascript"}]
)
def test_a_module_that_fails_to_load_is_reported(page, url, answer):
    page.route("**/checks.js", lambda route: route.fulfill(**answer))
    page.goto(url)
    expect(page.locator("p[lang=en]")).to_contain_text("could not start")


def test_without_cryptography_the_page_takes_no_file(page, url):
    page.add_init_script("delete Crypto.prototype.subtle")
    page.goto(url)
    expect(page.locator("#drop")).to_be_hidden()
    upload(page, "#files", "a.policy", POLICY)
    expect(page.locator("#trouble")).to_have_text(translate("en", "verify.insecure"))


def test_a_pdf_is_not_blamed_for_a_reader_that_did_not_load(page, url):
    page.route("**/pdf_worker.js", lambda route: route.fulfill(status=502))
    page.goto(url)
    trust(page)
    upload(page, "#files", "a.pdf", forged())
    expect(page.locator("#trouble")).to_contain_text("reload the page")
    expect(page.locator(".report")).to_have_count(0)


def test_a_signature_of_another_algorithm_gives_could_not_check_and_a_missing_one_gives_no(page, url):
    signer = MlDsaCosigner(bytes(32))
    witness = f"witness lab {format_vkey(signer.verifier('lab'))}\ngroup three all both lab\nquorum three"
    policy = POLICY.replace(b"quorum both", witness.encode())
    lines = parse_note(corridor.PROOF.checkpoint_note).signatures
    further = signer.cosign("lab", corridor.CHECKPOINT, corridor.TIME_S)
    note = format_note(Note(checkpoint_body(corridor.CHECKPOINT), (*lines, further)))
    genuine = format_proof(replace(corridor.PROOF, checkpoint_note=note))
    assert Case("a.tlog-proof", genuine, corridor.STATEMENT.raw, policy).expected().holds

    page.goto(url)
    trust(page, policy)

    def report_on(proof):
        page.evaluate("document.getElementById('reports').replaceChildren()")
        files = {"a.tlog-proof": proof, "a.cose": corridor.STATEMENT.raw}
        page.set_input_files("#files", [{"name": name, "mimeType": "", "buffer": each} for name, each in files.items()])
        return page.locator(".report")

    expect(report_on(genuine)).to_contain_text("Could not check")
    expect(page.locator(".report")).to_have_class("report undecided")
    expect(report_on(format_proof(corridor.PROOF))).to_contain_text("NO. Do not rely")
    wrong_path = replace(corridor.PROOF, checkpoint_note=note, index=corridor.PROOF.index ^ 1)
    expect(report_on(format_proof(wrong_path))).to_contain_text("NO. Do not rely")


def test_a_pass_is_read_from_the_camera_where_the_systems_reader_fails(page, url):
    case = Case("a.pass", crossing().encode())
    page.goto(url)
    trust(page)
    page.evaluate("(now) => { Date.now = () => now * 1000; }", case.now_s)
    page.evaluate("() => { window.BarcodeDetector = class { detect = () => Promise.reject(new Error()); }; }")
    page.evaluate(CAMERA, list(photo_of(encode_pass_code(case.file))))
    page.click("#camera")
    expect(page.locator(".report .gate")).to_have_text("VALID: COMPARE IT WITH THE TRUCK")
    expect(page.locator("#video")).to_be_hidden()


TOO_NEW = {
    "typed.js": "export const a = Promise.withResolvers();",
    "untyped.js": "export const b = (list) => list.toSorted();",
    "static.js": "export const c = AbortSignal.any([]);",
    "inherited.js": "document.createElement('div').showPopover();",
    "syntax.js": "export const d = /[\\p{L}--a]/v;",
    "selector.js": "document.querySelector('a:has(b)');",
    "function.css": "a { --ink: light-dark(#000, #fff); }",
    "selector.css": "a:has(b) { color: red; }",
    "nested.css": "a { b { color: red; } }",
    "property.css": "a { text-wrap: balance; }",
    "attribute.html": "<div popover></div>",
}
SUPPORTED = {
    "fine.js": "export const e = [1].findLast(Boolean);",
    "fine.css": "@supports selector(:has(a)) { a:has(b) { color: red; } }",
}


def test_the_check_of_features_names_each_that_the_oldest_browsers_lack(node, tmp_path):
    for name, text in (TOO_NEW | SUPPORTED).items():
        (tmp_path / name).write_text(text)
    (tmp_path / "tsconfig.json").write_text(json.dumps({"extends": str(ROOT / "tsconfig.json"), "include": ["."]}))
    command = [node, SCRIPTS / "compatibility.mjs", "tsconfig.json", "."]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert {line.split(":")[0] for line in done.stderr.splitlines()} == set(TOO_NEW)
