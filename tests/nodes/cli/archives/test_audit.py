"""`comity audit`: resumed audits, HTML reports, evidence and progress."""

import errno
import io
import json
import os
from pathlib import Path

import pytest
from click.testing import Result

from comity._contracts.releases import ReleaseNeeded
from comity._ledger.archive.export import export_archive
from comity._ledger.evidence.bundle import Claim, decode_evidence
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import Genesis
from comity._nodes.archives.audit import program_id
from comity._nodes.cli import offline
from tests.support.commands import assert_refused, run_command
from tests.support.harnesses.toy_chain import ORIGIN, Replay, ToyChain
from tests.support.ledger.archives import edit, entries_of, flip, write_archive


@pytest.fixture
def world(monkeypatch: pytest.MonkeyPatch) -> ToyChain:
    """The toy ledger, executed by its own contract."""
    monkeypatch.setattr("comity._contracts.audit.replay.ContractReplay", Replay)
    monkeypatch.setattr("comity._contracts.audit.replay.ObservedReplay", lambda observer: Replay())
    grown = ToyChain()
    grown.grow(70, 3)
    return grown


def run(folder: Path, world: ToyChain, *options: object) -> Result:
    if not (folder / "policy.txt").exists():
        (folder / "policy.txt").write_bytes(world.policy())
    arguments = ["audit", folder / "archive", "--policy", folder / "policy.txt", "--jobs", 1, *options]
    return run_command(*arguments)


def exported(world: ToyChain, folder: Path) -> None:
    export_archive(world.chain, folder / "archive", world.policy(), world.note())


def test_each_audit_resumes_from_the_previous_one(tmp_path: Path, world: ToyChain) -> None:
    state = tmp_path / "audit.state"
    exported(world, tmp_path)
    first = run(tmp_path, world, "--save", state)
    assert first.exit_code == 0, first.output
    before = world.chain.size
    for _ in range(2):
        world.grow(20, 3)
        exported(world, tmp_path)
        result = run(tmp_path, world, "--since", state, "--save", state, "--json")
        assert result.exit_code == 0, result.output
        found = json.loads(result.output[: result.output.rindex("}") + 1])
        assert (found["audited_before"], found["entries"]) == (before, world.chain.size - before)
        before = world.chain.size


def _last_bundle(archive: Path) -> Path:
    return max(path for path in (archive / "tile" / "entries").rglob("*") if path.is_file())


def _with_crlf(path: Path) -> None:
    path.write_bytes(path.read_bytes().replace(b"\n", b"\r\n"))


WITHOUT_CHECKPOINT = {4, 5, 6, 8, 9, 16}
DAMAGE = {
    "nothing": (lambda archive: None, set()),
    "no checkpoint": (lambda archive: (archive / "checkpoint").unlink(), WITHOUT_CHECKPOINT),
    "empty checkpoint": (lambda archive: (archive / "checkpoint").write_bytes(b""), WITHOUT_CHECKPOINT),
    "checkpoint with CRLF": (lambda archive: _with_crlf(archive / "checkpoint"), WITHOUT_CHECKPOINT),
    "last entries missing": (lambda archive: _last_bundle(archive).unlink(), {3, 5, 7, 8, 10, 11, 12, 14, 15}),
}


@pytest.mark.parametrize("name", DAMAGE)
def test_a_check_that_did_not_run_is_not_reached_in_text_json_and_html(
    tmp_path: Path, world: ToyChain, name: str
) -> None:
    damage, expected = DAMAGE[name]
    exported(world, tmp_path)
    damage(tmp_path / "archive")
    text = run(tmp_path, world, "--html", tmp_path / "report.html").stdout
    checks = json.loads(run(tmp_path, world, "--json").stdout)["checks"]
    assert {each["number"] for each in checks if each["verdict"] == "not reached"} == expected
    assert {int(line.split()[0]) for line in text.splitlines() if " not reached " in line} == expected
    assert (tmp_path / "report.html").read_text().count(">not reached<") == len(expected)
    assert "None" not in text


def test_a_missing_cosigner_is_no_fault_if_the_policy_is_satisfied(tmp_path: Path, world: ToyChain) -> None:
    exported(world, tmp_path)
    for without, enough in ((("kz-kgd-2",), True), (("kz-kgd-1", "kz-kgd-2"), False)):
        (tmp_path / "archive" / "checkpoint").write_bytes(world.note(without=without))
        result = run(tmp_path, world)
        assert result.exit_code == (0 if enough else 1), result.output
        lines = [line for line in result.output.splitlines() if "not cosigned by" in line]
        told = ": the policy is satisfied without it" if enough else ""
        assert lines == [f"  not cosigned by {name}{told}" for name in without]


