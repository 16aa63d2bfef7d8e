"""The present code decides every recorded block as the release that recorded it did."""

from itertools import islice

import pytest

from tests.contracts.replay import corpus


@pytest.mark.parametrize("release", corpus.RELEASES)
def test_the_history_of_a_release_replays_with_the_same_outcomes_and_state_roots(release):
    found = list(islice(corpus.mismatches(release, *corpus.load(release)), 5))
    assert not found, "a released contract version has changed:\n" + "\n".join(found)
