"""A validator started from an older copy of its folder learns so from its peers, but trusts only its own signature."""

import asyncio
import shutil
from pathlib import Path

import pytest

from comity._ledger.errors import UnknownDurableState
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.note import NoteSignature
from comity._nodes.config import load_validator_config
from comity._nodes.validator.finality.cosigning import MAX_LINE_BYTES
from comity._nodes.validator.lifecycle import EXIT_DURABLE_STATE, Validator
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.storage.repair import RepairRefused, check, repair
from comity._nodes.validator.storage.rollback_detector import ROLLBACK_MARKER, SIGNED_MAX, RollbackDetector
from comity._nodes.validator.transport import codec as wire
from tests.nodes.processes_support import submit_until_accepted
from tests.support.harnesses.memory_validators import ORIGIN, MemoryValidators
from tests.support.harnesses.validator_processes import (
    Signer,
    ValidatorClient,
    all_final,
    make_older_network,
    until,
    wait_ready,
)

WORLD = MemoryValidators()
NAME, PEER = "kz-kgd-1", "cn-gacc-2"
ROOT = bytes(range(32))


def recollection(ceiling: int, name: str = NAME) -> RollbackDetector:
    return RollbackDetector(name, ORIGIN, WORLD.cosigners[name], ceiling)


def lines(size: int, name: str = NAME, time_s: int = 1_800_000_000) -> tuple[NoteSignature, ...]:
    return WORLD.lines(name, Checkpoint(ORIGIN, size, ROOT), time_s)


def test_a_forgotten_signature_is_recognised_by_its_size_and_validity() -> None:
    ours = recollection(11)
    why = ours.forgotten(12, ROOT, lines(12))
    assert why is not None
    assert "kz-kgd-1 signed size 12 at 2027-01-15 08:00:00 UTC" in why
    assert "no signature above size 11" in why
    assert ours.forgotten(11, ROOT, lines(11)) is None


def test_a_peer_cannot_fake_a_rollback() -> None:
    ours = recollection(11)
    own = lines(12)[1]
    assert ours.forgotten(12, ROOT, lines(12, PEER)) is None
    assert ours.forgotten(13, ROOT, lines(12)) is None  # of another size
    altered = own.signature[:-1] + bytes((own.signature[-1] ^ 1,))
    assert ours.forgotten(12, ROOT, [NoteSignature(own.name, own.key_id, altered)]) is None
    assert ours.forgotten(12, ROOT, [NoteSignature(own.name, own.key_id, b"")]) is None


def test_a_signature_made_since_startup_is_never_reported_as_forgotten() -> None:
    ours = recollection(11)
    for size in range(12, 20 + SIGNED_MAX):
        ours.signed(size, lines(size))
    for size in (12, 19, 20, 19 + SIGNED_MAX):
        assert ours.forgotten(size, ROOT, lines(size)) is None
    # Signed again after it had caught up: by another life, at another time.
    assert ours.forgotten(19 + SIGNED_MAX, ROOT, lines(19 + SIGNED_MAX, time_s=1_700_000_000)) is not None


def test_a_peer_is_shown_the_newest_cosignature_that_it_reported() -> None:
    ours = recollection(11)
    for size, signer in ((12, PEER), (9, PEER), (40, NAME)):
        ours.received(PEER, wire.to_cosignatures(size, ROOT, lines(size, signer)).cosignatures)
    assert ours.reminder_for(NAME) is None
    told = ours.reminder_for(PEER)
    assert told is not None
    assert told.size == 12
    assert recollection(11, PEER).forgotten(told.size, told.root, wire.from_cosignatures(told)) is not None


@pytest.mark.processes
@pytest.mark.parametrize("copied", ["after some blocks", "before the first start"])
async def test_a_validator_started_on_an_older_copy_of_its_folder_exits_and_does_not_start_there_again(
    tmp_path: Path, copied: str
) -> None:
    processes = make_older_network(tmp_path / "net")
    network, signer = processes.network, Signer(processes.network)
    data, older = processes.validator(PEER).config.parent / "data", tmp_path / "older"
    if copied == "before the first start":
        shutil.copytree(data, older)
    try:
        processes.start()
        await wait_ready(network, [each.name for each in network.validators])
        async with ValidatorClient(network, NAME) as client:
            first = signer.enrol()
            await submit_until_accepted(client, [first])
            await all_final(network, PEER, [first.id])
            if copied == "after some blocks":
                processes.stop(PEER)
                shutil.copytree(data, older)
                processes.start(PEER)
                await wait_ready(network, [PEER])
            # Until one is told of with the next exchange.
            for _ in range(3):
                await submit_until_accepted(client, [signer.enrol()])
                await asyncio.sleep(1.2)
        assert processes.stop(PEER) == {PEER: 0}
        shutil.rmtree(data)
        shutil.copytree(older, data)
        processes.start(PEER)

        async def ended() -> bool:
            return processes.running[PEER].poll() is not None

        await until(ended, what="the end of a validator that forgot")
        assert processes.running.pop(PEER).returncode == EXIT_DURABLE_STATE
        told = next(each for each in processes.events(PEER) if each["event"] == "durable_state_unknown")
        assert "this is an older copy of its data" in told["reason"]
    finally:
        processes.stop()
    assert (data / ROLLBACK_MARKER).exists()
    config = load_validator_config(processes.validator(PEER).config)
    with pytest.raises(UnknownDurableState, match="older copy of its data"):
        Validator(config, load_identity(config))
    assert check(data).verdict == "replace"
    with pytest.raises(RepairRefused, match="older copy of its data"):
        repair(data)


def test_a_validator_without_a_key_has_no_signature_of_its_own():
    assert RollbackDetector(NAME, ORIGIN, None, 0).own(lines(12)) == []


@pytest.mark.parametrize(
    ("root_bytes", "line_bytes", "kept"), [(32, 72, 13), (33, 72, 12), (32, MAX_LINE_BYTES + 1, 12)]
)
def test_a_peers_newer_cosignature_is_kept_unless_it_is_oversized(root_bytes, line_bytes, kept):
    ours = recollection(11)
    ours.received(PEER, wire.to_cosignatures(12, ROOT, lines(12, PEER)).cosignatures)
    newer = wire.to_cosignatures(13, bytes(root_bytes), lines(13, PEER)).cosignatures
    newer.lines[1].signature = bytes(line_bytes)
    ours.received(PEER, newer)
    assert ours.reminder_for(PEER).size == kept
