"""Commands that write several files write all or none, so that they can be run again."""

from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._ledger import cbor
from comity._ledger.algorithms import PrivateKey
from comity._nodes.exit_status import EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.contracts import large
from tests.support.formats.wco import lodged
from tests.support.ledger import corridor

SIGN = ("--key", "key", "--as", "kz/declarant/astyk")


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    Path("payload").write_bytes(cbor.encode({"content": large.content(count=300)}))
    Path("fixes").write_text('{"at_ms": 1, "latitude_udeg": 1, "longitude_udeg": 2}\n')
    Path("key").write_bytes(PrivateKey.generate().to_pem())
    Path("kz.pub").write_bytes(EnvelopePrivateKey.generate().public_pem())
    return tmp_path


SPLIT = ("goods", "split", "--payload", "payload", "--about", large.UCR, "--list", "list", "--out")
SEAL = ("envelope", "seal", "--payload", "payload", "--about", large.UCR, "--hide", "all", "--seal-to", "kz-kgd=kz.pub")
SEALED = ("--envelope", "lodge.envelope", "--openings", "openings")


@pytest.mark.parametrize(
    ("arguments", "last"),
    [
        (SPLIT, "split"),
        ((*SEAL, *SEALED, "--out"), "sealed"),
        ((*SEAL, *SEALED, "--out", "sealed", "--goods-list"), "list"),
        (("telemetry", "new", "fixes", "--out", "batch", "--payload"), "signed"),
    ],
    ids=["split", "seal", "seal with a list", "telemetry"],
)
def test_if_one_file_exists_none_is_written(folder: Path, arguments: tuple[str, ...], last: str) -> None:
    Path(last).write_text("of yesterday")
    before = sorted(folder.iterdir())
    refused = run_command(*arguments, last)
    assert (refused.exit_code, f"{last}: already exists" in refused.output) == (EXIT_USAGE, True), refused.output
    assert sorted(folder.iterdir()) == before
    Path(last).unlink()
    assert run_command(*arguments, last).exit_code == EXIT_OK


def test_one_name_for_two_files_is_a_usage_error_and_loses_neither(folder: Path) -> None:
    before = sorted(folder.iterdir())
    assert run_command(*SPLIT, "./list").exit_code == EXIT_USAGE
    assert sorted(folder.iterdir()) == before


def test_a_proof_is_written_with_its_statement_or_not_at_all(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    client = SimpleNamespace(proof=lambda *_, **__: b"a proof", statement=lambda _: corridor.STATEMENT)
    monkeypatch.setattr("comity._nodes.cli.participant.open_client", lambda *_: nullcontext(client))
    prove = ("proof", "ab" * 32, "--gateway", "http://gateway.x.invalid", "--out")
    Path("a.cose").write_text("another statement")
    refused = run_command(*prove, "a.tlog-proof")
    assert (refused.exit_code, "a.cose: already exists" in refused.output) == (EXIT_USAGE, True), refused.output
    named = run_command(*prove, "b.cose")
    assert (named.exit_code, "b.cose" in named.output, "another extension" in named.output) == (EXIT_USAGE, True, True)
    assert not any(Path(name).exists() for name in ("a.tlog-proof", "b.cose"))
    Path("a.cose").write_bytes(corridor.STATEMENT.raw)
    assert run_command(*prove, "a.tlog-proof").exit_code == EXIT_OK


def test_declarations_are_all_signed_before_any_is_written(folder: Path) -> None:
    Path("a.xml").write_bytes(lodged())
    Path("b.xml").write_bytes(lodged(("2026/77", "2026/78")))
    sides = ("--home", "kz-kgd", "--partner", "cn-gacc")
    together = ("import", "a.xml", "b.xml", *sides, *SIGN, "--open", "--out", "out")
    Path("out").mkdir()
    Path("out/b.cose").write_text("of yesterday")
    assert run_command(*together).exit_code == EXIT_USAGE
    assert [path.name for path in Path("out").iterdir()] == ["b.cose"]
    Path("out/b.cose").unlink()
    assert run_command(*together).exit_code == EXIT_OK


def test_a_failed_submit_reports_where_the_signed_statements_are(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("comity._api.client.exchange.RETRY_MAX_S", 0.0)
    Path("a.xml").write_bytes(lodged())
    sides = ("--home", "kz-kgd", "--partner", "cn-gacc")
    away = run_command("import", "a.xml", *sides, *SIGN, "--open", "--out", "out", "--submit", "http://127.0.0.1:1")
    assert away.exit_code == EXIT_UNAVAILABLE
    assert "the signed statements are in out" in away.output
    assert "comity submit" in away.output
