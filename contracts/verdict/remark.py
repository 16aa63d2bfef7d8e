"""One fact that a reader of a record must know. It imports no contract, so that a single proof is verified quickly."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from enum import StrEnum


class Severity(StrEnum):
    """How much a remark matters, worst first. The first three are adverse."""

    CRITICAL = "critical"  # goods are lost or are not those on record, or they crossed against the rules
    MAJOR = "major"  # a decision or a seal no longer stands, or the goods did not cross
    MINOR = "minor"  # the trip was disturbed
    PENDING = "pending"  # something has not ended, or is not decided yet
    NOT_SHOWN = "not_shown"  # the file does not prove a part of the record, which may be adverse
    NOTICE = "notice"  # lawful, but worth knowing

    @property
    def is_adverse(self) -> bool:
        return self in (Severity.CRITICAL, Severity.MAJOR, Severity.MINOR)


_RANKS = {severity: rank for rank, severity in enumerate(Severity)}


@dataclass(frozen=True, slots=True)
class Remark:
    """One fact on record that a reader must know, or one thing that the file does not show.

    Attributes:
        topic: What it is about, such as `finding`, `incident` or `recognition`.
        value: What the record says, such as `mass`, `seal_broken` or `withdrawn`.
        severity: How much it matters.
        subject: The declaration, document, seal or container, if it is about one.
        resolved: True if the record shows that it was a mistake, or that it is no longer so.
        expected: What was on record before a difference. An integer is a mass in grams.
        seen: What was found instead. An integer is a mass in grams.
        answer: An officer's answer to a finding: `open`, `confirmed`, `misread` or `vehicle`.
        leg: The number of its leg in a journey file, from 1.
    """

    topic: str
    value: str
    severity: Severity
    subject: str = ""
    resolved: bool = False
    expected: int | str | None = None
    seen: int | str | None = None
    answer: str = ""
    leg: int | None = None

    @property
    def stands(self) -> bool:
        """True if it is adverse and not resolved."""
        return self.severity.is_adverse and not self.resolved


def worst_first(remarks: Iterable[Remark]) -> tuple[Remark, ...]:
    """Sort remarks and drop repeated ones. Those of one severity keep their order."""
    return tuple(sorted(dict.fromkeys(remarks), key=lambda each: (each.resolved, _RANKS[each.severity])))


def verdict_of(remarks: Collection[Remark]) -> str:
    """Return the answer to "is it in order?": `no`, `not_yet`, `not_shown` or `yes`, whichever is the worst."""
    if any(remark.stands for remark in remarks):
        return "no"
    severities = {remark.severity for remark in remarks}
    if Severity.PENDING in severities:
        return "not_yet"
    return "not_shown" if Severity.NOT_SHOWN in severities else "yes"
