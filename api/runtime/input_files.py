"""Reads the small files that users name, and raises the errors of `failures`. The light install is enough."""

import stat
from collections.abc import Callable
from pathlib import Path

from comity._api.runtime.failures import UnavailableError, UsageError
from comity._ledger.errors import LedgerError
from comity._ledger.parsing.text import decode_pem
from comity._ledger.tlog.entry import Genesis

# Input files are untrusted, so at most this much is read of one that should be small.
MAX_SMALL_FILE_BYTES = 4 * 1024 * 1024


def read_small_file(path: Path, most_bytes: int = MAX_SMALL_FILE_BYTES) -> bytes:
    """Read a file of at most `most_bytes`. Raises UsageError if it is larger, and UnavailableError."""
    try:
        if not stat.S_ISREG(path.stat().st_mode):  # reading a pipe could block forever
            raise UnavailableError(f"{path}: is not a regular file")
        with path.open("rb") as file:
            data = file.read(most_bytes + 1)
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error
    if len(data) > most_bytes:
        raise UsageError(f"{path}: too large: expected at most {most_bytes} bytes")
    return data


def read_policy(path: Path) -> bytes:
    """Read and validate a policy or trust file. An invalid one is a usage error, since nothing can be verified."""
    from comity._ledger.errors import Malformed
    from comity._ledger.tlog.policy import parse_policy

    data = read_small_file(path)
    try:
        parse_policy(data)
    except Malformed as error:
        raise UsageError(f"{path}: {error}") from error
    return data


def read_genesis(path: Path) -> Genesis:
    """Read a genesis record. An invalid one is a usage error."""
    from comity._ledger.errors import LedgerError
    from comity._ledger.tlog.entry import Genesis

    try:
        return Genesis.decode(read_small_file(path))
    except LedgerError as error:
        raise UsageError(f"{path}: is not a genesis record: {error}") from error


def read_pem[Key](path: Path, parse: Callable[[bytes], Key]) -> Key:
    """Read a key from a PEM file with `parse`. An invalid file is a usage error."""
    try:
        return parse(decode_pem(read_small_file(path)))
    except LedgerError as error:
        raise UsageError(f"{path}: {error}") from error
