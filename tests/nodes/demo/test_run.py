"""A complete demo run: invalid options, the files that it leaves, and interruption."""

import io
import json
import os
import signal
import subprocess
from pathlib import Path

import pytest

from comity._nodes.demo import DemoOptions, run_demo
from comity._nodes.demo import run as run_module
from comity._nodes.demo.display import LiveDisplay, PlainDisplay, SilentDisplay, choose_display
from comity._nodes.demo.processes import comity_command, is_alive
from comity._nodes.demo.steps import CheckFailed, Step, StepFailed, StepRecorder, require
from tests.support.waiting import PATIENCE_S, wait_until


def test_a_directory_that_is_not_empty_is_never_written_to(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "mine.txt").write_text("keep")
    assert run_demo(DemoOptions(out=tmp_path, json=True)) == 2
    shown = capsys.readouterr()
    assert shown.out == ""
    assert "is there already and is not an empty directory" in shown.err
    assert [path.name for path in tmp_path.iterdir()] == ["mine.txt"]
    assert run_demo(DemoOptions(out=tmp_path / "mine.txt")) == 2


def test_an_invalid_scenario_is_a_usage_error_that_lists_its_errors(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    path = tmp_path / "mine.toml"
    path.write_text('[scenario]\nname = "x"\n')
    assert run_demo(DemoOptions(scenario=path, out=tmp_path / "out")) == 2
    shown = capsys.readouterr()
    assert "scenario.title: is missing" in shown.err
    assert shown.out == ""
    assert not (tmp_path / "out").exists()


@pytest.mark.parametrize("trucks", [0, -1, 100_000])
def test_a_truck_count_out_of_range_is_a_usage_error(trucks: int, capsys: pytest.CaptureFixture[str]) -> None:
    assert run_demo(DemoOptions(trucks=trucks)) == 2
    assert "--trucks: expected 1 to" in capsys.readouterr().err


def test_a_failed_step_is_named_and_fails_the_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def fail(*_: object, **__: object) -> None:
        raise OSError("no space left on device")

    monkeypatch.setattr("comity._nodes.demo.checks.online.found_network", fail)
    out = tmp_path / "out"
    assert run_demo(DemoOptions(out=out, json=True)) == 1
    shown = capsys.readouterr()
    assert "step network failed: no space left on device" in shown.err
    report = json.loads(shown.out)
    assert report == json.loads((out / "report.json").read_text())
    assert (report["ok"], report["steps"][-1]["name"], report["steps"][-1]["ok"]) == (False, "network", False)


def test_the_report_is_written_on_every_machine_whatever_its_usual_encoding(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def fail(*_: object, **__: object) -> None:
        raise OSError("磁盘已满")

    monkeypatch.setattr("comity._nodes.demo.checks.online.found_network", fail)
    monkeypatch.setattr(io, "text_encoding", lambda encoding, stacklevel=2: encoding or "ascii")
    assert run_demo(DemoOptions(out=tmp_path / "out", json=True)) == 1
    assert "磁盘已满" in (tmp_path / "out" / "report.json").read_text(encoding="utf-8")


def test_nothing_but_the_report_goes_to_standard_output_with_json(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    async def nothing(run: object) -> object:
        return None

    monkeypatch.setattr(run_module, "run_online", nothing)
    monkeypatch.setattr(run_module, "run_offline", lambda run, network: None)
    # No step was taken, so none held: an empty run is no success.
    assert run_demo(DemoOptions(out=tmp_path / "out", json=True)) == 1
    shown = capsys.readouterr()
    assert json.loads(shown.out)["ok"] is False
    assert shown.err == ""


def test_the_display_depends_on_the_output_device() -> None:
    from rich.console import Console

    from comity._nodes.demo.dashboard import Dashboard

    board = Dashboard()
    assert isinstance(choose_display(board, Console(force_terminal=True), silent=False), LiveDisplay)
    assert isinstance(choose_display(board, Console(force_terminal=False), silent=False), PlainDisplay)
    assert isinstance(choose_display(board, Console(force_terminal=True), silent=True), SilentDisplay)


def test_steps_are_timed_reported_and_stop_at_the_first_failure() -> None:
    told: list[tuple[str, bool, str]] = []
    ticks = iter(range(10))
    steps = StepRecorder(lambda step: told.append((step.name, step.ok, step.detail)), clock=lambda: float(next(ticks)))

    def second() -> None:
        with steps.step("second", "The second"):
            require(False, "two is not three")

    with steps.step("first", "The first") as step:
        step.detail = "done"
    with pytest.raises(StepFailed, match="second: two is not three") as raised:
        second()
    assert isinstance(raised.value.__cause__, CheckFailed)
    assert told == [
        ("first", False, ""),
        ("first", True, "done"),
        ("second", False, ""),
        ("second", False, "two is not three"),
    ]
    assert not steps.held
    assert [step.as_report()["seconds"] for step in steps.taken] == [1.0, 1.0]


def test_live_and_plain_displays_draw_a_run_in_full(capsys: pytest.CaptureFixture[str]) -> None:
    from rich.console import Console

    from comity._nodes.demo.dashboard import AuthorityStatusRow, Dashboard, TruckStatusRow

    board = Dashboard(title="a corridor", state="waiting for cn-gacc")
    for number in range(30):
        board.trucks[str(number)] = TruckStatusRow(str(number), f"truck {number}", "eastbound", 20, waiting=number % 3)
    board.authorities["cn-gacc"] = AuthorityStatusRow("cn-gacc", 2, 0, remark="away")
    for make in (LiveDisplay, PlainDisplay):
        with make(board, Console(force_terminal=make is LiveDisplay, width=160)) as display:
            step = Step("cross", "Trucks set out")
            display.step(step)
            display.refresh()
            step.ok, step.detail = True, "all of them [not markup]"
            display.step(step)
    shown = capsys.readouterr().out
    for part in (
        "a corridor",
        "and 6 more",
        "away",
        "all of them [not markup]",
        "waiting for cn-gacc",
        "trucks done 0/30",
    ):
        assert part in shown


@pytest.mark.processes
@pytest.mark.parametrize("ending", ["SIGTERM", "SIGHUP", "SIGINT", "SIGQUIT", "closed output"])
def test_a_terminated_run_stops_every_process_and_says_where_the_logs_are(tmp_path: Path, ending: str) -> None:
    out = tmp_path / "out"
    demo = subprocess.Popen(
        comity_command("demo", "--short", "--out", str(out)),
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        env={**os.environ, "TMPDIR": str(tmp_path)},
        preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL),  # the tests may run under nohup
    )
    try:
        wait_until(lambda: len(list(out.glob("logs/*.log"))) >= 6 and len(_children(demo.pid)) >= 6)
        nodes = _children(demo.pid)
        if ending == "closed output":
            demo.stdout.close()
        else:
            demo.send_signal(signal.Signals[ending])
        _, errors = demo.communicate(timeout=PATIENCE_S)
    finally:
        demo.kill()
    assert len(nodes) == 6
    assert demo.returncode == 130
    assert "every process that the demo started was stopped" in errors.decode()
    assert str(out / "logs") in errors.decode()
    assert not [pid for pid in nodes if is_alive(pid)]
    assert json.loads((out / "report.json").read_text())["ok"] is False
    # The private keys went with the working directory.
    assert [path.name for path in tmp_path.iterdir()] == ["out"]


def _children(pid: int) -> list[int]:
    return [int(text) for text in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def test_a_bridge_without_a_broker_is_refused_before_anything_starts(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr("comity._nodes.demo.run.mosquitto_program", lambda: None)
    assert run_demo(DemoOptions(bridge=True)) == 2
    assert "apt-get install mosquitto" in capsys.readouterr().err
