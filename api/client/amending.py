"""Fits a new content to the declaration that it replaces, for the command line and the SDK alike."""

from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from comity._api.client.declaration_content import gateway_fetch
from comity._api.documents.attachments.opening import open_sealed
from comity._api.documents.formats.importing import ImportResult
from comity._contracts.declaration.record import CLEARED, RELEASED, UNDER_CONTROL
from comity._ledger.errors import Misuse
from comity._ledger.statement import Statement

if TYPE_CHECKING:
    from comity._api.client.http import Client

CORRECT = "declaration.correct"
CONTROL_RESULT = "declaration.control_result"
CORRECTIONS = (CORRECT, CONTROL_RESULT)


def signed_content(client: Client, statement: Statement) -> dict[str, Any]:
    """Return a statement's content with its listed goods in place. Its sealed fields stay closed."""
    content: Any = statement.payload["content"]
    return open_sealed(statement.sub, content, gateway_fetch(client, statement))


def as_correction(amendment: ImportResult, record: Mapping[str, Any], version: int) -> ImportResult:
    """Turn an amendment into the correction that the declaration's status allows customs. Raises Misuse."""
    ucr = amendment.subject
    if version != record["version"]:
        raise Misuse(f"{ucr} has version {record['version']}, not {version}: read it, and then give that version")
    reason = amendment.payload["reason"]
    payload = {"content": amendment.payload["content"], "version": version}
    if record["status"] == UNDER_CONTROL:
        return replace(amendment, kind=CONTROL_RESULT, payload=payload | {"result": "corrected", "note": reason})
    if record["status"] in (RELEASED, CLEARED):
        return replace(amendment, kind=CORRECT, payload=payload | {"reason": reason})
    raise Misuse(f"{ucr} is {record['status']}: customs correct a declaration during a control, or after its release")
