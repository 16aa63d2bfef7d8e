"""The verdict at the top of a certificate's first page, with the remarks and the three answers.

Each verdict has its own word, symbol and weight, so that it survives a copy in grey. However many remarks a record has,
every kind that is not resolved is named here.
"""

from collections.abc import Sequence
from dataclasses import replace

from reportlab.graphics.shapes import Drawing, PolyLine
from reportlab.lib.colors import Color, HexColor, white
from reportlab.lib.units import mm
from reportlab.platypus import Flowable, Table

from comity._api.documents.assessment_text import Answer, remark_text
from comity._api.documents.certificates.answers import BAD, GOOD, UNDECIDED, printed_answers
from comity._api.documents.certificates.boxes import Form
from comity._api.documents.certificates.graphics import WIDTH
from comity._api.documents.certificates.translations import join_translations
from comity._api.documents.certificates.typography import FAINT, INK, make_paragraph
from comity._api.messages.formatting import translate
from comity._contracts.declaration.additions import RELEASED_ON_GUARANTEE
from comity._contracts.proofs.assessment.result import InOrder
from comity._contracts.verdict.remark import Remark

_MAX_VALUE_CHARS = 48
_SYMBOL_WIDTH = 14 * mm
_Strokes = tuple[tuple[float, ...], ...]
# The colour of the text, that of the ground, and the strokes of a tick, a cross or an exclamation mark.
_LOOKS: dict[InOrder, tuple[Color, Color, _Strokes]] = {
    InOrder.YES: (GOOD, HexColor("#eef7f1"), ((2, 12, 9, 5, 22, 20),)),
    InOrder.NO: (white, BAD, ((4, 4, 20, 20), (4, 20, 20, 4))),
}
_UNDECIDED_LOOK = (UNDECIDED, HexColor("#fbeccb"), ((12, 23, 12, 9), (12, 5, 12, 1.5)))


def clipped(text: str, max_chars: int) -> str:
    return text if len(text) <= max_chars else f"{text[: max_chars - 1]}…"


def remark_lines(remarks: Sequence[Remark], language: str, most: int) -> list[tuple[str, bool]]:
    """Return each line, and whether it is adverse. Of more than `most` remarks, the first of each kind is worded."""
    if len(remarks) <= most:
        return [(_short_text(each, language), each.stands) for each in remarks]
    kinds: dict[tuple[str, str, str], list[Remark]] = {}
    for each in remarks:
        if not each.resolved:
            kinds.setdefault((each.topic, each.value, each.severity), []).append(each)
    lines = []
    for first, *others in kinds.values():
        text = _short_text(first, language)
        lines.append((translate(language, "box.alike", text=text, n=len(others)) if others else text, first.stands))
    if resolved := sum(each.resolved for each in remarks):
        lines.append((translate(language, "box.resolved", n=resolved), False))
    return lines


def annex_remark_lines(remarks: Sequence[Remark], language: str) -> list[str]:
    """Word every remark in full. A lot can have hundreds of releases on guarantee, so those share a line."""
    guarantees = [each for each in remarks if (each.topic, each.value) == ("import", RELEASED_ON_GUARANTEE)]
    repeated = set(guarantees[1:])
    lines = []
    for remark in remarks:
        if repeated and remark == guarantees[0]:
            lines.append(translate(language, "box.alike", text=remark_text(remark, language), n=len(repeated)))
        elif remark not in repeated:
            lines.append(remark_text(remark, language))
    return lines


def _short_text(remark: Remark, language: str) -> str:
    """Cut only what a signer wrote, so that it cannot displace the words that say what is wrong."""
    expected, seen = (
        clipped(each, _MAX_VALUE_CHARS) if isinstance(each, str) else each for each in (remark.expected, remark.seen)
    )
    subject = clipped(remark.subject, _MAX_VALUE_CHARS)
    return remark_text(replace(remark, subject=subject, expected=expected, seen=seen), language)


def verdict_panel(form: Form, languages: Sequence[str], most_remarks: int) -> Table:
    answers_by_language = [printed_answers(form.assessment, language) for language in languages]
    authentic, in_order, current = (_answer(translations) for translations in zip(*answers_by_language, strict=True))
    parts = [_banner(form, languages)]
    if form.assessment.remarks:
        parts.append(_remarks(form.assessment.remarks, languages, most_remarks))
    style = [("VALIGN", (0, 0), (-1, -1), "TOP"), ("INNERGRID", (0, 0), (-1, -1), 0.4, FAINT)]
    parts.append(Table([[in_order, authentic, current]], [0.27 * WIDTH, 0.27 * WIDTH, 0.46 * WIDTH], style=style))
    frame = [
        *((f"{side}PADDING", (0, 0), (-1, -1), 0) for side in ("LEFT", "RIGHT", "TOP", "BOTTOM")),
        ("INNERGRID", (0, 0), (-1, -1), 0.4, FAINT),
        ("BOX", (0, 0), (-1, -1), 1.1, BAD if form.assessment.in_order is InOrder.NO else INK),
    ]
    return Table([[each] for each in parts], [WIDTH], style=frame)


def _answer(translations: Sequence[Answer]) -> list[Flowable]:
    question = make_paragraph(" / ".join(each.question for each in translations), 7, bold=True)
    return [question, *(make_paragraph(each.text, 7) for each in translations)]


def _banner(form: Form, languages: Sequence[str]) -> Table:
    verdict = form.assessment.in_order
    color, ground, strokes = _LOOKS.get(verdict, _UNDECIDED_LOOK)
    symbol = Drawing(24, 24, *(PolyLine(list(each), strokeColor=color, strokeWidth=3.4) for each in strokes))
    headline = join_translations(languages, lambda each: translate(each, f"box.verdict.{verdict}"))
    words = [
        make_paragraph(headline, 16, bold=True, color=color),
        make_paragraph(join_translations(languages, form.outcome), 8.5, color=white if color is white else INK),
    ]
    style = [
        ("BACKGROUND", (0, 0), (-1, -1), ground),
        ("VALIGN", (0, 0), (-1, -1), "MIDDLE"),
        ("LEFTPADDING", (0, 0), (0, 0), 11),
        ("TOPPADDING", (0, 0), (-1, -1), 5),
        ("BOTTOMPADDING", (0, 0), (-1, -1), 6),
    ]
    return Table([[symbol, words]], [_SYMBOL_WIDTH, WIDTH - _SYMBOL_WIDTH], style=style)


def _remarks(remarks: Sequence[Remark], languages: Sequence[str], most: int) -> Table:
    """Put the languages side by side."""
    lines = zip(*(remark_lines(remarks, language, most) for language in languages), strict=True)
    rows = [
        [
            make_paragraph(f"•\u00a0{text}", 8 if stands else 7, bold=stands, color=BAD if stands else INK)
            for text, stands in row
        ]
        for row in lines
    ]
    style = [
        ("VALIGN", (0, 0), (-1, -1), "TOP"),
        *((f"{side}PADDING", (0, 0), (-1, -1), 0.7) for side in ("TOP", "BOTTOM")),
        ("TOPPADDING", (0, 0), (-1, 0), 4),
        ("BOTTOMPADDING", (0, -1), (-1, -1), 4),
    ]
    shares = [2 if each == "zh" else 3 for each in languages]
    return Table(rows, [WIDTH * each / sum(shares) for each in shares], style=style)
