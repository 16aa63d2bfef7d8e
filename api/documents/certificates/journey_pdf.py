"""Prints a journey file as one PDF: the three answers, the legs, and then each leg's certificate.

A journey is printed only if every leg holds. One that is not in order is printed, and says so first.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from hashlib import sha256

from reportlab.lib.units import mm
from reportlab.platypus import Flowable, Spacer

from comity._api.documents.certificates.answers import answer_texts, answers_table
from comity._api.documents.certificates.graphics import GAP, WIDTH
from comity._api.documents.certificates.pages import Part, catalogue_texts, chosen_languages, render
from comity._api.documents.certificates.pdf import verified_document
from comity._api.documents.certificates.tables import (
    BREAK_BEFORE_HEADING,
    CELL_PADDING,
    UnsplitRowTable,
    title_paragraph,
)
from comity._api.documents.certificates.translations import join_translations, utc
from comity._api.documents.certificates.typography import FAINT, RULE, make_paragraph
from comity._api.messages.formatting import mass, translate
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.disclosed_fields import disclosures_by_certificate
from comity._contracts.proofs.journey.check import JourneyReport, check_journey
from comity._contracts.proofs.journey.file import parse_journey
from comity._contracts.proofs.journey.legs import HOLDS, Leg
from comity._contracts.proofs.journey.links import Links, cited_positions
from comity._contracts.proofs.pdf_attachments import with_attachments
from comity._ledger.errors import Untrue

_COLUMNS = ("journey.column.leg", "journey.column.crossed", "paper.gross", "field.vehicle", "field.seals")
_WIDTHS = (WIDTH - 122 * mm, 32 * mm, 26 * mm, 32 * mm, 32 * mm)


def journey_pdf(
    policies: Sequence[bytes],
    raw: bytes,
    disclosures: Sequence[bytes] = (),
    language: str = "en",
    second: str = "",
    *,
    annex: bool = True,
) -> tuple[bytes, JourneyReport]:
    """Return the PDF and what it reports. Raises Malformed, or Untrue with the first leg that is invalid."""
    languages, certificates = chosen_languages(language, second), parse_journey(raw)
    report = check_journey(certificates, policies)
    for number, each in enumerate(report.legs, 1):
        if each.verdict != HOLDS:
            raise Untrue("journey_does_not_hold", f"leg {number}: {each.detail}")
    shares = disclosures_by_certificate([*map(parse_certificate, certificates)], disclosures)
    shown = [[disclosure.encode() for disclosure in own] for own in shares]
    links = Links(report.legs)
    documents = [
        verified_document(
            each.policy, certificates[at], shown[at], languages, followed=cited_positions(links, each.leg), annex=annex
        )
        for at, each in enumerate(report.legs)
        if each.leg is not None
    ]
    digest = sha256(raw).hexdigest()
    authors = dict.fromkeys(name for each in documents for name in each.ordered_authorities())
    parts: list[Part] = [_Overview(report, digest, languages), *documents]
    pdf = render(parts, languages, title=f"Journey {report.countries}", author=", ".join(authors), sha256_hex=digest)
    printed = dict.fromkeys(disclosure for document in documents for disclosure in document.printed_disclosures())
    return with_attachments(pdf, "proof.journey", raw, [*printed]), report


class _Overview:
    """The first page."""

    def __init__(self, report: JourneyReport, sha256_hex: str, languages: Sequence[str]) -> None:
        self._report = report
        self._languages = languages
        self._legs = {at + 1: leg for at in report.counted if (leg := report.legs[at].leg) is not None}
        self.footer = f"SHA-256 {sha256_hex}"

    def texts(self) -> Iterator[str]:
        # The certificates name the rest.
        yield from catalogue_texts(("journey.",), self._languages)
        yield from answer_texts(self._report.assessment, self._languages)

    def flowables(self) -> list[Flowable]:
        report = self._report
        parts = [
            make_paragraph(self._t("journey.file"), 20 if len(self._languages) == 1 else 14, bold=True),
            Spacer(0, 3 * mm),
            make_paragraph(report.countries, 15, bold=True),
            Spacer(0, 2 * mm),
            *answers_table(report.assessment, self._languages),
            *(make_paragraph(self._agreement(each), 9) for each in self._languages if report.result == HOLDS),
            Spacer(0, GAP),
            self._table(),
            Spacer(0, GAP),
            BREAK_BEFORE_HEADING,
            title_paragraph(self._t("paper.not_checked")),
        ]
        for key in ("journey.not.others", "journey.not.between"):
            parts += [make_paragraph(f"– {translate(each, key)}", 7.5, color=FAINT) for each in self._languages]
        policies = " --policy POLICY" * len({leg.ledger for leg in self._legs.values()})
        command = f"{self._t('paper.verify')} comity verify FILE.pdf{policies}"
        return [*parts, Spacer(0, 2 * mm), make_paragraph(command, 8, bold=True)]

    def _t(self, key: str) -> str:
        return join_translations(self._languages, partial(translate, key=key))

    def _agreement(self, language: str) -> str:
        agreed = tuple(translate(language, f"journey.compared.{name}") for name in self._report.agreed)
        text = translate(language, "journey.load_hold", each=agreed or translate(language, "check.none"))
        return f"{text[0].upper()}{text[1:]}"

    def _table(self) -> Flowable:
        head = [make_paragraph(self._t(key), 7, bold=True, color=FAINT) for key in _COLUMNS]
        rows = [self._row(number, leg) for number, leg in self._legs.items()]
        table = UnsplitRowTable([head, *rows], colWidths=_WIDTHS, repeatRows=1)
        table.setStyle([("LINEBELOW", (0, 0), (-1, -1), 0.4, RULE), ("VALIGN", (0, 0), (-1, -1), "TOP"), *CELL_PADDING])
        return table

    def _row(self, number: int, leg: Leg) -> list[list[Flowable]]:
        transport = leg.transport
        arrived_g = sum(transport.arrived_g.values())
        cells = (
            (f"{number}. {leg.from_country}-{leg.to_country}, {transport.mrn}", leg.ledger),
            (self._t("paper.not_yet") if transport.crossed_ms is None else utc(transport.crossed_ms),),
            (mass(arrived_g, self._languages[0]) if arrived_g else "",),
            (transport.vehicle, transport.trailer, *transport.containers),
            transport.seals,
        )
        return [[make_paragraph(text, 8) for text in lines if text] for lines in cells]