def test_parallel_and_serial_audits_print_the_same_report(
    tmp_path: Path, world: ToyChain, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("comity._ledger.audit.saved_states.MIN_SEGMENT_ENTRIES", 50)
    exported(world, tmp_path)
    states, page, said = tmp_path / "states", tmp_path / "audit.html", []
    for options in ((), ("--json",), ("--html", page), ("--save", tmp_path / "saved")):
        written = []
        for more in ((), ("--states", states), ("--states", states)):
            result = run(tmp_path, world, *options, *more)
            assert result.exit_code == 0, result.output
            said.append("states for the next audit" in result.stderr)
            written.append(
                (result.stdout, *[path.read_bytes() for path in (page, tmp_path / "saved") if path.exists()])
            )
        assert written[0] == written[1] == written[2]
    assert said.index(True) == 1
    assert said.count(True) == 1
    assert len(list(states.iterdir())) == 5


def test_states_need_their_own_folder(tmp_path: Path, world: ToyChain) -> None:
    exported(world, tmp_path)
    inside = run(tmp_path, world, "--states", tmp_path / "archive/states")
    assert_refused(inside, "choose a folder outside it", status=2)
    short = run(tmp_path, world, "--states", tmp_path / "states")
    assert (short.exit_code, "no states are saved: the log has" in short.stderr) == (0, True)
    others = run(tmp_path, world, "--states", tmp_path)
    assert_refused(others, "contains other files, such as archive", status=2)
    both = run(tmp_path, world, "--states", tmp_path / "states", "--since", tmp_path / "policy.txt")
    assert both.exit_code == 2, both.output
    assert not (tmp_path / "states").exists()


def test_a_full_disk_for_states_is_reported_after_the_audit_result(
    tmp_path: Path, world: ToyChain, monkeypatch: pytest.MonkeyPatch
) -> None:
    def full(path: Path, *_: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), str(path))

    monkeypatch.setattr("comity._ledger.audit.saved_states.MIN_SEGMENT_ENTRIES", 50)
    exported(world, tmp_path)
    monkeypatch.setattr("comity._ledger.audit.saved_states.replace_file", full)
    result = run(tmp_path, world, "--states", tmp_path / "states")
    assert "archive: holds" in result.output
    assert "No space left on device: no states were saved" in result.output
    assert result.exit_code == 3
    assert list((tmp_path / "states").iterdir()) == []


def test_a_cosigner_whose_clock_went_back_since_the_last_audit_gets_a_remark(tmp_path: Path, world: ToyChain) -> None:
    state, page = tmp_path / "audit.state", tmp_path / "audit.html"
    now_s = world.time_ms // 1000
    export_archive(world.chain, tmp_path / "archive", world.policy(), world.note(time_s=now_s + 600))
    assert run(tmp_path, world, "--save", state).exit_code == 0
    world.grow(1, 1)
    export_archive(world.chain, tmp_path / "archive", world.policy(), world.note(time_s=now_s + 599))
    result = run(tmp_path, world, "--since", state, "--html", page)
    assert result.exit_code == 0, result.output
    assert result.output.count("its clock went back") == page.read_text().count("its clock went back") == 4
    assert "remark: kz-kgd-1" in result.output


def test_a_folder_that_is_not_an_archive_is_not_reported_as_invalid(tmp_path: Path, world: ToyChain) -> None:
    exported(world, tmp_path / "handed over")
    (tmp_path / "archive").mkdir()
    (tmp_path / "archive" / "notes.txt").write_text("where was it?\n")
    result = run(tmp_path, world)
    assert result.exit_code == 3
    assert "is not an archive: expected `checkpoint`, `policy` and `tile`" in result.output
    assert "HOLD" not in result.output
    # An archive without its checkpoint is still an archive, and an invalid one.
    (tmp_path / "archive").rename(tmp_path / "another")
    (tmp_path / "handed over" / "archive").rename(tmp_path / "archive")
    (tmp_path / "archive" / "checkpoint").unlink()
    assert run(tmp_path, world).exit_code == 1


def test_an_archive_with_a_fault_saves_nothing(tmp_path: Path, world: ToyChain) -> None:
    exported(world, tmp_path)
    edit(tmp_path / "archive/tile/entries/000", flip(9000))
    result = run(tmp_path, world, "--save", tmp_path / "state")
    assert result.exit_code == 1
    assert "nothing was saved" in result.output
    assert not (tmp_path / "state").exists()


