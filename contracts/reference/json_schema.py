"""Generates JSON Schema (2020-12) documents for the payloads of the contracts.

A payload is signed CBOR, and the schema describes its JSON form. Values map one to one, except that a CBOR byte string
becomes a lower-case base16 string (`contentEncoding`). `as_json` converts a payload.

A schema allows everything that the contracts accept. The contracts may still reject a payload because of a check digit,
the record's state or the sender.
"""

from typing import Any

from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.kernel.machine import Contract
from comity._contracts.queries.allowed_actions import schema_name
from comity._ledger.statement import Statement

DIALECT = "https://json-schema.org/draft/2020-12/schema"
_COMMENT = (
    "JSON picture of a CBOR payload: byte strings are lower-case base16 (contentEncoding); all else maps as it is."
)


def as_json(value: Any) -> Any:
    """Convert a payload, or a part of one, to its JSON form."""
    if isinstance(value, bytes):
        return value.hex()
    if isinstance(value, dict):
        return {name: as_json(entry) for name, entry in value.items()}
    if isinstance(value, list | tuple):
        return [as_json(entry) for entry in value]
    return value


def history_item(index: int, statement: Statement, block_time_ms: int) -> dict[str, Any]:
    """Convert a statement to the JSON form that it has in a record's history."""
    return {
        "index": index,
        "id": statement.id_hex,
        "kind": statement.kind,
        "iss": statement.iss,
        "iat_s": statement.iat_s,
        "block_time_ms": block_time_ms,
        "payload": as_json(dict(statement.payload)),
    }


def payload_schema(contract: Contract, event: str) -> dict[str, Any]:
    """Return the JSON Schema document for one event's payload."""
    schema = contract.schemas[event]
    return {
        "$schema": DIALECT,
        "$id": f"urn:comity:schema:{contract.name}.{event}:{contract.version}",
        "$comment": _COMMENT,
        "title": f"{contract.name}.{event}",
        "description": f"{schema.meaning} The subject is the {contract.subject.noun}.",
        **({"deprecated": True} if schema.superseded_by else {}),
        **schema.json_schema(),
    }


def payload_schemas() -> dict[str, dict[str, Any]]:
    """Return all schema documents by name: the statement kind, with `.v<n>` appended for older contract versions.

    An older version has its own documents only for payloads that differ from the newest.
    """
    newest = newest_versions()
    documents = {}
    for (name, version), contract in CONTRACTS.items():
        for event in contract.schemas:
            document = schema_name(contract, event)
            if version == newest[name] or document != f"{name}.{event}":
                documents[document] = payload_schema(contract, event)
    return documents
