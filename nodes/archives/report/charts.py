"""Draws the report's charts as inline SVG."""

from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from xml.etree.ElementTree import Element, SubElement

from comity._contracts.queries.audit_figures import DurationHistogram
from comity._contracts.queries.dwell import MINUTE_MS
from comity._ledger.safe_text import escape_controls
from comity._nodes.archives.report.markup import Texts, add_text, date_label

MAX_BARS = 400
CHART_WIDTH, CHART_HEIGHT = 720, 200
LEFT, BOTTOM, TOP = 64, 26, 12
COLOURS = ("#1b4f72", "#b9770e", "#1e8449", "#76448a", "#a93226", "#5d6d7e")


def add_daily_bars(
    parent: Element, texts: Texts, days: Mapping[int, Mapping[str, int]], caption: str, value_text: Callable[[int], str]
) -> None:
    """Draw the amounts of at least one day, stacked by name."""
    present = sorted(days)
    groups = _grouped(present)
    totals = Counter[str]()
    for amounts in days.values():
        totals.update(amounts)
    names = sorted(totals, key=lambda name: (-totals[name], name))
    bars = []
    for group in groups:
        inside = present[bisect_left(present, group.start) : bisect_left(present, group.stop)]
        bars.append((_span(group), [sum(days[day].get(name, 0) for day in inside) for name in names]))
    figure = SubElement(parent, "figure")
    _bar_chart(_chart(figure, caption), bars, value_text)
    _legend(figure, caption, [f"{name} {value_text(totals[name])}" for name in names])
    if len(groups[0]) > 1:
        add_text(parent, "p", texts("bar_days", count=len(groups[0])), kind="soft")


def add_daily_waits(parent: Element, texts: Texts, days: Mapping[int, DurationHistogram]) -> None:
    if len(days) < 2:
        return
    shown = sorted(days)[-MAX_BARS:]
    points = [(date_label(day), days[day].percentile_ms(50), days[day].percentile_ms(95)) for day in shown]
    figure = SubElement(parent, "figure")
    _line_chart(figure, points, texts)
    _legend(figure, texts("per_day", name=texts("at_border")), [texts("median_legend"), texts("percentile")])


def _legend(figure: Element, caption: str, labels: Sequence[str]) -> None:
    line = add_text(figure, "figcaption", caption)
    for number, label in enumerate(labels):
        key = SubElement(line, "span", {"class": "key", "style": f"background:{_colour(number)}"})
        key.tail = escape_controls(label)


def _grouped(days: Sequence[int]) -> list[range]:
    """Split the span from the first to the last day into at most `MAX_BARS` ranges. Only the last may be shorter."""
    if not days:
        return []
    end = days[-1] + 1
    width = -(-(end - days[0]) // MAX_BARS)
    return [range(start, min(start + width, end)) for start in range(days[0], end, width)]


def _span(days: Sequence[int]) -> str:
    return date_label(days[0]) if len(days) == 1 else f"{date_label(days[0])} – {date_label(days[-1])}"


def _colour(number: int) -> str:
    return COLOURS[min(number, len(COLOURS) - 1)]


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
        add_text(svg, "text", text, **{"x": str(LEFT - 8), "y": str(y + 4), "text-anchor": "end"})
    for x, anchor, label in ((LEFT, "start", labels[0]), (CHART_WIDTH, "end", labels[-1])):
        if anchor == "start" or len(labels) > 1:
            add_text(svg, "text", label, **{"x": str(x), "y": str(CHART_HEIGHT - 8), "text-anchor": anchor})


def _axis_maximum(highest: int) -> int:
    """Round a chart's maximum up to a round number that is divisible by four."""
    step = 4
    while step < highest:
        for factor in (1, 2, 3, 5):
            if step * factor >= highest:
                return step * factor
        step *= 10
    return step


def _bar_chart(svg: Element, bars: Sequence[tuple[str, Sequence[int]]], value_text: Callable[[int], str]) -> None:
    highest = _axis_maximum(max(sum(values) for _, values in bars))
    _scale(svg, highest, [label for label, _ in bars], value_text)
    base, room = CHART_HEIGHT - BOTTOM, CHART_WIDTH - LEFT
    for number, (label, values) in enumerate(bars):
        left = LEFT + room * number / len(bars)
        width = max(0.6, 0.8 * room / len(bars))
        group = SubElement(svg, "g")
        add_text(group, "title", f"{label}: {value_text(sum(values))}")
        y = float(base)
        for series, value in enumerate(values):
            height = (base - TOP) * value / highest
            y -= height
            if value:
                size = {
                    "x": f"{left:.1f}",
                    "y": f"{y:.1f}",
                    "width": f"{min(width, 60):.1f}",
                    "height": f"{height:.1f}",
                }
                SubElement(group, "rect", {**size, "fill": _colour(series)})


def _line_chart(figure: Element, points: Sequence[tuple[str, int, int]], texts: Texts) -> None:
    svg = _chart(figure, texts("dwell"))
    highest = _axis_maximum(max(late for _, _, late in points) // MINUTE_MS + 1) * MINUTE_MS
    _scale(svg, highest, [label for label, _, _ in points], texts.duration)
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
