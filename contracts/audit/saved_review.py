"""The form in which a saved audit keeps its review of the movements. Only the release that wrote it reads it."""

import json
from dataclasses import asdict

from comity._contracts.verdict.remark import Remark, Severity
from comity._ledger.audit.review import Review, TroubledMovement
from comity._ledger.errors import Malformed


def encode_review(review: Review) -> bytes:
    # Unlike deterministic CBOR, JSON keeps the order of the places and verdicts, which is that of the report.
    return json.dumps(asdict(review)).encode()


def decode_review(data: bytes) -> Review:
    """Read what `encode_review` wrote. Raises Malformed."""
    try:
        fields = json.loads(data)
        for movement in fields["worst"]:
            remarks = (Remark(**each | {"severity": Severity(each["severity"])}) for each in movement["remarks"])
            movement["remarks"] = list(remarks)
        return Review(**fields | {"worst": [TroubledMovement(**each) for each in fields["worst"]]})
    except (KeyError, TypeError, ValueError) as error:
        raise Malformed("bad_audit_state", "the movements of the saved audit cannot be read") from error
