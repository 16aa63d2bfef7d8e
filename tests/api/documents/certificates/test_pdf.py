"""The printed certificate: its content in every script, and that only valid certificates are printed."""

import re
from functools import cache
from itertools import pairwise
from typing import Any

import pypdfium2
import pytest

from comity._api.documents.certificates.check_summary import check_findings, not_checked
from comity._api.documents.certificates.pdf import certificate_pdf, qr_code_text
from comity._api.documents.certificates.translations import EVENTS, LANGUAGES, duration, local, money, utc
from comity._api.messages.formatting import mass, translate
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.declaration.commitments import commit_fields
from comity._contracts.declaration.goods_list import fold
from comity._contracts.declaration.private_fields import conceal
from comity._contracts.kernel.identifiers import MAX_PARTICIPANT_ID_CHARS
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.crossing_history import is_certificate_kind
from comity._contracts.proofs.disclosure import disclose
from comity._ledger.errors import LedgerError, Misuse, Untrue
from comity._ledger.statement import parse_statement
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.proof import Proof, format_proof
from tests.support.contracts import corridor as c
from tests.support.contracts.samples import import_figures, lodging, wheat
from tests.support.contracts.tales import key_of
from tests.support.harnesses.signed_chain import CROSSED, DECLARED, POLICY, SignedChain, crossed, registrar_of
from tests.support.ledger import corridor
from tests.support.proofs.mass_certificates import certificates as certificates_6
from tests.support.proofs.ruled_certificates import certificates

KAZAKH = "«Бақты Ағро Өңдеу» ЖШС"
CHINESE = "塔城面粉厂"
HOSTILE = "<b>&amp; \u202egnp.exe \u0627\ue000"
ENVELOPE = bytes(32)


@cache
def told() -> tuple[SignedChain, tuple[Any, ...]]:
    """A crossing with everything on it: three scripts, a private field, a broken seal, a dispute."""
    content = c.content(consignor=KAZAKH)
    content["goods"] = [{"hs": "100199", "description": HOSTILE, "mass_g": 33_000_000}]
    salts = iter(range(1, 99))
    hidden, openings = commit_fields({"consignee": CHINESE}, lambda n: next(salts).to_bytes(n, "big"))
    del content["consignee"]
    content["commitments"] = [{"name": name, "sha256": digest} for name, digest in sorted(hidden.items())]
    content["envelope_sha256"] = ENVELOPE
    lodge = {"home": "kz-kgd", "partner": "cn-gacc", "content": content}
    broken = [{**c.readings()[0], "state": "broken"}, c.readings("HS00000099")[0]]
    sealed = {"seals": [{"id": "HS00000099", "class": "H", "container": c.BOX}], "note": "жаңа пломба / 新封志"}
    heavy = {"seals": broken, "mass_g": c.MASS + 2_000_000, "note": "重量不符"}
    decided = {"decision": "handed_over", "reason": "weighed again", "seals": [{"id": "HS00000100", "class": "H"}]}
    happy = list(CROSSED)
    offered = {"seals": [c.readings()[0], c.readings("HS00000099")[0]], "mass_g": c.MASS, "photo_sha256": c.PHOTO}
    unloaded = {"as_declared": True, "seals": c.readings("HS00000099", "HS00000100")}
    book = SignedChain().send(
        ("declaration.lodge", "kz/declarant/agro", c.UCR, lodge),
        *DECLARED[1:],
        *happy[:4],
        ("escort.incident", "kz/eseal/e-1", c.MRN, {"code": "01", "seal": c.ESEAL_ID}),
        ("escort.resume", "kz-kgd/officer", c.MRN, sealed),
        *happy[5:7],
        ("escort.offer", "kz/terminal/bakhty", c.MRN, offered),
        ("escort.accept_with_differences", "cn/terminal/baketu", c.MRN, heavy),
        ("escort.resolve", "kz-kgd/officer", c.MRN, decided),
        ("escort.resolve", "cn-gacc/officer", c.MRN, {"decision": "handed_over", "reason": "称重无误"}),
        ("escort.arrive", "cn/terminal/baketu", c.MRN, {}),
        ("escort.unload", "cn-gacc/officer", c.MRN, unloaded),
    )
    return book, openings


@cache
def certificate() -> bytes:
    return told()[0].certificate()


def disclosure(names: tuple[str, ...] = ("consignee",)) -> bytes:
    book, openings = told()
    index, lodge = next((i, s) for i, s in parse_certificate(certificate()).statements if s.kind == "declaration.lodge")
    proof = format_proof(Proof(index, tuple(book.chain.inclusion_proof(index, book.size)), book.note()))
    return disclose(lodge.raw, proof, openings, names).encode()


