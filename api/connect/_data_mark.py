"""Notices a data folder that was lost or restored, by a small file beside it that says how far the folder had come.

The mark is never ahead of the store, so a crash is not taken for a restore. It has no message and no secret.
"""

from __future__ import annotations

import json
import logging
import os
import secrets
import time
from dataclasses import asdict, dataclass
from pathlib import Path

from comity.api.connect._config import ConnectorConfig
from comity.api.connect._outputs.outbox import Outbox
from comity.api.connect._store import Store
from comity.ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity.ledger.time_format import time_text

_LOSS = "data_loss"

_log = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class _Mark:
    """`progress` only grows. `resume` has, for each output, the entry before which it had delivered everything."""

    owner: str
    instance: str
    progress: int
    resume: dict[str, int]


class DataMark:
    """For a store that is claimed."""

    def __init__(self, config: ConnectorConfig, store: Store) -> None:
        data = Path(os.path.abspath(config.data))
        self.path = data.parent / f".{data.name}.mark"
        self._config = config
        self._store = store
        self._written: _Mark | None = None
        self._has_warned = False

    def _read(self) -> _Mark | None:
        try:
            found = json.loads(self.path.read_bytes())
            resume = {name: int(index) for name, index in found["resume"].items()}
            return _Mark(found["owner"], found["instance"], int(found["progress"]), resume)
        except (OSError, ValueError, TypeError, KeyError, AttributeError):
            return None

    def _present(self) -> _Mark:
        store, resume = self._store, {}
        with store.snapshot():
            position = store.meta("position", 0)
            for output in self._config.outputs:
                if (first := store.meta(f"first/{output.name}")) is not None:
                    resume[output.name] = max(first, Outbox(store, output.name).oldest_index(position))
                elif (earlier := store.meta(f"resume/{output.name}")) is not None:
                    resume[output.name] = earlier
            settled = store.value("SELECT total(value) FROM meta WHERE name LIKE 'done/%' OR name LIKE 'dead/%'")
            owner = f"{store.meta('participant')} {store.meta('ledger')}"
            return _Mark(owner, store.meta("instance", ""), position + int(settled), resume)

    def _unnoticed_loss(self) -> tuple[str, dict[str, int]]:
        found, present = self._read(), self._present()
        if found is None or found.owner != present.owner:
            return "", {}
        if found.instance == present.instance and found.progress <= present.progress:
            return "", {}
        how = "restored from a backup" if found.instance == present.instance else "lost or replaced"
        return (
            f"{self._config.data} was {how} (noticed at {time_text(int(time.time()))}): outputs may repeat messages, "
            "and received messages that were waiting must be sent again"
        ), found.resume

    def notice_loss(self) -> None:
        """At a start: record a loss, and where the outputs had come to."""
        loss, resume = self._unnoticed_loss()
        with self._store.transaction():
            self._store.set_meta("instance", self._store.meta("instance", secrets.token_hex(16)))
            if loss:
                self._store.set_meta(_LOSS, loss)
            for name, index in resume.items():
                if self._store.meta(f"first/{name}") is None:
                    self._store.set_meta(f"resume/{name}", index)
        if loss:
            places = "".join(f"; out.{name} had delivered everything before entry {at}" for name, at in resume.items())
            _log.warning("%s%s", loss, places)
        self.write()

    def loss(self) -> str:
        """Describe a loss that nobody has acknowledged, if there is one."""
        return recorded_loss(self._store) or self._unnoticed_loss()[0]

    def acknowledge(self) -> None:
        self._store.run("DELETE FROM meta WHERE name = ?", _LOSS)

    def write(self) -> None:
        present = self._present()
        if present == self._written:
            return
        try:
            replace_file(self.path, json.dumps(asdict(present)).encode(), PRIVATE_FILE_MODE)
            self._written = present
        except OSError as error:
            if not self._has_warned:
                _log.warning("%s: %s: a lost or restored data folder will go unnoticed", self.path, error.strerror)
            self._has_warned = True


def recorded_loss(store: Store) -> str:
    return str(store.meta(_LOSS, ""))
