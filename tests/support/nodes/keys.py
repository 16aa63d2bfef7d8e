"""Finds out which keys a loader knows, whether a dataclass declares them or the loader reads them itself."""

import re
from collections.abc import Callable
from pathlib import Path
from unittest.mock import patch

from comity._nodes.config.table import ConfigTable


def known_keys(load: Callable[[Path], object], path: Path) -> set[str]:
    """Return every key that `load` looks for in this file and its tables, as `table.key`, even if it is absent."""
    keys: set[str] = set()
    contains = ConfigTable.__contains__

    def noted(table: ConfigTable, key: str) -> bool:
        keys.add(re.sub(r"\[\d+\]", "", table.field(key)))
        return contains(table, key)

    with patch.object(ConfigTable, "__contains__", noted):
        load(path)
    return keys
