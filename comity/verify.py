"""Public API for verifying proofs, passes, certificates and archives offline. Needs no extra."""

from comity.contracts.proofs._assessment.result import Assessment, Current, InOrder, Remark, Severity
from comity.contracts.proofs.file_verifier import verify_file
from comity.contracts.proofs.verifier_types import Context, Verification
from comity.contracts.replay import ContractReplay
from comity.ledger.audit.report import AuditReport
from comity.ledger.audit.run import audit_archive
from comity.ledger.errors import LedgerError, Malformed, Misuse, Untrue
from comity.ledger.statement import Statement, parse_statement
from comity.ledger.tlog.policy import Policy, parse_policy
from comity.ledger.tlog.proof_check import Check, Verdict

__all__ = [
    "Assessment",
    "AuditReport",
    "Check",
    "Context",
    "ContractReplay",
    "Current",
    "InOrder",
    "LedgerError",
    "Malformed",
    "Misuse",
    "Policy",
    "Remark",
    "Severity",
    "Statement",
    "Untrue",
    "Verdict",
    "Verification",
    "audit_archive",
    "parse_policy",
    "parse_statement",
    "verify_file",
]
