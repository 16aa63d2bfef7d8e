"""Reads a public key from the file that a user names."""

import json
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path
from statistics import median
from types import MappingProxyType
from typing import Any
import click
from comity._api.runtime.input_files import read_pem, read_small_file
from comity._ledger.algorithms import EDDSA, ES256, PrivateKey, PublicKey, name_of
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PUBLIC_FILE_MODE, write_new_file
from comity._ledger.errors import LedgerError
from comity._ledger.keys import loader
from comity._ledger.keys.loader import KeyLocation, parse_key_location
from comity._ledger.keys.token import PinRefused, describe_token, make_token_key
from comity._ledger.keys.token_uri import SCHEME, TokenUri
from comity._ledger.parsing.text import decode_text
from comity._ledger.paths import exists
from comity._ledger.tlog.checkpoint import log_verifier
from comity._ledger.tlog.note import format_vkey, parse_vkey
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import stop
from comity._api.runtime.payload_files import is_cbor
from comity._nodes.exit_status import EXIT_UNAVAILABLE, EXIT_USAGE
from comity._api.runtime.output_files import write_all_or_none, write_new
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError



def read_public_key(path: Path) -> PublicKey:
    """Read a .pub file, or a public key as text, as in a list to enrol. Exit with an error if the file is invalid."""
    if str(path).startswith(SCHEME):
        raise UsageError("expected a .pub file, not the URI of a key in a token: `comity keys show URI --out key.pub` writes one")
    from comity._api.documents.formats.enrolment_list import parse_public_key

    data = read_small_file(path)
    try:
        return PublicKey.from_canonical_cose_key(data) if is_cbor(data) else parse_public_key(decode_text(data))
    except (LedgerError, ValueError) as error:
        raise UsageError(f"{path}: {error}; expected the .pub file that `comity keys new` wrote, or a PEM public key") from error


