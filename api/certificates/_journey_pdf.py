"""Prints a journey file as one PDF: the result, the legs and their differences, and then each leg's certificate.

A journey is printed only if every leg holds. One that is unfinished or has differences is printed, and says so first.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from hashlib import sha256

from reportlab.lib.units import mm
from reportlab.platypus import Flowable, Spacer

from comity.api.certificates._pages import Part, catalogue_texts, chosen_languages, render
from comity.api.certificates._tables import _BREAK_BEFORE_HEADING, _CELL_PADDING, _title, _UnsplitRowTable
from comity.api.certificates.graphics import GAP, WIDTH
from comity.api.certificates.pdf import BAD, GOOD, _verified_document
from comity.api.certificates.translations import join_translations, mass, translate, utc
from comity.api.certificates.typography import FAINT, INK, RULE, make_paragraph
from comity.contracts.proofs._journey.check import Finding, JourneyReport, check_journey, cited_positions
from comity.contracts.proofs._journey.file import parse_journey
from comity.contracts.proofs._journey.legs import HOLDS, Leg
from comity.contracts.proofs.certificate import parse_certificate
from comity.contracts.proofs.disclosure import parse_disclosure
from comity.ledger.errors import Untrue

_COLUMNS = ("journey.column.leg", "journey.column.crossed", "paper.gross", "field.vehicle", "field.seals")
_WIDTHS = (WIDTH - 122 * mm, 32 * mm, 26 * mm, 32 * mm, 32 * mm)


def journey_pdf(
    policies: Sequence[bytes], raw: bytes, disclosures: Sequence[bytes] = (), language: str = "en", second: str = ""
) -> tuple[bytes, JourneyReport]:
    """Return the PDF and what it reports. Raises Malformed, or Untrue with the first leg that does not hold."""
    languages, certificates = chosen_languages(language, second), parse_journey(raw)
    report = check_journey(certificates, policies)
    for number, each in enumerate(report.legs, 1):
        if each.verdict != HOLDS:
            raise Untrue("journey_does_not_hold", f"leg {number}: {each.detail}")
    shown = _disclosures_by_leg(certificates, disclosures)
    documents = [
        _verified_document(
            each.policy, certificates[at], shown[at], languages, followed=cited_positions(report.legs, at)
        )
        for at, each in enumerate(report.legs)
    ]
    digest = sha256(raw).hexdigest()
    authors = dict.fromkeys(name for each in documents for name in each.ordered_authorities())
    parts: list[Part] = [_Overview(report, digest, languages), *documents]
    pdf = render(parts, languages, title=f"Journey {report.countries}", author=", ".join(authors), sha256_hex=digest)
    return pdf, report


def _disclosures_by_leg(certificates: Sequence[bytes], disclosures: Sequence[bytes]) -> list[list[bytes]]:
    entries = [{raw for _, raw in parse_certificate(each).raw_entries} for each in certificates]
    statements = {raw: parse_disclosure(raw).statement for raw in disclosures}
    if not all(any(statement in each for each in entries) for statement in statements.values()):
        raise Untrue("disclosure_of_another", "the disclosure is not for any statement in this journey")
    return [[raw for raw, statement in statements.items() if statement in each] for each in entries]


def _finding_text(finding: Finding, language: str) -> str:
    at, found = finding

    def spelled(value: int | str) -> str:
        if isinstance(value, str):
            return value or translate(language, "check.none")
        return f"{utc(value)} UTC" if found.kind == "time" else mass(value, language)

    values = {"subject": found.subject, "expected": spelled(found.expected), "seen": spelled(found.seen)}
    text = translate(language, f"journey.{found.kind}", **values)
    return translate(language, "journey.at_leg", leg=at + 1, text=text)


class _Overview:
    """The first page."""

    def __init__(self, report: JourneyReport, sha256_hex: str, languages: Sequence[str]) -> None:
        self._report = report
        self._languages = languages
        self._legs = [each.leg for each in report.legs if each.leg is not None]
        self.footer = f"SHA-256 {sha256_hex}"

    def texts(self) -> Iterator[str]:
        # The certificates name the rest.
        yield from catalogue_texts(("journey.",), self._languages)
        yield from (each.text() for _, each in (*self._report.gaps, *self._report.differences))

    def flowables(self) -> list[Flowable]:
        report = self._report
        result = partial(translate, key=f"journey.result.{report.result}")
        parts = [
            make_paragraph(self._t("journey.file"), 20 if len(self._languages) == 1 else 14, bold=True),
            Spacer(0, 3 * mm),
            make_paragraph(report.countries, 15, bold=True),
            *self._lines(
                lambda each: result(each).upper(), 11, bold=True, color=GOOD if report.result == HOLDS else BAD
            ),
            Spacer(0, GAP),
            *self._findings("journey.heading.links", report.gaps, "journey.links_hold"),
            # Nothing was compared across a gap, so finding no difference there is no agreement.
            *self._findings(
                "journey.heading.load", report.differences, "journey.load_open" if report.gaps else "journey.load_hold"
            ),
            self._table(),
            Spacer(0, GAP),
            _BREAK_BEFORE_HEADING,
            _title(self._t("paper.not_checked")),
        ]
        for key in ("journey.not.others", "journey.not.between"):
            parts += [make_paragraph(f"– {translate(each, key)}", 7.5, color=FAINT) for each in self._languages]
        policies = " --policy POLICY" * len({leg.ledger for leg in self._legs})
        command = f"{self._t('paper.verify')} comity verify FILE.journey{policies}"
        return [*parts, Spacer(0, 2 * mm), make_paragraph(command, 8, bold=True)]

    def _t(self, key: str) -> str:
        return join_translations(self._languages, partial(translate, key=key))

    def _lines(self, said: Callable[[str], str], size: float, **style: object) -> list[Flowable]:
        return [make_paragraph(each, size, **style) for each in dict.fromkeys(map(said, self._languages))]

    def _findings(self, heading: str, findings: Sequence[Finding], without: str) -> list[Flowable]:
        lines = []
        for each in findings:
            is_fault = not each[1].is_harmless
            lines += self._lines(partial(_finding_text, each), 9, bold=is_fault, color=BAD if is_fault else INK)
        lines = lines or self._lines(partial(translate, key=without), 9)
        return [_BREAK_BEFORE_HEADING, _title(self._t(heading)), *lines, Spacer(0, GAP)]

    def _table(self) -> Flowable:
        head = [make_paragraph(self._t(key), 7, bold=True, color=FAINT) for key in _COLUMNS]
        rows = [self._row(number, leg) for number, leg in enumerate(self._legs, 1)]
        table = _UnsplitRowTable([head, *rows], colWidths=_WIDTHS, repeatRows=1)
        table.setStyle(
            [("LINEBELOW", (0, 0), (-1, -1), 0.4, RULE), ("VALIGN", (0, 0), (-1, -1), "TOP"), *_CELL_PADDING]
        )
        return table

    def _row(self, number: int, leg: Leg) -> list[list[Flowable]]:
        transport = leg.transport
        crossed_g = sum(transport.crossed_g.values())
        cells = (
            (f"{number}. {leg.from_country}-{leg.to_country}, {transport.mrn}", leg.ledger),
            (self._t("paper.not_yet") if transport.crossed_ms is None else utc(transport.crossed_ms),),
            (mass(crossed_g, self._languages[0]) if crossed_g else "",),
            (transport.vehicle, transport.trailer, *transport.containers),
            transport.seals,
        )
        return [[make_paragraph(text, 8) for text in lines if text] for lines in cells]
