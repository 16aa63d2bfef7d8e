"""The simulator finds planted bugs. `.ci/run full planted` runs the whole table."""

import pickle
from pathlib import Path

import pytest

from tests.simulation import __main__ as program
from tests.simulation.bugs import BUGS, Bug, hunt, planted
from tests.simulation.simulation import simulate
from tests.simulation.soak import Choice, show

# Those that few seeds find.
QUICK = (
    "acknowledges_before_the_sync",
    "answers_before_it_writes",
    "signs_before_it_persists",
    "final_with_one_authority",
    "one_cosignature_is_a_majority",
    "takes_the_time_from_its_own_clock",
    "an_observer_makes_final",
    "believes_the_summaries",
)


@pytest.mark.parametrize("name", QUICK)
def test_a_planted_bug_is_found(name: str) -> None:
    bug = BUGS[name]
    found = hunt(bug)
    assert found is not None, f"not found in {bug.seeds} seeds"
    assert found.invariant in bug.invariants, str(found.violation)


def test_there_are_enough_planted_bugs_and_each_has_a_description() -> None:
    assert len(BUGS) >= 20
    words = [bug.words for bug in BUGS.values()]
    assert all(words)
    assert len(set(words)) == len(BUGS)


def test_every_patched_attribute_still_exists() -> None:
    for bug in BUGS.values():
        with planted(bug):
            pass


def test_a_bug_found_in_another_process_is_shown_with_its_reproduction_command(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    bug = BUGS["answers_before_it_writes"]
    with planted(bug):
        result = pickle.loads(pickle.dumps(simulate(0, **bug.options)))
    show(result, Choice(season="renewals"))
    shown = capsys.readouterr().out
    assert "seed 0 FAILED: persist, then answer: " in shown
    assert "again: make simulate SEED=0 SEASON=renewals " in shown
    monkeypatch.setattr(program, "BUGS", {bug.name: bug})
    page = tmp_path / "page.md"
    page.write_text(f"before\n{program.BEGIN}\nold\n{program.END}\nafter\n")
    assert program.hunt_all(1, page)
    written = page.read_text()
    assert "all 1 were found" in written
    assert f"| {bug.words} | 1 | {bug.seeds} | persist, then answer |" in capsys.readouterr().out
    assert written.startswith("before\n")
    assert written.endswith("after\n")
    assert "old" not in written


def test_a_bug_that_is_not_found_is_reported_and_fails_the_run(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    sound = Bug("sound", list, 0, ("commit rule",))
    monkeypatch.setattr(program, "BUGS", {sound.name: sound})
    assert not program.hunt_all(1)
    assert "not found, or by the wrong invariant: sound" in capsys.readouterr().out
