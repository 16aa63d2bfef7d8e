"""Verifies an evidence bundle for `comity verify`, using the checks of `ledger.evidence.check`."""

from collections.abc import Sequence

from comity._contracts.proofs.assessment.proofs import assess_evidence
from comity._contracts.proofs.later_formats import known_part, not_verified
from comity._contracts.proofs.verifier_types import Verification
from comity._ledger.evidence.check import NOT_CHECKED, check_evidence


def evidence_verification(policies: Sequence[bytes], data: bytes) -> Verification:
    """Verify an evidence bundle under one or more policies. Each authority's policy names only its own log key."""
    if (readable := known_part(data)) is not None:
        return not_verified(evidence_verification(policies, readable))
    report = check_evidence(policies, data)
    evidence = report.evidence
    facts = {
        "claim": None if evidence is None else evidence.claim.value,
        "id": None if evidence is None else evidence.id,
        "heads": [
            {"size": head.checkpoint.size, "root": head.checkpoint.root.hex(), "origin": head.checkpoint.origin}
            for head in (() if evidence is None else evidence.heads)
        ],
        "signed": [{"names": list(each.names.values()), "final": each.final} for each in report.signers],
        "accused": list(report.accused),
    }
    found = Verification("evidence", report.checks, NOT_CHECKED, facts, report.words)
    if found.holds:
        found.assessment = assess_evidence(report.accused)
    return found
