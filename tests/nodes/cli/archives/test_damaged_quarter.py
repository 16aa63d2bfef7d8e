"""On a damaged or old archive, every reading command gives the true answer or says what it could not cover."""

import json
import random
import re
import shutil
import time
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._ledger.archive.reader import next_month_ms
from comity._ledger.merkle import leaf_hash
from comity._ledger.time_format import DAY, time_text
from comity._ledger.tlog.checkpoint import Checkpoint
from tests.support.commands import run_command
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.signed_chain import COSIGNERS, POLICY
from tests.support.ledger import corridor
from tests.support.ledger.archives import naive_root, write_tiles

TRUST = ("--policy", "trust")
AUDIT = ("audit", "archive", *TRUST, "--jobs", 1, "--json")


@pytest.fixture(scope="module")
def quarter(tmp_path_factory):
    """One truck of the first month never arrives. `old` ends in the second month, before a load is lost."""
    folder, post = tmp_path_factory.mktemp("quarter"), ChainedPost(6)

    def wait(blocks, step_ms=1):
        for _ in range(blocks):
            post.book.block([], step_ms=step_ms)

    wait(1, next_month_ms(post.now_ms) - post.now_ms)
    post.rule(post.trip(post.declare(), "started"), "lost")
    overdue = post.trip(post.declare(), "started")
    wait(200, 3 * 3_600_000)
    wait(1, next_month_ms(post.now_ms) - post.now_ms)
    month = time_text(post.now_ms // 1000, DAY)[:7]
    lost = post.trip(post.declare(), "started")
    wait(60)
    post.book.export_for_audit(folder / "old")
    wait(220)
    post.rule(lost, "lost")
    post.trip(post.declare(), "discharged")
    wait(1, next_month_ms(post.now_ms) - post.now_ms)
    wait(220)
    post.book.export_for_audit(folder / "archive")
    (folder / "trust").write_bytes(POLICY)
    (folder / "early.crossing").write_bytes(certificate_of_archive(folder / "old", POLICY, lost))
    run_command("state", "export", folder / "archive", "--policy", folder / "trust", status=0)
    return SimpleNamespace(month=month, folder=folder, overdue=overdue, lost=lost, now_s=post.now_ms / 1000, true={})


@pytest.fixture(autouse=True)
def _in_a_copy(quarter, tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(quarter.folder, tmp_path / "copy"))
    monkeypatch.setattr(time, "time", lambda: quarter.now_s)


def answers(quarter):
    months = "--from", quarter.month, "--to", quarter.month
    days = "--from", f"{quarter.month}-01", "--to", f"{quarter.month}-28"
    commands = {
        "audit": ("audit", "archive", "--jobs", 1, *months),
        "traffic": ("traffic", "archive", "--no-index", *days),
        "dwell": ("dwell", "archive", "--no-index", *days),
        "trade": ("trade", "archive", "--no-index", *months),
        "find": ("find", quarter.lost, "--archive", "archive", "--no-index", *days),
        "tables": ("export", "archive", "--format", "csv", "--out", "out/tables", *days),
        "state": ("state", "export", "archive", "--at", quarter.month, "--states", "out/states"),
        "verify": (
            "verify",
            "early.crossing",
            "--against",
            "archive",
            "--require",
            "authentic",
            "--require",
            "current",
        ),
    }
    shutil.rmtree("out", ignore_errors=True)
    return {name: run_command(*words, *TRUST) for name, words in commands.items()}


def said(result):
    return result.exit_code, re.sub("are kept in .*", "", result.stdout)


@pytest.mark.parametrize("seed", range(6))
def test_cut_swapped_and_repeated_files_give_no_wrong_answer(quarter, seed):
    quarter.true = quarter.true or answers(quarter)
    assert {name for name, each in quarter.true.items() if each.exit_code} == {"verify"}
    choice = random.Random(seed)
    one, other = choice.sample(sorted(Path("archive/tile", "0" if seed % 2 else "entries").glob("00?")), 2)
    mine, theirs = one.read_bytes(), other.read_bytes()
    cut, swapped, repeated = (mine[: choice.randrange(len(mine))], theirs), (theirs, mine), (theirs, theirs)
    for path, data in zip((one, other), (cut, swapped, repeated)[seed % 3], strict=True):
        path.write_bytes(data)
    for name, result in answers(quarter).items():
        if said(result) != said(quarter.true[name]):
            assert result.exit_code in (1, 3), (name, result.output)
            assert "DOES NOT HOLD" in result.stdout or (not result.stdout and "archive" in result.stderr), name
    run_command(*AUDIT, status=1)


def test_a_later_bundle_cannot_end_the_month_early(quarter):
    for level in ("entries", "0"):
        shutil.copy(f"archive/tile/{level}/002", f"archive/tile/{level}/001")
    assert "tile/entries/001" in run_command(*AUDIT, "--to", quarter.month, status=1).stderr


def test_an_old_archive_says_first_what_it_does_not_cover(quarter):
    shutil.rmtree("archive")
    shutil.move("old", "archive")
    for name, result in answers(quarter).items():
        assert result.exit_code == 3, (name, result.output)
        assert "too old" in result.stdout if name == "verify" else "INCOMPLETE" in result.output.splitlines()[0]
    days = "--from", f"{quarter.month}-11", "--to", f"{quarter.month}-28"
    (line,) = run_command("traffic", "archive", *TRUST, *days, "--allow-partial", status=0).stdout.splitlines()
    assert "Covered: none of it" in line
    current = "--against", "archive", "--require", "authentic", "--require", "current", "--max-age", 40 * 86_400
    run_command("verify", "early.crossing", *TRUST, *current, status=0)


@pytest.mark.parametrize("states", ["archive.states", "none"])
def test_a_month_has_its_own_losses_and_the_trucks_that_are_still_overdue(quarter, states):
    options = "--from", quarter.month, "--to", quarter.month, "--states", states, "--tables", "t", "--html", "page"
    report = json.loads(run_command(*AUDIT, *options, status=0).stdout)
    assert [each["mrn"] for each in report["movements"]["worst"]] == [quarter.lost, quarter.overdue]
    assert report["movements"]["balance_g"] == {"crossed": 30_000_000, "lost": 30_000_000}
    assert report["attention"]["rulings"]["count"] == len(Path("t/rulings.csv").read_text().splitlines()) - 1 == 1
    assert "<h2>Balance of goods" in Path("page").read_text()


def test_outgrown_tiles_are_a_remark_unless_they_were_altered(quarter):
    shutil.copytree("old/tile", "archive/tile", dirs_exist_ok=True)
    assert "outgrown" in json.loads(run_command(*AUDIT, status=0).stdout)["remarks"][0]
    (tile,) = Path("archive/tile/0/001.p").iterdir()
    tile.write_bytes(tile.read_bytes()[::-1])
    run_command(*AUDIT, status=1)


def test_one_missing_file_is_one_fault():
    faults = {}
    for path in [each for each in Path("archive").rglob("*") if each.is_file() and each.name != "trust"]:
        path.rename("aside")
        faults[str(path)] = json.loads(run_command(*AUDIT, status=1).stdout)["faults"]
        Path("aside").rename(path)
    assert {path: found for path, found in faults.items() if len(found) != 1} == {}


@pytest.mark.parametrize("what", ["contract", "block"])
def test_a_later_format_is_no_fault_only_if_both_sides_signed_it(what):
    genesis, *entries = (book := ChainedPost(6).book).chain.entries(0, book.size)
    later = {
        "contract": [replace(book.genesis, contracts={**book.genesis.contracts, "escort": 99}).encode()],
        "block": [genesis, *entries[:-1], entries[-1].replace(b"comity.block.v1", b"comity.block.v2")],
    }[what]
    shutil.rmtree("archive")
    book.export_for_audit(Path("archive"))
    shutil.rmtree("archive/tile")
    write_tiles(Path("archive"), later)
    run_command(*AUDIT, status=1)
    checkpoint = Checkpoint(corridor.ORIGIN, len(later), naive_root([leaf_hash(each) for each in later]))
    Path("archive/checkpoint").write_bytes(corridor.cosigned(checkpoint, *COSIGNERS, time_s=book.time_ms // 1000))
    assert "Not verified: it claims a later format" in run_command(*AUDIT, status=3).stderr
