"""How the command line tunes the garbage collector. Each case has its own process, because the settings are global."""

import subprocess
import sys

from tests.support.waiting import PATIENCE_S

PRELUDE = """
import gc
from comity._nodes.cli.garbage_collection import defer_first_collection, skip_final_collection

def collections():
    return sum(each["collections"] for each in gc.get_stats())

usual = gc.get_threshold()
"""


def output_of(program):
    command = [sys.executable, "-c", PRELUDE + program]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=True)
    assert done.stderr == ""
    return done.stdout.split()


def test_only_the_first_collection_is_deferred():
    program = """
defer_first_collection()
before = collections()
kept = [[] for _ in range(100_000)]
print(collections() - before)
kept += [[] for _ in range(300_000)]
print(collections() > before, gc.get_threshold() == usual, len(gc.callbacks))
"""
    assert output_of(program) == ["0", "True", "True", "0"]


def test_a_threshold_that_the_command_sets_is_kept():
    program = """
defer_first_collection()
gc.set_threshold(1234)
gc.collect()
print(gc.get_threshold()[0])
"""
    assert output_of(program) == ["1234"]


def test_objects_are_exempt_from_collection_only_at_exit():
    program = """
import atexit
atexit.register(lambda: print(gc.get_freeze_count() > frozen))
frozen = gc.get_freeze_count()
skip_final_collection()
print(gc.get_freeze_count() > frozen)
"""
    assert output_of(program) == ["False", "True"]
