"""The report's comparisons of scales and of carriers. A listing is worded as a reason to look."""

from xml.etree.ElementTree import Element

from comity._contracts.queries.dwell import day_of
from comity._contracts.queries.figures.carriers import MIN_TRIPS, CarrierResult
from comity._contracts.queries.figures.scales import LIMIT_PPM, SCALE_TRIPS, ScaleResult
from comity._contracts.queries.figures.weighings import MILLION
from comity._contracts.queries.period_figures import PeriodFigures
from comity._nodes.archives.report.markup import Texts, add_section, add_subjects, add_table, add_text, date_label


def scale_listing(texts: Texts, result: ScaleResult) -> str:
    if result.worst is None:
        return texts(f"comparison.{result.latest.reason or 'usual'}")
    offset_ppm = result.worst.offset_ppm or 0
    share = texts.percent(abs(offset_ppm), MILLION, 2)
    return _dated(
        texts, result, texts("reads_high", share=share) if offset_ppm > 0 else texts("reads_low", share=share)
    )


def carrier_listing(texts: Texts, result: CarrierResult) -> str:
    if result.worst is None:
        return _unlisted_carrier(texts, result)
    excess_g = result.worst.mean_excess_g
    mass = texts.mass(abs(excess_g))
    return _dated(texts, result, texts("loses_more", mass=mass) if excess_g > 0 else texts("loses_less", mass=mass))


def _unlisted_carrier(texts: Texts, result: CarrierResult) -> str:
    """Give the mean loss of the trips that were not compared, because a theft on those lists nobody."""
    if result.reason:
        mass = texts.mass(result.loss_g // len(result.mrns))
        return texts("carrier_not_compared", reason=texts(f"comparison.{result.reason}"), mass=mass)
    if other_trips := len(result.mrns) - result.compared_trips:
        other_loss_g = result.loss_g - result.usual_loss_g - result.excess_g
        return texts("carrier_partly_compared", mass=texts.mass(other_loss_g // other_trips))
    return texts("comparison.usual")


def _dated(texts: Texts, result: ScaleResult | CarrierResult, text: str) -> str:
    first = date_label(day_of(result.first_listed_ms or 0))
    if result.latest and result.latest.listed:
        return texts("listed_since", text=text, first=first)
    return texts("listed_until", text=text, first=first, last=date_label(day_of(result.last_listed_ms or 0)))


def add_scales(body: Element, texts: Texts, figures: PeriodFigures) -> None:
    section = add_section(body, "scales", texts("scales"))
    if not figures.scales:
        add_text(section, "p", texts("no_weighings"), kind="soft")
        return
    if (most := max(result.trips for result in figures.scales)) < SCALE_TRIPS:
        add_text(section, "p", texts("too_few_trips", needed=SCALE_TRIPS, most=most), kind="soft")
        return
    rows = []
    for result in sorted(figures.scales, key=lambda result: result.worst is None):
        offset_ppm = result.latest.offset_ppm
        offset = "—" if offset_ppm is None else texts.percent(offset_ppm, MILLION, 2)
        listing = scale_listing(texts, result), "listed" if result.worst else "soft"
        rows.append([(result.scale, "name"), (texts.number(result.trips), "number"), (offset, "number"), listing])
    add_table(section, (texts("lane"), texts("trips"), texts("offset"), texts("result")), rows)
    add_text(
        section, "p", texts("scales_about", trips=SCALE_TRIPS, limit=texts.percent(LIMIT_PPM, MILLION, 2)), kind="soft"
    )
    for result in figures.scales:
        if result.worst:
            add_text(
                section, "p", texts("scales_recall", command=f"comity find {result.scale} --relied-on"), kind="soft"
            )
        add_subjects(section, texts, result.scale, (result.worst or result.latest).mrns)


def add_carriers(body: Element, texts: Texts, figures: PeriodFigures) -> None:
    section = add_section(body, "carriers", texts("carriers"))
    if not figures.carriers:
        add_text(section, "p", texts("no_weighings"), kind="soft")
        return
    if (most := max(len(result.mrns) for result in figures.carriers)) < MIN_TRIPS:
        add_text(section, "p", texts("too_few_trips", needed=MIN_TRIPS, most=most), kind="soft")
        return
    rows = [
        [
            (result.carrier, "name"),
            (texts.number(len(result.mrns)), "number"),
            (texts.mass(result.loss_g), "number"),
            (texts.number(result.compared_trips), "number"),
            (texts.mass(result.excess_g) if result.compared_trips else "—", "number"),
            (carrier_listing(texts, result), "listed" if result.worst else "soft"),
        ]
        for result in sorted(figures.carriers, key=lambda result: result.worst is None)
    ]
    add_table(
        section,
        (texts("carrier"), texts("trips"), texts("loss"), texts("compared"), texts("excess"), texts("result")),
        rows,
    )
    add_text(section, "p", texts("carriers_about"), kind="soft")
    for result in figures.carriers:
        add_subjects(section, texts, result.carrier, result.mrns)
