"""`comity import`: a declaration in XML becomes a statement, and what is not ready is not signed."""

import hashlib
import json
from pathlib import Path
from typing import Any

import pytest

from comity._contracts.payloads import validate_payload
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.installation import install_command
from comity._ledger.statement import parse_statement
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.formats.wco import lodged, request
from tests.support.nodes.light_install import run_light
from tests.support.paths import ROOT

SIDES = ("--home", "kz-kgd", "--partner", "cn-gacc")


@pytest.fixture
def document(tmp_path: Path) -> Path:
    path = tmp_path / "wheat.xml"
    path.write_bytes(lodged())
    return path


@pytest.fixture
def key(tmp_path: Path) -> Path:
    path = tmp_path / "declarant.pem"
    path.write_bytes(PrivateKey.generate(EDDSA).to_pem())
    return path


def reports(*arguments: str | Path) -> tuple[int, list[dict[str, Any]]]:
    result = run_command("import", *arguments, "--json")
    return result.exit_code, json.loads(result.stdout)["documents"]


def test_a_ready_document_exits_with_0_and_prints_the_counts_of_values(document: Path) -> None:
    result = run_command("import", document, *SIDES)
    assert result.exit_code == EXIT_OK, result.output
    assert "wheat.xml: ready: declaration.lodge about KZ-AGRO-2026/77" in result.output
    assert "34 values: 7 field, 1 subject, 8 commercial" in result.output


def test_the_full_report_names_every_element(document: Path) -> None:
    _, (report,) = reports(document, *SIDES)
    output = run_command("import", document, *SIDES, "--report").output
    assert len(report["elements"]) == sum(report["fates"].values())
    assert all(element["path"] in output for element in report["elements"])


def test_a_document_that_is_not_ready_exits_with_1_and_names_element_and_line(document: Path) -> None:
    document.write_bytes(lodged(("CSQU3054383", "CSQU3054384")))
    result = run_command("import", document, *SIDES)
    assert result.exit_code == EXIT_FAILED
    assert "NOT READY" in result.output
    assert "TransportEquipment/ID, line 8: containers[0]: container: character 11" in result.output


def test_a_file_that_is_not_xml_is_refused_and_the_others_are_imported(document: Path, tmp_path: Path) -> None:
    bad = tmp_path / "bad.xml"
    bad.write_bytes(b"<!DOCTYPE a><a/>")
    status, (first, second) = reports(document, bad, *SIDES)
    assert status == EXIT_FAILED
    assert (first["ready"], second["ready"], second["refused"]) == (True, False, "doctype")


def test_only_ready_documents_are_signed(document: Path, key: Path, tmp_path: Path) -> None:
    bad = tmp_path / "bad.xml"
    bad.write_bytes(lodged(("CSQU3054383", "CSQU3054384")))
    out = tmp_path / "out"
    sign = ("--out", out, "--key", key, "--as", "kz/declarant/astyk", "--open")
    assert run_command("import", document, bad, *SIDES, *sign).exit_code == EXIT_FAILED
    assert sorted(path.name for path in out.iterdir()) == [
        "bad.report.json",
        "wheat.cose",
        "wheat.payload.json",
        "wheat.report.json",
    ]
    statement = parse_statement((out / "wheat.cose").read_bytes())
    assert (statement.kind, statement.iss, statement.sub) == (
        "declaration.lodge",
        "kz/declarant/astyk",
        "KZ-AGRO-2026/77",
    )
    validate_payload(statement.kind, {str(name): value for name, value in statement.payload.items()})
    assert json.loads((out / "wheat.report.json").read_text())["statement"] == statement.id_hex
    again = run_command("import", document, *SIDES, *sign)
    assert again.exit_code == EXIT_USAGE
    assert "nothing is overwritten" in again.output


def test_commercial_fields_are_signed_unsealed_only_with_the_open_option(
    document: Path, key: Path, tmp_path: Path
) -> None:
    out = tmp_path / "out"
    result = run_command("import", document, *SIDES, "--out", out, "--key", key, "--as", "kz/declarant/astyk")
    assert result.exit_code == EXIT_USAGE
    assert "consignor, consignee, goods/0/description, goods/0/value" in result.output
    assert not list(tmp_path.rglob("*.cose"))


