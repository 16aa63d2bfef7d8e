"""A pytest plugin with the rules of the test suite: which tests are slow, may be retried, or may be skipped."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

TESTS = Path(__file__).resolve().parent
# Third parties' samples and schemas, which are not part of the repository (docs/testing.md).
REFERENCE_DATA = TESTS.parent.parent / "shared" / "data"


def read_list(name):
    lines = (line.partition("#")[0].strip() for line in (TESTS / name).read_text(encoding="utf-8").splitlines())
    return [line for line in lines if line]


def is_listed(node_id, entries):
    """An entry is a folder, a file, or a test with all its parameters."""
    return any(node_id == entry or node_id.startswith((f"{entry}/", f"{entry}::", f"{entry}[")) for entry in entries)


@pytest.hookimpl(tryfirst=True)  # before `-m` selects
def pytest_collection_modifyitems(items):
    slow, extended, quarantined = map(read_list, ("slow.txt", "extended.txt", "quarantine.txt"))
    for item in items:
        if item.get_closest_marker("processes") or is_listed(item.nodeid, slow):
            item.add_marker(pytest.mark.slow)
        if is_listed(item.nodeid, extended):
            item.add_marker(pytest.mark.extended)
        if is_listed(item.nodeid, quarantined):
            item.add_marker(pytest.mark.flaky(reruns=1))
    # Tests on real processes mostly wait, and a long one that starts last leaves a core idle.
    items.sort(key=lambda item: item.get_closest_marker("processes") is None)


def is_expected_skip(reason):
    """Only what `.ci/run` cannot install or grant: the reference data, and being root."""
    lacks_data = not REFERENCE_DATA.exists() and "shared/data" in reason
    return lacks_data or (os.geteuid() != 0 and "only root" in reason)


def fail_unexpected_skip(report):
    if os.environ.get("COMITY_FAIL_ON_SKIP") and report.skipped and not hasattr(report, "wasxfail"):
        reason = report.longrepr[2]
        if not is_expected_skip(reason):
            report.outcome, report.longrepr = "failed", f"unexpected skip (COMITY_FAIL_ON_SKIP is set): {reason}"
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport():
    return fail_unexpected_skip((yield))


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report():
    return fail_unexpected_skip((yield))
