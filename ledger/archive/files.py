"""Reads the files of an untrusted archive safely: only regular files, and none above a given size.

Every reader of tiles, from a folder or a web server, goes through `read_tile`, and so works while a mirror extends it.
"""

import os
import stat
from collections.abc import Callable
from functools import partial
from pathlib import Path

from comity._ledger.archive.export import CHECKPOINT
from comity._ledger.errors import Malformed
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import MAX_NOTE_BYTES, parse_note
from comity._ledger.tlog.tiles import (
    ENTRIES,
    MAX_ENTRY_BYTES,
    decode_entry_bundle,
    encode_entry_bundle,
    parse_tile_path,
    tile_path,
    tile_width,
)

# What `read_file` returns for a file that does not exist.
FILE_MISSING = "is missing"


def read_file(root: str, path: str, max_bytes: int) -> bytes | str:
    """Return the bytes of a regular file, or an error message as text. Never follows a link or waits on a pipe."""
    full_path = os.path.join(root, path)
    try:
        found = os.lstat(full_path)
        if not stat.S_ISREG(found.st_mode):
            return "is not a plain file"
        if found.st_size > max_bytes:
            return f"is too large: expected at most {max_bytes} bytes, got {found.st_size}"
        return Path(full_path).read_bytes()
    except FileNotFoundError:
        return FILE_MISSING
    except OSError as error:
        return f"cannot be read: {error.strerror}"


def tile_file_limit(path: str) -> int:
    """Return the maximum size in bytes of the tile or bundle at a path. Raises Malformed for an invalid path."""
    level, _, width = parse_tile_path(path)
    return width * (2 + MAX_ENTRY_BYTES) if level == ENTRIES else width * HASH_BYTES


def read_tile_file(root: str, path: str) -> bytes | str:
    """Return a tile or bundle of a folder, or an error message as text."""
    return read_tile(partial(read_file, root), path)


def read_tile(read: Callable[[str, int], bytes | str], path: str) -> bytes | str:
    """Return a tile or bundle, unverified. `read` behaves like `read_file`.

    A mirror deletes a partial tile once its new checkpoint names a longer one, which begins with the same content.
    """
    level, index, width = parse_tile_path(path)
    data, tried_width = read(path, tile_file_limit(path)), width
    try:
        while data == FILE_MISSING and tried_width < TILE_WIDTH:
            note = read(CHECKPOINT, MAX_NOTE_BYTES)
            size = 0 if isinstance(note, str) else parse_checkpoint(parse_note(note).text).size
            if tile_width(level, index, size) <= tried_width:
                return FILE_MISSING
            tried_width = tile_width(level, index, size)
            longer = tile_path(level, index, tried_width)
            data = read(longer, tile_file_limit(longer))
        if isinstance(data, str) or tried_width == width:
            return data
        if level == ENTRIES:
            return encode_entry_bundle(decode_entry_bundle(data, tried_width)[:width])
    except Malformed:  # the archive has not simply grown
        return FILE_MISSING
    return data[: width * HASH_BYTES]
