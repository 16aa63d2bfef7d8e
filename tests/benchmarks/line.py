"""Measures a network whose authorities are joined by a slow, long line: `make bench BENCH="--line 200ms,2mbit"`.

This commit, an earlier release and CometBFT each get a fresh relay (`SlowLink`) with equally many validators on
each side. The earlier release gets the same policy, but no other production setting. All get the same two loads:

- **Latency**: small statements over HTTP, five a second from each side, from when each was due until it is final.
- **Overload**: declarations of 25 kB from both sides, at twice the rate of the line, beside one small statement a
  second from each side. `payload_share` is the size of the declarations that became final, as a part of what one
  direction of the line can carry. Their text is random, so compression saves only about a quarter.
"""

import asyncio
import contextlib
import re
import subprocess
import time
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from comity._ledger.merkle import leaf_hash
from tests.benchmarks import baseline, cometbft
from tests.benchmarks.machine import percentiles
from tests.benchmarks.report import aligned
from tests.support.harnesses.validator_processes import until
from tests.support.load.linked_network import LinkedNetwork, running
from tests.support.load.paced import Latencies
from tests.support.load.shape import Shape
from tests.support.nodes.slow_link import SlowLink
from tests.support.releases.networks import install_import_hook

RELEASE = "3ab2e4ef"
SMALL_PER_S = 5
SMALL_BYTES, LARGE_BYTES = 295, 25_800
OVERLOAD_FACTOR = 2
# Within the daily budget of two declarants. This overloads a line of up to about 5 Mbit/s.
MAX_DECLARATIONS = 1600
IDLE_S = 3.0
# The part of the overload in which queues fill; it is not counted.
WARM_UP_SHARE = 0.2
DRAIN_S = 15.0
# The round trip in ms and the rate in bit/s for which there are targets.
TARGET_LINE = (200, 2_000_000)
# Name: the target, and whether more is better.
TARGETS = {
    "leaders_side.p50": (1.3, False),
    "other_side.p50": (2.3, False),
    "payload_share": (0.6, True),
    "elections": (0, False),
    "lost": (0, False),
}
ROWS = {
    "leaders_side.p50": "to final from the leader's side, round trips: p50",
    "leaders_side.p99": "  p99",
    "other_side.p50": "from the other side: p50",
    "other_side.p99": "  p99",
    "idle_bytes_per_s": "idle, bytes a second in both directions",
    "bytes_per_statement": "bytes above idle for a small statement",
    "payload_share": "overload: share of the line that is final payload",
    "small_in_overload.p50": "  small statements meanwhile, round trips: p50",
    "small_final_share": "  share of them that became final",
    "elections": "elections",
    "lost": "acknowledged statements that were lost",
}


@dataclass(frozen=True, slots=True)
class LineSpec:
    round_trip_ms: int
    bits_per_s: int

    @classmethod
    def parse(cls, text: str) -> LineSpec:
        """Parse `200ms,2mbit`. Raises ValueError."""
        found = re.fullmatch(r"([1-9]\d*) ?ms, ?(\d+(?:\.\d+)?) ?([km])bit(?:/s)?", text.strip().lower())
        if found is None or not float(found[2]):
            raise ValueError(f"expected a round trip and a rate, such as 200ms,2mbit, got {text!r}")
        return cls(int(found[1]), int(float(found[2]) * {"k": 1e3, "m": 1e6}[found[3]]))

    @property
    def large_per_s(self) -> float:
        return OVERLOAD_FACTOR * self.bits_per_s / 8 / LARGE_BYTES

    def in_round_trips(self, milliseconds: Sequence[float]) -> dict[str, float] | None:
        return percentiles([each / self.round_trip_ms for each in milliseconds]) if milliseconds else None

    def share(self, size_bytes: int, seconds: float) -> float:
        return round(size_bytes * 8 / seconds / self.bits_per_s, 2)


async def _idle_bytes_per_s(line: SlowLink) -> float:
    before = sum(line.carried)
    await asyncio.sleep(IDLE_S)
    return (sum(line.carried) - before) / IDLE_S


async def _latency(spec: LineSpec, line: SlowLink, near: Any, far: Any) -> dict[str, Any]:
    """Measure the idle line, then run the two coroutines that send small statements from each side."""
    idle = await _idle_bytes_per_s(line)
    before, began_s = sum(line.carried), time.monotonic()
    results: Sequence[Latencies] = await asyncio.gather(near, far)
    above_idle = sum(line.carried) - before - idle * (time.monotonic() - began_s)
    return {
        "leaders_side": spec.in_round_trips(results[0].milliseconds),
        "other_side": spec.in_round_trips(results[1].milliseconds),
        "outcomes": dict(results[0].outcomes + results[1].outcomes),
        "idle_bytes_per_s": round(idle),
        "bytes_per_statement": round(above_idle / sum(each.outcomes.total() for each in results)),
    }


def _small_in_overload(spec: LineSpec, results: Sequence[Latencies]) -> dict[str, Any]:
    milliseconds = [each for result in results for each in result.milliseconds]
    return {
        "small_in_overload": spec.in_round_trips(milliseconds),
        "small_final_share": round(len(milliseconds) / sum(result.outcomes.total() for result in results), 2),
    }


