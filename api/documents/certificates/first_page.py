"""Lays out a certificate's first page as a form, which is always exactly one page.

What does not fit is cut with a mark, and `continuation` has it in full for the annex. The page has no emblem and
nothing like a stamp: only the attached file proves anything.
"""

from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from reportlab.lib.enums import TA_LEFT, TA_RIGHT
from reportlab.lib.units import mm
from reportlab.platypus import Flowable, KeepInFrame, Spacer, Table

from comity._api.documents.assessment_text import remark_text
from comity._api.documents.certificates.boxes import PROOF_BOX, Box, Form
from comity._api.documents.certificates.graphics import GAP, HEIGHT, QR_SIZE, WIDTH, QrCode
from comity._api.documents.certificates.tables import BREAK_BEFORE_HEADING, NO_PADDING, UnsplitRowTable, title_paragraph
from comity._api.documents.certificates.translations import LANGUAGES, join_translations
from comity._api.documents.certificates.typography import BAND, FAINT, INK, RULE, make_paragraph
from comity._api.documents.certificates.verdict_panel import annex_remark_lines, clipped, remark_lines, verdict_panel
from comity._api.messages.formatting import translate
from comity._contracts.declaration.private_fields import PARTIES
from comity._contracts.proofs.disclosed_fields import DisclosedField


class _Limits(NamedTuple):
    """The most values in a box, rows in a table, characters in a line, and remarks that are worded one by one."""

    values: int
    rows: int
    chars: int
    remarks: int


# The page takes the first that fits.
_LIMITS = (_Limits(6, 12, 200, 12), _Limits(4, 6, 120, 6), _Limits(3, 4, 100, 0), _Limits(2, 2, 60, 0))
_NO_LIMITS = _Limits(*[2**31] * 4)
# A page that is this much too long is scaled down, which reads better than a further cut.
_TOLERATED_EXCESS = 1.08
_GRID = (
    ("consignor", "consignee"),
    ("carrier", "receiver"),
    ("exit", "entry", "crossed"),
    ("vehicle", "containers", "seals"),
    ("goods",),
    ("loaded", "arrived", "difference"),
    ("checks",),
)
_DOCUMENTS_PER_ROW = 4
_MASSES = _GRID[5]
# Each column's share of the width, and its alignment.
_COLUMNS = {
    "goods": ((0.2, TA_LEFT), (0.43, TA_LEFT), (0.19, TA_RIGHT), (0.18, TA_RIGHT)),
    "checks": ((0.24, TA_LEFT), (0.21, TA_LEFT), (0.37, TA_LEFT), (0.18, TA_RIGHT)),
}
# The cells that name an export's goods. Their last line says what became of the import.
_GOODS_CELL = ("goods", 1)
_PADDING, _MAX_EXTRA_PADDING = 6, 24
_TOP = ("VALIGN", (0, 0), (-1, -1), "TOP")


