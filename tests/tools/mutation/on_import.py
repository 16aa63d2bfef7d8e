"""Tries the conditions that build tables on import. Each needs a new interpreter, which has it from its start."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.selection.runs import RUNS
from tests.tools.mutation.switches import Switches

QUICK_ONLY = (f"--max-cost={RUNS['quick'].max_cost_s}",)


def _passes(path, name, test, options):
    command = [sys.executable, "-m", __name__, path, name, test, "--exitfirst", *options]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def try_on_import(tests_by_mutant, journal, repeat=False, options=QUICK_ONLY):
    """Run the quick tests of each mutant's folders and files, until one of these fails.

    The journal names no single test here, so only `repeat` notices that a file has gained or lost one.
    """
    is_usable = {}
    for mutant, tests in tests_by_mutant.items():
        for test in tests:
            has_other_killer = any(each != test for each in journal.killers[mutant.name])
            is_known = (mutant.name, test) in journal.confirmations and not repeat
            if has_other_killer or is_known:
                continue
            print(f"trying {test} without {mutant.name}", file=sys.stderr, flush=True)  # noqa: T201
            if test not in is_usable:
                is_usable[test] = _passes(mutant.path, "", test, options)
            if is_usable[test]:
                fails = not _passes(mutant.path, mutant.name, test, options)
                journal.add("imported", mutant=mutant.name, test=test, fails=fails)
            else:
                print(f"{test} does not pass as it is, so it can kill nothing", file=sys.stderr)  # noqa: T201
                journal.add("unusable", test=test)


def main(path, name, *arguments):
    switches = Switches([Path(path)])
    switches.install()
    switches.activate([name])
    return pytest.main(list(arguments))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
