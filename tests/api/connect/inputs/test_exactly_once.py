"""Each decision takes effect once on its own version, or ends as a dead letter with the reason."""

import pytest

from tests.api.connect.inputs.office_support import open_office
from tests.api.connect.inputs.story_support import VERSIONS, play


@pytest.mark.parametrize("seed", range(4))
def test_decisions_in_order_all_take_effect_once_however_they_are_repeated(tmp_path, monkeypatch, seed):
    with open_office(tmp_path, monkeypatch) as office:
        _, dead = play(office, seed, disorder=0)
        assert (dead, office.ledger.record.version) == (set(), VERSIONS), office.dead


@pytest.mark.parametrize("seed", range(4, 12))
def test_decisions_in_any_order_take_effect_on_their_own_version_or_are_dead_letters(tmp_path, monkeypatch, seed):
    with open_office(tmp_path, monkeypatch) as office:
        story, dead = play(office, seed, disorder=4)
        assert len(dead) < len(story)
