"""Chooses the slice of an archive's old files that an export verifies again, so that each gets its turn.

The next slice is noted beside the archive, which may contain no other files. Where that note cannot be read or written,
the slice begins at random: every file is then still reached, only not in order.
"""

import secrets
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from comity._ledger.archive.export import checkpoint_of
from comity._ledger.archive.files import read_file
from comity._ledger.atomic_files import replace_file
from comity._ledger.merkle import TILE_WIDTH

# About 70 MB and a second. Once an hour, that covers a year of a busy border in three weeks.
RECHECK_BUNDLES = 1024
_NOTE_BYTES = 32


def beside(archive: Path, suffix: str) -> Path:
    """Return the path of something that belongs to an archive, but may not be inside it."""
    archive = archive.resolve()
    return archive.parent / f"{archive.name}{suffix}"


@contextmanager
def next_slice(archive: Path, bundles: int = RECHECK_BUNDLES) -> Iterator[bool | range]:
    """Yield the `recheck` argument of `export_archive`. The slice counts as done unless the block raises."""
    present = checkpoint_of(archive)
    total = 0 if present is None else present.size // TILE_WIDTH
    if not bundles or total <= bundles:
        yield bundles > 0
        return
    path = beside(archive, ".recheck")
    noted = read_file("", str(path), _NOTE_BYTES)
    first = int(noted) if isinstance(noted, bytes) and noted.strip().isdigit() else secrets.randbelow(total)
    first = first if first < total else 0
    yield range(first, min(first + bundles, total))
    with suppress(OSError):
        replace_file(path, b"%d\n" % (first + bundles if first + bundles < total else 0))
