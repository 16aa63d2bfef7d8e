"""An authority loses all its machines under load and recovers with new ones, without violating any invariant."""

import pytest

from tests.simulation.simulation import simulate

SHAPE = "kz-kgd:2 cn-gacc:2"


@pytest.mark.parametrize("seed", [201, 202])
def test_the_ledger_resumes_with_all_acknowledged_statements(seed: int) -> None:
    """In one of them machines that were declared lost come back, with their votes."""
    result = simulate(seed, season="lost_side", shape=SHAPE, trouble_us=6_000_000)
    assert result.violation is None, "\n".join(result.trace[-40:])
    assert result.faults["authority lost for good"] == 1
