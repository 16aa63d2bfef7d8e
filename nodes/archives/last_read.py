"""Remembers how far an archive was read, so that an older copy or another history is refused.

It is a file of its own beside the index, because it must outlast every rebuild. Later releases read it too.
"""

import json
from pathlib import Path
from typing import NamedTuple

from comity._ledger.archive.export import TileSource
from comity._ledger.archive.trust import is_prefix
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, replace_file
from comity._ledger.merkle import HASH_BYTES
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint


class LastRead(NamedTuple):
    size: int
    root: bytes
    keys: set[bytes]  # the public keys of all the policies under which this history was read

    def is_part_of(self, source: TileSource, checkpoint: Checkpoint) -> bool:
        """Return whether these entries are the first of a verified checkpoint. Raises Malformed."""
        return is_prefix(source, checkpoint.size, Checkpoint(checkpoint.origin, self.size, self.root), checkpoint)


def last_read_path(index: Path) -> Path:
    return index.with_suffix(".checkpoint")


def load_last_read(index: Path) -> LastRead | None:
    """Return None if nothing was read yet. Raises OSError, or StoreUnavailable for a damaged file."""
    path = last_read_path(index)
    try:
        fields = json.loads(path.read_bytes())
        found = LastRead(int(fields["size"]), bytes.fromhex(fields["root"]), set(map(bytes.fromhex, fields["keys"])))
        if found.size > 0 and len(found.root) == HASH_BYTES:
            return found
    except FileNotFoundError:
        return None
    except ValueError, TypeError, KeyError:
        pass
    raise StoreUnavailable(f"{path} is damaged: make sure that the archive is your newest copy, and delete that file")


def save_last_read(index: Path, read: LastRead) -> None:
    fields = {"size": read.size, "root": read.root.hex(), "keys": sorted(key.hex() for key in read.keys)}
    replace_file(last_read_path(index), json.dumps(fields).encode(), PRIVATE_FILE_MODE)
