"""A table of a printed certificate fits its pages, however tall its rows are."""

from io import BytesIO
from types import SimpleNamespace

import pytest
from pypdf import PdfReader

from comity._api.documents.certificates.graphics import HEIGHT, WIDTH
from comity._api.documents.certificates.pages import render
from comity._api.documents.certificates.tables import CELL_PADDING, UnsplitRowTable
from comity._api.documents.certificates.typography import make_paragraph, style_of

LINES_A_PAGE = int(HEIGHT // style_of(8).leading)


# A row may fit an empty page, and still not fit below the headings that each page repeats.
@pytest.mark.parametrize("lines", range(LINES_A_PAGE - 3, LINES_A_PAGE + 2))
def test_a_row_about_as_tall_as_a_page_is_printed_whole(lines):
    def flowables():
        rows = [[make_paragraph("heading", 8)], [make_paragraph("short", 8)]]
        rows.append([[make_paragraph(f"line-{number}.", 8) for number in range(lines)]])
        return [UnsplitRowTable(rows, colWidths=[WIDTH], repeatRows=1, style=CELL_PADDING)]

    part = SimpleNamespace(footer="", texts=list, flowables=flowables)
    pdf = render([part], ["en"], title="", author="", sha256_hex="")
    text = "".join(page.extract_text() for page in PdfReader(BytesIO(pdf)).pages)
    assert [text.count(f"line-{number}.") for number in range(lines)] == [1] * lines
