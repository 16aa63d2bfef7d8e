"""The input and result types shared by all file verifiers (`contracts.proofs.file_verifier`)."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol

from comity._contracts.proofs.assessment.result import NOT_AUTHENTIC, Assessment
from comity._ledger.errors import code_of
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import Pin
from comity._ledger.tlog.proof_check import Check, Verdict

if TYPE_CHECKING:
    from comity._contracts.proofs.certificate_check import CertificateReport
    from comity._contracts.proofs.disclosed_fields import DisclosedField

# An alias is evaluated lazily, so that `inspect.signature` needs neither of those names.
type _Printed = tuple[tuple[CertificateReport, list[DisclosedField]], ...]


class SourceUnavailable(Exception):
    """A file could not be compared: the source is unreachable, too old or of another ledger, or proved nothing.

    It says nothing about the file.
    """


class Source(Protocol):
    """A gateway or an archive, as `open_source` returns it. None of its answers is trusted.

    Attributes:
        location: Its URL or folder.
        origin: The name of the ledger that it claims to have.
    """

    location: str
    origin: str

    def checkpoints(self) -> Iterator[bytes]:
        """Yield its newest checkpoint, and then any older one that has further cosignatures."""

    def tile(self, path: str) -> bytes:
        """Return a tile of its log."""

    def freshness_proof(self, file: bytes, note: bytes) -> bytes:
        """Return the freshness proof for a certificate or status proof, under the checkpoint `note` or a later one."""


@dataclass(frozen=True, slots=True)
class Context:
    """What a file is verified against: the trusted policy, the time, and what the caller has observed.

    Attributes:
        policy: The bytes of a trust file or policy file, from a trusted source.
        at_s: The current time in Unix seconds, for files that expire, such as passes.
        statement: The statement's bytes, for a proof or receipt that does not contain them.
        vehicle: The plate that the gate read, to compare with a pass. None skips the comparison.
        containers: The container numbers that the gate read. None skips the comparison.
        seals: The seal numbers that the gate read. None skips the comparison.
        present: True if the file was fetched just now. Retired keys are then accepted only for their last checkpoint.
        is_prefix: Returns whether a tree is a prefix of a pinned one, using the log's tiles. None if they are
        unavailable.
        other_policies: The trust files of further ledgers, for a journey file.
        sources: Gateways or archives from `open_source`, one for each ledger. If there are any, the file is compared
            with that of its ledger, and `assessment.current` has the result.
        max_age_s: The age beyond which a source cannot show that a file is current. By default it is a day for an
            archive, and a gateway has no limit.
    """

    policy: bytes
    at_s: int
    statement: bytes | None = None
    vehicle: str | None = None
    containers: tuple[str, ...] | None = None
    seals: tuple[str, ...] | None = None
    present: bool = False
    is_prefix: Callable[[Checkpoint, Pin], bool] | None = None
    other_policies: tuple[bytes, ...] = ()
    sources: tuple[Source, ...] = ()
    max_age_s: int | None = None


@dataclass(slots=True)
class Verification:
    """The result of verifying one file.

    `holds` says that every check passed, and not that the news is good. `assessment` says that.
    The object itself is always true, so write `if verification.holds`.

    Attributes:
        kind: The detected kind of file, such as `tlog-proof`, `pass` or `crossing`; `unknown` if none was recognised.
        checks: Every check, in order, with its verdict.
        not_checked: What this file cannot prove, in sentences for people.
        facts: The file's content as JSON-compatible data. Trust it only if `holds` is true.
        summary: The content in one sentence; may be empty.
        tree: The checkpoint that the file's signers signed, if known.
        pin: The end of the signers' period, if their keys are retired.
        assessment: Whether the file is authentic, in order and current.
    """

    kind: str
    checks: list[Check] = field(default_factory=list)
    not_checked: tuple[str, ...] = ()
    facts: dict[str, Any] = field(default_factory=dict)
    summary: str = ""
    tree: Checkpoint | None = None
    pin: Pin | None = None
    assessment: Assessment = NOT_AUTHENTIC
    # Of a PDF, each certificate with its disclosed fields. `proven_boxes` puts them into words.
    _printed: _Printed = field(default=(), init=False, repr=False)

    @property
    def holds(self) -> bool:
        """True if there is at least one check, and every check passed."""
        return bool(self.checks) and all(check.verdict is Verdict.HOLDS for check in self.checks)


class CheckList:
    """Builds a list of checks, numbering them in the order in which they are added."""

    def __init__(self) -> None:
        self.made: list[Check] = []

    def holds(self, name: str, detail: str) -> None:
        self._add(name, Verdict.HOLDS, detail)

    def fails(self, name: str, detail: object, code: str | None = None) -> None:
        """Add a failed check. If `detail` is an error, its code is the default."""
        self._add(name, Verdict.FAILS, str(detail), code or code_of(detail))

    def not_reached(self, name: str, needs: str) -> None:
        self._add(name, Verdict.NOT_REACHED, f"needs {needs}")

    def _add(self, name: str, verdict: Verdict, detail: str, code: str | None = None) -> None:
        self.made.append(Check(len(self.made) + 1, name, verdict, detail, code))
