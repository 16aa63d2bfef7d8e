"""Public API for verifying proofs, passes, certificates and archives offline. Needs no extra.

Begin with `verify` or `audit`.
"""

from comity._api.client.answer import Answer
from comity._api.client.sources import open_source
from comity._api.client.verifying import Answers, AuditResult, audit, verify
from comity._api.documents.certificates.boxes import Box, proven_boxes
from comity._contracts.audit.replay import ContractReplay
from comity._contracts.proofs.assessment.result import Assessment, Comparison, Current, InOrder
from comity._contracts.proofs.file_verifier import verify_file
from comity._contracts.proofs.verifier_types import Context, Source, SourceUnavailable, Verification
from comity._contracts.verdict.remark import Remark, Severity
from comity._ledger.audit.report import AuditReport
from comity._ledger.audit.run import audit_archive
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue
from comity._ledger.statement import Statement, parse_statement
from comity._ledger.tlog.policy import Policy, parse_policy
from comity._ledger.tlog.proof_check import Check, Verdict

__all__ = [
    "Answer",
    "Answers",
    "Assessment",
    "AuditReport",
    "AuditResult",
    "Box",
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
    "audit",
    "audit_archive",
    "open_source",
    "parse_policy",
    "parse_statement",
    "proven_boxes",
    "verify",
    "verify_file",
]
