"""Keeps the garbage collector from slowing down the start and the exit of a command.

Nearly all objects of a new process are modules, classes and functions, which live until it exits. Python would scan
them many times while it imports them, and again when it shuts down.
"""

import atexit
import gc
from typing import Final

# More than the imports of any command create.
_OBJECTS_BEFORE_FIRST_COLLECTION: Final = 300_000


def defer_first_collection() -> None:
    """Postpone the first collection. After it, the usual thresholds apply, unless the command has set its own."""
    usual = gc.get_threshold()

    def restore(_phase: str, _details: dict[str, int]) -> None:
        gc.callbacks.remove(restore)
        if gc.get_threshold()[0] == _OBJECTS_BEFORE_FIRST_COLLECTION:
            gc.set_threshold(*usual)

    gc.set_threshold(_OBJECTS_BEFORE_FIRST_COLLECTION)
    gc.callbacks.append(restore)


def skip_final_collection() -> None:
    """Leave reference cycles to the operating system at exit. Commands close their files and stores themselves."""
    atexit.register(gc.freeze)
