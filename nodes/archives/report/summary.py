"""The report's first page: four figures, and what needs attention. Its length is bounded, so that it fits on A4."""

from collections import Counter
from collections.abc import Iterator
from typing import NamedTuple
from xml.etree.ElementTree import Element, SubElement

from comity._api.messages.formatting import decimal
from comity._contracts.queries.audit_figures import DurationHistogram
from comity._contracts.queries.dwell import DAY_MS, MINUTE_MS, day_of
from comity._contracts.queries.period_figures import PeriodFigures
from comity._ledger.audit.attention import ROUTINE, Category
from comity._ledger.audit.report import AuditReport
from comity._nodes.archives import attention
from comity._nodes.archives.coverage import Coverage
from comity._nodes.archives.report.comparisons import carrier_listing, scale_listing
from comity._nodes.archives.report.markup import Texts, add_text

PILOT_TARGET_T = 10_000_000
_PILOT_POST = "CNBKT"
_DAYS_A_YEAR = 365
_MAX_NAMED = 2


class Goals(NamedTuple):
    """What the figures are set against. Neither is on the ledger."""

    target_t: int | None = None  # a year
    baseline: tuple[int, str] | None = None  # an earlier median time at the border in minutes, and its source


def reported_days(figures: PeriodFigures, coverage: Coverage) -> range:
    """Return the covered days of the period. One without a beginning begins with the first crossing."""
    last_ms = coverage.covered_until_ms - 1
    first_ms = figures.from_ms or min((row.crossing.crossed_ms for row in figures.crossings), default=last_ms)
    return range(day_of(first_ms), day_of(max(first_ms, last_ms)) + 1)


def add_headlines(
    parent: Element, texts: Texts, figures: PeriodFigures, waits: DurationHistogram, coverage: Coverage, goals: Goals
) -> None:
    trucks = figures.traffic["trucks"]
    if not trucks:
        add_text(parent, "p", texts("no_crossings"))
        return
    cards = SubElement(parent, "div", {"class": "cards"})
    _add_tonnes(cards, texts, figures, coverage, goals.target_t)
    _add_wait(cards, texts, waits, goals.baseline)

    unaided = figures.traffic["unaided"]
    card = _add_card(cards, texts("unaided"), texts.percent(unaided, trucks), "aided")
    _add_share(card, unaided, trucks, texts("of_crossings", part=texts.number(unaided), count=texts.number(trucks)))

    verdicts = Counter(row.verdict for row in figures.crossings)
    card = _add_card(cards, texts("in_order"), texts.percent(verdicts["yes"], trucks), "crossings")
    line = _add_share(card, verdicts["yes"], trucks, "")
    for verdict in dict.fromkeys(("yes", "not_yet", "no", *verdicts)):
        text = texts.counted(texts(f"verdict.{verdict}"), verdicts[verdict])
        add_text(line, "a", text, href="#crossings" if verdict == "yes" else f"#{verdict}").tail = "\u2003"
    add_text(card, "p", texts("not_yet_means"), kind="soft")


def _add_tonnes(cards: Element, texts: Texts, figures: PeriodFigures, coverage: Coverage, target_t: int | None) -> None:
    mass_g = figures.traffic["mass_g"]
    card = _add_card(cards, texts("crossed"), texts.tonnes(mass_g), "crossings")
    if target_t is None and any(row.crossing.route.passes(_PILOT_POST) for row in figures.crossings):
        target_t = PILOT_TARGET_T
    if target_t is None:
        add_text(card, "p", texts("no_target"), kind="soft")
        return
    covered_ms = coverage.covered_until_ms - (figures.from_ms or reported_days(figures, coverage).start * DAY_MS)
    target_g = max(1, target_t * 10**6 * covered_ms // (_DAYS_A_YEAR * DAY_MS))
    days = decimal(round(10 * covered_ms / DAY_MS), 1, texts.language)
    _add_share(
        card, mass_g, target_g, texts("of_target", share=texts.percent(mass_g, target_g), mass=texts.tonnes(target_g))
    )
    add_text(card, "p", texts("target", tonnes=texts.number(target_t), days=days), kind="soft")


def _add_wait(cards: Element, texts: Texts, waits: DurationHistogram, baseline: tuple[int, str] | None) -> None:
    median_ms = waits.percentile_ms(50)
    card = _add_card(cards, texts("wait"), texts.duration(median_ms) if waits.count else "—", "waits")
    if baseline is None:
        add_text(card, "p", texts("no_baseline"), kind="soft")
    elif waits.count:
        minutes, source = baseline
        before_ms = minutes * MINUTE_MS
        text = texts("of_baseline", share=texts.percent(median_ms, before_ms), time=texts.duration(before_ms))
        _add_share(card, median_ms, before_ms, text)
        add_text(card, "p", texts("baseline_source", source=source), kind="soft")


def _add_card(cards: Element, title: str, figure: str, anchor: str) -> Element:
    card = SubElement(cards, "div")
    add_text(card, "h3", title)
    add_text(card, "a", figure, kind="headline", href=f"#{anchor}")
    return card


def _add_share(card: Element, part: int, whole: int, caption: str) -> Element:
    SubElement(SubElement(card, "div", {"class": "share"}), "div", style=f"width:{min(1, part / whole):.1%}")
    return add_text(card, "p", caption)


def add_attention(parent: Element, texts: Texts, report: AuditReport, figures: PeriodFigures) -> None:
    add_text(parent, "h2", texts("attention"))
    items = SubElement(parent, "ul")
    for anchor, text in _attention_items(texts, report, figures):
        add_text(SubElement(items, "li"), "a", text, href=f"#{anchor}")
    add_text(parent, "p", texts("reason_to_look") if len(items) else texts("none"), kind="soft")


def _attention_items(texts: Texts, report: AuditReport, figures: PeriodFigures) -> Iterator[tuple[str, str]]:
    scales = [
        texts("look_at_scale", name=result.scale, text=scale_listing(texts, result))
        for result in sorted(figures.scales, key=lambda result: not result.latest.listed)
        if result.worst
    ]
    carriers = [
        texts(
            "look_at_carrier", name=result.carrier, text=carrier_listing(texts, result), mass=texts.mass(result.loss_g)
        )
        for result in sorted(figures.carriers, key=lambda result: -abs(result.excess_g))
        if result.worst
    ]
    for anchor, lines in (("scales", scales), ("carriers", carriers)):
        yield from ((anchor, line) for line in lines[:_MAX_NAMED])
        if len(lines) > _MAX_NAMED:
            yield anchor, texts("more_listed", count=len(lines) - _MAX_NAMED)
    if (review := report.movements) is not None:
        if review.count:
            yield "movements", texts.counted(texts("adverse"), review.count)
        if review.awaiting_second_source:
            yield "unconfirmed", texts.counted(texts("attention.unconfirmed"), len(review.awaiting_second_source))
    if figures.backdated:
        yield "backdated", texts.counted(texts("backdated"), len(figures.backdated))
    for category in Category:
        if report.attention and report.attention.counts[category] and category not in ROUTINE:
            yield category.value, attention.heading(texts.language, report.attention, category)
