"""Reads the entries of an archive in order, for reports that are computed from the log alone.

The checkpoint is verified under the policy. Each entry is proven against it before it is yielded.

`ledger.audit.run` verifies statements and executes them.
"""

from collections.abc import Callable, Iterator
from pathlib import Path

from comity._ledger.archive.export import CHECKPOINT
from comity._ledger.archive.files import read_file
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.errors import Malformed
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.note import MAX_NOTE_BYTES
from comity._ledger.tlog.policy import Policy, verify_checkpoint


def read_checkpoint(directory: Path | str, policy: Policy) -> Checkpoint:
    """Read an archive's checkpoint and verify it under a policy. Raises Malformed or Untrue."""
    return verify_checkpoint(_read(directory, CHECKPOINT, MAX_NOTE_BYTES), policy)


def read_entries(
    directory: Path | str, checkpoint: Checkpoint, progress: Callable[[int, int], None] | None = None
) -> Iterator[bytes]:
    """Yield every entry up to the checkpoint. Raises Malformed for a bad file, and Untrue for an altered one."""
    yield from VerifiedLog(ArchiveFolder(directory), checkpoint).entries(progress)


def _read(directory: Path | str, path: str, max_bytes: int) -> bytes:
    data = read_file(str(directory), path, max_bytes)
    if isinstance(data, str):
        raise Malformed("bad_archive", f"{path} {data}")
    return data