class FirstPage:
    def __init__(self, form: Form, languages: Sequence[str], code_text: str, *, has_annex: bool) -> None:
        self._form, self._languages, self._has_annex = form, languages, has_annex
        self._code = QrCode(code_text)
        translations = zip(*(form.boxes(each) for each in languages), strict=True)
        self._boxes = {each[0].key: _merged(each) for each in translations}
        self._limits = _LIMITS[0]

    def texts(self) -> Iterator[str]:
        for box in self._boxes.values():
            yield from (box.label, *box.headings, *(cell for row in box.rows for cell in row))

    def shows(self, field: DisclosedField) -> bool:
        """Return whether a box has all of a disclosed field, or the start of a long text. `flowable` may cut more."""
        name, value = field.opening.name, field.opening.value
        if name == "parties" and isinstance(value, list):
            # A box has only the name, so a party with an address would reveal more than is printed.
            texts = [row["name"] if isinstance(row, dict) and row.keys() == {"role", "name"} else None for row in value]
        else:
            texts = [value if name in PARTIES or name.endswith("/description") else None]
        keys = ("goods",) if name.startswith("goods/") else PARTIES
        cells = [cell for key in keys for row in _cut(self._boxes[key], self._limits).rows for cell in row]
        return all(
            isinstance(text, str) and any(text[: _LIMITS[-1].chars - 1] in cell for cell in cells) for text in texts
        )

    def flowable(self, notices: Sequence[Flowable]) -> Flowable:
        """Return the page. `notices` are warnings about the file, which stand below the verdict."""
        for limits in _LIMITS:
            self._limits = limits
            height = sum(each.wrap(WIDTH, HEIGHT)[1] for each in self._parts(notices, 0))
            if height <= HEIGHT * _TOLERATED_EXCESS:
                break
        extra = min(max(HEIGHT - height - 1, 0) / len(_GRID), _MAX_EXTRA_PADDING)
        return KeepInFrame(WIDTH, HEIGHT, self._parts(notices, extra), mode="shrink", hAlign="CENTER")

    def continuation(self) -> list[Flowable]:
        """Return in full whatever `flowable` has cut."""
        parts: list[Flowable] = []
        remarks, first = self._form.assessment.remarks, self._languages[0]
        shown = [text for text, _ in remark_lines(remarks, first, self._limits.remarks)]
        if shown != [remark_text(each, first) for each in remarks]:
            translations = zip(*(annex_remark_lines(remarks, each) for each in self._languages), strict=True)
            lines = (" / ".join(dict.fromkeys(each)) for each in translations)
            parts += [title_paragraph(self._t("box.remarks")), *(make_paragraph(f"• {each}", 8) for each in lines)]
            parts.append(Spacer(0, GAP))
        for box in self._boxes.values():
            if _cut(box, self._limits) != box:
                parts += [BREAK_BEFORE_HEADING, title_paragraph(f"{box.number} {box.label}")]
                parts += [*self._contents(box, _NO_LIMITS), Spacer(0, GAP)]
        return parts

    def _t(self, key: str, **values: object) -> str:
        return join_translations(self._languages, lambda each: translate(each, key, **values))

    def _parts(self, notices: Sequence[Flowable], extra_padding: float) -> list[Flowable]:
        rows = [*(self._row(keys, extra_padding) for keys in _GRID), self._proof()]
        if "documents" in self._boxes:
            rows.append(self._row(("documents",), 0))
        style = [*NO_PADDING, ("INNERGRID", (0, 0), (-1, -1), 0.5, INK), ("BOX", (0, 0), (-1, -1), 1.1, INK)]
        return [
            self._heading(),
            Spacer(0, 3 * mm),
            verdict_panel(self._form, self._languages, self._limits.remarks),
            *([Table([[list(notices)]], [WIDTH])] if notices else []),
            Spacer(0, 3 * mm),
            Table([[each] for each in rows], [WIDTH], style=style),
        ]

    def _heading(self) -> Table:
        form = self._form
        countries = (each.country for each in form.certificate.genesis.authorities)
        corridor_languages = {"en", *(each for country in countries for each in form.corridor.languages(country))}
        others = (
            translate(each, "paper.certificate")
            for each in LANGUAGES
            if each in corridor_languages - set(self._languages)
        )
        title = [
            make_paragraph(
                self._t("paper.certificate"),
                19 if len(self._languages) == 1 else 15 if "zh" in self._languages else 12,
                bold=True,
            ),
            make_paragraph("  ·  ".join(others), 7.5, color=FAINT),
        ]
        number = [
            make_paragraph(self._t("box.number"), 7, color=FAINT, align=TA_RIGHT),
            make_paragraph(form.history.mrn, 12, bold=True, align=TA_RIGHT),
        ]
        return Table([[title, number]], [WIDTH - 58 * mm, 58 * mm], style=NO_PADDING)

    def _row(self, keys: Sequence[str], extra_padding: float) -> Table:
        width = WIDTH / len(keys)
        style: list[Any] = [_TOP, ("INNERGRID", (0, 0), (-1, -1), 0.5, INK)]
        style.append(("BOTTOMPADDING", (0, 0), (-1, -1), 3 + extra_padding))
        style += [("BACKGROUND", (0, 0), (-1, -1), BAND)] if keys == _MASSES else []
        return Table([[self._box(key, width) for key in keys]], [width] * len(keys), style=style)

    def _box(self, key: str, width: float) -> list[Flowable]:
        box = self._boxes[key]
        return [_label(box.number, box.label, width), *self._contents(box, self._limits)]

    def _contents(self, whole: Box, limits: _Limits) -> list[Flowable]:
        box = _cut(whole, limits)
        if box.key == "documents":
            parts = [_values_in_columns(box)]
        elif box.headings:
            parts = [_table(box)]
        else:
            parts = _values(box)
        if box != whole:
            more = len(whole.rows) - len(box.rows)
            parts.append(make_paragraph(self._t("box.more" if more else "box.cut", n=more), 7, bold=True))
        return parts

    def _proof(self) -> Table:
        widths = [0.37 * WIDTH, 0.63 * WIDTH - QR_SIZE - 2 * _PADDING, QR_SIZE + 2 * _PADDING]
        how = [
            _label(PROOF_BOX, self._t("box.proof"), widths[1]),
            *(make_paragraph(translate(each, "box.how"), 7) for each in self._languages),
            Spacer(0, 1 * mm),
            make_paragraph(self._t("box.annex.follows" if self._has_annex else "box.annex.omitted"), 7, color=FAINT),
        ]
        style: list[Any] = [_TOP, ("LINEAFTER", (0, 0), (0, 0), 0.5, INK)]
        style += [(f"{side}PADDING", (2, 0), (2, 0), _PADDING) for side in ("TOP", "BOTTOM")]
        return Table([[self._box("signers", widths[0]), how, self._code]], widths, style=style)


