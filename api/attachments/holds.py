"""Signed legal holds: a gateway deletes no file about a subject until somebody lifts the hold.

    hold.place   about a UCR, an MRN or a participant id: {authority: at whose gateway, reason}
    hold.lift    about the same: {authority, reason, holds: [the ids of all that stood]}

The gateway of that authority keeps them; they never come onto the ledger. A lift names the holds that it ends, so
nobody ends a hold that he has not seen.

Gateways and clients use this module. It needs neither grpc nor fastapi.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from comity.api.attachments.off_ledger import hashes_in, parse_off_ledger, sign_off_ledger
from comity.ledger.algorithms import PrivateKey
from comity.ledger.statement import Statement

PLACE, LIFT = "hold.place", "hold.lift"
MAX_HOLDS = 100  # on one subject at a time
_MEMBERS: Final = {PLACE: {"authority", "reason"}, LIFT: {"authority", "reason", "holds"}}


@dataclass(frozen=True, slots=True)
class Hold:
    """A hold, or (`lifts` is not None) the end of those with these ids."""

    statement: Statement
    authority: str
    reason: str
    lifts: tuple[bytes, ...] | None


def sign_hold(
    key: PrivateKey,
    *,
    iss: str,
    subject: str,
    authority: str,
    reason: str,
    now_s: int,
    genesis_sha256: bytes | None = None,
) -> Statement:
    """Keep what the gateway of `authority` has about a subject, and what comes."""
    payload = {"authority": authority, "reason": reason}
    return sign_off_ledger(key, PLACE, payload, iss=iss, subject=subject, now_s=now_s, genesis_sha256=genesis_sha256)


def sign_lift(
    key: PrivateKey,
    *,
    iss: str,
    subject: str,
    authority: str,
    reason: str,
    lifts: Iterable[bytes],
    now_s: int,
    genesis_sha256: bytes | None = None,
) -> Statement:
    """End the holds with these ids: all that stand on the subject."""
    payload = {"authority": authority, "reason": reason, "holds": sorted(set(lifts))}
    return sign_off_ledger(key, LIFT, payload, iss=iss, subject=subject, now_s=now_s, genesis_sha256=genesis_sha256)


def parse_hold(raw: bytes) -> Hold:
    """What the bytes are; Malformed if neither. The signature is not looked at."""
    statement, authority, reason = parse_off_ledger(raw, "bad_hold", _MEMBERS)
    if statement.kind == PLACE:
        return Hold(statement, authority, reason, None)
    lifts = hashes_in(statement, "holds", "bad_hold", at_least=1, at_most=MAX_HOLDS)
    return Hold(statement, authority, reason, lifts)
