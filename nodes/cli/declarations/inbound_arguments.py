"""Parses the arguments that the commands `comity inbound` share."""

from comity._api.runtime.failures import UsageError
from comity._contracts.kernel.identifiers import IdentifierError, parse_declaration_number, parse_ucr
from comity._contracts.kernel.identify import KINDS, canonical, normalise_identifier


def typed_ucr(text: str | None) -> str:
    """Return the canonical spelling of a UCR, or an empty string for none. Raises UsageError."""
    try:
        return normalise_identifier(parse_ucr, text) if text else ""
    except IdentifierError as error:
        raise UsageError(str(error)) from error


def typed_number(text: str) -> str:
    """Return the canonical spelling of a customs number. Raises UsageError."""
    number = canonical(KINDS["cn_number"], text) or canonical(KINDS["kz_number"], text) or text
    try:
        parse_declaration_number(number)
    except IdentifierError as error:
        examples = "940520261000000017 or 57301/031126/0000017"
        raise UsageError(f"expected a customs number such as {examples}, got {text!r:.60}") from error
    return number