def words(pdf: bytes) -> str:
    document = pypdfium2.PdfDocument(pdf)
    pages = [document[number].get_textpage().get_text_bounded() for number in range(len(document))]
    return re.sub(r"\s+", " ", " ".join(pages))


@cache
def printed() -> bytes:
    return certificate_pdf(POLICY, certificate(), [disclosure()])


def test_the_page_describes_the_crossing() -> None:
    page = words(printed())
    for said in (
        c.MRN,
        "DISCHARGED",
        "kz-kgd (KZ) and cn-gacc (CN)",
        "liable: cn/carrier/silk",
        c.make_kz_number(1),
        c.make_cn_number(1),
        "Smart Customs pilot, article 4",
        "01: Seal broken",
        "Differences found",
        "HS00000099",
        "not checked",
        corridor.ORIGIN,
        "cn-gacc-2 at",
    ):
        assert said in page, said


def test_kazakh_russian_and_chinese_text_is_printed_unchanged() -> None:
    page = words(printed())
    for said in (KAZAKH, CHINESE, "жаңа пломба / 新封志", "称重无误", "Тасымалдау растамасы", "跨境运输证明"):
        assert said.replace(" ", "") in page.replace(" ", ""), said


@pytest.mark.parametrize("language", LANGUAGES[1:])
def test_the_page_uses_the_readers_language_and_the_consoles_translations(language: str) -> None:
    page = words(certificate_pdf(POLICY, certificate(), language=language)).replace(" ", "")
    keys = ("paper.certificate", "paper.custody", "event.escort.seal", "incident.01", "paper.alone")
    for key in (*keys, "seal.state.broken", "declaration.state.released", "role.carrier"):
        assert translate(language, key).replace(" ", "") in page, key
    assert mass(c.MASS, language).replace("\u00a0", "") in page
    assert {"ru": "Бахты", "kk": "Бақты", "zh": "巴克特口岸"}[language] in page
    assert "Custody" not in page
    assert "[U+" not in page.replace("[U+202E]", "").replace("[U+0627][U+E000]", "")


@pytest.mark.parametrize("language", LANGUAGES[1:])
def test_checks_and_their_limits_are_translated(language: str) -> None:
    report = check_certificate(POLICY, certificate())
    told = [
        *check_findings(report, parse_policy(POLICY), language),
        *(("", line) for line in not_checked(report, language)),
    ]
    # Names of a command, of the quorum in the policy, and of validators.
    named = {"comity", "verify", report.quorum.quorum, "commands"}
    assert {word for line in told for word in re.findall(r"(?<![\w./-])[a-z]{3,}(?![\w./-])", " ".join(line))} <= named
    page = words(certificate_pdf(POLICY, certificate(), language=language)).replace(" ", "")
    for line in told:
        assert "".join(line).replace(" ", "").replace("\u00a0", "") in page


def test_the_english_findings_match_comity_verify() -> None:
    for raw in (certificate(), crossed("offer").certificate(ucrs=())):
        report = check_certificate(POLICY, raw)
        assert tuple(not_checked(report)) == report.not_checked
        assert check_findings(report, parse_policy(POLICY)) == [(c.name, c.detail) for c in report.checks]


def test_a_bilingual_page_prints_identical_text_once() -> None:
    page = words(certificate_pdf(POLICY, certificate(), language="ru", second="zh"))
    for key in ("paper.certificate", "paper.custody", "event.escort.seal", "field.legal_basis", "paper.told"):
        both = f"{translate('ru', key)} / {translate('zh', key)}"
        assert both.replace(" ", "") in page.replace(" ", ""), key
    assert page.count("weighed again") == words(printed()).count("weighed again") == 1
    assert certificate_pdf(POLICY, certificate(), language="ru", second="ru") == certificate_pdf(
        POLICY, certificate(), language="ru"
    )


@pytest.mark.parametrize("language", ["en", "ru"])
def test_no_words_are_drawn_over_each_other(language: str) -> None:
    for page in pypdfium2.PdfDocument(certificate_pdf(POLICY, certificate(), language=language, second="zh")):
        text = page.get_textpage()
        # Who is drawn inside the one before it cannot be read.
        boxes = [(n, text.get_charbox(n)) for n in range(text.count_chars()) if text.get_text_range(n, 1).strip()]
        hidden = [
            text.get_text_range(n - 20, 30)
            for (_, (left, low, right, high)), (n, (start, bottom, _, _)) in pairwise(boxes)
            if low - 2 < bottom < high and left < start < (left + right) / 2
        ]
        assert hidden == []


