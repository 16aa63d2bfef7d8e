"""A cluster gives the same report as one process, for any archive and even if workers fail."""

import marshal
import os
import pickle
import shutil
import signal
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from pathlib import Path
from typing import Any

import pytest

from comity._ledger.archive.export import export_archive
from comity._ledger.audit import dask as audit_dask
from comity._ledger.audit import saved_states as kept_states
from comity._ledger.audit.chunks import BundleTask, KnownKeys, check_bundle, with_contents
from comity._ledger.audit.dask import (
    ClusterUnavailable,
    DaskRunner,
    check_workers,
    on_cluster,
    process_remotely,
    source_digest,
)
from comity._ledger.audit.run import AuditReport, audit_archive
from comity._ledger.audit.saved_states import SavedStates
from comity._ledger.audit.segments import Segment
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.archives import edit, flip


@pytest.fixture(scope="module")
def world() -> ToyChain:
    grown = ToyChain()
    grown.grow(100, 8)
    return grown


@pytest.fixture
def archive(world: ToyChain, tmp_path: Path) -> Path:
    export_archive(world.chain, tmp_path / "archive", world.policy(), world.note())
    return tmp_path / "archive"


class Synchronous:
    """A synchronous fake of the Dask client that `DaskRunner` uses. Some submissions never return."""

    def __init__(self, lost: frozenset[int] = frozenset(), garbled: Callable[[bytes], bytes] | None = None) -> None:
        self._lost = lost
        self._garbled = garbled
        self.submitted = 0
        self.most_pending = 0
        self.open = 0

    def scatter(self, data: list[Any], *, broadcast: bool, hash: bool) -> list[Any]:
        return data

    def nthreads(self) -> dict[str, int]:
        return {"tcp://one": 1}

    def submit(self, function: Any, given: BundleTask | Segment, *rest: Any, pure: bool) -> Future[Any]:
        # A worker has no file of the archive.
        assert all(task.directory == "" for task in (given.tasks if isinstance(given, Segment) else (given,)))
        future: Future[Any] = Future()
        if self.submitted in self._lost:
            future.set_exception(RuntimeError("KilledWorker"))
        else:
            packed = function(pickle.loads(pickle.dumps(given)), *rest)
            future.set_result(packed if self._garbled is None else self._garbled(packed))
        self.submitted += 1
        return future


def audit(directory: Path, world: ToyChain, spread: Any = None) -> AuditReport:
    return audit_archive(directory, world.policy(), world.replay, 1, spread=spread)


def damaged(archive: Path) -> None:
    edit(archive / "tile/entries/000", flip(9000))
    edit(archive / "tile/entries/001", lambda data: data[:-5])
    edit(archive / "tile/0/002", flip(64))
    shutil.rmtree(archive / "tile/1")
    (archive / "tile/0/001").unlink()


@pytest.mark.parametrize("lost", [frozenset(), frozenset({0, 2})], ids=["all come back", "workers die"])
def test_a_cluster_finds_what_one_process_finds(world: ToyChain, archive: Path, lost: frozenset[int]) -> None:
    cluster = DaskRunner(Synchronous(lost))
    assert audit(archive, world, cluster) == audit(archive, world)
    assert cluster.done_here == len(lost)
    damaged(archive)
    found = audit(archive, world, DaskRunner(Synchronous(lost)))
    assert found == audit(archive, world)
    assert len(found.faults) >= 4


@pytest.mark.parametrize(
    "garbled",
    [
        lambda packed: b"",
        lambda packed: packed[:-7],
        lambda packed: marshal.dumps(("another", "shape"), 2),
        lambda packed: marshal.dumps((7, *marshal.loads(packed)[1:]), 2),
    ],
    ids=["nothing", "cut", "of another shape", "of another bundle"],
)
def test_an_unreadable_worker_result_is_recomputed_locally(
    world: ToyChain, archive: Path, garbled: Callable[[bytes], bytes]
) -> None:
    client = Synchronous(garbled=garbled)
    cluster = DaskRunner(client)
    assert audit(archive, world, cluster) == audit(archive, world)
    assert cluster.done_here == client.submitted > 0


