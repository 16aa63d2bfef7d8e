"""Signs and parses off-ledger statements: erasures and legal holds, which only a gateway stores.

Each names the `authority` whose gateway stores it, and some give a `reason`. The signature proves to anybody what an
authority requested or did. It is not verified here.
"""

import secrets
from collections.abc import Mapping
from typing import cast

from comity._api.documents.attachments.kinds import HASH_BYTES
from comity._ledger.algorithms import PrivateKey
from comity._ledger.cbor import Value
from comity._ledger.errors import Malformed
from comity._ledger.statement import CTI_BYTES, Statement, parse_statement, sign_statement

MAX_AUTHORITY_CHARS = 64
MAX_REASON_CHARS = 500


def sign_off_ledger(
    key: PrivateKey,
    kind: str,
    payload: Mapping[str, object],
    *,
    iss: str,
    subject: str,
    now_s: int,
    genesis_sha256: bytes | None = None,
) -> Statement:
    cti = secrets.token_bytes(CTI_BYTES)
    members = cast("dict[str | int, Value]", payload)
    return sign_statement(
        key, kind=kind, iss=iss, sub=subject, iat_s=now_s, cti=cti, payload=members, genesis_sha256=genesis_sha256
    )


def parse_off_ledger(raw: bytes, code: str, members: Mapping[str, set[str]]) -> tuple[Statement, str, str]:
    """Parse an off-ledger statement, and return it with its authority and its reason ("" if it has none).

    `members` maps each accepted kind to its payload's member names. Raises Malformed with `code` for anything else.
    """
    statement = parse_statement(raw)
    expected = members.get(statement.kind)
    if expected is None:
        raise Malformed(code, f"kind: expected {', '.join(members)}, got {statement.kind}")
    if statement.payload.keys() != expected:
        raise Malformed(code, f"payload of {statement.kind}: expected {', '.join(sorted(expected))}")
    authority, reason = statement.payload["authority"], statement.payload.get("reason", "")
    if not isinstance(authority, str) or not 1 <= len(authority) <= MAX_AUTHORITY_CHARS:
        raise Malformed(code, f"authority: expected 1 to {MAX_AUTHORITY_CHARS} characters")
    if not isinstance(reason, str) or len(reason) > MAX_REASON_CHARS or ("reason" in expected and not reason.strip()):
        raise Malformed(code, f"reason: expected 1 to {MAX_REASON_CHARS} characters")
    return statement, authority, reason


def hashes_in(statement: Statement, member: str, code: str, *, at_least: int, at_most: int) -> tuple[bytes, ...]:
    """Return the SHA-256 hashes in a payload member. Raises Malformed with `code`."""
    hashes = statement.payload[member]
    if not isinstance(hashes, list) or not at_least <= len(hashes) <= at_most:
        raise Malformed(code, f"{member}: expected an array of {at_least} to {at_most}")
    if not all(isinstance(each, bytes) and len(each) == HASH_BYTES for each in hashes):
        raise Malformed(code, f"{member}: expected hashes of {HASH_BYTES} bytes")
    return tuple(cast("list[bytes]", hashes))
