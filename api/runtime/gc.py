"""Tunes garbage collection for long-running processes that must not pause."""

import gc

# The threshold for a young collection. Python's default of 700 triggers every few statements, while the new objects are
# still in use. With 20,000, one collection pauses the process for 30 ms.
YOUNG_OBJECTS = 4_000
# Survivors are examined once more in the next collection, while they are few. A full collection may follow after this
# many.
PASSES_BEFORE_FULL = 250


def freeze_gc() -> None:
    """Exclude all existing objects from garbage collection, and set the thresholds. Call after startup.

    A full collection pauses the process while it visits every object. Most of a node's objects are modules and
    configuration, which live until the process exits.
    """
    gc.collect()
    gc.freeze()
    gc.set_threshold(YOUNG_OBJECTS, 0, PASSES_BEFORE_FULL)
