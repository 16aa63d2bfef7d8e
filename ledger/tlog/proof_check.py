"""Runs the six numbered checks of `comity verify` on an inclusion proof, and reports the result of each.

    1 policy       the policy file is well formed (C2SP tlog-policy)
    2 proof        the proof file is well formed (C2SP tlog-proof)
    3 statement    the statement is a canonical COSE_Sign1
    4 log          a log of the policy signed the checkpoint
    5 quorum       the witnesses that the policy requires cosigned it
    6 inclusion    the statement is at the proof's index in the tree of the checkpoint

Guarantees: every check that can run is run. If an earlier failure prevents a check, the result says so. Invalid input
never raises an exception. `NOT_CHECKED` lists what a proof cannot show.

The statement's own signature is not checked. It must be made with the key that was enrolled at that point of the log.
Both authorities checked that before they cosigned, and `ledger.audit.run` checks it from the archive.
"""

from dataclasses import dataclass, field
from enum import Enum

from comity._ledger.errors import Malformed, Untrue
from comity._ledger.merkle import leaf_hash, verify_inclusion
from comity._ledger.statement import Statement, parse_statement
from comity._ledger.time_format import time_text
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Pin, Policy, QuorumResult, parse_policy
from comity._ledger.tlog.proof import Proof, parse_proof
from comity._ledger.tlog.receipt import without_unprotected_header

NOT_CHECKED = (
    "the statement's own signature: both authorities checked it against their registry before cosigning; "
    "an audit of the archive checks it again",
    "what happened after the checkpoint: a later entry may have changed what this one says",
)


class Verdict(Enum):
    """The result of one check.

    Attributes:
        HOLDS: The check passed.
        FAILS: The check failed.
        NOT_REACHED: The check could not run, because an earlier one failed.
    """

    HOLDS = "holds"
    FAILS = "fails"
    NOT_REACHED = "not reached"


@dataclass(frozen=True, slots=True)
class Check:
    """One step of a verification, and its result.

    Attributes:
        number: The position of the check in the report, from 1.
        name: A stable name for programs, such as `quorum`.
        verdict: Whether the check passed, failed or could not run.
        detail: What was found, for people. Its wording may change between releases.
        code: A stable name for the cause of a failure, such as `quorum_not_met`, or None.
    """

    number: int
    name: str
    verdict: Verdict
    detail: str
    code: str | None = field(default=None, compare=False)

    def _as_dict(self) -> dict[str, object]:
        return {
            "number": self.number,
            "name": self.name,
            "verdict": self.verdict.value,
            "code": self.code,
            "detail": self.detail,
        }


@dataclass(slots=True)
class ProofReport:
    """The results of all checks of one inclusion proof, and the facts that they established."""

    checks: list[Check] = field(default_factory=list)
    index: int | None = None
    checkpoint: Checkpoint | None = None
    statement: Statement | None = None
    cosigned_at_s: dict[str, int] = field(default_factory=dict)
    # The end of the signing keys' period; None for current keys, and under a plain policy.
    pin: Pin | None = None

    @property
    def holds(self) -> bool:
        """True if all six checks passed."""
        return len(self.checks) == 6 and all(check.verdict is Verdict.HOLDS for check in self.checks)

    def _add(self, number: int, name: str, verdict: Verdict, detail: str, code: str | None = None) -> None:
        self.checks.append(Check(number, name, verdict, detail, code))


def check_proof(policy_bytes: bytes, proof_bytes: bytes, statement_bytes: bytes) -> ProofReport:
    """Run the six checks. Never raises for invalid files. The statement may include its receipts."""
    statement_bytes = without_unprotected_header(statement_bytes)
    report = ProofReport()
    policy = _policy(report, policy_bytes)
    proof = _proof(report, proof_bytes)
    _statement(report, statement_bytes)
    result = _check_signatures(policy, proof)
    _log(report, result)
    _quorum(report, result)
    _inclusion(report, proof, statement_bytes)
    return report


def _policy(report: ProofReport, data: bytes) -> Policy | None:
    try:
        policy = parse_policy(data)
    except Malformed as error:
        report._add(1, "policy", Verdict.FAILS, str(error), error.code)
        return None
    report._add(1, "policy", Verdict.HOLDS, policy.told)
    return policy


def _proof(report: ProofReport, data: bytes) -> Proof | None:
    try:
        proof = parse_proof(data)
        report.checkpoint = proof.checkpoint
    except Malformed as error:
        report._add(2, "proof", Verdict.FAILS, str(error), error.code)
        return None
    report.index = proof.index
    report._add(2, "proof", Verdict.HOLDS, f"entry {proof.index} of a tree of {report.checkpoint.size}")
    return proof


def _statement(report: ProofReport, data: bytes) -> None:
    try:
        statement = parse_statement(data)
    except Malformed as error:
        report._add(3, "statement", Verdict.FAILS, str(error), error.code)
        return
    report.statement = statement
    dated = time_text(statement.iat_s)
    detail = f"{statement.kind} about {statement.sub}, by {statement.iss}, dated {dated} by its signer"
    report._add(3, "statement", Verdict.HOLDS, detail)


def _check_signatures(policy: Policy | None, proof: Proof | None) -> QuorumResult | Untrue | Malformed | None:
    if policy is None or proof is None:
        return None
    try:
        return policy.check(parse_note(proof.checkpoint_note))
    except (Malformed, Untrue) as error:
        return error


def _log(report: ProofReport, result: QuorumResult | Untrue | Malformed | None) -> None:
    if result is None:
        report._add(4, "log", Verdict.NOT_REACHED, "needs a policy and a proof")
    elif isinstance(result, Untrue | Malformed):
        report._add(4, "log", Verdict.FAILS, str(result), result.code)
    elif result.log is None:
        detail = f"no log of the policy signed a checkpoint of {result.checkpoint.origin}"
        report._add(4, "log", Verdict.FAILS, detail, "log_signature_missing")
    else:
        report._add(4, "log", Verdict.HOLDS, f"{result.checkpoint.origin}, {result.checkpoint.size} entries")


def _quorum(report: ProofReport, result: QuorumResult | Untrue | Malformed | None) -> None:
    if not isinstance(result, QuorumResult):
        report._add(5, "quorum", Verdict.NOT_REACHED, "needs a checkpoint with valid signatures")
        return
    report.cosigned_at_s = dict(result.timestamps)
    report.pin = result.pin
    if result.pin is not None and report.statement is not None:
        try:
            result.pin.check_statement(report.statement.iat_s)
        except Untrue as error:
            report._add(5, "quorum", Verdict.FAILS, str(error), error.code)
            return
    if result.quorum_met:
        report._add(5, "quorum", Verdict.HOLDS, result.told)
    else:
        report._add(5, "quorum", Verdict.FAILS, result.told, "quorum_not_met")


def _inclusion(report: ProofReport, proof: Proof | None, statement_bytes: bytes) -> None:
    checkpoint = report.checkpoint
    if proof is None or checkpoint is None:
        report._add(6, "inclusion", Verdict.NOT_REACHED, "needs a proof")
        return
    try:
        verify_inclusion(proof.index, checkpoint.size, leaf_hash(statement_bytes), proof.hashes, checkpoint.root)
    except (Untrue, Malformed) as error:
        report._add(6, "inclusion", Verdict.FAILS, f"this statement is not entry {proof.index}: {error}", error.code)
        return
    report._add(6, "inclusion", Verdict.HOLDS, f"entry {proof.index}, id {leaf_hash(statement_bytes).hex()}")
