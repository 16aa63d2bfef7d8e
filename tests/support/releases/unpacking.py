"""Extracts the sources of an earlier commit, so that they run on the present libraries."""

import os
import tarfile
from pathlib import Path

# The `python` of an installation of the earlier release, to run that with its own Python and libraries instead.
RELEASE_PYTHON = os.environ.get("COMITY_RELEASE_PYTHON", "")
_PLYVEL = "import sys, plyvel_next\nsys.modules[__name__] = plyvel_next\n"


def unpack_sources(archive: tarfile.TarFile, to: Path) -> None:
    archive.extractall(to)
    if RELEASE_PYTHON:
        return
    # The first releases know the binding of LevelDB only by its original name.
    (to / "plyvel.py").write_text(_PLYVEL)
    (to / "plyvel-0.dist-info").mkdir(exist_ok=True)  # their demos report its version
    (to / "plyvel-0.dist-info/METADATA").write_text("Name: plyvel\nVersion: 0\n")
