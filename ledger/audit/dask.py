"""Runs the parallel part of an audit on the machines of a Dask cluster (extra `dask`).

The archive is read here, and each bundle is sent together with its tile. So a worker needs no file of the archive, and
the report is the same, byte for byte, as without a cluster. If there are kept states of the log
(`ledger.audit.saved_states`), the cluster also executes its segments. If not, the blocks are executed here, one after
the other, and a cluster does not make that part faster.

Promises: results come in order, each once. Only a few per worker are under way, so memory does not grow. Work that the
cluster fails to do is done here. Workers of another release might judge differently, so they are refused by name before
the audit begins; work that was given to one that joined later is done again here.

Does not: check the workers. Whoever runs a worker can forge its results, so use only your own.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Generator, Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from hashlib import sha256
from pathlib import Path
from typing import Any

from comity import ledger
from comity.ledger.audit.chunks import Chunk, KnownKeys, Task, pack_chunk, process, unpack_chunk
from comity.ledger.audit.replay import Replay
from comity.ledger.audit.segments import (
    Executed,
    NotExecuted,
    Outcome,
    Segment,
    carried,
    execute_segment,
    segment_with_contents,
)

PENDING_PER_THREAD = 4
MAX_PENDING = 256
CONNECT_TIMEOUT_S = 10
# A bundle that a worker has not given back after so long is done here.
RESULT_TIMEOUT_S = 300
MAX_NAMED = 5
# This package, and the one whose contracts it is handed to execute.
JUDGING = ("ledger", "contracts")
PENDING_SEGMENTS_PER_THREAD = 2
MAX_PENDING_SEGMENTS = 64
# A segment has up to sixteen thousand entries, on a machine that may be slow.
SEGMENT_TIMEOUT_S = 1800

_keys: dict[str, KnownKeys] = {}


class ClusterUnavailable(Exception):
    """Nobody answers at the address, nobody works there, or somebody does with another release."""


@cache
def program() -> str:
    """What judges in this process: the SHA-256 of the sources that do, whatever number their release bears."""
    digest = sha256()
    ours = Path(ledger.__file__).parent.parent
    for package in JUDGING:
        for path in sorted((ours / package).rglob("*.py")):
            source = path.read_bytes()
            digest.update(f"{path.relative_to(ours).as_posix()} {len(source)}\n".encode() + source)
    return digest.hexdigest()


def process_remotely(task: Task, digest: str, keys: dict[bytes, bytes], asked_by: str) -> bytes:
    """In a worker: the keys are parsed once in each. `asked_by`: the program that asks."""
    return pack_chunk(process(task, _known_keys(digest, keys, asked_by)))


def execute_remotely(segment: Segment, replay: Replay, digest: str, keys: dict[bytes, bytes], asked_by: str) -> Outcome:
    """The same for a whole segment."""
    return execute_segment(segment, _known_keys(digest, keys, asked_by), replay)


def _known_keys(digest: str, keys: dict[bytes, bytes], asked_by: str) -> KnownKeys:
    if asked_by != program():
        raise ClusterUnavailable(f"the worker runs another release: expected {asked_by[:12]}, got {program()[:12]}")
    known = _keys.get(digest)
    if known is None:
        _keys.clear()
        known = _keys[digest] = KnownKeys(keys)
    return known


class Cluster:
    """Hand this to `ledger.audit.run.audit_archive` as `spread`. `client`: a `distributed.Client`."""

    def __init__(self, client: Any) -> None:
        self._client = client
        # Bundles that were done here because the cluster did not.
        self.done_here = 0

    def __call__(self, tasks: Sequence[Task], keys: dict[bytes, bytes]) -> Iterator[Chunk]:
        """Yield the chunk of every task, in order."""
        digest, everywhere = self._send(keys)
        most = min(MAX_PENDING, PENDING_PER_THREAD * self._threads())
        known = KnownKeys(keys)
        pending: deque[tuple[Task, Any]] = deque()
        try:
            for task in tasks:
                if len(pending) >= most:
                    yield self._result(*pending.popleft(), known)
                future = self._client.submit(process_remotely, carried(task), digest, everywhere, program(), pure=False)
                pending.append((task, future))
            while pending:
                yield self._result(*pending.popleft(), known)
        finally:
            for _, future in pending:
                future.cancel()

    def execute(
        self, segments: Sequence[Segment], keys: dict[bytes, bytes], replay: Replay
    ) -> Generator[Outcome, None, None]:
        """Yield what becomes of every segment, in order."""
        digest, everywhere = self._send(keys)
        most = min(MAX_PENDING_SEGMENTS, PENDING_SEGMENTS_PER_THREAD * self._threads())
        known = KnownKeys(keys)
        pending: deque[tuple[Segment, Any]] = deque()
        try:
            for segment in segments:
                if len(pending) >= most:
                    yield self._outcome(*pending.popleft(), known, replay)
                pending.append((segment, self._submit(segment, replay, digest, everywhere)))
            while pending:
                yield self._outcome(*pending.popleft(), known, replay)
        finally:
            for _, future in pending:
                if future is not None:
                    future.cancel()

    def _submit(self, segment: Segment, replay: Replay, digest: str, everywhere: Any) -> Any:
        """None where its state cannot be read: that is told here."""
        whole = segment_with_contents(segment)
        if whole is None:
            return None
        return self._client.submit(execute_remotely, whole, replay, digest, everywhere, program(), pure=False)

    def _outcome(self, segment: Segment, future: Any, known: KnownKeys, replay: Replay) -> Outcome:
        if future is not None:
            try:
                outcome = future.result(timeout=SEGMENT_TIMEOUT_S)
                if isinstance(outcome, Executed | NotExecuted) and outcome.begin == segment.begin:
                    return outcome
            except Exception:  # whatever became of the worker says nothing of the archive
                future.cancel()
        self.done_here += 1
        return execute_segment(segment, known, replay)

    def _send(self, keys: dict[bytes, bytes]) -> tuple[str, Any]:
        """The keys to every worker, and what they are known by."""
        return sha256(b"".join(sorted(keys))).hexdigest(), self._client.scatter([keys], broadcast=True, hash=False)[0]

    def _threads(self) -> int:
        return max(1, sum(map(int, self._client.nthreads().values())))

    def _result(self, task: Task, future: Any, known: KnownKeys) -> Chunk:
        try:
            chunk = unpack_chunk(future.result(timeout=RESULT_TIMEOUT_S))
            if (chunk.index, chunk.width) != (task.index, task.width):
                raise ClusterUnavailable(f"the worker did another bundle: expected {task.index}, got {chunk.index}")
        except Exception:  # whatever became of the worker says nothing of the archive
            future.cancel()
            self.done_here += 1
            return process(task, known)
        return chunk


def check_workers(client: Any) -> None:
    """Raises ClusterUnavailable unless everybody at work there runs the program that runs here."""
    if not client.nthreads():
        raise ClusterUnavailable("its scheduler has no workers: start some, with this program installed")
    found: dict[str, object] = client.run(program, on_error="return")
    others = sorted(name for name, said in found.items() if said != program())
    if others:
        named = ", ".join(others[:MAX_NAMED]) + (
            f" and {len(others) - MAX_NAMED} more" if len(others) > MAX_NAMED else ""
        )
        raise ClusterUnavailable(
            f"{len(others)} of {len(found)} workers run another release than this machine ({named}): what they find "
            "could differ. Install the same release there, and start them again"
        )


@contextmanager
def on_cluster(address: str) -> Iterator[Cluster]:
    """The cluster whose scheduler is at this address. Raises ClusterUnavailable."""
    # Not typed.
    import distributed

    connect: Any = distributed.Client

    try:
        client = connect(address, timeout=CONNECT_TIMEOUT_S, set_as_default=False)
    except (OSError, ValueError, TimeoutError) as error:
        raise ClusterUnavailable(f"no scheduler answers: {error}") from error
    try:
        check_workers(client)
        yield Cluster(client)
    finally:
        client.close()
