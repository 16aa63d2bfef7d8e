"""The sources that a file can be compared with: a gateway, or an archive in a folder or on a web server.

They only fetch or compute answers. `contracts.proofs.freshness.check` verifies each one. The light install is enough.
"""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

from comity._api.client.static_archive import ArchiveFileNotFound, ArchiveSite, ArchiveUnreachable, GatewayLog, log_at
from comity._contracts.proofs.verifier_types import Source, SourceUnavailable
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.verified_blocks import LogPosition, verified_blocks
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.paths import is_dir
from comity._ledger.state.freshness_proof import MAX_FRESHNESS_PROOF_BYTES, make_freshness_proof
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.entry import BlockRecord, parse_entry
from comity._ledger.tlog.note import MAX_NOTE_BYTES, parse_note
from comity._ledger.tlog.tiles import tile_path, tile_width

if TYPE_CHECKING:
    from comity._contracts.audit.state_from_archive import ArchivedState


@contextmanager
def open_source(location: str | Path) -> Iterator[Source]:
    """Open a gateway or an archive, to pass it in `Context.sources`. Use it in a `with` statement.

    No key is needed, and the source need not be trusted. A certificate or status proof is sent to a gateway whose
    history contains it. An archive is executed once, when the first file with records is compared.

    Args:
        location: The URL of a gateway or of an archive, or an archive's folder.

    Raises:
        SourceUnavailable: It cannot be reached, or is neither a gateway nor an archive.
    """
    location = str(location)
    is_url = location.lower().startswith(("http://", "https://"))
    if not is_url and not is_dir(location):
        raise SourceUnavailable(f"{location}: expected an archive's folder, or a URL that begins with https://")
    with ExitStack() as stack:
        try:
            log = log_at(location) if is_url else ArchiveFolder(location)
            source = _Gateway(location, log) if isinstance(log, GatewayLog) else _Archive(location, log, stack)
        except ArchiveUnreachable as error:
            raise SourceUnavailable(str(error)) from error
        except (LedgerError, ValueError) as error:
            raise SourceUnavailable(f"{location}: {error}") from error
        yield source


@contextmanager
def _reaching() -> Iterator[None]:
    try:
        yield
    except ArchiveUnreachable as error:
        raise SourceUnavailable(str(error)) from error


class _Log:
    """The checkpoint and the tiles of hashes, which every source shows to everybody."""

    def __init__(self, location: str, log: ArchiveFolder | ArchiveSite) -> None:
        self.location = location
        self._log = log
        self._note = log.checkpoint()
        self.origin = parse_checkpoint(parse_note(self._note).text).origin

    def tile(self, path: str) -> bytes:
        with _reaching():
            return self._log.tile(path)


class _Gateway(_Log):
    def __init__(self, location: str, log: GatewayLog) -> None:
        super().__init__(location, log)
        self._api = log._api
        self._site = log

    def checkpoints(self) -> Iterator[bytes]:
        with _reaching():
            # Read anew for each file: a program may keep the source open for long.
            yield self._site.checkpoint()
            with suppress(ArchiveFileNotFound):
                yield self._site._get("further/checkpoint", MAX_NOTE_BYTES)

    def freshness_proof(self, file: bytes, note: bytes) -> bytes:
        with _reaching():
            try:
                return self._api._get("freshness-proofs?standings=true", MAX_FRESHNESS_PROOF_BYTES, body=file)
            except ArchiveFileNotFound as error:
                raise SourceUnavailable(
                    f"{self.location}: this gateway cannot say whether a record has changed: its operator "
                    "has closed that route; use another gateway, or an archive"
                ) from error


class _Archive(_Log):
    """An archive, as of the checkpoint that it had when it was opened."""

    default_max_age_s = 86_400  # nothing in an archive tells a quiet ledger from an old copy

    def __init__(self, location: str, log: ArchiveFolder | ArchiveSite, stack: ExitStack) -> None:
        super().__init__(location, log)
        self._stack = stack
        self._checkpoint = parse_checkpoint(parse_note(self._note).text)
        self._executed: tuple[ArchivedState, BlockRecord] | None = None

    def checkpoints(self) -> Iterator[bytes]:
        yield self._note

    def freshness_proof(self, file: bytes, note: bytes) -> bytes:
        from comity._contracts.proofs.freshness.records import proven_records

        def read_tile(level: int, index: int, _: int) -> bytes:
            return self.tile(tile_path(level, index, tile_width(level, index, self._checkpoint.size)))

        held = proven_records(file)
        state, block = self._executed = self._executed or self._execute()
        keys = held.to_compare(has_rows_now=bool(held.trip_key and state.get(held.trip_key)))
        return make_freshness_proof(held.tree.size, note, block, map(state.prove, keys), read_tile)

    def _execute(self) -> tuple[ArchivedState, BlockRecord]:
        """Return the state at the checkpoint, and its block record. An archive has entries, but no state."""
        from comity._contracts.audit.state_from_archive import ArchivedState

        last = b""

        def entries() -> Iterator[bytes]:
            nonlocal last
            for blocks, _ in verified_blocks(self, self._checkpoint, LogPosition()):
                for block in blocks:
                    last = block.record.encode()
                    yield from (*block.entries, last)

        state = self._stack.enter_context(ArchivedState())
        state.read(entries(), self._checkpoint.size)
        record = parse_entry(last)
        if not isinstance(record, BlockRecord):
            raise Untrue("archive_differs", "the archive has no block")
        return state, record
