"""Keeps the core's state in `state.json`, in a lane's data."""

from __future__ import annotations

import errno
import json
from collections.abc import Callable
from pathlib import Path
from typing import Final

from pydantic import BaseModel

from comity._api.bridge.lane.core.state import LaneState
from comity._api.bridge.lane.shell import migration
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file

_FORMAT: Final = 8


class _Document(BaseModel, ser_json_bytes="base64", val_json_bytes="base64"):
    format: int
    state: LaneState


class StateFile:
    """Its methods raise OSError."""

    def __init__(self, data: Path) -> None:
        self._path = data / "state.json"
        self._saved = b""
        self.was_damaged = False

    def load(self, now_ms: int, say: Callable[[str], None]) -> LaneState:
        """Read the state without changing any file."""
        try:
            data = self._path.read_bytes()
            if (found := json.loads(data)["format"]) > _FORMAT:
                raise OSError(errno.ENOTSUP, f"expected format {_FORMAT}, got {found}: upgrade Comity", str(self._path))
            return _Document.model_validate_json(data).state
        except FileNotFoundError:
            return migration.read_earlier_files(self._path.parent, say)
        except (ValueError, KeyError, TypeError):
            say(
                f"{self._path}: cannot be read; its alarms are lost, so the lane starts with a new one, "
                "and trucks aside must be called back by hand"
            )
            self.was_damaged = True
            return LaneState(lost_s=now_ms // 1000)

    def save(self, state: LaneState) -> bool:
        """Write the state if it has changed, and return whether it has."""
        data = _Document(format=_FORMAT, state=state).model_dump_json().encode()
        if data == self._saved:
            return False
        replace_file(self._path, data, PRIVATE_FILE_MODE)
        if not self._saved:
            migration.remove_earlier_files(self._path.parent, state)
        self._saved = data
        return True
