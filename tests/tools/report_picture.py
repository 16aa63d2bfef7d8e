"""`python -m tests.tools.report_picture`: retakes the manual's picture of the simulated month's report."""

import tempfile
from pathlib import Path

import pypdfium2
from PIL import ImageOps

from tests.border_day.month import Month
from tests.border_day.month_trial import audit_month
from tests.support.browser.console import browsing
from tests.support.paths import ROOT

PICTURE = ROOT / "docs/pictures/report.png"
GOALS = "--target", 200_000, "--baseline", 120, "An example"
MARGIN_PX = 32


def first_page(browser, report):
    """Return the first printed page as an image, without the empty space above its page number."""
    with browser.new_page() as page:
        page.goto(report.as_uri())
        printed = page.pdf(prefer_css_page_size=True, page_ranges="1")
    image = pypdfium2.PdfDocument(printed)[0].render(scale=1.6, crop=(0, 45, 0, 0)).to_pil().convert("RGB")
    return ImageOps.expand(image.crop(ImageOps.invert(image).getbbox()), MARGIN_PX, "white")


def main():
    with tempfile.TemporaryDirectory() as lanes, tempfile.TemporaryDirectory() as folder:
        Month(Path(lanes)).play().write(Path(folder))
        report, _ = audit_month(Path(folder), "2026-12", *GOALS)
        with browsing() as browser:
            first_page(browser, report).save(PICTURE)


if __name__ == "__main__":
    main()
