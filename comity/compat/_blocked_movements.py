"""The released memory of the movements that a finding blocks. Lanes themselves keep it in their state."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Final

from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file

# The oldest are forgotten beyond this number. Their passes have expired by then.
_KEPT: Final = 1000


class BlockedMovements:
    """The open findings of each movement, as of its last visit to this lane. They survive a restart."""

    def __init__(self, file: Path) -> None:
        self._file = file
        try:
            self._findings = {str(mrn): str(kinds) for mrn, kinds in json.loads(file.read_bytes()).items()}
        except (FileNotFoundError, ValueError, AttributeError):
            self._findings = {}

    def findings(self, mrn: str) -> str:
        return self._findings.get(mrn, "")

    def record(self, mrn: str, findings: str) -> None:
        """Store a movement's open findings; "" if it has none. Raises OSError."""
        if findings == self.findings(mrn):
            return
        others = [each for each in self._findings.items() if each[0] != mrn]
        updated = dict([*others, (mrn, findings)][-_KEPT:] if findings else others)
        replace_file(self._file, json.dumps(updated).encode(), PRIVATE_FILE_MODE)
        self._findings = updated
