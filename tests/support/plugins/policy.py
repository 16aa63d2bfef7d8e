"""A pytest plugin that decides which tests may be skipped."""

import os
from pathlib import Path

import pytest

from tests.support.paths import ROOT

# Third parties' samples and schemas, which are not part of the repository (docs/contribute/testing.md).
REFERENCE_DATA = Path(os.environ.get("COMITY_SHARED_DATA", ROOT.parent / "shared" / "data"))


def lacks_reference_data(item):
    return item.get_closest_marker("reference_data") is not None and not REFERENCE_DATA.is_dir()


def pytest_collection_modifyitems(items):
    for item in items:
        if lacks_reference_data(item):
            item.add_marker(pytest.mark.skip(reason=f"the reference data is not in {REFERENCE_DATA}"))


def fail_unexpected_skip(report):
    """`.ci/run` installs the tools of its tests. It cannot provide the reference data, or make its user root."""
    if os.environ.get("COMITY_FAIL_ON_SKIP") and report.skipped and not hasattr(report, "wasxfail"):
        reason = report.longrepr[2]
        if os.geteuid() == 0 or "only root" not in reason:
            report.outcome, report.longrepr = "failed", f"unexpected skip (COMITY_FAIL_ON_SKIP is set): {reason}"
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport(item):
    report = yield
    return report if lacks_reference_data(item) else fail_unexpected_skip(report)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report():
    return fail_unexpected_skip((yield))
