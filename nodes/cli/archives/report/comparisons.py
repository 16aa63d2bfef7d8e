"""The report's comparisons of scales and of carriers. A listing is worded as a reason to look."""

from __future__ import annotations

from xml.etree.ElementTree import Element

from comity._contracts.queries.dwell import day_of
from comity._contracts.queries.figures.carriers import MIN_TRIPS, CarrierResult
from comity._contracts.queries.figures.scales import LIMIT_PPM, SCALE_TRIPS, ScaleResult
from comity._contracts.queries.figures.weighings import MILLION
from comity._contracts.queries.period_figures import PeriodFigures
from comity._nodes.cli.archives.report.markup import Texts, add_section, add_subjects, add_table, add_text, date_label


def scale_listing(say: Texts, result: ScaleResult) -> str:
    if result.worst is None:
        return say(f"comparison.{result.latest.reason or 'usual'}")
    offset_ppm = result.worst.offset_ppm or 0
    share = say.percent(abs(offset_ppm), MILLION, 2)
    return _dated(say, result, say("reads_high", share=share) if offset_ppm > 0 else say("reads_low", share=share))


def carrier_listing(say: Texts, result: CarrierResult) -> str:
    if result.worst is None:
        return _unlisted_carrier(say, result)
    excess_g = result.worst.mean_excess_g
    mass = say.mass(abs(excess_g))
    return _dated(say, result, say("loses_more", mass=mass) if excess_g > 0 else say("loses_less", mass=mass))


def _unlisted_carrier(say: Texts, result: CarrierResult) -> str:
    """Give the mean loss of the trips that were not compared, because a theft on those lists nobody."""
    if result.reason:
        mass = say.mass(result.loss_g // len(result.mrns))
        return say("carrier_not_compared", reason=say(f"comparison.{result.reason}"), mass=mass)
    if other_trips := len(result.mrns) - result.compared_trips:
        other_loss_g = result.loss_g - result.usual_loss_g - result.excess_g
        return say("carrier_partly_compared", mass=say.mass(other_loss_g // other_trips))
    return say("comparison.usual")


def _dated(say: Texts, result: ScaleResult | CarrierResult, text: str) -> str:
    first = date_label(day_of(result.first_listed_ms or 0))
    if result.latest and result.latest.listed:
        return say("listed_since", text=text, first=first)
    return say("listed_until", text=text, first=first, last=date_label(day_of(result.last_listed_ms or 0)))


def add_scales(body: Element, say: Texts, figures: PeriodFigures) -> None:
    section = add_section(body, "scales", say("scales"))
    if not figures.scales:
        add_text(section, "p", say("no_weighings"), kind="soft")
        return
    if (most := max(result.trips for result in figures.scales)) < SCALE_TRIPS:
        add_text(section, "p", say("too_few_trips", needed=SCALE_TRIPS, most=most), kind="soft")
        return
    rows = []
    for result in sorted(figures.scales, key=lambda result: result.worst is None):
        offset_ppm = result.latest.offset_ppm
        offset = "—" if offset_ppm is None else say.percent(offset_ppm, MILLION, 2)
        listing = scale_listing(say, result), "listed" if result.worst else "soft"
        rows.append([(result.scale, "name"), (say.number(result.trips), "number"), (offset, "number"), listing])
    add_table(section, (say("lane"), say("trips"), say("offset"), say("result")), rows)
    add_text(
        section, "p", say("scales_about", trips=SCALE_TRIPS, limit=say.percent(LIMIT_PPM, MILLION, 2)), kind="soft"
    )
    for result in figures.scales:
        if result.worst:
            add_text(section, "p", say("scales_recall", command=f"comity find {result.scale} --relied-on"), kind="soft")
        add_subjects(section, say, result.scale, (result.worst or result.latest).mrns)


def add_carriers(body: Element, say: Texts, figures: PeriodFigures) -> None:
    section = add_section(body, "carriers", say("carriers"))
    if not figures.carriers:
        add_text(section, "p", say("no_weighings"), kind="soft")
        return
    if (most := max(len(result.mrns) for result in figures.carriers)) < MIN_TRIPS:
        add_text(section, "p", say("too_few_trips", needed=MIN_TRIPS, most=most), kind="soft")
        return
    rows = [
        [
            (result.carrier, "name"),
            (say.number(len(result.mrns)), "number"),
            (say.mass(result.loss_g), "number"),
            (say.number(result.compared_trips), "number"),
            (say.mass(result.excess_g) if result.compared_trips else "—", "number"),
            (carrier_listing(say, result), "listed" if result.worst else "soft"),
        ]
        for result in sorted(figures.carriers, key=lambda result: result.worst is None)
    ]
    add_table(section, (say("carrier"), say("trips"), say("loss"), say("compared"), say("excess"), say("result")), rows)
    add_text(section, "p", say("carriers_about"), kind="soft")
    for result in figures.carriers:
        add_subjects(section, say, result.carrier, result.mrns)
