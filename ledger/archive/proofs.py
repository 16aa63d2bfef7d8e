"""Builds inclusion proofs from the files of an archive alone, in a folder or on any web server.

Every returned proof verifies under the caller's policy, whatever the files contain. Only the checkpoint, the tiles on
the path and the statement's bundle are read. A statement is found by searching the leaf hash tiles for its id, which is
its leaf hash.

Proofs use the archive's checkpoint, even if the log has a newer one.
"""

from collections.abc import Callable
from pathlib import Path

from comity._ledger.archive.export import CHECKPOINT, MEMBERSHIP, TRUST, TileSource
from comity._ledger.archive.files import read_file, read_tile_file
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, inclusion_proof, leaf_hash, root_from_tiles
from comity._ledger.paths import exists
from comity._ledger.tlog.note import MAX_NOTE_BYTES
from comity._ledger.tlog.policy import Policy, verify_checkpoint
from comity._ledger.tlog.proof import Proof, verify_proof
from comity._ledger.tlog.signed_changes import MAX_CHAIN_BYTES, split_chain
from comity._ledger.tlog.tiles import (
    ENTRIES,
    decode_entry_bundle,
    tile_path,
    tile_width,
)
from comity._ledger.tlog.trust import MAX_TRUST_BYTES

Progress = Callable[[int, int], None]


class NoTrustFile(Exception):
    """An archive that an earlier release exported has no trust file."""

    def __init__(self) -> None:
        super().__init__("has no trust file: it is from an earlier release; use a gateway, or a newer export")


class ArchiveFolder:
    """Reads an archive from a local folder. Only regular files are read, never links or pipes."""

    def __init__(self, directory: Path | str) -> None:
        self._directory = str(directory)

    def checkpoint(self) -> bytes:
        return self._read(CHECKPOINT, MAX_NOTE_BYTES)

    def trust_file(self) -> bytes:
        if not exists(Path(self._directory, TRUST)):
            raise NoTrustFile
        return self._read(TRUST, MAX_TRUST_BYTES)

    def claimed_changes(self) -> tuple[int, bool]:
        """See `TrustSource`."""
        if not exists(Path(self._directory, MEMBERSHIP)):
            return 0, False
        return len(split_chain(self._read(MEMBERSHIP, MAX_CHAIN_BYTES))), False

    def tile(self, path: str) -> bytes:
        return self._checked(path, read_tile_file(self._directory, path))

    def _read(self, path: str, max_bytes: int) -> bytes:
        return self._checked(path, read_file(self._directory, path, max_bytes))

    def _checked(self, path: str, data: bytes | str) -> bytes:
        if isinstance(data, str):
            raise Malformed("bad_archive", f"{self._directory}: {path} {data}")
        return data


def prove_statement(
    source: TileSource, checkpoint_note: bytes, policy: Policy, statement_id: bytes, progress: Progress | None = None
) -> tuple[Proof, bytes]:
    """Return the verified proof of a statement, and the statement's bytes.

    Raises Untrue if the statement is not in the log, and Malformed or Untrue if files do not match the checkpoint.
    """
    checkpoint = verify_checkpoint(checkpoint_note, policy)
    index = _find(source, checkpoint.size, statement_id, progress)
    if index is None:
        raise Untrue(
            "not_in_log", f"statement {statement_id.hex()} is not among the {checkpoint.size} entries of the checkpoint"
        )
    return _prove(source, checkpoint_note, policy, checkpoint.size, index, statement_id)


def prove_entry(source: TileSource, checkpoint_note: bytes, policy: Policy, index: int) -> tuple[Proof, bytes]:
    """Like `prove_statement`, for the entry with this number. It may be a block record or the genesis record."""
    size = verify_checkpoint(checkpoint_note, policy).size
    if not 0 <= index < size:
        raise Untrue("not_in_log", f"there is no entry {index}: the last entry of the checkpoint is {size - 1}")
    return _prove(source, checkpoint_note, policy, size, index, leaf_hash(_entry(source, size, index)))


def _prove(
    source: TileSource, checkpoint_note: bytes, policy: Policy, size: int, index: int, leaf: bytes
) -> tuple[Proof, bytes]:
    def read_tile(level: int, at: int, _: int) -> bytes:
        return source.tile(tile_path(level, at, tile_width(level, at, size)))

    try:
        hashes = inclusion_proof(index, size, read_tile)
    except Misuse as error:
        raise Malformed("bad_archive", str(error)) from error
    proof = Proof(index, tuple(hashes), checkpoint_note)
    verify_proof(proof, leaf, policy)
    raw = _entry(source, size, index)
    if leaf_hash(raw) != leaf:
        raise Untrue("archive_differs", f"entry {index} does not match its leaf hash")
    return proof, raw


def _entry(source: TileSource, size: int, index: int) -> bytes:
    tile, at = divmod(index, TILE_WIDTH)
    width = tile_width(ENTRIES, tile, size)
    return decode_entry_bundle(source.tile(tile_path(ENTRIES, tile, width)), width)[at]


def _find(source: TileSource, size: int, leaf: bytes, progress: Progress | None) -> int | None:
    if len(leaf) != HASH_BYTES:
        raise Misuse(f"statement id: expected {HASH_BYTES} bytes, got {len(leaf)}")
    for tile in range(-(-size // TILE_WIDTH)):
        width = tile_width(0, tile, size)
        hashes = source.tile(tile_path(0, tile, width))
        if len(hashes) != width * HASH_BYTES:
            raise Malformed("bad_tile", f"tile {tile} of level 0 has wrong length: got {len(hashes)} bytes")
        at = hashes.find(leaf)
        # A match can straddle two hashes; if so, keep searching.
        while at != -1 and at % HASH_BYTES:
            at = hashes.find(leaf, at + 1)
        if at != -1:
            return tile * TILE_WIDTH + at // HASH_BYTES
        if progress is not None:
            progress(tile * TILE_WIDTH + width, size)
    return None


def root_of_archive(source: TileSource, archive_size: int, size: int) -> bytes:
    """Return the root that an archive of ``archive_size`` entries had at an earlier size. Raises LedgerError."""
    if not 0 <= size <= archive_size:
        raise Misuse(f"expected a size of at most {archive_size}, got {size}")
    return root_from_tiles(
        size, lambda level, index, _: source.tile(tile_path(level, index, tile_width(level, index, archive_size)))
    )
