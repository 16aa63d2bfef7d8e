"""A PDF is verified by the proof that it carries, and nothing vouches for its visible page."""

import json
import random
from io import BytesIO

import pytest
from pypdf import PdfReader

from comity._api.documents.certificates.pdf import certificate_pdf
from comity._api.messages.formatting import mass, translate
from comity._contracts.proofs.file_verifier import kind_of
from comity._contracts.proofs.pdf_attachments import MAX_PDF_BYTES
from comity.verify import Context, proven_boxes, verify_file
from tests.support.certificates.pdf import (
    BUYER,
    FORMER_BUYER,
    REFUSED,
    REWRITES,
    SELLER,
    forged,
    rewritten,
    run_tool,
    sale,
    true_pdf,
)
from tests.support.certificates.witness import WitnessedPost
from tests.support.commands import run_command
from tests.support.harnesses.signed_chain import POLICY


def verified(data):
    return verify_file(data, "a.pdf", Context(POLICY, 0))


@pytest.fixture
def command(tmp_path):
    def verify(data, *options):
        (tmp_path / "a.pdf").write_bytes(data)
        (tmp_path / "trust").write_bytes(POLICY)
        return run_command("verify", str(tmp_path / "a.pdf"), "--policy", str(tmp_path / "trust"), *options)

    return verify


@pytest.mark.parametrize("language", ["en", "ru", "kk", "zh"])
def test_a_forged_page_gets_the_true_buyer_mass_and_verdict(command, language):
    shown = command(forged(), "--language", language).stdout
    answers, boxes = shown.split(translate(language, "answer.boxes", mrns=sale().mrn))
    for text in (SELLER, BUYER, mass(30_000_000, language).replace("\xa0", " ")):
        assert text in boxes
    assert translate(language, "answer.in_order.no") in answers
    assert translate(language, "answer.authentic.attached") in answers.splitlines()[1]
    assert translate(language, "box.verdict.no") not in boxes
    assert boxes.endswith(f"{translate(language, 'answer.add_verbose')}\n")
    assert translate(language, "answer.authentic.yes") not in shown


def test_a_merged_pdf_names_the_only_movement_that_it_proves(command, tmp_path):
    post = WitnessedPost()
    (tmp_path / "other.pdf").write_bytes(certificate_pdf(POLICY, post.certificate(post.crossing()), annex=False))
    merged = rewritten(tmp_path, ("--pages", "in.pdf", "other.pdf", "--"))
    assert translate("en", "answer.boxes", mrns=sale().mrn) in command(merged).output


def test_the_visible_page_gets_one_warning_and_no_passed_check_is_listed(command):
    shown = command(true_pdf()).output
    assert (shown.count("visible page"), " holds " in shown) == (1, False)
    assert " holds " in command(true_pdf(), "--verbose").output


def test_padding_is_no_damage():
    assert verified(true_pdf() + bytes(5000)).assessment.authentic


def test_programs_get_the_boxes_too(command):
    result = command(true_pdf(), "--require", "authentic", "--json")
    (report,) = json.loads(result.stdout)["proofs"]
    assert (result.exit_code, report["kind"], report["assessment"]["pdf"]) == (0, "crossing", "attached")
    assert report["boxes"][sale().mrn][1]["rows"] == [[BUYER, "disclosed by the holder"]]


@pytest.mark.parametrize("annex", [True, False])
def test_a_price_is_carried_only_if_it_is_printed(annex):
    pdf = certificate_pdf(POLICY, sale().proof, [sale().former, sale().present], annex=annex)
    names = {field["name"] for field in verified(pdf).facts["disclosed"]}
    assert names == {"consignor", "consignee", "goods/0/description", *(["value"] if annex else [])}
    attached = b"".join(file.content for file in PdfReader(BytesIO(pdf)).attachment_list)
    assert attached.count((720_050).to_bytes(4)) == annex
    assert FORMER_BUYER.encode() not in attached


def test_a_superseded_name_is_marked():
    pdf = certificate_pdf(POLICY, sale().proof, [sale().former], annex=False)
    mark = translate("en", "box.superseded")
    assert f"{FORMER_BUYER}\n{mark}" in PdfReader(BytesIO(pdf)).pages[0].extract_text()
    assert proven_boxes(verified(pdf))[sale().mrn][1].rows[1:] == [(FORMER_BUYER, mark)]


@pytest.mark.parametrize("name", REFUSED)
def test_a_missing_proof_damage_and_forgery_are_told_apart(command, name):
    make, state = REFUSED[name]
    result = command(make())
    assert result.exit_code == 1
    assert translate("en", f"answer.authentic.{'no' if state == 'attached' else state}") in result.output
    assert "Consignee" not in result.output


def test_an_oversized_pdf_is_refused_unread(command):
    assert kind_of(b"%PDF").max_bytes == MAX_PDF_BYTES
    result = command(true_pdf().ljust(MAX_PDF_BYTES + 1))
    assert (result.exit_code, f"at most {MAX_PDF_BYTES} bytes" in result.output) == (1, True)


def test_damage_never_raises_or_changes_the_verdict():
    dice = random.Random(1)
    for _ in range(40):
        damaged = bytearray(true_pdf())
        damaged[-dice.randrange(1, 1500)] = dice.randrange(256)
        assert verified(bytes(damaged)).assessment.in_order in ("no", "unknown")


@pytest.mark.parametrize("options", REWRITES)
def test_it_verifies_after_qpdf_has_rewritten_it(tmp_path, options):
    assert proven_boxes(verified(rewritten(tmp_path, options)))[sale().mrn][1].rows[0][0] == BUYER


def test_pdfdetach_extracts_files_that_verify_alone(tmp_path):
    run_tool(tmp_path, "pdfdetach", "-saveall", "in.pdf")
    assert (tmp_path / f"{sale().mrn}.crossing").read_bytes() == sale().proof
    assert verified((tmp_path / "1.disclosure").read_bytes()).facts["fields"]["consignee"] == BUYER


@pytest.mark.parametrize("languages", [("en",), ("ru", "zh")])
def test_an_ordinary_crossing_is_one_uncut_page_without_a_remark(languages):
    post = WitnessedPost()
    pdf = certificate_pdf(POLICY, post.certificate(post.crossing()), (), *languages, annex=False)
    (page,) = PdfReader(BytesIO(pdf)).pages
    assert not any(cut in page.extract_text() for cut in ("in the annex", "в приложении"))
    assessment = verified(pdf).assessment
    assert (assessment.in_order, assessment.remarks) == ("yes", ())