@pytest.fixture
def states(world: ToyChain, archive: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(kept_states, "MIN_SEGMENT_ENTRIES", 100)
    audit_archive(archive, world.policy(), world.replay, kept=SavedStates(tmp_path / "states", pytest.fail))
    return tmp_path / "states"


@pytest.mark.parametrize("lost", [frozenset(), frozenset({0, 5})], ids=["all come back", "workers die"])
def test_a_cluster_executes_segments_and_finds_what_one_process_finds(
    world: ToyChain, archive: Path, states: Path, lost: frozenset[int]
) -> None:
    told: list[str] = []
    client = Synchronous(lost)
    cluster = DaskRunner(client)

    def side_by_side() -> AuditReport:
        return audit_archive(
            archive, world.policy(), world.replay, spread=cluster, kept=SavedStates(states, told.append)
        )

    assert side_by_side() == audit(archive, world)
    assert cluster.done_here == len(lost)
    assert client.submitted >= 8
    damaged(archive)
    assert side_by_side() == audit(archive, world)
    assert ["audited sequentially" in each for each in told] == [True]


class Workers:
    """A fake of the Dask client that `check_workers` uses: its workers, and the release that each runs."""

    def __init__(self, **said: object) -> None:
        self._said = said

    def nthreads(self) -> dict[str, int]:
        return dict.fromkeys(self._said, 1)

    def run(self, function: Any, *, on_error: str) -> dict[str, object]:
        assert (function, on_error) == (source_digest, "return")
        return dict(self._said)


def test_workers_of_another_release_are_refused_by_name_before_the_audit_begins() -> None:
    check_workers(Workers(one=source_digest(), two=source_digest()))
    with pytest.raises(ClusterUnavailable, match="no workers"):
        check_workers(Workers())
    older = AttributeError("module 'comity._ledger.audit.dask' has no attribute 'program'")
    with pytest.raises(ClusterUnavailable, match=r"2 of 3 workers run another release .*\(older, two\)"):
        check_workers(Workers(one=source_digest(), two="00" * 32, older=older))


def test_a_worker_of_another_release_that_joins_later_does_nothing(world: ToyChain, archive: Path) -> None:
    task = with_contents(BundleTask(str(archive), 0, 256))
    assert process_remotely(task, "", {}, source_digest())
    with pytest.raises(ClusterUnavailable, match="another release"):
        process_remotely(task, "", {}, "00" * 32)


def test_a_task_is_the_same_whether_its_files_are_read_or_come_with_it(world: ToyChain, archive: Path) -> None:
    damaged(archive)
    keys = {key.public.kid: key.public.cose_key for key in world.keys.values()}
    for index in range(5):
        task = BundleTask(str(archive), index, 256)
        assert check_bundle(with_contents(task), KnownKeys(keys)) == check_bundle(task, KnownKeys(keys))


def test_an_unreachable_scheduler_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    pytest.importorskip("distributed")
    monkeypatch.setattr(audit_dask, "CONNECT_TIMEOUT_S", 0.5)
    with pytest.raises(ClusterUnavailable, match="no scheduler answers"), on_cluster("tcp://127.0.0.1:9"):
        pass


@pytest.fixture(scope="module")
def scheduler() -> Iterator[str]:
    distributed = pytest.importorskip("distributed")
    with distributed.LocalCluster(
        n_workers=2, threads_per_worker=1, processes=True, dashboard_address=None, host="127.0.0.1"
    ) as cluster:
        yield cluster.scheduler_address


def test_a_cluster_of_processes_finds_what_one_process_finds(
    world: ToyChain, archive: Path, states: Path, scheduler: str
) -> None:
    with on_cluster(scheduler) as cluster:
        assert audit(archive, world, cluster) == audit(archive, world)
        kept = SavedStates(states, pytest.fail)
        report = audit_archive(archive, world.policy(), world.replay, spread=cluster, kept=kept)
        assert report == audit(archive, world)
        damaged(archive)
        assert audit(archive, world, cluster) == audit(archive, world)
        assert cluster.done_here == 0


def test_a_worker_that_is_killed_costs_time_and_nothing_else(world: ToyChain, archive: Path) -> None:
    distributed = pytest.importorskip("distributed")
    with (
        distributed.LocalCluster(
            n_workers=2, threads_per_worker=1, processes=True, dashboard_address=None, host="127.0.0.1"
        ) as local,
        on_cluster(local.scheduler_address) as cluster,
    ):
        killed: list[bool] = []

        def kill(done: int, of: int) -> None:
            if not killed:
                killed.append(True)
                os.kill(next(iter(local.workers.values())).pid, signal.SIGKILL)

        report = audit_archive(archive, world.policy(), world.replay, 1, kill, spread=cluster)
        assert killed
        assert report == audit(archive, world)
