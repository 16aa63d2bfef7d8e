"""The commands in docs/reference/wco.md run as written, on their example file."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from comity.api.formats.wco.importer import WcoImportOptions, import_declaration
from comity.nodes.exit_status import EXIT_OK
from tests.api.formats.wco.documents import lodged
from tests.commands import run_command
from tests.docs.documented_commands_support import ROOT, documented_commands
from tests.ledger.archives import write_archive
from tests.ledger.toy import World
from tests.nodes.cli.declarations.exports_support import STATEMENTS, entries_of

EXAMPLE = ROOT / "docs" / "examples" / "wheat.xml"


@pytest.mark.parametrize("page", ["wco.md"])
def test_the_page_can_be_followed_command_by_command(
    page: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    world = World()
    write_archive(tmp_path / "archive", entries_of(STATEMENTS), world)
    (tmp_path / "kz-kgd.policy").write_bytes(world.policy())
    (tmp_path / "phyto.pdf").write_bytes(b"a certificate")
    shutil.copy(EXAMPLE, tmp_path)
    monkeypatch.chdir(tmp_path)
    commands = documented_commands(ROOT / "docs" / page)
    assert commands
    for words in commands:
        assert words[0] == "comity"
        result = run_command(*words[1:])
        assert result.exit_code == EXIT_OK, (words, result.output)
    if page == "wco.md":
        assert (tmp_path / "signed" / "wheat.cose").exists()


def test_the_example_is_the_declaration_that_the_tests_use() -> None:
    given = WcoImportOptions(home="kz-kgd", partner="cn-gacc")
    ours, tested = import_declaration(EXAMPLE.read_bytes(), given), import_declaration(lodged(), given)
    assert (ours.ready, ours.subject, ours.payload, ours.counts) == (
        True,
        tested.subject,
        tested.payload,
        tested.counts,
    )
