"""Checks whether this program supports the contract versions that are in force or proposed.

If a version in force is not supported, `ReleaseNeeded` is raised and the validator halts before the block: nothing is
executed, written or signed. `upcoming_unsupported_versions` reports such a version in advance, so that the operator can
upgrade in time.
"""

from dataclasses import dataclass

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.governance.changes import fields_of
from comity._contracts.governance.record import CONTRACT_LIST, OPEN_LIST, SCHEDULE, load_proposal
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._ledger.errors import Misuse, UnsupportedRules
from comity._ledger.tlog.entry import Genesis


class ReleaseNeeded(UnsupportedRules):
    """The ledger uses a contract version that this program does not support. Install the release that is named."""


@dataclass(frozen=True, slots=True)
class UnsupportedVersion:
    """A proposed contract version that this program does not support. `height` is 0 until all have approved it."""

    contract: str
    version: int
    release: str
    proposal: str
    height: int

    def __str__(self) -> str:
        what = f"contract {self.contract} version {self.version}"
        if not self.height:
            return f"{what} is proposed ({self.proposal}): this program does not have it, release {self.release} does"
        return (
            f"{what} takes effect at height {self.height} ({self.proposal}): this program does not have it; install "
            f"release {self.release} before"
        )


def check_genesis(genesis: Genesis) -> None:
    """Raise Misuse, caused by ReleaseNeeded, unless this program supports every contract version of a genesis."""
    if unknown := sorted(genesis.contracts.items() - CONTRACTS.keys()):
        names = ", ".join(f"{name} version {version}" for name, version in unknown)
        raise Misuse(f"genesis names an unknown contract: got {names}") from ReleaseNeeded(f"contract {names}")


def check_release(working: WorkingSet) -> None:
    """Raise ReleaseNeeded unless this program supports every contract version that governance brought into force."""
    row = working.row(CONTRACT_LIST)
    if row is None:
        return
    for index in range(0, len(row), 3):
        name, version, release = str(row[index]), int(row[index + 1]), row[index + 2]
        if (name, version) not in CONTRACTS:
            known = sorted(other for contract, other in CONTRACTS if contract == name)
            has = f"versions {', '.join(map(str, known))}" if known else "no version"
            other_build = "" if known else ". If it is the authorities' own contract, get their build"
            raise ReleaseNeeded(
                f"contract {name} version {version} is in force, and this program has {has} of it: "
                f"install release {release}, which has it, and start again{other_build}"
            )


def upcoming_unsupported_versions(state: StateView) -> list[UnsupportedVersion]:
    """Return the approved or proposed contract versions that this program does not support, earliest first."""
    working = WorkingSet(state)
    waiting = working.row(SCHEDULE) or ()
    names = [(int(waiting[index]), str(waiting[index + 1])) for index in range(0, len(waiting), 2)]
    names += [(0, str(name)) for name in working.row(OPEN_LIST) or ()]
    found = []
    for height, name in names:
        proposal = load_proposal(working, name)
        for change in () if proposal is None else proposal.changes:
            if change[0] != "contract":
                continue
            fields = fields_of(change)
            if (fields["name"], fields["to"]) not in CONTRACTS:
                found.append(UnsupportedVersion(fields["name"], fields["to"], fields["release"], name, height))
    return found
