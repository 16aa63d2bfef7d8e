"""A pytest plugin that makes `--exitfirst` and `--maxfail` stop every worker after its current test.

xdist puts its request to stop at the end of a worker's queue, which under `worksteal` holds a whole share of the run.
"""

import tempfile
from pathlib import Path

import pytest


class StopSignal:
    """Runs in the controller, which alone counts the failures of all workers, and also hears of those that crash."""

    def __init__(self, session, file):
        self._session, self._file = session, file

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node):
        node.workerinput["stop_file"] = str(self._file)

    @pytest.hookimpl(trylast=True)  # after the session has counted the failure
    def pytest_runtest_logreport(self):
        if self._session.shouldfail:
            self._file.touch()


def pytest_sessionstart(session):
    config = session.config
    if config.pluginmanager.has_plugin("dsession"):
        folder = tempfile.TemporaryDirectory()
        config.add_cleanup(folder.cleanup)
        config.pluginmanager.register(StopSignal(session, Path(folder.name, "stop")))


@pytest.hookimpl(trylast=True)  # after the fixtures, because a test may have patched the file system
def pytest_runtest_teardown(item):
    file = getattr(item.config, "workerinput", {}).get("stop_file")
    if file and Path(file).exists():
        item.session.shouldfail = item.session.shouldfail or "stopping after a failure in another worker"