def test_a_saved_audit_of_another_program_or_a_missing_one_is_a_usage_error_with_advice(
    tmp_path: Path, world: ToyChain, monkeypatch: pytest.MonkeyPatch
) -> None:
    exported(world, tmp_path)
    state = tmp_path / "state"
    assert run(tmp_path, world, "--save", state).exit_code == 0
    (tmp_path / "none").write_bytes(b"what is this")
    assert run(tmp_path, world, "--since", tmp_path / "none").exit_code == 2
    assert run(tmp_path, world, "--since", tmp_path / "missing").exit_code == 3
    assert run(tmp_path, world, "--save", tmp_path / "no" / "where").exit_code == 3
    monkeypatch.setattr("comity._nodes.archives.audit.program_id", lambda: "comity 9 0")
    result = run(tmp_path, world, "--since", state)
    assert result.exit_code == 2
    assert "audit from the beginning" in result.output


def test_the_program_id_includes_a_digest_of_its_rules() -> None:
    name, release, digest = program_id().split(" ")
    assert (name, len(digest)) == ("comity", 32)
    assert release[0].isdigit()
    assert program_id() == program_id()


def test_history_rewritten_between_two_audits_is_reported_with_evidence(tmp_path: Path, world: ToyChain) -> None:
    exported(world, tmp_path)
    state, folder = tmp_path / "state", tmp_path / "bundles"
    assert run(tmp_path, world, "--save", state).exit_code == 0
    other = ToyChain()
    other.genesis = world.genesis
    other.keys, other.registrars = world.keys, world.registrars
    forged = entries_of(world)
    forged[10], forged[11] = forged[11], forged[10]
    world.grow(3)
    forged += entries_of(world)[len(forged) :]
    for path in sorted((tmp_path / "archive").rglob("*"), reverse=True):
        path.rmdir() if path.is_dir() else path.unlink()
    write_archive(tmp_path / "archive", forged, world)
    result = run(tmp_path, world, "--since", state, "--evidence", folder)
    assert result.exit_code == 1
    assert "does not continue the saved audit" in result.output
    claims = {decode_evidence(path.read_bytes()).claim for path in folder.iterdir()}
    assert Claim.INCONSISTENT_TREES in claims
    for path in folder.iterdir():
        checked = run_command("verify", str(path), "--policy", str(tmp_path / "policy.txt"))
        assert checked.exit_code == 0, checked.output


def test_an_honest_archive_makes_no_evidence_and_no_folder(tmp_path: Path, world: ToyChain) -> None:
    exported(world, tmp_path)
    result = run(tmp_path, world, "--evidence", tmp_path / "bundles", "--json")
    assert json.loads(result.output)["evidence"] == []
    assert not (tmp_path / "bundles").exists()


def test_the_html_report_is_written_for_valid_and_invalid_archives(tmp_path: Path, world: ToyChain) -> None:
    exported(world, tmp_path)
    assert run(tmp_path, world, "--html", tmp_path / "good.html").exit_code == 0
    assert b"The archive is valid." in (tmp_path / "good.html").read_bytes()
    edit(tmp_path / "archive/tile/entries/000", flip(9000))
    assert run(tmp_path, world, "--html", tmp_path / "bad.html").exit_code == 1
    page = (tmp_path / "bad.html").read_bytes()
    assert b"The archive is invalid." in page
    assert b"counter" in page
    assert run(tmp_path, world, "--html", tmp_path / "no" / "where.html").exit_code == 3


# --- the audit terminates on any input


def test_an_audit_terminates_on_pipes_link_loops_sparse_files_and_many_files(tmp_path: Path, world: ToyChain) -> None:
    exported(world, tmp_path)
    archive = tmp_path / "archive"
    for name in ("checkpoint", "tile/0/000", "membership"):
        (archive / name).unlink(missing_ok=True)
        os.mkfifo(archive / name)
    (archive / "tile/loop").symlink_to(archive)
    (archive / "tile/1/again").symlink_to("again")
    with (archive / "tile/entries/000").open("r+b") as file:
        file.truncate(1 << 42)
    for number in range(2000):
        (archive / "tile" / f"x{number}").touch()
    deep = archive
    for _ in range(60):
        deep = deep / "d"
    deep.mkdir(parents=True)
    (deep / "f").touch()
    result = run(tmp_path, world)
    assert result.exit_code == 1
    assert "is too large" in result.output
    assert "is not a plain file" in result.output
    assert "more" in result.output.splitlines()[-1] or "execution was not compared" in result.output
    assert len(result.output.splitlines()) < 1200


