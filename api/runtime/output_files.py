"""Creates the files that users name, and never overwrites one."""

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
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError



def write_new(path: Path, data: bytes, mode: int = 0o644) -> None:
    """Create a file atomically. Exit with an error, leaving nothing behind, if it exists or cannot be written."""
    try:
        write_new_file(path, data, mode)
    except FileExistsError:
        raise UsageError(f"{path}: already exists; nothing is overwritten") from None
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error




def write_all_or_none(*files: tuple[Path, bytes, int]) -> None:
    """Create several files, each given as (path, data, mode): all of them or none. Exits like `write_new`."""
    for path, _, _ in files:
        if exists(path, follow_symlinks=False):
            raise UsageError(f"{path}: already exists; nothing is overwritten")
    written: list[Path] = []
    try:
        for path, data, mode in files:
            write_new(path, data, mode)
            written.append(path)
    except BaseException:  # remove the partial set, even after an interrupt
        for path in written:
            path.unlink(missing_ok=True)
        raise


