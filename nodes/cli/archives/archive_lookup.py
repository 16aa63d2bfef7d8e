"""Searches an archive for `comity find`, with the same lookup code that gateways use.

It returns results only after it has verified the entries against the checkpoint that both authorities cosigned. The
results equal those that a gateway gives an auditor at the same log size. It reads the archive once to execute it, and
once more for each form of the identifier and for all declarations of a participant.
"""

from __future__ import annotations

import asyncio
from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from comity.api.gateway._access.viewers import Principal, Viewers
from comity.api.gateway._records.lookup import LookupPosition, look_up, parse_queries
from comity.api.problems import Problem
from comity.contracts.catalogue import read_record
from comity.contracts.queries import search
from comity.contracts.queries.mentions import Mention, search_terms
from comity.contracts.state_from_archive import ArchivedState
from comity.contracts.views import declaration_view
from comity.ledger.audit.state import ScratchStore, SpillingCache
from comity.ledger.statement import Statement, parse_statement
from comity.nodes.cli.offline import read_archive, read_policy, stop
from comity.nodes.exit_status import EXIT_USAGE

MAX_SUBJECTS_IN_MEMORY = 100_000
_NUMBER_BYTES = 8
_STATEMENT_TAG = b"\xd2"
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

    def __init__(
        self, directory: Path, policy_path: Path, state: ArchivedState, first_entries: SpillingCache[bytes]
    ) -> None:
        self._directory = directory
        self._policy_path = policy_path
        self._state = state
        self._first_entries = first_entries
        self._mentioning: dict[str, dict[Mention, list[ArchiveMatch]]] = {}
        self._containing: dict[str, list[ArchiveMatch]] = {}
        self._declared: set[str] = set()

    def find(self, identifier: str, *, kind: str = "", page_items: int = 100) -> Iterator[dict[str, Any]]:
        """Yield every record that an identifier belongs to, newest first. Without `kind`, the kind is detected."""
        try:
            questions = parse_queries({kind: identifier} if kind else {}, "" if kind else identifier)
        except Problem as problem:
            stop(problem.detail, EXIT_USAGE)
        at: LookupPosition | None = LookupPosition()
        while at is not None:
            page = asyncio.run(look_up(_ArchiveSource(self), _UnrestrictedAccess(), _READER, questions, at, page_items))
            yield from page.found
            at = page.next

    def certificate(self, mrn: str) -> bytes:
        """Build and verify the crossing certificate of a movement."""
        from comity.api.certificates.builder import certificate_of_archive

        return certificate_of_archive(self._directory, read_policy(self._policy_path), mrn)

    def declaration(self, ucr: str) -> dict[str, Any]:
        """Return the current record of a declaration that was found."""
        return dict(declaration_view(read_record("declaration", self.record(f"declaration/{ucr}") or b"")[1]))

    def record(self, key: str) -> bytes | None:
        return self._state.get(key)

    def page(self, kind: str, identifier: str, after: bytes, limit: int) -> ArchiveMatchPage:
        if kind == search.TEXT:
            return self._page_of_parts(identifier, after, limit)
        if identifier not in self._mentioning:
            # One of a participant's declarations is seldom asked for alone, and each pass reads the whole archive.
            wanted = self._declared if identifier in self._declared else {identifier}
            found = self._mentions_of(b"" if len(wanted) > 1 else identifier.encode(), lambda each: each[1] in wanted)
            self._mentioning |= dict.fromkeys(wanted, found)
        rows = self._mentioning[identifier].get((kind, identifier), [])
        if kind == "participant" and not after:
            self._declared |= {row.key.partition("/")[2] for row in rows if row.key.startswith("declaration/")}
        end = bisect_left(rows, after, key=lambda row: row.position) if after else len(rows)
        begin = max(0, end - limit)
        return ArchiveMatchPage(rows[begin:end][::-1], begin > 0, self._state.size)

    def _page_of_parts(self, query: str, after: bytes, limit: int) -> ArchiveMatchPage:
        """Return a page of the records with an identifier or name that contains a folded text."""
        if query not in self._containing:
            found = self._mentions_of(b"", lambda each: search.matching_fragment(query, *each) is not None)
            by_key = {
                search.fragment_key(search.matching_fragment(query, *each) or "", *each): rows
                for each, rows in found.items()
            }
            self._containing[query] = [
                row._replace(position=key + row.position) for key in sorted(by_key) for row in reversed(by_key[key])
            ]
        rows = self._containing[query]
        begin = [row.position for row in rows].index(after) + 1 if after else 0
        return ArchiveMatchPage(rows[begin : begin + limit], begin + limit < len(rows), self._state.size)

    def _row(self, key: str, last_entry: int) -> ArchiveMatch:
        first = self._first_entries.get(key.partition("/")[2].encode()) or b""
        return ArchiveMatch(first + key.encode(), key, int.from_bytes(first, "big"), last_entry)

    def _mentions_of(self, encoded: bytes, wanted: Callable[[Mention], bool]) -> dict[Mention, list[ArchiveMatch]]:
        """Return the records of each wanted identifier, oldest first. Only entries containing `encoded` are read."""
        found: dict[Mention, dict[str, int]] = {}

        def look(entries: Iterable[bytes], size: int) -> None:
            for index, raw in enumerate(entries):
                if index >= self._state.size or raw[:1] != _STATEMENT_TAG or encoded not in raw:
                    continue
                statement = parse_statement(raw)
                key = f"{statement.kind.partition('.')[0]}/{statement.sub}"
                for each in search_terms(statement.kind, statement.sub, statement.payload, statement.iss):
                    if wanted(each):
                        found.setdefault(each, {})[key] = index

        read_archive(self._directory, self._policy_path, None, look)
        return {each: sorted(self._row(*row) for row in rows.items()) for each, rows in found.items()}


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
def open_archive(directory: Path, policy_path: Path) -> Iterator[ArchiveLookup]:
    """Verify and execute an archive, and yield a lookup over it. Exit with an error if the archive is invalid."""
    scratch = ScratchStore()
    first_entries: SpillingCache[bytes] = SpillingCache(scratch, b"f", MAX_SUBJECTS_IN_MEMORY, bytes, bytes)

    def note(index: int, statement: Statement) -> None:
        subject = statement.sub.encode()
        if first_entries.get(subject) is None:
            first_entries.put({subject: index.to_bytes(_NUMBER_BYTES, "big")})

    try:
        with ArchivedState(note) as state:
            read_archive(directory, policy_path, None, state.read)
            yield ArchiveLookup(directory, policy_path, state, first_entries)
    finally:
        scratch.close()
