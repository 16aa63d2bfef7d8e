"""Renders an audit report as one HTML page for reading and printing, without scripts or external requests.

Text from an archive can never become markup: the page is built as an element tree, and its content security policy
forbids scripts and requests. The same report always gives the same bytes. Programs should use `comity audit --json`,
which has the complete report.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta
from itertools import islice
from urllib.parse import quote
from xml.etree.ElementTree import Element, SubElement, tostring

from comity._api.documents.assessment_text import remark_text
from comity._api.messages import render
from comity._contracts.queries.audit_figures import AuditStatistics
from comity._contracts.queries.dwell import EPOCH, INTERVALS
from comity._ledger.audit.attention import Category
from comity._ledger.audit.report import AuditCheck, AuditReport
from comity._ledger.audit.review import Review
from comity._ledger.safe_text import escape_controls
from comity._ledger.time_format import SHORT, time_text
from comity._ledger.tlog.proof_check import Verdict
from comity._nodes.cli.archives import attention as _attention
from comity._nodes.cli.archives.coverage import Coverage
from comity._nodes.cli.archives.periods import scope_sentences

MAX_SHOWN_FAULTS = 1000
MAX_SHOWN_CHANGES = 500
MAX_BARS = 400
CHART_WIDTH, CHART_HEIGHT = 720, 200
LEFT, BOTTOM, TOP = 64, 26, 12
COLOURS = ("#1b4f72", "#b9770e", "#1e8449", "#76448a", "#a93226", "#5d6d7e")

_STYLE = """
:root { --ink: #1c2833; --soft: #5d6d7e; --line: #d5d8dc; --good: #1e8449; --bad: #a93226; }
* { box-sizing: border-box; }
body { font: 15px/1.5 "Source Sans 3", "Segoe UI", "Helvetica Neue", Arial, sans-serif; color: var(--ink);
  max-width: 52rem; margin: 2.5rem auto; padding: 0 1.5rem; }
h1 { font-size: 1.7rem; margin: 0 0 .3rem; } h2 { font-size: 1.15rem; margin: 2.2rem 0 .6rem;
  border-bottom: 1px solid var(--line); padding-bottom: .2rem; break-after: avoid; }
h3 { font-size: 1rem; margin: 1.2rem 0 0; break-after: avoid; }
h3 + table td:first-child { width: 4.5rem; } td.time { width: 7rem; } td.subject { width: 11rem; }
#movements td:first-child { width: 10rem; }
p.soft, td.soft, figcaption { color: var(--soft); } code, td.code { font: 12.5px/1.45 ui-monospace, Consolas, monospace;
  overflow-wrap: anywhere; }
.verdict p { overflow-wrap: anywhere; }
.verdict { border-left: 6px solid var(--good); padding: .7rem 1rem; background: #f4f9f6; margin: 1.2rem 0; }
.verdict.bad { border-color: var(--bad); background: #fdf4f3; } .verdict strong { font-size: 1.15rem; }
table { border-collapse: collapse; width: 100%; margin: .4rem 0; }
th, td { text-align: left; padding: .28rem .6rem .28rem 0; vertical-align: top; border-bottom: 1px solid var(--line); }
th { font-weight: 600; } td.good { color: var(--good); } td.bad, .verdict.bad strong { color: var(--bad); }
td.good, td.bad { white-space: nowrap; } th.number { text-align: right; }
td.number { text-align: right; font-variant-numeric: tabular-nums; white-space: nowrap; }
figure { margin: 1rem 0; break-inside: avoid; } svg { width: 100%; height: auto; display: block; }
svg text { font: 11px "Segoe UI", Arial, sans-serif; fill: #5d6d7e; } tr { break-inside: avoid; }
.key { display: inline-block; width: .8em; height: .8em; margin: 0 .35em 0 1em; vertical-align: -.05em; }
@media print { body { margin: 0; max-width: none; padding: 0; font-size: 10.5pt; }
  @page { size: A4; margin: 18mm 16mm; }
  .verdict { background: none; }
}
"""


@dataclass(frozen=True, slots=True)
class AuditPageHeader:
    """The page's header data that is not in the report: the archive, the policy and the program."""

    archive: str
    policy: str
    policy_sha256: str
    program: str
    language: str = "en"
    # The tables that were built from the archive: each file's path relative to the page, and its number of rows.
    tables: tuple[tuple[str, int], ...] = ()
    coverage: Coverage | None = None


class _Texts:
    """The report's texts in one language."""

    def __init__(self, language: str) -> None:
        self._language = language

    def __call__(self, name: str, /, **params: object) -> str:
        return render(self._language, f"audit_report.{name}", params)

    def check(self, check: AuditCheck) -> str:
        """Return what a check verifies, as a sentence."""
        text = self(f"check.{check.name.lower()}")
        return text[:1].upper() + text[1:] + ("。" if self._language == "zh" else ".")


def audit_page(report: AuditReport, figures: AuditStatistics, heading: AuditPageHeader) -> bytes:
    """Render the report and its charts as an HTML document."""
    say = _Texts(heading.language)
    page = Element("html", lang=heading.language)
    head = SubElement(page, "head")
    SubElement(head, "meta", charset="utf-8")
    policy = "default-src 'none'; style-src 'unsafe-inline'"
    SubElement(head, "meta", {"http-equiv": "Content-Security-Policy", "content": policy})
    SubElement(head, "meta", name="viewport", content="width=device-width, initial-scale=1")
    _text(head, "title", say("title", origin=report.origin or say("an_archive")))
    _text(head, "style", _STYLE)
    body = SubElement(page, "body")
    _verdict(body, say, report, heading)
    _balance(body, say, report.movements, heading.language)
    _needs_attention(body, say, report, heading.language)
    _checks(body, say, report, heading)
    _signers(body, say, report)
    _membership(body, say, report)
    _volumes(body, say, figures)
    if report.period is None:
        _dwell(body, say, figures)
    else:
        _text(body, "p", say("period.figures"), kind="soft")
    if report.before:
        _text(body, "p", say("only_read"), kind="soft")
    _tables(body, say, report, heading.tables)
    _faults(body, say, report)
    _not_checked(body, say, report)
    document: bytes = tostring(page, encoding="utf-8", method="html", short_empty_elements=False)
    return b"<!doctype html>\n" + document + b"\n"


def _text(parent: Element, tag: str, text: str, **attributes: str) -> Element:
    """Add a child element with escaped text. The attribute `kind` becomes its CSS class."""
    if "kind" in attributes:
        attributes["class"] = attributes.pop("kind")
    element = SubElement(parent, tag, attributes)
    element.text = text if tag == "style" else escape_controls(text)
    return element


def _table(parent: Element, titles: Sequence[str], rows: Sequence[Sequence[tuple[str, str]]]) -> None:
    """Add a table. Each cell is a pair of text and CSS class."""
    table = SubElement(parent, "table")
    if titles:
        line = SubElement(SubElement(table, "thead"), "tr")
        kinds = [kind for _, kind in rows[0]] if rows else [""] * len(titles)
        for title, kind in zip(titles, kinds, strict=True):
            _text(line, "th", title, scope="col", **({"kind": kind} if kind == "number" else {}))
    inside = SubElement(table, "tbody")
    for row in rows:
        line = SubElement(inside, "tr")
        for text, kind in row:
            _text(line, "td", text, **({"kind": kind} if kind else {}))


def _time(at_s: int) -> str:
    return time_text(at_s, SHORT)


def _date(day: int) -> str:
    try:
        return (EPOCH + timedelta(days=day)).isoformat()
    except OverflowError:
        return f"day {day}"


def _number(value: int) -> str:
    return f"{value:,}".replace(",", "\u202f")


def _count_of_faults(report: AuditReport) -> int:
    return len(report.faults) + sum(report.uncounted.values())


def _verdict(body: Element, say: _Texts, report: AuditReport, heading: AuditPageHeader) -> None:
    _text(body, "h1", say("heading"))
    _text(body, "p", f"{report.origin or say('origin_unknown')} · {heading.archive}", kind="soft")
    coverage = heading.coverage
    is_whole = report.holds and (coverage is None or coverage.is_complete)
    box = SubElement(body, "div", {"class": "verdict" if is_whole else "verdict bad"})
    if coverage is not None:
        _text(SubElement(box, "p"), "span" if is_whole else "strong", coverage.sentence(heading.language))
    valid = say("period.valid") if report.period else say("valid")
    if not is_whole:
        valid = say("period.part_valid")
    _text(box, "strong", valid if report.holds else say("invalid"))
    faults = _count_of_faults(report)
    found = say("faults_found", count=_number(faults)) if faults else say("no_fault")
    size = say(
        "size",
        size=_number(report.size),
        statements=_number(report.statements),
        blocks=_number(report.blocks),
    )
    compared = say("executed", height=_number(report.height_compared))
    _text(box, "p", found if report.period else f"{found} {size} {compared}")
    for sentence in scope_sentences(report, heading.language):
        _text(box, "p", sentence)
    if report.not_comparable_from is not None:
        entry, reason = _number(report.not_comparable_from), report.not_comparable_because
        _text(
            box,
            "p",
            say("not_compared", entry=entry, reason=reason),
        )


def _balance(body: Element, say: _Texts, review: Review | None, language: str) -> None:
    if review is None or not review.balance_g:
        return
    section = SubElement(body, "section", id="balance")
    _text(section, "h2", say("balance"))
    rows = [
        [(_attention.place_name(language, place), ""), (_attention.signed_tonnes(mass_g), "number")]
        for place, mass_g in review.balance_g.items()
    ]
    _table(section, (say("attention.goods"), say("balance.change")), rows)


def _movements(section: Element, say: _Texts, review: Review, language: str) -> None:
    _text(section, "h3", say("attention.movements", count=_number(review.count)))
    rows = [
        [
            (f"{each.mrn} {each.vehicle}", "code"),
            (_attention.masses(language, each.masses_g), "subject"),
            ("; ".join(remark_text(remark, language) for remark in each.remarks).replace("\u00a0", " "), ""),
        ]
        for each in review.worst[: _attention.MAX_SHOWN_IN_HTML]
    ]
    _table(section, (say("attention.subject"), say("attention.goods"), say("attention.event")), rows)
    if more := review.count - len(rows):
        _text(section, "p", say("attention.more_movements", count=_number(more)), kind="soft")


def _needs_attention(body: Element, say: _Texts, report: AuditReport, language: str) -> None:
    attention = report.attention
    if attention is None:
        return
    _text(body, "h2", say("attention"))
    if report.movements is not None and report.movements.count:
        _movements(SubElement(body, "section", id="movements"), say, report.movements, language)
    elif not attention.has_trouble:
        _text(body, "p", say("attention.nothing"))
    if report.before and any(attention.counts.values()):
        _text(body, "p", say("attention.since", entry=_number(report.before)), kind="soft")
    for category in filter(attention.counts.get, Category):
        _text(body, "h3", _attention.heading(language, attention, category))
        rows = [
            [
                (_number(notice.entry), "number"),
                (_time(notice.time_ms // 1000), "time"),
                (notice.subject, "code subject"),
                (_attention.describe(language, notice, lifted_by_entry), ""),
            ]
            for notice, lifted_by_entry in islice(attention.listed(category), _attention.MAX_SHOWN_IN_HTML)
        ]
        _table(body, (say("entry"), say("attention.time"), say("attention.subject"), say("attention.event")), rows)
        if more := attention.counts[category] - len(rows):
            _text(body, "p", say("attention.more", count=_number(more)), kind="soft")


def _checks(body: Element, say: _Texts, report: AuditReport, heading: AuditPageHeader) -> None:
    _text(body, "h2", say("checked"))
    facts = [
        (say("root"), "" if report.root is None else report.root.hex()),
        (say("policy"), heading.policy),
        (say("policy_hash"), heading.policy_sha256),
        (say("program"), heading.program),
    ]
    if report.before:
        count = _number(report.before)
        before = say("before_entries_hashed", count=count) if report.joined else say("before_entries", count=count)
        facts.append((say("before"), before))
    _table(body, (), [[(name, ""), (text, "code")] for name, text in facts])
    rows = []
    for check in AuditCheck:
        faults, found = report.fault_count(check), report.verdict(check)
        verdict = (say("holds"), "good") if found is Verdict.HOLDS else (say("not_reached"), "soft")
        if faults:
            verdict = (say("fault_count", count=_number(faults)) if faults > 1 else say("one_fault"), "bad")
        rows.append([(str(int(check)), "number"), (say.check(check), ""), verdict])
    _table(body, (), rows)
    if report.remarks:
        _text(body, "p", say("remarks"))
        items = SubElement(body, "ul")
        for remark in report.remarks:
            _text(items, "li", f"{remark}.", lang="en")


def _signers(body: Element, say: _Texts, report: AuditReport) -> None:
    _text(body, "h2", say("signers"))
    rows = [
        [(name, ""), (_time(at_s) if at_s else say("no_time"), ""), (say("cosigned"), "good")]
        for name, at_s in report.signed.items()
    ]
    rows += [[(name, ""), ("", ""), (say("not_cosigned"), "soft")] for name in report.missing]
    _table(body, (say("validator"), say("validator_time"), ""), rows)
    if report.log_keys:
        _text(body, "p", say("log_keys"), kind="soft")
        _table(body, (), [[(str(each), "code")] for each in report.log_keys])
    if report.further_cosigners is not None:
        agreed = say("extra_cosigners", names=report.further_cosigners)
        _text(body, "p", agreed, kind="soft")


def _membership(body: Element, say: _Texts, report: AuditReport) -> None:
    _text(body, "h2", say("membership"))
    if not report.membership and report.verdict(AuditCheck.GENESIS) is not Verdict.HOLDS:
        _text(body, "p", say("membership_unknown", number=int(AuditCheck.GENESIS)))
        return
    if not report.membership:
        _text(body, "p", say("membership_unchanged"))
        return
    _text(
        body,
        "p",
        say("membership_changed"),
    )
    rows = [
        [(str(number), "number"), ("; ".join(steps), "code")]
        for number, steps in enumerate(report.membership[:MAX_SHOWN_CHANGES], 1)
    ]
    _table(body, (say("number"), say("change")), rows)
    if len(report.membership) > MAX_SHOWN_CHANGES:
        more = len(report.membership) - MAX_SHOWN_CHANGES
        _text(body, "p", say("more_changes", count=more), kind="soft")


def _tables(body: Element, say: _Texts, report: AuditReport, tables: Sequence[tuple[str, int]]) -> None:
    if not tables:
        return
    _text(body, "h2", say("tables"))
    size = _number(report.period.end if report.period else report.size)
    _text(body, "p", say("tables_built", size=size))
    _table(body, (say("file"), say("rows")), [[("", ""), (_number(rows), "number")] for _, rows in tables])
    for cell, (path, _) in zip(body[-1].findall("tbody/tr/td[1]"), tables, strict=True):
        _text(cell, "a", path.rpartition("/")[2], href=quote(path))


def _faults(body: Element, say: _Texts, report: AuditReport) -> None:
    _text(body, "h2", say("faults"))
    if not _count_of_faults(report):
        _text(body, "p", say("none"))
        return
    rows = []
    for fault in report.faults[:MAX_SHOWN_FAULTS]:
        entry = "" if fault.entry is None else _number(fault.entry)
        rows.append(
            [(str(int(fault.check)), "number"), (entry, "number"), (fault.file or "", "code"), (fault.message, "")]
        )
    _table(body, (say("check"), say("entry"), say("file"), say("what")), rows)
    more = _count_of_faults(report) - len(rows)
    if more:
        _text(body, "p", say("more_faults", count=_number(more)), kind="soft")


def _not_checked(body: Element, say: _Texts, report: AuditReport) -> None:
    _text(body, "h2", say("limits"))
    items = SubElement(body, "ul")
    lines = ["limit.newer_checkpoint", "limit.censorship"]
    if report.before:
        lines.append("limit.earlier_audit")
    for line in lines:
        _text(items, "li", say(line))


# --- charts ----------------------------------------------------------------------------------------------------------


def _volumes(body: Element, say: _Texts, figures: AuditStatistics) -> None:
    _text(body, "h2", say("volumes"))
    present = sorted(figures.days)
    days = _grouped(present)
    if not days:
        _text(body, "p", say("no_statements"), kind="soft")
        return
    totals: dict[str, int] = {}
    for counts in figures.days.values():
        for contract, count in counts.items():
            totals[contract] = totals.get(contract, 0) + count
    shown = sorted(totals, key=lambda name: (-totals[name], name))
    bars = []
    for group in days:
        inside = present[bisect_left(present, group.start) : bisect_left(present, group.stop)]
        bars.append((_span(group), [sum(figures.days[day].get(name, 0) for day in inside) for name in shown]))
    figure = SubElement(body, "figure")
    _bar_chart(figure, bars, [_colour(number) for number in range(len(shown))], say)
    caption = _text(figure, "figcaption", say("by_contract"))
    for number, name in enumerate(shown):
        key = SubElement(caption, "span", {"class": "key", "style": f"background:{_colour(number)}"})
        key.tail = escape_controls(f"{name} {_number(totals[name])}")
    if len(days[0]) > 1:
        _text(body, "p", say("bar_days", count=len(days[0])), kind="soft")


def _dwell(body: Element, say: _Texts, figures: AuditStatistics) -> None:
    _text(body, "h2", say("dwell"))
    if not any(figures.times[name] for name in INTERVALS):
        _text(body, "p", say("no_intervals"), kind="soft")
        return
    rows = []
    for name in INTERVALS:
        times = figures.all_times(name)
        if times.count:
            middle, late = (_duration(times.percentile_ms(share), say) for share in (50, 95))
            rows.append(
                [(say(f"interval.{name}"), ""), (_number(times.count), "number"), (middle, "number"), (late, "number")]
            )
    _table(body, (say("interval"), say("count"), say("median"), say("percentile")), rows)
    _text(
        body,
        "p",
        say("accuracy"),
        kind="soft",
    )
    for name in INTERVALS:
        days = figures.times[name]
        if len(days) > 1:
            shown = sorted(days)[-MAX_BARS:]
            points = [(_date(day), days[day].percentile_ms(50), days[day].percentile_ms(95)) for day in shown]
            figure = SubElement(body, "figure")
            _line_chart(figure, points, say)
            caption = _text(figure, "figcaption", say("per_day", name=say(f"interval.{name}")))
            for colour, text in ((COLOURS[0], say("median_legend")), (COLOURS[1], say("percentile"))):
                SubElement(caption, "span", {"class": "key", "style": f"background:{colour}"}).tail = text
    if figures.forgotten:
        _text(
            body,
            "p",
            say("omitted", count=_number(figures.forgotten)),
            kind="soft",
        )


def _grouped(days: Sequence[int]) -> list[range]:
    """Split the span from the first to the last day into at most `MAX_BARS` ranges. Only the last may be shorter."""
    if not days:
        return []
    end = days[-1] + 1
    width = -(-(end - days[0]) // MAX_BARS)
    return [range(start, min(start + width, end)) for start in range(days[0], end, width)]


def _span(days: Sequence[int]) -> str:
    return _date(days[0]) if len(days) == 1 else f"{_date(days[0])} to {_date(days[-1])}"


def _colour(number: int) -> str:
    return COLOURS[min(number, len(COLOURS) - 1)]


def _duration(took_ms: int, say: _Texts) -> str:
    seconds = took_ms // 1000
    if not took_ms:
        return "0"
    if seconds < 60:
        return say("seconds", seconds=f"{took_ms / 1000:.1f}" if took_ms < 10_000 else seconds)
    if seconds < 172_800:
        return f"{seconds // 3600}:{seconds // 60 % 60:02}:{seconds % 60:02}"
    return say("days_hours", days=seconds // 86_400, hours=seconds // 3600 % 24)


def _chart(figure: Element, what: str) -> Element:
    box = f"0 0 {CHART_WIDTH} {CHART_HEIGHT}"
    return SubElement(figure, "svg", {"viewBox": box, "role": "img", "aria-label": what})


def _scale(svg: Element, highest: int, labels: Sequence[str], value_text: Callable[[int], str]) -> None:
    """Draw the grid, the value labels on the left, and the first and last day below."""
    base = CHART_HEIGHT - BOTTOM
    for part in range(5):
        y = base - (base - TOP) * part // 4
        SubElement(svg, "line", x1=str(LEFT), x2=str(CHART_WIDTH), y1=str(y), y2=str(y), stroke="#e5e8eb")
        text = value_text(highest * part // 4)
        _text(svg, "text", text, **{"x": str(LEFT - 8), "y": str(y + 4), "text-anchor": "end"})
    for x, anchor, label in ((LEFT, "start", labels[0]), (CHART_WIDTH, "end", labels[-1])):
        if anchor == "start" or len(labels) > 1:
            _text(svg, "text", label, **{"x": str(x), "y": str(CHART_HEIGHT - 8), "text-anchor": anchor})


def _axis_maximum(highest: int) -> int:
    """Round a chart's maximum up to a round number that is divisible by four."""
    step = 4
    while step < highest:
        for factor in (1, 2, 3, 5):
            if step * factor >= highest:
                return step * factor
        step *= 10
    return step


def _bar_chart(figure: Element, bars: Sequence[tuple[str, Sequence[int]]], colours: Sequence[str], say: _Texts) -> None:
    svg = _chart(figure, say("volumes"))
    highest = _axis_maximum(max(sum(values) for _, values in bars))
    _scale(svg, highest, [label for label, _ in bars], _number)
    base, room = CHART_HEIGHT - BOTTOM, CHART_WIDTH - LEFT
    for number, (label, values) in enumerate(bars):
        left = LEFT + room * number / len(bars)
        width = max(0.6, room / len(bars) - (1 if len(bars) < 200 else 0))
        group = SubElement(svg, "g")
        _text(group, "title", f"{label}: {_number(sum(values))} {say('statements')}")
        y = float(base)
        for value, colour in zip(values, colours, strict=True):
            height = (base - TOP) * value / highest
            y -= height
            if value:
                size = {
                    "x": f"{left:.1f}",
                    "y": f"{y:.1f}",
                    "width": f"{min(width, 60):.1f}",
                    "height": f"{height:.1f}",
                }
                SubElement(group, "rect", {**size, "fill": colour})


def _line_chart(figure: Element, points: Sequence[tuple[str, int, int]], say: _Texts) -> None:
    svg = _chart(figure, say("dwell"))
    highest = max(1000, *(late for _, _, late in points))
    _scale(svg, highest, [label for label, _, _ in points], lambda took_ms: _duration(took_ms, say))
    base, room = CHART_HEIGHT - BOTTOM, CHART_WIDTH - LEFT
    for which, colour in ((1, COLOURS[0]), (2, COLOURS[1])):
        places = []
        for number, point in enumerate(points):
            x = LEFT + room * number / (len(points) - 1)
            y = base - (base - TOP) * int(point[which]) / highest
            places.append(f"{x:.1f},{y:.1f}")
        SubElement(
            svg, "polyline", {"points": " ".join(places), "fill": "none", "stroke": colour, "stroke-width": "1.6"}
        )