def test_the_payload_file_is_what_sign_takes(document: Path, key: Path, tmp_path: Path) -> None:
    phyto = tmp_path / "phyto.pdf"
    phyto.write_bytes(b"a certificate")
    out = tmp_path / "out"
    assert run_command("import", document, *SIDES, "--out", out, "--document", f"PH-77={phyto}").exit_code == EXIT_OK
    about = ("--kind", "declaration.lodge", "--about", "KZ-AGRO-2026/77", "--payload", out / "wheat.payload.json")
    signer = ("--key", key, "--as", "kz/declarant/astyk")
    signed = run_command("sign", *signer, *about, "--open", "--out", tmp_path / "wheat.cose")
    assert signed.exit_code == EXIT_OK, signed.output
    content: Any = parse_statement((tmp_path / "wheat.cose").read_bytes()).payload["content"]
    assert content["documents"][0]["sha256"] == hashlib.sha256(b"a certificate").digest()


def with_documents(*documents: tuple[str, str]) -> bytes:
    """The declaration with these documents, by kind and number, in the place of its certificate."""
    start, end = b"<AdditionalDocument>", b"</AdditionalDocument>"
    head, _, rest = lodged().partition(start)
    texts = (
        f"<AdditionalDocument><CategoryCode>{kind[0]}</CategoryCode><ID>{number}</ID><TypeCode>{kind[1:]}</TypeCode>"
        f"</AdditionalDocument>"
        for kind, number in documents
    )
    return head + "".join(texts).encode() + rest.partition(end)[2]


def test_each_document_gets_the_hash_of_its_own_file(document: Path, tmp_path: Path) -> None:
    document.write_bytes(with_documents(("N380", "1"), ("N730", "1")))
    invoice, waybill = tmp_path / "invoice.pdf", tmp_path / "waybill.pdf"
    invoice.write_bytes(b"an invoice")
    waybill.write_bytes(b"a waybill")

    twice = run_command("import", document, *SIDES, "--document", f"1={invoice}", "--document", f"1={waybill}")
    assert (twice.exit_code, "1 is given twice" in twice.output) == (EXIT_USAGE, True)

    status, (report,) = reports(document, *SIDES, "--document", f"1={invoice}")
    assert status == EXIT_FAILED
    assert [each["message"] for each in report["problems"]] == [
        "1 is the number of N380/1 and N730/1: use one of these names"
    ]
    for name in ("N730/1", "1"):  # the other one has its own
        status, (report,) = reports(
            document, *SIDES, "--document", f"N380/1={invoice}", "--document", f"{name}={waybill}"
        )
        kept = {each["kind"]: each["sha256"]["hex"] for each in report["payload"]["content"]["documents"]}
        assert status == EXIT_OK
        assert kept == {
            "N380": hashlib.sha256(b"an invoice").hexdigest(),
            "N730": hashlib.sha256(b"a waybill").hexdigest(),
        }


def test_several_declarations_share_the_files_that_are_given(tmp_path: Path) -> None:
    one, other, file = tmp_path / "a.xml", tmp_path / "b.xml", tmp_path / "certificate.pdf"
    one.write_bytes(with_documents(("N851", "PH-77")))
    other.write_bytes(with_documents(("N851", "PH-78")))
    file.write_bytes(b"a certificate")
    both = ("--document", f"PH-77={file}", "--document", f"PH-78={file}")
    status, found = reports(one, other, *SIDES, *both)
    assert status == EXIT_OK
    assert [each["payload"]["content"]["documents"][0]["number"] for each in found] == ["PH-77", "PH-78"]
    status, found = reports(one, other, *SIDES, *both, "--document", f"PH-79={file}")
    assert status == EXIT_FAILED
    for report in found:
        assert [each["message"] for each in report["problems"]] == [
            "a file is given for document PH-79, which is not declared"
        ]


def test_the_fields_option_overrides_the_documents_values(document: Path, tmp_path: Path) -> None:
    document.write_bytes(lodged(("CSQU3054383", "CSQU3054384")))
    fields = tmp_path / "fields.json"
    fields.write_text('{"content": {"containers": ["CBHU3202732"]}}')
    status, (report,) = reports(document, *SIDES, "--fields", fields)
    assert (status, report["payload"]["content"]["containers"]) == (EXIT_OK, ["CBHU3202732"])
    fields.write_text('{"content": 1.5}')
    assert run_command("import", document, *SIDES, "--fields", fields).exit_code == EXIT_USAGE


def test_a_cancellation_asks_for_invalidation_of_the_ucr_that_is_given(tmp_path: Path) -> None:
    path = tmp_path / "cancel.xml"
    path.write_bytes(request("INV", "<Amendment><ChangeReasonCode>1</ChangeReasonCode></Amendment>"))
    status, (report,) = reports(path, "--ucr", "KZ-AGRO-2026/77")
    assert (status, report["kind"], report["payload"]) == (
        EXIT_OK,
        "declaration.request_invalidation",
        {"reason": "reason code 1"},
    )


