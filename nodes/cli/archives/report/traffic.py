"""The report's traffic, lanes and trade, and the lists of crossings to which its figures lead."""

from __future__ import annotations

import datetime
from collections import Counter, defaultdict
from collections.abc import Sequence
from xml.etree.ElementTree import Element

from comity._api.messages.formatting import word
from comity._contracts.queries.dwell import day_number, day_of
from comity._contracts.queries.period_figures import PeriodFigures, ReportedCrossing
from comity._ledger.audit.review import Review
from comity._nodes.cli.archives.report import markup
from comity._nodes.cli.archives.report.charts import add_daily_bars
from comity._nodes.cli.archives.report.markup import Texts, add_section, add_table, add_text

_MAX_HEADINGS = 10
_MAX_LISTED_DAYS = 31


def _country(say: Texts, figures: PeriodFigures, authority: str) -> str:
    """Name an authority's country, unless that would not tell it from another authority."""
    code = figures.countries.get(authority, "")
    return word(say.language, "country", code) if list(figures.countries.values()).count(code) == 1 else authority


def add_traffic(body: Element, say: Texts, figures: PeriodFigures) -> None:
    days: dict[int, dict[str, int]] = defaultdict(dict)
    for row in figures.traffic["figures"]:
        country = _country(say, figures, row["departure"])
        days[day_number(datetime.date.fromisoformat(row["day"]))][country] = row["mass_g"]
    if days:
        add_daily_bars(add_section(body, "traffic", say("traffic")), say, days, say("by_departure"), say.tonnes)


def add_lanes(body: Element, say: Texts, figures: PeriodFigures) -> None:
    stops = Counter({row["lane"]: row["stops"] for row in figures.traffic["blocked"]})
    rows = [
        [
            (row["lane"], "name"),
            (say.number(row["trucks"]), "number"),
            (say.percent(row["poorly_read"], row["trucks"]), "number"),
            (say.number(stops[row["lane"]]), "number"),
        ]
        for row in figures.traffic["lanes"]
    ]
    if rows:
        titles = say("lane"), say("crossings"), say("poorly_read"), say("stops")
        section = add_section(body, "lanes", say("lanes"))
        add_table(section, titles, rows)
        for lane, mrns in sorted(figures.mrns_by_lane.items()):
            markup.add_subjects(section, say, lane, mrns)


def add_trade(body: Element, say: Texts, figures: PeriodFigures) -> None:
    largest = sorted(figures.trade_g.items(), key=lambda item: (-item[1], item[0]))[:_MAX_HEADINGS]
    rows = [
        [(say.heading(code), ""), (_country(say, figures, home), ""), (say.tonnes(mass_g), "number")]
        for (code, home), mass_g in largest
    ]
    if rest_g := figures.trade_g.total() - sum(mass_g for _, mass_g in largest):
        rows.append([(say("trade_rest"), ""), ("", ""), (say.tonnes(rest_g), "number")])
    if rows:
        section = add_section(body, "trade", say("trade"))
        add_table(section, (say("tariff_heading"), say("exporter"), say("net_mass")), rows)
        add_text(section, "p", say("trade_about", mass=say.tonnes(figures.trade_g.total())), kind="soft")
        for (code, home), _ in largest:
            title = f"{say.heading(code)}, {_country(say, figures, home)}"
            markup.add_subjects(section, say, title, figures.trade_ucrs[code, home])


def add_crossings(body: Element, say: Texts, figures: PeriodFigures, review: Review) -> None:
    """List the crossings behind each figure. They would fill hundreds of pages, so they are not printed."""
    section = add_section(body, "crossings", say("crossings"))
    add_text(section, "p", say("crossings_about", days=_MAX_LISTED_DAYS), kind="soft")
    crossings = sorted(figures.crossings, key=lambda row: (row.crossing.crossed_ms, row.crossing.mrn))
    for verdict in ("no", "not_yet"):
        found = [row for row in crossings if row.verdict == verdict]
        _add_list(section, say, verdict, say(f"verdict.{verdict}"), found)
    markup.add_subjects(section, say, say("attention.unconfirmed"), review.awaiting_second_source, id="unconfirmed")
    markup.add_subjects(section, say, say("attention.recalled"), review.recalled, id="recalled")
    markup.add_subjects(section, say, say("backdated"), figures.backdated, id="backdated")
    _add_list(section, say, "aided", say("aided"), [row for row in crossings if row.needed_person])
    _add_list(section, say, "waits", say("longest_first"), sorted(crossings, key=lambda row: -(row.wait_ms or 0)))
    by_day = defaultdict(list)
    for row in crossings:
        by_day[markup.date_label(day_of(row.crossing.crossed_ms))].append(row)
    for day in list(by_day)[-_MAX_LISTED_DAYS:]:
        _add_list(section, say, f"day-{day}", day, by_day[day])


def _add_list(section: Element, say: Texts, anchor: str, title: str, crossings: Sequence[ReportedCrossing]) -> None:
    rows = [
        [
            (f"{row.crossing.mrn} {row.crossing.vehicle}", "code"),
            (row.carrier, ""),
            (say.mass(row.crossing.mass_g), "number"),
            ("—" if row.wait_ms is None else say.duration(row.wait_ms), "number"),
            (say(f"verdict.{row.verdict}"), ""),
        ]
        for row in crossings[: markup.MAX_LISTED]
    ]
    titles = say("truck"), say("carrier"), say("attention.goods"), say("at_border"), say("result")
    add_table(markup.add_details(section, say, title, len(crossings), id=anchor), titles, rows)
