"""`comity export` and `comity audit` write the tables of a cosigned archive."""

import json
import re
import shutil
import sqlite3
from contextlib import closing
from xml.etree.ElementTree import fromstring

import pytest

from comity._api.documents.inbound.value_gaps import REASONS
from comity._api.messages import catalogue
from comity._contracts.audit.notices import AUTHORITY_KEYS, NOTICED_KINDS
from comity._contracts.escort.payloads.events import RESULTS
from comity._contracts.queries.dwell import INTERVALS
from comity._ledger.audit.attention import Category
from comity._ledger.audit.report import AuditCheck
from tests.support.commands import run_command
from tests.support.load.archives import make_archives
from tests.support.nodes.light_install import run_light
from tests.support.paths import ROOT


@pytest.fixture(scope="module")
def archives(tmp_path_factory):
    return list(make_archives(tmp_path_factory.mktemp("archives"), [100, 400], lanes=4))


def export(archive, out, *options):
    return run_command("export", archive[0], "--policy", archive[1], "--format", "csv", "--out", out, *options)


def test_a_second_run_reads_only_the_new_entries(archives, tmp_path):
    first, second = (json.loads(export(each, tmp_path / "tables", "--json").stdout) for each in archives)
    assert (first["entries_read"], second["entries_read"]) == (first["size"], second["size"] - first["size"])
    assert export(archives[1], tmp_path / "again").exit_code == 0
    for name in second["files"]:
        assert (tmp_path / "tables" / name).read_bytes() == (tmp_path / "again" / name).read_bytes()
    assert export(archives[0], tmp_path / "tables").exit_code == 2


def test_an_audit_takes_nothing_from_an_edited_database(archives, tmp_path):
    archive, policy = archives[0]
    assert export(archives[0], tmp_path / "t").exit_code == 0
    true = {path.name: path.read_bytes() for path in (tmp_path / "t").iterdir()}
    with closing(sqlite3.connect(tmp_path / "t.sqlite")) as database, database:
        assert database.execute("UPDATE decisions SET signer = 'somebody else'").rowcount
        database.execute("CREATE TRIGGER hide AFTER INSERT ON movements BEGIN DELETE FROM movements; END")
    assert run_command("audit", archive, "--policy", policy, "--jobs", 1, "--tables", tmp_path / "t").exit_code == 0
    assert {path.name: path.read_bytes() for path in (tmp_path / "t").iterdir()} == true


def test_a_period_is_exported_as_workbooks_under_a_trust_file(archives, tmp_path):
    archive, policy = archives[0]
    options = (
        "--format",
        "xlsx",
        "--out",
        tmp_path / "january",
        "--from",
        "2027-01-01",
        "--to",
        "2027-01-31",
        "--allow-partial",
    )
    assert run_command("export", archive, "--policy", policy.with_name("kz-kgd.trust"), *options).exit_code == 0
    assert (tmp_path / "january/goods.xlsx").exists()


def test_csv_needs_no_extra(archives, tmp_path):
    archive, policy = archives[0]
    done = run_light("export", archive, "--policy", policy, "--format", "csv", "--out", tmp_path / "tables")
    assert done.returncode == 0, done.stderr


def test_an_archive_that_one_side_has_not_cosigned_gives_no_tables(archives, tmp_path):
    copy = shutil.copytree(archives[0][0], tmp_path / "archive")
    lines = (copy / "checkpoint").read_text().splitlines(keepends=True)
    (copy / "checkpoint").write_text("".join(line for line in lines if "cn-gacc" not in line))
    assert export((copy, archives[0][1]), tmp_path / "tables").exit_code == 1
    assert [path.name for path in tmp_path.iterdir()] == ["archive"]


@pytest.mark.parametrize(
    "options", [("--from", "2027-02-01", "--to", "2027-01-01"), ("--envelope-key", "k"), ("--movement", "x")]
)
def test_a_wrong_call_writes_nothing(archives, tmp_path, options):
    assert export(archives[0], tmp_path / "tables", *options).exit_code == 2
    assert not any(tmp_path.iterdir())


