"""The pictures that a lane's camera takes: kept on the disk until the gateway has those that a statement names.

Promises: a picture that a statement names stays until the gateway has it, also over a power cut. It goes, too, if the
gateway had to delete the same one for ever. Of the others the newest `PICTURES_MAX` stay.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

from comity.api.attachments.kinds import PHOTO
from comity.api.client.exchange import ClientError, ProblemError
from comity.api.client.http import AsyncClient
from comity.api.client.onboard import NOBODY_THERE
from comity.ledger.atomic_files import PRIVATE_FILE_MODE, replace_file, sync
from comity.ledger.keys.token import KeyUnavailable

# A plate that was misread may want an older one.
PICTURES_MAX: Final = 50
AGAIN_MS: Final = 10_000
# How files end: of a picture that was seen, and of one that is to be sent.
_SEEN, _NAMED = ".seen", ".jpg"
# What the gateway was told to forget for ever: a camera that stands still takes the same picture of many vehicles.
_DELETED = "attachment_deleted"


class Pictures:
    """`say` is told why pictures stay here."""

    def __init__(self, folder: Path, say: Callable[[str], None], clock_ms: Callable[[], int]) -> None:
        folder.mkdir(exist_ok=True)
        self._folder = folder
        self._say = say
        self._clock_ms = clock_ms
        self._after_ms = 0
        self._said = ""

    def keep(self, sha256: bytes, photo: bytes) -> None:
        """Cameras repeat themselves, and most pictures are of no use to anybody. Raises OSError."""
        path = self._folder / f"{sha256.hex()}{_SEEN}"
        replace_file(path, photo, PRIVATE_FILE_MODE)
        others = sorted(self._folder.glob(f"*{_SEEN}"), key=lambda each: (each == path, each.stat().st_mtime_ns))
        for old in others[:-PICTURES_MAX]:
            old.unlink(missing_ok=True)

    def name(self, sha256: bytes) -> None:
        """A statement is about to name it: from here on it is to be sent. Raises OSError."""
        path = self._folder / f"{sha256.hex()}{_SEEN}"
        with suppress(FileNotFoundError):
            path.replace(path.with_suffix(_NAMED))
            sync(self._folder)

    async def send(self, link: AsyncClient) -> None:
        """As far as the gateway takes them; what is left waits for `AGAIN_MS`."""
        if 0 < self._after_ms - self._clock_ms() <= AGAIN_MS:
            return
        for path in sorted(self._folder.glob(f"*{_NAMED}")):
            try:
                await link.trying_once().put_attachment(PHOTO.media_type, path.read_bytes())
                path.unlink(missing_ok=True)
            except ProblemError as error:
                if error.code != _DELETED:
                    self._wait(error)
                    return
                path.unlink(missing_ok=True)
            except (ClientError, OSError, KeyUnavailable) as error:
                self._wait(error)
                return

    def _wait(self, error: Exception) -> None:
        self._after_ms = self._clock_ms() + AGAIN_MS
        if not isinstance(error, NOBODY_THERE) and str(error) != self._said:
            self._said = str(error)
            self._say(f"photos wait here: {error}")
