"""The verification page's modules, run under Node, agree with `comity verify` on valid and tampered files."""

import json
import random
import re
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.kernel.plain_view import plain_json_view
from comity._contracts.proofs.certificate import MAX_CERTIFICATE_BYTES
from comity._contracts.proofs.statement_facts import payload_lines
from comity._ledger import cbor
from comity._ledger.tlog.proof_check import Verdict
from tests.support.browser.cases import Case, good, on_the_way, tampered
from tests.support.browser.modules import assert_same_answers, run
from tests.support.certificates.form import named_crossing
from tests.support.contracts import corridor as c
from tests.support.contracts import floods
from tests.support.harnesses.chained_post import eventful_day
from tests.support.harnesses.signed_chain import DECLARED, POLICY, SignedChain
from tests.support.paths import ROOT
from tests.support.proofs.assessment import SEED, crossings, cuts
from tests.support.proofs.forgery import forged_certificates
from tests.support.proofs.mass_certificates import certificates as certificates_6
from tests.support.proofs.ruled_certificates import certificates
from tests.support.proofs.second_source_certificates import certificates as certificates_8


def test_valid_files_pass_with_the_same_checks_and_wording(node: str, tmp_path: Path) -> None:
    for case, report in zip(good(), run(node, good(), tmp_path), strict=True):
        expected = case.expected()
        assert expected.holds, (case.name, expected.checks)
        assert report["holds"], (case.name, report)
        assert report["kind"] == expected.kind
        assert [name for name, _, _ in report["checks"]] == [check.name for check in expected.checks], case.name
        assert report["summary"] != "", case.name
        left_out = [line for line in expected.not_checked if "left out" in line]
        assert [line for line in report["notChecked"] if "left out" in line] == left_out, case.name


def test_the_page_shows_the_payload_of_a_proven_statement_as_the_command_does(node: str, tmp_path: Path) -> None:
    cases = tuple(case for case in good() if "statement" in case.expected().facts)

    shown = [report["payload"] for report in run(node, cases, tmp_path)]

    assert shown == [payload_lines(case.expected().facts["statement"]["payload"]) for case in cases]
    assert any(shown)


def test_the_page_escapes_a_payload_as_the_command_does(node: str) -> None:
    text = 'a"\\\n\r\x1b[2K\x7f\x85\u2028\u202e\u00a0\u3000\u2800\u3164\U000e0041 海关   😀'
    payload = {text: [text, b"\x00\xff", None, True, -1, 2**64 - 1], "map": {"a": {}, 7: []}}
    raw = cbor.encode(payload)
    program = """
        const { decode } = await import("./api/verify/cbor.js");
        const { payloadLines } = await import("./api/verify/payload_text.js");
        console.log(JSON.stringify(payloadLines(decode(Uint8Array.from(Buffer.from(process.argv[1], "hex")), 999))));
    """

    shown = subprocess.check_output([node, "--input-type=module", "-e", program, raw.hex()], cwd=ROOT)

    assert json.loads(shown) == payload_lines(plain_json_view(cbor.decode(raw, max_bytes=999)))


def test_the_page_says_of_abridged_certificates_what_the_command_line_says(node: str, tmp_path: Path) -> None:
    books = (floods.flooded("holds"), floods.flooded("carriers"), floods.with_ever_new_vehicles())
    cases = tuple(Case("a.crossing", floods.certificate(book, record)) for book in books for record in (True, False))
    for case, report in zip(cases, run(node, cases, tmp_path), strict=True):
        expected = case.expected()
        assert report["holds"], report["checks"]
        assert report["summary"].partition("movement")[0] == expected.summary.partition("movement")[0]
        assert ("is discharged" in report["summary"]) == ("is discharged" in expected.summary)
        assert report["notChecked"][:2] == list(expected.not_checked[:2])
        assert not any("{" in line for said in report["said"].values() for line in said)
    fields = cbor.decode(cases[0].file, max_bytes=MAX_CERTIFICATE_BYTES)
    omitted, listed, _ = fields[6]
    forged = ([[], listed, False], [omitted, [0], False], [omitted[::-1], listed, False], None)
    cases = tuple(Case("a.crossing", cbor.encode([*fields[:6], each])) for each in forged)
    assert [report["holds"] for report in run(node, cases, tmp_path)] == [False] * len(forged)


