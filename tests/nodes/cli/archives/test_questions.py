"""Each of an auditor's usual questions takes one command, or one of the example queries."""

import json
import re
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._contracts.queries.dwell import DAY_MS
from comity._ledger.time_format import DAY, time_text
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import AGRO, KZ, KZ_SYSTEM
from tests.support.harnesses.signed_chain import POLICY
from tests.support.ledger.archives import edit, flip
from tests.support.paths import ROOT


def compare(ours="archive", theirs="their-archive"):
    return ["evidence", "compare", ours, theirs, "--policy", "my.trust"]


def query(name):
    with closing(sqlite3.connect("tables.sqlite")) as database:
        return database.execute((ROOT / "docs/examples/queries" / name).read_text()).fetchall()


@pytest.fixture(scope="module")
def month(tmp_path_factory):
    folder, post = tmp_path_factory.mktemp("questions"), ChainedPost(5)
    earlier = post.trip(post.declare(), "discharged")
    post.book.export(folder / "their-archive")
    their_size = post.book.size
    post.book.block([], step_ms=40 * DAY_MS)
    ucr = post.declare(60)
    halves = [post.trip(ucr, "discharged") for _ in range(2)]
    ruled = post.trip(post.declare(), "started")
    post.rule(ruled, "delivered", breach="uncontrolled", goods_g=12_000_000)
    controlled = c.make_ucr(900)
    lodged = {"home": "kz-kgd", "partner": "cn-gacc", "content": post.content(30)}
    post.do("declaration.lodge", AGRO, controlled, lodged)
    post.do("declaration.register", KZ_SYSTEM, controlled)
    post.do("declaration.accept", KZ_SYSTEM, controlled, {"number": c.make_kz_number(900)})
    post.do("declaration.control", KZ, controlled, {"control": "physical"})
    post.do("declaration.control_result", KZ, controlled, {"result": "satisfactory"})
    post.do("declaration.release", KZ, controlled)
    post.book.export_for_audit(folder / "archive")
    (folder / "my.trust").write_bytes(POLICY)
    day = time_text(post.now_ms // 1000 - 86_400, DAY), time_text(post.now_ms // 1000, DAY)
    facts = {"earlier": earlier, "crossings": [*halves, ruled], "controlled": controlled, "their_size": their_size}
    return SimpleNamespace(folder=folder, size=post.book.size, days=day, **facts)


@pytest.fixture(autouse=True)
def _in_a_copy(month, tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(month.folder, tmp_path / "copy"))


def test_an_exporters_crossings_in_a_month(month):
    period = ("--from", month.days[0], "--to", month.days[1], "--allow-partial")
    result = run_command("find", AGRO, "--archive", "archive", "--policy", "my.trust", *period, "--out", "crossings")
    files = sorted(f"crossings/{mrn}.crossing" for mrn in month.crossings)
    assert (result.exit_code, sorted(map(str, Path("crossings").iterdir()))) == (0, files)
    assert sorted(re.findall("certificate written to (.*)", result.stdout)) == files
    assert month.earlier not in result.stdout
    none = run_command("find", AGRO, "--archive", "archive", "--policy", "my.trust", "--to", "2001-01-01")
    assert none.stderr.startswith(f"nothing in archive mentions {AGRO} in that period\nAsked for: ")
    reversed_days = ("--from", month.days[1], "--to", month.days[0])
    assert run_command("find", AGRO, "--archive", "archive", "--policy", "my.trust", *reversed_days).exit_code == 2


def test_find_names_its_files_in_json_and_says_when_there_are_none(month):
    options = ("--archive", "archive", "--policy", "my.trust", "--out", "d")
    nothing = run_command("find", month.controlled, *options)
    assert (nothing.exit_code, "d: no certificate was written" in nothing.stderr) == (0, True)
    one = run_command("find", month.earlier, *options, "--json")
    assert (json.loads(one.stdout)["written"], one.stderr) == ([f"d/{month.earlier}.crossing"], "")


def test_releases_without_a_control_and_rulings(month):
    assert run_command("audit", "archive", "--policy", "my.trust", "--jobs", 1, "--tables", "tables").exit_code == 0
    assert query("releases-without-control.sql") == [("kz-kgd", KZ_SYSTEM, 3, 3), ("kz-kgd", KZ, 1, 0)]
    ((_, mrn, _, result, tonnes, *_, in_breach),) = query("rulings.sql")
    assert (mrn, result, tonnes, in_breach) == (month.crossings[-1], "delivered", 12, "yes")


def test_two_archives_of_one_history_get_a_plain_yes(month):
    result = run_command(*compare())
    more = month.size - month.their_size
    assert (result.exit_code, result.output) == (
        0,
        f"yes: their-archive and archive have one history: the same {month.their_size} entries, "
        f"and archive has {more} more\n",
    )
    same = run_command(*compare(theirs="archive"), "--json", "--out", "bundle")
    assert (same.exit_code, json.loads(same.stdout)["one_history"], Path("bundle").exists()) == (0, True, False)


def test_two_histories_get_a_no_with_evidence():
    other = ChainedPost(5)
    other.declare(31)
    other.book.export(Path("fork"))
    result = run_command(*compare(theirs="fork"), "--out", "bundle")
    assert (result.exit_code, result.stdout[:29]) == (1, "no: fork and archive differ w")
    assert run_command("evidence", "verify", "bundle", "--policy", "my.trust").exit_code == 0


@pytest.mark.parametrize("name", ["archive", "their-archive"])
def test_an_altered_or_missing_archive_gets_no_answer(name):
    bundle = max(path for path in Path(name, "tile/entries").rglob("*") if path.is_file())
    edit(bundle, flip(-3))
    altered = run_command(*compare())
    assert (altered.exit_code, altered.stdout, f"{name}: " in altered.stderr) == (1, "", True)
    assert run_command(*("nowhere" if word == name else word for word in compare())).exit_code == 3
