"""Finds the statements that refer to a file, the subject that the file belongs to, and a participant's subjects."""

from collections.abc import AsyncIterator
from contextlib import suppress

from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE, GOODS
from comity._api.gateway.access.viewers import RECORDS_PER_QUERY
from comity._api.gateway.files.storage.threads import in_storage_thread
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.upstream.feed import PAGE_MAX_ENTRIES
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.record import Declaration, declaration_key
from comity._contracts.escort.record import Movement, movement_key
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.queries.mentions import BATCH
from comity._contracts.registry.record import participant_key
from comity._ledger.errors import Malformed
from comity._ledger.statement import Statement, parse_statement


def require_store(store: AttachmentStore | None) -> AttachmentStore:
    """Return the store. Raises Problem("attachments_not_kept") if the gateway has none."""
    if store is None:
        raise Problem("attachments_not_kept")
    return store


class FileReferences:
    """Looks up references between final statements and files."""

    def __init__(self, pool: ValidatorPool, store: AttachmentStore | None) -> None:
        self._pool = pool
        self._store = store

    async def statements_about(self, subject: str, first: int = 0) -> AsyncIterator[tuple[int, Statement]]:
        """Yield the final statements about a subject with their log indexes, starting at index `first`."""
        while True:
            reply = await self._pool.entries(first, PAGE_MAX_ENTRIES, subject)
            for entry in reply.entries:
                with suppress(Malformed):
                    statement = parse_statement(entry.raw)
                    if statement.sub == subject:
                        yield entry.index, statement
            if not reply.entries or reply.next <= first:
                return
            first = reply.next

    async def subjects_of_participant(self, participant: str) -> AsyncIterator[str]:
        """Yield the declarations that a participant lodged and the movements that it drove. Erasures and legal
        holds reach the same ones.
        """
        after = b""
        while True:
            reply = await self._pool.find("participant", participant, after, RECORDS_PER_QUERY)
            if reply.set_aside.unnamed:
                raise Problem("index_incomplete", "too many records are set aside to tell whose they are")
            # A record that the index lacks may be this participant's too.
            keys = [*(each.key for each in reply.found), *reply.set_aside.keys]
            raw = await self._pool.records(keys) if keys else {}
            for key, value in raw.items():
                name, _, subject = key.partition("/")
                record = read_record(name, value)[1]
                if isinstance(record, Declaration):
                    own = record.declarant == participant
                else:
                    own = isinstance(record, Movement) and participant in (
                        record.truck,
                        *(truck for truck, _ in record.former_trucks),
                    )
                if own:
                    yield subject
            if not reply.found or not reply.more:
                return
            after = reply.found[-1].position

    async def has_record(self, subject: str) -> bool:
        """Return whether the ledger has a declaration, movement, participant or official document with this id."""
        keys = [
            declaration_key(subject),
            movement_key(subject),
            participant_key(subject),
            OfficialDocument.key(subject),
        ]
        return bool(await self._pool.records(keys))

    async def first_subject(self, sha256: bytes) -> str | None:
        """Return the subject whose statement first named a file, or None if no statement did."""
        reply = await self._pool.find(BATCH, sha256.hex(), b"", 1, oldest_first=True)
        return reply.found[0].key.partition("/")[2] if reply.found else None

    async def first_subject_if_indexed(self, sha256: bytes) -> str | None:
        """Return the subject whose statement first named a file; None if none did or the index is unavailable."""
        try:
            return await self.first_subject(sha256)
        except Problem as problem:
            if problem.code == "index_incomplete":
                return None
            raise

    async def owner(self, sha256: bytes) -> str:
        """Return the one subject that owns a file named by a final statement.

        The owner is the subject written inside the file, or else the first that named it: a later signer may just
        have copied the hash. Raises Problem("index_incomplete") rather than guess, because erasure relies on this.
        """
        store = require_store(self._store)
        entry = await in_storage_thread(store.entry, sha256)
        if entry is not None and entry.kind in (ENVELOPE, GOODS, DOCUMENT):
            for subject in await in_storage_thread(store.subjects, sha256):
                return subject
        first = await self.first_subject(sha256)
        if first is None:
            raise Problem("index_incomplete", "the owner of this file is not indexed yet", retry_after_ms=5_000)
        return first
