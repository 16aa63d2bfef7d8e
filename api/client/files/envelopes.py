"""Seals the private fields of a payload into an envelope, and opens an envelope with an authority's own key.

Without a client, nothing here needs more than the light install.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from comity._api.client.errors import NotFound
from comity._api.documents.attachments import kinds
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.opening import decrypt_openings, open_sealed
from comity._api.documents.attachments.sealing import proven_envelope_keys, unseal_content
from comity._api.documents.formats.lodging import seal_prepared
from comity._api.documents.formats.preparing import LODGE, Draft, prepare, seals_texts
from comity._api.runtime.failures import RefusedError, UsageError
from comity._contracts.declaration.commitments import Opening, parse_openings
from comity._contracts.declaration.private_fields import ENVELOPE, every_private_field
from comity._contracts.declaration.record import content_of
from comity._contracts.kernel.plain_view import plain_json_view
from comity._contracts.kernel.schema import PayloadError
from comity._ledger import cbor
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.statement import Statement, parse_statement

if TYPE_CHECKING:
    from comity._api.client.http import Client

EVERY_FIELD = "all"


@dataclass(frozen=True, slots=True)
class SealedPayload:
    """The encoded files of a sealed payload. `goods_list` is set if its `goods_items` do not fit in a statement."""

    payload: bytes
    envelope: bytes
    openings: bytes
    goods_list: bytes | None
    goods_items: int
    fields: list[str]
    warnings: Sequence[str]
    # The payload did not say whether it is a new declaration, and was taken for one.
    is_presumed_new: bool


def authority_keys(client: Client, policy: bytes) -> dict[str, bytes]:
    """Return the authorities' present envelope keys. Raises RefusedError unless the policy proves them."""
    try:
        return proven_envelope_keys(client, policy)
    except LedgerError as error:
        raise RefusedError(str(error)) from error


def seal_payload(
    ucr: str, payload: dict[Any, Any], names: Sequence[str], keys: Mapping[str, bytes], client: Client | None
) -> SealedPayload:
    """Seal the named fields, or else the usual ones and those that the gateway's present version seals.

    Raises UsageError if the payload is invalid.
    """
    if not isinstance(payload.get("content"), dict):
        raise UsageError("expected a payload with a map `content`")
    present = None
    if client is not None and "home" not in payload:
        with suppress(NotFound):
            present = dict(client.declaration(ucr)["record"])
    is_presumed_new = payload.keys() == {"content"} and present is None
    # Only `comity sign` learns the kind and checks the other fields. All new versions are sealed alike.
    kind = LODGE if "home" in payload or is_presumed_new else "declaration.request_amendment"
    try:
        chosen = every_private_field(payload["content"]) if EVERY_FIELD in names else names
        prepared = prepare(Draft(kind, ucr, payload), present, chosen)
        sealed = seal_prepared(prepared, keys)
    except (LedgerError, PayloadError, KeyError, TypeError) as error:
        raise UsageError(str(error)) from error
    if not sealed.openings:
        raise UsageError("expected at least one field to conceal, got none")
    uploads = {each.kind.name: each.data for each in sealed.uploads}
    return SealedPayload(
        payload=cbor.encode(sealed.payload),
        envelope=uploads[kinds.ENVELOPE.name],
        openings=sealed.openings,
        goods_list=uploads.get(kinds.GOODS.name),
        goods_items=sealed.payload["content"].get("goods_list", {}).get("items", 0),
        fields=[opening.name for opening in parse_openings(sealed.openings)],
        warnings=prepared.warnings,
        is_presumed_new=is_presumed_new,
    )


def open_signed_envelope(
    statement: Statement, envelope: bytes, goods_list: bytes | None, key: EnvelopePrivateKey
) -> tuple[tuple[Opening, ...], dict[str, Any]]:
    """Return an envelope's fields and the whole content. Raises RefusedError unless the statement commits to them."""
    content: Any = statement.payload.get("content")
    try:
        if not isinstance(content, dict) or not isinstance(content.get(ENVELOPE), bytes):
            raise Untrue("envelope_not_expected", f"{statement.kind} about {statement.sub} refers to no envelope")
        openings = decrypt_openings(statement.sub, content[ENVELOPE], envelope, [key])
        return openings, unseal_content(statement.sub, content, openings, goods_list)
    except LedgerError as error:
        raise RefusedError(str(error)) from error


def open_content(client: Client, ucr: str, keys: Sequence[EnvelopePrivateKey]) -> dict[str, Any]:
    """Return a declaration's content as `Client.open_content` does. With `keys`, the gateway opens nothing."""
    files = client.documents(ucr) if keys else []
    named_in = next((each["statement"] for each in files if each["kind"] != "document"), None)
    if named_in is None:  # with keys, this means that nothing is sealed
        return client.open_content(ucr)
    head = {"subject": ucr, "version": client.declaration(ucr)["record"]["version"], "statement": named_in}
    try:
        statement = parse_statement(client.statement(named_in).raw)
        signed: Any = statement.payload.get("content")
        if statement.sub != ucr or not isinstance(signed, dict):
            raise Untrue("content_refused", f"expected a statement with a content of {ucr}, got {statement.kind}")
        content = open_sealed(ucr, signed, lambda sha256: client.attachment(sha256.hex(), statement_id=named_in), keys)
        return {**head, "content": plain_json_view(content), "seal_all": seals_texts(content_of(signed))}
    except LedgerError as error:
        raise RefusedError(str(error)) from error
