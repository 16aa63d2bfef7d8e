"""The HTML audit report is complete and deterministic, and escapes all text from the archive."""

import re
from dataclasses import replace
from html.parser import HTMLParser
from xml.etree.ElementTree import Element

import pytest

from comity._contracts.queries.audit_figures import AuditStatistics, DurationHistogram
from comity._contracts.queries.dwell import INTERVALS
from comity._contracts.queries.period_figures import PeriodFigures
from comity._ledger.audit.report import AuditCheck, AuditReport, Fault
from comity._ledger.tlog.key_periods import KeyPeriod
from comity._nodes.archives.report.charts import MAX_BARS
from comity._nodes.archives.report.markup import Texts
from comity._nodes.archives.report.page import AuditPageHeader, audit_page
from comity._nodes.archives.report.traffic import add_trade

HEADING = AuditPageHeader("archive", "kz.policy", "00" * 32, "comity 0.1.0 test")
HOSTILE = "</td><script>alert(1)</script><img src=x onerror=alert(2)>\x00\x1b[2J\ud800&lt;"


def report(**changes: object) -> AuditReport:
    whole: dict[str, object] = {
        "origin": "comity.example/a",
        "size": 1_234_567,
        "root": bytes(32),
        "entries": 1_234_567,
        "statements": 1_000_000,
        "blocks": 234_566,
        "faults": (),
        "uncounted": {},
        "signed": {"kz-kgd-1": 1_795_305_600, "cn-gacc-1": 1 << 62},
        "missing": ("cn-gacc-2",),
        "height_compared": 234_566,
        "not_comparable_from": None,
        "not_comparable_because": None,
        **changes,
    }
    return AuditReport(**whole)  # type: ignore[arg-type]


def filled(days: int = 30) -> AuditStatistics:
    figures = AuditStatistics()
    for day in range(20_000, 20_000 + days):
        figures.days[day] = {"declaration": 40 + day % 7, "escort": 90, "registry": day % 3}
        figures.blocks[day] = 100
        for name in INTERVALS:
            times = figures.times[name].setdefault(day, DurationHistogram())
            for took_ms in range(60_000, 900_000, 70_000 + day % 11):
                times.add(took_ms)
    return figures


class Shape(HTMLParser):
    """Tags, attributes, and the text that a reader sees."""

    def __init__(self, page: bytes) -> None:
        super().__init__()
        self.tags: list[str] = []
        self.attributes: list[tuple[str, str | None]] = []
        self.text = ""
        self.feed(page.decode())

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tags.append(tag)
        self.attributes += attrs

    def handle_data(self, data: str) -> None:
        self.text += data


def test_the_page_shows_the_checks_the_signers_and_the_verdict() -> None:
    shape = Shape(audit_page(report(), filled(), HEADING))
    assert "The archive is valid." in shape.text
    assert "1,234,567 entries" in shape.text
    assert all(name in shape.text for name in ("kz-kgd-1", "did not cosign", "no change since", "comity.example/a"))
    assert shape.text.count("passes") >= len(AuditCheck)
    assert shape.tags.count("svg") == 2


def test_faults_are_listed_with_their_entries_up_to_a_limit_and_then_counted() -> None:
    faults = tuple(Fault(AuditCheck.TILES, f"fault {n}", entry=n, file="tile/0/000") for n in range(1005))
    shape = Shape(audit_page(report(faults=faults, uncounted={AuditCheck.TILES: 7}), filled(), HEADING))
    assert "The archive is invalid." in shape.text
    assert "Faults found: 1,012" in shape.text
    assert "fault 999" in shape.text
    assert "12 more faults" in shape.text


