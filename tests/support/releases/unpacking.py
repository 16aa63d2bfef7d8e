"""Extracts the sources of an earlier commit, so that they run on the present libraries."""

import os
import tarfile
from pathlib import Path

# The `python` of an installation of the earlier release, to run that with its own Python and libraries instead.
RELEASE_PYTHON = os.environ.get("COMITY_RELEASE_PYTHON", "")
_PLYVEL_NEXT = "import sys, plyvel\nsys.modules[__name__] = plyvel\n"


def unpack_sources(archive: tarfile.TarFile, to: Path) -> None:
    archive.extractall(to)
    if RELEASE_PYTHON:
        return
    # Release 0.14.0 knows the binding of LevelDB only by the name of a fork.
    (to / "plyvel_next.py").write_text(_PLYVEL_NEXT)
    (to / "plyvel_next-0.dist-info").mkdir(exist_ok=True)  # its demo reports its version
    (to / "plyvel_next-0.dist-info/METADATA").write_text("Name: plyvel-next\nVersion: 0\n")
