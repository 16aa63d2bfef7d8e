"""`comity import` and `comity export` with national formats, offline."""

import hashlib
import json
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import openpyxl
import pytest

from comity._api.client.exchange import ProblemError
from comity._api.client.http import NotFound
from comity._api.documents.attachments.documents import open_document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.installation import install_command
from comity._ledger.statement import parse_statement
from comity._nodes.cli.declarations import import_network
from tests.support.commands import assert_refused, run_command
from tests.support.formats.r055 import EXAMPLE_UCR, GOODS_CSV, NUMBER, wheat
from tests.support.nodes.light_install import run_light

SIDES = ("--home", "kz-kgd", "--partner", "cn-gacc")
SIGN = (*SIDES, "--key", "declarant.pem", "--as", "kz/declarant/agro", "--out", "out")
SEAL = ("--seal-to", "kz-kgd=kz.pub", "--seal-to", "cn-gacc=cn.pub")
KEYS = {name: EnvelopePrivateKey.generate() for name in ("kz", "cn")}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "wheat.xml").write_bytes(wheat())
    (tmp_path / "invoice.pdf").write_bytes(b"%PDF-1.7 an invoice")
    (tmp_path / "declarant.pem").write_bytes(PrivateKey.generate(EDDSA).to_pem())
    for name, key in KEYS.items():
        (tmp_path / f"{name}.pub").write_bytes(key.public_pem())
    return tmp_path


def test_the_statement_is_sealed_and_the_original_and_invoice_travel_with_it(folder):
    result = run_command("import", "wheat.xml", *SIGN, *SEAL, "--document", "INV-412=invoice.pdf")
    assert result.exit_code == 0, result.output
    assert "attached: wheat.xml, invoice.pdf" in result.stdout
    content = parse_statement((folder / "out/wheat.cose").read_bytes()).payload["content"]
    assert not content.keys() & {"consignor", "consignee", "value", "parties", "vehicles"}
    files = [open_document(path.read_bytes(), [KEYS["cn"]]).data for path in sorted(folder.glob("out/*.document"))]
    assert files == [wheat(), b"%PDF-1.7 an invoice"]
    assert (folder / "out/wheat.envelope").exists()
    assert (folder / "out/wheat.openings").exists()


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ((), "give the authorities' keys to seal them"),
        (SEAL[:2], "expected an envelope key of cn-gacc"),
        (("--open", "--attach", "invoice.pdf"), "--attach needs the authorities' keys"),
        ((*SEAL, "--set", "colour=red"), "cannot set colour"),
        ((*SEAL, "--set", "consignor.name"), "expected FIELD=VALUE"),
    ],
)
def test_misuse_signs_and_writes_nothing(folder, options, words):
    result = run_command("import", "wheat.xml", *SIGN, *options)
    assert (result.exit_code, words in result.output, (folder / "out").exists()) == (2, True, False), result.output


def test_signing_openly_without_keys_warns_that_the_original_stays_behind():
    result = run_command("import", "wheat.xml", *SIGN, "--open")
    assert result.exit_code == 0
    assert result.stdout.splitlines()[1].startswith("  WARNING: no file is attached")


def test_copies_in_one_run_are_signed_once_but_another_customs_number_is_another_declaration(folder):
    (folder / "registered.xml").write_bytes(wheat(NUMBER))
    (folder / "next.xml").write_bytes(wheat(NUMBER, ("0001234", "0001235")))
    result = run_command("import", "registered.xml", "wheat.xml", "next.xml", *SIGN, *SEAL, "--json")
    assert [each.get("state") for each in json.loads(result.stdout)["documents"]] == [None, "already_lodged", None]
    assert (result.exit_code, len(list(folder.glob("out/*.cose")))) == (0, 2)


def test_a_goods_list_names_the_options_that_complete_it(folder):
    (folder / "goods.csv").write_text(GOODS_CSV, encoding="utf-8")
    result = run_command("import", "goods.csv", *SIDES)
    assert (result.exit_code, "give --set 'consignor.name=...'" in result.stdout) == (1, True)
    assert run_command("import", "wheat.xml", "--goods", "goods.csv", *SIDES).exit_code == 0
    wrong = run_command("import", "wheat.xml", "--goods", "invoice.pdf", *SIDES)
    assert (wrong.exit_code, "REFUSED: invoice.pdf: PDF" in wrong.stdout) == (1, True)


def test_the_light_install_reads_xml_and_says_which_extra_a_workbook_needs(folder):
    assert run_light("import", folder / "wheat.xml", *SIDES).returncode == 0
    openpyxl.Workbook().save(folder / "goods.xlsx")
    result = run_light("import", folder / "goods.xlsx", *SIDES)
    assert (result.returncode, install_command("formats") in result.stderr) == (3, True), result.stderr


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ((), "needs --declaration"),
        (("--declaration", EXAMPLE_UCR), "give either --gateway"),
        (("--declaration", EXAMPLE_UCR, "--format-version", "1.1.0"), "expected version 1.2.0 or 1.0.0"),
    ],
)
def test_export_says_what_a_draft_needs(options, words):
    result = run_command("export", "--format", "eaeu-r055", *options)
    assert_refused(result, words, status=2)


