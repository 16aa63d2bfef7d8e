"""What the commands for files take from their arguments: envelope keys, a UCR, and the name of a file at fault."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

from comity._api.runtime.failures import ProcedureError, UsageError
from comity._api.runtime.input_files import read_pem

if TYPE_CHECKING:
    from comity._api.documents.attachments.envelope import EnvelopePrivateKey


@contextmanager
def naming(path: Path) -> Iterator[None]:
    """Put a file's name before the error of a procedure that was given only its bytes."""
    try:
        yield
    except ProcedureError as error:
        raise type(error)(f"{path}: {error}") from error


def public_envelope_key(path: Path) -> bytes:
    from comity._api.documents.attachments.envelope import public_key_of_pem

    return read_pem(path, public_key_of_pem)


def private_envelope_keys(paths: Sequence[Path]) -> list[EnvelopePrivateKey]:
    from comity._api.documents.attachments.envelope import EnvelopePrivateKey

    return [read_pem(path, EnvelopePrivateKey.from_pem) for path in paths]


def check_about(ucr: str) -> None:
    from comity._contracts.kernel.identifiers import IdentifierError, parse_ucr

    try:
        parse_ucr(ucr)
    except IdentifierError as error:
        raise UsageError(f"--about: {error}") from error
