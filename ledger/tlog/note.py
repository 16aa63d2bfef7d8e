"""Formats and parses signed notes (C2SP signed-note): a text followed by signature lines.

Supported keys are Ed25519 of note types 0x01 (logs) and 0x04 (cosigners), ML-DSA-44 of type 0x06 (cosigners or logs),
and SM2 and GOST of type 0xff (cosigners). Type 0xff is for algorithms without an assigned number: an identifier
precedes the key. The identifier is part of `VerifierKey.public_key`, and so of the key's id and its vkey.

Each note has one canonical form: it is parsed, formatted again and compared. Parsing does not verify the signatures. Do
not trust the text until `ledger.tlog.policy` has verified the signature of a known key. Lines of unknown keys are kept
and ignored.
"""

import binascii
import re
from base64 import b64decode, b64encode
from dataclasses import dataclass
from functools import lru_cache
from hashlib import sha256
from typing import Protocol

from comity._ledger.algorithms import PrivateKey, Signer, eddsa, gost3410, mldsa44, sm2
from comity._ledger.errors import Malformed, Misuse, Untrue

MAX_NOTE_BYTES = 256 * 1024  # room for more than 16 post-quantum signatures of 5 kB
MAX_NOTE_SIGNATURES = 64
_FIRST_LINE_BYTES = 4096  # how far to search for the first line ending
MAX_KEY_NAME_BYTES = 255
MAX_VKEY_BYTES = 2048  # a name of 255 bytes, and the 1,313 of an ML-DSA-44 key as base64
KEY_ID_BYTES = 4
ED25519 = 0x01
COSIGNATURE_V1 = 0x04
SUBTREE_V1 = 0x06  # ML-DSA-44
IDENTIFIED = 0xFF
# Identifiers of the national algorithms. None is a prefix of another.
SM2_V1 = b"comity.cosignature.sm2.v1"
GOST_V1 = b"comity.cosignature.gost3410-2012-512.v1"
_KEY_ID_CACHE_SIZE = 1024  # a network has few keys, and every signature line needs a key id

_SIGNATURE_PREFIX = "— "
_find_control = re.compile(r"[\x00-\x09\x0b-\x1f]").search
# `\s` matches the same characters as `str.isspace`; a test checks this.
_find_invalid_name_char = re.compile(r"[+\s\x00-\x1f]").search


class _Scheme(Protocol):
    """The interface of a signature algorithm for signed notes."""

    @property
    def SIGNATURE_BYTES(self) -> int: ...
    def check_key(self, public_key: bytes, /) -> None: ...
    def verify(self, public_key: bytes, message: bytes, signature: bytes, /) -> None: ...


_TYPES = (ED25519, COSIGNATURE_V1, SUBTREE_V1, IDENTIFIED)
_IDENTIFIED: dict[bytes, _Scheme] = {SM2_V1: sm2, GOST_V1: gost3410}


@dataclass(frozen=True, slots=True)
class NoteSignature:
    """An unverified signature line: the signer's name, the key id and the signature."""

    name: str
    key_id: bytes
    signature: bytes


@dataclass(frozen=True, slots=True)
class Note:
    """A text, which ends in a newline, and its signature lines in their order."""

    text: str
    signatures: tuple[NoteSignature, ...]


def is_key_name(name: str) -> bool:
    """Return whether the text may name a key: not empty, no space of any script, no plus, no control character."""
    if not name or len(name) > MAX_KEY_NAME_BYTES or _find_invalid_name_char(name):
        return False
    try:
        return len(name.encode()) <= MAX_KEY_NAME_BYTES
    except UnicodeEncodeError:
        return False


def check_unaltered(code: str, data: bytes) -> None:
    """Raise Malformed, with advice, if an editor or mail program has changed a file's encoding or line endings.

    Such a file is invalid in any case; this check only gives a better message.
    """
    altered = None
    if data.startswith((b"\xff\xfe", b"\xfe\xff")):
        altered = "it is UTF-16"
    elif data.startswith(b"\xef\xbb\xbf"):
        altered = "it begins with a byte order mark"
    elif b"\r" in data[:_FIRST_LINE_BYTES].partition(b"\n")[0]:
        altered = "it has Windows line endings"
    if altered is not None:
        advice = "use the original file, or save it as UTF-8 without a byte order mark and with Unix line endings"
        raise Malformed(code, f"an editor or a mail program has changed the file: {altered}; {advice}")