def assert_same_facts(case: Case, report: dict[str, Any]) -> None:
    expected = case.expected()
    assert report["holds"], report["checks"]
    assert report["notChecked"] == list(expected.not_checked)
    assert (report["account"], report["balance"]) == (expected.facts["account"], expected.facts["balance"])
    unsigned = [each for each in expected.facts["findings"] if each["statement"] is None]
    told = [[each["entry"], each["by"]] for each in expected.facts["told"]]
    assert [each for each in report["told"] if each in told] == told
    assert len(report["told"]) == len(told) + len(unsigned)
    counts = r"(?:open findings|findings closed by rule): \d+"
    assert re.findall(counts, report["summary"]) == re.findall(counts, expected.summary)
    untranslated = re.compile(r"\{|\b(timeline|field|value|verdict|finding)\.\w")
    assert [line for said in report["said"].values() for line in said if untranslated.search(line)] == []


@pytest.mark.parametrize("escort", [4, 5, 6])
def test_the_page_reads_a_recorded_history_as_the_command_line_does(node: str, tmp_path: Path, escort: int) -> None:
    post, day = eventful_day(escort)
    post.book.export(tmp_path / "archive")
    shown = {day.light: "mass differs", day.waived: "sample 7", day.listed: "happened: ", day.breached: "BREACH: "}
    files = [certificate_of_archive(tmp_path / "archive", POLICY, mrn) for mrn in shown]
    forged = [raw for raw, _ in forged_certificates(post.book, files[0], escort).values()]
    cases = tuple(Case("a.crossing", raw) for raw in (*files, *forged))
    reports = run(node, cases, tmp_path)
    for case, report in zip(cases, reports, strict=True):
        expected = [[check.name, check.verdict.value] for check in case.expected().checks]
        assert [check[:2] for check in report["checks"]] == expected
    for case, report, text in zip(cases, reports, shown.values(), strict=False):
        assert_same_facts(case, report)
        assert any(text in line for line in report["said"]["en"]), report["said"]["en"]
    assert not any(report["holds"] for report in reports[len(files) :])


def test_the_page_has_the_account_and_the_equation_of_escort_6(node: str, tmp_path: Path) -> None:
    cases = {name: Case("a.crossing", raw) for name, raw in certificates_6().items()}
    reports = dict(zip(cases, run(node, tuple(cases.values()), tmp_path), strict=True))
    for name, case in cases.items():
        assert_same_facts(case, reports[name])
    assert_same_answers(tuple(cases.values()), list(reports.values()))
    assert reports["dwindling"]["equation"] == (
        "30000 kg loaded + 2000 kg confirmed gain = 26000 kg crossed + 5000 kg seized + 1000 kg lost"
    )
    assert reports["assumed"]["equation"].endswith("rests on an assumed tare")
    assert any("undeclared goods, code 610910" in line for line in reports["undeclared"]["said"]["en"])


def test_the_page_says_what_escort_5_adds_to_a_certificate(node: str, tmp_path: Path) -> None:
    shown = {
        "outvoted": ("misread, closed by rule", "an inspection found something, inspection/KZ/A, Differs"),
        "sent back": ("22000 kg, crossed", "18000 kg, returned"),
        "destroyed": ("5000 kg, destroyed", "25000 kg, under way", "Goods taken out on the way: 0 kg → 5000 kg"),
        "signed on": ("statements are withheld",),
        "listed": ("statements are withheld",),
        "seal added": (),
        "shared": ("this certificate does not list them",),
        "lifted": ("earlier breaches lifted", "crossed, in breach of the rules"),
    }
    cases = tuple(Case("a.crossing", certificates()[name]) for name in shown)
    for case, report, texts in zip(cases, run(node, cases, tmp_path), shown.values(), strict=True):
        assert_same_facts(case, report)
        assert [text for text in texts if text not in "\n".join(report["said"]["en"])] == [], report["said"]["en"]
        if "this certificate does not list them" in texts:
            assert ["quota/KZ/P7101" in each for each in report["documents"]] == [True]


def test_the_page_gives_the_same_three_answers_for_every_kind_of_file(node: str, tmp_path: Path) -> None:
    books = (floods.flooded("holds"), floods.flooded("carriers"))
    files = [floods.certificate(book, record) for book in books for record in (True, False)]
    cases = (*good(), *on_the_way(), *(Case("a.crossing", raw) for raw in (*files, *certificates().values())))
    cases += tuple(replace(case, now_s=case.now_s + 86_400) for case in good() if case.name == "a.pass")
    assert_same_answers(cases, run(node, cases, tmp_path))


