"""Uploads a file in parts that suit the link. The gateway keeps the parts, so an upload resumes after any failure."""

import hashlib
import time
from typing import Any

from comity._api.client.errors import ProblemError, Unavailable, error_of
from comity._api.client.sender.pace import Pace
from comity._api.client.sender.queue import QueuedFile
from comity._api.client.sender.runtime import resolved
from comity._api.documents.attachments.kinds import RESUMABLE_MEDIA_TYPES
from comity._api.protocol.problems import type_of

# Below this, a request would be mostly headers.
_PART_LEAST_BYTES = 512
_PART_MOST_BYTES = 1024 * 1024
_DIFFERS = "attachment_differs"


class Uploads:
    def __init__(self) -> None:
        self._pace = Pace(_PART_LEAST_BYTES, _PART_MOST_BYTES)
        # Only a hint. The gateway ignores a part that is not the next, and says where to continue.
        self._offsets: dict[bytes, int] = {}

    async def send_part(self, link: Any, file: QueuedFile) -> bool:
        """Send the next part, or the whole file. Return whether the gateway now has all of it. Raises ClientError."""
        # The gateway would store damaged bytes under their own hash.
        if hashlib.sha256(file.data).digest() != file.sha256:
            detail = f"the file {file.sha256.hex()} was damaged in the outbox: check the disk"
            raise error_of({"type": type_of(_DIFFERS), "status": 422, "detail": detail})
        start_s, offset = time.monotonic(), self._offsets.get(file.sha256, 0)
        part = file.data[offset : offset + self._pace.size_bytes(start_s)]
        try:
            received = await _put(link, file, offset, part)
        except BaseException as error:  # also the cancellation at a deadline
            self._pace.observe(len(part), start_s, time.monotonic(), error)
            raise
        self._pace.observe(len(part), start_s, time.monotonic(), None)
        if received == len(file.data):
            self._offsets.pop(file.sha256, None)
            return True
        self._offsets[file.sha256] = received if 0 <= received < len(file.data) else 0
        if self._offsets[file.sha256] <= offset:
            raise _begin_again("the gateway has lost parts of the file")
        return False


async def _put(link: Any, file: QueuedFile, offset: int, part: bytes) -> int:
    is_resumable = file.media_type in RESUMABLE_MEDIA_TYPES and hasattr(link, "_put_attachment_part")
    if is_resumable and len(part) < len(file.data):
        try:
            put = link._put_attachment_part(file.media_type, file.sha256, offset, len(file.data), part)
            return int(await resolved(put))
        except ProblemError as error:
            if error.code == _DIFFERS:  # the file here is intact, so this is no reason to give it up
                raise _begin_again("a part of the file was damaged at the gateway") from error
            raise
    await resolved(link.put_attachment(file.media_type, file.data))
    return len(file.data)


def _begin_again(detail: str) -> Unavailable:
    return Unavailable("still_queued", {"status": 503, "detail": detail})