def _merged(translations: Sequence[Box]) -> Box:
    """Join a box's languages line by line. What is the same in both, such as a name, is written once."""

    def text(*cells: str) -> str:
        lines = zip(*(each.split("\n") for each in cells), strict=True)
        return "\n".join(" / ".join(dict.fromkeys(each)) for each in lines)

    _, _, labels, headings, rows = zip(*translations, strict=True)
    return translations[0]._replace(
        label=text(*labels),
        headings=tuple(map(text, *headings, strict=False)),
        rows=[tuple(map(text, *each, strict=False)) for each in zip(*rows, strict=True)],
    )


def _cut(box: Box, limits: _Limits) -> Box:
    if box.key in (*_MASSES, "signers"):  # they are short, and may hold bad news
        return box
    most, rows = limits.rows if box.headings else limits.values, box.rows
    if box.key == "documents":
        most = most // 2 * _DOCUMENTS_PER_ROW
    if len(rows) > most:
        # Of the checks, the first and the latest say what left and what arrived.
        rows = [rows[0], *rows[1 - most :]] if box.key == "checks" else rows[:most]

    def cell(column: int, text: str) -> str:
        lines = text.split("\n")
        shown = [clipped(line, limits.chars) for line in lines]
        if (box.key, column) == _GOODS_CELL:
            shown[-1] = lines[-1]  # a cut could leave "released" without how much
        return "\n".join(shown)

    return box._replace(rows=[tuple(cell(*each) for each in enumerate(row)) for row in rows])


def _label(number: int, label: str, width: float) -> Table:
    cells = [make_paragraph(str(number), 7, bold=True), make_paragraph(label, 7, color=FAINT)]
    indent = 8 if number < 10 else 12
    style = [_TOP, *NO_PADDING, ("BOTTOMPADDING", (0, 0), (-1, -1), 2)]
    return Table([cells], [indent, width - 2 * _PADDING - indent], style=style)


def _values(box: Box) -> list[Flowable]:
    is_brief = len(box.rows) == 1 and len(box.rows[0][0]) <= 60
    size = 8.5 if not is_brief else 12 if box.key in _MASSES else 10
    parts = []
    for value, note in box.rows:
        parts.append(make_paragraph(value, size, bold=True))
        parts += [make_paragraph(note, 7)] if note else []
    return parts


def _values_in_columns(box: Box) -> Table:
    cells: list[Any] = [[make_paragraph(value, 8.5, bold=True), make_paragraph(note, 7)] for value, note in box.rows]
    cells += [""] * (-len(cells) % _DOCUMENTS_PER_ROW)
    rows = [cells[start : start + _DOCUMENTS_PER_ROW] for start in range(0, len(cells), _DOCUMENTS_PER_ROW)]
    width = (WIDTH - 2 * _PADDING) / _DOCUMENTS_PER_ROW
    style = [*NO_PADDING, _TOP, ("RIGHTPADDING", (0, 0), (-1, -1), _PADDING)]
    return Table(rows, [width] * _DOCUMENTS_PER_ROW, style=style)


def _table(box: Box) -> Table:
    shares, alignments = zip(*_COLUMNS[box.key], strict=True)

    def cell(column: int, text: str) -> list[Flowable]:
        lines, align = text.split("\n"), alignments[column]
        if (box.key, column) == _GOODS_CELL:
            names = lines[:-1] or lines  # an empty truck has no import
            imported = lines[len(names) :]
            return [
                *(make_paragraph(each, 8.5, bold=True) for each in names),
                *(make_paragraph(each, 7.5) for each in imported),
            ]
        notes = (make_paragraph(each, 6.5, color=FAINT, align=align) for each in lines[1:])
        return [make_paragraph(lines[0], 7.5, align=align), *notes]

    head = [make_paragraph(text, 6.5, color=FAINT, align=alignments[at]) for at, text in enumerate(box.headings)]
    style = [
        _TOP,
        *NO_PADDING,
        ("RIGHTPADDING", (0, 0), (-2, -1), 4),
        *((f"{side}PADDING", (0, 0), (-1, -1), 1.5) for side in ("TOP", "BOTTOM")),
        ("LINEABOVE", (0, 1), (-1, -1), 0.4, RULE),
    ]
    rows = [[cell(*each) for each in enumerate(row)] for row in box.rows]
    return UnsplitRowTable([head, *rows], [each * (WIDTH - 2 * _PADDING) for each in shares], style=style, repeatRows=1)
