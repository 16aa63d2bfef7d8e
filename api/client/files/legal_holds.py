"""Places, lifts and lists the legal holds of a gateway. `api.gateway.files.legal_holds` says what a hold covers."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from comity._api.client.files.signed_records import CheckedRecord, Signatory, SignedRecord, check_records, in_hex
from comity._api.documents.attachments.holds import parse_hold, sign_hold, sign_lift
from comity._api.runtime.failures import RefusedError
from comity._ledger.statement import Statement

if TYPE_CHECKING:
    from comity._api.client.http import Client


class LegalHold(SignedRecord):
    """A hold or, if it `lifts` others, their end."""

    reason: str
    lifts: list[str] | None
    stands: bool


def list_holds(client: Client, subject: str = "") -> list[CheckedRecord[LegalHold]]:
    """Return the holds and lifts on a subject, or on all."""

    def parse(raw: bytes) -> tuple[Statement, dict[str, Any]]:
        hold = parse_hold(raw)
        return hold.statement, {"reason": hold.reason, "lifts": in_hex(hold.lifts)}

    return check_records(client, map(LegalHold, client.holds(subject)), parse)


def place_hold(signatory: Signatory, subject: str, reason: str) -> None:
    signatory.client.put_hold(sign_hold(signatory.key, reason=reason, **signatory.scope(subject)).raw)


def holds_to_lift(client: Client, subject: str) -> list[LegalHold]:
    """Return the holds that are in force on a subject. Raises RefusedError if there is none."""
    if holds := [LegalHold(each) for each in client.holds(subject) if each["stands"]]:
        return holds
    raise RefusedError(f"no hold is in force on {subject}")


def lift_holds(signatory: Signatory, holds: Sequence[LegalHold], reason: str) -> None:
    """Lift all holds on one subject. The gateway refuses if another has been placed since they were listed."""
    ids, scope = [bytes.fromhex(each.id) for each in holds], signatory.scope(holds[0].subject)
    signatory.client.put_hold(sign_lift(signatory.key, lifts=ids, reason=reason, **scope).raw)
