"""Stores the photos of a lane's camera on disk, and uploads those that a statement refers to.

A referenced photo is kept, also across a power cut, until the gateway has it or has permanently deleted an identical
one. Of the other photos, the newest `PICTURES_MAX` are kept.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

from comity.api.attachments.kinds import PHOTO
from comity.api.client.exchange import ClientError, ProblemError
from comity.api.client.http import AsyncClient
from comity.api.client.onboard import ROUND_ENDING_ERRORS
from comity.ledger.atomic_files import PRIVATE_FILE_MODE, replace_file, sync
from comity.ledger.keys.token import KeyUnavailable

# After a misread plate, an older photo may be needed.
PICTURES_MAX: Final = 50
RETRY_DELAY_MS: Final = 10_000
# File suffixes: for a received photo, and for one that must be uploaded.
_SEEN, _REFERENCED = ".seen", ".jpg"
# The gateway has permanently deleted this photo. A frozen camera sends the same photo for many vehicles.
_DELETED = "attachment_deleted"


class PhotoStore:
    """The photo store and upload queue of a lane. `say` logs why uploads fail."""

    def __init__(self, folder: Path, say: Callable[[str], None], clock_ms: Callable[[], int]) -> None:
        folder.mkdir(exist_ok=True)
        self._folder = folder
        self._log = say
        self._clock_ms = clock_ms
        self._after_ms = 0
        self._last_error = ""

    def keep(self, sha256: bytes, photo: bytes) -> None:
        """Store a photo, and delete the oldest unreferenced ones beyond the limit. Raises OSError."""
        path = self._folder / f"{sha256.hex()}{_SEEN}"
        replace_file(path, photo, PRIVATE_FILE_MODE)
        others = sorted(self._folder.glob(f"*{_SEEN}"), key=lambda each: (each == path, each.stat().st_mtime_ns))
        for old in others[:-PICTURES_MAX]:
            old.unlink(missing_ok=True)

    def name(self, sha256: bytes) -> None:
        """Mark a photo for upload, because a statement is about to refer to it. Raises OSError."""
        path = self._folder / f"{sha256.hex()}{_SEEN}"
        with suppress(FileNotFoundError):
            path.replace(path.with_suffix(_REFERENCED))
            sync(self._folder)

    async def send(self, link: AsyncClient) -> None:
        """Upload the marked photos. After a failure, wait `RETRY_DELAY_MS` before the next attempt."""
        if 0 < self._after_ms - self._clock_ms() <= RETRY_DELAY_MS:
            return
        for path in sorted(self._folder.glob(f"*{_REFERENCED}")):
            try:
                await link.trying_once().put_attachment(PHOTO.media_type, path.read_bytes())
                path.unlink(missing_ok=True)
            except ProblemError as error:
                if error.code != _DELETED:
                    self._back_off(error)
                    return
                path.unlink(missing_ok=True)
            except (ClientError, OSError, KeyUnavailable) as error:
                self._back_off(error)
                return

    def _back_off(self, error: Exception) -> None:
        self._after_ms = self._clock_ms() + RETRY_DELAY_MS
        if not isinstance(error, ROUND_ENDING_ERRORS) and str(error) != self._last_error:
            self._last_error = str(error)
            self._log(f"cannot upload photos yet: {error}")
