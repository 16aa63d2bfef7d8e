"""Sealed documents: invoices, certificates and waybills that only the two authorities and the declarant can read.

    file        = MAGIC || length of header (2 bytes, big-endian) || header || body
    header      = [subject, key_commitment, [[recipient, kid, box], ...], sealed description]     deterministic CBOR
    box         = the file key in a sealed box (libsodium crypto_box_seal); recipients in the order of their names
    description = [name, media type, size, SHA-256 of the plain file]                             deterministic CBOR

Description and body are padded (ISO/IEC 7816-4) and encrypted under a random file key with XChaCha20-Poly1305. The
subject is associated data, so a document cannot be moved to another declaration. The header commits to the file key,
so all recipients who can open a document read the same bytes. The header alone is enough to list a document.

Does not: say who sent a document. The signed statement that names its hash does.

## Documents

A document is any file of up to 16 MiB. It is encrypted for the two authorities on the sender's machine, with its name
and type. A declarant who wants to decrypt it too makes an envelope key of its own, and attaches with `--declarant-key`.

The content of a declaration can name 64 documents. `comity document attach` adds up to 256 more, without changing the
version or its recognition. At most 192 of those can be the declarant's, so that there is always room for customs.

The hash of a readable invoice would let anybody test guesses of its prices. So a declaration cites a document by the
hash of its *sealed* file. If the file is not attached, the whole reference is sealed instead. That is impossible for an
agency's certificate, so attach its file, or give no hash.
"""

import hashlib
import mimetypes
import re
import secrets
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

from nacl.bindings import sodium_pad, sodium_unpad
from nacl.exceptions import CryptoError
from nacl.public import SealedBox
from nacl.secret import Aead

from comity._api.documents.attachments.envelope import (
    MAX_RECIPIENTS,
    MAX_SUBJECT_CHARS,
    SEAL_BYTES,
    EnvelopePrivateKey,
    RecipientBox,
    find_box,
    parse_boxes,
    seal_boxes,
)
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue

MAX_DOCUMENT_BYTES = 16 * 1024 * 1024
MAX_FILE_NAME_BYTES = 255
# The recipient name of the declarant's own copy. No authority can have it: their names have no parentheses.
DECLARANT = "(declarant)"
UNKNOWN_MEDIA_TYPE = "application/octet-stream"

_MAGIC = b"comity document 1\n"
_LENGTH_BYTES = 2
_HEADER_START = len(_MAGIC) + _LENGTH_BYTES
_DESCRIPTION_PADDING_BYTES = 512
_BODY_PADDING_BYTES = 4096
_AEAD_OVERHEAD_BYTES = Aead.NONCE_SIZE + Aead.MACBYTES
_HASH_BYTES = 32
# The beginning of a file that is certain to include its whole header.
MAX_HEAD_BYTES = 4096
MAX_SEALED_DOCUMENT_BYTES = MAX_HEAD_BYTES + MAX_DOCUMENT_BYTES + _BODY_PADDING_BYTES + _AEAD_OVERHEAD_BYTES

_MEDIA_TYPE = re.compile(r"[a-z0-9][a-z0-9!#$&^_.+-]{0,39}/[a-z0-9][a-z0-9!#$&^_.+-]{0,99}", re.ASCII)
# Python's own table lacks the first two, and the system's table differs from machine to machine.
_MEDIA_TYPES = {
    ".xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
    ".docx": "application/vnd.openxmlformats-officedocument.wordprocessingml.document",
    ".xml": "application/xml",
    ".rtf": "application/rtf",  # Python's table differs between versions
}


@dataclass(frozen=True, slots=True)
class Document:
    """A readable file. The sender chose `name`: pass it through `safe_file_name` before using it as a path."""

    name: str
    media_type: str
    data: bytes


@dataclass(frozen=True, slots=True)
class Description:
    """What a recipient learns from the header. `size_bytes` and `sha256` are those of the plain file."""

    name: str
    media_type: str
    size_bytes: int
    sha256: bytes


@dataclass(frozen=True, slots=True)
class SealedDocument:
    """The file to upload. A statement refers to it by `sha256`."""

    raw: bytes
    sha256: bytes


@dataclass(frozen=True, slots=True)
class DocumentHeader:
    """The part of a sealed document that anybody can parse. The body begins at `body_start`."""

    subject: str
    key_commitment: bytes
    boxes: tuple[RecipientBox, ...]
    sealed_description: bytes
    body_start: int


def media_type_of(name: str) -> str:
    """Return the media type that a file name's extension stands for."""
    suffix = Path(name).suffix.lower()
    return _MEDIA_TYPES.get(suffix) or mimetypes.MimeTypes().types_map[True].get(suffix, UNKNOWN_MEDIA_TYPE)


