"""`comity state` and the audit of periods, with the real contracts."""

import json
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.client.state_export import download_state
from comity._ledger.audit.periods.results import PeriodHeader, write_period
from comity._ledger.audit.periods.states import KeptStates
from comity._ledger.chain.store_keys import STATE
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.state.statestream import state_chunks
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.archives.states import add_due_state
from comity._nodes.cli.offline import TERMINAL
from tests.nodes.cli.archives.quarter_support import ARCHIVE, audit, state
from tests.nodes.cli.archives.quarter_support import in_a_copy as in_a_copy
from tests.nodes.cli.archives.quarter_support import quarter as quarter
from tests.support.commands import run_command
from tests.support.harnesses.signed_chain import POLICY
from tests.support.ledger.archives import edit, flip
from tests.support.ledger.reading import counted_reads
from tests.support.nodes.light_install import run_light


def test_months_audited_by_different_releases_join_into_the_full_report(quarter, monkeypatch):
    assert state("export") == state("verify") == quarter.ends[:2]
    assert state("export") == []
    Path("periods").mkdir()
    for month, first, end in zip(quarter.months, (0, *quarter.ends), quarter.ends, strict=False):
        monkeypatch.setattr("comity._nodes.archives.audit.program_id", lambda month=month: f"comity {month}")
        result = audit("--from", month, "--to", month, "--allow-partial", "--save", f"periods/{month}", "--json")
        report = json.loads(result.stdout)
        assert (report["period"]["first"], report["period"]["end"], report["entries"]) == (first, end, end - first)
        assert (report["attention"]["rulings"]["count"], "begins earlier" in result.stderr) == (1, False)
    joined, full = (json.loads(audit(*options, "--json").stdout) for options in (("--join", "periods"), ()))
    assert [each["program"] for each in joined["joined_periods"]] == [f"comity {each}" for each in quarter.months[:2]]
    assert joined | {"joined_periods": [], "audited_before": 0, "entries": full["entries"]} == full
    assert f"checked by comity {quarter.months[0]}" in audit("--join", "periods", "--save", "whole").stdout
    audit("--since", "whole")
    Path("periods", quarter.months[1]).unlink()
    assert f"--from {quarter.ends[0]} --to {quarter.ends[1]}" in audit("--join", "periods", exit_code=2).stderr


@pytest.mark.parametrize(("extra", "status", "cause"), [(0, 1, "another ledger"), (1, 2, "update the archive")])
def test_a_period_that_does_not_fit_is_named_instead_of_blaming_the_archive(quarter, extra, status, cause):
    write_period(Path("other.period"), PeriodHeader("comity", 0, quarter.ends[-1] + extra, bytes(32), 0, b""), ())
    result = audit("--join", "other.period", exit_code=status)
    assert "other.period" in result.stderr
    assert cause in result.stderr
    assert not result.stdout


def test_reports_beside_the_periods_are_skipped(quarter):
    Path("periods").mkdir()
    audit("--to", quarter.months[0], "--save", "periods/first", "--html", "periods/first.html")
    audit("--join", "periods")


def test_the_light_install_reports_what_it_assumed_and_what_it_executed(quarter):
    assert run_light("state", "export", *ARCHIVE).returncode == 0
    month, (first, end, _) = quarter.months[1], quarter.ends
    result = run_light("audit", *ARCHIVE, "--from", month, "--to", month, "--html", "report.html")
    assert (result.returncode, result.stdout.splitlines()[0]) == (0, "archive: the period holds"), result.stderr
    for text in (result.stdout, Path("report.html").read_text()):
        assert f"Assumed: the state after the first {first} entries" in text
        assert quarter.chain.block_of(first - 1).state_root.hex() in text
        assert f"Re-executed: entries {first} to {end - 1}," in text
        assert f"Not audited: the entries from {end} on" in text
        assert "these checks: 3, 5, 9, 16" in text
    assert "The archive is valid" not in text


def test_without_its_state_a_period_begins_earlier_and_says_so(quarter):
    assert state("export", "--at", quarter.months[0], "--states", "given") == quarter.ends[:1]
    result = audit("--from", quarter.months[2], "--states", "given", "--json")
    assert json.loads(result.stdout)["period"]["first"] == quarter.ends[0]
    assert f"begins earlier, at entry {quarter.ends[0]}" in result.stderr
    audit("--states", "given")


def test_a_wrong_state_is_named_and_not_blamed_on_the_archive(quarter):
    state("export")
    path = KeptStates(Path("archive.states")).path(quarter.ends[0])
    edit(path, flip(500))
    assert audit("--from", quarter.months[2], exit_code=2).stdout == ""
    verified = run_command("state", "verify", *ARCHIVE)
    assert (verified.exit_code, path.name in verified.stderr) == (1, True)
    assert path.name in run_command("state", "export", *ARCHIVE, status=1).stderr


