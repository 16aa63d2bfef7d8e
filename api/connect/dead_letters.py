"""The dead-letter folder: each message unchanged, and beside it a file with the reason."""

import json
import logging
import re
import shutil
import time
from pathlib import Path

from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PRIVATE_FOLDER_MODE, replace_file
from comity._ledger.paths import matching
from comity._ledger.time_format import time_text

REASON_SUFFIX = ".reason.json"
_NAME_BYTES = 160

_log = logging.getLogger("comity.api.connect._dead_letters")


def plain_file_name(name: str) -> str:
    """Return a harmless, visible file name that keeps the end of `name`."""
    cleaned = re.sub(r"[^\w.-]", "_", name).encode()[-_NAME_BYTES:].decode(errors="ignore")
    return cleaned.lstrip(".-") or "message"


class DeadLetters:
    """Has a subfolder for each input and output. Writing the same letter twice leaves one."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def put(self, channel: str, name: str, body: bytes | Path, reason: str) -> None:
        """Store a message. A path is moved here without being read."""
        self._folder.mkdir(mode=PRIVATE_FOLDER_MODE, parents=True, exist_ok=True)
        path = self._folder / channel / plain_file_name(name)
        path.parent.mkdir(exist_ok=True)
        note = {"message": path.name, "reason": reason, "time": time_text(int(time.time()))}
        text = json.dumps(note, indent=2, ensure_ascii=False) + "\n"
        replace_file(path.with_name(path.name + REASON_SUFFIX), text.encode(errors="replace"), PRIVATE_FILE_MODE)
        if isinstance(body, Path):
            shutil.move(body, path)
        else:
            replace_file(path, body, PRIVATE_FILE_MODE)
        # The reason for a failure in the connector itself may quote anything, and
        # logs are read more widely and kept longer than dead letters.
        _log.warning("%s: dead letter: the reason is in %s%s", channel, path, REASON_SUFFIX)

    def count(self, channel: str) -> int:
        """Return how many letters are there now. An operator removes those that are dealt with."""
        return sum(not path.name.endswith(REASON_SUFFIX) for path in matching(self._folder / channel, "[!.]*"))
