"""The part of a connector that keeps the tables of `api.tables` current."""

import json

from comity._api.connect.config import Tables
from comity._api.connect.session import Session
from comity._api.connect.store import Store
from comity._api.tables.updater import TablesTarget, TablesUpdater
from comity._ledger.errors import Misuse
from comity._ledger.tlog.checkpoint import Checkpoint


class TablesKeeper:
    """With `once`, it stops at the checkpoint that it sees first."""

    def __init__(self, tables: Tables, session: Session, store: Store, *, once: bool) -> None:
        if not session.reads_whole_log:
            raise Misuse(f"[tables] needs the key of customs or an auditor, which {session.me.id} is not")
        keys = session.secrets.envelope_keys if tables.sealed_values else ()
        target = TablesTarget(session.config.tables_file, tables.postgres, tables.schema, keys)
        self._updater = TablesUpdater(target, session.ledger.client)
        self._ledger = session.ledger
        self._store = store
        self._once = once
        self._checkpoint: Checkpoint | None = None

    def step(self) -> bool:
        """Return whether there is more to read at once."""
        if self._checkpoint is None or not self._once:
            self._checkpoint = self._ledger.checkpoint()
        has_read = self._updater.step(self._checkpoint)
        if self._store.meta("tables_size") != self._updater.size:
            self._store.set_meta("tables_size", self._updater.size)
        set_aside = json.dumps(sorted({each.record for each in self._updater.set_aside}))
        if self._store.meta("tables_set_aside", "[]") != set_aside:
            self._store.set_meta("tables_set_aside", set_aside)
        return has_read and self._updater.size < self._checkpoint.size

    def close(self) -> None:
        self._updater.close()
