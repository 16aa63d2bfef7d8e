"""Whether the slowest statements were on their way while a validator's LevelDB merged tables: from its own `LOG`."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from typing import Any

from tests.benchmarks.machine import percentiles

SLOWEST_SECONDS = 5
QUEUE_LASTS_S = 1.0
_line = re.compile(r"^(\d{4}/\d\d/\d\d-\d\d:\d\d:\d\d\.\d+) \S+ (Compacting|Compacted|Level-0 table)\b(.*)$", re.M)

# From and until, in Unix seconds.
Span = tuple[float, float]


def merges_in(log: str) -> Iterator[Span]:
    """When tables were merged, or a write buffer became one; the second may happen in the middle of the first."""
    began: dict[bool, float] = {}
    for stamp, event, rest in _line.findall(log):
        at_s = datetime.strptime(stamp, "%Y/%m/%d-%H:%M:%S.%f").timestamp()
        of_buffer = event == "Level-0 table"
        if event == "Compacting" or rest.endswith("started"):
            began[of_buffer] = at_s
        elif of_buffer in began:
            yield began.pop(of_buffer), at_s


def _figures(milliseconds: Sequence[float]) -> dict[str, float]:
    return {"statements": len(milliseconds), **(percentiles(milliseconds) if milliseconds else {})}


def beside_merges(
    answered_s: Sequence[float], milliseconds: Sequence[float], merges: Mapping[str, Sequence[Span]]
) -> dict[str, Any]:
    """Latencies of statements that met a merge and of those that met none; the slowest seconds, and who merged.

    `by_validators_merging` also counts merges that ended just before the statement came: their queue is still there.
    """
    by_count: dict[int, list[float]] = {}
    met: dict[str, list[float]] = {"beside_a_merge": [], "beside_none": []}
    slowest: dict[int, tuple[float, list[str]]] = {}
    for until_s, took_ms in zip(answered_s, milliseconds, strict=True):
        since_s = until_s - took_ms / 1000
        who = [name for name, spans in merges.items() if any(a < until_s and since_s < b for a, b in spans)]
        met["beside_a_merge" if who else "beside_none"].append(took_ms)
        lately = sum(any(a < until_s and since_s - QUEUE_LASTS_S < b for a, b in spans) for spans in merges.values())
        by_count.setdefault(lately, []).append(took_ms)
        second = int(until_s - answered_s[0])
        slowest[second] = max(slowest.get(second, (0.0, [])), (took_ms, who))
    worst = sorted(slowest.items(), key=lambda item: item[1], reverse=True)[:SLOWEST_SECONDS]
    return {
        **{name: _figures(each) for name, each in met.items()},
        "by_validators_merging": {str(count): _figures(by_count[count]) for count in sorted(by_count)},
        "slowest_seconds": [{"second": at, "ms": round(ms), "merging": who} for at, (ms, who) in worst],
    }
