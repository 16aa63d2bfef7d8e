"""Runs the verifier's own check on a statement with receipts, for tests that have a parsed policy."""

from comity._contracts.proofs.proof_verifiers import check_receipts
from comity._contracts.proofs.verifier_types import CheckList
from comity._ledger.errors import Untrue
from comity._ledger.tlog.proof_check import Verdict


def verify_transparent(transparent, policy):
    """Return the witnesses that have signed. Raises Untrue with the first check that fails."""
    checks = CheckList()
    check_receipts("transparent-statement", checks, transparent, policy)
    for check in checks.made:
        if check.verdict is Verdict.FAILS:
            raise Untrue(check.code, check.detail)
    return tuple(checks.made[-1].detail.partition("signed by ")[2].split(", "))
