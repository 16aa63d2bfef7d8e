"""No command prints untrusted text to a terminal without escaping it."""

import errno
import io
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import click
import pytest

from comity._ledger.tlog.proof import format_proof
from comity._nodes.cli import main
from comity._nodes.exit_status import EXIT_UNAVAILABLE
from comity._nodes.terminal import EscapingStream, escaping_streams, unfiltered
from tests.support.browser.cases import POLICY, spoilt
from tests.support.commands import run_command
from tests.support.harnesses.signed_chain import crossed
from tests.support.ledger import corridor
from tests.support.nodes.light_install import run_light

RAW = ("\x1b", "\u202e", "\r", "\x9b")


@pytest.fixture
def policy(tmp_path: Path) -> Path:
    path = tmp_path / "kz.policy"
    path.write_bytes(POLICY)
    return path


def test_a_certificate_cannot_forge_a_verdict_with_control_characters(tmp_path: Path, policy: Path) -> None:
    file = tmp_path / "a.crossing"
    file.write_bytes(spoilt().file)
    shown = run_light("verify", file, "--policy", policy)
    assert shown.returncode == 1, shown.stderr
    assert not any(each in shown.stdout for each in RAW)
    assert "\n  9 holds" not in shown.stdout
    assert "got '\\x1b'" in shown.stdout


def test_text_direction_marks_in_a_logs_name_are_escaped(tmp_path: Path, policy: Path) -> None:
    file = tmp_path / "a.tlog-proof"
    proof = format_proof(corridor.PROOF).replace(b"comity.example", "comity\u202e.example".encode())
    # Signatures of unknown keys are ignored, so only the log's name is printed.
    file.write_bytes(proof.replace(b" kz-kgd-", b" xx-kgd-").replace(b" cn-gacc-", b" xx-gacc-"))
    file.with_suffix(".cose").write_bytes(corridor.STATEMENT.raw)
    shown = run_light("verify", file, "--policy", policy)
    assert shown.returncode == 1, shown.stderr
    assert not any(each in shown.stdout for each in RAW)
    assert r"a checkpoint of comity\u202e.example" in shown.stdout


def test_text_direction_marks_in_a_policy_name_are_escaped(tmp_path: Path) -> None:
    policy = tmp_path / "kz.policy"
    # Names in a policy are opaque bytes, so a group can have any name.
    policy.write_bytes(
        POLICY.replace(b"quorum both", "quorum b\u202eth".encode()).replace(b"both all", "b\u202eth all".encode())
    )
    file = tmp_path / "a.crossing"
    file.write_bytes(crossed().certificate())
    shown = run_command("verify", file, "--policy", policy, "--verbose", "--require", "authentic")
    assert shown.exit_code == 0, shown.output
    assert "\u202e" not in shown.output
    assert r"quorum b\u202eth" in shown.output
    assert corridor.ORIGIN in shown.output


def test_errors_are_escaped_too(tmp_path: Path, policy: Path) -> None:
    shown = run_command("verify", tmp_path / "no\x1b[2J\u202efile", "--policy", policy)
    assert shown.exit_code == 3
    assert not any(each in shown.output for each in RAW)


def test_bytes_are_written_unchanged_and_text_is_escaped() -> None:
    raw = io.BytesIO()
    stream = EscapingStream(io.TextIOWrapper(raw, "utf-8", write_through=True))
    stream.write("a\x1b\u202e\n")
    stream.writelines(["b\r", "c\n"])
    stream.buffer.write(b"\x1b")
    stream.flush()
    assert raw.getvalue() == b"a\\u001b\\u202e\nb\\rc\n\x1b"
    assert unfiltered(stream) is stream.unfiltered  # type: ignore[arg-type]


def test_the_original_streams_are_restored(capsysbinary: pytest.CaptureFixture[bytes]) -> None:
    with escaping_streams():
        click.echo("one\x1b")
        click.echo(b"two\x1b")
    click.echo("three\x07")
    assert capsysbinary.readouterr().out == b"one\\u001b\ntwo\x1b\nthree\x07\n"


def test_an_ascii_stream_does_not_bypass_the_filter(monkeypatch: pytest.MonkeyPatch) -> None:
    raw = io.BytesIO()
    monkeypatch.setattr("sys.stdout", io.TextIOWrapper(raw, "ascii", write_through=True))
    with escaping_streams():
        click.echo("Бахты \u202e\x9b")
    assert raw.getvalue().decode() == "Бахты \\u202e\\u009b\n"


def test_a_filtered_stream_is_not_wrapped_again(capsys: pytest.CaptureFixture[str]) -> None:
    with escaping_streams():
        outer = sys.stdout
        with escaping_streams():
            assert sys.stdout is outer
        click.echo("\u202e")
    assert capsys.readouterr().out == "\\u202e\n"


