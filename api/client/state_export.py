"""Downloads the ledger's present state from a gateway into a folder of states.

Nothing that the gateway says is believed. The state is stored only if it hashes to the root in a block record, and that
record is proven to be in a checkpoint that is final under the caller's policy.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

from comity._ledger.audit.periods.export import proven_record
from comity._ledger.audit.periods.states import KeptStates, Record, with_paths
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.state.statestream import records_in
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.entry import BlockRecord

if TYPE_CHECKING:
    from comity._api.client.http import Client

_SIZE_BYTES = 8
_FINALITY_POLLS, _POLL_S = 60, 0.5
_PROGRESS_STEPS = 256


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
    data = client._run(client._driver.octets(f"/v1/state{query}", authenticated=True))
    if len(data) < _SIZE_BYTES:
        raise Malformed("bad_state_chunk", "a page of the state is truncated")
    return int.from_bytes(data[:_SIZE_BYTES], "big"), data[_SIZE_BYTES:]
