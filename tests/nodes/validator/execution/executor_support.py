"""Builds blocks and runs them through a validator's executor."""

from comity._ledger.statement import Statement
from comity._nodes.validator.execution.executor import ExecutedBlock
from comity._nodes.validator.ordering.blocks import encode_block
from tests.support.harnesses.memory_validators import MemoryValidator, MemoryValidators

WORLD = MemoryValidators()


def block(*statements: Statement | bytes, proposer: str = "cn-gacc-1", after_ms: int = 0) -> bytes:
    raws = [each.raw if isinstance(each, Statement) else each for each in statements]
    return encode_block(proposer, WORLD.time_ms + after_ms, raws)


def run(node: MemoryValidator, *payloads: bytes) -> list[ExecutedBlock]:
    first = node.execution.applied + 1
    return [node.execution.execute(first + number, payload, 0) for number, payload in enumerate(payloads)]
