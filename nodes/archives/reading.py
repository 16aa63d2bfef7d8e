"""Opens an archive's verified log and its folder of states, and gives each error of reading them one meaning."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from comity._api.runtime.failures import ProcedureError, RefusedError, UnavailableError, UsageError
from comity._ledger.archive.entries import read_checkpoint
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.audit.periods.states import KeptStates, WrongState, default_folder
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.paths import is_dir
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import Policy


def states_of(directory: Path, folder: Path | None) -> KeptStates:
    if folder is not None and folder.resolve().is_relative_to(directory.resolve()):
        raise UsageError(
            f"{folder} is inside the archive, which must contain no other files: choose a folder outside it"
        )
    return KeptStates(folder or default_folder(directory))


def require_folder(directory: Path) -> None:
    if not is_dir(directory):
        raise UnavailableError(f"{directory}: there is no such directory")


@contextmanager
def archive_errors(directory: Path | str, wrong_state: type[ProcedureError] = UsageError) -> Iterator[None]:
    """Raise each error of reading an archive as the error that tells the user whose fault it is."""
    try:
        yield
    except WrongState as error:
        advice = "`comity state verify` names the first wrong file. Replace it, or delete it and those after it"
        raise wrong_state(f"{error}. {advice}") from error
    except Misuse as error:
        raise UsageError(str(error)) from error
    except StoreUnavailable as error:
        raise UnavailableError(str(error)) from error
    except LedgerError as error:
        raise RefusedError(f"{directory}: {str(error).replace(f'{directory}: ', '')}") from error
    except OSError as error:
        raise UnavailableError(f"{error.filename or directory}: {error.strerror or error}") from error


def verified_log(directory: Path, policy: Policy) -> tuple[VerifiedLog, Checkpoint]:
    require_folder(directory)
    checkpoint = read_checkpoint(directory, policy)
    return VerifiedLog(ArchiveFolder(directory), checkpoint), checkpoint
