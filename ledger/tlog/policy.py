"""Parses what a verifier trusts: a C2SP tlog-policy, or a trust file (`ledger.tlog.trust`) with a policy for each
period.

`parse_policy` reads either. Both give a `Policy`, so code that verifies a checkpoint need not know which it has.
"""

from hashlib import sha256

from comity._ledger.tlog.policy_rules import (
    MAX_POLICY_BYTES,
    TRUST_MAGIC,
    Group,
    Log,
    Pin,
    Policy,
    QuorumResult,
    Witness,
    format_policy,
    parse_plain_policy,
    verify_checkpoint,
)

__all__ = [
    "MAX_POLICY_BYTES",
    "Group",
    "Log",
    "Pin",
    "Policy",
    "QuorumResult",
    "Witness",
    "format_policy",
    "is_trust_file",
    "parse_policy",
    "policy_digest",
    "verify_checkpoint",
]


def is_trust_file(data: bytes) -> bool:
    """Return whether the bytes claim to be a trust file of any version."""
    return data.startswith(TRUST_MAGIC)


def policy_digest(data: bytes) -> bytes:
    """Return the SHA-256 that identifies a policy. Updating a trust file does not change it."""
    return sha256(data.partition(b"\nsteps ")[0] if is_trust_file(data) else data).digest()


def parse_policy(data: bytes) -> Policy:
    """Parse a trust file or a C2SP policy file.

    Args:
        data: The file's bytes, unchanged. Get the file from an authority, not from the party whose proof you check.

    Returns:
        The policy: the keys to trust, and how many of them must have signed.

    Raises:
        Malformed: The file is neither a valid trust file nor a valid policy.
    """
    if not is_trust_file(data.lstrip()):  # its parser explains a blank line at the start
        return parse_plain_policy(data)
    from comity._ledger.tlog.trust import trust_policy

    return trust_policy(data)