@pytest.mark.parametrize("is_missing", [False, True])
def test_a_backup_warns_of_a_state_that_is_damaged_or_has_lost_its_base(quarter, capsys, monkeypatch, is_missing):
    state("export")
    path = KeptStates(Path("archive.states")).path(quarter.ends[0])
    path.unlink() if is_missing else edit(path, flip(500))
    monkeypatch.setattr("secrets.choice", min)
    add_due_state(Path("archive"), POLICY, TERMINAL.tell)
    assert path.name in capsys.readouterr().err


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (("--from", "2099-01"), "none of it, because the archive ends at"),
        (("--from", "2001-02", "--to", "2001-01"), "--from is after --to"),
        (("--to", "2001-01"), "no block in that period"),
        (("--from", "01.02.2027"), "such as 2027-01"),
        (("--from", "3"), "no block ends after 3 entries"),
        (("--to", "99999"), "within the log's"),
        (("--from", "0", "--join", "my.trust"), "only one"),
        (("--join", "my.trust"), "not the saved audit of a period"),
    ],
)
def test_usage_errors_say_what_is_expected(options, message):
    assert message in audit(*options, exit_code=2).stderr


def test_a_backup_adds_one_month_at_a_time_and_then_reads_almost_nothing(quarter, capsys):
    kept, archive = KeptStates(Path("archive.states")), Path("archive")
    add_due_state(archive, POLICY, TERMINAL.tell)
    assert not kept.folder.exists()
    for count in (1, 2):
        add_due_state(archive, POLICY, TERMINAL.tell, create=count == 1)
        assert kept.sizes() == quarter.ends[:count]
    with counted_reads(archive) as counted:
        add_due_state(archive, POLICY, TERMINAL.tell)
    assert counted["opened"] <= 3
    kept.path(quarter.ends[1]).unlink()
    edit(kept.path(quarter.ends[0]), flip(500))
    add_due_state(archive, POLICY, TERMINAL.tell)
    assert "warning: archive is up to date, but its monthly state was not saved" in capsys.readouterr().err


LIES = {
    "none": lambda pages: pages,
    "a changed value": lambda pages: [flip(len(pages[0]) - 1)(pages[0]), *pages[1:]],
    "an early end": lambda pages: pages[:-1],
    "a repeated page": lambda pages: [pages[0], *pages],
    "a truncated page": lambda pages: [pages[0][:-3], *pages[1:]],
}


@pytest.mark.parametrize("name", [*LIES, "another block"])
def test_a_gateways_state_is_kept_only_if_it_has_the_signed_root(quarter, name):
    chain, kept = quarter.chain, KeptStates(Path("downloaded"))
    size = quarter.ends[1] if name == "another block" else chain.size
    pages = iter([*LIES.get(name, list)(list(state_chunks(chain._store, STATE, 2000))), b""])
    client = SimpleNamespace(_download=lambda path: size.to_bytes(8, "big") + next(pages), tile=chain.tile)
    arguments = client, lambda: Checkpoint("log", chain.size, chain.root), kept, lambda *_: None
    if name == "none":
        download_state(*arguments)
        assert state("verify", "--states", kept.folder) == [size]
    else:
        with pytest.raises((Untrue, Malformed)):
            download_state(*arguments)
        assert list(kept.folder.iterdir()) == []


def test_the_page_calls_a_period_valid_only_if_it_is_covered(quarter):
    for month, verdict in ((0, "The period is valid."), (2, "The covered part is valid.")):
        audit("--to", quarter.months[month], "--allow-partial", "--html", f"{month}.html")
        assert verdict in Path(f"{month}.html").read_text()


def test_an_audit_that_stops_early_points_out_the_page_of_an_earlier_one(quarter):
    options = "--to", quarter.months[0], "--html", "page.html"
    for _ in range(2):
        assert "not replaced" not in audit(*options).stderr
    page = Path("page.html").read_bytes()
    edit(min(each for each in Path("archive/tile/entries").rglob("*") if each.is_file()), lambda data: data[:-1])
    assert "page.html was not replaced" in audit(*options, exit_code=1).stderr
    assert Path("page.html").read_bytes() == page


def test_a_bundle_that_was_cut_short_is_named(quarter):
    bundle = min(each for each in Path("archive/tile/entries").rglob("*") if each.is_file())
    bundle.write_bytes(bundle.read_bytes()[:-1])
    for command in (("traffic", "--no-index"), ("audit", "--to", quarter.months[0])):
        assert f"{bundle.relative_to('archive')}: bundle ends early" in run_command(*command, *ARCHIVE, status=1).stderr


def test_the_trust_file_of_another_ledger_is_not_called_outdated():
    run_command("examples", status=0)
    error = run_command("traffic", "archive", "--policy", "examples/archive.trust", status=1).stderr
    assert "this trust file is for another ledger, comity.example/border-day" in error
    assert "trust update" not in error
