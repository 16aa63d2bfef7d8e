"""Signed requests to erase files, and the responses to them. They are never written to the ledger.

    erasure.request   about a UCR, an MRN or a participant id: {authority: the one that should erase}
    erasure.done      about the same: {authority: the one that erased, sha256: [the permanently deleted files]}
    erasure.refuse    about the same: {authority: the one that refuses, reason}

The ledger is permanent, and nobody else needs to know whose data was erased. So only the gateway of the addressed
authority stores them.

Gateways and clients use this module. It needs neither grpc nor fastapi.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from comity._api.documents.attachments.off_ledger import hashes_in, parse_off_ledger, sign_off_ledger
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import Statement

REQUEST, DONE, REFUSE = "erasure.request", "erasure.done", "erasure.refuse"
MAX_ERASED = 800  # hashes per statement, a little below what fits
_MEMBERS: Final = {REQUEST: {"authority"}, DONE: {"authority", "sha256"}, REFUSE: {"authority", "reason"}}


@dataclass(frozen=True, slots=True)
class Erasure:
    """An erasure request, or its response: the hashes of the `erased` files, or the reason for a `refusal`."""

    statement: Statement
    authority: str
    erased: tuple[bytes, ...] | None
    refusal: str | None = None

    @property
    def answers(self) -> bool:
        return self.erased is not None or self.refusal is not None


def sign_request(
    key: PrivateKey, *, iss: str, subject: str, authority: str, now_s: int, genesis_sha256: bytes | None = None
) -> Statement:
    """Sign a request that `authority` erase its off-ledger files about a subject."""
    return sign_off_ledger(
        key, REQUEST, {"authority": authority}, iss=iss, subject=subject, now_s=now_s, genesis_sha256=genesis_sha256
    )


def sign_refusal(
    key: PrivateKey,
    *,
    iss: str,
    subject: str,
    authority: str,
    reason: str,
    now_s: int,
    genesis_sha256: bytes | None = None,
) -> Statement:
    """Sign the refusal of an erasure request by `authority`, with the reason."""
    payload = {"authority": authority, "reason": reason}
    return sign_off_ledger(key, REFUSE, payload, iss=iss, subject=subject, now_s=now_s, genesis_sha256=genesis_sha256)


def sign_done(
    key: PrivateKey,
    *,
    iss: str,
    subject: str,
    authority: str,
    erased: Sequence[bytes],
    now_s: int,
    genesis_sha256: bytes | None = None,
) -> list[Statement]:
    """Sign that `authority` has deleted these files, in as many statements as the hashes need."""
    hashes = sorted(set(erased))
    parts = [hashes[start : start + MAX_ERASED] for start in range(0, len(hashes), MAX_ERASED)] or [[]]
    payloads = [{"authority": authority, "sha256": part} for part in parts]
    return [
        sign_off_ledger(key, DONE, payload, iss=iss, subject=subject, now_s=now_s, genesis_sha256=genesis_sha256)
        for payload in payloads
    ]


def parse_erasure(raw: bytes) -> Erasure:
    """Parse an erasure request or response, without verifying its signature. Raises Malformed."""
    statement, authority, reason = parse_off_ledger(raw, "bad_erasure", _MEMBERS)
    if statement.kind == REQUEST:
        return Erasure(statement, authority, None)
    if statement.kind == REFUSE:
        return Erasure(statement, authority, None, reason)
    return Erasure(statement, authority, hashes_in(statement, "sha256", "bad_erasure", at_least=0, at_most=MAX_ERASED))
