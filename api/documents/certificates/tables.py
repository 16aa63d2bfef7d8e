"""Tables and headings of a printed certificate."""

from collections.abc import Sequence

from reportlab.lib.units import mm
from reportlab.platypus import (
    CondPageBreak,
    Flowable,
    Paragraph,
    Table,
)

from comity._api.documents.certificates.graphics import (
    HEIGHT,
    WIDTH,
)
from comity._api.documents.certificates.typography import (
    FAINT,
    RULE,
    escape_markup,
    make_paragraph,
    style_of,
)

# Moves a heading to the next page if it would be alone at the bottom of this one.
BREAK_BEFORE_HEADING = CondPageBreak(40 * mm)
NO_PADDING = [(f"{side}PADDING", (0, 0), (-1, -1), 0) for side in ("LEFT", "RIGHT", "TOP", "BOTTOM")]
CELL_PADDING = [
    ("LEFTPADDING", (0, 0), (-1, -1), 4),
    ("RIGHTPADDING", (0, 0), (-1, -1), 3),
    ("TOPPADDING", (0, 0), (-1, -1), 2.5),
    ("BOTTOMPADDING", (0, 0), (-1, -1), 2.5),
]


class UnsplitRowTable(Table):  # type: ignore[misc]
    """A table that splits a row across pages only if the row does not fit a page below the repeated headings."""

    def split(self, width: float, height: float) -> list[Flowable]:
        headings = sum(self._rowHeights[: self.repeatRows])
        self.splitInRow = headings + max(self._rowHeights) > HEIGHT
        parts: list[Flowable] = super().split(width, height)
        return parts


def title_paragraph(text: str) -> Paragraph:
    style = style_of(10.5, bold=True)
    style.spaceAfter = 1.5 * mm
    return Paragraph(escape_markup(text), style)


def pairs_table(rows: Sequence[tuple[str, str]], first: float = 26 * mm, size: float = 8) -> Table:
    table = UnsplitRowTable(
        [[make_paragraph(name, 7.5, color=FAINT), make_paragraph(value, size)] for name, value in rows],
        colWidths=[first, WIDTH - first],
    )
    table.setStyle([("LINEBELOW", (0, 0), (-1, -1), 0.4, RULE), ("VALIGN", (0, 0), (-1, -1), "TOP"), *CELL_PADDING])
    return table
