"""Reads the entries of an archive in order, for reports that are computed from the log alone.

The checkpoint is verified under the policy. The entries are known to match it only when iteration ends without an
error; until then, the caller must not rely on them.

`ledger.audit.run` verifies statements and executes them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

from comity.ledger.archive.export import CHECKPOINT, MAX_BUNDLE_BYTES
from comity.ledger.archive.files import read_file
from comity.ledger.errors import Malformed, Untrue
from comity.ledger.merkle import TILE_WIDTH, Frontier, leaf_hash
from comity.ledger.tlog.checkpoint import Checkpoint
from comity.ledger.tlog.note import MAX_NOTE_BYTES
from comity.ledger.tlog.policy import Policy, verify_checkpoint
from comity.ledger.tlog.tiles import ENTRIES, decode_entry_bundle, tile_path, tile_width


def read_checkpoint(directory: Path | str, policy: Policy) -> Checkpoint:
    """Read an archive's checkpoint and verify it under a policy. Raises Malformed or Untrue."""
    return verify_checkpoint(_read(directory, CHECKPOINT, MAX_NOTE_BYTES), policy)


def read_entries(
    directory: Path | str, checkpoint: Checkpoint, progress: Callable[[int, int], None] | None = None
) -> Iterator[bytes]:
    """Yield every entry up to the checkpoint. Raises Malformed for a bad file, and Untrue at the end if the root
    differs.
    """
    frontier = Frontier()
    # Read the partial bundle first: a concurrent export removes it when the archive grows.
    full_bundles, rest = divmod(checkpoint.size, TILE_WIDTH)
    last = _read(directory, tile_path(ENTRIES, full_bundles, rest), MAX_BUNDLE_BYTES) if rest else b""
    for index in range(-(-checkpoint.size // TILE_WIDTH)):
        width = tile_width(0, index, checkpoint.size)
        data = last if index == full_bundles else _read(directory, tile_path(ENTRIES, index, width), MAX_BUNDLE_BYTES)
        for entry in decode_entry_bundle(data, width):
            frontier.append(leaf_hash(entry))
            yield entry
        if progress is not None:
            progress(frontier.size, checkpoint.size)
    if frontier.root() != checkpoint.root:
        raise Untrue(
            "archive_differs",
            f"the entries hash to {frontier.root().hex()}, expected {checkpoint.root.hex()} as the checkpoint says",
        )


def _read(directory: Path | str, path: str, max_bytes: int) -> bytes:
    data = read_file(str(directory), path, max_bytes)
    if isinstance(data, str):
        raise Malformed("bad_archive", f"{path} {data}")
    return data
