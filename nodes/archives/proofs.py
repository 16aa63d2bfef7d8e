"""Proves a statement from an archive in a folder or on a web server."""

from comity._api.client.static_archive import ArchiveSite, ArchiveUnreachable
from comity._api.runtime.failures import RefusedError, UnavailableError
from comity._api.runtime.progress import ProgressBars
from comity._ledger.archive.proofs import ArchiveFolder, prove_entry, prove_statement
from comity._ledger.errors import LedgerError
from comity._ledger.paths import is_dir
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.proof import format_proof


def prove_from_archive(archive: str, policy: bytes, id_or_entry: str | int, bars: ProgressBars) -> tuple[bytes, bytes]:
    source = ArchiveSite(archive) if archive.startswith(("http://", "https://")) else ArchiveFolder(archive)
    if isinstance(source, ArchiveFolder) and not is_dir(archive):
        raise UnavailableError(f"{archive}: there is no such folder")

    try:
        note, trusted = source.checkpoint(), parse_policy(policy)
        if isinstance(id_or_entry, int):
            found, raw = prove_entry(source, note, trusted, id_or_entry)
        else:
            with bars("entries") as progress:
                found, raw = prove_statement(source, note, trusted, bytes.fromhex(id_or_entry), progress)
    except LedgerError as error:
        raise RefusedError(f"{archive}: {error}") from error
    except ArchiveUnreachable as error:
        raise UnavailableError(str(error)) from error
    return format_proof(found), raw
