"""Writes log entries in the C2SP tlog-tiles layout."""

from pathlib import Path

from comity._ledger import merkle
from comity._ledger.tlog import tiles
from comity._ledger.tlog.checkpoint import Checkpoint
from tests.support.ledger import corridor


def write_archive(folder: Path, entries: list[bytes]) -> None:
    """Lay out entries as C2SP tlog-tiles says."""
    frontier = merkle.Frontier()
    for entry in entries:
        frontier.append(merkle.leaf_hash(entry))
    for start in range(0, len(entries), merkle.TILE_WIDTH):
        bundle = entries[start : start + merkle.TILE_WIDTH]
        file = folder / tiles.entries_path(start // merkle.TILE_WIDTH, len(bundle))
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(tiles.encode_entry_bundle(bundle))
    checkpoint = Checkpoint(corridor.ORIGIN, len(entries), frontier.root())
    (folder / "checkpoint").write_bytes(corridor.cosigned(checkpoint, *corridor.VALIDATORS))
