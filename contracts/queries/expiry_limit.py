"""The limit on an issuer's documents that have yet to expire. A validator's intake and dry runs both apply it."""

from collections.abc import Callable

from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.record import OfficialDocument
from comity._ledger.statement import Statement

# The group of totals that has each issuer's sum.
EXPIRING = "expiring"


def issuer_of_new_expiry(get: Callable[[str], bytes | None], statement: Statement) -> str | None:
    """Return the issuer to whose expiring documents a statement would add one, or None."""
    if statement.kind == "document.issue":
        return statement.iss
    raw = get(OfficialDocument.key(statement.sub)) if statement.kind == "document.renew" else None
    if raw is None:
        return None
    document: OfficialDocument = OfficialDocument.decode(raw)
    return document.issuer if document.due_s is None else None


def expiry_fault(expiring_bytes: int, limit_bytes: int) -> tuple[Outcome, str] | None:
    """Return the refusal of one more document, or None if its issuer has room."""
    if expiring_bytes < limit_bytes:
        return None
    return (
        Outcome.STATE_LIMIT_REACHED,
        f"its issuer's documents that have yet to expire have reached {limit_bytes} bytes: wait until some expire, "
        "or ask the authority for a larger budget",
    )
