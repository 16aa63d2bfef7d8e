"""The envelope: an encrypted file with the hidden fields of a declaration, which only the two authorities can open.

    envelope  = [1, subject, [[authority, kid, box], ...]]      deterministic CBOR, recipients in the order of names
    box       = sealed box (libsodium crypto_box_seal: X25519, XSalsa20-Poly1305) of the padded plaintext
    plaintext = [1, subject, [[salt, name, value], ...]]

Promises: only the owner of the private key can open a box. The statement has the SHA-256 of the envelope, and the
plaintext names its subject, so an envelope cannot be exchanged for another. The plaintext is padded to a multiple of
`PADDING_BYTES` (ISO/IEC 7816-4), so its length does not show the length of a name.

Does not: prove that the sender is honest, or who the sender is; the signature of the statement shows that. Each
authority opens its own box, and compares the fields with the commitments
(`contracts.declaration.private_fields.reveal`). Nobody else can check the box of the other authority.
"""

import hashlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
    load_pem_public_key,
)
from nacl.bindings import sodium_pad, sodium_unpad
from nacl.exceptions import CryptoError
from nacl.public import PrivateKey, PublicKey, SealedBox

from comity._contracts.declaration.commitments import (
    MAX_OPENINGS_BYTES,
    MAX_OPENINGS_ITEMS,
    Opening,
    openings_of,
    openings_value,
)
from comity._contracts.registry.envelope_keys import X25519_KEY_BYTES, envelope_kid
from comity._ledger.algorithms.pkcs8 import parse_private_key
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import LedgerError, Malformed, Misuse, Untrue

FORMAT = 1
MAX_RECIPIENTS = 4
MAX_SUBJECT_CHARS = 64
MAX_NAME_CHARS = 64
PADDING_BYTES = 512
SEAL_BYTES = 48  # an ephemeral public key and a tag
KID_BYTES = 32
MAX_BOX_BYTES = MAX_OPENINGS_BYTES + MAX_SUBJECT_CHARS + PADDING_BYTES + SEAL_BYTES
MAX_ENVELOPE_ITEMS = 4 + 4 * MAX_RECIPIENTS
MAX_ENVELOPE_BYTES = MAX_RECIPIENTS * (MAX_BOX_BYTES + KID_BYTES + MAX_NAME_CHARS + 16) + MAX_SUBJECT_CHARS + 16


@dataclass(frozen=True, slots=True)
class RecipientBox:
    """One encrypted copy of the plaintext, for the authority that owns the key `kid`."""

    authority: str
    kid: bytes
    sealed: bytes


@dataclass(frozen=True, slots=True)
class Envelope:
    subject: str
    boxes: tuple[RecipientBox, ...]

    def encode(self) -> bytes:
        return encode((FORMAT, self.subject, tuple((box.authority, box.kid, box.sealed) for box in self.boxes)))

    @property
    def sha256(self) -> bytes:
        return hashlib.sha256(self.encode()).digest()


def seal_envelope(subject: str, openings: Sequence[Opening], keys: Mapping[str, bytes]) -> Envelope:
    """Encrypt the openings for each authority in `keys`, which maps names to current X25519 keys."""
    if not 1 <= len(keys) <= MAX_RECIPIENTS:
        raise Misuse(f"an envelope is for 1 to {MAX_RECIPIENTS} authorities, got {len(keys)}")
    plaintext = encode((FORMAT, subject, openings_value(openings)))
    if len(plaintext) > MAX_OPENINGS_BYTES:
        raise Misuse(f"private fields are too large: expected at most {MAX_OPENINGS_BYTES} bytes, got {len(plaintext)}")
    return Envelope(subject, seal_boxes(sodium_pad(plaintext, PADDING_BYTES), keys))


def seal_boxes(plaintext: bytes, keys: Mapping[str, bytes]) -> tuple[RecipientBox, ...]:
    """Encrypt `plaintext` once for each recipient's X25519 key, in the order of their names."""
    boxes = []
    for authority in sorted(keys):
        public = keys[authority]
        if len(public) != X25519_KEY_BYTES:
            raise Misuse(f"key of {authority}: expected {X25519_KEY_BYTES} bytes, got {len(public)}")
        try:
            boxes.append(RecipientBox(authority, envelope_kid(public), SealedBox(PublicKey(public)).encrypt(plaintext)))
        except (CryptoError, RuntimeError) as error:  # a small-order point: anybody could decrypt the box
            raise Misuse(f"key of {authority} cannot be used for encryption: {error}") from error
    return tuple(boxes)


def parse_envelope(raw: bytes) -> Envelope:
    """Parse an envelope without decrypting it. Raises Malformed unless it is in canonical form."""
    value = decode(raw, max_bytes=MAX_ENVELOPE_BYTES, max_items=MAX_ENVELOPE_ITEMS)
    if not isinstance(value, list) or len(value) != 3 or value[0] != FORMAT or value[0] is True:
        raise Malformed("bad_envelope", f"expected [{FORMAT}, subject, boxes]")
    _, subject, rows = value
    if not isinstance(subject, str) or not 1 <= len(subject) <= MAX_SUBJECT_CHARS:
        raise Malformed("bad_envelope", f"subject: expected 1 to {MAX_SUBJECT_CHARS} characters")
    return Envelope(subject, parse_boxes(rows, "bad_envelope", MAX_RECIPIENTS, MAX_BOX_BYTES))


