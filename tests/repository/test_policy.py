"""The rules of the test suite itself."""

import os
import re
import subprocess
import sys
from unittest import SkipTest

import pytest

from tests.support.paths import TESTS
from tests.support.releases.history import git_output


def run_as_in_ci(folder, source, *options, **variables):
    (folder / "test_skipped.py").write_text(f"import pytest\n{source}\n")
    environment = {"PYTHONPATH": str(TESTS.parent), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "COMITY_FAIL_ON_SKIP": "1"}
    command = [sys.executable, "-m", "pytest", "-q", "-W", "ignore", "-p", "tests.support.plugins.policy", *options]
    return subprocess.run(command, cwd=folder, env=os.environ | environment | variables, capture_output=True, text=True)


@pytest.mark.parametrize(
    "source",
    [
        "def test_it(): pytest.skip('no tool')",
        "@pytest.mark.skipif(True, reason='no tool')\ndef test_it(): pass",
        "pytest.importorskip('no_such_module')",
    ],
)
def test_a_skip_fails_when_ci_forbids_it(tmp_path, source):
    done = run_as_in_ci(tmp_path, source)
    assert done.returncode in (1, 2)
    assert "unexpected skip" in done.stdout


@pytest.mark.parametrize(("folder", "summary"), [("absent", "2 skipped"), (".", "1 failed, 1 error")])
def test_marked_tests_are_skipped_only_without_the_reference_data(tmp_path, folder, summary):
    source = (
        "pytestmark = pytest.mark.reference_data\n"
        "def test_it(): raise AssertionError\n"
        "@pytest.mark.parametrize('sample', [])\n"
        "def test_samples(sample): pass"
    )
    assert summary in run_as_in_ci(tmp_path, source, COMITY_SHARED_DATA=str(tmp_path / folder)).stdout


def test_the_first_failure_stops_every_worker(tmp_path):
    source = (
        "import os\n"
        "from tests.support.waiting import wait_until\n"
        "def test_fails(): raise AssertionError\n"
        "@pytest.mark.parametrize('number', range(20))\n"
        "def test_outlasts_it(number, pytestconfig):\n"
        "    wait_until(lambda: os.path.exists(pytestconfig.workerinput['stop_file']), 'the failure')"
    )
    options = (
        "-p",
        "xdist.plugin",
        "-p",
        "tests.support.plugins.stop_workers",
        "-n",
        "2",
        "--dist",
        "worksteal",
        "--exitfirst",
    )
    assert "1 failed, 1 passed" in run_as_in_ci(tmp_path, source, *options).stdout


def test_a_patched_file_system_does_not_affect_when_workers_stop(tmp_path):
    source = "def test_it(monkeypatch): monkeypatch.setattr('pathlib.Path.exists', None)"
    options = "-p", "xdist.plugin", "-p", "tests.support.plugins.stop_workers", "-n", "1", "--exitfirst"
    done = run_as_in_ci(tmp_path, source, *options)
    assert done.returncode == 0, done.stdout
    assert "INTERNALERROR" not in done.stdout + done.stderr


def test_only_the_policy_knows_where_the_reference_data_is():
    """A test that looks for the data itself would skip for a reason that CI does not excuse."""
    mentions = re.compile(r"COMITY_SHARED_DATA|shared/data|/ .shared. /")
    found = {path.name for path in TESTS.rglob("*.py") if mentions.search(path.read_text(encoding="utf-8"))}
    assert found == {"policy.py", "test_policy.py"}


def test_no_test_module_is_imported():
    """Shared test code belongs in a support module."""
    imports = re.compile(r"^\s*(?:from tests[\w.]*(?:\.test_\w+ import| import test_)|import tests[\w.]*\.test_)", re.M)
    # The recorder's programs run in a release's own tree, which cannot be changed.
    paths = [path for path in TESTS.rglob("*.py") if path.parent.name != "in_release"]
    assert [str(path) for path in paths if imports.search(path.read_text(encoding="utf-8"))] == []


def test_git_is_not_asked_about_a_folder_that_only_lies_inside_a_repository():
    with pytest.raises(SkipTest, match="a clone of the repository"):
        git_output("ls-files", root=TESTS)


def test_a_commit_that_the_clone_lacks_causes_a_skip():
    git_output("rev-parse", "HEAD")  # skips this test where there is no clone
    with pytest.raises(SkipTest, match="does not reach commit 1111"):
        git_output("archive", "1" * 40, needs_commit="1" * 40)


def test_another_error_of_git_is_a_failure():
    with pytest.raises(subprocess.CalledProcessError):
        git_output("show", "HEAD:no-such-file")
