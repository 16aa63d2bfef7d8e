"""Runs the parallel part of an audit on the machines of a Dask cluster (extra `dask`).

The archive is read locally, and each bundle is sent together with its tile. So a worker needs no file of the archive,
and the report is the same, byte for byte, as without a cluster.

Guarantees: results come in order, each once. Only a few per worker are in flight, so memory is bounded. Work that fails
on the cluster is done locally. Workers of another release might give different results, so they are refused by name
before the audit begins; work sent to one that joined later is redone locally.

## On several machines

To spread an audit over several machines, install the extra `dask`, and give a Dask scheduler's address as
`--dask ADDRESS`. Its workers must run the same release. Your machine sends them the saved states, and itself executes
the blocks that have no saved state. If the archive has no saved states, use `--jobs` instead of Dask.

**Use your own machines on a closed network.** A worker can forge its results, and anyone who reaches a Dask port can
run code. Start the scheduler and the workers with `--host` and `--dashboard-address 127.0.0.1:0`.
"""

from collections import deque
from collections.abc import Generator, Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from hashlib import sha256
from pathlib import Path
from typing import Any

from comity import _ledger as ledger
from comity._ledger.audit.chunks import BundleTask, CheckedBundle, KnownKeys, check_bundle, pack_chunk, unpack_chunk
from comity._ledger.audit.replay import Replay
from comity._ledger.audit.segments import (
    Segment,
    SegmentFailure,
    SegmentOutcome,
    SegmentResult,
    execute_segment,
    segment_with_contents,
    self_contained_task,
)
from comity._ledger.paths import descendants

PENDING_PER_THREAD = 4
MAX_PENDING = 256
CONNECT_TIMEOUT_S = 10
# After this time without a result, a bundle is processed locally.
RESULT_TIMEOUT_S = 300
MAX_NAMED = 5
# The packages whose code determines an audit's result.
AUDIT_PACKAGES = ("ledger", "contracts")
PENDING_SEGMENTS_PER_THREAD = 2
MAX_PENDING_SEGMENTS = 64
# A segment has up to sixteen thousand entries, on a machine that may be slow.
SEGMENT_TIMEOUT_S = 1800

_keys: dict[str, KnownKeys] = {}


class ClusterUnavailable(Exception):
    """The Dask cluster cannot be used: its scheduler is unreachable, it has no workers, or they run another release."""


@cache
def source_digest() -> str:
    """Return the SHA-256 of the source code that determines an audit's result, regardless of the version number."""
    digest = sha256()
    ours = Path(ledger.__file__).parent.parent
    for package in AUDIT_PACKAGES:
        for path in descendants(ours / f"_{package}", "*.py"):
            source = path.read_bytes()
            digest.update(f"{path.relative_to(ours).as_posix()} {len(source)}\n".encode() + source)
    return digest.hexdigest()


def process_remotely(task: BundleTask, digest: str, keys: dict[bytes, bytes], asked_by: str) -> bytes:
    """Check one bundle in a worker. `asked_by` is the source digest of the requesting program."""
    return pack_chunk(check_bundle(task, _known_keys(digest, keys, asked_by)))


def execute_remotely(
    segment: Segment, replay: Replay, digest: str, keys: dict[bytes, bytes], asked_by: str
) -> SegmentOutcome:
    """Execute one segment in a worker. `asked_by` is the source digest of the requesting program."""
    return execute_segment(segment, _known_keys(digest, keys, asked_by), replay)


def _known_keys(digest: str, keys: dict[bytes, bytes], asked_by: str) -> KnownKeys:
    if asked_by != source_digest():
        raise ClusterUnavailable(
            f"the worker runs another release: expected {asked_by[:12]}, got {source_digest()[:12]}"
        )
    known = _keys.get(digest)
    if known is None:
        _keys.clear()
        known = _keys[digest] = KnownKeys(keys)
    return known


