"""Invariants of a complete validator, whatever its components are doing."""

import asyncio
import shutil
import threading
import time
from pathlib import Path
from typing import Any

import pytest

from comity._api.proto import validator_pb2
from comity._ledger.errors import UnknownDurableState
from comity._ledger.evidence.bundle import Claim
from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.config import load_validator_config
from comity._nodes.proto import peer_pb2
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.finality.evidence_store import SELF_CONTRADICTION, StoredBundle
from comity._nodes.validator.lifecycle import EXIT_DURABLE_STATE, Validator
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.storage.repair import repair
from tests.nodes.validator_support import made
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN, make_network, until
from tests.support.ledger.bundles import BUNDLES
from tests.support.waiting import PATIENCE_S


async def test_nothing_is_executed_while_something_is_being_signed(tmp_path: Path) -> None:
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    executed = asyncio.Event()

    class OneBlock:
        async def take(self, after: int) -> list[tuple[int, bytes]]:
            if executed.is_set():
                await asyncio.Event().wait()
            return [(1, b"")]

        def waiting(self, after: int) -> int:
            return 0

    def execute(blocks: Any, behind: int) -> tuple[list[Any], None]:
        executed.set()
        validator.execution.applied = 1
        return [type("Executed", (), {"block": None})()], None

    validator.applying._ordering = OneBlock()  # type: ignore[assignment]
    validator.applying.execute_some = execute  # type: ignore[method-assign]
    async with validator.applying.executing:
        task = asyncio.create_task(validator._apply())
        await asyncio.sleep(0.05)
        assert not executed.is_set()
    async with asyncio.timeout(PATIENCE_S):
        await executed.wait()
    task.cancel()


