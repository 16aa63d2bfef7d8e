"""Fetches the present content of a declaration from a gateway, to compare or to export it."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from comity._api.documents.attachments.opening import Fetch
from comity._ledger.errors import Untrue
from comity._ledger.statement import Statement, parse_statement

if TYPE_CHECKING:
    from comity._api.client.http import Client


def content_statement(client: Client, ucr: str, record: Mapping[str, Any]) -> Statement:
    """Return the statement that has the record's present content."""
    statement_id = record.get("content_statement")
    if not statement_id and record["version"] > 1:
        # Before version 3, a record does not name the statement. The listing of its sealed files does.
        statement_id = next((file["statement"] for file in client.documents(ucr) if file["current"]), None)
        statement_id = statement_id or client.open_content(ucr)["statement"]
    statement = parse_statement(client.statement(statement_id or record["lodged"]["statement"]).raw)
    if statement.sub != ucr or not isinstance(statement.payload.get("content"), dict):
        raise Untrue("content_refused", f"expected a statement with a content of {ucr}, got {statement.kind}")
    return statement


def gateway_fetch(client: Client, statement: Statement) -> Fetch:
    return lambda sha256: client.attachment(sha256.hex(), statement_id=statement.id_hex)
