"""Searches an archive for `comity find`, with the same lookup code that gateways use.

It returns results only after it has verified the entries against the checkpoint that both authorities cosigned. The
results equal those that a gateway gives an auditor at the same log size.
"""

import asyncio
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from itertools import islice
from pathlib import Path
from typing import Any, NamedTuple

from comity._api.gateway.access.viewers import Principal, Viewers
from comity._api.gateway.records.lookup import LookupPosition, look_up, parse_queries
from comity._api.gateway.records.reliance import RelianceQuery, reliance_page
from comity._api.protocol.problems import Problem
from comity._api.runtime.failures import UsageError
from comity._api.runtime.input_files import read_policy
from comity._api.runtime.progress import Feedback
from comity._contracts.catalogue import read_record
from comity._contracts.kernel.containment import is_machine_error
from comity._contracts.queries.archive_index.set_aside import SEARCH_TERMS
from comity._contracts.queries.reliance import END_OF_TIME_MS, merge_crossings
from comity._contracts.views import declaration_view
from comity._nodes.archives.index import IndexedArchive

_READER = Principal("", "", frozenset(), sees_all=True, kid=b"")


class ArchiveMatch(NamedTuple):
    """A matching record, like the gateway's `FoundRecord`. `position` sorts records in order of creation."""

    position: bytes
    key: str
    first_entry: int
    last_entry: int


class ArchiveMatchPage(NamedTuple):
    found: Sequence[ArchiveMatch]
    more: bool
    size: int


class ArchiveLookup:
    """Offers the search methods of a gateway client, but reads an archive."""

    def __init__(self, directory: Path, policy_path: Path, archive: IndexedArchive) -> None:
        self._directory = directory
        self._policy_path = policy_path
        self._archive = archive
        self._reach_ms = archive.reach_ms

    def find(self, identifier: str, *, kind: str = "", page_items: int = 100) -> Iterator[dict[str, Any]]:
        """Yield every record that an identifier belongs to, newest first. Without `kind`, the kind is detected."""
        try:
            questions = parse_queries({kind: identifier} if kind else {}, "" if kind else identifier)
        except Problem as problem:
            raise UsageError(problem.detail) from problem
        at: LookupPosition | None = LookupPosition()
        while at is not None:
            page = asyncio.run(look_up(_ArchiveSource(self), _UnrestrictedAccess(), _READER, questions, at, page_items))
            yield from page.found
            at = page.next

    def _reliance(self, signer: str, kid: str, from_ms: int | None, until_ms: int | None) -> dict[str, Any]:
        """Return the crossings that relied on a signer, as a gateway's client does."""
        query = RelianceQuery(signer, kid.lower(), from_ms or 0, until_ms or END_OF_TIME_MS)
        unreadable = []

        @contextmanager
        def skipping(key: str) -> Iterator[None]:
            try:
                yield
            except Exception as error:
                if is_machine_error(error):
                    raise
                unreadable.append(key)

        rows = []
        after: bytes | None = b""
        while after is not None:
            try:
                page, after = asyncio.run(reliance_page(_ArchiveSource(self), query, after, skipping))
            except Problem as problem:
                raise UsageError(problem.detail) from problem
            rows += page
        is_incomplete = bool(self.name_missing() or unreadable)
        return {**query._asdict(), "crossings": merge_crossings(rows), "incomplete": is_incomplete}

    def name_missing(self) -> dict[str, list[str]]:
        """Warn of each record that a search may miss. Return the member that names them in JSON, if any."""
        return self._archive.name_missing(SEARCH_TERMS)

    def certificate(self, mrn: str) -> bytes:
        """Build and verify the crossing certificate of a movement."""
        from comity._api.documents.certificates.builder import certificate_of_index

        archive, policy = self._archive, read_policy(self._policy_path)
        return archive.ask(lambda index: certificate_of_index(self._directory, policy, archive.note, index, mrn))

    def declaration(self, ucr: str) -> dict[str, Any]:
        """Return the current record of a declaration that was found, in the form in which a gateway gives it."""
        _, record = read_record("declaration", self.record(f"declaration/{ucr}") or b"")
        return {"record": dict(declaration_view(record))}

    def record(self, key: str) -> bytes | None:
        return self._archive.ask(lambda index: index.get(key))

    def page(self, kind: str, identifier: str, after: bytes, limit: int) -> ArchiveMatchPage:
        rows = self._archive.ask(lambda index: list(islice(index.matches(kind, identifier, after), limit + 1)))
        return ArchiveMatchPage([ArchiveMatch(*row) for row in rows[:limit]], len(rows) > limit, self._archive.size)


class _ArchiveSource:
    """Adapts an archive to the interface through which the lookup queries validators."""

    def __init__(self, archive: ArchiveLookup) -> None:
        self._archive = archive

    async def find(self, kind: str, identifier: str, after: bytes, limit: int) -> ArchiveMatchPage:
        return self._archive.page(kind, identifier, after, limit)

    async def records(self, keys: Iterable[str]) -> dict[str, bytes]:
        return {key: raw for key in keys if (raw := self._archive.record(key)) is not None}


class _UnrestrictedAccess:
    """Access rules for an archive: its holder may see every record."""

    async def may_see_declaration(self, principal: Principal, ucr: str) -> bool:
        return principal.sees_all

    async def declarations_viewers(self, declarations: Sequence[Any]) -> list[Viewers]:
        return [Viewers()] * len(declarations)

    async def movements_viewers(self, movements: Sequence[Any]) -> list[Viewers]:
        return [Viewers()] * len(movements)


@contextmanager
def open_archive(
    directory: Path, policy_path: Path, feedback: Feedback, index_folder: Path | None = None, *, keep_index: bool = True
) -> Iterator[ArchiveLookup]:
    """Verify and index an archive's new entries, and yield a lookup. Raises ProcedureError if they are invalid."""
    with closing(IndexedArchive(directory, policy_path, feedback, None, index_folder, keep_index)) as archive:
        yield ArchiveLookup(directory, policy_path, archive)
