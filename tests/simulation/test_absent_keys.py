"""A validator that reads stored keys as absent signs wrong roots, and none of them becomes final."""

from typing import Any

import pytest

from comity._ledger.tlog.checkpoint import Checkpoint, parse_checkpoint
from comity._ledger.tlog.note import parse_note
from tests.simulation.node import Node
from tests.simulation.simulation import Simulation, simulate


class Observer:
    """Records what the oracle leaves out: the damaged validator's signatures, and what it takes for final."""

    def __init__(self) -> None:
        self.signed: set[Checkpoint] = set()
        self.final: set[Checkpoint] = set()
        self.true_roots: dict[int, bytes] = {}

    def attach(self, simulation: Simulation) -> None:
        oracle = simulation.oracle
        on_executed, on_final = oracle.executed, oracle.final
        self.true_roots = oracle.roots

        def executed(node: Node, index: int, payload: bytes, done: Any) -> None:
            if node.lies and done.signed is not None:
                self.signed.add(done.checkpoint)
            on_executed(node, index, payload, done)

        def final(node: Node, size: int, note: bytes) -> None:
            self.final.add(parse_checkpoint(parse_note(note).text))
            on_final(node, size, note)

        oracle.executed, oracle.final = executed, final

    def wrong(self, checkpoints: set[Checkpoint]) -> list[int]:
        # Size 1 is the genesis record, which nobody executes.
        return [each.size for each in checkpoints if each.size > 1 and self.true_roots.get(each.size) != each.root]


def test_nothing_wrong_becomes_final() -> None:
    for seed in range(10):
        seen = Observer()

        result = simulate(
            seed,
            prepare=seen.attach,
            liar="absent_keys",
            shape="kz-kgd:2 cn-gacc:2",
            trouble_us=3_000_000,
            changing=False,
        )

        assert result.violation is None, "\n".join(result.trace[-40:])
        assert seen.wrong(seen.final) == []
        if wrong_sizes := seen.wrong(seen.signed):
            assert result.faults["stored key read as absent"] > 0
            assert max(each.size for each in seen.final) > min(wrong_sizes)
            return
    pytest.fail("in no run did the damaged validator sign a wrong root")
