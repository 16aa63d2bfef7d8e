"""The result of one check."""

from dataclasses import dataclass
from typing import Literal

Verdict = Literal["ok", "warning", "failed"]


@dataclass(frozen=True, slots=True)
class Finding:
    """What a check found about a subject, such as a peer or a port. Anything but `ok` comes with advice."""

    check: str
    subject: str
    verdict: Verdict
    detail: str
    advice: str = ""


def ok(check: str, subject: str, detail: str) -> Finding:
    return Finding(check, subject, "ok", detail)


def warning(check: str, subject: str, detail: str, advice: str) -> Finding:
    return Finding(check, subject, "warning", detail, advice)


def failed(check: str, subject: str, detail: str, advice: str) -> Finding:
    return Finding(check, subject, "failed", detail, advice)
