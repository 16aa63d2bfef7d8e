"""Plants bugs in real validators, to show that the chaos test detects them.

`python -m tests.chaos.planted no-sync validator run --config …` is `comity validator run …` with that bug. A run with
`--plant` must end with violations; otherwise the faults or the checker are too weak.
"""

import sys
from collections.abc import Callable, Mapping
from typing import Final

from comity._ledger.store.interface import Batch
from comity._ledger.store.leveldb import LevelDBStore


def _no_sync() -> None:
    """Acknowledge writes without syncing them: they survive a kill, but not a power cut."""
    write = LevelDBStore.write

    def forgetful(self: LevelDBStore, batch: Batch, sync: bool = True) -> None:
        write(self, batch, sync=False)

    LevelDBStore.write = forgetful  # type: ignore[method-assign]


BUGS: Final[Mapping[str, Callable[[], None]]] = {"no-sync": _no_sync}


def main() -> None:
    from comity._nodes.cli import main as comity

    BUGS[sys.argv.pop(1)]()
    comity()


if __name__ == "__main__":
    main()
