"""Prints the test files of all that has changed since a commit, committed or not. `make test-changed` runs them.

A file's tests are those in the folder that mirrors its own, and those that import it. A file of the tests' own set-up
that has neither concerns them all, so the command says to run `make test` too.
"""

import argparse
import re
import subprocess
import sys
from pathlib import PurePosixPath

from requirements.install import LINKED_PACKAGES
from tests.support.paths import ROOT

# The folders whose tests are not in a folder of the same name.
MIRRORS = {
    "api/console": "tests/browser",
    "api/verify": "tests/browser",
    "api/messages": "tests/browser",
    "comity": "tests/compat",
    "docker": "tests/repository",
    "requirements": "tests/repository",
    ".ci": "tests/selection",
    ".github": "tests/selection",
}


def changed_files(commit):
    commands = (["diff", "--name-only", "--no-renames", commit, "--"], ["ls-files", "--others", "--exclude-standard"])
    listed = (subprocess.check_output(["git", *each], cwd=ROOT, text=True) for each in commands)
    return [name for names in listed for name in names.splitlines()]


def mirroring(path, tests):
    """Return the tests in the nearest mirroring folder that has any."""
    if path.name.startswith("test_"):
        return {str(path)} & tests.keys()
    if len(path.parts) == 1:
        path = PurePosixPath("docs" if path.suffix == ".md" else "repository", path)
    for folder in map(str, path.parents[:-1]):
        mirror = MIRRORS.get(folder, folder if path.parts[0] == "tests" else f"tests/{folder}")
        below = {name for name in tests if name.startswith(f"{mirror}/")}
        if below and mirror != "tests":
            return {name for name in below if name.rpartition("/")[0] == mirror} or below
    return set()


def importing(path, tests):
    if path.suffix != ".py":
        return set()
    module = ".".join(path.with_suffix("").parts).removesuffix(".__init__")
    module = f"comity._{module}" if path.parts[0] in LINKED_PACKAGES else module
    package, _, name = map(re.escape, module.rpartition("."))
    imports = re.compile(rf"from {package}\.{name} import|from {package} import (\([^)]*|.*)\b{name}\b")
    return {test for test, source in tests.items() if imports.search(source)}


def select_tests(changed, tests):
    """`tests` has the source of each test file, by its path."""
    paths = map(PurePosixPath, changed)
    return sorted({test for path in paths for test in mirroring(path, tests) | importing(path, tests)})


def main():
    parser = argparse.ArgumentParser(prog="make test-changed", description=__doc__)
    parser.add_argument("commit")
    try:
        changed = changed_files(parser.parse_args().commit)
    except subprocess.CalledProcessError:
        parser.error("expected a commit of this repository in SINCE=")
    files = (ROOT / "tests").rglob("test_*.py")
    tests = {path.relative_to(ROOT).as_posix(): path.read_text(encoding="utf-8") for path in files}
    for name in (each for each in changed if each.startswith("tests/") and each.endswith(".py")):
        if (ROOT / name).exists() and not select_tests([name], tests):
            print(f"{name} may concern any test: also run make test", file=sys.stderr)  # noqa: T201
    print(*select_tests(changed, tests))  # noqa: T201


if __name__ == "__main__":
    main()