class DaskRunner:
    """Runs audit work on a `distributed.Client`. Pass it to `ledger.audit.run.audit_archive` as `spread`."""

    def __init__(self, client: Any) -> None:
        self._client = client
        # The number of bundles and segments processed locally because the cluster failed.
        self.done_here = 0

    def __call__(self, tasks: Sequence[BundleTask], keys: dict[bytes, bytes]) -> Iterator[CheckedBundle]:
        """Yield the chunk of every task, in order."""
        digest, keys_future = self._send(keys)
        max_pending = min(MAX_PENDING, PENDING_PER_THREAD * self._threads())
        known = KnownKeys(keys)
        pending: deque[tuple[BundleTask, Any]] = deque()
        try:
            for task in tasks:
                if len(pending) >= max_pending:
                    yield self._result(*pending.popleft(), known)
                future = self._client.submit(
                    process_remotely, self_contained_task(task), digest, keys_future, source_digest(), pure=False
                )
                pending.append((task, future))
            while pending:
                yield self._result(*pending.popleft(), known)
        finally:
            for _, future in pending:
                future.cancel()

    def execute(
        self, segments: Sequence[Segment], keys: dict[bytes, bytes], replay: Replay
    ) -> Generator[SegmentOutcome]:
        """Yield the result of every segment, in order."""
        digest, keys_future = self._send(keys)
        max_pending = min(MAX_PENDING_SEGMENTS, PENDING_SEGMENTS_PER_THREAD * self._threads())
        known = KnownKeys(keys)
        pending: deque[tuple[Segment, Any]] = deque()
        try:
            for segment in segments:
                if len(pending) >= max_pending:
                    yield self._outcome(*pending.popleft(), known, replay)
                pending.append((segment, self._submit(segment, replay, digest, keys_future)))
            while pending:
                yield self._outcome(*pending.popleft(), known, replay)
        finally:
            for _, future in pending:
                if future is not None:
                    future.cancel()

    def _submit(self, segment: Segment, replay: Replay, digest: str, everywhere: Any) -> Any:
        """Submit a segment. Return None if its saved ledger state is unreadable; local execution then reports the
        reason.
        """
        self_contained = segment_with_contents(segment)
        if self_contained is None:
            return None
        return self._client.submit(
            execute_remotely, self_contained, replay, digest, everywhere, source_digest(), pure=False
        )

    def _outcome(self, segment: Segment, future: Any, known: KnownKeys, replay: Replay) -> SegmentOutcome:
        if future is not None:
            try:
                outcome = future.result(timeout=SEGMENT_TIMEOUT_S)
                if isinstance(outcome, SegmentResult | SegmentFailure) and outcome.begin == segment.begin:
                    return outcome
            except Exception:  # a worker's failure is not a fault of the archive
                future.cancel()
        self.done_here += 1
        return execute_segment(segment, known, replay)

    def _send(self, keys: dict[bytes, bytes]) -> tuple[str, Any]:
        """Broadcast the keys to every worker. Return their digest and their future."""
        return sha256(b"".join(sorted(keys))).hexdigest(), self._client.scatter([keys], broadcast=True, hash=False)[0]

    def _threads(self) -> int:
        return max(1, sum(map(int, self._client.nthreads().values())))

    def _result(self, task: BundleTask, future: Any, known: KnownKeys) -> CheckedBundle:
        try:
            chunk = unpack_chunk(future.result(timeout=RESULT_TIMEOUT_S))
            if (chunk.index, chunk.width) != (task.index, task.width):
                raise ClusterUnavailable(
                    f"the worker returned another bundle: expected {task.index}, got {chunk.index}"
                )
        except Exception:  # a worker's failure is not a fault of the archive
            future.cancel()
            self.done_here += 1
            return check_bundle(task, known)
        return chunk


def check_workers(client: Any) -> None:
    """Raise ClusterUnavailable unless the cluster has workers and all of them run the same code as this process."""
    if not client.nthreads():
        raise ClusterUnavailable("its scheduler has no workers: start some, with this program installed")
    found: dict[str, object] = client.run(source_digest, on_error="return")
    others = sorted(name for name, digest in found.items() if digest != source_digest())
    if others:
        named = ", ".join(others[:MAX_NAMED]) + (
            f" and {len(others) - MAX_NAMED} more" if len(others) > MAX_NAMED else ""
        )
        raise ClusterUnavailable(
            f"{len(others)} of {len(found)} workers run another release than this machine ({named}): their "
            "results could differ. Install the same release there, and restart them"
        )


@contextmanager
def on_cluster(address: str) -> Iterator[DaskRunner]:
    """Connect to the Dask scheduler at this address and yield the cluster. Raises ClusterUnavailable."""
    # `distributed` has no type annotations.
    import distributed

    connect: Any = distributed.Client

    try:
        client = connect(address, timeout=CONNECT_TIMEOUT_S, set_as_default=False)
    except (OSError, ValueError, TimeoutError) as error:
        raise ClusterUnavailable(f"no scheduler answers: {error}") from error
    try:
        check_workers(client)
        yield DaskRunner(client)
    finally:
        client.close()
