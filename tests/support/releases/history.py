"""The releases of Comity, and a way to run the code of one from the Git history."""

import io
import os
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path
from unittest import SkipTest

from tests.support.paths import ROOT
from tests.support.releases.unpacking import unpack_sources

TABLE = Path(__file__).with_name("releases.txt")
# Version -> commit, oldest first.
RELEASES = dict(line.split() for line in TABLE.read_text(encoding="utf-8").splitlines() if not line.startswith("#"))


def git_output(*arguments: str, needs_commit: str = "HEAD", root: Path = ROOT) -> bytes:
    """Run Git in this checkout. Skip the test in an unpacked archive, or in a clone that lacks the commit."""
    # Git itself would also accept another project's repository in a folder above.
    if not (root / ".git").exists() or not shutil.which("git"):
        raise SkipTest("this needs Git, and a clone of the repository")
    lookup = ["git", "cat-file", "-e", f"{needs_commit}^{{commit}}"]
    found = subprocess.run(lookup, cwd=root, capture_output=True, text=True, check=False)
    if found.returncode:
        raise SkipTest(f"the history of this checkout does not reach commit {needs_commit}: {found.stderr.strip()}")
    return subprocess.check_output(["git", *arguments], cwd=root)


class Checkout:
    """The files of a commit, in a folder of their own."""

    def __init__(self, commit, folder):
        self.folder = folder
        archive = git_output("archive", commit, needs_commit=commit)
        with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
            unpack_sources(tar, folder)

    def python(self, *arguments, path=(), **variables):
        """Run Python with this commit's code and the present libraries. `path` adds folders to import from."""
        libraries = [each for each in sys.path if each.endswith("site-packages")]
        variables |= {"PYTHONHASHSEED": "0", "PYTHONPATH": os.pathsep.join(map(str, (self.folder, *path, *libraries)))}
        # `-S` skips the `.pth` files, through which the working tree would be imported in place of the commit.
        command = [sys.executable, "-S", *map(str, arguments)]
        subprocess.run(command, cwd=self.folder, env=os.environ | variables, check=True)


CONTRACTS = ROOT / "tests" / "contracts" / "released"
