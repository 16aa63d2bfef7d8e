"""`comity verify --against` with archives: it always compares, and never succeeds without an answer."""

import json
import socket
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest

from comity._contracts.proofs.journey.file import encode_journey
from comity._ledger.archive.export import export_archive
from comity._nodes.cli.proofs.verify import verify
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import POLICY
from tests.support.proofs.freshness import fork, later_day
from tests.support.proofs.journey import CorridorLedger, citation, content

ANY_AGE = ("--max-age", 10**10)


def export(border, folder):
    export_archive(border.chain, folder, border.policy, border.note())


@pytest.fixture
def compare(tmp_path):
    later_day().book.export(tmp_path / "archive")
    (tmp_path / "policy").write_bytes(POLICY)

    def run(file, *options, against=tmp_path / "archive", status=0, required=("--require", "authentic")):
        (tmp_path / "file").write_bytes(later_day().files.get(file, file))
        arguments = ("--policy", tmp_path / "policy", "--against", against, *required, *options)
        return run_command("verify", tmp_path / "file", *arguments, status=status).output

    return run


def test_a_later_change_is_named_and_stops_a_program_that_requires_a_current_file(compare):
    assert "proved that nothing that decides the verdict has changed" in compare(
        "unchanged", "--require", "current", *ANY_AGE
    )
    assert f"Changed since: movement {later_day().mrns['ruled']}" in compare("ruled")
    compare("ruled", "--require", "current", status=1)
    assert "lacks records" in compare("withdrawn, cut", "--require", "current", status=1)
    assert json.loads(compare(later_day().absence, "--json", *ANY_AGE))["proofs"][0]["assessment"]["current"] == "yes"
    assert "its tree is not part of the ledger" in compare(fork()[1], status=1)


def test_a_certificate_that_is_compared_must_be_current(compare):
    compare("unchanged", *ANY_AGE, required=())
    assert "is not shown to be current" in compare("ruled", *ANY_AGE, required=(), status=1)
    assert "is not shown to be current" in compare("ruled", *ANY_AGE, required=("--require", "in-order"), status=1)
    assert "update the archive" in compare("unchanged", required=(), status=3)


def test_an_archive_on_a_web_server_is_compared_like_a_folder(compare, tmp_path):
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            assert "proved a later change" in compare("ruled", against=f"http://127.0.0.1:{server.server_port}/archive")
        finally:
            server.shutdown()


def test_a_source_that_cannot_answer_is_an_error(compare, tmp_path):
    export(CorridorLedger("CN", "KZ"), tmp_path / "other")
    (tmp_path / "empty").mkdir()
    assert "expected an archive's folder" in compare("unchanged", against=tmp_path / "missing", status=3)
    assert "checkpoint" in compare("unchanged", against=tmp_path / "empty", status=3)
    assert "has comity.example/cn-kz" in compare("unchanged", against=tmp_path / "other", status=3)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        assert "refused" in compare("unchanged", against=f"http://127.0.0.1:{closed.getsockname()[1]}", status=3)
    bundle = next(path for path in (tmp_path / "archive/tile/entries").rglob("*") if path.is_file())
    bundle.write_bytes(bundle.read_bytes().replace(b"uncontrolled", b"UNCONTROLLED"))
    assert "not proven" in compare("ruled", status=3)


def test_an_answer_older_than_the_maximum_age_is_an_error(compare, monkeypatch):
    monkeypatch.setattr("time.time", lambda: later_day().book.time_ms / 1000 + 100)
    compare("unchanged", "--max-age", 101)
    assert "older than --max-age" in compare("unchanged", "--max-age", 99, status=3)


def test_the_command_s_function_takes_one_source_as_text(compare, tmp_path, capsys):
    compare("ruled")
    with pytest.raises(SystemExit, match="0"):
        verify.callback(
            (tmp_path / "file",), tmp_path / "policy", None, False, str(tmp_path / "archive"), ("authentic",)
        )
    assert "proved a later change" in capsys.readouterr().out


def test_every_leg_of_a_journey_is_compared_with_its_own_ledger(tmp_path):
    first, second = CorridorLedger("CN", "KZ"), CorridorLedger("KZ", "AZ", 3)
    arrived, ucr = first.cross(content())
    onward, _ = second.cross(content(cites=[citation(arrived, ucr)]), until="unload")
    (tmp_path / "a.journey").write_bytes(encode_journey([arrived, onward]))
    arguments = ["verify", tmp_path / "a.journey", "--require", "authentic", "--require", "current"]
    for name, border in (("first", first), ("second", second)):
        border.declare(content())
        export(border, tmp_path / name)
        (tmp_path / f"{name}.policy").write_bytes(border.policy)
        arguments += ["--policy", tmp_path / f"{name}.policy"]
    arguments += ["--against", tmp_path / "second"]
    assert "source of the ledger comity.example/cn-kz" in run_command(*arguments, status=3).output
    arguments += ["--against", tmp_path / "first"]
    assert "too old" in run_command(*arguments, status=3).stdout
    run_command(*arguments, *ANY_AGE, status=0)
    first.must(
        "declaration.withdraw_recognition",
        first.who("KZ", "customs.officer"),
        ucr,
        c.decision(),
    )
    export(first, tmp_path / "first")
    assert f"Changed since: declaration {ucr}" in run_command(*arguments, status=1).output
