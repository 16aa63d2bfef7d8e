"""Notices a data folder that was lost or restored, by a small file beside it that says how far the folder had come.

The mark is never ahead of the store, so a crash is not taken for a restore. It has no message and no secret.
"""

import json
import logging
import os
import secrets
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import asdict, dataclass
from hashlib import sha256
from pathlib import Path

from comity._api.connect.config import ConnectorConfig, Folder, Output
from comity._api.connect.outputs.outbox import Outbox
from comity._api.connect.outputs.verdicts import VerdictScope, forget_sent_verdicts, verdict_position
from comity._api.connect.store import Store
from comity._contracts.queries.endings import VERDICT
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity._ledger.paths import matching
from comity._ledger.time_format import time_text

_LOSS = "data_loss"

_log = logging.getLogger("comity.api.connect._data_mark")


@dataclass(frozen=True, slots=True)
class _Mark:
    """`progress` only grows. `resume` has, for each output, the entry before which it had delivered everything.

    `folders` has the settings under which each folder got its files, if they have never changed. `verdicts` has, for
    each output, the scope of its last check of verdicts.
    """

    owner: str
    instance: str
    progress: int
    resume: dict[str, int]
    folders: dict[str, str]
    verdicts: dict[str, VerdictScope]


def _folder_settings(output: Output) -> str:
    """Return a hash of what decides which files go where, or an empty text for another transport."""
    if not isinstance(output.transport, Folder):
        return ""
    path = os.path.abspath(output.transport.path)
    kinds = sorted(output.kinds - {VERDICT})  # that kind comes with the certificates
    settings = [path, output.format, kinds, output.subjects, output.side, output.first, output.opens]
    return sha256(json.dumps(settings).encode()).hexdigest()


class DataMark:
    """For a store that is claimed."""

    def __init__(self, config: ConnectorConfig, store: Store) -> None:
        data = Path(os.path.abspath(config.data))
        self.path = data.parent / f".{data.name}.mark"
        self._config = config
        self._store = store
        self._found = self._read()  # before the store is read, which a running connector takes further
        self._written: _Mark | None = None
        self._has_warned = False

    def _read(self) -> _Mark | None:
        try:
            found = json.loads(self.path.read_bytes())
            resume = {name: int(index) for name, index in found["resume"].items()}
            verdicts = {name: VerdictScope(*scope) for name, scope in found.get("verdicts", {}).items()}
            progress, folders = int(found["progress"]), dict(found["folders"])
            return _Mark(found["owner"], found["instance"], progress, resume, folders, verdicts)
        except FileNotFoundError, ValueError, TypeError, KeyError, AttributeError:
            return None

    def _present(self) -> _Mark:
        store, resume, folders, verdicts = self._store, {}, {}, {}
        with store.snapshot():
            position = store.meta("position", 0)
            for output in self._config.outputs:
                outbox = Outbox(store, output.name)
                if settings := store.meta(f"settings/{output.name}"):
                    folders[output.name] = settings
                if scope := VerdictScope.load(store, output.name):
                    verdicts[output.name] = scope
                if (first := store.meta(f"first/{output.name}")) is not None:
                    read = position if VERDICT not in output.kinds else verdict_position(store, output.name)
                    reached = max(min(outbox.oldest_index(position), read), outbox.delivered_before)
                    # After the queue was read: a dead letter is written before its event leaves the queue.
                    resume[output.name] = max(first, min([reached, *self._dead_indexes(output)]))
                elif (earlier := store.meta(f"resume/{output.name}")) is not None:
                    resume[output.name] = earlier
            settled = store.value("SELECT total(value) FROM meta WHERE name LIKE 'done/%' OR name LIKE 'dead/%'")
            owner = f"{store.meta('participant')} {store.meta('ledger')}"
            return _Mark(owner, store.meta("instance", ""), position + int(settled), resume, folders, verdicts)

    def _dead_indexes(self, output: Output) -> Iterator[int]:
        for path in matching(self._config.dead_letters / output.name, "[0-9]*"):
            with suppress(ValueError):
                yield int(path.name.partition("-")[0])

    def _unnoticed_loss(self) -> tuple[str, _Mark | None]:
        found, present = self._found, self._present()
        if found is None or found.owner != present.owner:
            return "", None
        if found.instance == present.instance and found.progress <= present.progress:
            return "", None
        how = "restored from a backup" if found.instance == present.instance else "lost or replaced"
        return (
            f"{self._config.data} was {how} (noticed at {time_text(int(time.time()))}): outputs may repeat messages, "
            "and received messages that were waiting must be sent again"
        ), found

    def notice_loss(self) -> None:
        """Before anything is queued or the mark is written: record a loss, and where the outputs had come to."""
        loss, found = self._unnoticed_loss()
        store = self._store
        with store.transaction():
            store.set_meta("instance", store.meta("instance", secrets.token_hex(16)))
            for output in self._config.outputs:
                self._note_settings(output)
                if found is not None and output.name in found.resume:
                    loss += self._resume(output, found)
            if loss:
                store.set_meta(_LOSS, loss)
                forget_sent_verdicts(store)
        if loss:
            _log.warning("%s", loss)

    def _note_settings(self, output: Output) -> None:
        """After a change, the events before the mark are no longer those that the folder has got."""
        name, settings = f"settings/{output.name}", _folder_settings(output)
        is_new = self._store.meta(f"first/{output.name}") is None
        is_unchanged = self._store.meta(name, settings if is_new else "") == settings
        self._store.set_meta(name, settings if is_unchanged else "")

    def _resume(self, output: Output, found: _Mark) -> str:
        """Return what to tell the operator about this output."""
        name, index = output.name, found.resume[output.name]
        if self._store.meta(f"first/{name}") is None:
            self._store.set_meta(f"resume/{name}", index)
            if name in found.verdicts:
                found.verdicts[name].save(self._store, name)
        description = f"; out.{name} had delivered everything before entry {index}"
        if found.folders.get(name) != self._store.meta(f"settings/{name}"):
            return description
        # Other receivers drop a repeat by its id. A system that takes files from a folder often cannot.
        Outbox(self._store, name).skip_before(index)
        return f"{description}, and writes those files again only after `comity connect replay`"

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
