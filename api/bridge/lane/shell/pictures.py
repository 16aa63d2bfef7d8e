"""Stores the newest `PICTURES_MAX` photos of a lane's camera, until a statement takes one into the outbox."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Final, cast

from comity._api.client.http import AsyncClient
from comity._api.client.onboard import OnboardDevice
from comity._api.client.sender.files import File, with_files
from comity._api.client.sender.queue import SUFFIX, Queue, Refusal
from comity._api.client.sender.rounds import ROUND_ENDING_ERRORS, Round
from comity._api.client.sender.sender import Sender
from comity._api.documents.attachments.kinds import PHOTO
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.paths import matching, read_if_present
from comity._ledger.statement import Statement

# After a misread plate, an older photo may be needed.
PICTURES_MAX: Final = 50
RETRY_DELAY_MS: Final = 10_000
# File suffixes: for a received photo, and for one that a release up to 0.5.0 had yet to upload.
_SEEN, _REFERENCED = ".seen", ".jpg"
# The gateway has permanently deleted this photo. A frozen camera sends the same photo for many vehicles.
_DELETED = "attachment_deleted"


class PhotoStore:
    """`device` is the lane's signer, which has no outbox in a dry run. `warn` logs why uploads fail."""

    def __init__(
        self, folder: Path, warn: Callable[[str], None], clock_ms: Callable[[], int], device: Any = None
    ) -> None:
        folder.mkdir(exist_ok=True)
        self._folder = folder
        self._log = warn
        self._clock_ms = clock_ms
        self._device = device
        self._after_ms = 0
        self._last_error = ""
        if isinstance(device, OnboardDevice):
            device._sends_files = False
            self._sender = device._sender
        else:
            self._sender = Sender(Queue(folder.with_suffix(SUFFIX)))
        for path in matching(folder, f"*{_REFERENCED}"):
            self._enqueue(path)

    def _enqueue(self, path: Path) -> None:
        self._sender.queue.add_file(File(PHOTO.media_type, path.read_bytes()))
        path.unlink()

    def keep(self, sha256: bytes, photo: bytes) -> None:
        """Store a photo, and delete the oldest unreferenced ones beyond the limit. Raises OSError."""
        path = self._folder / f"{sha256.hex()}{_SEEN}"
        replace_file(path, photo, PRIVATE_FILE_MODE)
        others = sorted(matching(self._folder, f"*{_SEEN}"), key=lambda each: (each == path, each.stat().st_mtime_ns))
        for old in others[:-PICTURES_MAX]:
            old.unlink(missing_ok=True)

    def sign(self, kind: str, subject: str, payload: Mapping[str, Any]) -> None:
        """Sign a statement, and queue it with the photo that it names. Raises what the device's `sign` does."""
        if isinstance(self._device, OnboardDevice):
            self.queue(self._device.make(kind, subject, payload))
        else:
            self._device.sign(kind, subject, payload)

    def queue(self, statement: Statement) -> None:
        """Queue a signed statement with the photo that it names. Raises OSError."""
        path = self._folder / f"{cast(bytes, statement.payload.get('photo_sha256', b'')).hex()}{_SEEN}"
        if (photo := read_if_present(path)) is not None:
            self._device.keep(with_files(statement, [photo]))
            path.unlink()
        else:  # it has no photo, or an earlier statement has queued it
            self._device.keep(statement)

    def name(self, sha256: bytes) -> None:
        """Queue a photo by itself, for a statement that is signed elsewhere. Raises OSError."""
        with suppress(FileNotFoundError):
            self._enqueue(self._folder / f"{sha256.hex()}{_SEEN}")

    async def send(self, link: AsyncClient) -> None:
        """Upload the queued photos. After a failure, wait `RETRY_DELAY_MS` before the next attempt."""
        if 0 < self._after_ms - self._clock_ms() <= RETRY_DELAY_MS:
            return
        attempt = Round(self._sender, link, self._take_refusal)
        try:
            await attempt.upload()
            if attempt.result.last_error is not None and self._sender.queue.count_files(of_refused=True):
                self._back_off(attempt.result.last_error)
        except (OSError, KeyUnavailable) as error:
            self._back_off(error)

    def _take_refusal(self, refusal: Refusal) -> None:
        if refusal.error.code == _DELETED:
            self._sender.queue.discard(refusal)
        else:
            self._log(f"a photo was refused, and is kept in the outbox: {refusal.error}")

    def _back_off(self, error: Exception) -> None:
        self._after_ms = self._clock_ms() + RETRY_DELAY_MS
        if not isinstance(error, ROUND_ENDING_ERRORS) and str(error) != self._last_error:
            self._last_error = str(error)
            self._log(f"cannot upload photos yet: {error}")
