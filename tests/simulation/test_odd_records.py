"""Errors that strike every validator alike, among crashes, snapshots and changes of leader."""

from tests.simulation.simulation import simulate
from tests.support.contracts.planted_errors import PLACES


def test_planted_errors_stop_no_validator_and_cost_no_other_statement():
    faults = set()
    for seed in (1, 2):
        result = simulate(seed, season="odd_records", shape="kz-kgd:2 cn-gacc:2", trouble_us=5_000_000)
        assert result.violation is None, (seed, result.violation)
        faults |= result.faults.keys()
    assert {f"error in {place}" for place in PLACES} <= faults
