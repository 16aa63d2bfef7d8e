"""The table of the intervals that dwell times measure."""

from comity._contracts.queries.dwell import INTERVALS


def intervals():
    yield from ("| interval | side | begins with | ends with |", "| --- | --- | --- | --- |")
    for name, interval in INTERVALS.items():
        yield f"| `{name}` | {', '.join(interval.sides)} | {interval.begins} | {interval.ends} |"
