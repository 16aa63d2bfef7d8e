"""Keeps the core's state in `state.json`, in a lane's data."""

import errno
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

from pydantic import BaseModel

from comity._api.bridge.lane.core.readings import ALARM
from comity._api.bridge.lane.core.state import LaneState
from comity._api.bridge.lane.shell import migration, stored_suspicions
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file

_FORMAT: Final = 8


class _Document(BaseModel, ser_json_bytes="base64", val_json_bytes="base64"):
    format: int
    state: LaneState


def _decode(document: Any) -> LaneState:
    rows = document["state"].get("notices", [])
    document["state"]["notices"] = [row for row in rows if row["what"] != ALARM]
    state = _Document.model_validate_json(json.dumps(document)).state
    for row in rows:
        if row["what"] == ALARM:
            stored_suspicions.restore(state, row)
    return state


def _encode(state: LaneState) -> bytes:
    text = _Document(format=_FORMAT, state=state).model_dump_json(exclude={"state": {"suspicions"}})
    if not state.suspicions:
        return text.encode()
    document = json.loads(text)
    document["state"]["notices"] += map(stored_suspicions.row_of, state.suspicions)
    return json.dumps(document).encode()


class StateFile:
    """Its methods raise OSError."""

    def __init__(self, data: Path) -> None:
        self._path = data / "state.json"
        self._saved = b""
        self.was_damaged = False

    def load(self, now_ms: int, warn: Callable[[str], None]) -> LaneState:
        """Read the state without changing any file."""
        try:
            document = json.loads(self._path.read_bytes())
            if (found := document["format"]) > _FORMAT:
                raise OSError(errno.ENOTSUP, f"expected format {_FORMAT}, got {found}: upgrade Comity", str(self._path))
            return _decode(document)
        except FileNotFoundError:
            state = migration.read_earlier_files(self._path.parent, warn)
            return LaneState(created_ms=now_ms) if state == LaneState() else state
        except ValueError, KeyError, TypeError, AttributeError:
            warn(
                f"{self._path}: cannot be read; its alarms are lost, so the lane starts with a new one, "
                "and trucks aside must be called back by hand"
            )
            self.was_damaged = True
            return LaneState(lost_s=now_ms // 1000)

    def save(self, state: LaneState) -> bool:
        """Write the state if it has changed, and return whether it has."""
        data = _encode(state)
        if data == self._saved:
            return False
        replace_file(self._path, data, PRIVATE_FILE_MODE)
        if not self._saved:
            migration.remove_earlier_files(self._path.parent, state)
        self._saved = data
        return True
