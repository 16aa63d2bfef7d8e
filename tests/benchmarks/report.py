"""Reports each figure that was measured, also as a ratio to the raw cost of the signature checks it needs.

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

import re
from collections.abc import Mapping, Sequence
from typing import Any

# The rows of the table, each with its entry in `ratios`, if it has one. The names have the units.
FIGURES: Mapping[str, str] = {
    "final_per_s": "final_per_s",
    "submit_to_final_ms.p50": "submit_to_final_ms",
    "submit_to_final_ms.p99": "",
    "half_saturated_ms.p50": "",
    "half_saturated_ms.p99": "",
    "validator_rss_mb": "validator_rss_mb",
    "execute_us.p50": "execute_us",
    "audit_entries_per_s": "audit_entries_per_s",
    "proof_http_ms.p50": "proof_http_ms",
    "proof_http_ms.p99": "",
    "catching_up.snapshot.entries_per_s.by_clock": "",
    "catching_up.snapshot.records_per_s.by_clock": "",
    "catching_up.blocks.statements_per_s": "",
    # To the latency before catching up began.
    "catching_up.network.ratio_p50": "",
    "catching_up.network.ratio_p99": "",
    "catching_up.start_of_a_million.seconds_to_started": "",
    "signature_checks_per_s": "signature_checks_per_s",
    "check_meanwhile_us": "",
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


def aligned(rows: Sequence[Sequence[str]]) -> list[str]:
    """Return the lines of a table whose first column has names, and whose other columns have numbers."""
    widths = [max(len(cell) for cell in column) for column in zip(*rows, strict=True)]
    return [
        "  ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:], strict=False)]).rstrip()
        for row in rows
    ]


def table(report: Mapping[str, Any]) -> str:
    """Return a row for each figure that this run measured, with the baseline's figure if there is a baseline."""
    baseline = report.get("baseline", {})
    rows = [["figure", "measured", "to bare checks", baseline.get("commit", "")[:8]]]
    for name, ratio_name in FIGURES.items():
        measured, before, ratio = value_of(report, name), value_of(baseline, name), report["ratios"].get(ratio_name)
        if measured is not None:
            beside = "" if not baseline else "-" if before is None else f"{before:,.1f}"
            rows.append([name, f"{measured:,.1f}", "-" if ratio is None else f"{ratio:.2f}", beside])
    return "\n".join(aligned(rows))
