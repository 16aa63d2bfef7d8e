"""The payload schema of every statement kind, and the validation that signers and validators share.

`validate_payload(kind, payload)` and `validate_subject(kind, sub)` raise `PayloadError` for exactly what execution
rejects before it reads a record, so a signer finds mistakes before signing. `validate_signable` is for signers that do
not know which contract version is in force: it refuses only what no version accepts.
"""

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any

from comity._contracts.catalogue import CONTRACTS, contract_of, newest_first
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.identify import check_payload, require_canonical
from comity._contracts.kernel.machine import kind_parts
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError, Schema
from comity._ledger import cbor
from comity._ledger.errors import LedgerError
from comity._ledger.statement import MAX_PAYLOAD_ITEMS, max_payload_bytes

if TYPE_CHECKING:
    from comity._contracts.declaration.newest import Fault


class _NewestSchemas(Mapping[str, Schema]):
    """The schema of each statement kind, from the newest contract version that has it."""

    def __init__(self) -> None:
        self._found: dict[str, Schema] = {}

    def __getitem__(self, kind: str) -> Schema:
        if kind not in self._found:
            name, event = kind_parts(kind)
            newest = next((each for each in newest_first(name) if event in each.schemas), None)
            if newest is None:
                raise KeyError(kind)
            self._found[kind] = newest.schemas[event]
        return self._found[kind]

    def __iter__(self) -> Iterator[str]:
        oldest_first = sorted(CONTRACTS.values(), key=lambda each: each.version)
        return iter(dict.fromkeys(f"{each.name}.{event}" for each in oldest_first for event in each.schemas))

    def __len__(self) -> int:
        return sum(1 for _ in self)


SCHEMAS: Mapping[str, Schema] = _NewestSchemas()


def validate_payload(kind: str, payload: Mapping[str, object]) -> None:
    """Raise PayloadError, with the outcome that execution would give, unless the payload is valid for `kind`."""
    check_payload(kind, SCHEMAS.get(kind), payload)


def validate_subject(kind: str, sub: str) -> None:
    """Raise PayloadError unless `sub` is a valid subject for statements of `kind`."""
    contract = contract_of(kind_parts(kind)[0])
    if contract is None:
        raise PayloadError(Outcome.KIND_UNKNOWN, "", f"expected a kind that a contract knows, got {kind}")
    try:
        require_canonical(contract.subject.parse, sub)
    except IdentifierError as error:
        raise PayloadError(Outcome.SUBJECT_INVALID, "sub", str(error)) from error


def validate_size(kind: str, sub: str, payload: Mapping[Any, Any]) -> None:
    """Raise PayloadError unless the payload fits in a statement of `kind` about `sub`, for any signer."""
    room = max_payload_bytes(kind, sub)
    try:
        encoded = cbor.encode(dict(payload))
        if len(encoded) <= room:
            cbor.decode(encoded, max_bytes=room, max_items=MAX_PAYLOAD_ITEMS)
            return
        cause = f"expected at most {room} bytes, got {len(encoded)}"
    except LedgerError as error:
        cause = str(error.args[0])
    raise PayloadError(Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS, "", f"does not fit a statement: {cause}")


def validate_signable(kind: str, sub: str, payload: Mapping[Any, Any]) -> None:
    """Raise PayloadError if no contract version would accept the statement. The error is that of the newest version."""
    validate_subject(kind, sub)
    try:
        validate_payload(kind, payload)
    except PayloadError:
        name, event = kind_parts(kind)
        older = (contract.schemas.get(event) for contract in newest_first(name))
        if not any(schema is not None and _accepts(schema, payload) for schema in older):
            raise
    fault = _declaration_fault(payload) if kind.startswith("declaration.") else None
    if fault is not None:
        raise PayloadError(fault[0], "", fault[1])
    validate_size(kind, sub, payload)


def _declaration_fault(payload: Mapping[Any, Any]) -> Fault | None:
    # These import the schemas of a declaration, which a truck or a lane never needs.
    from comity._contracts.declaration.newest import MAX_DOCUMENTS, consistency_fault, figures_fault
    from comity._contracts.declaration.sealed_field_rules import sealed_fields_fault

    if "content" in payload:
        content = payload["content"]
        return consistency_fault(content) or sealed_fields_fault(content, max_documents=MAX_DOCUMENTS)
    return figures_fault(payload["figures"]) if "figures" in payload else None


def _accepts(schema: Schema, payload: Mapping[str, object]) -> bool:
    try:
        schema.check("", payload)
    except PayloadError:
        return False
    return True
