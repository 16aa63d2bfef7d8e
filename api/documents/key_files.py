"""Reads a public key from the file that a user names."""

from pathlib import Path

from comity._api.runtime.failures import UsageError
from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.payload_files import is_cbor
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import LedgerError
from comity._ledger.keys.token_uri import SCHEME
from comity._ledger.parsing.text import decode_text


def read_public_key(path: Path) -> PublicKey:
    """Read a .pub file, or a public key as text, as in a list to enrol. An invalid file is a usage error."""
    if str(path).startswith(SCHEME):
        raise UsageError(
            "expected a .pub file, not the URI of a key in a token: `comity keys show URI --out key.pub` writes one"
        )
    from comity._api.documents.formats.enrolment_list import parse_public_key

    data = read_small_file(path)
    try:
        return PublicKey.from_canonical_cose_key(data) if is_cbor(data) else parse_public_key(decode_text(data))
    except (LedgerError, ValueError) as error:
        raise UsageError(
            f"{path}: {error}; expected the .pub file that `comity keys new` wrote, or a PEM public key"
        ) from error
