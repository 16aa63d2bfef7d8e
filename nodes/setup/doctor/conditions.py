"""Shows a running node's own conditions as findings. The doctor forms no second opinion of them."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from comity._api.protocol.conditions import ERROR, Condition, Observation
from comity._nodes.setup.doctor.findings import Finding, failed, ok, warning

CONDITION, READINESS = "condition", "readiness"
_JUDGED_BY_THE_NODE = ("dial out", "dial in", "clock")


def finding_of(condition: Condition) -> Finding:
    verdict = failed if condition.severity == ERROR else warning
    return verdict(CONDITION, condition.title, condition.cause, condition.remedy)


def not_running(name: str) -> Finding:
    return finding_of(Condition.of(Observation("not_running", name, "it has run before, and does not answer now")))


def reported(is_ready: bool, state: str, documents: Iterable[Mapping[str, str]]) -> Iterator[Finding]:
    findings = [finding_of(Condition.from_json(each)) for each in documents]
    if not any(each.verdict == "failed" for each in findings):
        advice = "Wait, and run this again. If it is a fault, the node then reports a condition."
        yield ok(READINESS, "", state) if is_ready else failed(READINESS, "", state, advice)
    yield from findings


def beside_conditions(finding: Finding) -> Finding:
    """Let a failed probe only warn: a running node knows whether the network can do without that peer."""
    is_judged = finding.check in _JUDGED_BY_THE_NODE and finding.verdict == "failed"
    return replace(finding, verdict="warning") if is_judged else finding