def test_an_unknown_language_is_refused() -> None:
    with pytest.raises(Misuse, match="en, ru, kk, zh"):
        certificate_pdf(POLICY, certificate(), language="de")


def test_spaces_of_any_width_are_spaces() -> None:
    content = c.content(consignor="ТОО\u00a0«Бахты\u00a0Агро»", consignee="塔城\u3000面粉厂")
    lodge = {"home": "kz-kgd", "partner": "cn-gacc", "content": content}
    book = SignedChain().send(("declaration.lodge", "kz/declarant/agro", c.UCR, lodge), *DECLARED[1:], *CROSSED)
    page = words(certificate_pdf(POLICY, book.certificate()))
    assert "ТОО «Бахты Агро»" in page
    assert "塔城 面粉厂" in page


def test_a_direction_control_character_is_shown_as_its_code_point() -> None:
    page = words(printed())
    assert "<b>&amp; [U+202E]gnp.exe [U+0627][U+E000]" in page


def test_private_fields_stay_hidden_unless_disclosed() -> None:
    closed = words(certificate_pdf(POLICY, certificate()))
    assert CHINESE not in closed
    assert "confidential" in closed
    assert f"{CHINESE} (disclosed)" in words(printed())


@pytest.mark.parametrize("listed", [False, True])
def test_disclosed_values_are_formatted_including_those_of_items(listed: bool) -> None:
    content = c.content(value={"amount": 720_050, "currency": "USD"})
    content["goods"][0]["value"] = {"amount": 3_000_000, "currency": "JPY"}
    names = ("value", "goods/0/value", "goods/0/description")
    salts = map(bytes, zip(*[iter(range(64))] * 16, strict=True))
    concealed, openings = conceal(content, names, lambda _: next(salts))
    concealed["envelope_sha256"] = ENVELOPE
    goods = None
    if listed:
        concealed, goods = fold(c.UCR, concealed, lambda _: next(salts))
    lodge = {"home": "kz-kgd", "partner": "cn-gacc", "content": concealed}
    book = SignedChain(contracts={**SignedChain().genesis.contracts, "declaration": 2 if listed else 1})
    book.time_ms = c.NUMBERS_MS
    book.send(("declaration.lodge", "kz/declarant/agro", c.UCR, lodge), *DECLARED[1:], *CROSSED)
    raw = book.certificate()
    index, signed = next((i, s) for i, s in parse_certificate(raw).statements if s.kind == "declaration.lodge")
    proof = format_proof(Proof(index, tuple(book.chain.inclusion_proof(index, book.size)), book.note()))
    shown = disclose(signed.raw, proof, openings, names, None if goods is None else goods.encode()).encode()
    page = words(certificate_pdf(POLICY, raw, [shown]))
    assert "Value: 7,200.50 USD" in page
    assert "Goods 1, Value: 3,000,000 JPY" in page
    assert content["goods"][0]["description"] in page


@pytest.mark.parametrize(
    ("language", "said"),
    [("en", "1,234.05 KZT"), ("ru", "1 234,05 KZT"), ("kk", "1 234,05 KZT"), ("zh", "1234.05 KZT")],
)
def test_money_is_written_as_in_the_reader_s_language(language: str, said: str) -> None:
    assert money({"amount": 123_405, "currency": "KZT"}, language).replace("\u00a0", " ") == said


def test_a_disclosure_of_another_declaration_or_that_was_altered_is_refused() -> None:
    other = certificate_pdf, POLICY, crossed().certificate()
    with pytest.raises(Untrue, match="not for any statement"):
        other[0](other[1], other[2], [disclosure()])
    with pytest.raises(LedgerError):
        certificate_pdf(POLICY, certificate(), [disclosure().replace(CHINESE.encode(), "塔城面粉店".encode())])


def test_the_output_does_not_depend_on_earlier_printing() -> None:
    first = printed()
    certificate_pdf(POLICY, crossed("offer").certificate(ucrs=()))  # other characters
    assert certificate_pdf(POLICY, certificate(), [disclosure()]) == first


def test_an_invalid_certificate_is_not_printed() -> None:
    with pytest.raises(Untrue, match="5 inclusion"):
        certificate_pdf(POLICY, certificate().replace(b"HS00000099", b"HS00000098"))
    with pytest.raises(Untrue, match="4 quorum"):
        certificate_pdf(POLICY, told()[0].certificate(cosigners=("kz-kgd-1",)))
    with pytest.raises(Untrue, match="2 certificate"):
        certificate_pdf(POLICY, b"")


