"""What every check of a file takes and gives, whatever the file is (`contracts.documents.file_verifier`)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from comity.ledger.tlog.checkpoint import Checkpoint
from comity.ledger.tlog.policy import Pin
from comity.ledger.tlog.proof_check import Check, Verdict


@dataclass(frozen=True, slots=True)
class Context:
    """What the files are held against: the policy, and what the caller sees or wants to know."""

    policy: bytes
    # When it is, Unix seconds: for what is valid for a time.
    at_s: int
    # What a proof that does not carry its statement is about.
    statement: bytes | None = None
    # What a gate sees for itself, to be compared with what a pass says; None where it was not looked at.
    vehicle: str | None = None
    containers: tuple[str, ...] | None = None
    seals: tuple[str, ...] | None = None
    # With a trust file. `present`: the file was fetched just now, so retired keys count only for their last checkpoint.
    present: bool = False
    # Whether a tree is a prefix of a pinned one, by the log's tiles; None where they are not at hand.
    is_prefix: Callable[[Checkpoint, Pin], bool] | None = None


@dataclass(slots=True)
class Verification:
    """The checks of one file. `facts` are what it says, as plain data: believe them only if it `holds`."""

    kind: str
    checks: list[Check] = field(default_factory=list)
    not_checked: tuple[str, ...] = ()
    facts: dict[str, Any] = field(default_factory=dict)
    # In one sentence, for people; empty where the checks say it all.
    summary: str = ""
    # The tree that its signers vouched for, and where their period ended if they are retired.
    tree: Checkpoint | None = None
    pin: Pin | None = None

    @property
    def holds(self) -> bool:
        return bool(self.checks) and all(check.verdict is Verdict.HOLDS for check in self.checks)


class Checks:
    """Checks in the making: numbered as they come, and each after a failed one that it needs is `not reached`."""

    def __init__(self) -> None:
        self.made: list[Check] = []

    def holds(self, name: str, detail: str) -> None:
        self._add(name, Verdict.HOLDS, detail)

    def fails(self, name: str, detail: object) -> None:
        self._add(name, Verdict.FAILS, str(detail))

    def not_reached(self, name: str, needs: str) -> None:
        self._add(name, Verdict.NOT_REACHED, f"needs {needs}")

    def _add(self, name: str, verdict: Verdict, detail: str) -> None:
        self.made.append(Check(len(self.made) + 1, name, verdict, detail))
