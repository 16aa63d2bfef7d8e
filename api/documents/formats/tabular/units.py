"""Looks up units of quantity and countries, also in cells that name them in two languages."""

import re
from collections.abc import Callable
from typing import Any

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.countries import COUNTRY_CODES
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.tabular.mapping import ColumnMapping, lookup_key
from comity._api.documents.formats.tabular.vocabulary import CURRENCY_SPELLINGS, KILOGRAMS, MASS_SPELLINGS
from comity._api.messages import Message
from comity._contracts.declaration.quantities import UNIT_PATTERN

_TRANSLATIONS = re.compile(r"[/()（）|]|(?<=[a-zа-я.]) ?(?=[\u3400-\u9fff])|(?<=[\u3400-\u9fff]) ?(?=[a-zа-я])", re.I)
_MADE_IN = re.compile(r"^(made in|product of|сделано в|произведено в) |(制造|产)$", re.IGNORECASE)
# Without its dots, this is the code of Namibia.
_NOT_AVAILABLE = re.compile(r"^n\.a\.?$")


class Names:
    """The spellings of the code tables, and those that the mapping adds."""

    def __init__(self, mapping: ColumnMapping, tables: CodeTables) -> None:
        self._mapping = mapping
        self._tables = tables

    def unit(self, text: str) -> str:
        """Return a code of UN/ECE Recommendation 20, or an empty string."""
        return self._unit(text) or _agreed(text, self._unit)

    def chosen_unit(self, key: str, text: str) -> str:
        """Return the unit that the user chose. Unlike a cell, it may be any code."""
        if text and not (self.unit(text) or re.fullmatch(UNIT_PATTERN, text)):
            raise FormatError("bad_table", Message("sheet.bad_unit", got=f"{text!r:.40}"), found="mapping", where=key)
        return text and (self.unit(text) or text)

    def country(self, text: str) -> str:
        """Return a code of ISO 3166-1, or an empty string."""
        return self._country(text) or _agreed(text, self._country)

    def _unit(self, text: str) -> str:
        table, key = self._tables.get("sheet-units"), lookup_key(text)
        stated = self._mapping.units.get(key) or self._mapping.units.get(key.replace(".", ""), "")
        code = table.to_standard(lookup_key(stated or text).replace(".", ""))
        return code or stated.upper() or (text if table.to_national(text) else "")

    def eaeu_unit(self, text: str) -> str:
        """Return the unit that a number of the EAEU's classifier stands for, such as 796 for pieces."""
        return self._tables.get("eaeu-units").to_standard(text.zfill(3)) if text.isdigit() else ""

    def _country(self, text: str) -> str:
        stated = self._mapping.countries.get(lookup_key(text))
        spelling = lookup_key(stated or _MADE_IN.sub("", text))
        key = spelling.replace(".", "")
        if country := self._tables.get("sheet-countries").to_standard(key):
            return country
        is_code = stated or (key.upper() in COUNTRY_CODES and not _NOT_AVAILABLE.search(spelling))
        return key.upper() if is_code and re.fullmatch("[a-z]{2}", key) else ""


def spellings(tables: CodeTables) -> dict[str, Any]:
    """Return the tables and patterns as JSON values, so that the console reads a cell as the importer does."""
    return {
        "countries": tables.get("sheet-countries").readings(),
        "country_codes": sorted(COUNTRY_CODES),
        "not_available": _NOT_AVAILABLE.pattern,
        "units": tables.get("sheet-units").readings(),
        "unit_numbers": tables.get("eaeu-units").readings(),
        "masses": [{"pattern": each, "grams": float(KILOGRAMS[unit] * 1000)} for unit, each in MASS_SPELLINGS.items()],
        "currencies": CURRENCY_SPELLINGS,
        "translations": _TRANSLATIONS.pattern,
        "made_in": _MADE_IN.pattern,
    }


def _agreed(text: str, look_up: Callable[[str], str]) -> str:
    """Return what every part of `шт./pcs` means. `kg/bag` and `China/Vietnam` mean no one thing."""
    codes = {look_up(part.strip()) for part in _TRANSLATIONS.split(text[:80]) if part.strip()}
    return codes.pop() if len(codes) == 1 else ""
