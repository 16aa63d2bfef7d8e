"""The numbered checks of an audit, and the report of the faults that it found.

Code, documents and reports use the same numbers. Above a limit, the faults of one check are only counted, so no archive
can make the report fill the memory.

## The checks

An audit runs the numbered checks below. It reports each fault once, with the check's number and the entry or file
concerned, and lists up to 1,000 faults for each check. A check that could not run to its end is `not reached`. In JSON,
a fault's `code` is stable, or null; its `message` may change.
"""

from collections.abc import Mapping
from dataclasses import asdict, dataclass, field
from enum import IntEnum, StrEnum

from comity._ledger.audit.attention import Attention
from comity._ledger.audit.review import Review
from comity._ledger.audit.scope import JoinedPeriod, Period
from comity._ledger.tlog.agreed_cosigners import AgreedCosigners
from comity._ledger.tlog.key_periods import KeyPeriod
from comity._ledger.tlog.proof_check import Verdict

MAX_FAULTS_PER_CHECK = 1000


class AuditCheck(IntEnum):
    """The numbered checks of an audit. Later checks build on earlier ones."""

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
    AuditCheck.POLICY: "the auditor's policy can be read",
    AuditCheck.ARCHIVE_POLICY: "the archive's policy names the same keys and rules as the auditor's",
    AuditCheck.LOG_SIGNATURE: "an authority's log key signed the checkpoint, and was valid at that height",
    AuditCheck.QUORUM: "both authorities cosigned the checkpoint, as the policy demands",
    AuditCheck.SIGNATURE_LINES: (
        "every signature on the checkpoint is valid and by a known key; no validator signed before the time of the"
        " last block"
    ),
    AuditCheck.FILES: "no tile or bundle of the tree is missing, and each has the right size",
    AuditCheck.TILES: "every hash in a tile is the hash of the entries below it",
    AuditCheck.ROOT: "the hash of all entries is the root in the checkpoint",
    AuditCheck.GENESIS: (
        "entry 0 is the genesis record, and names this log and the keys of the policy; both registrars signed each"
        " change in `membership`, and each continues the previous one"
    ),
    AuditCheck.ENTRIES: "every entry is a statement or a block record in canonical form",
    AuditCheck.SIGNATURES: "every statement was signed by an enrolled key",
    AuditCheck.UNIQUE: "no statement is there twice, and no issuer used a `cti` twice",
    AuditCheck.BLOCKS: "each block record continues the previous one: height, entries, previous record, time, proposer",
    AuditCheck.OUTCOMES: (
        "every statement is accepted when the audit executes it again, with the keys and roles of that time"
    ),
    AuditCheck.STATE_ROOTS: "every block, executed again, gives the state root in its record",
    AuditCheck.NOTHING_ELSE: "the directory has no other files",
}


class FaultCode(StrEnum):
    """The audit's own codes. A fault may also have the code of the error that caused it."""

    FILE_MISSING = "file_missing"
    KEY_UNKNOWN = "key_unknown"
    BLOCK_RECORD_MISSING = "block_record_missing"
    LATER_BLOCK_RECORD = "later_block_record"
    LATER_CONTRACT = "later_contract"


@dataclass(frozen=True, slots=True)
class Fault:
    """One failure that an audit found: the check, a message, and the entry or file."""

    check: AuditCheck
    message: str
    entry: int | None = None
    file: str | None = None
    # The entry that this one repeats.
    other: int | None = None
    # A stable name of the cause. Decide by this or by `check`, because the wording of `message` may change.
    code: str | None = field(default=None, compare=False)
    # What this program lacks, if the fault is a later block record or contract.
    unsupported: str | None = field(default=None, compare=False)

    def __str__(self) -> str:
        where = f" entry {self.entry}:" if self.entry is not None else ""
        where += f" {self.file}:" if self.file is not None else ""
        return f"check {int(self.check)}:{where} {self.message}"


