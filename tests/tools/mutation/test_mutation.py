"""The search finds the conditions, reports only true kills, and has lists that fit the source."""

import ast
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.paths import ROOT
from tests.support.waiting import PATIENCE_S
from tests.tools.mutation.__main__ import exists, main
from tests.tools.mutation.areas import AREAS, chosen_files, read_harmless
from tests.tools.mutation.conditions import mutants_of
from tests.tools.mutation.journal import Journal
from tests.tools.mutation.on_import import try_on_import


@pytest.mark.parametrize(
    ("statement", "expected"),
    [
        ("if a: raise Error", ["a -> False"]),
        ("if a and (b or c): raise Error", ["a -> True", "b -> False", "c -> False"]),
        ("if not (a and b): raise Error", ["a -> True", "b -> True"]),
        ("return None if a else refusal", ["a -> True"]),
        ("return refusal if a else None", ["a -> False"]),
        ("return a or b", ["a -> False", "b -> False"]),
        ("kept = [a for a in b if a]", ["a -> True"]),
        ("return a == b", ["a == b -> True"]),
        ("match a:\n      case 1 if b: pass", ["b -> True"]),
        ("mass = a or 0", []),
    ],
)
def test_each_term_gets_the_constant_that_removes_it(statement, expected):
    mutants = mutants_of("rule.py", ast.parse(f"def check() -> bool:\n    {statement}"))
    assert [mutant.name for mutant in mutants] == [f"rule.py check: {each}" for each in expected]


def test_a_target_is_an_area_a_folder_or_a_file():
    assert chosen_files(["access"]) == chosen_files(["api/gateway"])
    assert chosen_files(["consensus/raft.py"]) == {Path("consensus/raft.py"): "consensus"}
    with pytest.raises(LookupError, match="docs has no safety code"):
        chosen_files(["docs"])


@pytest.mark.parametrize("area", AREAS)
def test_every_path_of_an_area_exists(area):
    patterns = [*AREAS[area]["sources"], *AREAS[area]["tests"]]
    assert [pattern for pattern in patterns if not any(ROOT.glob(pattern))] == []


def test_every_condition_that_is_listed_as_harmless_exists():
    listed = set(read_harmless())
    for path in {name.partition(" ")[0] for name in listed}:
        listed -= {mutant.name for mutant in mutants_of(path, ast.parse((ROOT / path).read_bytes()))}
    assert listed == set()


RULE = """
from functools import cache

@cache
def admits(mass):
    if mass < 0 or mass > 40 or mass == 13:
        return False
    if mass > 100:
        return False
    return True
"""
TESTS = """
import pytest
from rule import admits

calls = []

def test_passes_only_once():
    calls.append(admits(13))
    assert len(calls) == 1

@pytest.mark.parametrize("number", range(4))
def test_notices_nothing(number):
    admits(-1), admits(41), admits(13)

@pytest.fixture(scope="module")
def earlier_answer():
    return admits(-1)

def test_only_compares_the_rule_with_itself(earlier_answer):
    assert admits(-1) == earlier_answer

def test_limit():
    calls.append("limit")
    admits(-1), admits(13)
    assert not admits(41)

def test_needs_the_test_before_it():
    assert "limit" in calls
    assert not admits(13)
"""
SEARCH = """
from pathlib import Path
import pytest
from tests.tools.mutation.journal import Journal
from tests.tools.mutation.search import Search
from tests.tools.mutation.switches import Switches

switches = Switches([Path("rule.py")])
switches.install()
pytest.main(["test_rule.py"], [Search(switches, Journal(Path("journal")), [], lambda test: True)])
"""


def test_only_the_mutant_that_fails_a_test_by_itself_is_killed(tmp_path):
    (tmp_path / "rule.py").write_text(RULE, encoding="utf-8")
    (tmp_path / "test_rule.py").write_text(TESTS, encoding="utf-8")
    environment = os.environ | {"PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    subprocess.run([sys.executable, "-c", SEARCH], cwd=tmp_path, env=environment, check=True, timeout=PATIENCE_S)

    journal = Journal(tmp_path / "journal")
    assert {name: tests for name, tests in journal.killers.items() if tests} == {
        "rule.py admits: mass > 40 -> False": ["test_rule.py::test_limit"]
    }
    assert journal.unusable == {"test_rule.py::test_passes_only_once"}
    assert journal.survivals["rule.py admits: mass < 0 -> False"] > 0
    assert journal.survivals["rule.py admits: mass > 100 -> False"] == 0
    assert len(journal.finished_tests(["rule.py admits: mass > 100 -> False"])) == 7
    assert journal.finished_tests(["rule.py admits: mass < 0 -> False"]) == set()  # its kill was withdrawn
    assert journal.finished_tests(["a condition that was added later"]) == set()


def test_a_condition_that_builds_a_table_is_tried_from_the_import_on(tmp_path, monkeypatch):
    source = "def build():\n    return [n for n in range(4) if n > 0 if n < 3]\nTABLE = build()"
    (tmp_path / "rule.py").write_text(source, encoding="utf-8")
    (tmp_path / "test_rule.py").write_text("import rule\ndef test(): assert 0 not in rule.TABLE", encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    mutants = mutants_of("rule.py", ast.parse(source))
    journal = Journal(tmp_path / "journal")

    try_on_import({mutant: ["test_missing.py", "test_rule.py"] for mutant in mutants}, journal, options=())

    assert [journal.confirmed_killers(mutant.name) for mutant in mutants] == [["test_rule.py"], []]
    assert journal.unusable == {"test_missing.py"}

    (tmp_path / "test_rule.py").write_text("import rule\ndef test(): assert max(rule.TABLE) == 2", encoding="utf-8")
    try_on_import({mutant: ["test_rule.py"] for mutant in mutants}, journal, repeat=True, options=())
    assert [journal.confirmed_killers(mutant.name) for mutant in mutants] == [[], ["test_rule.py"]]


def test_a_kill_counts_once_it_is_confirmed_and_while_its_test_exists(tmp_path, request):
    (tmp_path / "journal").write_bytes(b'{"event": "torn by a cra')
    journal = Journal(tmp_path / "journal")
    tests = [request.node.nodeid, f"{request.node.nodeid}_renamed", "tests/test_deleted.py::test"]
    for test in tests:
        journal.add("killed", mutant="m", test=test)
    assert journal.confirmed_killers("m") == []
    for test in tests:
        journal.add("checked", mutant="m", test=test, fails=True)
    journal.withdraw_missing_tests(exists)
    assert journal.confirmed_killers("m") == tests[:1]


def test_a_new_search_does_not_delete_an_earlier_one(tmp_path, monkeypatch, capsys):
    journal = tmp_path / "journal"
    journal.touch()
    monkeypatch.setattr(sys, "argv", ["mutation", "access", "--journal", str(journal)])
    with pytest.raises(SystemExit):
        main()
    assert "add --resume" in capsys.readouterr().err
    assert journal.exists()
