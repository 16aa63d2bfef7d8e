"""Reads the tables that a gateway's folder and the shared database both have."""

from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager
from typing import Any

from comity._api.documents.attachments.erasure import parse_erasure
from comity._api.gateway.files.attachment_index import AttachmentIndex
from comity._api.gateway.files.opening_log import LoggedOpening
from comity._api.gateway.files.signed_rows import ERASURES, SignedRow
from comity._api.gateway.files.storage.file_format import MAX_STORED_BYTES
from comity._api.gateway.files.storage.losses import losses_in
from comity._api.gateway.files.storage.settings import WHERE_PAUSED

OPENINGS = "openings"
FIRST_BYTES = range(256)
_PAGE_ROWS = 5_000


class StateTables(ABC):
    """Whatever grows with the number of files is read one 256th at a time, by the first byte of the hash."""

    @abstractmethod
    def select(self, table: str, columns: str, rest: str = "", parameters: Sequence[object] = ()) -> list[Any]: ...

    @abstractmethod
    def hashes(self, first_byte: int) -> Iterator[bytes]:
        """List the stored files themselves, whatever the index says."""

    @abstractmethod
    def read_stored(self, sha256: bytes, length: int = MAX_STORED_BYTES + 1) -> bytes | None:
        """Return the start of a stored file, with its header, or None if it is absent."""

    @abstractmethod
    def is_quarantined(self, sha256: bytes) -> bool: ...

    @abstractmethod
    def open_index(self) -> AbstractContextManager[AttachmentIndex]:
        """Open the index for writing, which upgrades that of an earlier release."""

    def is_paused(self) -> bool:
        return bool(self.select("settings", "1", WHERE_PAUSED))

    def _select_part(self, table: str, columns: str, first_byte: int) -> list[Any]:
        bounds = bytes([first_byte]), bytes([first_byte]) + b"\xff" * 31
        return self.select(table, columns, "WHERE sha256 BETWEEN ? AND ?", bounds)

    def indexed(self, first_byte: int) -> set[bytes]:
        return {row[0] for row in self._select_part("files", "sha256", first_byte)}

    def ever_lost(self, first_byte: int) -> set[bytes]:
        """Return the files that were found lost or damaged at some time, and have not been deleted."""
        return {row[0] for row in self._select_part("lost_files", "sha256", first_byte)}

    def losses(self) -> list[str]:
        """Return the vanished files whose loss nobody has accepted."""
        return losses_in(row[0] for row in self.select("settings", "name"))

    def incomplete_erasures(self) -> list[str]:
        """Return the erased subjects about which there are files from before the erasure."""
        done = (row for row in self.signed(ERASURES) if row.done and parse_erasure(row.signed).erased is not None)
        # Photos that a gate or an officer has uploaded are about others, and erasing the sender keeps them.
        older = """
            WHERE stored_s < ? AND sha256 NOT IN (SELECT sha256 FROM pending_deletions) AND sha256 IN (
                SELECT sha256 FROM about WHERE subject = ?
                UNION SELECT sha256 FROM files WHERE sender = ? AND kind != 'photo'
            ) LIMIT 1
        """
        return sorted({row.subject for row in done if self.select("files", "1", older, (row.at_s, *[row.subject] * 2))})

    def deleted(self, first_byte: int) -> dict[bytes, int]:
        """Return the time at which each file was erased or expired."""
        return dict(self._select_part("deleted", "sha256, at_s", first_byte))

    def pending_deletions(self, first_byte: int) -> dict[bytes, int]:
        return dict(self._select_part("pending_deletions", "sha256, at_s", first_byte))

    def links(self, first_byte: int) -> set[tuple[str, bytes]]:
        """Return the pairs of a subject and a file about it."""
        return set(self._select_part("about", "subject, sha256", first_byte))

    def signed(self, table: str) -> list[SignedRow]:
        return [SignedRow(*row) for row in self.select(table, ", ".join(SignedRow._fields), "ORDER BY number")]

    def openings(self) -> Iterator[LoggedOpening]:
        columns, after = f"number, {', '.join(LoggedOpening._fields)}", 0
        while page := self.select(OPENINGS, columns, "WHERE number > ? ORDER BY number LIMIT ?", (after, _PAGE_ROWS)):
            yield from (LoggedOpening(*row[1:]) for row in page)
            after = page[-1][0]

    def cursor_key(self) -> bytes | None:
        return next((row[0] for row in self.select("keys", "key", "WHERE name = 'cursors'")), None)
