"""Logs the vehicles that a lane let through while the ledger was unreachable, and any later refusals.

The log survives a power cut. People read the file and may save it from an editor, so parsing tolerates changed lines.
"""

import base64
import json
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from comity._api.bridge.alerts import LaneAlert
from comity._api.bridge.lane.core.visit import Visit
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity._ledger.paths import read_if_present

# How long the alert about a refusal lasts.
ALERT_DURATION_MS: Final = 86_400_000


@dataclass(frozen=True, slots=True)
class RefusedPassage:
    """A vehicle that was let through offline. `refused` is the outcome with which the ledger refused its statement."""

    movement: str
    at_ms: int
    there: tuple[str, ...]
    refused: str


class OfflinePassageLog:
    """The on-disk log of vehicles that a lane let through while the ledger was unreachable."""

    def __init__(self, file: Path, now_ms: int) -> None:
        self._file = file
        # The refusals that need an alert, by movement.
        self.refused: dict[str, RefusedPassage] = {}
        for row in self._rows():
            with suppress(KeyError, TypeError):
                if now_ms - row["refused_ms"] < ALERT_DURATION_MS:
                    self._take(row)

    def _lines(self) -> list[str]:
        try:
            return self._file.read_text(encoding="utf-8", errors="replace").split("\n")
        except FileNotFoundError:
            return []

    def _rows(self) -> Iterator[dict[str, Any]]:
        for line in self._lines():
            with suppress(ValueError):
                row = json.loads(line.removeprefix("\ufeff"))
                if isinstance(row, dict):
                    yield row

    def _take(self, row: Mapping[str, Any]) -> None:
        gone = RefusedPassage(row["movement"], row["at_ms"], tuple(row["there"]), row["refused"])
        self.refused[gone.movement] = gone

    def alerts(self) -> dict[str, LaneAlert]:
        refused = self.refused.items()
        return {mrn: LaneAlert(gone.at_ms, "refused_later", gone.refused, mrn, gone.there) for mrn, gone in refused}

    def has(self, mrn: str, but: Visit | None = None) -> bool:
        """Return whether this movement was let through offline, ignoring the entry of the passage `but`."""
        own = None if but is None else f'"began_ms": {but.began_ms},'
        return any(mrn in line and (own is None or own not in line) for line in self._lines())

    def add(self, passage: Visit, now_ms: int) -> None:
        """Log a vehicle that is let through offline. Raises OSError."""
        self._append(
            {
                "at_ms": now_ms,
                "movement": passage.movement,
                "began_ms": passage.began_ms,
                "there": passage.seen.there(),
                "pass": base64.b64encode(passage.crossing_pass).decode(),
            }
        )

    def refuse(self, mrn: str, outcome: str, now_ms: int) -> None:
        """Log that the ledger refused the gate's statement about a movement. Raises OSError."""
        known = [row for row in self._rows() if row.get("movement") == mrn]
        row = {"at_ms": now_ms, "movement": mrn, "there": [], **(known[-1] if known else {})}
        row |= {"refused": outcome, "refused_ms": now_ms}
        self._append(row)
        self._take(row)

    def _append(self, row: Mapping[str, Any]) -> None:
        before = read_if_present(self._file) or b""
        replace_file(self._file, before + json.dumps(row, ensure_ascii=False).encode() + b"\n", PRIVATE_FILE_MODE)
