"""Garbage collector settings for long-running processes."""

import subprocess
import sys

AFTERWARDS = """
import gc
import json
from comity._api.runtime.gc import freeze_gc

freeze_gc()
passes = gc.get_stats()[0]["collections"]
in_use = [[each] for each in range(3000)]
print(gc.get_freeze_count() > 0, json in gc.get_objects(), gc.get_stats()[0]["collections"] - passes)
del in_use
"""


def test_loaded_objects_are_frozen_and_the_young_threshold_is_raised() -> None:
    done = subprocess.run([sys.executable, "-c", AFTERWARDS], capture_output=True, text=True, check=True)
    assert done.stdout.split() == ["True", "False", "0"]