def read_document(path: Path, media_type: str | None = None) -> Document:
    """Read a file to be sealed. Raises OSError, or Misuse if it is empty or too large."""
    with path.open("rb") as file:
        data = file.read(MAX_DOCUMENT_BYTES + 1)
    # A name in a legacy encoding reaches Python as surrogates, which CBOR text cannot carry.
    name = path.name.encode(errors="replace")[-MAX_FILE_NAME_BYTES:].decode(errors="ignore")
    document = Document(name, media_type or media_type_of(name), data)
    _check(document)
    return document


def safe_file_name(name: str) -> str:
    """Reduce a sender's file name to one harmless path component, on every operating system."""
    last = re.split(r"[/\\]", name)[-1]
    cleaned = "".join(char if char.isprintable() and char not in '<>:"|?*' else "_" for char in last)
    cleaned = cleaned.lstrip(" .-").rstrip(" .")
    is_device = re.fullmatch(r"(?i)(con|prn|aux|nul|com\d|lpt\d) *(\..*)?", cleaned)
    return f"_{cleaned}" if is_device else cleaned or "document"


def seal_document(
    subject: str, document: Document, keys: Mapping[str, bytes], declarant_key: bytes | None = None
) -> SealedDocument:
    """Encrypt a document about the declaration `subject`.

    `keys` maps each authority to its X25519 key (`api.documents.attachments.sealing.proven_envelope_keys`). With
    `declarant_key`, the declarant can open the document without a gateway's help. Raises Misuse for a document outside
    the limits.
    """
    _check(document)
    if not 1 <= len(subject) <= MAX_SUBJECT_CHARS:
        raise Misuse(f"subject: expected 1 to {MAX_SUBJECT_CHARS} characters, got {len(subject)}")
    if not 1 <= len(keys) <= MAX_RECIPIENTS:
        raise Misuse(f"a document is for 1 to {MAX_RECIPIENTS} authorities, got {len(keys)}")
    recipients = dict(keys) if declarant_key is None else {**keys, DECLARANT: declarant_key}
    file_key = secrets.token_bytes(Aead.KEY_SIZE)
    boxes = tuple((box.authority, box.kid, box.sealed) for box in seal_boxes(file_key, recipients))
    described = encode((document.name, document.media_type, len(document.data), _sha256(document.data)))
    description = _encrypt(file_key, "description", subject, sodium_pad(described, _DESCRIPTION_PADDING_BYTES))
    header = encode((subject, _commit_to(file_key), boxes, description))
    body = _encrypt(file_key, "body", subject, sodium_pad(document.data, _BODY_PADDING_BYTES))
    raw = b"".join((_MAGIC, len(header).to_bytes(_LENGTH_BYTES, "big"), header, body))
    return SealedDocument(raw, _sha256(raw))


def parse_document_header(raw: bytes) -> DocumentHeader:
    """Parse the header from a sealed document, or from its first `MAX_HEAD_BYTES`. Raises Malformed."""
    if not raw.startswith(_MAGIC):
        raise Malformed("bad_document", "expected a sealed document: `comity document attach` seals a file")
    body_start = _HEADER_START + int.from_bytes(raw[len(_MAGIC) : _HEADER_START], "big")
    if body_start > min(len(raw), MAX_HEAD_BYTES):
        raise Malformed("bad_document", "the header is truncated or too long")
    value = decode(raw[_HEADER_START:body_start], max_bytes=MAX_HEAD_BYTES)
    if not isinstance(value, list) or len(value) != 4:
        raise Malformed("bad_document", "expected [subject, key commitment, boxes, description]")
    subject, commitment, rows, description = value
    if not isinstance(subject, str) or not 1 <= len(subject) <= MAX_SUBJECT_CHARS:
        raise Malformed("bad_document", f"subject: expected 1 to {MAX_SUBJECT_CHARS} characters")
    if not isinstance(commitment, bytes) or len(commitment) != _HASH_BYTES:
        raise Malformed("bad_document", f"key commitment: expected {_HASH_BYTES} bytes")
    if not isinstance(description, bytes) or not _is_padded(len(description), _DESCRIPTION_PADDING_BYTES):
        raise Malformed("bad_document", "the description has the wrong length")
    boxes = parse_boxes(rows, "bad_document", MAX_RECIPIENTS + 1, SEAL_BYTES + Aead.KEY_SIZE)
    return DocumentHeader(subject, commitment, boxes, description, body_start)


