"""Prepares costly files once in a run of the tests, for all of its workers."""

import fcntl
import os
import tempfile
from contextlib import contextmanager
from pathlib import Path

VARIABLE = "COMITY_TEST_RUN_FOLDER"  # set by tests/conftest.py


@contextmanager
def prepared(name, prepare):
    """Yield a folder that `prepare(folder)` has filled. Callers must not change it. Outside pytest it is not kept."""
    with tempfile.TemporaryDirectory(dir=os.environ.get(VARIABLE)) as scratch:
        folder = Path(os.environ.get(VARIABLE, scratch), name)
        with folder.with_name(f"{name}.lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not folder.exists():
                # A preparation that fails must leave nothing that the next caller takes for finished.
                (unfinished := Path(scratch, "unfinished")).mkdir()
                prepare(unfinished)
                unfinished.rename(folder)
        yield folder