async def _overload(ledger: LinkedNetwork, spec: LineSpec, seconds: int) -> dict[str, Any]:
    per_s = min(spec.large_per_s, MAX_DECLARATIONS / seconds) / 2
    large = {side: await ledger.declarations(side, int(per_s * seconds)) for side in ledger.gateways}
    sending = asyncio.gather(
        *(ledger.small(side, 1, seconds) for side in large), *(ledger.send(side, large[side], per_s) for side in large)
    )
    await asyncio.sleep(seconds * WARM_UP_SHARE)
    first, began_s = (await ledger.status()).final_size, time.monotonic()
    await asyncio.sleep(seconds * (1 - WARM_UP_SHARE))
    end, counted_s = (await ledger.status()).final_size, time.monotonic() - began_s
    results = await sending
    offered = {raw for raws in large.values() for raw in raws}
    payload = sum(len(raw) for raw in await ledger.entries(first, end) if raw in offered)
    return {
        "payload_share": spec.share(payload, counted_s),
        "large_outcomes": dict(sum((each.outcomes for each in results[2:]), Counter[str]())),
        **_small_in_overload(spec, results[:2]),
    }


async def _lost(ledger: LinkedNetwork) -> int:
    """Return how many acknowledged statements are not in the ledger, after the line has had time to drain."""

    async def missing() -> set[str]:
        entries = await ledger.entries(0, (await ledger.status()).final_size)
        return ledger.acknowledged - {leaf_hash(raw).hex() for raw in entries}

    async def complete() -> bool:
        return not await missing()

    with contextlib.suppress(TimeoutError):
        await until(complete, timeout_s=DRAIN_S)
    return len(await missing())


async def measure_release(
    program: Path | None, directory: Path, spec: LineSpec, shape: Shape, seconds: int
) -> dict[str, Any]:
    with SlowLink(spec.round_trip_ms, spec.bits_per_s) as line:
        async with running(program, directory, line.connect, shape=shape) as ledger:
            near = await ledger.leaders_side()
            far = next(side for side in ledger.gateways if side != near)
            term = (await ledger.status()).term
            small = [ledger.small(side, SMALL_PER_S, seconds) for side in (near, far)]
            report = await _latency(spec, line, *small) | await _overload(ledger, spec, seconds * 3 // 2)
            report["elections"] = (await ledger.status()).term - term
            line.bits_per_s = None  # what a stalled network has acknowledged is late, not lost
            return report | {"lost": await _lost(ledger), "acknowledged": len(ledger.acknowledged)}


async def measure_cometbft(directory: Path, spec: LineSpec, shape: Shape, seconds: int) -> dict[str, Any]:
    """Its proposer rotates, so the two sides are alike, and `elections` has no meaning."""
    with SlowLink(spec.round_trip_ms, spec.bits_per_s) as line:
        async with cometbft.Peers(directory, 2 * shape.validators, line) as peers:
            sides = (peers.addresses[0], peers.addresses[-1])
            report = await _latency(
                spec, line, *(cometbft.commit_paced(side, SMALL_BYTES, SMALL_PER_S, seconds) for side in sides)
            )
            seconds = seconds * 3 // 2
            sending = asyncio.gather(
                *(cometbft.commit_paced(side, SMALL_BYTES, 1, seconds) for side in sides),
                *(cometbft.commit_paced(side, LARGE_BYTES, spec.large_per_s / 2, seconds) for side in sides),
            )
            await asyncio.sleep(seconds * WARM_UP_SHARE)
            first, began_s = await peers.height(), time.monotonic()
            await asyncio.sleep(seconds * (1 - WARM_UP_SHARE))
            last, counted_s = await peers.height(), time.monotonic() - began_s
            results = await sending
            payload = sum(size for size in await peers.transaction_sizes(first + 1, last) if size == LARGE_BYTES)
            return report | {"payload_share": spec.share(payload, counted_s), **_small_in_overload(spec, results[:2])}


def measure(
    spec: LineSpec, shape: Shape, seconds: int, directory: Path, commit: str | None, progress: Callable[[str], None]
) -> dict[str, Any]:
    """Return the figures of this commit and, unless `commit` is None, those of that commit and of CometBFT."""
    progress("this commit over the line")
    systems = {"this commit": asyncio.run(measure_release(None, directory / "own", spec, shape, seconds))}
    if commit is not None:
        program = directory / "release"
        baseline.check_out(commit, program)
        install_import_hook(program)
        others = {
            commit[:8]: lambda: measure_release(program, directory / "baseline", spec, shape, seconds),
            "CometBFT": lambda: measure_cometbft(directory / "cometbft", spec, shape, seconds),
        }
        for name, run in others.items():
            progress(f"{name} over the line")
            try:
                systems[name] = asyncio.run(run())
            except (TimeoutError, cometbft.NotAvailable, subprocess.CalledProcessError) as error:
                systems[name] = {"failed": str(error) or "it did not start in time"}
    return {
        "network": str(shape),
        "round_trip_ms": spec.round_trip_ms,
        "bits_per_s": spec.bits_per_s,
        "systems": systems,
    }


def _value(figures: dict[str, Any], name: str) -> float | None:
    group, _, member = name.partition(".")
    value = figures.get(group)
    return value[member] if member and value is not None else value


def table(report: dict[str, Any]) -> str:
    systems = report["systems"]
    targets = TARGETS if (report["round_trip_ms"], report["bits_per_s"]) == TARGET_LINE else {}
    line = f"{report['round_trip_ms']} ms, {report['bits_per_s'] / 1e6:g} Mbit/s"
    rows = [[line, *systems, *(("target", "met") if targets else ("", ""))]]
    for name, title in ROWS.items():
        values = [_value(figures, name) for figures in systems.values()]
        verdict = ["", ""]
        if name in targets and values[0] is not None:
            target, more_is_better = targets[name]
            met = values[0] >= target if more_is_better else values[0] <= target
            verdict = [f"{'>=' if more_is_better else '<='} {target}", "yes" if met else "NO"]
        if any(value is not None for value in values):
            rows.append([title, *("-" if value is None else f"{value:,g}" for value in values), *verdict])
    failures = [f"{name} was not measured: {each['failed']}" for name, each in systems.items() if "failed" in each]
    return "\n".join([*aligned(rows), *failures])
