"""Signed legal holds: a gateway deletes no file about a subject until the hold is lifted.

    hold.place   about a UCR, an MRN or a participant id: {authority: the gateway's owner, reason}
    hold.lift    about the same: {authority, reason, holds: [the ids of all active holds]}

That authority's gateway stores them; they are never written to the ledger. A lift names the holds that it ends, so
nobody lifts a hold without having seen it.

Gateways and clients use this module. It needs neither grpc nor fastapi.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from comity._api.documents.attachments.off_ledger import hashes_in, parse_off_ledger, sign_off_ledger
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import Statement

PLACE, LIFT = "hold.place", "hold.lift"
MAX_HOLDS = 100  # on one subject at a time
_MEMBERS: Final = {PLACE: {"authority", "reason"}, LIFT: {"authority", "reason", "holds"}}


@dataclass(frozen=True, slots=True)
class HoldStatement:
    """A statement that places a legal hold or, if `lifts` is not None, lifts the holds with those ids."""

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
    """Sign a legal hold on all current and future files about a subject at the gateway of `authority`."""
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
    """Sign the lifting of legal holds. `lifts` must name all active holds on the subject."""
    payload = {"authority": authority, "reason": reason, "holds": sorted(set(lifts))}
    return sign_off_ledger(key, LIFT, payload, iss=iss, subject=subject, now_s=now_s, genesis_sha256=genesis_sha256)


def parse_hold(raw: bytes) -> HoldStatement:
    """Parse a statement that places or lifts a legal hold, without verifying its signature. Raises Malformed."""
    statement, authority, reason = parse_off_ledger(raw, "bad_hold", _MEMBERS)
    if statement.kind == PLACE:
        return HoldStatement(statement, authority, reason, None)
    lifts = hashes_in(statement, "holds", "bad_hold", at_least=1, at_most=MAX_HOLDS)
    return HoldStatement(statement, authority, reason, lifts)
