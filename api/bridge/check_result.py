"""The result of a check. It stands apart, because `comity connect check` must not need the bridges' libraries."""

from dataclasses import dataclass

from comity._ledger.tlog.proof_check import Verdict


@dataclass(frozen=True, slots=True)
class BridgeCheckResult:
    """The result of one check. `trouble` is empty if it passed; `unavailable` means that a service was unreachable."""

    what: str
    trouble: str = ""
    unavailable: bool = False
    # False if the check could not run; `trouble` then names what it needs.
    reached: bool = True
    # What a device has read, or how much of it was tried.
    heard: str = ""

    @property
    def verdict(self) -> Verdict:
        if not self.reached:
            return Verdict.NOT_REACHED
        return Verdict.FAILS if self.trouble else Verdict.HOLDS
