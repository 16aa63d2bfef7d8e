"""The verifier or the SDK of an earlier release, in a process of their own."""

import pickle
import subprocess
import sys
from contextlib import contextmanager

from tests.support.harnesses.validator_processes import sources_in
from tests.support.paths import TESTS

READER = TESTS / "compat" / "in_release" / "reader.py"


@contextmanager
def released_reader(program, script=READER):
    """Yield a function that calls a function of the reader."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, str(script)], **sources_in(program), **pipes) as process:

        def send(message):
            pickle.dump(message, process.stdin)
            process.stdin.flush()

        def call(*request):
            send(request)
            return pickle.load(process.stdout)[1]

        pickle.load(process.stdout)
        yield call
        send(None)


def contradictions(old, new, path=""):
    """Yield the paths at which the old facts differ from the new ones, which may have more keys."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            yield from contradictions(value, new.get(key, ...), f"{path}.{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for pair in zip(old, new, strict=True):
            yield from contradictions(*pair, path)
    elif old != new:
        yield path