def test_untrusted_text_in_a_traceback_is_escaped(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def fail() -> None:
        raise RuntimeError("a name \x1b[2J\u202e of theirs")

    monkeypatch.setattr("comity._nodes.cli.comity", fail)
    with pytest.raises(SystemExit) as ended:
        main()
    assert ended.value.code == EXIT_UNAVAILABLE
    shown = capsys.readouterr().err
    assert "this is a bug in comity" in shown
    assert not any(each in shown for each in RAW)


def test_running_out_of_memory_is_neither_a_bug_nor_a_verdict(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def fail() -> None:
        raise MemoryError

    monkeypatch.setattr("comity._nodes.cli.comity", fail)
    with pytest.raises(SystemExit) as ended:
        main()
    assert ended.value.code == EXIT_UNAVAILABLE
    assert capsys.readouterr().err == "error: there is not enough memory; this says nothing about what was checked\n"


@pytest.mark.parametrize("number", [errno.EACCES, errno.ENAMETOOLONG, errno.ELOOP, errno.ESTALE])
def test_a_forbidden_path_is_named_and_is_not_a_bug(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path, number: int
) -> None:
    def refuse(*_: object, **__: object) -> None:
        raise OSError(number, os.strerror(number), "/keys/truck.key.pub")

    monkeypatch.setattr("comity._nodes.cli.keys.exists", refuse)
    monkeypatch.setattr(sys, "argv", ["comity", "keys", "new", str(tmp_path / "truck.key")])
    with pytest.raises(SystemExit) as ended:
        main()
    assert ended.value.code == EXIT_UNAVAILABLE
    assert capsys.readouterr().err == f"error: /keys/truck.key.pub: {os.strerror(number)}\n"


def test_a_closed_pipe_does_not_change_the_exit_status(tmp_path: Path, policy: Path) -> None:
    """As in `comity verify ... | grep -q holds`, where the shell checks both exit statuses."""
    file = tmp_path / "a.crossing"
    file.write_bytes(crossed().certificate())
    read, write = os.pipe()
    os.close(read)
    command = [sys.executable, "-m", "comity._nodes.cli", "verify", str(file), "--policy", str(policy)]
    command += ["--require", "authentic"]
    done = subprocess.run(command, stdout=write, stderr=subprocess.PIPE, text=True, check=False)
    os.close(write)
    assert (done.returncode, done.stderr) == (0, "")


def test_an_interrupt_does_not_exit_as_invalid(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, policy: Path) -> None:
    def interrupted(*_: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr("comity._contracts.proofs.file_verifier.verify_file", interrupted)
    (tmp_path / "a.pass").write_bytes(b"")
    result = run_command("verify", tmp_path / "a.pass", "--policy", policy)
    assert result.exit_code == EXIT_UNAVAILABLE
    assert "says nothing about what was checked" in result.output


def started(*arguments: str, **streams: Any) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, "-m", "comity._nodes.cli", *arguments], text=True, check=False, **streams)


def test_output_lost_to_a_full_disk_is_not_reported_as_success() -> None:
    with open("/dev/full", "w") as full:
        unsaid = started("identify", "CSQU3054383", stdout=full, stderr=subprocess.PIPE)
        assert (unsaid.returncode, unsaid.stderr) == (
            EXIT_UNAVAILABLE,
            "error: the output cannot be written: No space left on device\n",
        )
        # A lost message cannot be reported, so the verdict is unchanged.
        refused = started("identify", "--kind", "container", "CSQU3054384", stdout=subprocess.PIPE, stderr=full)
        assert refused.returncode == started("identify", "--kind", "container", "CSQU3054384").returncode


def test_binary_output_lost_to_a_full_disk_is_detected_too(tmp_path: Path) -> None:
    with open("/dev/full", "w") as full, pytest.raises(SystemExit) as ended:
        EscapingStream(full).buffer.write(bytes(16 * io.DEFAULT_BUFFER_SIZE))
    assert ended.value.code == EXIT_UNAVAILABLE


@pytest.mark.parametrize("closed", [(1,), (2,), (0, 1, 2)])
def test_the_descriptors_of_closed_streams_are_not_reused_for_files(closed: tuple[int, ...], tmp_path: Path) -> None:
    """Started as `comity ... >&-`, libraries would otherwise print into one of our files."""
    script = (
        "import sys; from comity._nodes.terminal import escaping_streams\n"
        "with escaping_streams():\n"
        f"    file = open({str(tmp_path / 'store')!r}, 'w')\n"
        "    sys.exit(0 if file.fileno() > 2 else 7)\n"
    )
    shell = " ".join(f"{each}>&-" if each else "0<&-" for each in closed)
    done = subprocess.run(["sh", "-c", f'"$0" -c "$1" {shell}', sys.executable, script], check=False)
    assert done.returncode == 0


def test_characters_that_the_terminal_cannot_encode_are_escaped() -> None:
    script = (
        "import click; from comity._nodes.terminal import escaping_streams as p\n"
        "with p(): click.echo('Срок 等 \\udcff')"
    )
    for encoding in ("cp1251", "koi8-r", "ptcp154"):
        raw = subprocess.run(
            [sys.executable, "-c", script],
            env={**os.environ, "PYTHONIOENCODING": encoding},
            stdout=subprocess.PIPE,
            check=True,
        ).stdout
        assert raw.decode(encoding) == "Срок \\u7b49 \\udcff\n"