def decode_base64(text: str, what: str) -> bytes:
    """Decode standard base64. Raises Malformed unless it is canonical."""
    try:
        data = b64decode(text.encode("ascii"), validate=True)
    except (binascii.Error, UnicodeEncodeError) as error:
        raise Malformed("bad_base64", f"{what} is not base64") from error
    if encode_base64(data) != text:
        raise Malformed("bad_base64", f"{what} is not canonical base64")
    return data


def encode_base64(data: bytes) -> str:
    """Return the bytes as standard base64."""
    return b64encode(data).decode("ascii")


def parse_decimal(text: str, what: str, maximum: int) -> int:
    """Parse ASCII digits without leading zeros. Raises Malformed if the text is invalid or above the maximum."""
    if not text.isascii() or not text.isdigit() or (text[0] == "0" and text != "0"):
        raise Malformed("bad_decimal", f"{what} is not a canonical decimal: got {text[:40]!r}")
    if len(text) > len(str(maximum)) or int(text) > maximum:
        got = text if len(text) <= 40 else f"a number of {len(text)} digits"
        raise Malformed("bad_decimal", f"{what} is too large: expected at most {maximum}, got {got}")
    return int(text)


def format_signature(signature: NoteSignature) -> str:
    """Return one signature line, with its newline."""
    return f"{_SIGNATURE_PREFIX}{signature.name} {encode_base64(signature.key_id + signature.signature)}\n"


def format_note(note: Note) -> bytes:
    """Return the note as it is stored and sent."""
    for signature in note.signatures:
        if not is_key_name(signature.name) or len(signature.key_id) != KEY_ID_BYTES or not signature.signature:
            raise Misuse(f"invalid signature line: name {signature.name!r}, key id {signature.key_id.hex()}")
    if not 1 <= len(note.signatures) <= MAX_NOTE_SIGNATURES or not note.text.endswith("\n"):
        raise Misuse(f"a note is text ending in a newline and 1 to {MAX_NOTE_SIGNATURES} signatures")
    return (note.text + "\n" + "".join(map(format_signature, note.signatures))).encode()


def parse_note(data: bytes) -> Note:
    """Parse a signed note, without verifying its signatures. Raises Malformed unless it is canonical."""
    if len(data) > MAX_NOTE_BYTES:
        raise Malformed("too_large", f"note is too large: expected at most {MAX_NOTE_BYTES} bytes, got {len(data)}")
    try:
        text = str(data, "utf-8")
    except UnicodeDecodeError as error:
        check_unaltered("bad_note", data)
        raise Malformed("bad_note", "note is not utf-8") from error
    if _find_control(text):
        check_unaltered("bad_note", data)
        raise Malformed("bad_note", "note contains a control character other than newline")
    blank = text.rfind("\n\n")
    if blank < 0 or not text.endswith("\n"):
        raise Malformed("bad_note", "note must be text, an empty line, and signature lines that end in a newline")
    lines = text[blank + 2 : -1].split("\n")
    if len(lines) > MAX_NOTE_SIGNATURES:
        raise Malformed("bad_note", f"too many signatures: expected at most {MAX_NOTE_SIGNATURES}, got {len(lines)}")
    note = Note(text[: blank + 1], tuple(map(_parse_signature, lines)))
    if format_note(note) != data:
        raise Malformed("bad_note", "note is not in its canonical form")
    return note


def _parse_signature(line: str) -> NoteSignature:
    name, space, encoded = line.removeprefix(_SIGNATURE_PREFIX).partition(" ")
    if not line.startswith(_SIGNATURE_PREFIX) or not space or not is_key_name(name):
        raise Malformed("bad_note", f"not a signature line: {line[:80]!r}")
    data = decode_base64(encoded, f"signature of {name}")
    if len(data) <= KEY_ID_BYTES:
        raise Malformed("bad_note", f"signature of {name} is too short: got {len(data)} bytes")
    return NoteSignature(name, data[:KEY_ID_BYTES], data[KEY_ID_BYTES:])


@lru_cache(_KEY_ID_CACHE_SIZE)
def key_id(name: str, algorithm: int, public_key: bytes) -> bytes:
    """Return the 4-byte key id used in signature lines. It identifies a key, but is not collision-resistant."""
    return sha256(name.encode() + b"\n" + bytes((algorithm,)) + public_key).digest()[:KEY_ID_BYTES]


