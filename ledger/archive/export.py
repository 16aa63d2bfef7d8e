"""Exports the log as an archive for auditors: a C2SP tlog-tiles directory with its checkpoint and its policy.

    checkpoint                       the final checkpoint, a signed note
    policy                           the keys that verify it, without URLs
    trust                            the trust file (`ledger.tlog.trust`), if the source had one
    membership                       the signed membership changes since genesis, if there were any
    tile/<level>/<number>[.p/<width>]     hashes
    tile/entries/<number>[.p/<width>]     entries

Guarantees: the directory has the files of one tree, of the checkpoint's size, and no others. Each file is written under
a temporary name, flushed and then renamed. The checkpoint comes last, so an interrupted export leaves the earlier
archive as it was. Every hash and entry is verified before its file gets its final name, and the new tree must extend
the old one. A second export fetches only what is new, and reads only those old files that it is asked to recheck.

`ledger.audit.run` verifies the signatures of statements and executes them.
"""

import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from itertools import chain
from pathlib import Path
from typing import Protocol

from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE, PUBLIC_FILE_MODE, replace_file, replace_own_file, sync
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.merkle import HASH_BYTES, TILE_HEIGHT, TILE_WIDTH, leaf_hash, perfect_root, root_from_tiles
from comity._ledger.paths import exists, is_dir, walk
from comity._ledger.tlog.checkpoint import Checkpoint, parse_checkpoint
from comity._ledger.tlog.note import MAX_NOTE_BYTES, parse_note
from comity._ledger.tlog.policy import Policy, format_policy, is_trust_file, parse_policy, verify_checkpoint
from comity._ledger.tlog.tiles import ENTRIES, decode_entry_bundle, tile_path, tile_width
from comity._ledger.tlog.trust import TrustFile, parse_trust_file

CHECKPOINT = "checkpoint"
POLICY = "policy"
MEMBERSHIP = "membership"
TRUST = "trust"
TILES = "tile"
# Exists from just before a new checkpoint is written until the partial tiles of the previous one are gone.
_OUTGROWN = ".outgrown"

# Called with the number of files done and of all files.
Progress = Callable[[int, int], None]


class TileSource(Protocol):
    """A source of tiles, such as a `ledger.chain.chain.Chain` or a gateway client."""

    def tile(self, path: str) -> bytes:
        """Return the tile or entry bundle at a C2SP tlog-tiles path."""


@dataclass(frozen=True, slots=True)
class ExportReport:
    """The checkpoint of an export, and how many files it wrote, kept and removed.

    `repaired` counts the written files that replace damaged or missing ones of an earlier export.
    """

    checkpoint: Checkpoint
    written: int
    kept: int
    removed: int
    repaired: int = 0


def is_archive(directory: Path | str) -> bool:
    """Return whether a directory has a checkpoint or tiles. An incomplete archive still counts as an archive."""
    return any(exists(os.path.join(directory, name), follow_symlinks=False) for name in (CHECKPOINT, TILES))


def archive_levels(size: int) -> Iterator[tuple[int, int]]:
    """Yield (level, number of hashes) of every level of tiles in a tree of ``size``, the entries' first."""
    if size:
        yield ENTRIES, size
    level = 0
    while size >> TILE_HEIGHT * level:
        yield level, size >> TILE_HEIGHT * level
        level += 1


