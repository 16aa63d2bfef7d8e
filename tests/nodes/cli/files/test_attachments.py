"""`comity attachment mirror` resumes after outages, and tracks files that are still missing."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from comity._api.client import attachment_mirror
from comity._api.client.attachment_mirror import MirrorResult
from comity._api.client.exchange import NotAuthenticated, ProblemError, Unreachable
from comity._ledger.keys.token import KeyUnavailable
from comity._nodes.cli.files import attachments
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE
from tests.support.commands import run_command

COMMAND = ["attachment", "mirror", "--from", "http://a", "--to", "http://b", "--as", "kz/officer", "--key", "none"]


class Rounds:
    """Scripts the result of each round, and records the entry at which it began."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, *fates: MirrorResult | Exception) -> None:
        self.fates = list(fates)
        self.began: list[tuple[int, list[int]]] = []
        monkeypatch.setattr(attachments, "connect", self.connect)
        monkeypatch.setattr(attachments, "time", SimpleNamespace(sleep=lambda _: None))
        monkeypatch.setattr(attachment_mirror, "mirror", self.mirror)

    @contextmanager
    def connect(self, url: str, *_: Any) -> Iterator[str]:
        yield url

    def mirror(self, source: str, destination: str, first: int, waiting: list[int]) -> MirrorResult:
        self.began.append((first, list(waiting)))
        fate = self.fates.pop(0)
        if isinstance(fate, Exception):
            raise fate
        return fate


def test_follow_survives_an_outage_and_resumes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "position").write_text("7\n")  # the older format of the position file
    refused = NotAuthenticated("token_untrusted", {"status": 401})
    rounds = Rounds(monkeypatch, MirrorResult(20, waiting=[9, 8]), Unreachable("no answer"), MirrorResult(30), refused)
    result = run_command(*COMMAND, "--follow", "--position", str(tmp_path / "position"))
    assert rounds.began == [(7, []), (20, [9, 8]), (20, [9, 8]), (30, [])]
    assert "no answer; retrying" in result.output
    assert result.exit_code == EXIT_FAILED


def test_follow_waits_for_an_unavailable_hardware_token(monkeypatch: pytest.MonkeyPatch) -> None:
    away = KeyUnavailable("pkcs11:token=kz: the token is not there")
    rounds = Rounds(monkeypatch, away, MirrorResult(20), NotAuthenticated("token_untrusted", {"status": 401}))
    result = run_command(*COMMAND, "--follow")
    assert "the token is not there; retrying" in result.output
    assert (len(rounds.began), result.exit_code) == (3, EXIT_FAILED)


def test_a_proxys_error_is_not_treated_as_a_gateways_refusal(monkeypatch: pytest.MonkeyPatch) -> None:
    proxy = ProblemError("about:blank", {"status": 403})
    Rounds(monkeypatch, proxy)
    assert run_command(*COMMAND).exit_code == EXIT_UNAVAILABLE
    rounds = Rounds(monkeypatch, proxy, MirrorResult(20), NotAuthenticated("token_untrusted", {"status": 401}))
    run_command(*COMMAND, "--follow")
    assert len(rounds.began) == 3


def test_missing_files_are_saved_between_two_runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    command = [*COMMAND, "--position", str(tmp_path / "position")]
    rounds = Rounds(monkeypatch, MirrorResult(20, waiting=[9, 8]), Unreachable("no answer"), MirrorResult(21))
    statuses = [run_command(*command).exit_code for _ in range(3)]
    assert statuses == [EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_OK]
    assert rounds.began == [(0, []), (20, [9, 8]), (20, [9, 8])]


def test_a_fetched_track_is_readable_only_by_its_owner(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    @contextmanager
    def opened(*_: object) -> Iterator[SimpleNamespace]:
        yield SimpleNamespace(attachment=lambda sha256, statement_id: b"a track")

    monkeypatch.setattr(attachments, "open_client", opened)
    out = tmp_path / "track"
    signer = ["--gateway", "http://a", "--as", "kz/officer", "--key", "none"]
    result = run_command("attachment", "get", "0" * 64, *signer, "--out", str(out))
    assert result.exit_code == EXIT_OK, result.output
    assert out.stat().st_mode & 0o777 == 0o600
