"""Keeps an error in what is derived from one record from stopping the index.

### Records that an index lacks

If an error keeps the index from storing a record's sums, dwell times or search terms, it leaves that part out.
`comity trade`, `traffic`, `dwell` and `find` then name each record that their answer may lack: in a warning, and with
`--json` in `set_aside`. The record and its certificate are not affected.

Sums and dwell times are tried again when the record changes. After an upgrade of Comity, an index that lacks anything
is built anew.
"""

import logging
from collections.abc import Callable

from comity._contracts.kernel.containment import ContainedError, is_machine_error
from comity._contracts.queries.archive_index import rows as table
from comity._contracts.release_history import current_release
from comity._ledger.archive.checked_store import CheckedStore

SUMS, DWELL_TIMES, SEARCH_TERMS = "sums", "dwell times", "search terms"

_log = logging.getLogger("comity.contracts.queries.archive_index")


class SetAsideRecords:
    """The records of which the index lacks a part, each by its key in the state."""

    def __init__(self, store: CheckedStore) -> None:
        self._store = store
        # For each part and record: the release that has set it aside.
        self._releases = {tuple(table.split_texts(key)): value for key, value in table.rows(store, table.SET_ASIDE)}

    @property
    def has_other_release(self) -> bool:
        return any(release != current_release() for release in self._releases.values())

    def has(self, part: str, record: str) -> bool:
        return (part, record) in self._releases

    def records(self, part: str) -> list[str]:
        return sorted(record for each, record in self._releases if each == part)

    def attempt(self, part: str, record: str, write: Callable[[], object]) -> bool:
        """Call a function that writes to the store. If it fails, undo its writes, set the part aside and return False.

        Errors of the store and of the machine are raised.
        """
        try:
            with self._store.undone_on_error():
                write()
        except Exception as error:
            if is_machine_error(error):
                raise
            contained = ContainedError.of(error)
            if not self.has(part, record):
                _log.warning("the index sets aside the %s of %s:\n%s", part, record, contained.traceback)
                self._releases[part, record] = current_release()
                table.save(self._store, table.SET_ASIDE + table.texts(part, record), current_release())
            return False
        return True

    def remove(self, part: str, record: str) -> None:
        if self._releases.pop((part, record), None) is not None:
            table.save(self._store, table.SET_ASIDE + table.texts(part, record), None)
