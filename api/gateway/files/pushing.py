"""Sends attachments to a gateway that cannot fetch them, because our side accepts no connections from abroad.

The other gateway's copier lists the files that it lacks, and receives them in parts. It verifies each as it does a
download, so it need not trust us. We send only files that a final statement names, which its copier could also read.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable

import structlog

from comity._api.client.async_http import AsyncClient
from comity._api.client.errors import ClientError, ProblemError, UnexpectedAnswer
from comity._api.gateway.files.copy_metrics import CopyMetrics
from comity._api.gateway.files.copy_queue import priority_of
from comity._api.gateway.files.references import FileReferences
from comity._api.gateway.files.storage.threads import in_file_thread, in_storage_thread
from comity._api.gateway.files.store import AttachmentStore
from comity._api.protocol.problems import Problem

_PAUSE_S = 2.0
# A file that the other gateway has refused is not offered again for this long.
_REFUSED_S = 600.0
_PART_TIMEOUT_S = 120.0
# What listing one file is charged against the rate limit.
_LISTED_BYTES = 70
# Statuses that concern one file. Any other failure concerns the whole gateway.
_FILE_STATUSES = (400, 404, 409, 410, 413, 422, 507)

log = structlog.get_logger("comity.api.gateway.files.copying")


class AttachmentPusher:
    """Keeps one other gateway supplied. `pace` waits until a number of bytes may be sent."""

    def __init__(
        self,
        url: str,
        client: AsyncClient,
        *,
        store: AttachmentStore,
        references: FileReferences,
        metrics: CopyMetrics,
        pace: Callable[[int], Awaitable[None]],
        part_bytes: int,
    ) -> None:
        self._url = url
        self._client = client
        self._store = store
        self._references = references
        self._metrics = metrics
        self._pace = pace
        self._part_bytes = part_bytes
        self._refused_until_s: dict[bytes, float] = {}
        self._last_error = ""

    async def run(self, is_up: Callable[[], bool]) -> None:
        """Send what is wanted whenever `is_up`, which also vouches for our token. Runs until cancelled."""
        while True:
            try:
                if is_up():
                    await self._send_wanted()
                    self._last_error = ""
            except (ClientError, Problem, TimeoutError, OSError) as error:
                self._metrics.failures.labels("push").inc()
                reason = str(error)[:300] or type(error).__name__
                if reason != self._last_error:
                    log.warning("push_failed", url=self._url, error=reason)
                self._last_error = reason
            await asyncio.sleep(_PAUSE_S)

    async def _send_wanted(self) -> None:
        now_s = time.monotonic()
        self._refused_until_s = {file: until_s for file, until_s in self._refused_until_s.items() if until_s > now_s}
        after = b""
        while True:
            async with asyncio.timeout(_PART_TIMEOUT_S):
                page = await self._client.wanted_attachments(after)
            if not page or page[-1] <= after:
                return
            await self._pace(len(page) * _LISTED_BYTES)
            for file in await in_storage_thread(self._kept_by_priority, page):
                if file not in self._refused_until_s and await self._references.first_subject(file) is not None:
                    await self._offer(file)
            after = page[-1]

    def _is_kept(self, sha256: bytes) -> bool:
        return self._store.entry(sha256) is not None

    def _kept_by_priority(self, files: list[bytes]) -> list[bytes]:
        kept = [(priority_of(entry.kind.name), file) for file in files if (entry := self._store.entry(file))]
        return [file for _, file in sorted(kept)]

    async def _offer(self, sha256: bytes) -> None:
        try:
            await self._send(sha256)
        except (ProblemError, UnexpectedAnswer) as error:
            if isinstance(error, ProblemError) and error.status not in _FILE_STATUSES:
                raise
            self._metrics.failures.labels("push").inc()
            self._refused_until_s[sha256] = time.monotonic() + _REFUSED_S
            log.warning("push_refused", url=self._url, attachment=sha256.hex(), error=str(error)[:300])

    async def _send(self, sha256: bytes) -> None:
        data = await in_file_thread(self._store.get, sha256)
        offset = 0
        # Checked for each part: the file may be erased meanwhile.
        while data is not None and offset < len(data) and await in_storage_thread(self._is_kept, sha256):
            part = data[offset : offset + self._part_bytes]
            await self._pace(len(part))
            async with asyncio.timeout(_PART_TIMEOUT_S):
                received = await self._client.put_wanted_attachment(sha256, offset, len(data), part)
            self._metrics.pushed_bytes.inc(len(part))
            if received <= offset:
                raise UnexpectedAnswer(f"it has {received} bytes after the part at {offset}")
            offset = received