def parse_boxes(rows: object, code: str, max_boxes: int, max_box_bytes: int) -> tuple[RecipientBox, ...]:
    """Parse `[[recipient, kid, box], ...]`. Raises Malformed under `code`."""
    if not isinstance(rows, list) or not 1 <= len(rows) <= max_boxes:
        raise Malformed(code, f"expected 1 to {max_boxes} boxes")
    boxes: list[RecipientBox] = []
    for row in rows:
        if not isinstance(row, list) or len(row) != 3:
            raise Malformed(code, "expected [authority, kid, box]")
        authority, kid, sealed = row
        if not isinstance(authority, str) or not 1 <= len(authority) <= MAX_NAME_CHARS:
            raise Malformed(code, f"authority: expected 1 to {MAX_NAME_CHARS} characters")
        if not isinstance(kid, bytes) or len(kid) != KID_BYTES:
            raise Malformed(code, f"kid: expected {KID_BYTES} bytes")
        if not isinstance(sealed, bytes) or not SEAL_BYTES < len(sealed) <= max_box_bytes:
            raise Malformed(code, f"box: expected {SEAL_BYTES + 1} to {max_box_bytes} bytes")
        if boxes and authority <= boxes[-1].authority:
            raise Malformed(code, "expected boxes in the order of the authorities' names, none twice")
        boxes.append(RecipientBox(authority, kid, sealed))
    return tuple(boxes)


def find_box(
    boxes: Sequence[RecipientBox], keys: Iterable[EnvelopePrivateKey]
) -> tuple[RecipientBox, EnvelopePrivateKey]:
    """Return a box that is sealed to one of `keys`, and that key. Raises Untrue if there is none."""
    by_kid = {key.kid: key for key in keys}
    for box in boxes:
        if box.kid in by_kid:
            return box, by_kid[box.kid]
    offered = ", ".join(kid.hex()[:16] for kid in by_kid)
    sealed_to = ", ".join(f"{box.authority} {box.kid.hex()[:16]}" for box in boxes)
    raise Untrue("not_for_this_key", f"no copy is for key {offered}; there are copies for {sealed_to}")


def open_envelope(envelope: Envelope, key: EnvelopePrivateKey) -> tuple[Opening, ...]:
    """Decrypt the box for `key` and return its openings. Raises Untrue if the box is missing or invalid."""
    box, _ = find_box(envelope.boxes, [key])
    try:
        plaintext = sodium_unpad(SealedBox(key.secret).decrypt(box.sealed), PADDING_BYTES)
        value = decode(plaintext, max_bytes=MAX_OPENINGS_BYTES, max_items=MAX_OPENINGS_ITEMS)
    except (CryptoError, ValueError, LedgerError) as error:
        raise Untrue(
            "box_does_not_open", f"cannot decrypt the copy for {box.authority} with this key: {error}"
        ) from error
    if not isinstance(value, list) or len(value) != 3 or value[0] != FORMAT or value[0] is True:
        raise Untrue("box_does_not_open", "expected openings in the copy, got something else")
    if value[1] != envelope.subject:
        raise Untrue("box_of_other_subject", f"expected openings about {envelope.subject!r}, got {value[1]!r:.80}")
    try:
        return openings_of(value[2])
    except Malformed as error:
        raise Untrue("box_does_not_open", str(error)) from error


class EnvelopePrivateKey:
    """An authority's key for envelopes: X25519, in a PKCS #8 PEM file."""

    def __init__(self, private: X25519PrivateKey) -> None:
        self._private = private
        self.public = private.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
        self.kid = envelope_kid(self.public)
        self.secret = PrivateKey(private.private_bytes(Encoding.Raw, PrivateFormat.Raw, NoEncryption()))

    @classmethod
    def generate(cls) -> EnvelopePrivateKey:
        return cls(X25519PrivateKey.generate())

    @classmethod
    def from_pem(cls, data: bytes) -> EnvelopePrivateKey:
        try:
            private = parse_private_key(data)
        except Malformed as error:
            raise Malformed("bad_private_key", error.args[0]) from error
        if not isinstance(private, X25519PrivateKey):
            raise Malformed("bad_private_key", "expected an X25519 key: `comity envelope new-key` makes one")
        return cls(private)

    def to_pem(self) -> bytes:
        return self._private.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())

    def public_pem(self) -> bytes:
        return self._private.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)


def public_key_of_pem(data: bytes) -> bytes:
    """Return the 32 raw bytes of a PEM-encoded X25519 public key."""
    try:
        public = load_pem_public_key(data)
    except (ValueError, TypeError, UnsupportedAlgorithm) as error:
        raise Malformed("bad_public_key", f"not a PEM public key: {error}") from error
    if not isinstance(public, X25519PublicKey):
        raise Malformed("bad_public_key", "expected an X25519 key: `comity envelope new-key` makes one")
    return public.public_bytes(Encoding.Raw, PublicFormat.Raw)
