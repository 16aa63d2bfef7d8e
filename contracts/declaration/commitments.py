"""Salted commitments: the ledger has only the hash of a private field, and each field can be opened separately.

A commitment is the SHA-256 of the deterministic CBOR array `[salt, name, value]`, with a secret 16-byte salt. Selective
disclosure uses the same construction: RFC 9901 (SD-JWT) section 4.2, and its CBOR form, draft-ietf-spice-sd-cwt. The
salt comes from a secure source and is used once (RFC 9901 section 9.3), so a price or an importer cannot be found by
guessing.

Guarantees: a commitment opens to one name and one value, as long as SHA-256 is collision resistant, and reveals nothing
while the salt is secret. An opening that does not match raises `Untrue`.

The caller supplies the salts. `contracts.declaration.private_fields` defines the fields, and
`api.documents.attachments.envelope` encrypts the openings for the two authorities.
"""

import hashlib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import cast

from comity._ledger.cbor import Encodable, Value, decode, encode
from comity._ledger.errors import Malformed, Misuse, Untrue

SALT_BYTES = 16
MAX_OPENINGS = 256  # for content without a goods list
# Five fields for each of 999 goods items, plus the declaration's other private fields.
MAX_OPENINGS_TOGETHER = 5_376
MAX_NAME_CHARS = 40
MAX_OPENINGS_BYTES = 1792 * 1024
# CBOR items. Sealed fields average more than three bytes per item, so the byte limit is reached first.
MAX_OPENINGS_ITEMS = MAX_OPENINGS_BYTES // 3

Salts = Callable[[int], bytes]


@dataclass(frozen=True, slots=True)
class Opening:
    """The salt, name and value behind one commitment. Anyone who has it can prove the field's value."""

    name: str
    salt: bytes
    value: Value

    def fields(self) -> tuple[Encodable, ...]:
        return (self.salt, self.name, self.value)

    @property
    def commitment(self) -> bytes:
        return hashlib.sha256(encode(self.fields())).digest()


def commit_fields(fields: Mapping[str, Value], salts: Salts) -> tuple[dict[str, bytes], tuple[Opening, ...]]:
    """Commit to each field separately, in name order. `salts(n)` must return n fresh secret bytes.

    Returns the commitments for the payload, and the openings, which the sender keeps and sends in an envelope.
    """
    if len(fields) > MAX_OPENINGS_TOGETHER:
        raise Misuse(f"too many private fields: expected at most {MAX_OPENINGS_TOGETHER}, got {len(fields)}")
    openings = []
    used: set[bytes] = set()
    for name in sorted(fields):
        salt = salts(SALT_BYTES)
        if type(salt) is not bytes or len(salt) != SALT_BYTES:
            raise Misuse(f"salt of {name}: expected {SALT_BYTES} bytes, got {len(salt)}")
        if salt in used:
            raise Misuse(f"salt of {name}: expected one that was not used before, got {salt.hex()} again")
        used.add(salt)
        openings.append(Opening(name, salt, fields[name]))
    return {opening.name: opening.commitment for opening in openings}, tuple(openings)


def check_opening(opening: Opening, commitments: Mapping[str, bytes]) -> None:
    """Raise Untrue unless the opening matches the commitment of the same name."""
    expected = commitments.get(opening.name)
    if expected is None:
        raise Untrue("field_not_committed", f"no commitment has the name {opening.name!r}")
    got = opening.commitment
    if got != expected:
        raise Untrue("commitment_differs", f"{opening.name}: expected {expected.hex()}, got {got.hex()}")


def check_openings(openings: Sequence[Opening], commitments: Mapping[str, bytes]) -> None:
    """Raise Untrue unless every commitment is opened exactly once."""
    for opening in openings:
        check_opening(opening, commitments)
    opened = {opening.name for opening in openings}
    unopened = sorted(set(commitments) - opened)
    if unopened or len(opened) != len(openings):
        raise Untrue("openings_incomplete", f"expected each commitment opened once, not opened: {unopened}")


def openings_value(openings: Sequence[Opening]) -> list[Encodable]:
    """Return openings in the CBOR form used in envelopes, disclosures and the sender's own file."""
    return [opening.fields() for opening in openings]


def openings_of(value: Value) -> tuple[Opening, ...]:
    """Validate and convert untrusted openings: `[[salt, name, value], ...]`, sorted by name without duplicates."""
    if not isinstance(value, list) or len(value) > MAX_OPENINGS_TOGETHER:
        raise Malformed("bad_openings", f"expected an array of at most {MAX_OPENINGS_TOGETHER} openings")
    openings: list[Opening] = []
    for fields in value:
        if not isinstance(fields, list) or len(fields) != 3:
            raise Malformed("bad_openings", "expected [salt, name, value] for each opening")
        salt, name, opened = fields
        if not isinstance(salt, bytes) or len(salt) != SALT_BYTES:
            raise Malformed("bad_openings", f"expected a salt of {SALT_BYTES} bytes")
        if not isinstance(name, str) or not 1 <= len(name) <= MAX_NAME_CHARS:
            raise Malformed("bad_openings", f"expected a name of 1 to {MAX_NAME_CHARS} characters")
        if openings and name <= openings[-1].name:
            raise Malformed("bad_openings", f"expected names in order, none twice, got {name!r} last")
        openings.append(Opening(name, salt, opened))
    return tuple(openings)


def encode_openings(openings: Sequence[Opening]) -> bytes:
    return encode(openings_value(openings))


def parse_openings(raw: bytes) -> tuple[Opening, ...]:
    """Decode the output of `encode_openings`. Raises Malformed for anything else."""
    return openings_of(decode(raw, max_bytes=MAX_OPENINGS_BYTES, max_items=MAX_OPENINGS_ITEMS))


def commitments_of(content: object) -> dict[str, bytes]:
    """Return the commitments in a payload's content by name, or an empty dict."""
    if not isinstance(content, dict):
        return {}
    found = {}
    listed = content.get("commitments")
    for entry in cast(list[object], listed) if isinstance(listed, list) else ():
        if isinstance(entry, dict) and isinstance(entry.get("name"), str) and isinstance(entry.get("sha256"), bytes):
            found[entry["name"]] = entry["sha256"]
    return found
