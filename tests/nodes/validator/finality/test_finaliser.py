"""Cosignatures from peers make a checkpoint final once it is stored, or reveal misbehaviour."""

from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.validator.finality.divergence import DivergenceMonitor
from comity._nodes.validator.finality.finaliser import Finaliser
from comity._nodes.validator.machine.data_files import DataFiles
from tests.support.harnesses.memory_validators import ORIGIN, MemoryValidators

WORLD = MemoryValidators()
ROOT = bytes(range(32))


def test_an_invalid_cosignature_is_an_offence_of_its_sender() -> None:
    finality = WORLD.finality()
    finality.executed(Checkpoint(ORIGIN, 5, ROOT))
    chain: Any = SimpleNamespace(latest_final=None, root_at=lambda _: ROOT)
    nothing: Any = None
    offences: list[str] = []
    concluding = Finaliser(
        chain,
        finality,
        nothing,
        nothing,
        halt=nothing,
        became_final=nothing,
        on_refused=lambda peer, _: offences.append(peer),
    )
    concluding.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-2", Checkpoint(ORIGIN, 6, ROOT)))
    concluding.receive("cn-gacc-1", 5, bytes(32), WORLD.lines("cn-gacc-2", Checkpoint(ORIGIN, 6, ROOT)))
    assert offences == ["cn-gacc-1", "cn-gacc-1"]
    concluding.receive("cn-gacc-2", 5, ROOT, WORLD.lines("cn-gacc-1", Checkpoint(ORIGIN, 5, ROOT)))
    assert offences == ["cn-gacc-1", "cn-gacc-1"]


class Validator:
    """A finaliser whose ledger has only the genesis record."""

    def __init__(self, folder):
        self.node = node = WORLD.node()
        self.halts = []
        self.announced = []
        finality = WORLD.finality()
        finality.executed(Checkpoint(ORIGIN, 1, node.chain.root))
        monitor = DivergenceMonitor(WORLD.policy(), folder, node.metrics, DataFiles())
        self.finaliser = Finaliser(
            node.chain, finality, monitor, node.clock, halt=self.halts.append, became_final=self.announced.append
        )

    def hear(self, signer, root):
        self.finaliser.receive(signer, 1, root, WORLD.lines(signer, Checkpoint(ORIGIN, 1, root)))


def test_a_validator_halts_once_a_quorum_has_signed_another_root(tmp_path):
    validator = Validator(tmp_path)
    validator.hear("cn-gacc-1", ROOT)
    assert validator.halts == []
    validator.hear("kz-kgd-2", ROOT)
    assert len(validator.halts) == 1


def test_a_checkpoint_is_announced_only_when_it_is_final_and_stored(tmp_path):
    validator = Validator(tmp_path)
    chain = validator.node.chain
    validator.hear("cn-gacc-1", chain.root)
    assert not validator.finaliser.conclude()
    validator.hear("kz-kgd-2", chain.root)
    with patch.object(validator.node.store, "write", side_effect=StoreUnavailable("the disk is full")):
        assert not validator.finaliser.conclude()
    assert (validator.announced, validator.finaliser.latest) == ([], None)
    validator.finaliser.retry()
    assert validator.announced == [1]
    assert validator.finaliser.latest == chain.latest_final is not None
