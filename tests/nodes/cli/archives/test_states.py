"""States travel with an archive, and an audit finds them. A missing or false one costs only time."""

import shutil
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.client.errors import NotFound
from comity._api.gateway.backup_times import backed_up_states
from comity._api.gateway.managed_store import ManagedFolder
from comity._ledger.algorithms import PrivateKey
from comity._ledger.audit.periods.states import KeptStates
from comity._ledger.audit.processes import ProcessRunner
from comity._ledger.state.statemap import root_of_sorted_leaves
from comity._nodes.archives.state_download import fetch_states
from comity._nodes.archives.states import add_due_state
from comity._nodes.cli.offline import TERMINAL
from tests.nodes.cli.archives.mirror_support import FakeMirrorGateway, answering
from tests.nodes.cli.archives.quarter_support import ARCHIVE, audit, state
from tests.nodes.cli.archives.quarter_support import in_a_copy as in_a_copy
from tests.nodes.cli.archives.quarter_support import quarter as quarter
from tests.support.commands import run_command
from tests.support.harnesses.signed_chain import POLICY
from tests.support.ledger.archives import edit, flip
from tests.support.nodes.light_install import run_light
from tests.support.paths import ROOT

STATES, BACKUP = Path("archive.states"), Path("backup.states")
PAGE_BYTES = 1000


@pytest.fixture
def begins(monkeypatch):
    """The first entry of each segment that an audit has handed to its processes."""
    found, execute = [], ProcessRunner.execute

    def watched(runner, segments, *others):
        found.extend(each.begin for each in segments)
        return execute(runner, segments, *others)

    monkeypatch.setattr(ProcessRunner, "execute", watched)
    return found


@pytest.fixture
def url(quarter):
    """A gateway that serves the archive, and has no states."""
    yield from answering(FakeMirrorGateway(quarter.folder / "archive"))


def contents(folder):
    return {path.name: path.read_bytes() for path in folder.iterdir()}


def fetch(page=None):
    """Fetch from a gateway that serves `BACKUP`, and return the names that were asked for."""
    asked = set()

    def download(path):
        name, _, offset = path.removeprefix("/v1/states/").partition("?offset=")
        asked.add(name)
        if not (BACKUP / name).exists():
            raise NotFound("not_found", {})
        return page or (BACKUP / name).read_bytes()[int(offset) :][:PAGE_BYTES]

    client = SimpleNamespace(_download=download)
    fetch_states(client, Path("archive"), POLICY, TERMINAL.tell, lambda *_: None)
    return asked


def test_an_audit_finds_the_states_that_a_mirror_made(quarter, begins):
    serial = audit("--json").stdout
    for _ in range(2):
        add_due_state(Path("archive"), POLICY, TERMINAL.tell, create=True)
    result = audit("--json")
    assert begins == [0, quarter.ends[0]]
    assert result.stdout == serial
    assert result.stderr == ""


def test_the_states_of_a_mirror_have_every_record_that_an_audit_of_the_border_day_reads(monkeypatch, begins):
    monkeypatch.setattr("comity._ledger.audit.saved_states.MIN_SEGMENT_ENTRIES", 2)
    monkeypatch.setattr("comity._ledger.audit.saved_states.SEGMENTS", 1000)
    sample = shutil.copytree(ROOT / "docs/examples/archive", "sample"), "--policy", ROOT / "docs/examples/archive.trust"
    serial = run_command("audit", *sample, "--jobs", 1, status=0).stdout
    run_command("state", "export", *sample, "--at", 747, status=0)
    result = run_command("audit", *sample, "--jobs", 1, status=0)
    assert len(begins) > 100
    assert result.stdout == serial
    assert result.stderr == ""


def test_the_light_install_executes_segments_in_other_processes():
    serial = audit().stdout
    state("export")
    result = run_light("audit", *ARCHIVE, "--jobs", "2")
    assert result.stdout == serial
    assert result.stderr == ""


def test_a_mirror_adds_the_segments_of_months_that_have_only_their_whole_state():
    state("export")
    complete = contents(STATES)
    for path in STATES.iterdir():
        if path.suffix != ".increment":
            path.unlink()
    for _ in range(2):
        add_due_state(Path("archive"), POLICY, TERMINAL.tell)
    assert contents(STATES) == complete


def test_a_mirror_that_runs_once_makes_every_month(quarter, begins):
    add_due_state(Path("archive"), POLICY, TERMINAL.tell, create=True, all_months=True)
    audit()
    assert begins == [0, quarter.ends[0]]


def test_a_backup_makes_the_states_of_one_month_in_each_run(quarter, url, tmp_path, monkeypatch):
    monkeypatch.setattr(
        "comity._nodes.cli.servers.backup._opened", lambda _: nullcontext((None, ManagedFolder(tmp_path)))
    )
    Path("gateway.toml").touch()
    Path("auditor.key").write_bytes(PrivateKey.generate().to_pem())
    options = "--config", "gateway.toml", "--policy", "my.trust", "--gateway", url
    backup = "backup", "archive", "backup", *options, "--as", "kz-kgd/auditor", "--key", "auditor.key"

    run_command(*backup, status=0)
    after_first = KeptStates(BACKUP).sizes()
    run_command(*backup, status=0)

    assert after_first == quarter.ends[:1]
    assert KeptStates(BACKUP).sizes() == quarter.ends[:2]


