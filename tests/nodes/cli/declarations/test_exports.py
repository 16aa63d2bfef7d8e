"""`comity export --format`: one subject of an archive as a document, offline, the same bytes for everybody."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

from comity._api.documents.history import History, RecordedStatement, authorities_of, read_archive
from comity._ledger.errors import Untrue
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.nodes.cli.declarations.exports_support import BLOCK_STATEMENTS, STATEMENTS, entries_of
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.archives import write_archive
from tests.support.nodes.light_install import run_light


@pytest.fixture(scope="module")
def world() -> ToyChain:
    return ToyChain()


@pytest.fixture
def archive(tmp_path: Path, world: ToyChain) -> Path:
    write_archive(tmp_path / "archive", entries_of(STATEMENTS), world)
    (tmp_path / "border.policy").write_bytes(world.policy())
    return tmp_path / "archive"


def policy_of(archive: Path) -> Path:
    return archive.with_name("border.policy")


def test_the_history_of_a_subject_is_its_entries_with_their_block_times(archive: Path) -> None:
    history = read_archive(archive, policy_of(archive).read_bytes(), c.MRN)
    entries = entries_of(STATEMENTS)
    known = {statement.raw: statement for statement in STATEMENTS if statement.sub == c.MRN}
    expected = [(index, known[raw].id) for index, raw in enumerate(entries) if raw in known]
    assert [(recorded.index, recorded.statement.id) for recorded in history.entries] == expected
    assert (history.size, history.authorities) == (len(entries), authorities_of(c.genesis()))
    heights = {recorded.block_time_ms for recorded in history.entries}
    assert len(heights) == len(STATEMENTS) // BLOCK_STATEMENTS - 1 + (len(STATEMENTS) % BLOCK_STATEMENTS > 0)
    assert history.time_ms == max(heights)


def test_a_movement_is_exported_as_epcis_and_again_as_the_same_bytes(archive: Path, tmp_path: Path) -> None:
    document = ("export", archive, "--policy", policy_of(archive), "--format", "epcis", "--movement", c.MRN)
    assert run_command(*document, "--out", tmp_path / "a.jsonld").exit_code == EXIT_OK
    printed = run_command(*document)
    assert printed.exit_code == EXIT_OK, printed.output
    assert printed.stdout_bytes == (tmp_path / "a.jsonld").read_bytes()
    events = json.loads(printed.stdout)["epcisBody"]["eventList"]
    assert len({event["comity:entry"] for event in events}) == len(tales.ESCORT)


def test_a_declarations_notifications_are_exported_as_wco_responses(archive: Path) -> None:
    result = run_command("export", archive, "--policy", policy_of(archive), "--format", "wco", "--declaration", c.UCR)
    assert result.exit_code == EXIT_OK, result.output
    assert [e.tag.partition("}")[2] for e in ElementTree.fromstring(result.stdout)].count("Response") == 4


def test_documents_are_written_on_the_light_install(archive: Path) -> None:
    document = ("export", archive, "--policy", policy_of(archive), "--format", "epcis", "--movement", c.MRN)
    done = run_light(*document)
    assert done.returncode == EXIT_OK, done.stderr


def test_an_altered_archive_is_not_exported_from(archive: Path) -> None:
    bundle = next((archive / "tile" / "entries").rglob("[0-9]*.p/*"))
    data = bytearray(bundle.read_bytes())
    at = data.index(b"kz/truck/t-001")
    data[at + 13] ^= 1
    bundle.write_bytes(data)
    with pytest.raises(Untrue):
        read_archive(archive, policy_of(archive).read_bytes(), c.MRN)
    result = run_command("export", archive, "--policy", policy_of(archive), "--format", "epcis", "--movement", c.MRN)
    assert result.exit_code == EXIT_FAILED
    assert "archive_differs" in result.output


def test_an_archive_that_is_not_final_under_the_policy_is_not_exported_from(archive: Path) -> None:
    stranger = archive.with_name("stranger.policy")
    stranger.write_bytes(ToyChain(seed="stranger").policy())
    result = run_command("export", archive, "--policy", stranger, "--format", "epcis", "--movement", c.MRN)
    assert result.exit_code == EXIT_FAILED


@pytest.mark.parametrize(
    ("options", "status"),
    [
        (("--format", "epcis"), EXIT_USAGE),
        (("--format", "wco", "--movement", c.MRN), EXIT_USAGE),
        (("--format", "epcis", "--movement", "19GBCKKCQSXV2FGVA9"), EXIT_USAGE),
        (("--format", "epcis", "--movement", c.MRN, "--gateway", "http://127.0.0.1:1"), EXIT_USAGE),
        (("--movement", c.MRN), EXIT_USAGE),
        ((), EXIT_USAGE),
        (("--format", "epcis", "--movement", c.make_mrn(2)), EXIT_FAILED),
        (("--format", "wco", "--declaration", "NONE"), EXIT_FAILED),
    ],
    ids=str,
)
def test_an_impossible_export_gives_an_error(archive: Path, options: tuple[str, ...], status: int) -> None:
    assert run_command("export", archive, "--policy", policy_of(archive), *options).exit_code == status


def test_a_missing_archive_exits_with_3(archive: Path, tmp_path: Path) -> None:
    document = ("--policy", policy_of(archive), "--format", "epcis", "--movement", c.MRN)
    assert run_command("export", tmp_path / "none", *document).exit_code == EXIT_UNAVAILABLE


def test_authorities_are_found_by_name_and_by_country() -> None:
    history = History("o", 1, 0, authorities_of(c.genesis()), ())
    assert [history.authority_of(name) for name in ("kz/truck/t-001", "cn-gacc/officer", "xx/y")] == [
        "kz-kgd",
        "cn-gacc",
        "",
    ]
    assert (history.country_of("cn-gacc"), history.country_of("xx")) == ("CN", "")
    assert RecordedStatement(1, 2, STATEMENTS[0]).index == 1
