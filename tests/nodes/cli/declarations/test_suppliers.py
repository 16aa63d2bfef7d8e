"""A supplier's consignments, week after week, on a ledger in memory. All files are model-written."""

import json
import tomllib
from contextlib import nullcontext
from hashlib import sha256
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.client import lodged as lodged_queries
from comity._api.client.exchange import ProblemError
from comity._api.client.http import NotFound
from comity._api.documents.attachments.documents import open_document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.formats import importing
from comity._api.documents.formats.tabular import listing
from comity._contracts.queries.mentions import search_terms
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.statement import parse_statement
from comity._nodes.cli.declarations import import_network, imports
from tests.support.commands import run_command
from tests.support.formats import lodged_files as files
from tests.support.formats.r055 import EXAMPLE_UCR

KEYS = {name: EnvelopePrivateKey.generate() for name in ("kz-kgd", "cn-gacc")}
HEADER = "Seller: {seller};;;\nBuyer: {buyer};;;\nInvoice No: {number};Date: {date};;\nTruck No: {truck};;;\n"
INVOICE = "Goods;Model;Qty (pcs);Amount (USD)\nFilter;{model};90;900\n"
PACKING = "Goods;Qty (pcs);CTNS;Total G.W.\nFilter;60;6;120\nFilter;30;3;65\n"
USUAL = {
    "seller": "Ili Parts",
    "buyer": "Sham",
    "number": "A-1",
    "date": "2026-11-02",
    "truck": "G00018",
    "model": "oil",
}
SIGN = ("--as", "cn/ili", "--key", "key.pem", "--out", "lodged", "--policy", "trust")
FIRST = ("--set", "dispatch_country=CN", "--set", "destination_country=KZ", "--mappings", "suppliers")
ANSWERS = ("--answer", "mass_unit=kg", "--answer", "codes.Filter=842123")


class FakeSupplierClient:
    """Stands in for the gateway's client."""

    def __init__(self):
        self.statements, self.files, self.status, self.opens_files = {}, {}, {}, True

    def put_attachment(self, _media_type, data):
        self.files[sha256(data).hexdigest()] = data

    def submit(self, raw, wait):
        statement = parse_statement(raw)
        if statement.kind == "declaration.lodge":
            assert self.statements.setdefault(statement.sub, statement) is statement
        return SimpleNamespace(state=wait, index=len(self.statements))

    def statement(self, ucr):
        return self.statements[ucr]

    def required_documents(self, *_):
        return {"kinds": []}

    def find(self, identifier, kind):
        terms = {ucr: search_terms(each.kind, ucr, each.payload) for ucr, each in self.statements.items()}
        return [{"subject": ucr} for ucr in terms if (kind, identifier) in terms[ucr]]

    def declaration(self, ucr):
        if ucr not in self.statements:
            raise NotFound("not_found", {"status": 404})
        record = {"content_statement": ucr, "declarant": "cn/ili", "carrier": None, "numbers": {}, "version": 1}
        record |= {"amendment": None, "content": {"documents": [], "commitments": []}}
        november_5_ms = 1_793_836_800_000
        return {"record": record | {"status": self.status.get(ucr, "lodged"), "lodged": {"time_ms": november_5_ms}}}

    def open_document(self, _ucr, digest):
        if not self.opens_files:
            raise ProblemError("envelope_key_not_held", {"status": 409})
        return open_document(self.files[digest], [KEYS["cn-gacc"]])