def archive_paths(size: int) -> Iterator[str]:
    """Yield the path of every tile and bundle of a tree of ``size``."""
    for level, count in archive_levels(size):
        for index in range(-(-count // TILE_WIDTH)):
            yield tile_path(level, index, tile_width(level, index, size))


def archive_policy(policy: Policy) -> bytes:
    """Format a policy as an archive stores it: canonical, with the same keys and rules, but without URLs."""
    return format_policy(
        replace(
            policy,
            logs=tuple(replace(log, url=None) for log in policy.logs),
            witnesses=tuple(replace(witness, url=None) for witness in policy.witnesses),
        )
    )


def export_archive(
    source: TileSource,
    directory: Path | str,
    policy: bytes,
    checkpoint_note: bytes,
    progress: Progress | None = None,
    changes: bytes = b"",
    *,
    recheck: bool | range = True,
    trust: bytes = b"",
) -> ExportReport:
    """Create or extend the archive in ``directory`` up to ``checkpoint_note``, fetching missing files from ``source``.

    ``changes`` are the concatenated signed membership changes, which name the members who joined after genesis.
    ``trust`` is the trust file to include, unless ``policy`` itself is one. ``recheck`` says which files of earlier
    exports are verified, and fetched again if they are damaged: all, none, or a range of bundles with their hashes.

    Raises:
        Untrue: The checkpoint is not final under the policy, the source's tiles do not match it, or the directory's
            checkpoint belongs to a different history (code `history_differs`).
        Malformed: The source returned an invalid tile.
        Misuse: The directory contains another log, or a longer one.
    """
    parsed = parse_policy(policy)
    checkpoint = verify_checkpoint(checkpoint_note, parsed)
    root = Path(directory)
    present = _existing_checkpoint(root, checkpoint)
    root.mkdir(parents=True, exist_ok=True, mode=PRIVATE_FOLDER_MODE)  # it contains every participant's data
    old_size = 0 if present is None else present.size
    export = _Export(source, root, checkpoint, old_size, recheck, progress)
    export.take_new_hashes()
    if present is not None:
        _check_history(root, present, checkpoint, export.root_at(present.size))
    export.take_old_hashes()
    trust = policy if is_trust_file(policy) else trust
    if trust:
        trust = _checked_trust(root, parse_trust_file(trust), checkpoint.size, export.rechecked_root_at)
    export.keep_edge()
    export.take_entries()
    replace_file(root / POLICY, archive_policy(parsed.for_note(parse_note(checkpoint_note))), file_mode(root))
    if trust:
        replace_file(root / TRUST, trust, file_mode(root))
    if changes:
        replace_file(root / MEMBERSHIP, changes, file_mode(root))
    export.sync_folders()
    is_thorough = recheck is True or exists(root / _OUTGROWN)
    if checkpoint.size > old_size:
        (root / _OUTGROWN).touch()
    # Written last and atomically, so that after a power cut the checkpoint never claims more than the archive has.
    replace_file(root / CHECKPOINT, checkpoint_note, file_mode(root))
    leftovers = _all_leftovers(root) if is_thorough else _leftovers_since(root, old_size, checkpoint.size)
    removed = _remove_outgrown(root, checkpoint.size, leftovers)
    (root / _OUTGROWN).unlink(missing_ok=True)
    return ExportReport(checkpoint, export.written, export.kept, removed, export.repaired)


def _checked_trust(root: Path, trust: TrustFile, size: int, root_at: Callable[[int], bytes]) -> bytes:
    """Check a trust file against the log's Merkle tree. Return it, or nothing if the archive has a newer one
    already.
    """
    if root_at(1) != leaf_hash(trust.genesis.encode()):
        raise Untrue("other_network", "the log does not begin with the genesis record of the trust file")
    for pin in trust.history.pins:
        if pin.size <= size and root_at(pin.size) != pin.root:
            raise Untrue("trust_fork", f"the log does not contain the checkpoint at which {pin.subject} ended")
    try:
        present = parse_trust_file(_read_tile_file(root / TRUST))
    except Malformed, Untrue:
        return trust.encode()  # a missing or damaged one is replaced
    try:
        replace(present, majority=False, further=False).updated(trust)
    except Untrue as error:
        if error.code == "trust_rollback":
            return b""
        if error.code != "other_network":
            advice = "move this file away only if your authority confirms the new one"
            raise Untrue(error.code, f"{root / TRUST}: {error.args[0]}; {advice}") from error
    return trust.encode()


def _check_history(root: Path, present: Checkpoint, checkpoint: Checkpoint, had: bytes) -> None:
    if had != present.root:
        raise Untrue(
            "history_differs",
            f"{root} holds a final checkpoint of {present.size} entries with root {present.root.hex()}, and the tree "
            f"of the checkpoint of {checkpoint.size} entries had {had.hex()} there: both authorities cosigned two "
            "histories",
        )


class _Export:
    """Exports the files of one tree from the top down, so that each file can be verified as soon as it is fetched.

    The partial tiles, one per level, together hash to the checkpoint's root; a full tile hashes to an entry of the tile
    above it; a bundle's entries hash to their tile. Only a few tiles are in memory.
    """

    def __init__(
        self,
        source: TileSource,
        root: Path,
        checkpoint: Checkpoint,
        trusted: int,
        recheck: bool | range,
        progress: Progress | None,
    ) -> None:
        """``trusted`` is the number of entries that were verified when the existing files were written."""
        self._source = source
        self._root = root
        self._file_mode = file_mode(root)
        self._size = checkpoint.size
        self._expected_root = checkpoint.root
        self._progress = progress
        # The partial tile of each level: its path, its content, and whether it came from the directory.
        self._edge: dict[int, tuple[str, bytes, bool]] = {}
        self._last: tuple[int, int, bytes] | None = None
        # For each level: its number, the count of full tiles verified earlier, and the count of hashes or entries.
        self._levels = [
            (level, (trusted >> TILE_HEIGHT * max(level, 0)) // TILE_WIDTH, count)
            for level, count in archive_levels(checkpoint.size)
        ]
        bundles = recheck if isinstance(recheck, range) else range(trusted if recheck else 0)
        self._rechecked = {level: tiles_above(bundles, level, old) for level, old, _ in self._levels}
        self._total = sum(
            -(-count // TILE_WIDTH) - old + len(self._rechecked[level]) for level, old, count in self._levels
        )
        self._changed_folders: set[Path] = set()
        self._trusted = trusted
        self.written = self.kept = self.repaired = 0

    def take_new_hashes(self) -> None:
        """Fetch every hash tile that the archive lacks, highest level first.

        Partial tiles are not written yet: those of a different history of the same size would overwrite the archive's
        own.
        """
        self._load_edge()
        for level, old, count in sorted(self._levels, reverse=True):
            self._fetch_hashes(level, range(old, count // TILE_WIDTH))

    def take_old_hashes(self) -> None:
        """Fetch damaged older hash tiles again. Call only after the history is known to match, or evidence is
        overwritten.
        """
        for level in sorted(self._rechecked, reverse=True):
            self._fetch_hashes(level, self._rechecked[level])

    def _fetch_hashes(self, level: int, indexes: range) -> None:
        if level != ENTRIES:
            for index in indexes:
                self._count(kept=self._fetch_hash_tile(level, index))

    def _fetch_hash_tile(self, level: int, index: int) -> bool:
        return self._fetch(level, index, TILE_WIDTH, partial(self._matches_parent, level + 1, index))

    def keep_edge(self) -> None:
        for path, data, kept in self._edge.values():
            if not kept:
                self._write(path, data)
            self._count(kept=kept)

    def take_entries(self) -> None:
        """Fetch every missing entry bundle. The hash tiles must already be in place."""
        for level, old, count in self._levels:
            if level == ENTRIES:
                for index in chain(self._rechecked[level], range(old, -(-count // TILE_WIDTH))):
                    width = tile_width(level, index, self._size)
                    self._count(kept=self._fetch(level, index, width, partial(self._hashes_to, index, width)))

    def sync_folders(self) -> None:
        """Flush the names of the new files. The next export will not look at them again."""
        for folder in self._changed_folders:
            sync(self._root / folder)

    def rechecked_root_at(self, size: int) -> bytes:
        """Do what `root_at` does, from old tiles that may be damaged. Call only after `take_old_hashes`."""
        return root_from_tiles(size, lambda level, index, _: self._rechecked_tile(level, index))

    def _rechecked_tile(self, level: int, index: int) -> bytes:
        if tile_width(level, index, self._size) == TILE_WIDTH:
            self._rechecked_tile(level + 1, index // TILE_WIDTH)
            if not self._fetch_hash_tile(level, index):
                self._total += 1
                self._count(kept=False)
        return self._tile(level, index)

    def root_at(self, size: int) -> bytes:
        """Return the root that this tree had at an earlier size."""
        return root_from_tiles(size, lambda level, index, _: self._tile(level, index))

    def _load_edge(self) -> None:
        """Load the partial tiles: from the directory if they hash to the root, or else from the source."""
        widths = {}
        for level, _, count in self._levels:
            if level != ENTRIES and count % TILE_WIDTH:
                path = self._path(level, count // TILE_WIDTH)
                widths[level] = count % TILE_WIDTH
                self._edge[level] = path, _read_tile_file(self._root / path), True
        # The second pass replaces tiles that have the right length but the wrong content.
        for again in (False, True):
            for level, width in widths.items():
                path, data, _ = self._edge[level]
                if again or len(data) != width * HASH_BYTES:
                    data = self._source.tile(path)
                    _check_shape(path, level, width, data)
                    self._edge[level] = path, data, False
            if self._edge_root() == self._expected_root:
                return
        found = self._edge_root()
        raise Untrue(
            "tiles_differ",
            f"the tiles of the tree's right edge hash to root {found.hex()}, expected "
            f"{self._expected_root.hex()} as the checkpoint says",
        )

    def _edge_root(self) -> bytes:
        return root_from_tiles(self._size, lambda level, index, _: self._edge[level][1])

    def _path(self, level: int, index: int) -> str:
        return tile_path(level, index, tile_width(level, index, self._size))

    def _tile(self, level: int, index: int) -> bytes:
        """Return a verified tile of this tree: a partial one, or a full one that is already on disk."""
        if tile_width(level, index, self._size) < TILE_WIDTH:
            return self._edge[level][1]
        if self._last is None or self._last[:2] != (level, index):
            self._last = level, index, _read_tile_file(self._root / tile_path(level, index))
        return self._last[2]

    def _fetch(self, level: int, index: int, width: int, holds: Callable[[bytes], bool]) -> bool:
        """Fetch a file unless a valid copy is there. Return whether that copy was kept."""
        path = tile_path(level, index, width)
        with suppress(Malformed):
            present = _read_tile_file(self._root / path)
            _check_shape(path, level, width, present)
            if holds(present):
                return True
        data = self._source.tile(path)
        _check_shape(path, level, width, data)
        if not holds(data):
            raise Untrue("tiles_differ", f"{path} does not match the checkpoint of {self._size} entries")
        self._write(path, data)
        self.repaired += width == tile_width(level, index, self._trusted)
        return False

    def _write(self, path: str, data: bytes) -> None:
        replace_own_file(self._root / path, data, self._file_mode)
        self._changed_folders.update(Path(path).parents)
        self._last = None

    def _matches_parent(self, level: int, index: int, data: bytes) -> bool:
        """Return whether a full tile hashes to its entry in the level above."""
        at = index % TILE_WIDTH * HASH_BYTES
        return perfect_root(data) == self._tile(level, index // TILE_WIDTH)[at : at + HASH_BYTES]

    def _hashes_to(self, index: int, width: int, data: bytes) -> bool:
        leaves = b"".join(map(leaf_hash, decode_entry_bundle(data, width)))
        return leaves == self._tile(0, index)[: len(leaves)]

    def _count(self, *, kept: bool) -> None:
        self.kept += kept
        self.written += not kept
        if self._progress is not None:
            self._progress(self.written + self.kept, self._total)


def tiles_above(bundles: range, level: int, count: int) -> range:
    """Return which of the first `count` tiles of a level cover these bundles."""
    if not bundles:
        return range(0)
    shift = TILE_HEIGHT * max(level, 0)
    return range(bundles.start >> shift, min(count, (bundles.stop - 1 >> shift) + 1))


def checkpoint_of(root: Path) -> Checkpoint | None:
    """Return the unverified checkpoint of an archive, or None if it has none. Raises Misuse if it is unreadable.

    After a power cut the file may contain only zeros. That counts as no checkpoint: the next export verifies all other
    files again and keeps the valid ones.
    """
    path = root / CHECKPOINT
    try:
        note = path.read_bytes()
    except FileNotFoundError:
        return None
    if not note.strip(b"\0"):
        return None
    try:
        return parse_checkpoint(parse_note(note[: MAX_NOTE_BYTES + 1]).text)
    except Malformed as error:
        raise Misuse(
            f"{path} cannot be read: {error}. Move that file away, and the same command continues with the rest of the "
            "archive, which it verifies again"
        ) from error


def _existing_checkpoint(root: Path, checkpoint: Checkpoint) -> Checkpoint | None:
    """Return the archive's existing checkpoint. Raises Misuse if it belongs to another log or a longer one."""
    present = checkpoint_of(root)
    if present is None:
        return None
    if present.origin != checkpoint.origin or present.size > checkpoint.size:
        raise Misuse(
            f"{root} contains {present.origin} up to {present.size}, expected {checkpoint.origin} up to at "
            f"most {checkpoint.size}"
        )
    return present


def _read_tile_file(path: Path) -> bytes:
    """Return a file's content, or empty bytes if it cannot be read."""
    try:
        return path.read_bytes()
    except OSError:
        return b""


def _check_shape(path: str, level: int, width: int, data: bytes) -> None:
    if level == ENTRIES:
        decode_entry_bundle(data, width)
    elif len(data) != width * HASH_BYTES:
        raise Malformed("bad_tile", f"{path} has wrong length: expected {width * HASH_BYTES} bytes, got {len(data)}")


def file_mode(root: Path) -> int:
    """Return the permissions for an archive's files. They follow the folder's, so its owner controls who can read
    it.
    """
    return root.stat().st_mode & PUBLIC_FILE_MODE


def _all_leftovers(root: Path) -> Iterator[Path]:
    """Yield every folder of partial tiles, and every file that an interrupted export left half-written."""
    for parent, folders, names in walk(root / TILES):
        yield from (Path(parent, name) for name in names if name.startswith(".") and name.endswith(".part"))
        yield from (Path(parent, name) for name in folders if name.endswith(".p"))


def _leftovers_since(root: Path, old_size: int, size: int) -> Iterator[Path]:
    """Yield the folders in which exports since `old_size` may have put partial tiles."""
    for level, count in archive_levels(size):
        for index in range((old_size >> TILE_HEIGHT * max(level, 0)) // TILE_WIDTH, count // TILE_WIDTH + 1):
            yield (root / tile_path(level, index, 1)).parent


def _remove_outgrown(root: Path, size: int, leftovers: Iterable[Path]) -> int:
    """Remove these files and the contents of these folders, except the partial tiles of this size."""
    expected = set()
    for level, count in archive_levels(size):
        index = (count - 1) // TILE_WIDTH
        expected.add(root / tile_path(level, index, tile_width(level, index, size)))
    removed = 0
    for leftover in filter(exists, leftovers):
        for path in list(leftover.iterdir()) if is_dir(leftover) else [leftover]:
            if path not in expected:
                path.unlink()
                removed += 1
        if is_dir(leftover) and not os.listdir(leftover):
            leftover.rmdir()
    return removed
