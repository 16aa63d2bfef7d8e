"""No flood of statements prevents a certificate, and an abridged certificate says what it omits."""

from collections import Counter
from dataclasses import replace

import pytest
from pypdfium2 import PdfDocument

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._api.documents.certificates.pdf import certificate_pdf
from comity._contracts.proofs import certificate as format_
from comity._contracts.proofs import crossing_history as crossing_story
from comity._contracts.proofs import file_verifier as verifying
from comity._contracts.proofs.certificate import belongs_in_certificate, parse_certificate
from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.certificate_facts import certificate_facts
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import Malformed
from comity._ledger.statement import Statement
from comity._ledger.tlog.entry import parse_entry
from comity._ledger.tlog.proof_check import Verdict
from tests.support.contracts import corridor as c
from tests.support.contracts.floods import FLOODS, certificate, flooded, with_ever_new_vehicles
from tests.support.harnesses.signed_chain import POLICY, crossed


def paper(raw, *languages):
    pages = PdfDocument(certificate_pdf(POLICY, raw, (), *languages))
    return [" ".join(page.get_textpage().get_text_range().split()) for page in pages]


def failing(raw):
    return [check.name for check in check_certificate(POLICY, raw).checks if check.verdict is Verdict.FAILS]


def altered(raw, **changes):
    parsed = parse_certificate(raw)
    return replace(parsed, abridgement=replace(parsed.abridgement, **changes)).encode()


@pytest.mark.parametrize(("name", "escort"), [*((name, 3) for name in FLOODS), ("same incident", 1), ("holds", 2)])
def test_a_flooded_movement_has_a_certificate_that_accounts_for_every_statement(name, escort, tmp_path):
    book = flooded(name, escort)
    book.export(tmp_path / "archive")
    from_archive = certificate_of_archive(tmp_path / "archive", POLICY, c.MRN)
    assert from_archive == certificate(book, record=False)
    entries = map(parse_entry, book.chain.entries(0, book.size))
    sent = Counter(
        (e.sub, e.kind) for e in entries if isinstance(e, Statement) and belongs_in_certificate(e, c.MRN, [c.UCR])
    )
    for raw in (from_archive, certificate(book)):
        report = check_certificate(POLICY, raw)
        assert report.holds, report.checks
        assert (report.state, report.history.custody[-1].authority) == ("discharged", "cn-gacc")
        assert report.replayed_until is None
        omitted = Counter({(subject, kind): count for subject, kind, count in report.abridgement.omitted})
        assert omitted + Counter((each.sub, each.kind) for _, each in report.certificate.statements) == sent
        assert report.summary.startswith(f"ABRIDGED, {omitted.total()} statements omitted: ")
        assert "omits" in report.not_checked[0]
        if name == "large amendments":
            assert report.history.missing_declarations() == (c.UCR,)  # rather than an outdated version
        else:
            assert report.history.declarations[c.UCR].stands()
            assert "seen at a warehouse" in [each.payload.get("note") for each in report.history.incidents]


def test_a_certificate_that_fits_is_not_abridged():
    assert certificate(crossed()) == crossed().certificate()


def test_a_story_that_cannot_be_shortened_stops_early_and_says_so():
    book = with_ever_new_vehicles()
    proven, unproven = (check_certificate(POLICY, certificate(book, record)) for record in (True, False))
    assert (proven.holds, unproven.holds) == (True, True)
    assert "with KZ/549ABC02 is discharged; custody has been with cn-gacc" in proven.summary
    assert f"as of entry {unproven.replayed_until}, not of the checkpoint" in unproven.summary
    assert unproven.history.events[-1].statement.kind == "escort.unload"
    assert certificate_facts(proven)["abridged"]["replayed_until"] == proven.replayed_until
    assert failing(altered(certificate(book), is_partial=False)) == ["record"]
    first_page = paper(certificate(book, record=False))[0]
    assert "Present state not proven" in first_page
    assert f"as of entry {unproven.replayed_until}" in first_page


@pytest.mark.parametrize("forgotten", [("offered", "accept"), ("arrived", "unload")])
def test_a_statement_that_the_story_cannot_follow_does_not_prevent_the_certificate(monkeypatch, forgotten):
    monkeypatch.delitem(crossing_story._MOVEMENT, forgotten)
    report = check_certificate(POLICY, certificate(crossed()))
    assert report.holds, report.checks
    assert (report.state, report.history.state, report.abridgement.count()) == ("discharged", "planned", 0)


def test_omitted_incidents_cannot_be_concealed_or_miscounted_beside_the_record():
    raw = certificate(flooded("same incident"))
    ((subject, kind, count),) = parse_certificate(raw).abridgement.omitted
    assert failing(replace(parse_certificate(raw), abridgement=None).encode()) == ["record"]
    assert failing(altered(raw, omitted=())) == ["record"]
    assert failing(altered(raw, omitted=((subject, kind, count - 1),))) == ["record"]


def test_a_decision_cannot_be_taken_out_of_the_story_by_listing_it():
    raw = certificate(flooded("same incident"))
    parsed = parse_certificate(raw)
    for index, statement in parsed.statements:
        if statement.kind in ("escort.plan", "escort.accept", "escort.unload"):
            assert failing(altered(raw, listed=tuple(sorted({*parsed.abridgement.listed, index}))))


@pytest.mark.parametrize(
    "abridgement",
    [
        None,
        [[], []],
        [[], [], 0],
        [[], [0], False],
        [[], [[]], False],
        [[[c.MRN, "escort.incident", 0]], [], False],
        [[[c.MRN, "escort.incident", True]], [], False],
        [[[c.MRN, "nothing was omitted", 1]], [], False],
        [[[c.MRN, "escort.incident", 1]] * 2, [], False],
    ],
    ids=str,
)
def test_a_malformed_abridgement_is_refused(abridgement):
    fields = decode(certificate(flooded("same incident")), max_bytes=format_.MAX_CERTIFICATE_BYTES)
    with pytest.raises(Malformed):
        parse_certificate(encode([*fields[:6], abridgement]))


def test_verify_knows_an_abridged_certificate_and_the_paper_says_so_on_its_first_page():
    raw = certificate(flooded("offers"))
    found = verifying.verify_file(raw, "x", verifying.Context(POLICY, 0))
    assert (found.kind, found.holds) == ("crossing", True)
    count = sum(row["count"] for row in found.facts["abridged"]["omitted"])
    pages = paper(raw, "en", "ru")
    assert f"Abridged: {count} statements are omitted" in pages[0]
    assert "Сокращено" in pages[0]
    assert "escort.refuse_handover" in " ".join(pages[-2:])
