"""Parses PKCS #11 URIs (RFC 7512), which identify keys in hardware tokens.

    pkcs11:token=kz;object=log?module-path=/usr/lib/softhsm/libsofthsm2.so&pin-source=file:/run/pin

Guarantees: the PIN is never printed. An unsupported attribute is refused, not ignored. That includes the library's
description and the slot's name: token, serial, object and id are enough to find a key on any machine.

## Hardware keys

Commands, `validator.toml` and `comity.client.private_key` take a PKCS #11 URI
([RFC 7512](https://www.rfc-editor.org/rfc/rfc7512)) in place of
[a signing key's file](docs/guides/change.md#keys-in-hardware).

| part of the URI | selects |
| --- | --- |
| `token=`, `serial=`, `model=`, `manufacturer=`, `slot-id=` | the token |
| `object=`, `id=` | the key, by its label or its id (`%01%02`) |
| `?module-path=` | the library; otherwise `COMITY_PKCS11_MODULE` |
| `&pin-source=file:/…` | the file with the PIN; otherwise `COMITY_PKCS11_PIN` |
| `&pin-value=` | the PIN itself. Only in `validator.toml`, because all users can see command lines |

Other parts are refused. Quote the URI, and write spaces as `%20`.

If `comity keys check` lists `EdDSA` under `token_signs`, the token can store every signing key. With only `ES256`, it
can store those of officers, carriers and devices. A validator signs twice for each block, so a `signature_ms` above
about 20 delays finality.
"""

import os
import re
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote, unquote_to_bytes

from comity._ledger.errors import Malformed
from comity._ledger.parsing.text import UnparsableInput, decode_text

SCHEME = "pkcs11:"
PIN_VARIABLE = "COMITY_PKCS11_PIN"
MODULE_VARIABLE = "COMITY_PKCS11_MODULE"
MAX_URI_CHARS = 4096
MAX_PIN_BYTES = 1024

_PATH = ("token", "serial", "manufacturer", "model", "object", "id", "type", "slot-id")
_MAY_BE_EMPTY = ("token", "serial", "manufacturer", "model")
_QUERY = ("module-path", "pin-source", "pin-value")
# RFC 8089, with an empty or absent host. A bare path is also accepted.
_is_file = re.compile(r"(?:file:(?://)?)?/(?!/).*", re.DOTALL).fullmatch
_is_escaped_well = re.compile(r"(?:%[0-9A-Fa-f]{2}|[^%\s])*", re.ASCII).fullmatch


@dataclass(frozen=True, slots=True)
class TokenUri:
    """A parsed PKCS #11 URI. Attributes that were not given are empty or None."""

    token: str = ""
    serial: str = ""
    manufacturer: str = ""
    model: str = ""
    object: str = ""
    id: bytes = b""
    slot_id: int | None = None
    module_path: str = ""
    pin_source: str = ""
    pin_value: str = field(default="", repr=False)
    # Which of `token`, `serial`, `manufacturer` and `model` were given without a value: they match only an empty one.
    empty: frozenset[str] = frozenset()

    def __str__(self) -> str:
        """Format the URI, without its PIN."""
        path = {
            "token": self.token,
            "serial": self.serial,
            "manufacturer": self.manufacturer,
            "model": self.model,
            "object": self.object,
        }
        parts = [
            f"{name}={quote(value, safe=' ').replace(' ', '%20')}"
            for name, value in path.items()
            if value or name in self.empty
        ]
        if self.id:
            parts.append("id=" + "".join(f"%{byte:02x}" for byte in self.id))
        if self.slot_id is not None:
            parts.append(f"slot-id={self.slot_id}")
        query = {"module-path": self.module_path, "pin-source": self.pin_source}
        query_text = "&".join(f"{name}={quote(value, safe='/:')}" for name, value in query.items() if value)
        return SCHEME + ";".join(parts) + ("?" + query_text if query_text else "")

    @property
    def names_a_key(self) -> bool:
        """True if the URI identifies a key, and not only a token."""
        return bool(self.object or self.id)

    def module(self) -> str:
        """Return the path of the PKCS #11 library. Raises Malformed if none is configured."""
        path = self.module_path or os.environ.get(MODULE_VARIABLE, "")
        if not path:
            raise Malformed("bad_pkcs11_uri", f"{self}: expected ?module-path=, or the path in {MODULE_VARIABLE}")
        return path

    def pin(self) -> str | None:
        """Return the PIN, or None if none is configured. Raises Malformed or OSError if its file is invalid or
        unreadable.
        """
        if self.pin_value:
            return self.pin_value
        if not self.pin_source:
            return os.environ.get(PIN_VARIABLE) or None
        path = self.pin_source.removeprefix("file://").removeprefix("file:")
        with Path(path).open("rb") as file:
            data = file.read(MAX_PIN_BYTES + 1)
        try:
            pin = decode_text(data).removesuffix("\n")
        except UnparsableInput as error:
            raise Malformed("bad_pin", f"{path}: {error}") from error
        if not pin or "\n" in pin or len(data) > MAX_PIN_BYTES:
            raise Malformed("bad_pin", f"{path}: expected one line with the PIN and nothing else")
        return pin


