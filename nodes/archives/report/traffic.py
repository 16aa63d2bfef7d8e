"""The report's traffic, lanes and trade, and the lists of crossings to which its figures lead."""

import datetime
from collections import Counter, defaultdict
from collections.abc import Sequence
from xml.etree.ElementTree import Element

from comity._api.messages.formatting import word
from comity._contracts.queries.dwell import day_number, day_of
from comity._contracts.queries.period_figures import PeriodFigures, ReportedCrossing
from comity._ledger.audit.review import Review
from comity._nodes.archives.report import markup
from comity._nodes.archives.report.charts import add_daily_bars
from comity._nodes.archives.report.markup import Texts, add_section, add_table, add_text

_MAX_HEADINGS = 10
_MAX_LISTED_DAYS = 31


def _country(texts: Texts, figures: PeriodFigures, authority: str) -> str:
    """Name an authority's country, unless that would not tell it from another authority."""
    code = figures.countries.get(authority, "")
    return word(texts.language, "country", code) if list(figures.countries.values()).count(code) == 1 else authority


def add_traffic(body: Element, texts: Texts, figures: PeriodFigures) -> None:
    days: dict[int, dict[str, int]] = defaultdict(dict)
    for row in figures.traffic["figures"]:
        country = _country(texts, figures, row["departure"])
        days[day_number(datetime.date.fromisoformat(row["day"]))][country] = row["mass_g"]
    if days:
        add_daily_bars(add_section(body, "traffic", texts("traffic")), texts, days, texts("by_departure"), texts.tonnes)


def add_lanes(body: Element, texts: Texts, figures: PeriodFigures) -> None:
    stops = Counter({row["lane"]: row["stops"] for row in figures.traffic["blocked"]})
    rows = [
        [
            (row["lane"], "name"),
            (texts.number(row["trucks"]), "number"),
            (texts.percent(row["poorly_read"], row["trucks"]), "number"),
            (texts.number(stops[row["lane"]]), "number"),
        ]
        for row in figures.traffic["lanes"]
    ]
    if rows:
        titles = texts("lane"), texts("crossings"), texts("poorly_read"), texts("stops")
        section = add_section(body, "lanes", texts("lanes"))
        add_table(section, titles, rows)
        for lane, mrns in sorted(figures.mrns_by_lane.items()):
            markup.add_subjects(section, texts, lane, mrns)


def add_trade(body: Element, texts: Texts, figures: PeriodFigures) -> None:
    largest = sorted(figures.trade_g.items(), key=lambda item: (-item[1], item[0]))[:_MAX_HEADINGS]
    rows = [
        [(texts.heading(code), ""), (_country(texts, figures, home), ""), (texts.tonnes(mass_g), "number")]
        for (code, home), mass_g in largest
    ]
    if rest_g := figures.trade_g.total() - sum(mass_g for _, mass_g in largest):
        rows.append([(texts("trade_rest"), ""), ("", ""), (texts.tonnes(rest_g), "number")])
    if rows:
        section = add_section(body, "trade", texts("trade"))
        add_table(section, (texts("tariff_heading"), texts("exporter"), texts("net_mass")), rows)
        add_text(section, "p", texts("trade_about", mass=texts.tonnes(figures.trade_g.total())), kind="soft")
        for (code, home), _ in largest:
            title = f"{texts.heading(code)}, {_country(texts, figures, home)}"
            markup.add_subjects(section, texts, title, figures.trade_ucrs[code, home])


def add_crossings(body: Element, texts: Texts, figures: PeriodFigures, review: Review) -> None:
    """List the crossings behind each figure. They would fill hundreds of pages, so they are not printed."""
    section = add_section(body, "crossings", texts("crossings"))
    add_text(section, "p", texts("crossings_about", days=_MAX_LISTED_DAYS), kind="soft")
    crossings = sorted(figures.crossings, key=lambda row: (row.crossing.crossed_ms, row.crossing.mrn))
    for verdict in ("no", "not_yet"):
        found = [row for row in crossings if row.verdict == verdict]
        _add_list(section, texts, verdict, texts(f"verdict.{verdict}"), found)
    markup.add_subjects(section, texts, texts("attention.unconfirmed"), review.awaiting_second_source, id="unconfirmed")
    markup.add_subjects(section, texts, texts("attention.recalled"), review.recalled, id="recalled")
    markup.add_subjects(section, texts, texts("backdated"), figures.backdated, id="backdated")
    _add_list(section, texts, "aided", texts("aided"), [row for row in crossings if row.needed_person])
    _add_list(section, texts, "waits", texts("longest_first"), sorted(crossings, key=lambda row: -(row.wait_ms or 0)))
    by_day = defaultdict(list)
    for row in crossings:
        by_day[markup.date_label(day_of(row.crossing.crossed_ms))].append(row)
    for day in list(by_day)[-_MAX_LISTED_DAYS:]:
        _add_list(section, texts, f"day-{day}", day, by_day[day])


def _add_list(section: Element, texts: Texts, anchor: str, title: str, crossings: Sequence[ReportedCrossing]) -> None:
    rows = [
        [
            (f"{row.crossing.mrn} {row.crossing.vehicle}", "code"),
            (row.carrier, ""),
            (texts.mass(row.crossing.mass_g), "number"),
            ("—" if row.wait_ms is None else texts.duration(row.wait_ms), "number"),
            (texts(f"verdict.{row.verdict}"), ""),
        ]
        for row in crossings[: markup.MAX_LISTED]
    ]
    titles = texts("truck"), texts("carrier"), texts("attention.goods"), texts("at_border"), texts("result")
    add_table(markup.add_details(section, texts, title, len(crossings), id=anchor), titles, rows)
