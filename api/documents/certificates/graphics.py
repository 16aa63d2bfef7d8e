"""Draws the custody bar and the QR code of the printed certificate, and defines the page dimensions."""

from collections.abc import Mapping, Sequence
from functools import partial

import segno
from reportlab.lib.colors import Color, HexColor, white
from reportlab.lib.enums import TA_RIGHT
from reportlab.lib.pagesizes import A4
from reportlab.lib.units import mm
from reportlab.platypus import Flowable

from comity._api.documents.certificates.translations import duration, join_translations, utc
from comity._api.documents.certificates.typography import FAINT, FONT, INK, make_paragraph
from comity._api.messages.formatting import translate
from comity._contracts.proofs.crossing_history import CrossingHistory

# One colour per authority. Each bar is also labelled, so it is readable without colour.
AUTHORITY_COLORS = (HexColor("#1f6f8b"), HexColor("#b5532a"), HexColor("#5b6b2f"), HexColor("#6a4a8c"))
MARGIN, GAP = 16 * mm, 5 * mm
FOOT = 18 * mm
WIDTH, HEIGHT = A4[0] - 2 * MARGIN, A4[1] - MARGIN - FOOT
QR_SIZE = 30 * mm


class CustodyBar(Flowable):  # type: ignore[misc]  # reportlab has no types
    """A timeline, to scale, of who had custody and who was liable from the plan to the last statement."""

    # The minimum width of a segment, so that its label and two timestamps fit.
    LEAST = 54 * mm
    BELOW, ABOVE, INSET = 5 * mm, 4 * mm, 2 * mm

    def __init__(self, history: CrossingHistory, colors: Mapping[str, Color], languages: Sequence[str]) -> None:
        super().__init__()
        self._languages = languages
        passages = history.custody
        begins = passages[0].since.time_ms
        self._ends = max(history.events[-1].block_time_ms, begins + 1)
        self._starts = [begins, *(each.since.time_ms for each in passages[1:])]
        pairs = zip(self._starts, [*self._starts[1:], self._ends], strict=True)
        self._spans = [max(1, stop - start) for start, stop in pairs]
        least = min(self.LEAST, WIDTH / len(passages))
        room = WIDTH - least * len(passages)
        self._widths = [least + room * span / sum(self._spans) for span in self._spans]
        self._colors = [colors.get(each.authority, AUTHORITY_COLORS[0]) for each in passages]
        # Names can be long, so the bar is as high as the longest label needs.
        self._words = [
            [
                make_paragraph(each.authority, 8.5, bold=True, color=white),
                make_paragraph(
                    join_translations(languages, partial(translate, key="paper.liable", name=each.liable)),
                    7,
                    color=white,
                ),
            ]
            for each in passages
        ]
        heights = [
            sum(line.wrap(width - 2 * self.INSET, HEIGHT)[1] for line in lines)
            for lines, width in zip(self._words, self._widths, strict=True)
        ]
        self._band = max(heights) + 1 * mm
        self.width, self.height = WIDTH, self.BELOW + self._band + self.ABOVE

    def wrap(self, *_: float) -> tuple[float, float]:
        return self.width, self.height

    def draw(self) -> None:
        canvas, top, x = self.canv, self.BELOW + self._band, 0.0
        parts = zip(self._words, self._colors, self._widths, self._spans, self._starts, strict=True)
        for lines, color, width, span, start in parts:
            canvas.setFillColor(color)
            canvas.rect(x, self.BELOW, width, self._band, stroke=0, fill=1)
            y = top - 0.3 * mm
            for line in lines:
                y -= line.height
                line.drawOn(canvas, x + self.INSET, y)
            took = make_paragraph(
                join_translations(self._languages, partial(duration, span)), 7, color=FAINT, align=TA_RIGHT
            )
            took.wrap(width - self.INSET, HEIGHT)
            took.drawOn(canvas, x, top + 0.4 * mm)
            canvas.setFont(FONT, 7)
            canvas.setFillColor(FAINT)
            canvas.drawString(x, 1.2 * mm, f"{utc(start)}")
            x += width
        canvas.drawRightString(self.width, 1.2 * mm, utc(self._ends))


class QrCode(Flowable):  # type: ignore[misc]
    """A QR code, drawn as squares."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self._rows = [list(row) for row in segno.make(text, error="m", micro=False).matrix]
        self.width = self.height = QR_SIZE

    def wrap(self, *_: float) -> tuple[float, float]:
        return self.width, self.height

    def draw(self) -> None:
        side = QR_SIZE / len(self._rows)
        self.canv.setFillColor(INK)
        for down, row in enumerate(self._rows):
            for across, dark in enumerate(row):
                if dark:
                    # Slightly wider than the grid, so that viewers draw no lines between adjacent squares.
                    self.canv.rect(
                        across * side, QR_SIZE - (down + 1) * side, side * 1.02, side * 1.02, stroke=0, fill=1
                    )
