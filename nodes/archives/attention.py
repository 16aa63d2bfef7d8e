"""Words what needs attention, for the text report and the HTML page of an audit."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import islice

from comity._api.documents.assessment_text import remark_text
from comity._api.messages import catalogue, render
from comity._api.messages.formatting import mass, tonnes, word
from comity._contracts.escort.alarms import alarm_source
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.table import TOPICS
from comity._ledger.audit.attention import AWAITING_RESULT, Attention, Category, Notice
from comity._ledger.audit.review import Review, TroubledMovement
from comity._ledger.safe_text import escape_controls
from comity._ledger.time_format import SHORT, time_text

MAX_SHOWN_IN_TEXT = 10
MAX_SHOWN_IN_HTML = 100
# The contracts record these findings as English text, in grams.
_REPORTED_DIFFERENCE = re.compile(r"\S+ differs (?:from .+ )?by (-?[0-9]{1,18}) g")


def _text(language: str, name: str, /, **params: object) -> str:
    return render(language, f"audit_report.attention.{name}", params)


def heading(language: str, attention: Attention, category: Category) -> str:
    return _text(language, f"count.{category}", count=attention.counts[category])


def describe(language: str, notice: Notice, lifted_by_entry: int | None) -> str:
    """Return what happened. Identifiers and the signers' own reasons are not translated."""
    if notice.category is Category.BREACHES:
        code = f"{TOPICS['breach'].words}.{notice.what}"
        parts = [render(language, code, {}) if code in catalogue() else notice.what]
    elif notice.category is Category.UNWITNESSED:
        parts = [word(language, "remark", notice.what)]
    elif notice.category is Category.MANUAL_MASSES:
        parts = [_text(language, f"what.mass_{notice.what}")]
    else:
        parts = [_text(language, f"what.{notice.what}")]
    if notice.about:
        parts[0] += f" ({notice.about})"
    if notice.what in AWAITING_RESULT:
        is_open = lifted_by_entry is None
        parts.append(_text(language, "still_open") if is_open else _text(language, "settled", entry=lifted_by_entry))
    elif lifted_by_entry is not None:
        parts.append(_text(language, "lifted", entry=lifted_by_entry))
    if notice.goods_g is not None:
        amount = mass(notice.goods_g, language).replace("\u00a0", " ")
        if notice.category in (Category.CORRECTIONS, Category.WEATHER):
            parts.append(_text(language, "difference", mass=amount if notice.goods_g < 0 else f"+{amount}"))
        elif notice.category is Category.MANUAL_MASSES:
            parts.append(amount)
        else:
            parts.append(_text(language, "mass", mass=amount))
    if notice.lifts_breaches:
        parts.append(_text(language, "lifts"))
    if notice.signers:
        parts.append(_text(language, "signers", names=notice.signers))
    if notice.reason:
        parts.append(_text(language, "reason", reason=notice.reason))
    return "; ".join(parts)


def signed_tonnes(mass_g: int) -> str:
    return f"{'-' if mass_g < 0 else ''}{tonnes(abs(mass_g))}".replace(",", "")  # a decimal sign in Russian


def place_name(language: str, place: str) -> str:
    return word(language, TOPICS["goods"].words, place)


def masses(language: str, masses_g: Mapping[str, int]) -> str:
    return ", ".join(
        _text(language, "tonnes", place=place_name(language, place), tonnes=signed_tonnes(mass_g))
        for place, mass_g in masses_g.items()
    )


def trouble(language: str, movement: TroubledMovement) -> str:
    """Say in one line, and in kilograms, what became of a truck's goods and what stands against it."""
    parts = [
        f"{place_name(language, place)} {mass(mass_g, language)}"
        for place, mass_g in movement.masses_g.items()
        if TOPICS["goods"].values.get(place)
    ]
    parts += (_fact(language, remark) for remark in movement.remarks if remark.topic != "goods")
    line = ("；" if language == "zh" else "; ").join(dict.fromkeys(parts))
    return line[:1].upper() + line[1:]


def _reported_difference_g(finding: str) -> int | None:
    """Return the mass in a finding that a contract has worded, or None for a person's own words."""
    found = _REPORTED_DIFFERENCE.fullmatch(finding)
    return None if found is None else int(found[1])


def _fact(language: str, remark: Remark) -> str:
    name = word(language, TOPICS[remark.topic].words, remark.value)
    if remark.topic == "movement":
        return name[:1].lower() + name[1:]
    if remark.topic != "finding" or alarm_source(remark.value, remark.seen):
        return remark_text(remark, language)
    if remark.value == "mass" and isinstance(remark.expected, int) and isinstance(remark.seen, int):
        text = _text(language, "weighed", seen=mass(remark.seen, language), expected=mass(remark.expected, language))
    elif remark.value == "reported" and isinstance(remark.seen, str):
        mass_g = _reported_difference_g(remark.seen)
        text = f"“{remark.seen}”" if mass_g is None else _text(language, "difference", mass=mass(mass_g, language))
    else:
        text = remark_text(replace(remark, answer=""), language)
    return text if remark.answer in ("", "confirmed") else f"{text} ({word(language, 'verdict', remark.answer)})"


def _movement_lines(review: Review) -> Iterator[str]:
    yield f"    {_text('en', 'movements', count=review.count)}"
    for each in review.worst[:MAX_SHOWN_IN_TEXT]:
        yield f"      {each.mrn}, {each.vehicle}: {masses('en', each.masses_g) or 'no goods'}"
        yield from (f"        - {remark_text(remark)}".replace("\u00a0", " ") for remark in each.remarks)
    if review.count > MAX_SHOWN_IN_TEXT:
        yield f"      {_text('en', 'more_movements', count=review.count - MAX_SHOWN_IN_TEXT)}"


def text_lines(attention: Attention, audited_before: int, review: Review | None = None) -> Iterator[str]:
    if review and review.balance_g:
        yield f"  balance of goods: {masses('en', review.balance_g)}"
    if review and review.verdicts:
        counts = ", ".join(f"{verdict.replace('_', ' ')} {count}" for verdict, count in review.verdicts.items())
        yield f"  movements in order: {counts}"
    if review and review.awaiting_second_source:
        yield f"    {_text('en', 'unconfirmed')}: {len(review.awaiting_second_source)}"
    if review and review.recalled:
        yield f"    {_text('en', 'recalled')}: {len(review.recalled)}"
    if not attention.has_trouble and not (review and review.count):
        yield "  needs attention: no breach, ruling, withdrawal or replaced key, and no adverse fact or correction"
    else:
        yield "  needs attention:"
    if review and review.count:
        yield from map(escape_controls, _movement_lines(review))
    if audited_before and (any(attention.counts.values()) or (review and review.count)):
        yield f"    {_text('en', 'since', entry=audited_before)}"
    for category in filter(attention.counts.get, Category):
        yield f"    {heading('en', attention, category)}"
        for notice, lifted_by_entry in islice(attention.listed(category), MAX_SHOWN_IN_TEXT):
            place = f"entry {notice.entry}, {time_text(notice.time_ms // 1000, SHORT)}, {notice.subject}"
            yield escape_controls(f"      {place}: {describe('en', notice, lifted_by_entry)}")
        if attention.counts[category] > MAX_SHOWN_IN_TEXT:
            yield f"      {_text('en', 'more', count=attention.counts[category] - MAX_SHOWN_IN_TEXT)}"
