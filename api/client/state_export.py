"""Downloads the ledger's present state, or those of a gateway's backup, into a folder of states.

Nothing that the gateway says is believed. The present state is stored only if it hashes to the root in a block record,
and that record is proven to be in a checkpoint that is final under the caller's policy. A month's state is verified in
the same way, and a segment's by each audit that uses it.
"""

import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from io import BytesIO
from pathlib import Path
from typing import TYPE_CHECKING

from comity._api.client.errors import NotFound
from comity._ledger.archive.reader import VerifiedLog
from comity._ledger.atomic_files import PRIVATE_FOLDER_MODE
from comity._ledger.audit.hashed_file import HashedFile, private_file
from comity._ledger.audit.periods.export import due_month_end, month_ends, open_segments, proven_record
from comity._ledger.audit.periods.states import KeptStates, Record, WrongState, with_paths
from comity._ledger.audit.saved_states import STATES, SavedStatesHeader
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.merkle import leaf_hash
from comity._ledger.state.statestream import records_in
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord

if TYPE_CHECKING:
    from comity._api.client.http import Client

_SIZE_BYTES = 8
_FINALITY_POLLS, _POLL_S = 60, 0.5
_PROGRESS_STEPS = 256
# Bounds what a gateway can write to the disk in one run, by the size of the cosigned log.
MAX_STATES_BYTES_PER_ENTRY = 4096


class StatesDownload:
    """Fetches the files that a folder of states lacks. `run` raises LedgerError, OSError and the client's errors."""

    def __init__(
        self, client: Client, kept: KeptStates, log: VerifiedLog, progress: Callable[[int, int], None]
    ) -> None:
        self._client = client
        self._kept = kept
        self._log = log
        self._progress = progress
        self._room_bytes = MAX_STATES_BYTES_PER_ENTRY * log.size

    def run(self) -> None:
        if due_month_end(self._kept, self._log) is None:
            return
        for fetch in (self._fetch_months, self._fetch_segments):
            with suppress(NotFound):  # the gateway has no backup, or that has not reached the last month yet
                fetch(self._kept, self._log)

    def _fetch_months(self, kept: KeptStates, log: VerifiedLog) -> None:
        for size in month_ends(log, kept.latest(log.size)):
            self._fetch(kept.path(size))
            try:
                kept.verify(size, log.record_before(size))
            except WrongState:
                kept.path(size).unlink()
                raise
            self._progress(size, log.size)

    def _fetch_segments(self, kept: KeptStates, log: VerifiedLog) -> None:
        saved, index = open_segments(kept, log), kept.folder / STATES
        offered = SavedStatesHeader.read(HashedFile(BytesIO(self._page(index, 0)), index), index)
        if (
            saved.writable
            and offered.genesis == leaf_hash(log.genesis.encode())
            and saved.end < offered.end <= log.size
        ):
            present = set(() if saved.header is None else saved.header.spans)
            for begin, end in offered.spans[1:]:  # the first segment begins with the empty state
                if (begin, end) not in present:
                    self._fetch(saved.path(begin))
                    self._progress(end, log.size)
            self._fetch(index)

    def _fetch(self, path: Path) -> None:
        page = self._page(path, 0)
        path.parent.mkdir(exist_ok=True, mode=PRIVATE_FOLDER_MODE)
        with private_file(path) as file:
            while page:
                self._room_bytes -= len(page)
                if self._room_bytes < 0:
                    raise Malformed("too_large", f"expected at most {MAX_STATES_BYTES_PER_ENTRY} bytes for each entry")
                file.write(page)
                page = self._page(path, file.tell())

    def _page(self, path: Path, offset: int) -> bytes:
        return self._client._download(f"/v1/states/{path.name}?offset={offset}")


def download_state(
    client: Client, checkpoint: Callable[[], Checkpoint], kept: KeptStates, progress: Callable[[int, int], None]
) -> tuple[int, BlockRecord]:
    """Store the state, and return its number of entries and its block record.

    `checkpoint` fetches and verifies the newest one. Raises LedgerError, OSError and the client's errors.
    """
    size, chunk = _page(client, "")
    for _ in range(_FINALITY_POLLS):
        if (final := checkpoint()).size >= size:
            break
        time.sleep(_POLL_S)
    else:
        raise StoreUnavailable(f"the state after {size} entries is not final yet: try again later")
    record = proven_record(client, final, size)
    kept.add(size, record, _records(client, size, chunk, progress))
    return size, record


def _records(client: Client, size: int, chunk: bytes, progress: Callable[[int, int], None]) -> Iterator[Record]:
    while chunk:
        try:
            records = list(with_paths(records_in(chunk)))
        except UnicodeDecodeError as error:
            raise Malformed("bad_state_chunk", "a key of the state is not UTF-8") from error
        yield from records
        last = records[-1][0]
        progress(last[0], _PROGRESS_STEPS)  # paths are evenly spread hashes
        page_size, chunk = _page(client, f"?size={size}&after={last.hex()}")
        if page_size != size:
            raise Untrue("state_differs", f"expected a page of the state after {size} entries, got {page_size}")


def _page(client: Client, query: str) -> tuple[int, bytes]:
    data = client._download(f"/v1/state{query}")
    if len(data) < _SIZE_BYTES:
        raise Malformed("bad_state_chunk", "a page of the state is truncated")
    return int.from_bytes(data[:_SIZE_BYTES], "big"), data[_SIZE_BYTES:]