@pytest.fixture(autouse=True)
def ledger(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COMITY_SETTINGS", str(tmp_path / "settings/import.toml"))
    Path("key.pem").write_bytes(PrivateKey.generate(EDDSA).to_pem())
    ledger, network = FakeSupplierClient(), {"kz-kgd": "KZ", "cn-gacc": "CN"}
    monkeypatch.setattr(import_network, "countries_at", lambda _: network)
    monkeypatch.setattr(import_network, "open_client", lambda *_: nullcontext(ledger))
    monkeypatch.setattr(lodged_queries, "lodged_content", lambda _, ucr, *__: ledger.statements[ucr].payload["content"])
    monkeypatch.setattr(imports, "keys_to_seal_to", lambda *_: {name: key.public for name, key in KEYS.items()})
    return ledger


def write(header=HEADER, **changes):
    Path("invoice.csv").write_text((header + INVOICE).format(**USUAL | changes), encoding="utf-8")
    Path("packing.csv").write_text((header + PACKING).format(**USUAL | changes), encoding="utf-8")


def lodge(*options, **changes):
    write(**changes)
    result = run_command("import", "packing.csv", "invoice.csv", "--open", "--json", "--submit", *options)
    assert result.stdout, result.output
    (report,) = json.loads(result.stdout)["documents"]
    assert (result.exit_code == 0) == (report.get("state") in ("final", "already_lodged"))
    return SimpleNamespace(outcome=report.get("problem") or report.get("state"), **report)


def lodge_first(*options, **changes):
    first = lodge("http://gateway.invalid", *SIGN, *FIRST, *ANSWERS, "--save-settings", *options, **changes)
    assert first.outcome == "final", first
    return first


def test_a_repeated_wco_file_is_already_lodged_and_uploads_nothing(ledger):
    def state_of(out, **changes):
        file = files.write(files.Goods(EXAMPLE_UCR, **changes), "wco", Path())
        options = ("--home", "kz-kgd", "--submit", "http://gateway.invalid", *SIGN[:4], "--policy=trust", "--out", out)
        (report,) = json.loads(run_command("import", file, "--json", *options).stdout)["documents"]
        return report.get("problem") or report["state"]

    assert state_of("first") == "final"
    uploaded = set(ledger.files)

    assert state_of("first") == state_of("second") == "already_lodged"
    assert state_of("third", gross_kg=22_000) == "declaration_already_lodged"
    assert set(ledger.files) == uploaded


def test_a_place_that_names_the_buyer_is_left_out_which_is_no_change_of_the_file(ledger):
    write(HEADER + "Terms: DAP {buyer} warehouse;;;\n", buyer="Dorbiljin Harvesters")
    words = ("import", "packing.csv", "invoice.csv", "--submit", "http://gateway.invalid", *SIGN, *FIRST, *ANSWERS)

    said = run_command(*words, "--answer", "confirm=yes", status=0).output

    (statement,) = ledger.statements.values()
    assert statement.payload["content"]["delivery_terms"] == {"code": "DAP"}
    assert b"Dorbiljin" not in statement.raw
    assert "is left out" in said
    assert "differs" not in run_command(*words, "--answer", "confirm=yes").output


def test_the_next_consignment_needs_only_its_files(ledger):
    first = lodge_first("--set", "consignee.business_number=000140000025")
    second = lodge(number="A-2", date="2026-11-09", truck="G00777")
    assert (second.outcome, len(ledger.statements), second.attached) == ("final", 2, ["invoice.csv", "packing.csv"])
    assert second.payload["content"]["documents"] == [{"kind": "invoice", "number": "A-2", "date": "2026-11-09"}]
    assert second.payload["content"]["goods"] == first.payload["content"]["goods"]
    assert second.payload["content"]["parties"] == first.payload["content"]["parties"]
    assert "saved tariff codes are applied: Filter | oil = 842123" in second.warnings
    assert all(Path("lodged", each.subject, "invoice.cose").exists() for each in (first, second))
    (saved,) = Path("suppliers").iterdir()
    assert len(tomllib.loads(saved.read_text(encoding="utf-8"))["layouts"]) == 2


@pytest.mark.parametrize(
    ("change", "outcome"),
    [
        ({}, "already_lodged"),
        ({"number": "A 1"}, "declaration_already_lodged"),
        ({"number": "A-2"}, "final"),
        ({"truck": "G00777"}, "possibly_already_lodged"),
        ({"truck": "G00777", "number": "A-2"}, "final"),
        ({"truck": "G00777", "date": "2027-11-02"}, "final"),
        ({"date": "2027-11-02"}, "final"),
        ({"date": "2026-11-09"}, "possibly_already_lodged"),
        ({"header": HEADER.rpartition("Truck")[0]}, "declaration_already_lodged"),
    ],
)
def test_identifiers_decide_whether_an_equal_load_is_lodged(change, outcome):
    lodge_first()
    assert lodge(**change).outcome == outcome


@pytest.mark.parametrize(
    ("field", "first", "second", "is_new"),
    [
        ("number", "AB-1", "\u0410\u0412-1", False),
        ("truck", "555AAA18", "555 \u0410\u0410\u0410 18", False),
        ("number", "B/1-21", "B 1/21", False),
        ("number", "B/1-21", "B/12-1", True),
    ],
)
def test_identifiers_are_compared_as_people_read_them(field, first, second, is_new):
    earlier, later = lodge_first(**{field: first}), lodge(**{field: second})
    assert (later.outcome == "final", later.subject != earlier.subject) == (is_new, is_new)


def test_the_same_invoice_on_another_truck_names_the_earlier_lodging_and_both_remedies():
    first = lodge_first()
    detail = lodge("--set", "gross_mass_kg=200", truck="G00777").detail
    assert "vehicle G00018 there, G00777 here" in detail
    assert all(each in detail for each in (first.subject, "same invoice number", "--amend", "a new --ucr"))
    assert lodge("--ucr", "SECOND", truck="G00777").outcome == "final"


def test_an_amendment_needs_no_ucr_unless_its_declaration_is_in_doubt():
    first, amend = lodge_first(), ("--amend", "weighed", "--set", "gross_mass_kg=200")
    assert lodge(*amend, truck="G00777").outcome == "possibly_already_lodged"
    assert lodge(*amend, number="A-2").outcome == "not_found"
    amended = lodge(*amend)
    assert (amended.outcome, amended.subject) == ("final", first.subject)


def test_a_sealed_plate_that_cannot_be_opened_is_not_taken_for_this_one(monkeypatch):
    lodge_first()
    read = lodged_queries.lodged_content

    def sealed(*arguments):
        content = {name: value for name, value in read(*arguments).items() if name != "vehicles"}
        return content | {"commitments": [{"name": "vehicles"}]}

    monkeypatch.setattr(lodged_queries, "lodged_content", sealed)
    assert lodge(truck="G00777").outcome == "possibly_already_lodged"


def test_the_invoice_of_an_invalidated_declaration_may_go_on_another_truck(ledger):
    ledger.status[lodge_first().subject] = "invalidated"
    assert [lodge(truck="G00777").outcome for _ in range(2)] == ["final", "already_lodged"]


@pytest.mark.parametrize("label", ["Client: ", "Client:;", "Client:\n"])
@pytest.mark.parametrize("other", ["Sham 1 Astana", "Sham 1-2", "Sham 2", "Nur\nNotify party: Sham 1"])
def test_a_saved_buyer_is_its_whole_name_after_the_same_label(label, other):
    header = HEADER.replace("Buyer: ", label)
    lodge_first("--set", "consignee.name=Sham 1", header=header, buyer="Sham 1")
    assert "consignee" not in lodge(header=header, number="A-2", buyer=other).payload["content"]
    write(header=f"Second copy\n{header}", number="A-3", buyer="Sham 1")
    shown = run_command("import", "invoice.csv", "packing.csv", "--mappings", "suppliers").output
    assert "consignee       Sham 1 (saved or given)" in shown


@pytest.mark.parametrize("given", ["Ili Parts", "Или Партс"], ids=["as printed", "translated"])
@pytest.mark.parametrize(
    ("party", "header"),
    [("consignor", HEADER.replace("Seller: ", "")), ("consignee", HEADER.replace("Buyer", "To"))],
)
def test_a_saved_party_without_a_label_applies_only_on_evidence(party, header, given):
    name = "seller" if party == "consignor" else "buyer"
    lodge_first("--set", f"{party}.name={given}", header=header, **{"seller": "Nur", name: "Ili Parts"})
    again = lodge(header=header, number="A-2", date="9 Nov 2026", **{"seller": "Nur", name: "Ili Parts"})
    assert (again.outcome, again.payload["content"][party]) == ("final", given)
    for _ in range(2):  # the first attempt must not save the other party's sheet as evidence
        other = lodge(header=header, number="A-3", **{"seller": "Nur", name: "Altai Parts"})
        assert (other.outcome != "final", other.payload["content"].get(party)) == (True, None)


def test_the_invoice_chooses_the_supplier_of_a_packing_list_that_names_none():
    def run(seller, number, *options):
        write(seller=seller, number=number)
        Path("packing.csv").write_text(PACKING, encoding="utf-8")
        return run_command("import", "invoice.csv", "packing.csv", "--home", "cn-gacc", "--partner", "kz-kgd", *options)

    for seller in ("Ili Parts", "Altai Parts"):
        assert run(seller, "1", *FIRST, *ANSWERS).exit_code == 0
    assert run("Ili Parts", "2", "--mappings", "suppliers").exit_code == 0
    alone = run_command("import", "packing.csv", "--mappings", "suppliers")
    assert all(each.name in alone.output for each in Path("suppliers").iterdir())


def test_an_account_is_not_taken_for_the_invoice_number():
    header = "Счет № 4471;;;\n" + HEADER.replace("Invoice No:", "Счет на оплату №")
    assert not lodge("http://gateway.invalid", *SIGN, *FIRST, *ANSWERS, header=header).ready
    lodge_first(*(f"--answer=file{at}.cells.invoice_number=A4" for at in (1, 2)), header=header)
    second = lodge(header=header, number="A-2")
    assert (second.outcome, second.payload["content"]["documents"][0]["number"]) == ("final", "A-2")


def test_another_file_is_not_already_lodged_by_an_unconfirmed_number():
    header = "Счет № 4471;;;\n" + HEADER.replace("Invoice No:", "Fatura")
    lodge_first(header=header)
    assert lodge(header=f"\ufeff{header}").outcome == "already_lodged"
    assert lodge(header=header, number="A-2").outcome == "possibly_already_lodged"


def test_a_match_that_cannot_be_checked_has_a_warning(ledger):
    lodge_first()
    assert "nobody has confirmed" not in str(lodge().warnings)
    ledger.opens_files = False
    assert "nobody has confirmed" in str(lodge().warnings)


def test_answers_for_the_second_file_join_it_or_are_refused():
    write()
    Path("packing.csv").write_text("Producto;Cantidad;Bruto\nFilter;60;120\nFilter;30;65\n", encoding="utf-8")
    keys = [f"--answer=file2.columns.{each}" for each in ("description=A", "quantity=B", "gross_mass=C")]
    options = (*FIRST, *ANSWERS, *keys, "--answer=confirm=yes", "--home=cn-gacc", "--partner=kz-kgd", "--json")
    refused = run_command("import", "packing.csv", "invoice.csv", *options)
    assert (refused.exit_code, "--goods" in refused.output, Path("suppliers").exists()) == (2, True, False)
    (report,) = json.loads(run_command("import", "invoice.csv", "packing.csv", *options).stdout)["documents"]
    assert (report["ready"], report["payload"]["content"]["gross_mass_g"]) == (True, 185_000)


def test_corrected_goods_under_one_invoice_are_not_lodged_twice():
    lodge_first()
    assert lodge("--set", "gross_mass_kg=200").outcome == "declaration_already_lodged"


def test_without_an_identifier_only_the_same_file_is_the_same_consignment(ledger):
    header = HEADER.partition("Invoice")[0]
    first = lodge_first(header=header)
    assert lodge(header=header).outcome == "already_lodged"
    assert lodge(header=f"Second truck;;;\n{header}").outcome == "possibly_already_lodged"
    assert lodge("--ucr", "SECOND", header=f"Second truck;;;\n{header}").outcome == "final"
    ledger.opens_files = False
    assert lodge(header=header).outcome == "possibly_already_lodged"
    assert lodge("--ucr", first.subject, header=header).outcome == "already_lodged"


def test_a_rejected_consignment_is_lodged_again_but_only_once(ledger):
    subjects = [lodge_first().subject]
    for _ in range(2):
        ledger.status[subjects[-1]] = "rejected"
        subjects.append(lodge().subject)
    assert list(ledger.statements) == subjects
    assert lodge().outcome == "already_lodged"
    ledger.status[subjects[-1]] = "invalidated"
    assert lodge().outcome == "declaration_already_lodged"


@pytest.mark.parametrize("opens_files", [True, False])
def test_a_lodging_without_its_header_as_in_0_4_0_is_recognised_and_hides_no_other(ledger, monkeypatch, opens_files):
    with monkeypatch.context() as earlier:
        earlier.setattr(listing, "read_header", lambda _: [])
        earlier.setattr(importing, "invoice_ucrs", lambda _: ())
        first = lodge_first("--set", "consignor.name=Ili Parts", "--set", "consignee.name=Sham")
    assert "documents" not in first.payload["content"]
    ledger.opens_files = opens_files
    again = lodge("--answer", "mass_unit=kg")
    assert again.outcome == ("already_lodged" if opens_files else "possibly_already_lodged")
    assert first.subject in again.detail
    assert lodge(number="A-2", date="2026-11-09").outcome == "final"


def test_what_is_saved_crosses_to_no_other_product_supplier_or_buyer():
    lodge_first("--set", "consignee.business_number=000140000025")
    (problem,) = lodge(model="water").problems
    assert "--answer 'codes.Filter | water=CODE'" in problem["message"]
    other = lodge(seller="Altai Parts")
    assert (len(other.questions), other.warnings, "origin" in other.payload["content"]) == (1, [], False)
    assert lodge(buyer="Nur").payload["content"].keys().isdisjoint({"parties", "destination"})


def test_one_drafted_mapping_serves_both_files_with_a_code_for_each_specification():
    write()
    with Path("invoice.csv").open("a", encoding="utf-8") as invoice:
        invoice.write("Filter;air;10;50\n")
    assert run_command("import", "invoice.csv", "--goods", "packing.csv", "--write-mapping", "m.toml").exit_code == 0
    draft = Path("m.toml").read_text(encoding="utf-8")
    assert list(tomllib.loads(draft)["codes"]) == ["Filter | oil", "Filter | air"]
    Path("m.toml").write_text(draft.replace('# gross_mass = ""', 'gross_mass = "G.W."'), encoding="utf-8")
    assert lodge("http://gateway.invalid", *SIGN, *FIRST, *ANSWERS, "--mapping", "m.toml").outcome == "final"


def test_complete_lists_stay_separate_and_settings_alone_sign_nothing(ledger):
    assert run_command("import", "a.csv", "--submit").exit_code == 2
    lodge_first()
    for name in ("a.csv", "b.csv"):
        Path(name).write_text("Goods;G.W. (kg);Amount (USD)\nLamp;120;900\n", encoding="utf-8")
    reports = json.loads(run_command("import", "a.csv", "b.csv", "--json").stdout)["documents"]
    assert ["statement" in each for each in reports] == [False, False]
