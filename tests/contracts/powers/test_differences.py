"""The newest contracts differ from their predecessors only as intended."""

import pytest

from comity._contracts.catalogue import newest_versions
from comity._contracts.escort.rules import readings
from tests.contracts.powers.differences import SUCCESSORS, is_intended, random_history, recorded_histories
from tests.contracts.powers.scenes import NAMES


def unexplained(differences):
    return [str(each) for each in differences if not is_intended(each)]


def differences_of(scenes, seeds):
    return [found for seed in seeds for found in random_history(scenes[NAMES[seed % len(NAMES)]], seed)]


def test_the_newest_versions_are_compared():
    assert {name: new for name, (_, new) in SUCCESSORS.items()}.items() <= newest_versions().items()


@pytest.mark.parametrize("seeds", [range(4), range(4, 1000)], ids=["few", "many"])
def test_random_histories_differ_only_as_intended(earlier_scenes, seeds):
    assert unexplained(differences_of(earlier_scenes, seeds)) == []


def test_the_histories_of_the_last_releases_own_tests_differ_only_as_intended():
    assert unexplained(recorded_histories("0.13.0")) == []


def test_a_planted_regression_is_noticed(earlier_scenes, monkeypatch):
    def forgetful(draft, original=readings.open_reported_findings):
        return None if draft.rules.records_objections else original(draft)

    monkeypatch.setattr(readings, "open_reported_findings", forgetful)

    assert any(unexplained(differences_of(earlier_scenes, [seed])) for seed in range(100))
