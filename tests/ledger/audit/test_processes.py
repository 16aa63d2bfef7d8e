"""The same report from several processes as from one, however they were started and whatever becomes of them."""

from __future__ import annotations

import multiprocessing
import subprocess
import sys
import threading
from pathlib import Path

import pytest

from comity.ledger.archive.export import export_archive
from comity.ledger.audit.course import audit_archive
from comity.ledger.audit.processes import MAX_PENDING_BUNDLES_PER_JOB, MIN_PARALLEL_BUNDLES, start_method
from comity.ledger.merkle import TILE_WIDTH
from tests.ledger.toy import World


def audit_in_two_ways(archive: Path, company: str, fate: str) -> None:
    """Runs in a process of its own: that of the tests has threads."""
    if company == "thread":
        threading.Thread(target=threading.Event().wait, daemon=True).start()
    world = World()
    while world.chain.size < (MIN_PARALLEL_BUNDLES + 2 * MAX_PENDING_BUNDLES_PER_JOB) * TILE_WIDTH:
        world.grow(10, 50)
    export_archive(world.chain, archive, world.policy(), world.note())
    workers: list[multiprocessing.process.BaseProcess] = []

    def look(done: int, of: int) -> None:
        if not workers:
            workers.extend(multiprocessing.active_children())
            if fate == "killed":
                workers[0].kill()

    report = audit_archive(archive, world.policy(), world.replay, 2, look)
    assert report.holds
    assert report == audit_archive(archive, world.policy(), world.replay, 1)
    sys.stdout.write(" ".join(type(worker).__name__ for worker in workers))


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere threads are not counted, and nothing is forked")
@pytest.mark.parametrize("fate", ["left alone", "killed"])
@pytest.mark.parametrize(("company", "kind"), [("none", "ForkProcess"), ("thread", "SpawnProcess")])
def test_workers_are_copies_only_of_a_process_without_other_threads(
    tmp_path: Path, company: str, kind: str, fate: str
) -> None:
    call = f"audit_in_two_ways(Path({str(tmp_path / 'archive')!r}), {company!r}, {fate!r})"
    program = f"from {__name__} import Path, audit_in_two_ways; {call}"
    ran = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=120, check=False)
    assert (ran.returncode, ran.stdout.split()) == (0, [kind, kind]), ran.stderr


def test_where_threads_cannot_be_counted_nothing_is_forked(monkeypatch: pytest.MonkeyPatch) -> None:
    def no_such_folder(path: str) -> list[str]:
        raise FileNotFoundError(path)

    monkeypatch.setattr("os.listdir", no_such_folder)
    assert start_method() == "spawn"