@pytest.mark.parametrize("stride", [5, 1])
def test_the_page_says_in_order_exactly_when_nothing_went_wrong(node: str, tmp_path: Path, stride: int) -> None:
    played, rng = crossings(SEED), random.Random(SEED)
    whole = tuple(Case(" ".join(x.script), x.certificate) for x in played)
    cut = tuple(Case(" ".join(x.script), raw) for x in played if x.in_order != "yes" for raw in cuts(x, rng))
    cut = cut[::stride]
    keys = [
        (x.post.book, key)
        for x in played
        for key in (f"escort/{x.mrn}", f"declaration/{x.ucr}", f"document/{x.permit}")
    ]
    cases = (*whole, *cut, *(Case(key, book.status_proof(key)) for book, key in keys))
    reports = run(node, cases, tmp_path)
    answered = [report["assessment"]["in_order"] for report in reports]
    assert answered[: len(whole)] == [x.in_order for x in played]
    assert "yes" not in answered[len(whole) : len(whole) + len(cut)]
    assert_same_answers(cases, reports)
    for case, report in zip(cases, reports, strict=True):
        if report["holds"] and report["kind"] == "crossing":
            assert_same_facts(case, report)


def test_all_findings_are_translated(node: str, tmp_path: Path) -> None:
    named = {"comity", "verify", "tlog", "both", "from"}  # a command, a kind of file, names of groups in the policy
    for case, report in zip(good(), run(node, good(), tmp_path), strict=True):
        english = report["said"]["en"]
        assert len(english) >= len(report["checks"]), case.name
        for language in ("ru", "kk", "zh"):
            for text, said in zip(english, report["said"][language], strict=True):
                assert "{" not in said, (case.name, said)
                left = set(re.findall(r"(?<![\w./@-])[a-z]{3,}(?![\w./@-])", said)) - named
                assert left == set(), (case.name, language, text, said)


def test_tampered_files_fail_at_the_same_check(node: str, tmp_path: Path) -> None:
    differs = []
    for case, report in zip(tampered(), run(node, tampered(), tmp_path), strict=True):
        expected = case.expected()
        assert report["holds"] == expected.holds, (case.name, report, expected.checks)
        if expected.holds:
            continue  # a line of a key that the policy does not know was altered
        first = next(check.name for check in expected.checks if check.verdict is not Verdict.HOLDS)
        got = next(name for name, verdict, _ in report["checks"] if verdict != "holds")
        if first != got:
            differs.append((first, got))
    # Of genesis records, block records, claims and what a pass names the page reads less than `comity verify`: hash and
    # signature decide.
    less_strict = {
        ("certificate", "quorum"),
        ("certificate", "inclusion"),
        ("format", "block"),
        ("format", "signatures"),
        ("statement", "receipts"),
    }
    # The beginning of a receipt is that of a statement: `comity verify` goes by the name of the file.
    assert set(differs) <= less_strict | {("receipt", "statement")}
    assert len(differs) < 19


def test_of_receipts_the_page_says_word_for_word_what_the_command_line_says(node: str, tmp_path: Path) -> None:
    cases = tuple(case for case in good() if case.name.endswith((".cose", ".receipt")))
    cases += tuple(case for case in tampered() if case.name.startswith("one-side"))
    assert len(cases) == 7
    for case, report in zip(cases, run(node, cases, tmp_path), strict=True):
        expected = case.expected()
        assert report["checks"] == [[check.name, check.verdict.value, check.detail] for check in expected.checks], (
            case.name
        )
        assert report["notChecked"] == list(expected.not_checked), case.name


def test_a_movements_state_comes_from_its_record_and_not_from_a_truncated_certificate(
    node: str, tmp_path: Path
) -> None:
    refused = 0
    for case, report in zip(on_the_way(), run(node, on_the_way(), tmp_path), strict=True):
        expected = case.expected()
        assert report["holds"] == expected.holds, (case.name, report["checks"], expected.checks)
        if expected.holds:
            state = expected.summary.partition(" is ")[2].partition(";")[0]
            assert f" is {state};" in report["summary"], case.name
        else:
            first = next(check for check in expected.checks if check.verdict is not Verdict.HOLDS)
            got = next(name for name, verdict, _ in report["checks"] if verdict != "holds")
            assert got == first.name, case.name
            refused += got == "record"
    assert refused > 25


