"""A pytest plugin that keeps temporary files in memory, because the tests would otherwise wait for many disk syncs.

A killed process leaves the same files in memory as on a disk. Power cuts are simulated, or left to `tests.chaos`.
"""

import os
import shutil
import tempfile
from pathlib import Path

import pytest

MEMORY = "/dev/shm"
MIN_FREE_BYTES = 10 * 2**30
_FOLDER = pytest.StashKey()


def has_room():
    if not os.access(MEMORY, os.W_OK):
        return False
    return shutil.disk_usage(MEMORY).free >= MIN_FREE_BYTES and not os.statvfs(MEMORY).f_flag & os.ST_NOEXEC


@pytest.hookimpl(tryfirst=True)  # before pytest reads the option
def pytest_configure(config):
    config.addinivalue_line("markers", "on_disk: its `tmp_path` must not be in memory, which `comity doctor` refuses")
    if config.option.basetemp is None and has_room():
        config.option.basetemp = config.stash[_FOLDER] = tempfile.mkdtemp(prefix="comity-tests-", dir=MEMORY)


def pytest_unconfigure(config):
    if _FOLDER in config.stash:
        shutil.rmtree(config.stash[_FOLDER], ignore_errors=True)


@pytest.fixture
def tmp_path(request, tmp_path):
    if request.node.get_closest_marker("on_disk") and tmp_path.is_relative_to(MEMORY):
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
            yield Path(folder)
    else:
        yield tmp_path
