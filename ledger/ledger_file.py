"""Finds out which ledger a file names, for signers that bind to it (`ledger.binding`)."""

from comity._ledger.binding import genesis_sha256_of
from comity._ledger.errors import Malformed
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.policy import Policy, is_trust_file, parse_policy

MAX_LEDGER_FILE_BYTES = 4 * 1024 * 1024  # as a trust file


def genesis_sha256_in_file(content: bytes) -> bytes | None:
    """Return the genesis hash of a genesis record or a trust file; None for other text, such as a plain policy.

    Raises Malformed or Untrue for a file that is damaged or too large.
    """
    if len(content) > MAX_LEDGER_FILE_BYTES:
        raise Malformed("too_large", f"file is too large: expected at most {MAX_LEDGER_FILE_BYTES} bytes")
    if content and content[0] >> 5 == 5:  # a CBOR map; no UTF-8 text begins with such a byte
        Genesis.decode(content)
        return genesis_sha256_of(content)
    return genesis_sha256_of_policy(parse_policy(content)) if is_trust_file(content) else None


def genesis_sha256_of_policy(policy: Policy) -> bytes | None:
    """Return the genesis hash of a parsed trust file; None for a plain policy."""
    return None if policy.genesis is None else genesis_sha256_of(policy.genesis.encode())
