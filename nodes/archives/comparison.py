"""Decides whether two archives have one history, for `comity evidence compare`.

The answer is computed from the entries, after they have been verified against their checkpoints. Hash tiles are not
used, because nothing has verified them.
"""

from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import islice
from pathlib import Path

from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._api.runtime.input_files import read_policy
from comity._ledger.archive.entries import read_checkpoint, read_entries
from comity._ledger.errors import LedgerError
from comity._ledger.merkle import Frontier, leaf_hash
from comity._ledger.paths import is_dir
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.cli.offline import read_archive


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


def compare_archives(archives: Sequence[Path], policy_paths: Sequence[Path]) -> Comparison:
    """Verify and compare two archives. Exit with an error if one is invalid or unavailable."""
    found = sorted((*_size_and_policy(archive, policy_paths), archive) for archive in archives)
    (_, shorter_policy, shorter), (_, longer_policy, longer) = found
    low = read_archive(shorter, shorter_policy, None, _read_all)
    prefix = Frontier()

    def hash_prefix(entries: Iterator[bytes], size: int) -> None:
        for entry in islice(entries, low.size):
            prefix.append(leaf_hash(entry))
        _read_all(entries, size)

    high = read_archive(longer, longer_policy, None, hash_prefix)
    if high.size < low.size:  # the shorter archive has grown past the other one meanwhile
        return compare_archives(archives, policy_paths)
    return Comparison(shorter, longer, low, high, prefix.root())


def _read_all(entries: Iterator[bytes], _: int) -> None:
    deque(entries, maxlen=0)


def _size_and_policy(archive: Path, policy_paths: Sequence[Path]) -> tuple[int, Path]:
    """Return an archive's size and a policy that accepts it. If none does, reading it under the first says why."""
    for path in policy_paths:
        policy = parse_policy(read_policy(path))
        with suppress(LedgerError):
            return read_checkpoint(archive, policy).size, path
    return 0, policy_paths[0]


def _read_archive(
    directory: Path, policy_path: Path, size: int | None, take: Callable[[Iterator[bytes], int], None]
) -> Checkpoint:
    """Call `take` with an archive's entries and the number of them to use, and return the archive's checkpoint.

    Exit with an error if the entries do not match a checkpoint that both authorities cosigned.
    """
    policy = parse_policy(read_policy(policy_path))
    if not is_dir(directory):
        raise UnavailableError(f"{directory}: there is no such directory")
    try:
        checkpoint = read_checkpoint(directory, policy)
    except LedgerError as error:
        raise RefusedError(f"{directory}: {error}") from error
    wanted = checkpoint.size if size is None else size
    if wanted > checkpoint.size:
        raise UsageError(f"--size: expected at most {checkpoint.size}, got {wanted}")
    try:
        with progress_bar("entries") as progress:
            take(read_entries(directory, checkpoint, progress), wanted)
    except StoreUnavailable as error:
        raise UnavailableError(str(error)) from error
    except LedgerError as error:
        raise RefusedError(f"{directory}: {error}") from error
    return checkpoint
