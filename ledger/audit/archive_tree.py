"""Looks up single entries, proofs and earlier roots in an archive's Merkle tree.

A missing or unreadable file raises Malformed, which names the file. Nothing is verified here: the caller compares the
results with a signed root.
"""

import os
from pathlib import Path

from comity._ledger.archive.export import CHECKPOINT, TileSource
from comity._ledger.archive.files import read_file
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.audit.chunks import BundleTask, collect_keys, split_bundle
from comity._ledger.errors import Malformed, Misuse
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, consistency_proof, inclusion_proof, root_from_tiles
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import MAX_NOTE_BYTES, parse_note
from comity._ledger.tlog.tiles import ENTRIES, tile_path, tile_width


class ArchiveTree:
    """Random access to an archive's entries and proofs. Raises Malformed for a missing or unreadable file."""

    def __init__(self, directory: Path | str) -> None:
        self._directory = os.fspath(directory)
        data = self._read(CHECKPOINT, MAX_NOTE_BYTES)
        self.note = data
        self.checkpoint = parse_checkpoint(parse_note(data).text)
        self._keys: dict[bytes, bytes] | None = None

    def consistency_proof(self, old_size: int, new_size: int) -> list[bytes]:
        return consistency_proof(old_size, new_size, self._tile)

    def inclusion_proof(self, index: int, size: int) -> list[bytes]:
        return inclusion_proof(index, size, self._tile)

    def root_at(self, size: int) -> bytes:
        return root_from_tiles(size, self._tile)

    def entry(self, index: int) -> bytes:
        bundle, number = divmod(index, TILE_WIDTH)
        width = tile_width(ENTRIES, bundle, self.checkpoint.size)
        if number >= width:
            raise Misuse(f"no such entry: expected less than {self.checkpoint.size}, got {index}")
        path = tile_path(ENTRIES, bundle, width)
        entries = split_bundle(ArchiveFolder(self._directory).tile(path), width)
        raw = None if entries is None else entries[number]
        if raw is None:
            raise Malformed("bad_entry_bundle", f"{path} cannot be split into {width} entries")
        return raw

    def find_key(self, kid: bytes) -> bytes | None:
        """Return the COSE_Key with this thumbprint from anywhere in the archive, or None."""
        if self._keys is None:
            self._keys = {}
            for bundle in range(-(-self.checkpoint.size // TILE_WIDTH)):
                width = tile_width(ENTRIES, bundle, self.checkpoint.size)
                self._keys |= collect_keys(BundleTask(self._directory, bundle, width))
        return self._keys.get(kid)

    def _tile(self, level: int, index: int, width: int) -> bytes:
        # Tile files have their width in the archive's own tree, whichever size was requested.
        width = max(width, tile_width(level, index, self.checkpoint.size))
        return ArchiveFolder(self._directory).tile(tile_path(level, index, width))

    def _read(self, path: str, max_bytes: int) -> bytes:
        data = read_file(self._directory, path, max_bytes)
        if isinstance(data, str):
            raise Malformed("bad_archive", f"{path} {data}")
        return data


class ServedTree:
    """Computes roots and consistency proofs from a tile source. The source's exceptions pass through."""

    def __init__(self, source: TileSource, size: int) -> None:
        self._source = source
        self._size = size

    def consistency_proof(self, old_size: int, new_size: int) -> list[bytes]:
        return consistency_proof(old_size, new_size, self._tile)

    def root_at(self, size: int) -> bytes:
        return root_from_tiles(size, self._tile)

    def _tile(self, level: int, index: int, width: int) -> bytes:
        stored_width = max(width, tile_width(level, index, self._size))
        path = tile_path(level, index, stored_width)
        data = self._source.tile(path)
        if len(data) != stored_width * HASH_BYTES:
            raise Malformed("bad_tile", f"{path}: expected {stored_width * HASH_BYTES} bytes, got {len(data)}")
        return data
