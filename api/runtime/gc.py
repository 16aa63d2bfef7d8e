"""Garbage collection in a process that runs for long and must not stand still."""

from __future__ import annotations

import gc

# So many more objects made than freed, and the collector looks at the new ones: with Python's 700 that is in the middle
# of every few statements, when all of them are still in use. With 20,000 a pass keeps everything waiting for 30 ms.
YOUNG_OBJECTS = 4_000
# What survives is looked at once more in the next pass, while it is little. So many of these, and a full pass may come.
PASSES_BEFORE_FULL = 250


def leave_out_what_is_loaded() -> None:
    """Let the collector pass over what is there by now: modules and configuration, which stay until the process ends.

    A full pass goes through every object while everything else waits. Most of a node's are these.
    """
    gc.collect()
    gc.freeze()
    gc.set_threshold(YOUNG_OBJECTS, 0, PASSES_BEFORE_FULL)
