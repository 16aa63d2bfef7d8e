"""The stored form of an attachment: a header with its kind, sender and time, a hash of these, and the content."""

import hashlib
from dataclasses import dataclass
from typing import cast

from comity._api.documents.attachments.kinds import HASH_BYTES, KINDS, AttachmentKind
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import Malformed, Untrue

MAGIC = b"comity attachment 1\n"
HEADER_LENGTH_BYTES = 2
MAX_HEADER_BYTES = 512
BLOCK_BYTES = 4096  # the block size of most file systems
_FIXED_BYTES = len(MAGIC) + HEADER_LENGTH_BYTES + HASH_BYTES
MAX_OVERHEAD_BYTES = _FIXED_BYTES + MAX_HEADER_BYTES
MAX_STORED_BYTES = MAX_OVERHEAD_BYTES + max(kind.max_bytes for kind in KINDS.values())


@dataclass(frozen=True, slots=True)
class AttachmentInfo:
    """The metadata of a stored attachment."""

    sha256: bytes
    kind: AttachmentKind
    by: str
    stored_s: int
    size_bytes: int

    @property
    def taken_bytes(self) -> int:
        """The disk space that the file uses, in whole blocks, assuming the longest possible header."""
        return -(-(MAX_OVERHEAD_BYTES + self.size_bytes) // BLOCK_BYTES) * BLOCK_BYTES


def taken_bytes_sql(size_bytes: str) -> str:
    """Return `AttachmentInfo.taken_bytes` as an SQL expression of a column."""
    return f"({size_bytes} + {MAX_OVERHEAD_BYTES + BLOCK_BYTES - 1}) / {BLOCK_BYTES} * {BLOCK_BYTES}"


def encode_stored(entry: AttachmentInfo, data: bytes) -> bytes:
    header = encode((entry.kind.name, entry.by, entry.stored_s))
    return MAGIC + len(header).to_bytes(HEADER_LENGTH_BYTES, "big") + hashlib.sha256(header).digest() + header + data


def parse_header(sha256: bytes, head: bytes, total_bytes: int) -> AttachmentInfo:
    """Parse the first `MAX_OVERHEAD_BYTES` of a stored file. Raises Malformed."""
    length = int.from_bytes(head[len(MAGIC) : len(MAGIC) + HEADER_LENGTH_BYTES], "big")
    if not head.startswith(MAGIC) or not 0 < length <= MAX_HEADER_BYTES:
        raise Malformed("bad_attachment_file", "not an attachment file: the header is missing or invalid")
    header = head[_FIXED_BYTES : _FIXED_BYTES + length]
    if hashlib.sha256(header).digest() != head[_FIXED_BYTES - HASH_BYTES : _FIXED_BYTES]:
        raise Malformed("bad_attachment_file", "the file header is corrupt: its hash does not match")
    kind, by, stored_s = cast("tuple[str, str, int]", decode(header))
    if kind not in KINDS:
        raise Malformed("bad_attachment_file", f"expected one of {', '.join(KINDS)}, got {kind!r:.40}")
    return AttachmentInfo(sha256, KINDS[kind], by, stored_s, total_bytes - _FIXED_BYTES - length)


def decode_stored(sha256: bytes, raw: bytes) -> tuple[AttachmentInfo, bytes]:
    """Return the metadata and the content of a stored file. Raises Malformed, or Untrue if the hash differs."""
    entry = parse_header(sha256, raw[:MAX_OVERHEAD_BYTES], len(raw))
    data = raw[len(raw) - entry.size_bytes :]
    if hashlib.sha256(data).digest() != sha256:
        raise Untrue("attachment_hash_differs", "the file content is corrupt: its hash does not match")
    return entry, data
