"""An auditor gets from an entry or a truck in the report to an exhibit, with the light install and no gateway."""

import csv
import json
import shutil
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from comity._api.tables.schema import time_text
from comity._contracts.proofs.statement_facts import payload_lines
from comity._ledger.statement import parse_statement
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.ledger.archives import edit
from tests.support.nodes.light_install import run_light
from tests.support.paths import ROOT

SAMPLE = ROOT / "docs/examples/archive"
POLICY = ("--policy", ROOT / "docs/examples/archive.trust")
ARCHIVE = ("--archive", SAMPLE, *POLICY)
MRN = "26KZBDR000000003J6"
DISMISSAL = 375
LAST_BLOCK = 746


@pytest.fixture
def out(tmp_path):
    return tmp_path / "exhibit.tlog-proof"


@pytest.fixture
def altered(tmp_path):
    folder = shutil.copytree(SAMPLE, tmp_path / "altered")
    edit(folder / "tile/entries/001", lambda data: data.replace(b"Water in", b"Wafer in"))
    return ("--archive", folder, *POLICY)


def test_the_proof_of_an_entry_shows_who_signed_what_and_when(out):
    made = run_light("proof", str(DISMISSAL), *ARCHIVE, "--out", out)
    verified = run_light("verify", out, *POLICY)

    lines = [line.strip() for line in verified.stdout.splitlines()]
    assert made.returncode == verified.returncode == EXIT_OK
    assert f"escort.answer about {MRN}, by kz-kgd/officer, dated 2026-12-29T09:23:55+00:00 by its signer" in lines
    assert '"reason": "Water in the tarpaulin, now drained"' in lines
    assert '"verdict": "misread"' in lines


def test_json_has_the_entry_and_the_payload(out):
    run_command("proof", DISMISSAL, *ARCHIVE, "--out", out)

    (found,) = json.loads(run_command("verify", out, *POLICY, "--json").stdout)["proofs"]

    assert found["index"] == DISMISSAL
    assert found["statement"]["payload"]["verdict"] == "misread"


def test_the_payload_of_an_unproven_statement_is_not_printed(out):
    run_command("proof", DISMISSAL, *ARCHIVE, "--out", out)
    edit(out.with_suffix(".cose"), lambda data: data.replace(b"Water", b"Wafer"))

    verified = run_command("verify", out, *POLICY)

    assert verified.exit_code == EXIT_FAILED
    assert "tarpaulin" not in verified.output


@pytest.mark.parametrize(
    "gap", ["\n", "\r", "\x1b[1G", "\x85", "\u2028", "\u202e", " " * 80, "\u3000" * 40, "\u2800" * 80, '"\n']
)
def test_a_payload_cannot_forge_a_line(gap):
    payload = {f"note{gap}": [f"fine{gap}In order: Yes"]}

    (line,) = payload_lines(payload)

    assert line.isprintable()
    assert "  " not in line
    assert json.loads(f"{{{line}}}") == payload


@pytest.mark.parametrize(
    ("entry", "message"),
    [(0, "no signed statement"), (LAST_BLOCK, "make its certificate"), (LAST_BLOCK + 1, "there is no entry 747")],
)
def test_an_entry_that_is_no_statement_gives_no_file(out, entry, message):
    result = run_command("proof", entry, *ARCHIVE, "--out", out)

    assert result.exit_code == EXIT_FAILED
    assert message in result.stderr
    assert list(out.parent.iterdir()) == []


def test_an_altered_entry_gives_no_proof(altered, out):
    result = run_command("proof", DISMISSAL, *altered, "--out", out)

    assert result.exit_code == EXIT_FAILED
    assert not out.exists()


@pytest.mark.parametrize(("entry", "status"), [(DISMISSAL, EXIT_OK), (DISMISSAL + 1, EXIT_FAILED)])
def test_a_gateway_proves_the_numbered_statement_and_not_the_one_before_it(out, monkeypatch, entry, status):
    run_command("proof", DISMISSAL, *ARCHIVE, "--out", out)
    statement = parse_statement(out.with_suffix(".cose").read_bytes())
    row = {"index": DISMISSAL, "id": statement.id_hex}
    gateway = SimpleNamespace(
        _query=lambda _, query: {"entries": [row] if query["before"] > DISMISSAL else []},
        proof=lambda wanted, **_: {statement.id_hex: out.read_bytes()}[wanted],
        statement={statement.id_hex: statement}.get,
    )
    monkeypatch.setattr("comity._nodes.cli.participant.open_client", lambda *_: nullcontext(gateway))
    fetched = out.with_name("fetched.tlog-proof")

    result = run_command("proof", entry, "--gateway", "http://gateway.invalid", "--out", fetched)

    assert result.exit_code == status
    assert fetched.exists() == (status == EXIT_OK)


def test_the_light_install_lists_a_history_and_says_how_far_the_archive_reaches():
    result = run_light("movement", "history", MRN, *ARCHIVE, "--no-index")

    rows = {line.split()[0]: line for line in result.stdout.splitlines()}
    assert result.returncode == EXIT_OK
    assert "kz-kgd/officer" in rows[str(DISMISSAL)]
    assert "verdict misread" in rows[str(DISMISSAL)]
    assert "Covered: up to 2026-12-29 09:25:07 UTC." in result.stderr


def test_a_history_has_exactly_the_records_statements_with_the_times_of_their_blocks(tmp_path):
    run_command("audit", SAMPLE, *POLICY, "--jobs", 1, "--tables", tmp_path / "tables")
    with (tmp_path / "tables/statements.csv").open(encoding="utf-8-sig") as file:
        rows = [row for row in csv.DictReader(file) if (row["contract"], row["subject"]) == ("escort", MRN)]

    result = run_command("movement", "history", MRN, *ARCHIVE, "--no-index", "--positions", "--json")

    history = json.loads(result.stdout)["history"]
    listed = [(str(each["index"]), each["id"], time_text(each["block_time_ms"])) for each in history]
    assert listed == [(row["entry"], row["statement"], row["recorded_at"]) for row in rows]


def test_an_altered_archive_gives_no_history(altered):
    result = run_command("movement", "history", MRN, *altered, "--no-index")

    assert result.exit_code == EXIT_FAILED
    assert result.stdout == ""


@pytest.mark.parametrize(
    ("arguments", "status", "message"),
    [
        (("declaration", "history", "NO-SUCH", *ARCHIVE, "--no-index"), EXIT_FAILED, "no statement about NO-SUCH"),
        (("movement", "history", "BKT-0303", *ARCHIVE), EXIT_USAGE, "comity find PLATE"),
        (("movement", "history", MRN, "--archive", SAMPLE), EXIT_USAGE, "--policy"),
        (("movement", "history", MRN, *ARCHIVE, "--gateway", "http://gateway.invalid"), EXIT_USAGE, "either"),
    ],
)
def test_a_history_that_cannot_be_given_says_why(arguments, status, message):
    result = run_command(*arguments)

    assert result.exit_code == status
    assert message in result.stderr
