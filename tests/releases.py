"""The releases of Comity, and a way to run the code of one from the Git history."""

from __future__ import annotations

import io
import os
import subprocess
import sys
import tarfile
from pathlib import Path

from tests.unpacking import take_out

ROOT = Path(__file__).resolve().parents[1]
TABLE = Path(__file__).with_name("releases.txt")
# Version -> commit, oldest first.
RELEASES = dict(line.split() for line in TABLE.read_text(encoding="utf-8").splitlines() if not line.startswith("#"))


class Checkout:
    """The files of a commit, in a folder of their own."""

    def __init__(self, commit, folder):
        self.folder = folder
        archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
        with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
            take_out(tar, folder)

    def python(self, *arguments, path=(), **variables):
        """Run Python with this commit's code and the present libraries. `path` adds folders to import from."""
        libraries = [each for each in sys.path if each.endswith("site-packages")]
        variables |= {"PYTHONHASHSEED": "0", "PYTHONPATH": os.pathsep.join(map(str, (self.folder, *path, *libraries)))}
        # `-S` skips the `.pth` files, through which the working tree would be imported in place of the commit.
        command = [sys.executable, "-S", *map(str, arguments)]
        subprocess.run(command, cwd=self.folder, env=os.environ | variables, check=True)
