"""Remembers the records that an index could not derive, store or read back, so that no answer lacks one silently.

PREFIX record key NUL part   ->   the release that failed
"""

from collections.abc import Mapping

import structlog

from comity._contracts.kernel.containment import ContainedError, is_machine_error
from comity._contracts.release_history import current_release
from comity._ledger.store.interface import Store

# The parts that fail separately. A gateway shows these names to officers.
LISTS, TOTALS, SEARCH, DWELL_TIMES = "lists", "totals", "search", "dwell times"

Writes = dict[bytes, bytes | None]
PartsByRecord = Mapping[str, tuple[str, ...]]


class SetAsideRecords:
    """The records that one index has set aside. Any thread may read them, but only the executing one may change them.

    `add` and `remove` return writes, which the index stores together with its own. It then calls `written`.
    """

    def __init__(self, store: Store, prefix: bytes) -> None:
        self._prefix = prefix
        self._stored = dict(store.iterate(prefix, prefix + b"\xff"))
        # By record key, in order: the parts that lack the record. It is replaced, and never changed, for the readers.
        self.parts: PartsByRecord = self._parts_by_record()

    def lacking_in(self, part: str) -> list[str]:
        """Return the keys of the records that a part lacks, in order."""
        return [key for key, parts in self.parts.items() if part in parts]

    def has_other_release(self) -> bool:
        """Return whether another release has set any of them aside, so that this one may succeed."""
        return any(release != current_release().encode() for release in self._stored.values())

    def add(self, key: str, part: str, error: Exception) -> Writes:
        """Return the writes that set a record aside after an error. An error of the machine is raised instead."""
        if is_machine_error(error):
            raise error
        contained = ContainedError.of(error)
        mark = self._mark(key, part)
        release = current_release().encode()
        # A truck's record changes every minute, so only its first failure under a release is logged.
        if self._stored.get(mark) == release:
            return {}
        structlog.get_logger().error(
            "record_set_aside", record=key, part=part, error=contained.name, traceback=contained.traceback
        )
        return {mark: release}

    def remove(self, key: str, part: str) -> Writes:
        """Return the writes that note that a part has the record."""
        return {self._mark(key, part): None} if part in self.parts.get(key, ()) else {}

    def written(self, writes: Mapping[bytes, bytes | None]) -> None:
        """Take over the changes among an index's writes, once they are stored."""
        changes = {key: value for key, value in writes.items() if key.startswith(self._prefix)}
        if changes:
            merged = {**self._stored, **changes}
            self._stored = {key: value for key, value in merged.items() if value is not None}
            self.parts = self._parts_by_record()

    def _mark(self, key: str, part: str) -> bytes:
        return self._prefix + f"{key}\x00{part}".encode()

    def _parts_by_record(self) -> dict[str, tuple[str, ...]]:
        found: dict[str, tuple[str, ...]] = {}
        for mark in sorted(self._stored):
            key, _, part = mark.removeprefix(self._prefix).decode().partition("\x00")
            found[key] = (*found.get(key, ()), part)
        return found


def parts_lacking(*indexes: SetAsideRecords) -> dict[str, tuple[str, ...]]:
    """Return, by record key, the parts of all these indexes that lack the record."""
    found: dict[str, tuple[str, ...]] = {}
    for index in indexes:
        for key, parts in index.parts.items():
            found[key] = (*found.get(key, ()), *parts)
    return found