class LodgedWheat:
    """A gateway's client that has the statement in `out`, and opens its content only if it is given one."""

    def __init__(self, folder, opened):
        self.raw, self.opened = (folder / "out/wheat.cose").read_bytes(), opened

    def declaration(self, ucr):
        record = {"content_statement": "00", "declarant": "d", "carrier": None, "numbers": {}, "version": 1}
        return {"record": record | {"status": "lodged", "lodged": {"time_ms": 0}}}

    def statement(self, statement_id):
        return SimpleNamespace(raw=self.raw)

    def open_content(self, ucr):
        if self.opened is None:
            raise ProblemError("envelope_key_not_held", {"status": 409})
        return {"content": self.opened}


@pytest.mark.parametrize("source", ["openings", "gateway", "none"])
def test_a_changed_price_is_found_whenever_the_sealed_values_can_be_opened(folder, monkeypatch, source):
    (first,) = json.loads(run_command("import", "wheat.xml", *SIGN, *SEAL, "--json").stdout)["documents"]
    client = LodgedWheat(folder, first["payload"]["content"] if source == "gateway" else None)
    if source != "openings":
        (folder / "out/wheat.openings").write_bytes(b"damaged")
    network = {"kz-kgd": "KZ", "cn-gacc": "CN"}
    monkeypatch.setattr(import_network, "countries_at", lambda _: network)
    monkeypatch.setattr(import_network, "open_client", lambda *_: nullcontext(client))

    def again(data):
        (folder / "wheat.xml").write_bytes(data)
        result = run_command("import", "wheat.xml", *SIGN, *SEAL, "--submit", "http://gateway.invalid", "--json")
        return result.exit_code, json.loads(result.stdout)["documents"][0]["detail"]

    same = f"already lodged as {first['subject']}, so nothing was sent"
    status, detail = again(wheat(("8745.00", "9000.10")))
    if source == "none":
        assert (status, detail) == (0, f"{same}; sealed values were not compared")
    else:
        assert (status, "differs in value" in detail) == (1, True), detail
        assert again(wheat()) == (0, same)


def test_after_a_change_of_key_a_match_of_the_open_fields_alone_is_a_question(folder, monkeypatch):
    (first,) = json.loads(run_command("import", "wheat.xml", *SIGN, *SEAL, "--json").stdout)["documents"]
    client = LodgedWheat(folder, None)
    record = client.declaration(first["subject"])

    def declaration(ucr):
        if ucr != first["subject"]:
            raise NotFound("not_found", {"status": 404})
        return record

    client.declaration, client.find = declaration, lambda *_, **__: [{"subject": first["subject"]}]
    network = {"kz-kgd": "KZ", "cn-gacc": "CN"}
    monkeypatch.setattr(import_network, "countries_at", lambda _: network)
    monkeypatch.setattr(import_network, "open_client", lambda *_: nullcontext(client))
    (folder / "out").rename(folder / "earlier")
    (folder / "declarant.pem").write_bytes(PrivateKey.generate(EDDSA).to_pem())
    result = run_command("import", "wheat.xml", *SIGN, *SEAL, "--submit", "http://gateway.invalid", "--json")
    (report,) = json.loads(result.stdout)["documents"]
    assert (result.exit_code, report["problem"]) == (1, "possibly_already_lodged")
    assert f"--ucr {first['subject']}" in report["detail"]


@pytest.mark.parametrize("lodged", ["opened", "closed", "hash only", "without a file"])
def test_another_file_for_a_lodged_document_is_never_dropped_silently(folder, monkeypatch, lodged):
    invoice = ("--document", "INV-412=invoice.pdf")
    protection = ("--open",) if lodged == "hash only" else SEAL
    assert (
        run_command(
            "import", "wheat.xml", *SIGN, *protection, *(() if lodged == "without a file" else invoice)
        ).exit_code
        == 0
    )
    client = LodgedWheat(folder, None)
    sealed = {hashlib.sha256(raw).hexdigest(): raw for raw in map(Path.read_bytes, folder.glob("out/*.document"))}

    def open_at_gateway(ucr, sha256):
        if lodged == "closed":
            raise ProblemError("envelope_key_not_held", {"status": 409})
        return open_document(sealed[sha256], [KEYS["kz"]])

    client.open_document = open_at_gateway
    network = {"kz-kgd": "KZ", "cn-gacc": "CN"}
    monkeypatch.setattr(import_network, "countries_at", lambda _: network)
    monkeypatch.setattr(import_network, "open_client", lambda *_: nullcontext(client))

    def again():
        result = run_command("import", "wheat.xml", *SIGN, *protection, *invoice, "--submit", "http://gateway.invalid")
        said = " ".join(result.output.split())
        return result.exit_code, "differs in the file of document INV-412" in said, "nor compared" in said

    same, different, unchecked = (0, False, False), (1, True, False), (0, False, True)
    assert again() == {"closed": unchecked, "without a file": different}.get(lodged, same)
    (folder / "invoice.pdf").write_bytes(b"%PDF-1.7 another invoice")
    assert again() == (unchecked if lodged == "closed" else different)
