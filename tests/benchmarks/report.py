"""Reports each figure with its target, and as a ratio to the raw cost of the signature checks it needs.

The ratios (`bare` is PyNaCl alone, measured in the same run, on all cores unless stated otherwise):

- `final_per_s`: every validator checks every statement, so the upper bound is checks per second divided by the
  number of validators. The ratio is the fraction of that bound reached; 1 means that signature checks are the only
  cost.
- `submit_to_final_ms`: p50 divided by the time to check one statement on all validators, at the bare rate.
- `validator_rss_mb`: divided by the memory of an interpreter that has imported PyNaCl and checked one signature.
- `execute_us`: p50 divided by one bare check, both in CPU time and measured in the same minute.
- `audit_entries_per_s`: one check per entry; divided by the bare rate.
- `proof_http_ms`: one check, for the caller's token; p50 divided by the time of one bare check on one thread.
- `signature_checks_per_s`: including our parsing and key handling, divided by the bare rate.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

# Target, and whether more is better. The names have the units; a ratio is to the latency before catching up began.
TARGETS: Mapping[str, tuple[float, bool]] = {
    "final_per_s": (1000.0, True),
    "submit_to_final_ms.p50": (60.0, False),
    "submit_to_final_ms.p99": (300.0, False),
    "validator_rss_mb": (200.0, False),
    "execute_us.p50": (60.0, False),
    "audit_entries_per_s": (10_000.0, True),
    "proof_http_ms.p99": (20.0, False),
    "catching_up.snapshot.entries_per_s.by_clock": (10_000.0, True),
    "catching_up.snapshot.records_per_s.by_clock": (100_000.0, True),
    "catching_up.blocks.statements_per_s": (10_000.0, True),
    "catching_up.network.ratio_p50": (2.0, False),
    "catching_up.network.ratio_p99": (2.0, False),
    "catching_up.start_of_a_million.seconds_to_started": (10.0, False),
}


def value_of(figures: Mapping[str, Any], name: str) -> float | None:
    """`a.b` is member b of figure a; None where it was not measured."""
    value: Any = figures
    for part in re.split(r"\.(?!\d)", name):
        if not isinstance(value, Mapping) or part not in value:
            return None
        value = value[part]
    return None if value is None else float(value)


def checks_a_statement(figures: Mapping[str, Any]) -> float | None:
    """Processor time of all processes for a final statement at saturation, in bare checks of the same run."""
    if "saturated" not in figures:
        return None
    processor_us = sum(figures["saturated"]["cpu_us_per_statement"].values())
    return round(float(processor_us / figures["bare_signature_checks"]["one_check_us"]), 1)


def targets_met(figures: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    """Each target with what was measured; `met` is None where nothing was."""
    verdicts: dict[str, dict[str, Any]] = {}
    for name, (target, more_is_better) in TARGETS.items():
        value = value_of(figures, name)
        met = None if value is None else (value >= target if more_is_better else value <= target)
        verdicts[name] = {"target": target, "at_least": more_is_better, "measured": value, "met": met}
    return verdicts


def ratios(figures: Mapping[str, Any], bare: Mapping[str, Any], validators: int) -> dict[str, float]:
    """The module's docstring defines each."""
    checks_per_s = float(bare["all_cores_per_s"])
    one_check_ms = float(bare["one_check_us"]) / 1000
    references = {
        "final_per_s": ("final_per_s", checks_per_s / validators),
        "submit_to_final_ms": ("submit_to_final_ms.p50", validators / checks_per_s * 1000),
        "validator_rss_mb": ("validator_rss_mb", float(bare["bare_process_rss_mb"])),
        "audit_entries_per_s": ("audit_entries_per_s", checks_per_s),
        "proof_http_ms": ("proof_http_ms.p50", one_check_ms),
        # Of a processor, both: the bare check is the one that was made between the blocks.
        "execute_us": ("execute_us.p50", value_of(figures, "execute_us.bare_check") or one_check_ms * 1000),
        "signature_checks_per_s": ("signature_checks_per_s", checks_per_s),
    }
    found: dict[str, float] = {}
    for name, (figure, reference) in references.items():
        value = value_of(figures, figure)
        if value is not None:
            found[name] = round(value / reference, 3)
    return found


@dataclass(frozen=True, slots=True)
class _Row:
    name: str
    measured: str
    target: str
    verdict: str
    ratio: str
    baseline: str = ""


def table(report: Mapping[str, Any]) -> str:
    """For people, at the end of a run."""
    baseline = report.get("baseline", {})

    def before(name: str) -> str:
        value = value_of(baseline, name)
        return "" if not baseline else "-" if value is None else f"{value:,.1f}"

    rows = [_Row("figure", "measured", "target", "met", "to bare checks", baseline.get("commit", "")[:8])]
    for name, verdict in report["targets"].items():
        measured = verdict["measured"]
        ratio = report["ratios"].get(name.split(".")[0]) if not name.endswith("p99") or "proof" in name else None
        rows.append(
            _Row(
                name,
                "-" if measured is None else f"{measured:,.1f}",
                f"{'>=' if verdict['at_least'] else '<='} {verdict['target']:,.0f}",
                {None: "not measured", True: "yes", False: "NO"}[verdict["met"]],
                "-" if ratio is None else f"{ratio:.2f}",
                before(name),
            )
        )
    checks = report.get("signature_checks_per_s")
    if checks is not None:
        ratio = report["ratios"].get("signature_checks_per_s", 0.0)
        rows.append(_Row("signature_checks_per_s", f"{checks:,.0f}", "-", "-", f"{ratio:.2f}"))
    if "check_meanwhile_us" in report:
        name = "check_meanwhile_us"
        rows.append(_Row(name, f"{report[name]:,.1f}", "-", "-", "-", before(name)))
    widths = [max(len(getattr(row, field)) for row in rows) for field in _Row.__slots__]
    return "\n".join(
        "  ".join(
            getattr(row, field).ljust(width) if number == 0 else getattr(row, field).rjust(width)
            for number, (field, width) in enumerate(zip(_Row.__slots__, widths, strict=True))
        ).rstrip()
        for row in rows
    )