def test_a_policy_or_state_that_is_a_pipe_is_not_waited_for(tmp_path: Path, world: ToyChain) -> None:
    exported(world, tmp_path)
    (tmp_path / "policy.txt").write_bytes(world.policy())
    os.mkfifo(tmp_path / "pipe")
    result = run(tmp_path, world, "--since", tmp_path / "pipe")
    assert result.exit_code in (2, 3)
    result = run_command("audit", str(tmp_path / "archive"), "--policy", str(tmp_path / "pipe"))
    assert result.exit_code in (2, 3)


# --- progress --------------------------------------------------------------------------------------------------------


def test_without_a_terminal_progress_lines_show_rate_and_time_left(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    times = iter([0.0, 4.0, 11.0, 30.0])
    monkeypatch.setattr("comity._nodes.cli.offline.time.monotonic", lambda: next(times))
    with offline.progress_bar("entries") as progress:
        progress(1000, 9000)
        progress(2100, 9000)
        progress(4000, 9000)
    shown = capsys.readouterr()
    assert shown.out == ""
    assert shown.err.splitlines() == [
        "entries: 2100 of 9000, 100/s, 69 s left",
        "entries: 4000 of 9000, 100/s, 50 s left",
    ]


def test_on_a_terminal_a_progress_bar_is_shown_and_then_removed(monkeypatch: pytest.MonkeyPatch) -> None:
    class Terminal(io.StringIO):
        def isatty(self) -> bool:
            return True

    terminal = Terminal()
    monkeypatch.setattr("comity._nodes.cli.offline.sys.stderr", terminal)
    with offline.progress_bar("entries") as progress:
        for done in range(1, 4):
            progress(done, 3)
    assert "entries" in terminal.getvalue()


def test_a_checkpoint_of_a_log_that_is_nothing_but_its_genesis_saves_nothing(tmp_path: Path, world: ToyChain) -> None:
    young = ToyChain()
    write_archive(tmp_path / "archive", [young.genesis.encode()], young)
    result = run(tmp_path, young, "--save", tmp_path / "state")
    assert result.exit_code == 0, result.output
    assert not (tmp_path / "state").exists()
    assert isinstance(young.genesis, Genesis)
    assert Checkpoint(ORIGIN, 1, bytes(32)).size == 1


def test_a_missing_report_folder_is_detected_before_the_audit_starts(
    tmp_path: Path, world: ToyChain, monkeypatch: pytest.MonkeyPatch
) -> None:
    exported(world, tmp_path)
    monkeypatch.setattr(
        "comity._nodes.archives.audit.audit_archive", lambda *_, **__: pytest.fail("it was audited all the same")
    )
    for option in ("--html", "--save"):
        result = run(tmp_path, world, option, tmp_path / "nowhere/file")
        assert result.exit_code == 3, result.output
        assert "there is no folder" in result.output


@pytest.mark.parametrize("option", ["--html", "--save"])
def test_the_result_is_printed_even_if_the_disk_is_full(
    tmp_path: Path, world: ToyChain, monkeypatch: pytest.MonkeyPatch, option: str
) -> None:
    def full(*_: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    exported(world, tmp_path)
    (tmp_path / "policy.txt").write_bytes(world.policy())
    monkeypatch.setattr("comity._ledger.audit.run.write_saved", full)
    monkeypatch.setattr(Path, "write_bytes", full)
    result = run(tmp_path, world, option, tmp_path / "file")
    assert "archive: holds" in result.output
    assert f"{tmp_path / 'file'}: No space left on device" in result.output
    assert result.exit_code == 3
    with (tmp_path / "archive/tile/entries/000").open("r+b") as bundle:
        bundle.seek(9000)
        bundle.write(b"\0\0")
    assert run(tmp_path, world, option, tmp_path / "file").exit_code == 1


def test_an_archive_that_needs_a_newer_release_fails_only_for_another_fault(tmp_path, world, monkeypatch):
    def too_old(*_):
        raise ReleaseNeeded("install release 9.0.0")

    exported(world, tmp_path)
    monkeypatch.setattr(Replay, "begin_block", too_old)
    result = run(tmp_path, world)
    assert_refused(result, "needs a newer release: install release 9.0.0", status=3)
    _last_bundle(tmp_path / "archive").write_bytes(b"")
    assert run(tmp_path, world).exit_code == 1
