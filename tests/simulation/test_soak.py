"""Soak runs: failures are recorded without stopping, the tally is saved, and random failures do not block CI."""

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest
from click.testing import Result as Outcome

from tests.simulation import soak
from tests.simulation.__main__ import SOAK_BEGIN, SOAK_END, main
from tests.simulation.simulation import SimulationResult
from tests.simulation.world import Violation
from tests.support.commands import run_command


def pretend(monkeypatch: pytest.MonkeyPatch, *failing: int, ends: int | None = None, wait_s: float = 0.0) -> None:
    """Runs that take no time. Those who run them are children of this process, and so have the same."""

    def simulate(seed: int, **_: Any) -> SimulationResult:
        time.sleep(wait_s)
        if seed == ends:
            os._exit(1)
        if seed == 13:
            raise RuntimeError("the simulator is wrong")
        violation = Violation("commit rule", "so it is") if seed in failing else None
        return SimulationResult(
            seed, "", 1_000_000, 3, 2, 1, {"crash": 1}, violation, ["a line"], shape="kz-kgd:1 cn-gacc:1"
        )

    monkeypatch.setattr(soak, "simulate", simulate)


def run(*arguments: str) -> Outcome:
    return run_command("--first", "10", "--processes", "1", *arguments, command=main)


def test_a_failing_seed_is_tallied_and_the_run_continues(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    pretend(monkeypatch, 11)
    page = tmp_path / "page.md"
    page.write_text(f"before\n{SOAK_BEGIN}\nold\n{SOAK_END}\nafter\n")
    done = run("--seeds", "8", "--short", "--json", str(tmp_path / "new" / "tally.json"), "--write", str(page))
    assert done.exit_code == 1
    assert "seeds from 10" in done.output
    assert "again: make simulate SEED=11 SHORT=1 " in done.output
    assert "2 of 8 seeds failed" in done.output
    assert "go on with --first 18" in done.output
    tally = json.loads((tmp_path / "new" / "tally.json").read_text())
    assert (tally["first"], tally["next"], tally["seeds"], tally["simulated_s"]) == (10, 18, 8, 7.0)
    assert tally["shapes"] == {"": 1, "kz-kgd:1 cn-gacc:1": 7}
    assert [(each["seed"], each["invariant"]) for each in tally["failures"]] == [
        (11, "commit rule"),
        (13, "the simulator runs"),
    ]
    assert "8 fresh seeds from 10, 2 failed" in page.read_text()
    assert "- `make simulate SEED=11 SHORT=1`: commit rule" in page.read_text()
    assert "old" not in page.read_text()
    assert tally["failures"][0]["again"] == "make simulate SEED=11 SHORT=1"


def test_a_crashed_worker_loses_only_its_own_seed(monkeypatch: pytest.MonkeyPatch) -> None:
    pretend(monkeypatch, ends=15)
    tally, interrupted = soak.soak(14, 6, None, 2, soak.Choice())
    assert not interrupted
    assert tally.seeds == 6
    assert [(each.seed, each.detail) for each in tally.failures] == [(15, "its process ended")]


def test_an_interrupted_soak_keeps_its_tally(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    pretend(monkeypatch, wait_s=0.01)
    said: list[str] = []

    def stop(line: str) -> None:
        said.append(line)
        os.kill(os.getpid(), signal.SIGTERM)

    monkeypatch.setattr(soak, "PROGRESS_S", 0.0)
    tally, interrupted = soak.soak(20, None, None, 1, soak.Choice(), path=tmp_path / "tally.json", progress=stop)
    assert interrupted
    assert said[0].startswith("1 seeds, 0 failed")
    assert json.loads((tmp_path / "tally.json").read_text())["seeds"] == tally.seeds >= 1


def test_tallies_accumulate_while_the_validator_code_is_unchanged(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    pretend(monkeypatch, 11)
    changed: list[str] = []
    monkeypatch.setattr(soak, "validators_have_changed", lambda since: since in changed)
    kept = tmp_path / "tally.json"
    nights = ["--processes", "1", "--seeds", "4", "--json", str(kept)]
    # Without one before it a night with --more is the first.
    assert run_command("--more", *nights, command=main).exit_code == 0
    kept.unlink()
    assert run(*nights).exit_code == 1
    done = run_command("--more", *nights, command=main)
    assert "seeds from 14" in done.output
    assert done.exit_code == 1, "what failed in a night before is not forgotten"
    tally = json.loads(kept.read_text())
    assert (tally["first"], tally["next"], tally["seeds"], tally["blocks"]) == (10, 18, 8, 14)
    assert tally["shapes"] == {"": 1, "kz-kgd:1 cn-gacc:1": 7}
    assert [each["seed"] for each in tally["failures"]] == [11, 13]
    assert run_command("--more", "--first", "3", *nights, command=main).exit_code == 2
    assert "another season, link or length" in run_command("--more", "--short", *nights, command=main).output
    pretend(monkeypatch)
    mended = run_command("--more", *nights, command=main)
    assert "seed 11 holds now: commit rule was the judge's mistake" in mended.output
    tally = json.loads(kept.read_text())
    assert [each["seed"] for each in tally["failures"]] == [13]
    changed.append(tally["commit"])
    refused = run_command("--more", *nights, command=main)
    assert refused.exit_code == 2
    assert "validators have changed" in refused.output
    assert json.loads(kept.read_text()) == tally


def test_a_tally_depends_on_validator_code_and_not_on_pages_or_commands() -> None:
    root = Path(__file__).parents[2]
    # In a process of its own: this one may have loaded anything.
    program = "from tests.simulation import soak; print(*soak.files_of_a_run(), sep='\\n')"
    done = subprocess.run([sys.executable, "-c", program], cwd=root, capture_output=True, text=True, check=True)
    files = {str(Path(each).relative_to(root)) for each in done.stdout.split()}
    assert {"consensus/raft.py", "contracts/execute.py", "ledger/merkle.py", "nodes/validator/lifecycle.py"} <= files
    assert not [each for each in files if each.startswith(("nodes/cli/", "api/console/"))]
    assert soak.validators_have_changed("no-such-commit")


@pytest.mark.parametrize(("failing", "there", "status"), [((11,), False, 0), ((11, 12), False, 1), ((11, 12), True, 0)])
def test_a_change_is_blocked_only_by_more_failures_than_chance_explains(
    monkeypatch: pytest.MonkeyPatch, failing: tuple[int, ...], there: bool, status: int
) -> None:
    """One fresh seed may meet an old fault; two that the base does not have are the change's."""
    pretend(monkeypatch, *failing)
    monkeypatch.setattr(soak, "fails_at", lambda base, failure, choice: there)
    done = run("--seeds", "3", "--allow", "1", "--base", "before")
    assert done.exit_code == status
    assert f"seed 11 at before: {'fails there too' if there else 'holds there'}" in done.output
    assert "again: make simulate SEED=11 " in done.output


def test_a_seed_is_tried_at_another_commit_with_the_code_of_that_commit() -> None:
    if soak.commit() == "unknown":
        pytest.skip("not in a repository")
    failure = soak.Failure(5, "commit rule", "", "")
    assert soak.fails_at("HEAD", failure, soak.Choice(short=True)) is False
    assert soak.fails_at("no-such-commit", failure, soak.Choice()) is None
