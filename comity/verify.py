"""Public API for verifying proofs, passes, certificates and archives offline. Needs no extra."""

from comity.api.client._sources import open_source
from comity.contracts.proofs._assessment.result import Assessment, Comparison, Current, InOrder, Remark, Severity
from comity.contracts.proofs.file_verifier import verify_file
from comity.contracts.proofs.verifier_types import Context, Source, SourceUnavailable, Verification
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
    "Comparison",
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
    "Source",
    "SourceUnavailable",
    "Statement",
    "Untrue",
    "Verdict",
    "Verification",
    "audit_archive",
    "open_source",
    "parse_policy",
    "parse_statement",
    "verify_file",
]
