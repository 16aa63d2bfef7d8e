"""The kinds of attachment: files that statements name by their SHA-256, and that are not on the ledger.

Gateways and clients use this module. It needs neither grpc nor fastapi.
"""

from collections.abc import Callable
from dataclasses import dataclass

from comity._api.documents.attachments.documents import MAX_SEALED_DOCUMENT_BYTES, check_sealed_document
from comity._api.documents.attachments.envelope import MAX_ENVELOPE_BYTES, parse_envelope
from comity._api.documents.attachments.recall_list import MAX_RECALL_LIST_BYTES, parse_recall_list
from comity._contracts.declaration.goods_list import MAX_GOODS_LIST_BYTES, parse_goods_list
from comity._contracts.escort.telemetry import MAX_TELEMETRY_BYTES, parse_telemetry
from comity._contracts.queries.attachment_references import attachment_references
from comity._ledger.errors import Malformed, Misuse

HASH_BYTES = 32
MAX_PHOTO_BYTES = 4 * 1024 * 1024


@dataclass(frozen=True, slots=True)
class AttachmentKind:
    """A kind of attachment, with its media type, size limit and format check."""

    name: str
    media_type: str
    max_bytes: int
    check: Callable[[bytes], object]
    roles: frozenset[str]  # the roles that may upload it


TELEMETRY = AttachmentKind(
    "telemetry",
    "application/comity.telemetry.v1+cbor",
    MAX_TELEMETRY_BYTES,
    parse_telemetry,
    frozenset({"truck", "eseal", "terminal", "customs.officer", "customs.system"}),
)
ENVELOPE = AttachmentKind(
    "envelope",
    "application/comity.envelope.v1+cbor",
    MAX_ENVELOPE_BYTES,
    parse_envelope,
    frozenset({"declarant", "customs.officer", "customs.system"}),
)


def check_photo(data: bytes) -> None:
    """Raise Malformed unless the data starts with the JPEG signature. The image is not decoded."""
    if not data.startswith(b"\xff\xd8\xff"):
        raise Malformed("bad_photo", "expected a JPEG picture")


PHOTO = AttachmentKind(
    "photo",
    "image/jpeg",
    MAX_PHOTO_BYTES,
    check_photo,
    frozenset({"terminal", "truck", "customs.officer", "customs.system"}),
)
GOODS = AttachmentKind(
    "goods",
    "application/comity.goods.v1+cbor",
    MAX_GOODS_LIST_BYTES,
    parse_goods_list,
    frozenset({"declarant", "customs.officer", "customs.system"}),
)
DOCUMENT = AttachmentKind(
    "document",
    "application/comity.document.v1",
    MAX_SEALED_DOCUMENT_BYTES,
    check_sealed_document,
    frozenset({"agency", "declarant", "customs.officer", "customs.system"}),
)
RECALL_LIST = AttachmentKind(
    "recall",
    "application/comity.recall.v1",
    MAX_RECALL_LIST_BYTES,
    parse_recall_list,
    frozenset({"customs.officer", "customs.system"}),
)
KINDS = {kind.name: kind for kind in (TELEMETRY, ENVELOPE, PHOTO, GOODS, DOCUMENT, RECALL_LIST)}
KIND_OF_MEDIA_TYPE = {kind.media_type: kind for kind in KINDS.values()}
# What devices upload, and may therefore upload in parts.
RESUMABLE_MEDIA_TYPES = (TELEMETRY.media_type, PHOTO.media_type)


def kind_of(media_type: str) -> AttachmentKind:
    """Return the attachment kind for a media type. Raises Misuse for an unknown one."""
    kind = KIND_OF_MEDIA_TYPE.get(media_type)
    if kind is None:
        raise Misuse(f"expected {' or '.join(KIND_OF_MEDIA_TYPE)}, got {media_type[:80]!r}")
    return kind


def references_of(kind: str, payload: object) -> dict[bytes, AttachmentKind]:
    """Return the files that a statement names by hash, each with its kind."""
    return {sha256: KINDS[name] for sha256, name in attachment_references(kind, payload).items()}