def check_sealed_document(raw: bytes) -> DocumentHeader:
    """Check the form of a whole sealed document, as far as that is possible without a key. Raises Malformed."""
    header = parse_document_header(raw)
    if len(raw) > MAX_SEALED_DOCUMENT_BYTES or not _is_padded(len(raw) - header.body_start, _BODY_PADDING_BYTES):
        raise Malformed("bad_document", "the body is truncated or has the wrong length")
    return header


def describe_document(header: DocumentHeader, keys: Iterable[EnvelopePrivateKey]) -> Description:
    """Decrypt name, type, size and hash with whichever of `keys` the document is sealed to. Raises Untrue."""
    return _describe(header, _file_key(header, keys))


def open_document(raw: bytes, keys: Iterable[EnvelopePrivateKey], subject: str | None = None) -> Document:
    """Decrypt a document with whichever of `keys` it is sealed to.

    Raises Malformed for other bytes. Raises Untrue if no key fits, if it was altered, or if it is not about `subject`.
    """
    header = check_sealed_document(raw)
    if subject is not None and header.subject != subject:
        raise Untrue("document_of_other_subject", f"expected a document about {subject!r}")
    file_key = _file_key(header, keys)
    description = _describe(header, file_key)
    data = _decrypt(file_key, "body", header.subject, raw[header.body_start :], _BODY_PADDING_BYTES)
    if (len(data), _sha256(data)) != (description.size_bytes, description.sha256):
        raise Untrue("document_does_not_open", "the file is not the one that its header describes")
    return Document(description.name, description.media_type, data)


def _check(document: Document) -> None:
    if not document.data:
        raise Misuse(f"{document.name!r:.80} is empty")
    if len(document.data) > MAX_DOCUMENT_BYTES:
        limit = f"{MAX_DOCUMENT_BYTES} bytes ({MAX_DOCUMENT_BYTES >> 20} MiB)"
        raise Misuse(f"{document.name!r:.80} is too large: expected at most {limit}; split or compress it")
    if not 1 <= len(document.name.encode(errors="replace")) <= MAX_FILE_NAME_BYTES:
        raise Misuse(f"file name: expected 1 to {MAX_FILE_NAME_BYTES} bytes, got {document.name!r:.80}")
    if not _MEDIA_TYPE.fullmatch(document.media_type):
        raise Misuse(f"media type: expected one such as application/pdf, got {document.media_type!r:.80}")


def _file_key(header: DocumentHeader, keys: Iterable[EnvelopePrivateKey]) -> bytes:
    box, key = find_box(header.boxes, keys)
    try:
        file_key = SealedBox(key.secret).decrypt(box.sealed)
    except CryptoError as error:
        raise Untrue("document_does_not_open", f"the key for {box.authority!r} cannot be decrypted") from error
    if len(file_key) != Aead.KEY_SIZE or _commit_to(file_key) != header.key_commitment:
        raise Untrue("document_does_not_open", f"the key for {box.authority!r} is not the one in the header")
    return file_key


def _describe(header: DocumentHeader, file_key: bytes) -> Description:
    plain = _decrypt(file_key, "description", header.subject, header.sealed_description, _DESCRIPTION_PADDING_BYTES)
    try:
        value = decode(plain, max_bytes=MAX_HEAD_BYTES)
    except LedgerError as error:
        raise Untrue("document_does_not_open", "the description is not well-formed") from error
    match value:
        case [str(name), str(media_type), int(size_bytes), bytes(sha256)] if (
            1 <= len(name.encode()) <= MAX_FILE_NAME_BYTES
            and _MEDIA_TYPE.fullmatch(media_type)
            and 1 <= size_bytes <= MAX_DOCUMENT_BYTES
            and len(sha256) == _HASH_BYTES
        ):
            return Description(name, media_type, int(size_bytes), sha256)
    raise Untrue("document_does_not_open", "expected a name, a media type, a size and a hash in the description")


def _encrypt(file_key: bytes, part: str, subject: str, padded: bytes) -> bytes:
    return bytes(Aead(file_key).encrypt(padded, encode((_MAGIC, part, subject))))


def _decrypt(file_key: bytes, part: str, subject: str, sealed: bytes, padding_bytes: int) -> bytes:
    try:
        return sodium_unpad(Aead(file_key).decrypt(sealed, encode((_MAGIC, part, subject))), padding_bytes)
    except CryptoError as error:
        raise Untrue("document_does_not_open", f"the {part} was altered, or belongs to another document") from error


def _is_padded(sealed_bytes: int, padding_bytes: int) -> bool:
    return sealed_bytes > _AEAD_OVERHEAD_BYTES and (sealed_bytes - _AEAD_OVERHEAD_BYTES) % padding_bytes == 0


def _commit_to(file_key: bytes) -> bytes:
    return _sha256(_MAGIC + file_key)


def _sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()
