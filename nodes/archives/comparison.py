"""Decides whether two archives have one history, for `comity evidence compare`.

The answer is computed from the entries, after they have been verified against their checkpoints. Hash tiles are not
used, because nothing has verified them.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from comity._api.runtime.input_files import read_policy
from comity._api.runtime.progress import ProgressBars
from comity._ledger.archive.entries import read_checkpoint, read_entries
from comity._ledger.errors import LedgerError
from comity._ledger.merkle import Frontier, leaf_hash
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.archives.reading import archive_errors, require_folder


@dataclass(frozen=True, slots=True)
class Comparison:
    shorter: Path
    longer: Path
    shorter_head: Checkpoint
    longer_head: Checkpoint
    # The root of as many entries of the longer archive as the shorter one has.
    prefix_root: bytes

    @property
    def is_one_history(self) -> bool:
        return (self.shorter_head.origin, self.shorter_head.root) == (self.longer_head.origin, self.prefix_root)

    @property
    def sentence(self) -> str:
        low, high, both = self.shorter_head, self.longer_head, f"{self.shorter} and {self.longer}"
        if low.origin != high.origin:
            return f"no: {both} are of different ledgers, {low.origin} and {high.origin}"
        if not self.is_one_history:
            return f"no: {both} differ within their first {low.size} entries"
        more = f", and {self.longer} has {high.size - low.size} more" if high.size > low.size else ""
        return f"yes: {both} have one history: the same {low.size} entries{more}"

    def as_dict(self) -> dict[str, object]:
        archives = [
            {"archive": str(path), "origin": head.origin, "size": head.size, "root": head.root.hex()}
            for path, head in ((self.shorter, self.shorter_head), (self.longer, self.longer_head))
        ]
        return {"one_history": self.is_one_history, "archives": archives}


def compare_archives(archives: Sequence[Path], policy_paths: Sequence[Path], progress: ProgressBars) -> Comparison:
    """Verify and compare two archives. Raises ProcedureError if one is invalid or unavailable."""
    found = sorted((*_size_and_policy(archive, policy_paths), archive) for archive in archives)
    (_, shorter_policy, shorter), (_, longer_policy, longer) = found
    low, _ = _verify(shorter, shorter_policy, 0, progress)
    high, prefix_root = _verify(longer, longer_policy, low.size, progress)
    if high.size < low.size:  # the shorter archive has grown past the other one meanwhile
        return compare_archives(archives, policy_paths, progress)
    return Comparison(shorter, longer, low, high, prefix_root)


def _verify(directory: Path, policy_path: Path, prefix_size: int, progress: ProgressBars) -> tuple[Checkpoint, bytes]:
    """Check all entries against a cosigned checkpoint. Return that, and the root of the first `prefix_size` entries."""
    policy, prefix = parse_policy(read_policy(policy_path)), Frontier()
    require_folder(directory)
    with archive_errors(directory), progress("entries") as step:
        checkpoint = read_checkpoint(directory, policy)
        for index, entry in enumerate(read_entries(directory, checkpoint, step)):
            if index < prefix_size:
                prefix.append(leaf_hash(entry))
    return checkpoint, prefix.root()


def _size_and_policy(archive: Path, policy_paths: Sequence[Path]) -> tuple[int, Path]:
    """Return an archive's size and a policy that accepts it. If none does, reading it under the first says why."""
    for path in policy_paths:
        policy = parse_policy(read_policy(path))
        with suppress(LedgerError):
            return read_checkpoint(archive, policy).size, path
    return 0, policy_paths[0]
