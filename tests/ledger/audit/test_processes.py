"""Several processes give the same report as one, even if they are killed."""

import multiprocessing.connection
import os
from pathlib import Path

from comity._ledger.archive.export import export_archive
from comity._ledger.audit.processes import MAX_PENDING_BUNDLES_PER_JOB, _in_pool
from comity._ledger.audit.run import audit_archive
from comity._ledger.merkle import TILE_WIDTH
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.waiting import PATIENCE_S


def test_the_work_of_a_killed_process_is_still_done(tmp_path: Path) -> None:
    world, archive = ToyChain(), tmp_path / "archive"
    while world.chain.size < 4 * MAX_PENDING_BUNDLES_PER_JOB * TILE_WIDTH:  # more than two have on their way
        world.grow(10, 50)
    export_archive(world.chain, archive, world.policy(), world.note())
    others, killed = set(multiprocessing.active_children()), []

    def kill(done: int, of: int) -> None:
        if not killed:
            killed.append(next(each for each in multiprocessing.active_children() if each not in others))
            killed[0].kill()
            killed[0].join(PATIENCE_S)

    report = audit_archive(archive, world.policy(), world.replay, 2, kill)
    assert killed
    assert report.holds
    assert report == audit_archive(archive, world.policy(), world.replay, 1)


def die_in_the_middle_of_the_result(_):
    def send_half(connection, data):
        os.write(connection.fileno(), data[: len(data) // 2])
        os._exit(1)

    multiprocessing.connection.Connection._send = send_half
    return bytes(1000)


def test_a_process_that_is_killed_while_it_writes_a_result_does_not_hang_the_audit():
    assert list(_in_pool(die_in_the_middle_of_the_result, [0], {}, 1, 1)) == []
