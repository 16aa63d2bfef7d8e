"""Calls of a validator's parts, in the form that they had up to release 0.11.0.

Storage and catching up opened the indexes themselves. Their caller now supplies them.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from comity.compat._aliases import adapts

_Current = Callable[..., Any]
_OPEN_STORES = "comity._nodes.validator.storage.open_stores"
_RESTORE_ARCHIVE = "comity._nodes.validator.statesync.restore_archive"


@adapts(f"{_OPEN_STORES}:open_stores")
def _open_stores(current: _Current, config: Any, identity: Any, environment: Any, clock: Any = None) -> Any:
    from comity._nodes.validator.indexes.block_indexes import open_all_indexes

    return current(config, identity, environment, open_indexes=partial(open_all_indexes, clock=clock))


@adapts(f"{_RESTORE_ARCHIVE}:restore")
def _restore(current: _Current, archive: Any, config: Any, identity: Any, policy: Any, **others: Any) -> Any:
    from comity._nodes.validator.indexes.block_indexes import open_without_lists

    return current(archive, config, identity, policy, open_indexes=open_without_lists, **others)


@adapts(f"{_RESTORE_ARCHIVE}:verify_by_reexecution")
def _verify_by_reexecution(
    current: _Current, entries: Any, size: Any, root: Any, genesis: Any, store: Any, pool: Any, name: Any
) -> None:
    from comity._nodes.validator.indexes.block_indexes import open_without_lists

    current(entries, size, root, genesis, store, pool, name, open_indexes=open_without_lists)


@adapts("comity._nodes.validator.statesync.snapshots:SnapshotService.__init__")
def _snapshot_service(
    current: _Current, self: Any, config: Any, identity: Any, stores: Any, environment: Any, **others: Any
) -> None:
    from comity._nodes.validator.indexes.block_indexes import open_without_lists
    from comity._nodes.validator.indexes.record_index import index_keys

    indexes = {"index_keys": index_keys, "open_indexes": open_without_lists}
    current(self, config, identity, stores, environment, **indexes, **others)
