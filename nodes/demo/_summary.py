"""The demo's default output, which fits one screen: a line for each stage, the result, and what to open next."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from comity.nodes.demo.steps import Step


class StageLines:
    """Groups steps into stages. A stage ends with the step that has a summary, or with one that fails."""

    def __init__(self) -> None:
        self._seconds = 0.0

    def line_after(self, step: Step) -> str:
        """Return the line to print now that `step` has changed, or an empty string while the stage continues."""
        if not step.ok:
            # A step without a detail is still running.
            return step.detail and f"FAIL {self._seconds + step.seconds:5.1f} s  {step.title}: {step.detail}"
        self._seconds += step.seconds
        if not step.summary:
            return ""
        seconds, self._seconds = self._seconds, 0.0
        return f"ok   {seconds:5.1f} s  {step.summary}"


def result_line(report: Mapping[str, Any]) -> str:
    """Say how the run ended."""
    passed = sum(step["ok"] for step in report["steps"])
    if report["ok"]:
        return f"All {passed} checks passed in {report['seconds']:.0f} s."
    return f"The demo did not complete: {passed} checks passed before it stopped, after {report['seconds']:.0f} s."


def next_steps(report: Mapping[str, Any], out: Path | None, *, verbose: bool) -> Iterator[str]:
    """List what to open or run after a successful run. `out` is the folder that was kept, as the user typed it."""
    yield "Next:"
    if out is None:
        yield _row("comity demo --out out", "keep the drafts, certificates and archive")
    else:
        yield from _kept_files(report, out)
    if not verbose:
        details = "the log of the shift" if report.get("shift") else "each truck's timeline"
        yield _row("comity demo --verbose", f"see every check, and {details}")
    yield _row("comity up", "work in an officer's console, with live traffic")


def _kept_files(report: Mapping[str, Any], out: Path) -> Iterator[str]:
    papers = report.get("papers", {})
    if papers.get("printed"):
        yield _row(str(out / papers["printed"]), "a crossing certificate")
    if report.get("shift"):
        yield _row(str(out / "shift.txt"), "the log of the shift")
    yield _row(str(out / "report.json"), "every check, for programs")
    if papers:
        policy = out / report["network"]["authorities"][0]["policy"]
        yield f"  comity verify {shlex.quote(str(out / 'papers'))}/*.crossing --policy {shlex.quote(str(policy))}"


def _row(what: str, purpose: str) -> str:
    return f"  {what:<38} {purpose}"