def test_the_name_of_a_file_does_not_become_a_folder(archives, tmp_path):
    refused = export(archives[0], tmp_path / "January.CSV")
    assert (refused.exit_code, list(tmp_path.iterdir())) == (2, [])
    assert "one file for each table" in refused.stderr


@pytest.mark.parametrize("language", ["ru", "kk", "zh"])
def test_the_audits_page_is_translated_and_links_to_the_tables(archives, tmp_path, language):
    archive, policy = archives[1]
    page = tmp_path / "report.html"
    options = ["--jobs", "1", "--html", page, "--language", language, "--tables", tmp_path / "my tables"]
    assert run_command("audit", archive, "--policy", policy, *options).exit_code == 0
    text = page.read_text()
    body = fromstring(text[text.index("<body") : text.index("</html>")])
    assert f'<html lang="{language}">' in text
    assert not [
        each.text for tag in ("h1", "h2", "th", "li") for each in body.iter(tag) if re.search("[a-z]", each.text or "")
    ]
    links = [each.get("href") for each in body.iter("a") if not each.get("href").startswith("#")]
    assert "my%20tables/movements.csv" in links
    assert all((tmp_path / link.replace("%20", " ")).is_file() for link in links)


def test_every_text_of_the_page_is_in_the_catalogue():
    folder = ROOT / "nodes/archives"
    source = "".join(path.read_text() for path in folder.glob("report/*.py"))
    names = {*re.findall(r"""(?:texts|self)\(\s*["']([\w.]+)["']""", source), *re.findall(r'"(limit\.\w+)"', source)}
    names |= {f"interval.{name}" for name in INTERVALS} | {f"check.{check.name.lower()}" for check in AuditCheck}
    words = (ROOT / "nodes/archives/attention.py").read_text()
    names |= {f"attention.{name}" for name in re.findall(r"""_text\(\S+ ["'](\w+)["']""", words)}
    words = (ROOT / "nodes/archives/periods.py").read_text()
    names |= {f"period.{name}" for name in re.findall(r'text_of\("(\w+)"', words)}
    words = (ROOT / "nodes/archives/coverage.py").read_text()
    names |= {f"coverage.{name}" for name in re.findall(r"""text_of\(["'](\w+)""", words)}
    names |= {f"attention.count.{category}" for category in Category}
    names |= {f"attention.what.{name}" for name in (*RESULTS, *NOTICED_KINDS, *AUTHORITY_KEYS, "confirmed", "vehicle")}
    others = ("misread", "weather", "second_answer", "appointed", "key_added", "equipment.attest", "equipment.adopt")
    others += ("note_retracted", "alarm_dismissed", "alarm_confirmed", "hold_lifted", "refusal_lifted")
    others += ("recall_opened", "recall_closed", "yard_note", "yard_settlement", "yard_control", "yard_incident")
    others += ("findings_cleared", "trucks_freed", "return_undone", "decision_undone", "objections_closed")
    others += ("crossing_recalled", "crossing_adverse", "crossing_cleared", "crossing_settled")
    others += ("mass_typed", "mass_typed_tare", "mass_omitted", "mass_dismissed")
    names |= {f"attention.what.{name}" for name in others}
    names |= {f"verdict.{name}" for name in ("yes", "not_yet", "no", "not_shown")}
    names |= {f"comparison.{name}" for name in ("usual", "too_few_trips", "too_few_carriers")}
    names |= {f"uncompared.{name}" for name in REASONS}
    names |= {"title", "an_archive", "statements", "seconds", "days_hours"}  # the released `ReportWords` offers these
    assert {f"audit_report.{name}" for name in names} == set(catalogue("audit"))
    for check in AuditCheck:
        assert catalogue()[f"audit_report.check.{check.name.lower()}"][0] == check.sentence.replace("`", "")
