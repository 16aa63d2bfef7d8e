"""The first thing on a printed certificate or journey: what it is about, and the three answers."""

from collections.abc import Iterator, Sequence

from reportlab.lib.colors import HexColor
from reportlab.lib.units import mm
from reportlab.platypus import Flowable, Spacer

from comity._api.documents.assessment_text import Answer, answers, lead
from comity._api.documents.certificates.graphics import GAP, WIDTH
from comity._api.documents.certificates.tables import CELL_PADDING, UnsplitRowTable
from comity._api.documents.certificates.typography import RULE, make_paragraph
from comity._api.messages.formatting import translate
from comity._contracts.proofs.assessment.result import Assessment

GOOD, BAD, UNDECIDED = HexColor("#2c7a4b"), HexColor("#b3261e"), HexColor("#8a5a00")
_COLORS = {True: GOOD, False: BAD, None: UNDECIDED}
_QUESTION_WIDTH = 34 * mm


def printed_answers(assessment: Assessment, language: str) -> list[Answer]:
    """Return the three answers. Anybody can edit a page, so it does not call itself authentic."""
    authentic, *others = answers(assessment, language)
    return [Answer(authentic.question, translate(language, "answer.authentic.printed"), None), *others]


def answer_texts(assessment: Assessment, languages: Sequence[str]) -> Iterator[str]:
    """Yield every text of `answers_table`, so that the fonts have its characters."""
    for language in languages:
        yield from lead(assessment, language)
        for answer in printed_answers(assessment, language):
            yield from (answer.question, answer.text, *answer.details)


def answers_table(assessment: Assessment, languages: Sequence[str]) -> list[Flowable]:
    first = [make_paragraph(line, 9) for language in languages for line in lead(assessment, language)]
    rows: list[list[object]] = []
    for translations in zip(*(printed_answers(assessment, language) for language in languages), strict=True):
        color = _COLORS[translations[0].is_good]
        questions = [make_paragraph(each.question, 9.5, bold=True) for each in translations]
        rows.append([questions, [make_paragraph(each.text, 9.5, bold=True, color=color) for each in translations]])
        # A row for each remark, because a row cannot continue on the next page.
        details = zip(*(each.details for each in translations), strict=True)
        rows += [["", [make_paragraph(f"– {text}", 8.5) for text in texts]] for texts in details]
    table = UnsplitRowTable(rows, colWidths=[_QUESTION_WIDTH, WIDTH - _QUESTION_WIDTH])
    table.setStyle([("BOX", (0, 0), (-1, -1), 0.8, RULE), ("VALIGN", (0, 0), (-1, -1), "TOP"), *CELL_PADDING])
    return [*first, Spacer(0, 2 * mm), table, Spacer(0, GAP)]