def test_a_certificate_without_declarations_is_printed_and_says_so() -> None:
    page = words(certificate_pdf(POLICY, crossed("offer").certificate(ucrs=())))
    assert "not part of this certificate" in page
    assert "OFFERED" in page


def test_the_code_names_the_file_and_the_checkpoint() -> None:
    from hashlib import sha256

    raw = certificate()
    lines = qr_code_text(parse_certificate(raw), raw, check_certificate(POLICY, raw)).split("\n")
    assert lines[:4] == ["comity.crossing.v1", c.MRN, sha256(raw).hexdigest(), corridor.ORIGIN]
    assert int(lines[4]) == told()[0].size


def test_every_statement_kind_has_a_translated_title() -> None:
    kinds = {f"{name}.{event}" for (name, _), contract in CONTRACTS.items() for event in contract.schemas}
    assert set(EVENTS) == {kind for kind in kinds if is_certificate_kind(kind)}
    for _, statement in parse_certificate(certificate()).statements:
        assert parse_statement(statement.raw).kind in EVENTS


def test_times_and_masses_are_written_as_people_read_them() -> None:
    at_ms = 1_795_305_600_000
    assert (utc(at_ms), local(at_ms, "KZ"), local(at_ms, "CN"), local(at_ms, "UZ")) == (
        "2026-11-22 00:00:00",
        "2026-11-22 05:00",
        "2026-11-22 08:00",
        "",
    )
    assert (local(at_ms, "KZ", "ru"), local(at_ms, "CN", "zh")) == ("22.11.2026 05:00", "2026-11-22 08:00")
    masses = [mass(grams).replace("\u00a0", " ") for grams in (33_400_000, 33_400_001, 990, 0)]
    assert masses == ["33,400 kg", "33,400.001 kg", "0.99 kg", "0 kg"]
    assert [mass(33_400_500, each) for each in ("ru", "kk", "zh")] == [
        "33\u00a0400,5\u00a0кг",
        "33\u00a0400,5\u00a0кг",
        "33400.5千克",
    ]
    assert [duration(ms) for ms in (59_999, 60_000, 90_060_000)] == ["under a minute", "1 min", "1 d 1 h 1 min"]


def test_a_row_longer_than_a_page_continues_on_the_next() -> None:
    """Fifty goods of a groupage consignment, and as many findings, as long as they may be."""
    content = c.content()
    content["goods"] = [
        {"hs": "100199", "description": f"тауар {n}: " + "жылқы ері " * 19, "mass_g": 660_000} for n in range(1, 51)
    ]
    lodge = {"home": "kz-kgd", "partner": "cn-gacc", "content": content}
    unloaded = {"as_declared": False, "seals": c.readings(), "mass_g": c.MASS}
    findings = [f"айырма {n}: " + "қап ылғал " * 48 for n in range(1, 21)]
    book = SignedChain().send(
        ("declaration.lodge", "kz/declarant/agro", c.UCR, lodge),
        *DECLARED[1:],
        *(step for step in CROSSED if step[0] not in ("escort.unload", "escort.discharge")),
        ("escort.unload", "cn-gacc/officer", c.MRN, unloaded),
        ("escort.discrepancy", "cn-gacc/officer", c.MRN, {"findings": findings}),
    )
    page = words(certificate_pdf(POLICY, book.certificate()))
    assert all(f"тауар {n}: жылқы" in page for n in range(1, 51))
    assert all(f"айырма {n}:" in page for n in range(1, 21))


def test_the_longest_names_fit_their_segment_of_the_custody_bar() -> None:
    """No character stands on another one, nor in the margin."""
    liable = {side: f"{side}/carrier/".ljust(MAX_PARTICIPANT_ID_CHARS, "m") for side in ("kz", "cn")}
    enrolments = [
        ("registry.enrol", registrar_of(name), name, {"key": key_of(name).public.cose_key, "roles": ["carrier"]})
        for name in liable.values()
    ]
    planned = (*CROSSED[0][:3], c.plan(carrier=liable["kz"], receiver=liable["cn"]))
    book = SignedChain().send(*enrolments, *DECLARED, planned, *CROSSED[1:])
    page = pypdfium2.PdfDocument(certificate_pdf(POLICY, book.certificate()))[1]
    text = page.get_textpage()
    places = [(text.get_text_range(n, 1), text.get_charbox(n)) for n in range(text.count_chars())]
    shown = [(character, box) for character, box in places if character.strip()]
    width = page.get_width()
    assert all(left > 0 and right < width - 40 for _, (left, _, right, _) in shown)
    middles = [((left + right) / 2, (low + high) / 2, character) for character, (left, low, right, high) in shown]
    covered = [
        (character, other)
        for character, (left, low, right, high) in shown
        for x, y, other in middles
        if left < x < right and low < y < high and abs(x - (left + right) / 2) > 0.01
    ]
    assert covered == []


