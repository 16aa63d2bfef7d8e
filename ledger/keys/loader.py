"""Loads a private key for signing: from a PEM file, or from a token that a PKCS #11 URI names.

    key = private_key("truck.key")
    key = private_key("pkcs11:token=truck;object=device?pin-source=file:/run/pin")

A file may contain such a URI instead of a key. So a key in hardware can have its place in a folder, as other keys have.
"""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from comity.ledger.algorithms import PrivateKey
from comity.ledger.algorithms.pkcs8 import MAX_PEM_BYTES
from comity.ledger.errors import Malformed
from comity.ledger.keys.token_uri import SCHEME, TokenUri, parse_token_uri
from comity.ledger.parsing.text import pem_of

if TYPE_CHECKING:
    from comity.ledger.tlog.note import NoteSigner

# Where a key is: a file, or an object in a token.
KeyPlace = Path | TokenUri


def key_place(text: str, folder: Path | None = None) -> KeyPlace:
    """What a configuration or a command names: a PKCS #11 URI, else a file, relative to `folder`. Raises Malformed."""
    if text.startswith(SCHEME):
        return parse_token_uri(text)
    return Path(text) if folder is None else (folder / text).resolve()


def private_key(place: KeyPlace | str) -> PrivateKey:
    """The key. Raises OSError, Malformed, and KeyUnavailable if its token is away."""
    if isinstance(place, str):
        place = key_place(place)
    if isinstance(place, TokenUri):
        from comity.ledger.keys.token import token_key

        return token_key(place)
    with place.open("rb") as file:
        data = file.read(MAX_PEM_BYTES + 1)
    if len(data) > MAX_PEM_BYTES:
        raise Malformed("too_large", f"expected a private key of at most {MAX_PEM_BYTES} bytes")
    return key_of_file(data)


def key_of_file(data: bytes) -> PrivateKey:
    """The key of a file: in it, or where its URI says. Raises as `private_key` does."""
    text = pem_of(data)
    if text.startswith(SCHEME.encode()):
        return private_key(text.decode().strip())
    return PrivateKey.from_pem(text)


def file_of_key(key: PrivateKey | NoteSigner) -> bytes:
    """What a file holds that stands for this key: the key itself, unencrypted, or its URI."""
    from comity.ledger.keys.token import TokenSigner

    return f"{key.signer.uri}\n".encode() if isinstance(key.signer, TokenSigner) else key.to_pem()
