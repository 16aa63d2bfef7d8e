"""The rules of the test suite itself."""

import os
import re
import subprocess
import sys

import pytest

from tests.policy import TESTS, is_listed, read_list


@pytest.mark.parametrize("name", ["slow.txt", "extended.txt", "quarantine.txt"])
def test_every_listed_test_exists(name):
    for entry in read_list(name):
        path, *names = entry.split("::")
        assert (TESTS.parent / path).exists(), entry
        assert all(re.search(rf"(def|class) {each}\b", (TESTS.parent / path).read_text()) for each in names), entry


def test_the_quarantine_is_short_and_names_single_tests():
    entries = read_list("quarantine.txt")
    assert len(entries) <= 5
    assert all("::test_" in entry for entry in entries)


def test_an_entry_does_not_match_a_longer_name():
    assert is_listed("tests/a/test_b.py::test_c[1]", ["tests/a/test_b.py::test_c"])
    assert not is_listed("tests/a/test_b.py::test_cd", ["tests/a/test_b.py::test_c", "tests/a/test"])


@pytest.mark.parametrize(
    "source",
    [
        "def test_it(): pytest.skip('no tool')",
        "@pytest.mark.skipif(True, reason='no tool')\ndef test_it(): pass",
        "pytest.importorskip('no_such_module')",
    ],
)
def test_a_skip_fails_when_ci_forbids_it(tmp_path, source):
    (tmp_path / "test_skipped.py").write_text(f"import pytest\n{source}\n")
    environment = {"PYTHONPATH": str(TESTS.parent), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "COMITY_FAIL_ON_SKIP": "1"}
    command = [sys.executable, "-m", "pytest", "-q", "-p", "tests.policy"]
    done = subprocess.run(command, cwd=tmp_path, env=os.environ | environment, capture_output=True, text=True)
    assert done.returncode in (1, 2)
    assert "unexpected skip" in done.stdout


def test_no_test_module_is_imported():
    """Shared test code belongs in a support module."""
    imports = re.compile(r"^\s*(?:from tests[\w.]*(?:\.test_\w+ import| import test_)|import tests[\w.]*\.test_)", re.M)
    assert [str(path) for path in TESTS.rglob("*.py") if imports.search(path.read_text(encoding="utf-8"))] == []
