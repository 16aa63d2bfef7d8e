"""Updates a trust file from a gateway or an archive, which need not be trusted. The light install is enough."""

import time
from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256
from pathlib import Path
from typing import Any, NamedTuple

from comity._api.client.static_archive import ArchiveUnreachable, log_at
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.shell_commands import command
from comity._ledger.archive.proofs import ArchiveFolder, NoTrustFile
from comity._ledger.archive.trust import TrustSource, TrustUpdate, update_trust
from comity._ledger.atomic_files import replace_file, write_new_file
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.paths import is_dir
from comity._ledger.time_format import time_text
from comity._ledger.tlog.trust import MAX_TRUST_BYTES, TrustFile, parse_trust_file

RETRY_PAUSE_S = 0.5


def _write_update(file: Path, out: Path | None, before: TrustFile, after: TrustFile) -> None:
    try:
        if out is not None:
            write_new_file(out, after.encode())
        elif after != before:
            # Another update may have finished meanwhile; writing an older result would roll it back.
            if file.read_bytes() != before.encode():
                raise UnavailableError(f"{file}: was changed during the update: run the command again")
            replace_file(file, after.encode())
    except FileExistsError:
        raise UsageError(f"{out}: exists already; nothing is overwritten") from None
    except OSError as error:
        raise UnavailableError(f"{out or file}: {error.strerror or error}") from error


def _age_text(age_s: int) -> str:
    for unit, length_s in (("days", 86_400), ("hours", 3600), ("minutes", 60)):
        if age_s >= 2 * length_s:
            return f"{age_s // length_s} {unit}"
    return f"{age_s} s"


class _RecordedSource:
    """A source that keeps what it last showed: asked again, a dishonest one could show something else."""

    def __init__(self, source: TrustSource) -> None:
        self._source = source
        self.shown: dict[str, bytes] = {}

    def checkpoint(self) -> bytes:
        self.shown["checkpoint"] = self._source.checkpoint()
        return self.shown["checkpoint"]

    def trust_file(self) -> bytes:
        self.shown["offered.trust"] = self._source.trust_file()
        return self.shown["offered.trust"]

    def __getattr__(self, name: str) -> Any:
        return getattr(self._source, name)


def _save_evidence(beside: Path, held: TrustFile, source: _RecordedSource) -> str:
    """Save both trust files and the source's checkpoint, and return what to do with them."""
    files = {"held.trust": held.encode(), **source.shown}
    # Named by the two files, so that a daily job does not save the same evidence again.
    name = sha256(files["held.trust"] + files["offered.trust"]).hexdigest()[:12]
    folder = beside.with_name(f"{beside.name}.evidence-{name}")
    try:
        folder.mkdir(exist_ok=True)
        for name, data in files.items():
            replace_file(folder / name, data)
    except OSError as error:
        return f"the evidence could not be saved in {folder}: {error.strerror or error}. Use --out in another folder"
    check = command("trust", "compare", folder / "held.trust", folder / "offered.trust")
    return f"send the evidence in {folder} to your authority; anybody can check it with: {check}"


def read_trust_file(path: Path) -> TrustFile:
    """Return the verified trust file at a path. An invalid one is a usage error."""
    data = read_small_file(path, MAX_TRUST_BYTES)
    try:
        return parse_trust_file(data)
    except LedgerError as error:
        plain = data.startswith((b"log ", b"#")) and b"\nquorum " in data
        advice = ". This is a plain policy file: make a trust file with comity trust create" if plain else ""
        raise UsageError(f"{path}: {error}{advice}") from error


def _is_url(location: str) -> bool:
    return location.lower().startswith(("http://", "https://"))


def open_source(location: str) -> TrustSource:
    """Return the log of a gateway or an archive. Use it inside `reading`."""
    if _is_url(location):
        return log_at(location)
    if not is_dir(location):
        raise UnavailableError(f"{location}: expected an archive's folder, or a URL that begins with https://")
    return ArchiveFolder(location)


@contextmanager
def reading(location: str) -> Iterator[None]:
    """Raise the right ProcedureError if a source is unavailable, or shows something invalid."""
    try:
        yield
    except ArchiveUnreachable as error:
        raise UnavailableError(str(error)) from error
    except NoTrustFile as error:
        raise UnavailableError(f"{location}: {error}") from error
    except (Malformed, Untrue) as error:
        raise RefusedError(f"{location}: {error}") from error


def update_with_retries(
    before: TrustFile, source: TrustSource, wait_s: float, *, accept_further: str = ""
) -> TrustUpdate:
    """Update from a source, and wait for one whose checkpoint or membership is ahead of its key history."""
    until_s = time.monotonic() + wait_s
    while True:
        try:
            done = update_trust(before, source, accept_further=accept_further)
            if not done.is_incomplete or time.monotonic() >= until_s:
                return done
        except Untrue as error:
            if error.code != "steps_withheld" or time.monotonic() >= until_s:
                raise
        time.sleep(RETRY_PAUSE_S)


class FileUpdate(NamedTuple):
    before: TrustFile
    done: TrustUpdate
    age_s: int  # of the source's checkpoint
    cosigned: str  # its time and age, in words


def update_file(
    file: Path, location: str, out: Path | None, wait_s: int, max_age_s: int | None, accept_further: str
) -> FileUpdate:
    """Update a trust file in place, or into `out`. If the source contradicts it, save the evidence and raise."""
    before = read_trust_file(file)
    with reading(location):
        source = _RecordedSource(open_source(location))
        try:
            done = update_with_retries(
                before,
                source,
                wait_s if _is_url(location) else 0,
                accept_further="".join(accept_further.lower().split()),
            )
        except Untrue as error:
            if error.code == "steps_withheld" and before.majority:
                older = "If the ledger's validators do not require a majority, create the file with --any-validator"
                raise RefusedError(f"{location}: {error}. {older}") from error
            if error.code not in ("trust_fork", "signer_replaced"):
                raise
            raise RefusedError(f"{location}: {error}\n{_save_evidence(out or file, before, source)}") from error
    age_s = max(0, int(time.time()) - done.cosigned_at_s)
    cosigned = f"cosigned {time_text(done.cosigned_at_s)}, {_age_text(age_s)} ago"
    if max_age_s is not None and age_s > max_age_s:
        expected = f"expected at most {max_age_s} seconds: use another source"
        raise RefusedError(f"{location}: source_too_old: its newest checkpoint was {cosigned}; {expected}")
    _write_update(file, out, before, done.trust)
    return FileUpdate(before, done, age_s, cosigned)
