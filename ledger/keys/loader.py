"""Loads a private signing key from a PEM file, or from the hardware token that a PKCS #11 URI names.

    key = private_key("truck.key")
    key = private_key("pkcs11:token=truck;object=device?pin-source=file:/run/pin")

A key file may contain such a URI instead of a key, so a hardware key can be used in a folder of key files.
"""

from pathlib import Path
from typing import TYPE_CHECKING

from comity._ledger.algorithms import PrivateKey
from comity._ledger.algorithms.pkcs8 import MAX_PEM_BYTES
from comity._ledger.errors import Malformed
from comity._ledger.keys.token_uri import SCHEME, TokenUri, parse_token_uri
from comity._ledger.parsing.text import decode_pem

if TYPE_CHECKING:
    from comity._ledger.tlog.note import NoteSigner

# The location of a key: a file, or an object in a hardware token.
KeyLocation = Path | TokenUri


def parse_key_location(text: str, folder: Path | None = None) -> KeyLocation:
    """Parse a key location: a PKCS #11 URI, or else a file path relative to `folder`. Raises Malformed."""
    if text.startswith(SCHEME):
        return parse_token_uri(text)
    return Path(text) if folder is None else (folder / text).resolve()


def private_key(place: KeyLocation | str) -> PrivateKey:
    """Load a private signing key from a file or a hardware token.

    Args:
        place: A PKCS #11 URI, or the path of a file that contains an unencrypted PKCS #8 key in PEM or such a URI.

    Returns:
        The key, Ed25519 or P-256.

    Raises:
        OSError: The file cannot be read.
        Malformed: The file or URI is invalid, or does not name a supported key.
        KeyUnavailable: The hardware token is absent, does not respond or refuses the PIN.
    """
    if isinstance(place, str):
        place = parse_key_location(place)
    if isinstance(place, TokenUri):
        from comity._ledger.keys.token import token_key

        return token_key(place)
    with place.open("rb") as file:
        data = file.read(MAX_PEM_BYTES + 1)
    if len(data) > MAX_PEM_BYTES:
        raise Malformed("too_large", f"expected a private key of at most {MAX_PEM_BYTES} bytes")
    return parse_key_file(data)


def parse_key_file(data: bytes) -> PrivateKey:
    """Load a key from the contents of a key file: PEM or a PKCS #11 URI. Raises as `private_key` does."""
    text = decode_pem(data)
    if text.startswith(SCHEME.encode()):
        return private_key(text.decode().strip())
    return PrivateKey.from_pem(text)


def format_key_file(key: PrivateKey | NoteSigner) -> bytes:
    """Return the contents of a key file for this key: unencrypted PEM, or the URI of a hardware key."""
    from comity._ledger.keys.token import TokenSigner

    return f"{key.signer.uri}\n".encode() if isinstance(key.signer, TokenSigner) else key.to_pem()
