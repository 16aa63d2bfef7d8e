"""Signed requests to erase files, and the answers to them. They never come onto the ledger.

    erasure.request   about a UCR, an MRN or a participant id: {authority: who is asked}
    erasure.done      about the same: {authority: at whose gateway, sha256: [what is deleted there for ever]}
    erasure.refuse    about the same: {authority: who was asked, reason}

The ledger keeps everything for ever, and nobody else needs to know whose data were erased. So the gateway of the
authority that was asked keeps them.

Gateways and clients use this module. It needs neither grpc nor fastapi.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from comity.api.attachments.off_ledger import hashes_in, parse_off_ledger, sign_off_ledger
from comity.ledger.algorithms import PrivateKey
from comity.ledger.statement import Statement

REQUEST, DONE, REFUSE = "erasure.request", "erasure.done", "erasure.refuse"
MAX_ERASED = 800  # hashes in one statement, which has room for a few more
_MEMBERS: Final = {REQUEST: {"authority"}, DONE: {"authority", "sha256"}, REFUSE: {"authority", "reason"}}


@dataclass(frozen=True, slots=True)
class Erasure:
    """A request; or its answer: what was deleted about a subject (`erased`), or the `refusal`, a reason."""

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
    """Ask `authority` to erase what it has beside the ledger about a subject."""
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
    """That `authority` does not erase what it was asked to, and why."""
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
    """That these are deleted at the gateway of `authority`; one statement, or as many as have room for all."""
    hashes = sorted(set(erased))
    parts = [hashes[start : start + MAX_ERASED] for start in range(0, len(hashes), MAX_ERASED)] or [[]]
    payloads = [{"authority": authority, "sha256": part} for part in parts]
    return [
        sign_off_ledger(key, DONE, payload, iss=iss, subject=subject, now_s=now_s, genesis_sha256=genesis_sha256)
        for payload in payloads
    ]


def parse_erasure(raw: bytes) -> Erasure:
    """What the bytes are; Malformed if none of the three. The signature is not looked at."""
    statement, authority, reason = parse_off_ledger(raw, "bad_erasure", _MEMBERS)
    if statement.kind == REQUEST:
        return Erasure(statement, authority, None)
    if statement.kind == REFUSE:
        return Erasure(statement, authority, None, reason)
    return Erasure(statement, authority, hashes_in(statement, "sha256", "bad_erasure", at_least=0, at_most=MAX_ERASED))
