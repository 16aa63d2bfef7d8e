"""Results memoised for all validators of a run equal what each would have computed."""

import dataclasses
from typing import Any

from comity._ledger import cbor
from comity._ledger.errors import LedgerError
from comity._ledger.statement import Statement, parse_statement
from comity._nodes.validator.execution import signature_checks as checking
from comity._nodes.validator.ordering.blocks import decode_block, encode_block
from tests.simulation.corridor import corridor
from tests.simulation.memo import OF_BYTES, once, remembering
from tests.simulation.simulation import Simulation, simulate

CHECKING: Any = checking
NETWORK = corridor("kz-kgd:2 cn-gacc:2")
RAW = NETWORK.statement("kz-kgd", 1).raw


def outcome(function: object, *arguments: bytes) -> object:
    try:
        return function(*arguments)  # type: ignore[operator]
    except LedgerError as error:
        return type(error), str(error)


def test_a_cached_result_equals_the_real_functions() -> None:
    inputs = [
        (RAW,),
        (RAW[:-1],),
        (b"",),
        (b"a\n\nb",),
        (encode_block("kz-kgd-1", 5, [RAW]),),
        (bytes(32), b"", bytes(64)),
    ]
    for function in OF_BYTES:
        remembered = once(function)
        for arguments in inputs:
            if (len(arguments) == 3) == (function.__name__ == "verify"):
                assert [outcome(remembered, *arguments)] * 2 == [outcome(function, *arguments)] * 2
                assert outcome(remembered, *arguments) == outcome(function, *arguments)


def test_results_are_cached_only_during_a_run() -> None:
    with remembering():
        assert CHECKING.parse_statement is not parse_statement
        assert CHECKING.parse_statement(RAW) is CHECKING.parse_statement(RAW)
    assert CHECKING.parse_statement is parse_statement


def test_no_validator_modifies_a_shared_result() -> None:
    """Else one could change what the next one reads, and two that differ would agree."""
    simulations: list[Simulation] = []
    assert simulate(4, prepare=simulations.append).violation is None
    seen = simulations[0].oracle.valid
    assert len(seen) > 10
    with remembering():
        for raw in seen:
            shared: Statement = CHECKING.parse_statement(raw)
            fresh = parse_statement(raw)
            assert shared is not fresh
            for field in dataclasses.fields(Statement):
                if field.name != "_id":
                    assert getattr(shared, field.name) == getattr(fresh, field.name)
            assert cbor.encode(shared.payload) == cbor.encode(fresh.payload)
    assert decode_block(encode_block("kz-kgd-1", 5, list(seen)[:3])).statements == tuple(list(seen)[:3])
