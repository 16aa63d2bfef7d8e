"""Errors of reading and writing national formats.

`FormatError` means that the file cannot be read at all. A wrong value in a readable file is a problem in the report
instead, so that the user sees all of them at once.
"""

import importlib
from types import ModuleType

from comity._api.messages import Message, located
from comity._ledger.installation import install_command


class FormatError(ValueError):
    """A file is refused. `code` is stable, `found` names the file's format, and `where` the element, line or cell.

    Codes: `unknown_format`, `unsupported_format`, `unsupported_version`, `malformed`, `encoding`, `doctype`,
    `too_large`, `too_deep`, `too_many`, `bad_table`, `bad_option`, `missing_extra`. Of WCO XML also `not_wco`,
    `namespace`, `instruction`, `mixed` and `schema`.
    """

    def __init__(self, code: str, message: Message, *, found: str = "", where: str = "") -> None:
        super().__init__(message)
        self.code = code
        self.message = message
        self.found = found
        self.where = where

    def __str__(self) -> str:
        return str(located(self.found, located(self.where, self.message)))


class CsvEncodingError(FormatError):
    """A CSV file is not in the encoding in which it was read. Only for CSV can the user state another."""

    def __init__(self, message: Message, where: str = "") -> None:
        super().__init__("encoding", message, where=where)


class MissingExtraError(FormatError):
    """A library of the extra `formats` is not installed."""

    def __init__(self, library: str) -> None:
        super().__init__(
            "missing_extra", Message("import.missing_library", library=library, command=install_command("formats"))
        )


def require(module: str) -> ModuleType:
    """Import a library of the extra `formats`, or raise MissingExtraError."""
    try:
        return importlib.import_module(module)
    except ImportError as error:
        raise MissingExtraError(module.partition(".")[0]) from error


def with_encoding_advice(refusal: object) -> str:
    """Return the text of a file's refusal, with the option if it asks for the encoding."""
    return f"{refusal}; the option is --encoding" if "`encoding`" in str(refusal) else str(refusal)
