"""The report in a real browser: its summary fits on one printed page, and its figures open their crossings."""

from io import BytesIO

import pytest
from playwright.sync_api import expect
from pypdf import PdfReader

from comity._api.messages import LANGUAGES
from comity._contracts.queries.figures.carriers import CarrierComparison, CarrierResult
from comity._contracts.queries.figures.scales import ScaleComparison, ScaleResult
from comity._contracts.queries.period_figures import PeriodFigures
from comity._ledger.audit.attention import Category
from comity._nodes.archives.report import summary
from tests.support.commands import run_command
from tests.support.paths import ROOT

SAMPLE = ROOT / "docs/examples/archive", "--policy", ROOT / "docs/examples/archive.trust"
OFFSET = ScaleComparison(-6000, True, "", ())
SCALE = ScaleResult("kz/bakhty/weighbridge-1", 60, OFFSET._replace(listed=False), OFFSET, 1, 1)
CARRIER = CarrierResult(
    "kz/zhetysu-trans", (), 10**9, 10**7, 30, 0, 10**7, "", None, CarrierComparison(10**5, 1, ()), 1, 1
)


@pytest.mark.parametrize("language", LANGUAGES)
def test_the_summary_of_a_troubled_period_fits_on_one_page(browser, tmp_path, monkeypatch, language):
    monkeypatch.setattr(PeriodFigures, "scales", [SCALE] * 9)
    monkeypatch.setattr(PeriodFigures, "carriers", [CARRIER] * 9)
    add_attention = summary.add_attention

    def with_every_kind(parent, say, report, figures):
        report.attention.counts.update(dict.fromkeys(Category, 1000))
        report.movements.awaiting_second_source.append("an MRN")
        figures.backdated.append("an MRN")
        add_attention(parent, say, report, figures)

    monkeypatch.setattr(summary, "add_attention", with_every_kind)
    path = tmp_path / "report.html"
    options = "--to", "2026-12", "--allow-partial", "--baseline", 146, "A time release study of both services, 2025"
    run_command("audit", *SAMPLE, *options, "--jobs", 1, "--html", path, "--language", language, status=0)
    with browser.new_page() as page:
        page.goto(path.as_uri())
        expect(page.locator("#aided table")).to_be_hidden()
        page.locator("a[href='#aided']").click()
        expect(page.locator("#aided table")).to_be_visible()
        page.locator("#summary ~ *").evaluate_all("(rest) => rest.forEach((element) => element.remove())")
        assert len(PdfReader(BytesIO(page.pdf(prefer_css_page_size=True))).pages) == 1
