"""Words what needs attention, for the text report and the HTML page of an audit."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import islice

from comity._api.documents.assessment_text import remark_text
from comity._api.messages import catalogue, render
from comity._api.messages.formatting import word
from comity._contracts.escort.summary.table import TOPICS
from comity._ledger.audit.attention import Attention, Category, Notice
from comity._ledger.audit.review import Review
from comity._ledger.safe_text import escape_controls
from comity._ledger.time_format import SHORT, time_text
from comity._nodes.cli.archives.figure_options import tonnes

MAX_SHOWN_IN_TEXT = 10
MAX_SHOWN_IN_HTML = 100


def _say(language: str, name: str, /, **params: object) -> str:
    return render(language, f"audit_report.attention.{name}", params)


def heading(language: str, attention: Attention, category: Category) -> str:
    return _say(language, f"count.{category}", count=attention.counts[category])


def describe(language: str, notice: Notice, lifted_by_entry: int | None) -> str:
    """Return what happened. Identifiers and the signers' own reasons are not translated."""
    if notice.category is Category.BREACHES:
        code = f"{TOPICS['breach'].words}.{notice.what}"
        parts = [render(language, code, {}) if code in catalogue() else notice.what]
    elif notice.category is Category.UNWITNESSED:
        parts = [word(language, "remark", notice.what)]
    else:
        parts = [_say(language, f"what.{notice.what}")]
    if notice.about:
        parts[0] += f" ({notice.about})"
    if lifted_by_entry is not None:
        parts.append(_say(language, "lifted", entry=lifted_by_entry))
    if notice.goods_g is not None:
        kilograms, grams = divmod(abs(notice.goods_g), 1000)
        kg = f"{kilograms}.{grams:03}" if grams else kilograms
        if notice.category in (Category.CORRECTIONS, Category.WEATHER):
            parts.append(_say(language, "difference", kg=f"{'-' if notice.goods_g < 0 else '+'}{kg}"))
        else:
            parts.append(_say(language, "mass", kg=kg))
    if notice.lifts_breaches:
        parts.append(_say(language, "lifts"))
    if notice.signers:
        parts.append(_say(language, "signers", names=notice.signers))
    if notice.reason:
        parts.append(_say(language, "reason", reason=notice.reason))
    return "; ".join(parts)


def signed_tonnes(mass_g: int) -> str:
    return f"{'-' if mass_g < 0 else ''}{tonnes(abs(mass_g))}".replace(",", "")  # a decimal sign in Russian


def place_name(language: str, place: str) -> str:
    return word(language, TOPICS["goods"].words, place)


def masses(language: str, masses_g: Mapping[str, int]) -> str:
    return ", ".join(
        _say(language, "tonnes", place=place_name(language, place), tonnes=signed_tonnes(mass_g))
        for place, mass_g in masses_g.items()
    )


def _movement_lines(review: Review) -> Iterator[str]:
    yield f"    {_say('en', 'movements', count=review.count)}"
    for each in review.worst[:MAX_SHOWN_IN_TEXT]:
        yield f"      {each.mrn}, {each.vehicle}: {masses('en', each.masses_g) or 'no goods'}"
        yield from (f"        - {remark_text(remark)}".replace("\u00a0", " ") for remark in each.remarks)
    if review.count > MAX_SHOWN_IN_TEXT:
        yield f"      {_say('en', 'more_movements', count=review.count - MAX_SHOWN_IN_TEXT)}"


def text_lines(attention: Attention, audited_before: int, review: Review | None = None) -> Iterator[str]:
    if review and review.balance_g:
        yield f"  balance of goods: {masses('en', review.balance_g)}"
    if not attention.has_trouble and not (review and review.count):
        yield "  needs attention: no breach, ruling, withdrawal or replaced key, and no adverse fact or correction"
    else:
        yield "  needs attention:"
    if review and review.count:
        yield from map(escape_controls, _movement_lines(review))
    if audited_before and (any(attention.counts.values()) or (review and review.count)):
        yield f"    {_say('en', 'since', entry=audited_before)}"
    for category in filter(attention.counts.get, Category):
        yield f"    {heading('en', attention, category)}"
        for notice, lifted_by_entry in islice(attention.listed(category), MAX_SHOWN_IN_TEXT):
            place = f"entry {notice.entry}, {time_text(notice.time_ms // 1000, SHORT)}, {notice.subject}"
            yield escape_controls(f"      {place}: {describe('en', notice, lifted_by_entry)}")
        if attention.counts[category] > MAX_SHOWN_IN_TEXT:
            yield f"      {_say('en', 'more', count=attention.counts[category] - MAX_SHOWN_IN_TEXT)}"
