"""`comity enrol` signs the values of its options."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from comity._contracts.payloads import validate_payload
from comity._ledger.statement import parse_statement
from comity._nodes.cli import connection, participant
from comity._nodes.exit_status import EXIT_OK
from tests.support.commands import run_command

POST = "KZ/BAKHTY@46660000,82750000"


class Gateway:
    """A mock client that records what it is sent."""

    def __init__(self) -> None:
        self.sent: list[bytes] = []

    def status(self) -> dict[str, Any]:
        return {"genesis_sha256": "ab" * 32}

    def _trial(self, *_: Any) -> dict[str, Any]:
        return {}

    def _terminal_gaps(self) -> dict[str, Any]:
        return {"require_steps": None}

    def submit(self, raw: bytes, wait: str) -> None:
        self.sent.append(raw)


@pytest.mark.parametrize("options", [(), ("--post", POST)])
def test_the_post_of_a_terminal_is_in_what_the_registrar_signs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, options: tuple[str, ...]
) -> None:
    gateway = Gateway()

    @contextmanager
    def opened(*_: Any) -> Iterator[Gateway]:
        yield gateway

    monkeypatch.setattr(connection, "open_client", opened)
    monkeypatch.setattr(participant, "open_client", opened)
    monkeypatch.setattr(participant, "show_receipt", lambda *_: None)
    for name in ("registrar", "gate"):
        assert run_command("keys", "new", tmp_path / name).exit_code == EXIT_OK
    who = ("--as", "kz-kgd/registrar", "--participant", "kz/terminal/bakhty-2", "--role=terminal", "--step=offer")
    keys = ("--key", tmp_path / "registrar", "--public-key", tmp_path / "gate.pub")
    result = run_command("enrol", "--gateway", "http://gateway.invalid", *who, *keys, *options)
    assert result.exit_code == EXIT_OK, result.output
    (raw,) = gateway.sent
    payload = parse_statement(raw).payload
    validate_payload("registry.enrol", payload)
    assert payload.get("post") == (POST if options else None)
