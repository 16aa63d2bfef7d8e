"""The certificate commands in docs/reference/proofs.md run as written, against a stub gateway."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from comity.nodes.cli.proofs import crossing as command
from comity.nodes.exit_status import EXIT_OK
from tests.commands import run_command
from tests.contracts.crossings import POLICY, crossed
from tests.docs.documented_commands_support import ROOT, documented_commands

PAGE = ROOT / "docs" / "reference/proofs.md"


def test_the_page_can_be_followed_command_by_command(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    book = crossed()
    book.export(tmp_path / "archive")
    (tmp_path / "kz-kgd.policy").write_bytes(POLICY)
    monkeypatch.chdir(tmp_path)
    asked: list[tuple[Any, ...]] = []

    class StandIn:
        def certificate(self, mrn: str, *, declarations: bool) -> bytes:
            asked.append((mrn, declarations))
            return book.certificate(mrn)

    @contextmanager
    def client(url: str, participant: str | None, key: Path | None) -> Iterator[StandIn]:
        asked.append((url, participant, str(key)))
        yield StandIn()

    monkeypatch.setattr(command, "open_client", client)
    for words in documented_commands(PAGE, "The crossing certificate"):
        assert words[0] == "comity"
        result = run_command(*words[1:])
        assert result.exit_code == EXIT_OK, (words, result.output)
    assert asked == [("http://127.0.0.1:7006", "kz-kgd/officer", "officer.key"), ("26KZ000000000001J9", True)]
    assert run_command("verify", "b.crossing", "--policy", "kz-kgd.policy").exit_code == EXIT_OK