def test_of_a_record_the_page_says_what_would_stop_a_truck(node: str, tmp_path: Path) -> None:
    book = SignedChain(3).send(*DECLARED)
    declaration, terminal = f"declaration/{c.UCR}", "registry/kz/terminal/bakhty"
    good_ones = [book.status_proof(declaration), book.status_proof(terminal)]
    stopped = {"kid": c.KEYS["kz/terminal/bakhty"].kid, "reason": "stolen"}
    book.send(
        ("declaration.suspend_recognition", "cn-gacc/officer", c.UCR, c.decision()),
        ("registry.revoke", "kz-kgd/registrar", "kz/terminal/bakhty", stopped),
    )
    files = [*good_ones, book.status_proof(declaration), book.status_proof(terminal)]
    cases = tuple(Case(f"{number}.status-proof", file) for number, file in enumerate(files))
    found = run(node, cases, tmp_path)
    said = ("released in version 1; its recognition is recognised", "has a record")
    said += ("released in version 1; its recognition is suspended", "has no key in force")
    for case, report, words in zip(cases, found, said, strict=True):
        assert report["holds"], report["checks"]
        assert report["summary"].endswith(words)
        if words != "has a record":
            assert words in case.expected().summary


def test_a_certificate_without_a_record_says_in_one_sentence_that_more_may_have_come(node: str, tmp_path: Path) -> None:
    cases = tuple(case for case in good() if case.name in ("a.crossing", "way.crossing"))
    assert len(cases) == 2
    for case, report in zip(cases, run(node, cases, tmp_path), strict=True):
        for summary in (report["summary"], case.expected().summary):
            assert summary.endswith("; that nothing came after it is not proven"), case.name
    for case in good():
        if case not in cases:
            assert "not proven" not in case.expected().summary, case.name


def test_a_wrongly_typed_part_is_reported_as_a_file_error(node: str, tmp_path: Path) -> None:
    """Else it shows no report at all."""
    files = {case.name: case.file for case in good()}
    certificate = cbor.decode(files["a.crossing"], max_bytes=MAX_CERTIFICATE_BYTES)
    assert isinstance(certificate, list)
    genesis = cbor.decode(certificate[4][0][1])
    cases = []
    for authority in (1, None, {"name": "kz-kgd", "country": "KZ"}, {"name": 1, "country": 2, "log_key": b""}):
        entry = [0, cbor.encode({**genesis, "authorities": [authority]})]
        entries = [entry, *certificate[4][1:]]
        cases.append(Case("odd.crossing", cbor.encode([*certificate[:4], entries, certificate[5]])))
    body = cbor.decode(files["a.pass"][2:])
    assert isinstance(body, list)
    for keys in (None, 1, ["x"]):
        facts = cbor.encode({**cbor.decode(body[2]), "truck_keys": keys})
        cases.append(Case("odd.pass", files["a.pass"][:2] + cbor.encode([*body[:2], facts, body[3]])))
    for case, report in zip(cases, run(node, tuple(cases), tmp_path), strict=True):
        first = next(name for name, verdict, _ in report["checks"] if verdict != "holds")
        expected = next(check.name for check in case.expected().checks if check.verdict is not Verdict.HOLDS)
        assert first == expected, report["checks"]


@pytest.mark.parametrize("escort", [7, 8])
def test_the_page_takes_nobodys_word_alone_either(node, tmp_path, escort):
    files, verdicts = zip(*certificates_8(escort).values(), strict=True)
    cases = tuple(Case("a.crossing", raw) for raw in files)
    reports = run(node, cases, tmp_path)
    assert tuple(each["assessment"]["in_order"] for each in reports) == verdicts
    assert_same_answers(cases, reports)


def test_the_boxes_name_the_same_firms_as_the_printed_page(node: str, tmp_path: Path) -> None:
    cases = (Case("named.crossing", named_crossing()),)
    (report,) = run(node, cases, tmp_path)
    assert "Tianshan Haulage" in str(report["boxes"])
    assert_same_answers(cases, [report])
