"""Finds the statement that was saved beside its proof."""

import glob
from pathlib import Path

from comity._ledger.paths import exists, matching

_STATEMENT_SUFFIX = ".cose"


def sibling_statement(file: Path) -> Path:
    """Return the path of the statement with the same name as the proof, ignoring the case of its extension."""
    usual = file.with_suffix(_STATEMENT_SUFFIX)
    if exists(usual):
        return usual
    named_alike = (each for each in matching(file.parent, f"{glob.escape(file.stem)}.*") if each != file)
    return next((each for each in named_alike if each.suffix.lower() == _STATEMENT_SUFFIX), usual)
