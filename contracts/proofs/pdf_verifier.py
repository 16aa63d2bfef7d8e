"""Verifies the proof that a PDF carries. `api/verify/attached_proof.js` does the same.

### Verify a PDF

**No verifier looks at a PDF's visible page**, which anybody can edit. It verifies the attached proof, and shows the
verdict and the boxes that follow from it. In Python, `comity.verify.proven_boxes` returns them.

| `assessment.pdf` | meaning | exit status |
| --- | --- | --- |
| `attached` | the attached proof answers; a false disclosure makes it not authentic | as for that proof |
| `no_proof` | no proof is attached, as in a scan or a copy from "print to PDF" | 1 |
| `unreadable` | it is damaged, needs a password, has two proofs, or has over 24 MiB or 256 attachments | 1 |

Send certificates as separate PDFs. Merging them usually keeps only the first one's attached proof, and the verdict and
the exit status then cover only the movements that the verifier names. If you check a PDF with `--against`, its
disclosed names and prices are not sent to the gateway.
"""

from collections.abc import Callable
from dataclasses import replace

from comity._contracts.kernel.plain_view import plain_json_view
from comity._contracts.proofs.assessment.result import NOT_AUTHENTIC
from comity._contracts.proofs.certificate_check import CertificateReport, check_certificate
from comity._contracts.proofs.disclosed_fields import disclosed_fields, disclosures_by_certificate
from comity._contracts.proofs.journey.check import check_journey
from comity._contracts.proofs.journey.file import parse_journey
from comity._contracts.proofs.pdf_attachments import read_attachments
from comity._contracts.proofs.verifier_types import Context, Verification
from comity._ledger.errors import LedgerError, Malformed, code_of
from comity._ledger.tlog.proof_check import Check, Verdict

_PAGE = "the visible pages of the PDF, which anybody can edit: only the proven boxes count"


def pdf_verification(data: bytes, context: Context, verify: Callable[[bytes], Verification | None]) -> Verification:
    """`verify` checks the attached proof, and returns None unless it is a certificate or a journey."""
    try:
        proof, disclosures = read_attachments(data)
    except Malformed as error:
        return _refused("unreadable", "size" if error.code == "too_large" else "attachment", str(error), error.code)
    if proof is None:
        return _refused("no_proof", "attachment", "no .crossing or .journey file is attached")
    found = verify(proof)
    if found is None:
        return _refused("attached", "attachment", "expected a crossing certificate or a journey file")
    found.assessment = replace(found.assessment, pdf="attached")
    found.not_checked = (_PAGE, *found.not_checked)
    if not found.assessment.authentic:
        return found
    reports, counted = _certificates(found.kind, proof, context)
    try:
        shares = disclosures_by_certificate([leg.certificate for leg in reports if leg.certificate], disclosures)
        legs = [(report, disclosed_fields(report, own)) for report, own in zip(reports, shares, strict=True)]
    except LedgerError as error:
        return _refused("attached", "disclosure", str(error), code_of(error))
    found._printed = tuple(legs[position] for position in counted)
    found.facts["disclosed"] = [
        {"ucr": ucr, "name": opening.name, "value": plain_json_view(opening.value), "in_force": is_in_force}
        for _, fields in found._printed
        for ucr, opening, is_in_force in fields
    ]
    return found


def _certificates(kind: str, proof: bytes, context: Context) -> tuple[list[CertificateReport], tuple[int, ...]]:
    """Return the certificates of an authentic proof, and the positions of those that no later one supersedes."""
    if kind == "crossing":
        return [check_certificate(context.policy, proof)], (0,)
    raws = parse_journey(proof)
    journey = check_journey(raws, (context.policy, *context.other_policies))
    return [check_certificate(leg.policy, raw) for leg, raw in zip(journey.legs, raws, strict=True)], journey.counted


def _refused(state: str, check: str, detail: str, code: str | None = None) -> Verification:
    failed = Check(1, check, Verdict.FAILS, detail, code)
    return Verification("pdf", [failed], (_PAGE,), assessment=replace(NOT_AUTHENTIC, pdf=state))