@dataclass(frozen=True, slots=True)
class AuditReport:
    """The result of auditing an archive. `holds` is the overall verdict.

    Attributes:
        origin: The name of the log; None if the checkpoint is unreadable.
        size: The number of entries in the audited tree.
        root: The recomputed root hash; None if entries are missing.
        entries: The number of entries that this audit read.
        statements: The number of statements, including those of a resumed audit.
        blocks: The number of blocks, including those of a resumed audit.
        faults: The failures found, ordered by check and entry.
        uncounted: The number of faults of each check beyond the 1,000 that are listed.
        signed: The policy's cosigners that signed the checkpoint, each with its own time in Unix seconds.
        missing: The policy's cosigners that did not sign.
        height_compared: The last block whose state root was compared.
        not_comparable_from: The entry from which state roots could not be compared, or None.
        not_comparable_because: The reason for that, or None.
        log_keys: The validity periods of each authority's log keys; empty if the log could not be executed.
        before: The number of entries that an earlier audit had verified, and this one did not execute again.
        membership: The steps of each membership change in the archive.
        membership_undecided: The numbers of the changes that are validly signed, but that no proposal on the log
        approved.
        remarks: Observations that are not faults and need human judgement, such as implausible cosignature times.
        further_cosigners: The extra cosigners that are agreed at the end of the log, or None.
        completed: The checks that ran to their end; None if the report's creator did not record that.
        attention: The breaches, rulings, withdrawals and replaced keys of the whole log; None if the archive is
        invalid, because its entries then prove nothing.
        period: What was assumed and what was re-executed, if only one period was audited; otherwise None.
        joined: The saved periods that stand for the first `before` entries.
        movements: The movements with adverse facts, and the balance of goods; None if the archive is invalid.
        last_time_ms: The time of the last audited block.
    """

    origin: str | None
    size: int
    root: bytes | None
    entries: int
    statements: int
    blocks: int
    faults: tuple[Fault, ...]
    uncounted: Mapping[AuditCheck, int]
    signed: Mapping[str, int]
    missing: tuple[str, ...]
    height_compared: int
    not_comparable_from: int | None
    not_comparable_because: str | None
    log_keys: tuple[KeyPeriod, ...] = ()
    before: int = 0
    membership: tuple[tuple[str, ...], ...] = ()
    membership_undecided: tuple[int, ...] = ()
    remarks: tuple[str, ...] = ()
    further_cosigners: AgreedCosigners | None = None
    completed: frozenset[AuditCheck] | None = None
    attention: Attention | None = None
    period: Period | None = None
    joined: tuple[JoinedPeriod, ...] = ()
    movements: Review | None = None
    last_time_ms: int = 0

    @property
    def holds(self) -> bool:
        """True if every check ran to its end without a fault, and the whole log, or period, was executed again."""
        left = () if self.period is None else self.period.left_checks
        all_ran = self.completed is None or len({*self.completed, *left}) == len(AuditCheck)
        return all_ran and not self.faults and self.not_comparable_from is None

    def fault_count(self, check: AuditCheck) -> int:
        """Return the number of faults of one check, including those that are only counted."""
        return sum(fault.check is check for fault in self.faults) + self.uncounted.get(check, 0)

    def verdict(self, check: AuditCheck) -> Verdict:
        """Return whether one check passed, failed or was not reached."""
        if self.fault_count(check):
            return Verdict.FAILS
        has_run = self.holds if self.completed is None else check in self.completed
        return Verdict.HOLDS if has_run else Verdict.NOT_REACHED

    def as_dict(self) -> dict[str, object]:
        """Return the report as a JSON-compatible dictionary."""
        return {
            "holds": self.holds,
            "attention": None if self.attention is None else self.attention.as_dict(),
            "movements": None if self.movements is None else asdict(self.movements),
            "period": None if self.period is None else self.period.as_dict(),
            "joined_periods": [asdict(each) for each in self.joined],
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
                for check in AuditCheck
            ],
            "faults": [
                {
                    "check": int(fault.check),
                    "name": fault.check.name.lower(),
                    "entry": fault.entry,
                    "file": fault.file,
                    "code": None if fault.code is None else str(fault.code),
                    "message": fault.message,
                }
                for fault in self.faults
            ],
        }


@dataclass(slots=True)
class FaultList:
    """Collects the faults that an audit finds, up to a limit per check."""

    faults: list[Fault] = field(default_factory=list)
    uncounted: dict[AuditCheck, int] = field(default_factory=dict)
    _counts: dict[AuditCheck, int] = field(default_factory=dict)
    completed: set[AuditCheck] = field(default_factory=set)

    def complete(self, *checks: AuditCheck) -> None:
        """Record that these checks have run over everything that they cover."""
        self.completed.update(checks)

    def found(self, *checks: AuditCheck) -> bool:
        """Return whether any of these checks has a fault."""
        return any(self._counts.get(check) for check in checks)

    def _lacks_entries(self) -> bool:
        return any(each.entry is not None and each.code == FaultCode.FILE_MISSING for each in self.faults)

    def add(
        self,
        check: AuditCheck,
        message: str,
        *,
        entry: int | None = None,
        file: str | None = None,
        other: int | None = None,
        code: str | None = None,
    ) -> None:
        self.append(Fault(check, message, entry, file, other, code))

    def append(self, fault: Fault) -> None:
        """List a fault, or only count it if its check has reached the limit."""
        check = fault.check
        count = self._counts.get(check, 0)
        if count >= MAX_FAULTS_PER_CHECK:
            self.uncounted[check] = self.uncounted.get(check, 0) + 1
            return
        self._counts[check] = count + 1
        self.faults.append(fault)

    def sorted(self) -> tuple[Fault, ...]:
        return tuple(sorted(self.faults, key=lambda fault: (fault.check, -1 if fault.entry is None else fault.entry)))

    def mark(self) -> FaultList:
        """Return a snapshot of the list, for `back_to`."""
        return FaultList(list(self.faults), dict(self.uncounted), dict(self._counts), set(self.completed))

    def back_to(self, mark: FaultList) -> None:
        """Revert the list to a snapshot taken by `mark`."""
        self.faults, self.uncounted, self._counts = list(mark.faults), dict(mark.uncounted), dict(mark._counts)
        self.completed = set(mark.completed)
