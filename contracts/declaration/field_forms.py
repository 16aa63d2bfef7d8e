"""The forms of the identifiers that version 3 adds: national tariff codes and the names of sealed fields."""

import re

from comity._contracts.kernel.identifiers import IdentifierError, parse_hs

SEALED_GROUPS = {
    "prices": ("value", "valuation", "goods/value", "goods/valuation"),
    "parties": ("consignor", "consignee", "parties"),
    "vehicles": ("vehicles",),
    "national_fields": ("national_fields", "goods/national_fields"),
    "documents": ("documents",),
    "description": ("goods/description",),
    "specification": ("goods/specification",),
}

# Fields of a content, and of a goods item, that may be replaced by a commitment. Documents are sealed one by one.
SEALABLE_FIELDS = ("consignor", "consignee", "value", "parties", "valuation", "vehicles", "national_fields")
SEALABLE_ITEM_FIELDS = ("description", "value", "specification", "valuation", "national_fields")

TARIFF_CODE_PATTERN = "[0-9]{6,14}"
LISTED_CODE_PATTERN = f"{TARIFF_CODE_PATTERN}(?:[.][0-9A-Z]{{1,4}})?"
_POSITION = "(?:0|[1-9][0-9]{0,2})"
SEALED_NAME_PATTERN = (
    f"{'|'.join(SEALABLE_FIELDS)}|goods/{_POSITION}/(?:{'|'.join(SEALABLE_ITEM_FIELDS)})|documents/{_POSITION}"
)
_match_code = re.compile(TARIFF_CODE_PATTERN).fullmatch
_match_listed_code = re.compile(LISTED_CODE_PATTERN).fullmatch
_match_extension = re.compile("[0-9A-Z]{1,4}").fullmatch
_match_sealed_name = re.compile(SEALED_NAME_PATTERN).fullmatch


def parse_tariff_code(text: str) -> str:
    """Check a national tariff code: six digits of the Harmonized System and up to eight more."""
    if not _match_code(text):
        raise IdentifierError("tariff code", 1, "6 to 14 digits", repr(text[:40]))
    parse_hs(text[:6])
    return text


def parse_code_extension(text: str) -> str:
    """Check an additional code, such as China's CIQ code `101`."""
    if not _match_extension(text):
        raise IdentifierError("additional code", 1, "1 to 4 digits or capital letters", repr(text[:40]))
    return text


def parse_listed_code(text: str) -> str:
    """Check a tariff code with its additional code after a dot, if it has one: `1001990001.101`."""
    if not _match_listed_code(text):
        raise IdentifierError("tariff code", 1, "6 to 14 digits, then optionally a dot and a code", repr(text[:40]))
    parse_hs(text[:6])
    return text


def parse_sealed_name(text: str) -> str:
    """Check the name of a field that may be sealed."""
    if not _match_sealed_name(text):
        raise IdentifierError("private field", 1, "the name of a field that may be private", repr(text[:60]))
    return text
