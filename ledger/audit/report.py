"""The checks of an audit, by number and name, and the faults that it found.

Promises: code, documents and reports use the same numbers. Every fault is reported with its entry or file. Above a
limit, faults of one check are only counted, so no archive can make the report fill the memory. A check
is "not reached" until it has run to its end: the absence of faults never makes it hold.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from enum import IntEnum

from comity.ledger.tlog.agreed_cosigners import Agreed
from comity.ledger.tlog.key_periods import Tenure
from comity.ledger.tlog.proof_check import Verdict

MAX_FAULTS_PER_CHECK = 1000


class Check(IntEnum):
    """The checks, in the order of what rests on what."""

    POLICY = 1
    ARCHIVE_POLICY = 2
    LOG_SIGNATURE = 3
    QUORUM = 4
    SIGNATURE_LINES = 5
    FILES = 6
    TILES = 7
    ROOT = 8
    GENESIS = 9
    ENTRIES = 10
    SIGNATURES = 11
    UNIQUE = 12
    BLOCKS = 13
    OUTCOMES = 14
    STATE_ROOTS = 15
    NOTHING_ELSE = 16

    @property
    def sentence(self) -> str:
        return _SENTENCES[self]


_SENTENCES = {
    Check.POLICY: "the auditor's policy can be read",
    Check.ARCHIVE_POLICY: "the archive's policy names the same keys and rules as the auditor's",
    Check.LOG_SIGNATURE: "an authority's log key signed the checkpoint, and was valid at that height",
    Check.QUORUM: "both authorities cosigned the checkpoint, as the policy demands",
    Check.SIGNATURE_LINES: (
        "every signature on the checkpoint is valid and by a known key; no validator signed before the time of the"
        " last block"
    ),
    Check.FILES: "no tile or bundle of the tree is missing, and each has the right size",
    Check.TILES: "every hash in a tile is the hash of the entries below it",
    Check.ROOT: "the hash of all entries is the root in the checkpoint",
    Check.GENESIS: (
        "entry 0 is the genesis record, and names this log and the keys of the policy; both registrars signed each"
        " change in `membership`, and each continues the previous one"
    ),
    Check.ENTRIES: "every entry is a statement or a block record in canonical form",
    Check.SIGNATURES: "every statement was signed by an enrolled key",
    Check.UNIQUE: "no statement is there twice, and no issuer used a `cti` twice",
    Check.BLOCKS: "each block record continues the previous one: height, entries, previous record, time, proposer",
    Check.OUTCOMES: (
        "every statement is accepted when the audit executes it again, with the keys and roles of that time"
    ),
    Check.STATE_ROOTS: "every block, executed again, gives the state root in its record",
    Check.NOTHING_ELSE: "the directory has no other files",
}


@dataclass(frozen=True, slots=True)
class Fault:
    """One thing that does not hold, and where."""

    check: Check
    message: str
    entry: int | None = None
    file: str | None = None
    # The entry that this one repeats.
    other: int | None = None

    def __str__(self) -> str:
        where = f" entry {self.entry}:" if self.entry is not None else ""
        where += f" {self.file}:" if self.file is not None else ""
        return f"check {int(self.check)}:{where} {self.message}"


@dataclass(frozen=True, slots=True)
class AuditReport:
    """Everything found. ``holds`` only if there is no fault and the whole log was executed again."""

    origin: str | None
    size: int
    root: bytes | None
    entries: int
    statements: int
    blocks: int
    faults: tuple[Fault, ...]
    # Faults beyond `MAX_FAULTS_PER_CHECK`, counted only.
    uncounted: Mapping[Check, int]
    # Cosigners of the policy that signed, with their own time in Unix seconds, and those that did not.
    signed: Mapping[str, int]
    missing: tuple[str, ...]
    # The last block whose state root was compared, and the entry from which on none could be, with the reason.
    height_compared: int
    not_comparable_from: int | None
    not_comparable_because: str | None
    # Which log key of each authority counted where, as the log itself decided; empty where it could not be executed.
    log_keys: tuple[Tenure, ...] = ()
    # So many entries an earlier audit has found without fault; they were not read again, and `entries` does not count
    # them. `statements` and `blocks` do.
    before: int = 0
    # The steps of each change of the membership that the archive brings.
    membership: tuple[tuple[str, ...], ...] = ()
    # The numbers of those that no proposal on the log decided: they hold by their signatures alone.
    membership_undecided: tuple[int, ...] = ()
    # What is no fault, and for a person to judge: times of cosignatures that are hardly true.
    remarks: tuple[str, ...] = ()
    # The further cosigners that both authorities have agreed on, as the log says at its end.
    further_cosigners: Agreed | None = None
    # The checks that ran over everything that they cover. None if the report's maker does not say.
    completed: frozenset[Check] | None = None

    @property
    def holds(self) -> bool:
        all_ran = self.completed is None or len(self.completed) == len(Check)
        return all_ran and not self.faults and self.not_comparable_from is None

    def fault_count(self, check: Check) -> int:
        return sum(fault.check is check for fault in self.faults) + self.uncounted.get(check, 0)

    def verdict(self, check: Check) -> Verdict:
        """Return the result of one check. Every form of the report takes it from here."""
        if self.fault_count(check):
            return Verdict.FAILS
        has_run = self.holds if self.completed is None else check in self.completed
        return Verdict.HOLDS if has_run else Verdict.NOT_REACHED

    def as_dict(self) -> dict[str, object]:
        """The report for JSON."""
        return {
            "holds": self.holds,
            "origin": self.origin,
            "size": self.size,
            "root": None if self.root is None else self.root.hex(),
            "audited_before": self.before,
            "entries": self.entries,
            "statements": self.statements,
            "blocks": self.blocks,
            "signed": dict(self.signed),
            "missing": list(self.missing),
            "height_compared": self.height_compared,
            "not_comparable_from": self.not_comparable_from,
            "not_comparable_because": self.not_comparable_because,
            "membership": [list(steps) for steps in self.membership],
            "membership_undecided": list(self.membership_undecided),
            "remarks": list(self.remarks),
            "further_cosigners": None if self.further_cosigners is None else asdict(self.further_cosigners),
            "log_keys": [
                {
                    "authority": each.authority,
                    "key": each.value.hex(),
                    "from_height": each.from_height,
                    "until_height": each.until_height,
                    "until_ms": each.until_ms,
                    "proposal": each.proposal,
                }
                for each in self.log_keys
            ],
            "checks": [
                {
                    "number": int(check),
                    "name": check.name.lower(),
                    "sentence": check.sentence,
                    "verdict": self.verdict(check).value,
                    "faults": self.fault_count(check),
                }
                for check in Check
            ],
            "faults": [
                {
                    "check": int(fault.check),
                    "name": fault.check.name.lower(),
                    "entry": fault.entry,
                    "file": fault.file,
                    "message": fault.message,
                }
                for fault in self.faults
            ],
        }


@dataclass(slots=True)
class FaultList:
    """Faults as they are found."""

    faults: list[Fault] = field(default_factory=list)
    uncounted: dict[Check, int] = field(default_factory=dict)
    _counts: dict[Check, int] = field(default_factory=dict)
    completed: set[Check] = field(default_factory=set)

    def complete(self, *checks: Check) -> None:
        """Record that these checks have run over everything that they cover."""
        self.completed.update(checks)

    def found(self, *checks: Check) -> bool:
        """Whether any of these checks has a fault."""
        return any(self._counts.get(check) for check in checks)

    def add(
        self,
        check: Check,
        message: str,
        *,
        entry: int | None = None,
        file: str | None = None,
        other: int | None = None,
    ) -> None:
        count = self._counts.get(check, 0)
        if count >= MAX_FAULTS_PER_CHECK:
            self.uncounted[check] = self.uncounted.get(check, 0) + 1
            return
        self._counts[check] = count + 1
        self.faults.append(Fault(check, message, entry, file, other))

    def sorted(self) -> tuple[Fault, ...]:
        return tuple(sorted(self.faults, key=lambda fault: (fault.check, -1 if fault.entry is None else fault.entry)))

    def mark(self) -> FaultList:
        """What was found so far, for `back_to`."""
        return FaultList(list(self.faults), dict(self.uncounted), dict(self._counts), set(self.completed))

    def back_to(self, mark: FaultList) -> None:
        """Forget what was found since."""
        self.faults, self.uncounted, self._counts = list(mark.faults), dict(mark.uncounted), dict(mark._counts)
        self.completed = set(mark.completed)
