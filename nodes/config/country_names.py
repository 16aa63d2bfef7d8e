"""Reads the table `[country_names]` of a gateway's configuration."""

import re

from comity._api.messages import LANGUAGES
from comity._nodes.config.table import ConfigTable

_CODE = re.compile("[A-Z]{2}")


def read_country_names(table: ConfigTable) -> dict[str, dict[str, str]]:
    """Return the names of countries and territories by language and ISO 3166 code. Raises ConfigError."""
    names = {language: _names(table.subtable(language)) for language in LANGUAGES if language in table}
    table.end()
    return names


def _names(table: ConfigTable) -> dict[str, str]:
    for code in table.left():
        if not _CODE.fullmatch(code):
            raise table.fault(code, "expected an ISO 3166 code of two capital letters, such as HK")
    return {code: table.text(code) for code in table.left()}
