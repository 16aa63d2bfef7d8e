"""Words what needs attention, for the text report and the HTML page of an audit."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice

from comity.api._messages import catalogue, render
from comity.contracts.escort._summary.table import TOPICS
from comity.ledger.audit._attention import Attention, Category, Notice
from comity.ledger.safe_text import escape_controls
from comity.ledger.time_format import SHORT, time_text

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
    else:
        parts = [_say(language, f"what.{notice.what}")]
    if notice.about:
        parts[0] += f" ({notice.about})"
    if lifted_by_entry is not None:
        parts.append(_say(language, "lifted", entry=lifted_by_entry))
    if notice.goods_g is not None:
        kilograms, grams = divmod(abs(notice.goods_g), 1000)
        kg = f"{kilograms}.{grams:03}" if grams else kilograms
        if notice.category is Category.CORRECTIONS:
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


def text_lines(attention: Attention, audited_before: int) -> Iterator[str]:
    if not any(attention.counts.values()):
        yield "  needs attention: no breach, ruling, withdrawal or replaced key"
        return
    yield "  needs attention:"
    if audited_before:
        yield f"    {_say('en', 'since', entry=audited_before)}"
    for category in filter(attention.counts.get, Category):
        yield f"    {heading('en', attention, category)}"
        for notice, lifted_by_entry in islice(attention.listed(category), MAX_SHOWN_IN_TEXT):
            place = f"entry {notice.entry}, {time_text(notice.time_ms // 1000, SHORT)}, {notice.subject}"
            yield escape_controls(f"      {place}: {describe('en', notice, lifted_by_entry)}")
        if attention.counts[category] > MAX_SHOWN_IN_TEXT:
            yield f"      {_say('en', 'more', count=attention.counts[category] - MAX_SHOWN_IN_TEXT)}"
