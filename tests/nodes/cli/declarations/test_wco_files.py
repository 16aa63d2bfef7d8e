"""The WCO example is imported, sealed and signed offline, and notifications are exported from an archive."""

import shlex
import shutil
from pathlib import Path

import pytest

from comity._api.documents.formats.importing import ImportOptions
from comity._nodes.exit_status import EXIT_OK
from tests.nodes.cli.declarations.exports_support import STATEMENTS, entries_of
from tests.support.commands import run_command
from tests.support.formats.wco import import_wco, lodged
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.archives import write_archive

EXAMPLE = Path(__file__).resolve().parents[4] / "docs" / "examples" / "wheat.xml"
COMMANDS = """
import wheat.xml --home kz-kgd --partner cn-gacc --report
import wheat.xml --home kz-kgd --partner cn-gacc --document PH-77=phyto.pdf --out imported
keys new declarant.pem
import wheat.xml --home kz-kgd --partner cn-gacc --out signed --key declarant.pem --as kz/declarant/astyk --open
envelope new-key kz-kgd.pem
envelope new-key cn-gacc.pem
envelope seal --payload imported/wheat.payload.json --about KZ-AGRO-2026/77 --hide all --seal-to \
    kz-kgd=kz-kgd.pem.pub --seal-to cn-gacc=cn-gacc.pem.pub --out sealed.cbor --envelope wheat.envelope --openings \
    wheat.openings
sign --key declarant.pem --as kz/declarant/astyk --kind declaration.lodge --about KZ-AGRO-2026/77 --payload \
    sealed.cbor --out sealed.cose
export archive --policy kz-kgd.policy --format wco --declaration KZ26-000001
"""


def test_the_example_is_signed_without_a_network(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    world = ToyChain()
    write_archive(tmp_path / "archive", entries_of(STATEMENTS), world)
    (tmp_path / "kz-kgd.policy").write_bytes(world.policy())
    (tmp_path / "phyto.pdf").write_bytes(b"a certificate")
    shutil.copy(EXAMPLE, tmp_path)
    monkeypatch.chdir(tmp_path)
    for line in COMMANDS.strip().splitlines():
        result = run_command(*shlex.split(line))
        assert result.exit_code == EXIT_OK, (line, result.output)
    assert (tmp_path / "signed" / "wheat.cose").exists()


def test_the_example_is_the_declaration_that_the_tests_use() -> None:
    given = ImportOptions(home="kz-kgd", partner="cn-gacc")
    ours, tested = import_wco(EXAMPLE.read_bytes(), given), import_wco(lodged(), given)
    assert (ours.ready, ours.subject, ours.payload, ours.counts) == (
        True,
        tested.subject,
        tested.payload,
        tested.counts,
    )