@dataclass(frozen=True, slots=True)
class VerifierKey:
    """A public key for signed notes: name, signature type and key bytes.

    The bytes are 32 for Ed25519, 1,312 for ML-DSA-44, or an algorithm identifier followed by the key.
    """

    name: str
    algorithm: int
    public_key: bytes

    @property
    def key_id(self) -> bytes:
        """The id in this key's signature lines, 4 bytes."""
        return key_id(self.name, self.algorithm, self.public_key)

    @property
    def signature_bytes(self) -> int:
        """The length of this key's bare signatures."""
        return _scheme(self)[0].SIGNATURE_BYTES

    def check(self) -> None:
        """Raise Malformed unless the key is valid for its type."""
        scheme, key = _scheme(self)
        scheme.check_key(key)

    def verify(self, message: bytes, signature: bytes) -> None:
        """Raise Untrue unless the bare signature is valid for this key and message."""
        scheme, key = _scheme(self)
        try:
            scheme.verify(key, message, signature)
        except Untrue as error:
            raise Untrue("bad_signature", f"signature of {self.name} does not verify") from error


def _scheme(key: VerifierKey) -> tuple[_Scheme, bytes]:
    """Return a key's algorithm module and raw bytes. Raises Malformed for an unknown algorithm identifier."""
    if key.algorithm != IDENTIFIED:
        return (mldsa44 if key.algorithm == SUBTREE_V1 else eddsa), key.public_key
    for identifier, scheme in _IDENTIFIED.items():
        if key.public_key.startswith(identifier):
            return scheme, key.public_key.removeprefix(identifier)
    raise Malformed("unknown_algorithm", f"key of {key.name} uses an unsupported algorithm")


def format_vkey(key: VerifierKey) -> str:
    """Return the key as policies and configurations write it: name+id+base64(type || key)."""
    return f"{key.name}+{key.key_id.hex()}+{encode_base64(bytes((key.algorithm,)) + key.public_key)}"


def parse_vkey(text: str) -> VerifierKey:
    """Parse a verifier key (name+id+key). Raises Malformed if its type is unsupported or its id does not match."""
    if len(text) > MAX_VKEY_BYTES:
        raise Malformed("bad_vkey", f"vkey is too long: expected at most {MAX_VKEY_BYTES} characters, got {len(text)}")
    name, _, rest = text.partition("+")
    hexadecimal, plus, encoded = rest.partition("+")
    if not plus or not is_key_name(name):
        raise Malformed("bad_vkey", f"not a vkey, name+id+key: {text[:80]!r}")
    data = decode_base64(encoded, f"vkey of {name}")
    if not data or data[0] not in _TYPES:
        expected = ", ".join(f"{each:#04x}" for each in _TYPES)
        raise Malformed(
            "bad_vkey", f"vkey of {name} is of an unknown type: expected one of {expected}, got 0x{data[:1].hex()}"
        )
    key = VerifierKey(name, data[0], data[1:])
    try:
        key.check()
    except Malformed as error:
        raise Malformed("bad_vkey", f"vkey of {name} contains an invalid key: {error.args[0]}") from error
    if format_vkey(key) != text:
        raise Malformed(
            "bad_vkey", f"vkey of {name} has the wrong id: expected {key.key_id.hex()}, got {hexadecimal[:8]}"
        )
    return key


class NoteSigner:
    """An Ed25519 private key of a log or a cosigner. The key's name and type are passed with each use."""

    __slots__ = ("signer",)

    def __init__(self, seed: bytes) -> None:
        self.signer: Signer = eddsa.Signer(seed)

    @classmethod
    def generate(cls) -> NoteSigner:
        """Generate a new key."""
        signer = cls.__new__(cls)
        signer.signer = eddsa.Signer.generate()
        return signer

    @classmethod
    def of(cls, key: PrivateKey) -> NoteSigner:
        """Wrap a loaded private key, in memory or in hardware. Raises Malformed unless it is Ed25519."""
        if key.public.alg != eddsa.ALG:
            raise Malformed("unknown_algorithm", "expected an Ed25519 key: logs and cosigners support no other type")
        signer = cls.__new__(cls)
        signer.signer = key.signer
        return signer

    def to_pem(self) -> bytes:
        """Return the key as unencrypted PKCS #8; the caller must protect it. Raises Misuse if it is in hardware."""
        return self.signer.to_pem()

    @property
    def public_key(self) -> bytes:
        """The 32 bytes of the public key."""
        return self.signer.material

    def verifier(self, name: str, algorithm: int) -> VerifierKey:
        """Return the public key under a name and a signature type."""
        if not is_key_name(name) or algorithm not in (ED25519, COSIGNATURE_V1):
            raise Misuse(f"invalid key: name {name!r}, type {algorithm:#04x}")
        return VerifierKey(name, algorithm, self.public_key)

    def sign(self, message: bytes) -> bytes:
        """Return the bare Ed25519 signature of a message, 64 bytes."""
        return self.signer.sign(message)

    def __repr__(self) -> str:
        return f"NoteSigner(public_key={self.public_key.hex()})"
