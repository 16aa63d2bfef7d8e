"""The planted changes fit today's sources, and only a changed decision counts as finding one."""

import pytest

from tests.contracts.replay import corpus
from tests.contracts.replay.planted_changes import CHANGES, CONTRACTS, replay_difference


@pytest.mark.parametrize("name", CHANGES)
def test_a_change_fits_its_file(name):
    path, old, new = CHANGES[name]

    source = (CONTRACTS / path).read_text(encoding="utf-8")

    assert old in source
    compile(source.replace(old, new, 1), path, "exec")


@pytest.mark.parametrize(
    ("mismatch", "counts"),
    [
        ("block 7: raised KeyError('mrn')", False),
        ("block 7: expected accepted, got execution_failed", False),
        ("block 7: expected accepted, got key_revoked", True),
    ],
)
def test_an_exception_does_not_count_as_a_difference(monkeypatch, mismatch, counts):
    monkeypatch.setattr(corpus, "mismatches", lambda release: [mismatch])

    assert bool(replay_difference()) == counts
