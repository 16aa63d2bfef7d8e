"""Validators write the same data but compact their tables at different moments."""

from pathlib import Path

from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from tests.support.ledger.leveldb import newest_log


def test_stores_that_are_written_alike_do_not_fill_their_buffers_at_the_same_write(tmp_path: Path) -> None:
    def writes_to_fill(folder: Path) -> int:
        store = open_checksummed(folder)
        first, count = newest_log(folder), 0
        while newest_log(folder) == first:
            count += 1
            store.write({b"%d" % count: bytes(64 * 1024)}, sync=False)
        store.close()
        return count

    first = writes_to_fill(tmp_path / "first")
    assert any(writes_to_fill(tmp_path / str(number)) != first for number in range(6))