def test_text_from_an_archive_is_escaped() -> None:
    figures = filled(3)
    figures.days[20_001][HOSTILE] = 5
    page = audit_page(
        report(
            origin=HOSTILE,
            signed={HOSTILE: 5},
            missing=(HOSTILE,),
            faults=(Fault(AuditCheck.ENTRIES, HOSTILE, entry=1, file=HOSTILE),),
            not_comparable_from=3,
            not_comparable_because=HOSTILE,
            membership=((HOSTILE,),),
        ),
        figures,
        AuditPageHeader(HOSTILE, HOSTILE, "", HOSTILE),
    )
    shape = Shape(page)
    assert not {"script", "img", "iframe", "object", "link"} & set(shape.tags)
    assert not [name for name, _ in shape.attributes if name.startswith("on")]
    assert "alert(1)" in shape.text
    assert not re.search(rb"[\x00-\x08\x0b\x0c\x0e-\x1f]", page)


def test_the_page_makes_no_external_requests() -> None:
    page = audit_page(report(), filled(), HEADING).decode()
    assert "default-src 'none'" in page
    shape = Shape(page.encode())
    assert not [value for name, value in shape.attributes if name in ("src", "href", "action", "data")]
    assert "url(" not in page
    assert "@import" not in page


def test_the_same_report_is_the_same_page() -> None:
    assert audit_page(report(), filled(), HEADING) == audit_page(report(), filled(), HEADING)


@pytest.mark.parametrize("days", [0, 1, 2, 399, 401, 20_000])
def test_a_log_of_any_length_has_charts_that_fit(days: int) -> None:
    figures = AuditStatistics()
    for day in range(20_000, 20_000 + days):
        figures.days[day] = {"a": 1}
    page = audit_page(report(), figures, HEADING)
    assert page.count(b"<rect") <= MAX_BARS
    assert page.count(b"<rect") >= min(days, 200)
    assert len(page) < 200_000


def test_empty_days_and_out_of_range_times_are_rendered() -> None:
    figures = AuditStatistics()
    figures.days = {1: {"a": 1}, 2_932_896: {"a": 3}}
    figures.times["queue"] = {1: DurationHistogram({0: 1}, 1), 10**9: DurationHistogram({5: 2}, 2)}
    assert b"statements" in audit_page(report(), figures, HEADING)


def test_the_days_per_bar_do_not_depend_on_empty_days() -> None:
    figures = AuditStatistics()
    for day in range(20_000, 20_000 + 3 * MAX_BARS, 5):
        figures.days[day] = {"escort": 1}
    page = audit_page(report(), figures, HEADING).decode()
    assert "Each bar is 3 days." in page
    assert ">2024-10-04 – 2024-10-06<" in page, "the first one, below the chart"


def test_a_resumed_audit_states_what_it_did_not_read_again() -> None:
    text = Shape(audit_page(report(before=1000), filled(2), HEADING)).text
    assert "the first 1,000 entries" in text
    assert "Both sections cover only the entries that this audit read" in text
    assert "whether the earlier audit really ran as its saved file states" in text


@pytest.mark.parametrize("language", ["ru", "kk", "zh"])
def test_the_periods_of_log_keys_are_translated(language):
    keys = KeyPeriod("kz-kgd", bytes(32), 0, 40, 1_795_305_600_000), KeyPeriod("kz-kgd", bytes(32), 40, proposal="kz/7")
    text = Shape(audit_page(report(log_keys=keys), filled(), replace(HEADING, language=language))).text
    assert "kz/7" in text
    assert not re.search("from height|replaced|by kz/7", text)


@pytest.mark.parametrize(("headings", "rows"), [(10, 10), (13, 11)])
def test_the_main_goods_add_up_to_the_total(headings, rows):
    figures = PeriodFigures(0, {})
    figures.trade_g.update({(str(1001 + number), "kz-kgd"): 20_000_000 for number in range(headings)})
    body = Element("body")
    add_trade(body, Texts("en"), figures)
    tonnes = [int(re.match(r"\d+", cell.text)[0]) for cell in body.iterfind(".//td[3]")]
    assert (len(tonnes), sum(tonnes)) == (rows, 20 * headings)
