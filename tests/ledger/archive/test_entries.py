"""Reading an archive that somebody extends meanwhile."""

from hashlib import sha256
from pathlib import Path

from comity._ledger.archive.entries import read_entries
from comity._ledger.tlog.checkpoint import Checkpoint
from tests.support.ledger.archives import naive_root, write_tiles


def test_an_archive_that_grows_is_read_as_it_was_when_the_reading_began(tmp_path: Path) -> None:
    entries = [b"entry %d" % number for number in range(600)]
    write_tiles(tmp_path, entries)
    root = naive_root([sha256(b"\x00" + entry).digest() for entry in entries])
    reading = read_entries(tmp_path, Checkpoint("comity.example/log", len(entries), root))
    first = next(reading)
    (tmp_path / "tile" / "entries" / "002.p" / "88").unlink()
    assert [first, *reading] == entries