def parse_token_uri(text: str) -> TokenUri:
    """Parse a PKCS #11 URI. Raises Malformed if it is invalid or has unsupported attributes. Errors never show the
    PIN.
    """
    if len(text) > MAX_URI_CHARS:
        raise _bad(f"too long: expected at most {MAX_URI_CHARS} characters, got {len(text)}")
    if not text.startswith(SCHEME):
        raise _bad(f"expected it to begin with {SCHEME}")
    path, _, query = text.removeprefix(SCHEME).partition("?")
    found = _attributes(path, ";", _PATH) | _attributes(query, "&", _QUERY)
    if found.pop("type", b"private") != b"private":
        raise _bad("type: expected private, or no type: signing needs a private key")
    slot = found.pop("slot-id", None)
    if slot is not None and not (slot.isdigit() and len(slot) < 20):
        raise _bad("slot-id: expected a number")
    raw_id = found.pop("id", b"")
    values = {}
    for name, value in found.items():
        try:
            values[name.replace("-", "_")] = value.decode()
        except UnicodeDecodeError as error:
            raise _bad(f"{name}: expected UTF-8") from error
    source = values.get("pin_source", "")
    if source and not _is_file(source):
        raise _bad("pin-source: expected an absolute path, as file:/run/pin; no program is run for a PIN")
    if source and "pin_value" in values:
        raise _bad("expected pin-source or pin-value, not both")
    empty = frozenset(name for name, value in values.items() if not value)
    return TokenUri(id=raw_id, slot_id=None if slot is None else int(slot), empty=empty, **values)


def _attributes(text: str, separator: str, known: tuple[str, ...]) -> dict[str, bytes]:
    found: dict[str, bytes] = {}
    for part in text.split(separator) if text else ():
        name, equals, value = part.partition("=")
        if name not in known:
            # An invalid name may be part of a PIN that contains `&`, so it is not shown.
            shown = name if equals and re.fullmatch(r"[a-z0-9-]{1,40}", name) else "something else"
            raise _bad(f"expected {', '.join(known)} {'after' if separator == '&' else 'before'} `?`, got {shown}")
        if name in found:
            raise _bad(f"{name}: is given twice")
        if not (value or (equals and name in _MAY_BE_EMPTY)) or not _is_escaped_well(value):
            raise _bad(f"{name}: expected text, with spaces and special characters percent-encoded (%20)")
        found[name] = unquote_to_bytes(value)
    return found


def _bad(why: str) -> Malformed:
    return Malformed("bad_pkcs11_uri", f"invalid PKCS #11 URI: {why}")
