"""Loads the private key that a user names, from a file or a token."""

from pathlib import Path

from comity._api.runtime.failures import UsageError
from comity._api.runtime.input_files import read_pem
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import LedgerError
from comity._ledger.keys import loader
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.keys.token import PinRefused


def private_key(place: KeyLocation) -> PrivateKey:
    """Load a private key from a file or a hardware token. Raises UsageError if it is invalid or the PIN is wrong.

    Raises KeyUnavailable if the token cannot be reached.
    """
    try:
        return read_pem(place, loader.parse_key_file) if isinstance(place, Path) else loader.private_key(place)
    except (LedgerError, PinRefused) as error:
        raise UsageError(str(error)) from error
