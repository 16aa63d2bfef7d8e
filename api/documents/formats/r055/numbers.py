"""The forms of declaration numbers in the member states for which they are confirmed."""

import re

from comity._api.documents.formats.interface import NumberForm
from comity._contracts.kernel.identifiers import IdentifierError, KzNumber, parse_kz_number
from comity._contracts.kernel.identify import KINDS, IdentifierKind

_RUSSIAN = "NNNNNNNN/ddmmyy/NNNNNNN"


def _parse_russian_number(text: str) -> KzNumber:
    """It differs from Kazakhstan's only in the customs office, which has eight digits that begin with 1."""
    if not re.fullmatch(r"1[0-9]{7}/[0-9]{6}/[0-9]{7}", text):
        raise IdentifierError("ru number", 1, _RUSSIAN, repr(text[:40]))
    rest = parse_kz_number(text[3:])
    return KzNumber(text[:8], rest.date, rest.serial, transit=False)


NUMBERS = (
    NumberForm("KZ", KINDS["kz_number"], "57608/201226/0000123"),
    NumberForm(
        "RU",
        IdentifierKind("ru_number", _parse_russian_number, "declaration number of Russia", _RUSSIAN, certain=True),
        "10716120/201226/3000123",
    ),
)
