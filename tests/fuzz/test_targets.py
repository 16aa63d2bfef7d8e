"""A fuzz target without a valid seed spends its time on the first check of its parser."""

import pytest

from tests.fuzz.targets import TARGETS


def accepts(target, seed):
    try:
        target.run(seed)
    except target.refusals:
        return False
    return True


@pytest.mark.parametrize("target", TARGETS, ids=lambda target: target.name)
def test_every_target_has_a_seed_that_it_accepts(target):
    assert any(accepts(target, seed) for seed in target.seeds() if len(seed) <= target.max_bytes)
