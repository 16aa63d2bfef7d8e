"""Checks validators' COSE signatures against a policy: who signed, and whether that meets the quorum.

A validator has one signing key, which every policy lists as a witness. The same key signs cosignatures, COSE receipts
(`ledger.tlog.receipt`) and crossing passes (`contracts.proofs.crossing_pass`). So the policy alone decides who is
trusted, and how many of each side are needed. The three uses are domain-separated: the signed bytes begin with
`cosignature/v1`, or are a Sig_structure with context `Signature1` (receipts) or `Signature` (passes; RFC 9052 section
4.4). Their content types differ too.

Guarantees: as on a checkpoint, one invalid signature of a known key invalidates everything, even if there are enough
others. Unknown keys are ignored. Even if a policy requires no witness, at least one must have signed, because the log
itself does not sign here.
"""

from collections.abc import Collection, Iterable
from functools import lru_cache

from comity._ledger import cbor
from comity._ledger.algorithms import EDDSA, KID_BYTES, PublicKey
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.tlog.note import COSIGNATURE_V1
from comity._ledger.tlog.policy import Pin, Policy, Witness

MAX_ATTESTERS = 16
_MAX_KIDS = 1024

# COSE header labels (RFC 9052 section 3.1).
ALG, CONTENT_TYPE, KID = 1, 3, 4


@lru_cache(_MAX_KIDS)
def kid_of(public_key: bytes) -> bytes:
    """Return the COSE key id (RFC 9679 thumbprint) of a validator's Ed25519 key."""
    return PublicKey.from_material(EDDSA, public_key).kid


def witness_of(policy: Policy, kid: bytes) -> Witness | None:
    """Return the policy's witness that has this key id, or None."""
    for witness in policy.witnesses:
        if witness.key.algorithm == COSIGNATURE_V1 and kid_of(witness.key.public_key) == kid:
            return witness
    return None


def period_of(policy: Policy, kids: Collection[bytes]) -> tuple[Policy, Pin | None]:
    """Return the plain policy of the period to which these keys belong, and the end of that period if it has one."""
    return policy.for_signers(lambda each: each.key.algorithm == COSIGNATURE_V1 and kid_of(each.key.public_key) in kids)


def check_log(policy: Policy, origin: str) -> None:
    """Raise Untrue unless the policy trusts the log of this origin."""
    if all(log.key.name != origin for log in policy.logs):
        known = ", ".join(log.key.name for log in policy.logs) or "none"
        raise Untrue("unknown_log", f"made for another log: expected {known}, got {origin}")


def check_quorum(policy: Policy, signed: Iterable[str]) -> None:
    """Raise Untrue unless these witnesses meet the policy's quorum."""
    names = list(dict.fromkeys(signed))
    if names and policy.quorum_met_by(names):
        return
    missing = [witness.name for witness in policy.witnesses if witness.name not in names]
    got, lacking = ", ".join(names) or "none", ", ".join(missing) or "none"
    advice = f"; {policy.advice}" if policy.advice else ""
    raise Untrue("quorum_not_met", f"quorum {policy.quorum} is not met: signed {got}; missing {lacking}{advice}")


def check_kids(code: str, kids: list[bytes]) -> None:
    """Raise Malformed unless there are 1 to `MAX_ATTESTERS` well-formed key ids, without duplicates."""
    if not 1 <= len(kids) <= MAX_ATTESTERS:
        raise Malformed(code, f"expected 1 to {MAX_ATTESTERS} signatures, got {len(kids)}")
    if any(len(kid) != KID_BYTES for kid in kids):
        raise Malformed(code, f"a kid is not {KID_BYTES} bytes")
    if len(set(kids)) != len(kids):
        raise Malformed(code, "one key has signed twice")


def decode_header(code: str, what: str, data: bytes, labels: set[int], max_bytes: int) -> dict[str | int, cbor.Value]:
    """Decode a COSE header map. Raises Malformed unless it has exactly these labels."""
    header = cbor.decode(data, max_bytes=max_bytes)
    if type(header) is not dict or header.keys() != labels:
        got = ", ".join(map(repr, header))[:80] if type(header) is dict else type(header).__name__
        raise Malformed(code, f"{what} must have exactly the labels {', '.join(map(str, sorted(labels)))}: got {got}")
    return header
