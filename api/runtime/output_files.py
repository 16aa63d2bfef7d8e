"""Creates the files that users name, and never overwrites one."""

from pathlib import Path

from comity._api.runtime.failures import UnavailableError, UsageError
from comity._ledger.atomic_files import write_new_file
from comity._ledger.paths import exists


def write_new(path: Path, data: bytes, mode: int = 0o644) -> None:
    """Create a file atomically. Raises ProcedureError, and leaves nothing behind, if it exists or cannot be written."""
    try:
        write_new_file(path, data, mode)
    except FileExistsError:
        raise UsageError(f"{path}: already exists; nothing is overwritten") from None
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error


def write_all_or_none(*files: tuple[Path, bytes, int]) -> None:
    """Create several files, each given as (path, data, mode): all of them or none. Raises like `write_new`."""
    for path, _, _ in files:
        if exists(path, follow_symlinks=False):
            raise UsageError(f"{path}: already exists; nothing is overwritten")
    written: list[Path] = []
    try:
        for path, data, mode in files:
            write_new(path, data, mode)
            written.append(path)
    except BaseException:  # remove the partial set, even after an interrupt
        for path in written:
            path.unlink(missing_ok=True)
        raise