@pytest.mark.parametrize("pattern", ["states", "*.state"])
def test_the_state_commands_find_and_repair_a_damaged_segment(pattern):
    state("export")
    complete = contents(STATES)
    edit(next(STATES.glob(pattern)), flip(200))
    assert "`comity state export` repairs it" in run_command("state", "verify", *ARCHIVE, status=1).stderr
    state("export")
    assert contents(STATES) == complete


@pytest.mark.parametrize("pattern", ["states", "*.state"])
@pytest.mark.parametrize("folder", [STATES, BACKUP], ids=["its own", "a fetched one"])
def test_a_mirror_warns_of_a_truncated_segment_and_makes_it_again(folder, pattern, capsys):
    state("export", "--states", folder)
    complete = contents(folder)
    edit(next(folder.glob(pattern)), lambda data: data[:-10])

    fetch()
    add_due_state(Path("archive"), POLICY, TERMINAL.tell, all_months=True)

    assert "the states of the segments are made again" in capsys.readouterr().err
    assert contents(STATES) == complete


def test_a_mirror_makes_a_missing_segment_again():
    state("export")
    complete = contents(STATES)
    next(STATES.glob("*.state")).unlink()
    for _ in range(2):
        add_due_state(Path("archive"), POLICY, TERMINAL.tell)
    assert contents(STATES) == complete


@pytest.mark.parametrize("pattern", ["states", "*.state"])
@pytest.mark.parametrize("damage", [lambda path: edit(path, flip(200)), lambda path: (path.unlink(), path.mkdir())])
def test_a_false_state_changes_neither_the_report_nor_the_folder(pattern, damage):
    serial = audit().stdout
    state("export")
    damage(next(STATES.glob(pattern)))
    before = {path: path.stat().st_mtime_ns for path in STATES.iterdir()}
    result = audit()
    assert result.stdout == serial
    assert "the audit continues without the states. To replace them, add --states" in result.stderr
    assert {path: path.stat().st_mtime_ns for path in STATES.iterdir()} == before


def test_a_file_in_place_of_the_folder_stops_no_audit():
    STATES.write_text("notes")
    assert "archive: holds" in audit().stdout


def test_states_hide_no_altered_entry():
    state("export")
    edit(next(Path("archive/tile/entries").rglob("*[0-9]")), flip(9000))
    with_states = audit(exit_code=1).stdout
    shutil.rmtree(STATES)
    assert with_states == audit(exit_code=1).stdout


def test_an_audit_saves_and_trusts_nothing_unasked_but_says_how(monkeypatch):
    monkeypatch.setattr("comity._ledger.audit.saved_states.MIN_SEGMENT_ENTRIES", 10)
    result = audit()
    assert not STATES.exists()
    assert f"With --states {STATES.resolve()}" in result.stderr
    assert "add --save FILE now, and --since FILE then" in result.stdout


def test_only_the_owner_may_read_a_file_that_has_records():
    state("export")
    audit("--save", "saved")
    assert {path.stat().st_mode & 0o077 for path in (STATES, *STATES.iterdir(), Path("saved"))} == {0}


def test_a_backup_tells_its_gateway_where_the_states_are(tmp_path):
    ManagedFolder(tmp_path).record_success("archive", Path("archive"), 1)
    ManagedFolder(tmp_path).record_success("attachments", tmp_path, 1)
    assert backed_up_states(tmp_path) == STATES.resolve()


def test_each_state_of_a_backup_is_fetched_once(quarter, capsys):
    state("export", "--at", quarter.months[0], "--states", BACKUP)
    fetch()
    assert contents(STATES) == contents(BACKUP)
    state("export", "--states", BACKUP)
    assert fetch() == {f"{quarter.ends[1]:012}.increment", f"{quarter.ends[0]:012}.state", "states"}
    assert contents(STATES) == contents(BACKUP)
    assert {path.stat().st_mode & 0o077 for path in (STATES, *STATES.iterdir())} == {0}
    assert fetch() == set()
    assert capsys.readouterr().err == ""


def test_an_intact_file_with_a_false_state_is_not_kept(quarter, capsys):
    false, nothing = KeptStates(BACKUP), SimpleNamespace(state_root=root_of_sorted_leaves(()))
    false.add(quarter.ends[0], nothing, ())
    fetch()
    assert contents(STATES) == {}
    assert "hashes to" in capsys.readouterr().err


def test_a_gateway_without_a_backup_leaves_no_folder_and_no_warning(capsys):
    fetch()
    assert not STATES.exists()
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize(("page", "reason"), [(None, "increment"), (bytes(PAGE_BYTES), "expected at most")])
def test_a_damaged_or_endless_state_is_not_kept(quarter, capsys, page, reason):
    state("export", "--states", BACKUP)
    edit(BACKUP / f"{quarter.ends[0]:012}.increment", flip(500))
    fetch(page)
    assert contents(STATES) == {}
    assert reason in capsys.readouterr().err