def test_a_text_with_every_character_does_not_make_other_names_unreadable(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The font of one document has a limit; what is beyond it is shown as its code point, and not as an empty box."""
    monkeypatch.setattr("comity._api.documents.certificates.chinese_font.MAX_CHARACTERS", 100)
    content = c.content(consignor="龙龟")
    content["goods"] = [{"hs": "100199", "description": "".join(map(chr, range(0x4E00, 0x4E90))), "mass_g": c.MASS}]
    lodge = {"home": "kz-kgd", "partner": "cn-gacc", "content": content}
    book = SignedChain().send(("declaration.lodge", "kz/declarant/agro", c.UCR, lodge), *DECLARED[1:], *CROSSED)
    page = words(certificate_pdf(POLICY, book.certificate()))
    assert "[U+9F99][U+9F9F]" in page


@pytest.mark.parametrize("listed", [False, True])
def test_a_crossing_of_version_3_is_certified_with_its_import_and_without_a_net_mass(listed):
    content = {**wheat(), "containers": [c.BOX], "gross_mass_g": c.MASS}
    if listed:
        content, _ = fold(c.UCR, content, bytes)
    book = SignedChain(contracts={**SignedChain().genesis.contracts, "declaration": 3, "escort": 3})
    book.time_ms = c.NUMBERS_MS
    number = {"number": c.make_cn_number(7)}
    book.send(
        ("declaration.lodge", "kz/declarant/agro", c.UCR, lodging(content)),
        *DECLARED[1:],
        ("declaration.attach", "kz/declarant/agro", c.UCR, {"attachments": [bytes(32)]}),
        ("declaration.declare_import", "cn-gacc/system", c.UCR, {**number, "figures": import_figures()}),
        *CROSSED,
        ("declaration.release_import", "cn-gacc/system", c.UCR, number),
    )
    report = check_certificate(POLICY, book.certificate())
    assert report.holds
    declaration = report.history.declarations[c.UCR]
    assert (declaration.number, declaration.partner_number) == (c.make_kz_number(1), c.make_cn_number(1))
    page = words(certificate_pdf(POLICY, book.certificate()))
    assert "Import released" in page
    assert ("HS 100199" if listed else "24.5 TNE") in page


@pytest.mark.parametrize(
    ("name", "printed_text", "summary"),
    [
        ("outvoted", "misread; closed by rule, without an officer: Faulty scale", "findings closed by rule: 1"),
        ("sent back", "18,000 kg; returned", "goods: 22000 kg crossed, 18000 kg returned"),
        ("destroyed", "5,000 kg; destroyed", "goods: 25000 kg under way, 5000 kg destroyed"),
        ("listed", "its statements are withheld", "goods: 30000 kg crossed"),
        ("lifted", "earlier breaches lifted", "BREACH recorded"),
    ],
)
def test_paper_and_summary_say_what_escort_5_adds(name, printed_text, summary):
    raw = certificates()[name]
    report = check_certificate(POLICY, raw)
    assert printed_text in " ".join(words(certificate_pdf(POLICY, raw)).split())
    assert summary in report.summary
    assert not_checked(report) == list(report.not_checked)
    assert any("withheld" in line for line in report.not_checked) == (name == "listed")
    assert not re.search(r"U\+|timeline\.", words(certificate_pdf(POLICY, raw, (), "kk", "zh")))


@pytest.mark.parametrize(
    ("name", "printed_text"),
    [
        ("dwindling", "30,000 kg loaded + 2,000 kg confirmed gain = 26,000 kg crossed + 5,000 kg seized + 1,000 kg"),
        ("undeclared", "in breach of the rules; undeclared goods, code 610910"),
        ("assumed", "33,066 kg on board; rests on an assumed tare"),
        ("plain", "MN/1234YБA"),
    ],
)
def test_paper_has_the_equation_of_the_account(name, printed_text):
    raw = certificates_6()[name]
    assert printed_text in " ".join(words(certificate_pdf(POLICY, raw)).split())
    assert not re.search(r"U\+|timeline\.", words(certificate_pdf(POLICY, raw, (), "kk", "zh")))