async def test_blocks_that_cannot_be_read_for_a_moment_are_waited_for(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """For example when file descriptors run out: the validator resumes once one is free."""
    monkeypatch.setattr("comity._nodes.validator.execution.apply_loop.DISK_RETRY_S", 0.01)
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    trouble: list[str | None] = []

    class Unreadable:
        async def take(self, after: int) -> list[tuple[int, bytes]]:
            trouble.append(validator.applying.disk_trouble)
            if len(trouble) > 2:
                await asyncio.Event().wait()
            raise StoreUnavailable("no file descriptor is left")

    validator.applying._ordering = Unreadable()  # type: ignore[assignment]
    task = asyncio.create_task(validator._apply())
    await until(lambda: len(trouble) > 2 or task.done())
    assert trouble == [None, *["no file descriptor is left"] * 2]
    task.cancel()


async def test_compaction_is_retried_when_the_raft_log_cannot_be_read(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("comity._nodes.validator.lifecycle.EXCHANGE_S", 0.01)
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    asked = 0

    def compactable() -> int:
        nonlocal asked
        asked += 1
        raise StoreUnavailable("no file descriptor is left")

    monkeypatch.setattr(validator.snapshots, "compactable", compactable)
    task = asyncio.create_task(validator._run_periodic_tasks())
    await until(lambda: asked > 1 or task.done())
    assert asked > 1
    task.cancel()


async def test_a_damaged_record_found_when_a_peer_connects_stops_the_validator(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The transport only logs exceptions, so the validator must handle this one itself."""
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")

    def damaged() -> None:
        raise UnknownDurableState("record of what was signed cannot be read")

    monkeypatch.setattr(validator.publishing, "broadcast_latest", damaged)
    validator.messages.connected("cn-gacc-1")
    assert await validator.run() == EXIT_DURABLE_STATE


async def test_a_cosignature_query_is_answered_once(tmp_path: Path) -> None:
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    sent: list[tuple[str, peer_pb2.Envelope]] = []

    def send(name: str, envelope: peer_pb2.Envelope) -> bool:
        sent.append((name, envelope))
        return True

    validator.transport.send = send  # type: ignore[method-assign]
    validator.finality.answer = lambda *question: [(5, bytes(32), ())]  # type: ignore[method-assign]
    validator.messages.deliver(
        "cn-gacc-1", peer_pb2.Envelope(cosignature_query=peer_pb2.CosignatureQuery(executed_size=5))
    )
    answers = [(peer, each.cosignatures.size) for peer, each in sent if each.WhichOneof("body") == "cosignatures"]
    assert answers == [("cn-gacc-1", 5)]


async def test_the_ledger_is_closed_only_after_all_readers_have_finished(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """LevelDB ends the process if it is closed under a reader: a planned stop would look like a crash."""
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    await validator.start()
    began, happened = threading.Event(), []

    def measured(*_: object) -> list[Any]:
        began.set()
        time.sleep(0.5)
        happened.append("read")
        return []

    async def admit(_: object) -> None:
        """Everybody."""

    close = validator._store.close

    def closed() -> None:
        happened.append("closed")
        close()

    monkeypatch.setattr(validator._store, "close", closed)
    monkeypatch.setattr(validator.service, "_admit", admit)
    monkeypatch.setattr(validator.stores.log_index.dwell_times, "figures", measured)
    asked = asyncio.create_task(validator.service.GetDwell(validator_pb2.DwellQuery(), None))
    await asyncio.to_thread(began.wait, 60)
    asked.cancel()  # as gRPC does with the calls that are open when it stops
    await validator.stop()
    assert happened == ["read", "closed"]


@pytest.mark.parametrize("lost", ["ledger", "order", "."])
async def test_a_validator_that_lost_what_it_voted_for_or_signed_does_not_start(tmp_path: Path, lost: str) -> None:
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    validator._store.close()
    validator.ordering.close()
    data = tmp_path / "n" / "validators" / "kz-kgd-1" / "data"
    assert not (data / "first-start").exists()
    shutil.rmtree(data / lost)
    with pytest.raises(UnknownDurableState, match="this is not the first start") as refused:
        await made(tmp_path / "n")
    # As an empty folder looks under which no disk is mounted.
    assert ("is its disk mounted?" in str(refused.value)) == (lost == ".")


async def test_an_interrupted_first_start_is_repeated(tmp_path: Path) -> None:
    make_network(tmp_path / "n")
    data = tmp_path / "n" / "validators" / "kz-kgd-1" / "data"
    marker = (data / "first-start").read_bytes()
    validator = await made(tmp_path / "n")
    validator._store.close()
    validator.ordering.close()
    shutil.rmtree(data / "order")
    (data / "first-start").write_bytes(marker)
    again = await made(tmp_path / "n")
    assert again.chain.size == 1
    again._store.close()
    again.ordering.close()


async def test_a_validator_whose_lost_ledger_was_repaired_starts_and_knows_what_not_to_sign(tmp_path: Path) -> None:
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    validator._store.close()
    validator.ordering.close()
    data = tmp_path / "n" / "validators" / "kz-kgd-1" / "data"
    shutil.rmtree(data / "ledger")
    _, done = repair(data)
    assert done is not None
    assert done.from_order
    again = await made(tmp_path / "n")
    assert (again.chain.size, again.signing_watermark.floor) == (1, 1)
    assert again.execution.sign_now() is None
    again._store.close()
    again.ordering.close()


async def test_the_metrics_report_free_disk_space(tmp_path: Path) -> None:
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    told = validator.report.gauges()
    assert 0 < told["disk_free_bytes"] <= told["disk_size_bytes"] == shutil.disk_usage(tmp_path).total
    assert told["contracts_missing"] == 0
    validator._store.close()
    validator.ordering.close()


async def test_evidence_shows_in_the_status_the_metrics_and_to_gateways(tmp_path: Path) -> None:
    make_network(tmp_path / "n")
    validator = await made(tmp_path / "n")
    assert (list(validator.report.status().evidence), validator.report.gauges()["evidence_bundles"]) == ([], 0)
    bundle = BUNDLES[Claim.TWO_ROOTS]
    validator.bundles.kept["5-liar-00"] = StoredBundle(bundle.encode(), bundle, "who against whom", SELF_CONTRADICTION)
    assert list(validator.report.status().evidence) == ["who against whom"]
    assert validator.report.gauges()["evidence_bundles"] == 1
    (shown,) = validator.report.evidence()
    assert (shown.id, shown.claim, shown.bundle) == (bundle.id, "two_roots", bundle.encode())
    assert b"comity_evidence_bundles" in validator.metrics.text()
    validator._store.close()
    validator.ordering.close()


async def test_a_validator_is_ready_once_it_has_executed_what_was_ordered_before_it_started(tmp_path: Path) -> None:
    """However little that is: the next machine of an upgrade is stopped as soon as this one is ready."""
    network = init_network(tmp_path / "n", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=1)
    validators = []
    for each in network.validators:
        config = load_validator_config(each.config)
        validators.append(Validator(config, load_identity(config)))
    late, other = validators
    late._not_halted.clear()  # it executes nothing yet
    try:
        for each in validators:
            await each.start()

        async def ordered() -> bool:
            return late.ordering.leader is not None and late.ordering.waiting(late.execution.applied) > 0

        await until(ordered)

        async def other_is_ready() -> bool:
            return other.report.readiness()[0]

        await until(other_is_ready)
        ready, state = late.report.readiness()
        assert (ready, state.partition(";")[0]) == (False, "catching up with what was ordered while it was away")
        late._not_halted.set()

        async def is_ready() -> bool:
            return late.report.readiness()[0]

        await until(is_ready)
        assert late.execution.applied > 0
    finally:
        for each in validators:
            await each.stop()
