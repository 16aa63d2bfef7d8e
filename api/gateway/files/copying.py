"""Copies the attachments that final statements name from other gateways, in the background.

The copier reads the log at its own validators, queues each file that the gateway lacks, and fetches it in parts.

Guarantees: a file is stored only if it has the hash in the statement. After a restart or a lost connection, copying
resumes where it stopped, also within a file. A file that was erased or has expired here is never copied back. The
copier decides nothing: it sends its token only while its participant has no role but `auditor`, and the token is valid
only at the gateways of the source's authority.

Of gateways that share a database, one copies at a time. A gateway that we cannot dial sends us the queued files
instead (`pushing`); they are verified in the same way.

It trusts no source, and copies no files that no final statement names. It stops asking for a file that no source has
had for `_GIVE_UP_MS`, until a reader asks for it.

## How files are copied

A gateway [copies](docs/guides/gateways.md#copying-attachments) the files that final statements name, and needs outgoing
HTTPS for that. It first fetches those that a reader is waiting for, and then envelopes and goods lists, documents,
photos and tracks. It asks for a missing file for 30 days, and afterwards only when a reader wants it.
"""

import asyncio
import hashlib
import ssl
import time
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from enum import Enum, auto
from functools import partial
from pathlib import Path

import structlog

from comity._api.client.async_http import AsyncClient
from comity._api.client.errors import ClientError, NotFound, ProblemError, UnexpectedAnswer
from comity._api.client.exchange import Retry
from comity._api.client.request_driver import TokenSigner
from comity._api.documents.attachments.kinds import KINDS, AttachmentKind, references_of
from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.binding import LedgerBinding
from comity._api.gateway.config import CopySettings, CopySource, GatewayConfig
from comity._api.gateway.files.copy_metrics import CopyMetrics
from comity._api.gateway.files.copy_queue import CopyQueue, WantedFile
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.partial_files import PartialFiles, SharedPartialFiles
from comity._api.gateway.files.pushing import AttachmentPusher
from comity._api.gateway.files.references import FileReferences
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.leases import run_with_lease
from comity._api.gateway.files.storage.threads import in_file_thread, in_storage_thread
from comity._api.gateway.files.store import AttachmentDeleted, AttachmentStore, QuotaExceeded
from comity._api.gateway.upstream.feed import PAGE_MAX_ENTRIES
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._api.runtime.backoff import Backoff
from comity._api.runtime.supervisor import keep_running
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Malformed
from comity._ledger.statement import parse_statement

COPIER_ROLE = "auditor"
_WORKERS = 4
_PART_BYTES = 256 * 1024
PUSHED_PART_MAX_BYTES = _PART_BYTES
WANTED_PAGE_FILES = 1000
_PART_TIMEOUT_S = 120.0
# What each request is charged against the rate limit, beside the bytes of its answer.
_REQUEST_BYTES = 1024
_SCAN_PAUSE_S = 0.25
_SAVE_EVERY_ENTRIES = 10_000
_IDLE_S = 1.0
_PROBE_UP_S = 30.0
# The first and the longest pause. After an outage, a reader may wait that much longer for a file.
_PROBE_DOWN_S = (0.25, 2.0)
_RETRY_MS = (1_000, 86_400_000)  # the shortest and the longest delay
_GIVE_UP_MS = 30 * 86_400_000
_NO_ROOM_PAUSE_S = 60.0
_ENROLMENT_REQUEST_S = 600.0
# Statuses that concern one file. Any other failure concerns the whole source.
_FILE_STATUSES = (416, 500)

log = structlog.get_logger("comity.api.gateway.files.copying")


class RateLimiter:
    """Spaces out transfers so that, together, they average at most `bytes_per_s`. Idle time earns no credit."""

    def __init__(
        self,
        bytes_per_s: int,
        clock: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
    ) -> None:
        self._bytes_per_s = bytes_per_s
        self._clock = clock
        self._sleep = sleep
        self._free_at_s = clock()
        self._lock = asyncio.Lock()

    async def acquire(self, size_bytes: int) -> None:
        """Wait until earlier transfers are paid for, and reserve `size_bytes`."""
        async with self._lock:
            while (wait_s := self._free_at_s - self._clock()) > 0:
                await self._sleep(wait_s)
            self._free_at_s = max(self._free_at_s, self._clock()) + size_bytes / self._bytes_per_s

    def charge(self, size_bytes: int) -> None:
        """Account for bytes whose number was not known beforehand. The next transfers wait for them."""
        self._free_at_s += size_bytes / self._bytes_per_s


