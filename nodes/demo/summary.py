"""The demo's default output, which fits one screen: a line for each stage, the result, and what to open next."""

import shlex
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from comity._nodes.demo.steps import Step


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
    rows = list(_kept_files(report, out)) if out else [("keep drafts and certificates", "comity demo --out out")]
    if not verbose:
        rows.append(
            ("see the shift's log" if report.get("shift") else "see each truck's timeline", "comity demo --verbose")
        )
    rows.append(("try an officer's console", "comity up"))
    if out and (printed := report.get("papers", {}).get("printed")):
        rows.append(("open a carrier's certificate", str(out / printed)))
    if out and "page" in report:
        rows.append(("open the ministries' report", str(out / report["page"])))
    width = max(len(purpose) for purpose, _ in rows)
    yield "Next:"
    yield from (f"  {purpose:<{width}}  {what}" for purpose, what in rows)


def _kept_files(report: Mapping[str, Any], out: Path) -> Iterator[tuple[str, str]]:
    for each in report.get("national", ()):
        yield f"read the draft for {each['partner']}", str(out / each["draft"])
    if report.get("papers"):
        policy = shlex.quote(str((out / report["network"]["authorities"][0]["policy"]).with_suffix(".trust")))
        yield (
            "verify the certificates",
            f"comity verify {shlex.quote(str(out / 'papers'))}/*.crossing --policy {policy}",
        )
    if report.get("journeys"):
        folder = shlex.quote(str(out))
        policies = f"--policy {folder}/policy/cn-kz.trust --policy {folder}/policy/kz-az.trust"
        yield "verify the journeys", f"comity verify {folder}/papers/*.journey {policies}"
    if report.get("shift"):
        yield "read the shift's log", str(out / "shift.txt")
    yield "read every check", str(out / "report.json")