@pytest.mark.parametrize(
    "options",
    [
        ("--as", "kz/declarant/astyk"),
        ("--submit", "http://127.0.0.1:1"),
        ("--document", "PH-77"),
        ("--format", "edifact"),
    ],
    ids=lambda options: options[0],
)
def test_conflicting_options_are_a_usage_error(document: Path, options: tuple[str, ...]) -> None:
    assert run_command("import", document, *SIDES, *options).exit_code == EXIT_USAGE


def test_one_ucr_for_two_documents_is_a_usage_error(document: Path) -> None:
    assert run_command("import", document, document, *SIDES, "--ucr", "X").exit_code == EXIT_USAGE


def test_a_missing_file_exits_with_3(tmp_path: Path) -> None:
    assert run_command("import", tmp_path / "absent.xml", *SIDES).exit_code == EXIT_UNAVAILABLE


def test_documents_are_imported_on_the_light_install_and_only_schemas_need_an_extra(document: Path) -> None:
    done = run_light("import", document, *SIDES)
    assert done.returncode == EXIT_OK, done.stderr
    with_schemas = run_light("import", document, *SIDES, "--xsd", document.parent)
    assert with_schemas.returncode == EXIT_UNAVAILABLE
    assert install_command("wco") in with_schemas.stderr


def test_a_run_that_signed_nothing_does_not_block_the_next(tmp_path):
    example = Path(__file__).parents[4] / "docs" / "examples" / "soy-r055.xml"
    arguments = ["import", str(example), "--out", str(tmp_path), "--ucr", "RU-1"]
    assert run_command(*arguments).exit_code == 1
    arguments += ["--home", "ru-fts", "--partner", "cn-gacc"]
    assert run_command(*arguments).exit_code == 0
    (tmp_path / "soy-r055.payload.json").write_text("edited")
    assert "already exists" in run_command(*arguments).output


def test_a_whole_wco_declaration_can_be_an_amendment(document: Path) -> None:
    done = run_command("import", str(document), *SIDES, "--amend", "reweighed", "--json", status=EXIT_OK)
    (report,) = json.loads(done.stdout)["documents"]
    assert (report["kind"], report["payload"].keys()) == ("declaration.request_amendment", {"reason", "content"})
    assert "consignee" in report["commercial"]


@pytest.mark.parametrize("text", ["", "[]", "{", '{"gross_mass_g": 1.5}', '{"commitments": []}'])
def test_json_that_is_no_readable_content_is_refused(tmp_path: Path, text: str) -> None:
    path = tmp_path / "content.json"
    path.write_text(text)
    assert "REFUSED" in run_command("import", str(path), *SIDES, "--ucr", "A-1", status=EXIT_FAILED).stdout


def test_json_is_asked_for_the_option_ucr_and_for_capital_letters(tmp_path: Path) -> None:
    path = tmp_path / "content.json"
    path.write_text('{"origin": "kz"}')
    sides = ("--home", "kz-kgd", "--partner", "cn-gacc")
    assert "give the UCR with --ucr" in run_command("import", str(path), *sides, status=EXIT_FAILED).stdout
    assert "a capital letter" in run_command("import", str(path), *sides, "--ucr", "A-1", status=EXIT_FAILED).stdout


def test_json_with_a_wrong_content_gets_every_problem_and_no_advice_that_it_cannot_follow(tmp_path: Path) -> None:
    path = tmp_path / "content.json"
    path.write_text('{"goods": 7}')
    output = run_command("import", str(path), *SIDES, "--ucr", "A-1", status=EXIT_FAILED).stdout
    assert [each in output for each in ("content.consignee: ", "content.goods: ", "--set")] == [True, True, False]


@pytest.mark.parametrize("words", ["--correct checked --ucr A-1 --version 1", "--version 1"])
def test_an_incomplete_correction_is_a_usage_error(document: Path, words: str) -> None:
    assert "--correct goes with" in run_command("import", str(document), *words.split(), status=EXIT_USAGE).stderr


def test_an_offline_import_for_a_version_that_is_too_old_is_refused():
    wheat = ROOT / "docs" / "examples" / "wheat-r055.xml"
    importing = ("import", wheat, "--home", "kz-kgd", "--partner", "cn-gacc", "--contract-version")
    assert "must first activate declaration 7" in run_command(*importing, "5", status=1).output
    assert "ready" in run_command(*importing, "7", status=0).output