class _CopyOutcome(Enum):
    """The result of one attempt to copy an attachment."""

    DONE = auto()  # stored, or no longer wanted
    MISSING = auto()  # the sources answered, and have no good copy
    INTERRUPTED = auto()  # some source could not be asked


@dataclass(slots=True)
class _SourceGateway:
    """Another gateway that attachments are copied from, and whether it is reachable."""

    url: str
    client: AsyncClient
    failed: asyncio.Event
    is_up: bool = False
    last_error: str = ""

    @property
    def tag(self) -> str:
        """A short name for the source's partial files."""
        return hashlib.sha256(self.url.encode()).hexdigest()[:12]


class AttachmentCopier:
    """Copies missing attachments from other gateways in the background. `run` works until it is cancelled."""

    def __init__(
        self,
        config: GatewayConfig,
        settings: CopySettings,
        directory: Path,
        *,
        pool: ValidatorPool,
        access: AccessControl,
        binding: LedgerBinding,
        store: AttachmentStore,
        metrics: CopyMetrics,
        request_enrolment: Callable[[str, PublicKey, tuple[str, ...], str, str], None],
    ) -> None:
        self._config = config
        self._pool = pool
        self._access = access
        self._binding = binding
        self._references = FileReferences(pool, store)
        self._request_enrolment = request_enrolment
        self._settings = settings
        self._store = store
        self._tls = [each.tls_context() for each in settings.sources]  # an unreadable CA file stops the start
        self._queue = CopyQueue(store.shared or directory / "copying.sqlite")
        self._partial = (
            PartialFiles(directory / "copying") if store.shared is None else SharedPartialFiles(store.shared)
        )
        self._limiter = RateLimiter(settings.rate_bytes_per_s)
        self._part_bytes = min(_PART_BYTES, settings.rate_bytes_per_s)
        self._metrics = metrics
        self._sources: list[_SourceGateway] = []
        self._active: set[bytes] = set()
        self._choosing = asyncio.Lock()
        self._receiving = asyncio.Lock()
        self._wake = asyncio.Event()
        self._enrolment_requested_s: float | None = None

    def close(self) -> None:
        self._queue.close()

    async def run(self) -> None:
        while self._pool.best_status() is None:  # noqa: ASYNC110 - the status says which ledger this is
            await asyncio.sleep(_SCAN_PAUSE_S)
        self._sources = [self._connect(*each) for each in zip(self._settings.sources, self._tls, strict=True)]
        pushed_to = [source for source, each in zip(self._sources, self._settings.sources, strict=True) if each.push]
        transfers: list[Callable[[], Awaitable[None]]] = [self._scan, *[self._work] * _WORKERS]
        transfers += [partial(self._push_to, each) for each in pushed_to]
        # A gateway on standby watches the sources too, so that its key is enrolled before it must take over.
        watches = [partial(self._watch, each) for each in self._sources]
        transfer = partial(run_with_lease, self._store.shared, "copying", partial(_run_all, transfers), self._can_copy)
        try:
            await _run_all([self._count, *watches, transfer])
        finally:
            for source in self._sources:
                await source.client.close()

    def _can_copy(self) -> bool:
        """A gateway of the own authority does not count as a source: on shared storage it has nothing more."""
        sources = zip(self._sources, self._settings.sources, strict=True)
        are_up = [source.is_up for source, each in sources if each.authority != self._config.authority]
        return (not are_up or any(are_up)) and self._pool.best_status() is not None

    async def request(self, sha256: bytes, kind: AttachmentKind, subject: str) -> None:
        """Fetch a file next, because a reader is waiting for it. A final statement about `subject` names it."""
        with suppress(OSError):  # the reader is told to ask again anyway
            await in_storage_thread(self._queue.request, WantedFile(sha256, kind.name, subject, "", _now_ms()))
        self._wake.set()

    def forget(self, sha256: bytes) -> None:
        """Remove a file from the queue, with whatever was fetched of it. Blocks on the disk."""
        self._partial.discard(sha256)
        self._queue.remove(sha256)

    # ---- when only one side may dial

    async def _push_to(self, source: _SourceGateway) -> None:
        pusher = AttachmentPusher(
            source.url,
            source.client,
            store=self._store,
            references=self._references,
            metrics=self._metrics,
            pace=RateLimiter(self._settings.rate_bytes_per_s).acquire,
            part_bytes=self._part_bytes,
        )
        await pusher.run(lambda: source.is_up)

    async def wanted(self, after: bytes) -> list[bytes]:
        """Return a page of the queued files' hashes, in ascending order. Raises Problem."""
        with _storage_problems():
            return await in_storage_thread(self._queue.page, after, WANTED_PAGE_FILES, _now_ms() - _GIVE_UP_MS)

    async def receive(self, sender: str, sha256: bytes, offset: int, size_bytes: int, part: bytes) -> int:
        """Take a part of a queued file, and return how many of its bytes this sender has delivered. Raises Problem."""
        tag = "p" + hashlib.sha256(sender.encode()).hexdigest()[:12]
        async with self._receiving:
            with _storage_problems():
                if await in_storage_thread(self._store.entry, sha256) is not None:
                    return size_bytes
                file = await in_storage_thread(self._queue.find, sha256)
                if file is None or not await in_storage_thread(self._is_wanted, sha256):
                    raise Problem("not_found", "this gateway does not want that file")
                if not offset + len(part) <= size_bytes <= KINDS[file.kind].max_bytes:
                    raise Problem("too_large", f"{len(part)} bytes at {offset} of {size_bytes} do not fit its kind")
                held = await in_storage_thread(self._partial.size, sha256, tag)
                if held >= size_bytes:  # left by an attempt that claimed another size
                    await in_storage_thread(self._partial.discard, sha256, tag)
                    held = 0
                if held != offset:
                    return held
                if offset + len(part) < size_bytes:
                    await in_storage_thread(self._partial.append, sha256, tag, offset, part)
                else:
                    await self._complete(file, tag, part)
                return offset + len(part)

    async def _complete(self, file: WantedFile, tag: str, last_part: bytes) -> None:
        data = await in_storage_thread(self._partial.read, file.sha256, tag) + last_part
        if (await asyncio.to_thread(hashlib.sha256, data)).digest() != file.sha256:
            self._metrics.failures.labels("bad_copy").inc()
            await in_storage_thread(self._partial.discard, file.sha256, tag)
            raise Problem("attachment_differs", "the bytes do not have the hash in the statement")
        await self._keep(file, data)
        await in_storage_thread(self.forget, file.sha256)

    # ---- reading the log

    async def _scan(self) -> None:
        pool = self._pool
        position = saved = await in_storage_thread(self._queue.position)
        while True:
            self._metrics.position.set(position)
            try:
                reply = await pool.entries(position, PAGE_MAX_ENTRIES, may_lag=True) if self._lags(position) else None
            except Problem:  # the pool has logged which validator is unavailable
                reply = None
            if reply is not None and reply.entries:
                files = await in_storage_thread(self._missing_in, reply.entries)
                position = reply.entries[-1].index + 1
                if files or position - saved >= _SAVE_EVERY_ENTRIES:
                    await in_storage_thread(self._queue.advance, position, files)
                    saved = position
                    self._wake.set()
                if self._lags(position + PAGE_MAX_ENTRIES):
                    continue
            await asyncio.sleep(_SCAN_PAUSE_S)

    def _lags(self, position: int) -> bool:
        return position < self._pool.finality.size

    def _missing_in(self, entries: Sequence[wire.Entry]) -> list[WantedFile]:
        files = []
        for entry in entries:
            # Most entries name no file, and searching is much cheaper than parsing.
            if b"sha256" not in entry.raw and b"attachments" not in entry.raw:
                continue
            with suppress(Malformed):  # the genesis record or a block record
                statement = parse_statement(entry.raw)
                for sha256, kind in references_of(statement.kind, statement.payload).items():
                    if self._is_wanted(sha256):
                        files.append(WantedFile(sha256, kind.name, statement.sub, statement.iss, _now_ms()))
        return files

    def _is_wanted(self, sha256: bytes) -> bool:
        return self._store.entry(sha256) is None and not self._store.is_deleted(sha256)

    async def _count(self) -> None:
        while True:
            counts = await in_storage_thread(self._queue.counts)
            for kind, count in counts.items():
                self._metrics.queued.labels(kind).set(count)
            # Counting a long queue takes longer, so it is done less often.
            await asyncio.sleep(_IDLE_S * (1 + sum(counts.values()) // 10_000))

    # ---- the sources

    def _connect(self, source: CopySource, tls: ssl.SSLContext) -> _SourceGateway:
        signer = TokenSigner(
            self._settings.key,
            participant=self._settings.participant,
            origin=self._config.origin,
            authority=source.authority,
            genesis_sha256=self._binding.genesis_sha256(),
        )
        client = AsyncClient(source.url, signer=signer, retry=Retry(attempts=1), verify=tls)
        self._metrics.source_up.labels(source.url).set(0)
        return _SourceGateway(source.url, client, asyncio.Event())

    async def _watch(self, source: _SourceGateway) -> None:
        """Keep `source.is_up` true while the source answers and accepts the copier's token."""
        backoff = Backoff(*_PROBE_DOWN_S)
        while True:
            try:
                await self._check_identity()
                async with asyncio.timeout(_PART_TIMEOUT_S):
                    await source.client.participant(self._settings.participant)
            except (ClientError, Problem, TimeoutError) as error:
                self._mark_down(source, error)
            else:
                if await self._serve(source):
                    backoff.reset()
                    continue
            await asyncio.sleep(backoff.next_s())

    async def _serve(self, source: _SourceGateway) -> bool:
        """Let the workers use a source until the next probe is due. Return False if it failed before that."""
        source.failed.clear()
        if not source.is_up:
            source.is_up, source.last_error = True, ""
            log.info("copy_source_up", url=source.url)
            self._metrics.source_up.labels(source.url).set(1)
        await in_storage_thread(self._queue.resume_interrupted, _now_ms())
        self._wake.set()
        with suppress(TimeoutError):
            async with asyncio.timeout(_PROBE_UP_S):
                await source.failed.wait()
        return source.is_up

    def _mark_down(self, source: _SourceGateway, error: Exception) -> None:
        reason = str(error) or type(error).__name__
        if reason != source.last_error:
            log.warning("copy_source_down", url=source.url, error=reason[:300])
        source.is_up, source.last_error = False, reason
        source.failed.set()
        self._metrics.source_up.labels(source.url).set(0)

    async def _check_identity(self) -> None:
        """Raise a Problem unless the copier's key is enrolled, and can do nothing but read."""
        name, key, access = self._settings.participant, self._settings.key.public, self._access
        if await access.key_of(name, key.kid) is None:
            now_s = time.monotonic()
            if self._enrolment_requested_s is None or now_s - self._enrolment_requested_s > _ENROLMENT_REQUEST_S:
                purpose = f"{self._config.name}, to copy attachments"
                await in_storage_thread(self._request_enrolment, name, key, (COPIER_ROLE,), purpose, "gateway")
                self._enrolment_requested_s = now_s
            raise Problem("key_unknown", f"the registrar has not yet enrolled {name} with key {key.kid.hex()}")
        roles = await access.roles_of(name)
        if roles != {COPIER_ROLE}:
            got = ", ".join(sorted(roles))
            raise Problem("role_not_allowed", f"{name}: expected the role {COPIER_ROLE} alone, got {got}")

    # ---- copying

    async def _work(self) -> None:
        while True:
            file = await self._take()
            try:
                await self._finish(file, await self._copy(file))
            except StorageUnavailable:  # it is logged, and the file stays queued
                await asyncio.sleep(_IDLE_S)
            except (QuotaExceeded, OSError) as error:
                self._metrics.failures.labels("no_room").inc()
                log.error("copy_has_no_room", error=str(error))
                await asyncio.sleep(_NO_ROOM_PAUSE_S)
            finally:
                self._active.discard(file.sha256)

    async def _take(self) -> WantedFile:
        """Wait for a file that is due, and that no other worker has."""
        async with self._choosing:
            while True:
                self._wake.clear()
                if any(source.is_up for source in self._sources):
                    file = await in_storage_thread(self._queue.next_due, _now_ms(), set(self._active))
                    if file is not None:
                        self._active.add(file.sha256)
                        return file
                with suppress(TimeoutError):
                    async with asyncio.timeout(_IDLE_S):
                        await self._wake.wait()

    async def _finish(self, file: WantedFile, outcome: _CopyOutcome) -> None:
        now_ms = _now_ms()
        age_ms = now_ms - file.since_ms
        is_abandoned = outcome is _CopyOutcome.MISSING and age_ms > _GIVE_UP_MS
        if is_abandoned:
            self._metrics.failures.labels("abandoned").inc()
        # Checked again: it may have been erased while a part was on its way.
        if is_abandoned or not await in_storage_thread(self._is_wanted, file.sha256):
            await in_storage_thread(self.forget, file.sha256)
            return
        delay_ms = min(max(_RETRY_MS[0], age_ms // 2), _RETRY_MS[1])
        interrupted = outcome is _CopyOutcome.INTERRUPTED
        await in_storage_thread(self._queue.postpone, file, now_ms, delay_ms, interrupted=interrupted)

    async def _copy(self, file: WantedFile) -> _CopyOutcome:
        outcome = _CopyOutcome.MISSING
        for source in self._sources:
            tried = await self._copy_from(source, file) if source.is_up else _CopyOutcome.INTERRUPTED
            if tried is _CopyOutcome.DONE:
                return tried
            if tried is _CopyOutcome.INTERRUPTED:
                outcome = tried
        return outcome

    async def _copy_from(self, source: _SourceGateway, file: WantedFile) -> _CopyOutcome:
        try:
            data = await self._fetch(source, file)
            if data is not None:
                await self._keep(file, data)
        except NotFound:
            return _CopyOutcome.MISSING
        except (ClientError, TimeoutError, Malformed) as error:
            of_file = isinstance(error, ProblemError) and error.status in _FILE_STATUSES
            if of_file or isinstance(error, UnexpectedAnswer | Malformed):
                self._metrics.failures.labels("bad_copy").inc()
                log.warning("copy_refused", url=source.url, attachment=file.sha256.hex(), error=str(error)[:300])
                await in_storage_thread(self._partial.discard, file.sha256, source.tag)
                return _CopyOutcome.MISSING
            self._metrics.failures.labels("source").inc()
            self._mark_down(source, error)
            return _CopyOutcome.INTERRUPTED
        except Problem:  # the owner of the file is not indexed yet
            return _CopyOutcome.INTERRUPTED
        return _CopyOutcome.DONE

    async def _fetch(self, source: _SourceGateway, file: WantedFile) -> bytes | None:
        """Download and verify a file, resuming from its partial download. Return None if it is no longer wanted."""
        data = bytearray(await in_storage_thread(self._partial.read, file.sha256, source.tag))
        while await in_storage_thread(self._is_wanted, file.sha256):
            part, size_bytes = await self._fetch_part(source, file, len(data))
            # Parts that are too short are refused as well: a source could otherwise occupy a worker for ever.
            expected_bytes, end = min(self._part_bytes, size_bytes - len(data)), len(data) + len(part)
            if not 0 < expected_bytes <= len(part) or not end <= size_bytes <= KINDS[file.kind].max_bytes:
                raise UnexpectedAnswer(f"{len(part)} bytes at {len(data)} do not fit a file of {size_bytes} bytes")
            data += part
            if len(data) == size_bytes:
                if (await asyncio.to_thread(hashlib.sha256, data)).digest() != file.sha256:
                    raise UnexpectedAnswer("the bytes do not have the hash in the statement")
                return bytes(data)
            await in_storage_thread(self._partial.append, file.sha256, source.tag, end - len(part), part)
        return None

    async def _fetch_part(self, source: _SourceGateway, file: WantedFile, offset: int) -> tuple[bytes, int]:
        await self._limiter.acquire(_REQUEST_BYTES)
        async with asyncio.timeout(_PART_TIMEOUT_S):
            part, size_bytes = await source.client.attachment_part(file.sha256.hex(), offset, self._part_bytes)
        self._limiter.charge(len(part))
        self._metrics.bytes.inc(len(part))
        return part, size_bytes

    async def _keep(self, file: WantedFile, data: bytes) -> None:
        owner = await self._references.owner(file.sha256)
        # Like the original, a copy belongs to its first signer, for both reading and erasure.
        sender = file.issuer if file.issuer and owner == file.subject else await self._first_signer(file.sha256, owner)
        put = partial(self._store.put, file.sha256, KINDS[file.kind], sender, data, owner, is_copy=True)
        with suppress(AttachmentDeleted):
            if await in_file_thread(put):
                self._metrics.files.labels(file.kind).inc()

    async def _first_signer(self, sha256: bytes, subject: str) -> str:
        async for _, statement in self._references.statements_about(subject):
            if sha256 in references_of(statement.kind, statement.payload):
                return statement.iss
        raise Problem("not_final")


async def _run_all(parts: Sequence[Callable[[], Awaitable[None]]]) -> None:
    async with asyncio.TaskGroup() as tasks:
        for part in parts:
            tasks.create_task(keep_running(part, "copying", StorageUnavailable))


@contextmanager
def _storage_problems() -> Iterator[None]:
    try:
        yield
    except Malformed as error:
        raise Problem("bad_attachment", str(error)) from error
    except QuotaExceeded as error:
        raise Problem("attachments_full", str(error)) from error
    except StorageUnavailable as error:
        raise disk_problem(error) from error
    except OSError as error:
        raise Problem("attachments_full", f"disk error at the gateway: {error.strerror or error}") from error


def _now_ms() -> int:
    return time.time_ns() // 1_000_000
