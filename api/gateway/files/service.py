"""Access rules for attachments: who may upload and read them, and which must be present before a statement is accepted.

Customs, auditors and the sender may read an attachment. A caller who may see a statement that names a telemetry batch,
a photo or a goods list may read that file too, by naming the statement. A declarant may read the documents of its
declaration. Nobody else may read an envelope or a document.

Guarantees: a statement that names an envelope, a goods list or documents is accepted only if this gateway has them.
Otherwise the ledger would contain a hash without a file. There are two exceptions: the statement is already on the
ledger, or an earlier final statement about the same subject names the same file, which has since been deleted. A caller
who may not read a file gets the same response as for a missing file. A file belongs to one subject
(`FileReferences.owner`), even if others sign its hash. Files under a legal hold are never deleted
(`api.gateway.files.legal_holds`).
"""

import asyncio
import time
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from functools import partial
from typing import Any, cast

from comity._api.documents.attachments.documents import DECLARANT, parse_document_header
from comity._api.documents.attachments.envelope import RecipientBox, parse_envelope
from comity._api.documents.attachments.kinds import (
    DOCUMENT,
    ENVELOPE,
    RECALL_LIST,
    TELEMETRY,
    AttachmentKind,
    references_of,
)
from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.audiences import OWN_OFFICERS_AND_REGISTRARS
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.files.copying import AttachmentCopier
from comity._api.gateway.files.legal_holds import LegalHolds, refuse_if_held
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.references import FileReferences, require_store
from comity._api.gateway.files.storage.file_format import AttachmentInfo
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import in_file_thread, in_storage_thread
from comity._api.gateway.files.store import AttachmentDeleted, AttachmentStore, QuotaExceeded
from comity._api.gateway.files.upload_parts import UploadParts
from comity._api.gateway.queries import fetch_skew_hard_s, fetch_visible_statement
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.submission import IncomingStatement
from comity._api.protocol.problems import Problem, problem_from_rejection
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.goods_list import unfold
from comity._contracts.declaration.record import declaration_key
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.envelope_keys import EnvelopeKeys, decode_envelope_keys, envelope_keys_key
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.statement import Statement, parse_statement, verify_statement
from comity._ledger.tlog.cosignature import cosignature_timestamp_s
from comity._ledger.tlog.note import parse_note

# Uploads are buffered in memory, so their number is limited in total and per participant.
UPLOADS_MAX = 32
UPLOADS_PER_PARTICIPANT_MAX = 2
_DOWNLOADS_MAX = 32
_DOWNLOADS_PER_PARTICIPANT_MAX = 8
# An unknown key may be about to be enrolled: the number of look-ups, and the pause between them.
KEY_LOOKUP_ATTEMPTS = 5
KEY_LOOKUP_PAUSE_S = 0.2
_NOT_COPIED_RETRY_MS = 5_000
# After any other problem, the parts of an upload are kept for the next attempt.
_FAULTS_OF_FILE = ("bad_attachment", "attachment_differs", "attachment_deleted")
# Uploads by these roles are about the uploader itself: its telemetry or its declarations.
_FILE_SUBJECT_ROLES = frozenset({"truck", "eseal", "declarant"})


class AttachmentService:
    """Uploads, reads and deletes the attachments of one gateway, and enforces who may do so."""

    def __init__(
        self,
        store: AttachmentStore | None,
        *,
        authority: str,
        pool: ValidatorPool,
        access: AccessControl,
        holds: LegalHolds,
        copier: AttachmentCopier | None,
    ) -> None:
        self._store = store
        self._authority = authority
        self._pool = pool
        self._access = access
        self._holds = holds
        self._copier = copier
        self._references = FileReferences(pool, store)
        self._parts = None if store is None else UploadParts(store._limits.directory / "uploading", store.shared)
        self._uploading: Counter[str] = Counter()
        self._downloading: Counter[str] = Counter()
        self._writing = asyncio.Semaphore(1)  # parsing a long batch takes a core

    @property
    def store(self) -> AttachmentStore:
        return require_store(self._store)

    @property
    def kept(self) -> AttachmentStore | None:
        return self._store

    def close(self) -> None:
        if self._store is not None:
            self._store.close()

    async def sweep(self) -> int:
        """Delete expired attachments, except those under a legal hold, and return how many were deleted.

        A file must have expired by both the local clock and the cosignatures of the newest final checkpoint. Without a
        final checkpoint nothing is deleted.
        """
        if self._parts is not None:
            await in_file_thread(self._parts.expire, time.monotonic())
        agreed_s = _cosigned_at_s(self._pool.finality.checkpoint)
        if self._store is None or agreed_s is None:
            return 0
        store, holds = self._store, self._holds

        await in_file_thread(store._journals.sync)

        async def sweep_unheld(version: int) -> int:
            held = await holds.held()
            return await asyncio.to_thread(  # without a time limit: many files may be due
                store.sweep,
                agreed_s,
                lambda sha256: bool(held.of_file(sha256, store.whose(sha256))),
                guard=partial(holds.records.unchanged, version),
            )

        return await holds.decide(sweep_unheld)

    async def put(
        self, principal: Principal, sha256: bytes, kind: AttachmentKind, data: bytes, statement_id: bytes | None = None
    ) -> bool:
        """Store an attachment. Return False if it was already present. For a copy, `statement_id` names its
        statement.
        """
        store = self.store
        self.admit(principal, kind)
        about, is_copy = None, False
        if statement_id is not None and principal.sees_all:
            statement = await self._visible_statement(principal, statement_id)
            if sha256 in references_of(statement.kind, statement.payload):
                is_copy = statement.iss != principal.id
                about = await self.first_naming_subject(sha256) or (None if kind is TELEMETRY else statement.sub)
        try:
            # A copy was checked when it was first lodged, against the keys of that time.
            if kind is ENVELOPE and not is_copy:
                await self._check_recipients(parse_envelope(data).boxes)
            elif kind is DOCUMENT and not is_copy:
                await self._check_document_recipients(parse_document_header(data).boxes)
            async with self._writing:
                return await in_file_thread(
                    store.put,
                    sha256,
                    kind,
                    principal.id,
                    data,
                    about,
                    is_copy=is_copy,
                    is_terminal="terminal" in principal.roles,
                )
        except Malformed as error:
            raise Problem("bad_attachment", str(error)) from error
        except Untrue as error:
            raise Problem("attachment_differs", str(error.args[0])) from error
        except AttachmentDeleted as error:
            raise Problem("attachment_deleted", str(error)) from error
        except QuotaExceeded as error:
            raise Problem("attachments_full", str(error)) from error
        except StorageUnavailable as error:
            raise disk_problem(error) from error
        except OSError as error:
            raise Problem("attachments_full", f"disk error at the gateway: {error.strerror or error}") from error

    async def put_part(
        self, principal: Principal, sha256: bytes, kind: AttachmentKind, offset: int, size_bytes: int, part: bytes
    ) -> int:
        """Keep a part of a file, and store the file once it is complete. Return how many bytes have arrived."""
        store, parts = self.store, cast(UploadParts, self._parts)
        try:
            # The answer to the last part may have been lost. Others must not learn that the file is here.
            entry = await in_storage_thread(store.entry, sha256)
            if entry is not None and entry.by == principal.id and await in_file_thread(store.get, sha256) is not None:
                return size_bytes
            if await in_storage_thread(store.is_deleted, sha256):
                raise Problem("attachment_deleted")
            received = await in_file_thread(parts.add, principal.id, sha256, offset, part)
            if received < size_bytes:
                return received
            try:
                await self.put(principal, sha256, kind, await in_file_thread(parts.read, principal.id, sha256))
            except Problem as problem:
                if problem.code in _FAULTS_OF_FILE:
                    await in_file_thread(parts.discard, principal.id, sha256)
                raise
            await in_file_thread(parts.discard, principal.id, sha256)
            return size_bytes
        except OSError as error:
            raise disk_problem(error) from error

    def admit(self, principal: Principal, kind: AttachmentKind) -> None:
        """Raise a Problem if the caller may not upload this kind of file. Call this before reading the body."""
        if not principal.roles & kind.roles:
            raise Problem("not_yours_to_send", f"{kind.name}: expected one of {', '.join(sorted(kind.roles))}")

    @property
    def receiving(self) -> int:
        """The number of uploads in progress."""
        return self._uploading.total()

    def uploading(self, principal: Principal) -> AbstractContextManager[None]:
        """Reserve memory for an upload. Raises Problem("overloaded") if too many are in progress."""
        return _slot(self._uploading, principal, UPLOADS_MAX, UPLOADS_PER_PARTICIPANT_MAX, "received")

    def downloading(self, principal: Principal) -> AbstractContextManager[None]:
        """Reserve memory for a file until it has been sent. Raises Problem("overloaded")."""
        return _slot(self._downloading, principal, _DOWNLOADS_MAX, _DOWNLOADS_PER_PARTICIPANT_MAX, "sent")

    async def _check_document_recipients(self, sealed_to: tuple[RecipientBox, ...]) -> None:
        allowed = {DECLARANT, *await self.envelope_keys()}
        for box in sealed_to:
            if box.authority not in allowed:
                detail = f"a document is for the authorities and the declarant alone, got {box.authority!r}"
                raise Problem("bad_attachment", detail)
        await self._check_recipients(sealed_to)

    async def _check_recipients(self, sealed_to: tuple[RecipientBox, ...]) -> None:
        """Raise a Problem unless the file is sealed to every authority's current or recently replaced key.

        A statement may be up to `iat_skew_hard_s` old when it is accepted, so a replaced key remains acceptable for
        that long.
        """
        boxes = {box.authority: box.kid for box in sealed_to}
        since_ms = int(time.time() * 1000) - 1000 * await self.skew_hard_s()
        for name, keys in (await self.envelope_keys()).items():
            taken = {key.kid for key in keys.keys if key.until_ms is None or key.until_ms > since_ms}
            if keys.current is None or boxes.get(name) in taken:
                continue
            is_old_key = boxes.get(name) in {key.kid for key in keys.keys}
            why = "is sealed to an old key" if is_old_key else "no copy is sealed to a key"
            current = keys.current.kid.hex()
            raise Problem("envelope_not_sealed_to_all", f"{name}: {why}: expected {current}, the key in force")

    async def skew_hard_s(self) -> int:
        """Return the maximum age, in seconds, at which the validators still accept a statement."""
        return await fetch_skew_hard_s(self._pool)

    async def envelope_keys(self) -> dict[str, EnvelopeKeys]:
        """Return the published envelope keys by authority name. An authority that has published none has an empty
        list.
        """
        best = self._pool.best_status()
        if best is None:
            raise Problem("validators_unreachable", "no validator has reported the list of authorities yet")
        names = sorted(authority.name for authority in best.authorities)
        records = await self._pool.records([envelope_keys_key(name) for name in names])
        found = {}
        for name in names:
            raw = records.get(envelope_keys_key(name))
            found[name] = EnvelopeKeys(name) if raw is None else decode_envelope_keys(raw)
        return found

    async def get(
        self, principal: Principal, sha256: bytes, statement_id: bytes | None
    ) -> tuple[AttachmentInfo, bytes]:
        """Return an attachment and its metadata. Raises Problem("not_found") if it is absent or the caller may not read
        it.
        """
        entry = await self.entry(principal, sha256, statement_id)
        return entry, await self.read(entry)

    async def read(self, entry: AttachmentInfo, part: range | None = None) -> bytes:
        """Return the bytes of an entry that the caller was allowed to read, or a part of them. Both are verified."""
        if part is not None:
            data = await in_file_thread(self.store.get_verified_part, entry.sha256, part.start, len(part))
        else:
            data = await in_file_thread(self.store.get, entry.sha256)
        if data is None:
            raise Problem("not_found")
        return data

    async def entry(self, principal: Principal, sha256: bytes, statement_id: bytes | None) -> AttachmentInfo:
        """Return the metadata of an attachment that the caller may read, without reading its bytes."""
        entry = await in_storage_thread(self.store.entry, sha256)
        if entry is not None and await self._may_read(principal, entry, statement_id):
            return entry
        if entry is None and statement_id is not None:
            statement = await self._visible_statement(principal, statement_id)
            kind = await self._pending_kind(principal, sha256, statement)
            if kind is not None:
                raise await self.not_copied(sha256, kind, statement.sub)
        raise Problem("not_found")

    async def not_copied(self, sha256: bytes, kind: AttachmentKind, subject: str) -> Problem:
        """Return the answer for a reader who is entitled to a file that has not arrived, and fetch that file next."""
        detail = f"{kind.name} {sha256.hex()} has not been copied to this gateway yet"
        if self._copier is None:
            detail += "; it copies nothing automatically (`[attachments.copy]` in gateway.toml)"
        else:
            await self._copier.request(sha256, kind, subject)
        return Problem("attachment_not_copied", detail, retry_after_ms=_NOT_COPIED_RETRY_MS)

    async def _pending_kind(self, principal: Principal, sha256: bytes, statement: Statement) -> AttachmentKind | None:
        """Return the kind of an absent file if the caller could read it once it is here, and it may still come."""
        kind = references_of(statement.kind, statement.payload).get(sha256)
        if kind is None or await in_storage_thread(self.store.is_deleted, sha256):
            return None
        if principal.sees_all:
            return kind
        # Otherwise, signing another subject's hash would tell whether this gateway has that file.
        if await self.first_naming_subject(sha256) != statement.sub:
            return None
        if kind is DOCUMENT:
            return kind if await self._is_declarant(principal, statement.sub) else None
        return kind if kind not in (ENVELOPE, RECALL_LIST) or principal.id == statement.iss else None

    async def _is_declarant(self, principal: Principal, ucr: str) -> bool:
        key = declaration_key(ucr)
        raw = (await self._pool.records([key])).get(key)
        return raw is not None and await self._access.acts_for(principal, read_record("declaration", raw)[1].declarant)

    async def _may_read(self, principal: Principal, entry: AttachmentInfo, statement_id: bytes | None) -> bool:
        if principal.sees_all or (principal.id == entry.by and not principal.has_key_newer_than(1000 * entry.stored_s)):
            return True
        if entry.kind in (ENVELOPE, RECALL_LIST) or statement_id is None:
            return False
        statement = await self._visible_statement(principal, statement_id)
        if entry.sha256 not in references_of(statement.kind, statement.payload):
            return False
        if entry.kind is DOCUMENT:
            return await self._is_about(entry, statement.sub) and await self._is_declarant(principal, statement.sub)
        return statement.iss == entry.by or await self._is_about(entry, statement.sub)

    async def _is_about(self, entry: AttachmentInfo, subject: str) -> bool:
        """Return whether another sender's file belongs to this subject. Signing its hash is no proof of that."""
        subjects = await in_storage_thread(self.store.subjects, entry.sha256)
        if subjects or entry.kind is not TELEMETRY:
            return subject in subjects
        # No subject is stored if a terminal uploaded it for a truck, or an older release copied it.
        whose = await self.first_naming_subject(entry.sha256)
        if whose is not None:
            await in_storage_thread(self.store.note_subject, entry.sha256, whose)
        return subject == whose

    async def first_naming_subject(self, sha256: bytes) -> str | None:
        """Return the subject whose statement first named a file; None if none did or the index is unavailable."""
        return await self._references.first_subject_if_indexed(sha256)

    async def _visible_statement(self, principal: Principal, statement_id: bytes) -> Statement:
        info = await fetch_visible_statement(self._pool, self._access, principal, statement_id)
        return parse_statement(info.statement)

    async def _is_evidence_of_others(self, sha256: bytes, subject: str) -> bool:
        """Return whether `subject` only uploaded the file, as a gate or an officer does, and it is about somebody
        else.
        """
        sender = await in_storage_thread(self.store.sender, sha256)
        if sender != subject or await self._access.roles_of(subject) & _FILE_SUBJECT_ROLES:
            return False
        return await self._references.first_subject(sha256) is not None

    async def about(self, principal: Principal, subject: str) -> list[dict[str, Any]]:
        """List the present and deleted files of a declaration, movement or participant: what an erasure deletes.

        The list includes the files of every version, and files that no statement names. It never includes a file that
        belongs to another subject. Only customs and auditors may call this.
        """
        if not principal.sees_all:
            raise Problem("not_found")
        store = self.store
        await in_file_thread(store._complete_index)
        referred = {sha256: kind.name async for sha256, kind in self._referred(subject)}
        named = {sha256: kind for sha256, kind in referred.items() if await self._references.owner(sha256) == subject}
        stored = [
            sha256
            for sha256 in await in_storage_thread(store.about, subject)
            if sha256 not in referred and not await self._is_evidence_of_others(sha256, subject)
        ]
        found = []
        for sha256 in (*named, *stored):
            entry = await self._find(sha256)
            if entry is not None:
                state = "kept"
            elif await in_file_thread(store.is_damaged, sha256):
                state = "damaged"
            else:
                state = "deleted" if await in_storage_thread(store.is_deleted, sha256) else "absent"
            kind = entry.kind.name if entry is not None else named.get(sha256)
            found.append({"sha256": sha256.hex(), "kind": kind, "state": state, "on_ledger": sha256 in named})
        return found

    async def _has_same_goods_list(self, subject: str, goods_list: object) -> bool:
        """Return whether a final statement about the subject has an identical goods list summary."""
        async for _, statement in self.statements_about(subject):
            content = statement.payload.get("content")
            if isinstance(content, dict) and content.get("goods_list") == goods_list:
                return True
        return False

    async def _referred(self, subject: str) -> AsyncIterator[tuple[bytes, AttachmentKind]]:
        """Yield the hash and kind of each file that the final statements about a subject refer to."""
        async for _, statement in self.statements_about(subject):
            for sha256, kind in references_of(statement.kind, statement.payload).items():
                yield sha256, kind

    def statements_about(self, subject: str, first: int = 0) -> AsyncIterator[tuple[int, Statement]]:
        """Yield the final statements about a subject with their log indexes, starting at index `first`."""
        return self._references.statements_about(subject, first)

    async def delete(self, principal: Principal, sha256: bytes, *, absent: bool = False) -> None:
        """Delete an attachment permanently, for a registrar or officer of this gateway's authority.

        With `absent`, a file that is not present is marked as deleted too, so that it cannot be uploaded later.
        """
        OWN_OFFICERS_AND_REGISTRARS.require(principal, self._authority)

        async def delete_unless_held(version: int) -> bool:
            refuse_if_held(await self._holds.covering((), [sha256]))
            return await self.delete_checked(sha256, version, absent=absent)

        try:
            await in_file_thread(self.store._prepare_deletion, sha256)
            was_here = await self._holds.decide(delete_unless_held)
        except OSError as error:  # the deletion must be recorded first
            raise disk_problem(error) from error
        if not was_here and not absent:
            raise Problem("not_found")

    async def delete_checked(self, sha256: bytes, holds_version: int, *, absent: bool) -> bool:
        """Delete a file that no hold of this version covers, and return whether it was here.

        Raises ConcurrentChange, and deletes nothing, if the holds have changed since. Raises OSError.
        """
        guard = partial(self._holds.records.unchanged, holds_version)
        was_here = await in_file_thread(self.store.delete, sha256, absent=absent, guard=guard)
        if was_here or absent:
            await self.discard_parts(sha256)
        return was_here

    async def discard_parts(self, sha256: bytes) -> None:
        """Drop the unfinished uploads and copies of a deleted file. Raises OSError."""
        if self._parts is not None:
            await in_file_thread(self._parts.erase, sha256)
        if self._copier is not None:
            await in_storage_thread(self._copier.forget, sha256)

    async def discard_parts_from(self, participant: str) -> None:
        """Drop a participant's unfinished uploads. Raises OSError."""
        if self._parts is not None:
            await in_file_thread(self._parts.erase_from, participant)

    async def require(self, signed: IncomingStatement) -> None:
        """Raise a Problem unless the files that a statement names are present, or the statement is already on the log.

        A statement with an invalid signature passes unchecked, so that it cannot be used to probe for files.
        """
        if signed.envelope is None and signed.goods is None and not signed.documents:
            return
        if not await self._is_signature_valid(signed):
            return  # validators will refuse it anyway
        try:
            await self._require_goods(signed)
            await self._require_documents(signed)
            await self._require_envelope(signed)
        except StorageUnavailable as error:
            if not (await self._pool.statement(signed.id)).found:
                problem = disk_problem(error)
                problem.statement_id = signed.id.hex()
                raise problem from error

    async def _find(self, sha256: bytes) -> AttachmentInfo | None:
        return None if self._store is None else await in_storage_thread(self._store.entry, sha256)

    async def _require_envelope(self, signed: IncomingStatement) -> None:
        wanted = signed.envelope
        if wanted is None:
            return
        entry = await self._find(wanted)
        if entry is not None and entry.kind is ENVELOPE:
            await self._check_subject(signed, wanted)
            return
        if (await self._pool.statement(signed.id)).found:
            return
        # A file that was deleted or has expired must not block an amendment that still names it.
        if wanted in {sha256 async for sha256, _ in self._referred(parse_statement(signed.raw).sub)}:
            return
        raise Problem(
            "envelope_missing", f"envelope {wanted.hex()} is not at this gateway", statement_id=signed.id.hex()
        )

    async def _is_signature_valid(self, signed: IncomingStatement) -> bool:
        """Return whether the signature is valid. Raises Problem("key_unknown") after waiting as long as validators
        do.
        """
        statement = parse_statement(signed.raw)
        for attempt in range(KEY_LOOKUP_ATTEMPTS):
            if attempt:
                await asyncio.sleep(KEY_LOOKUP_PAUSE_S)
            key = await self._access.key_of(statement.iss, statement.kid)
            if key is not None:
                try:
                    verify_statement(statement, key)
                except Untrue:
                    return False
                return True
        problem = problem_from_rejection(Outcome.KEY_UNKNOWN, Outcome.KEY_UNKNOWN.fact)
        problem.statement_id = signed.id.hex()
        raise problem

    async def _require_documents(self, signed: IncomingStatement) -> None:
        """Raise unless each document is here and about the statement's subject, or was named about it before."""
        if not signed.documents:
            return
        subject = parse_statement(signed.raw).sub
        missing = await in_storage_thread(lambda: [h for h in signed.documents if not self._has_document(h, subject)])
        if not missing or (await self._pool.statement(signed.id)).found:
            return
        earlier = {sha256 async for sha256, kind in self._referred(subject) if kind is DOCUMENT}
        for sha256 in missing:
            if sha256 not in earlier:
                # The same answer whether it is absent or another declaration's.
                detail = f"there is no document {sha256.hex()} about {subject!r:.80} at this gateway"
                raise Problem("document_missing", detail, statement_id=signed.id.hex())

    def _has_document(self, sha256: bytes, subject: str) -> bool:
        entry = None if self._store is None else self._store.entry(sha256)
        return entry is not None and entry.kind is DOCUMENT and subject in self.store.subjects(sha256)

    async def _require_goods(self, signed: IncomingStatement) -> None:
        """Raise a Problem unless the goods list is present and matches the statement. Validators never see the list."""
        if signed.goods is None:
            return
        data = None
        if self._store is not None:
            data = await in_file_thread(self._store.get, signed.goods)
        statement = parse_statement(signed.raw)
        payload: Any = statement.payload
        try:
            if data is not None:
                await asyncio.to_thread(unfold, statement.sub, payload["content"], data)
                return
            problem = Problem("goods_list_missing", f"goods list {signed.goods.hex()} is not at this gateway")
            if await self._has_same_goods_list(statement.sub, payload["content"]["goods_list"]):
                return
        except LedgerError, KeyError, TypeError, AttributeError:
            # Give no details: the submitter may not be allowed to read the list. `comity goods show` explains.
            problem = Problem("goods_list_differs", f"goods list {signed.goods.hex()} does not match the statement")
            if data is not None and not await self._may_know_of(signed.goods, statement):
                problem = Problem("goods_list_missing", f"goods list {signed.goods.hex()} is not at this gateway")
        if not (await self._pool.statement(signed.id)).found:
            problem.statement_id = signed.id.hex()
            raise problem

    async def _check_subject(self, signed: IncomingStatement, wanted: bytes) -> None:
        """Raise a Problem unless the envelope is about the same subject as the statement that names it."""
        data = await in_file_thread(self.store.get, wanted)
        if data is None:  # it was just found to be damaged
            raise Problem(
                "envelope_missing", f"envelope {wanted.hex()} is not at this gateway", statement_id=signed.id.hex()
            )
        statement = parse_statement(signed.raw)
        expected, got = statement.sub, parse_envelope(data).subject
        if expected != got and not (await self._pool.statement(signed.id)).found:
            if not await self._may_know_of(wanted, statement):
                raise Problem(
                    "envelope_missing", f"envelope {wanted.hex()} is not at this gateway", statement_id=signed.id.hex()
                )
            # Do not reveal the envelope's real subject.
            detail = f"envelope {wanted.hex()} is not about {expected!r:.80}, as the statement is"
            raise Problem("envelope_of_other_subject", detail, statement_id=signed.id.hex())

    async def _may_know_of(self, sha256: bytes, statement: Statement) -> bool:
        """Return whether the signer may learn that this file exists. Signing its hash gives no such right."""
        entry = await self._find(sha256)
        signer = await self._access.principal(statement.iss, statement.kid)
        return entry is not None and signer is not None and (signer.sees_all or entry.by == signer.id)


@contextmanager
def _slot(used: Counter[str], principal: Principal, in_all: int, of_one: int, action: str) -> Iterator[None]:
    # Customs and auditors are few, and other participants' waiting files must not shut them out.
    if (used.total() >= in_all and not principal.sees_all) or used[principal.id] >= of_one:
        detail = f"{in_all} bodies are being {action} at most, {of_one} of one participant"
        raise Problem("overloaded", detail, retry_after_ms=1_000)
    used[principal.id] += 1
    try:
        yield
    finally:
        used[principal.id] -= 1
        if not used[principal.id]:
            del used[principal.id]


def _cosigned_at_s(checkpoint: bytes) -> int | None:
    """Return the earliest cosignature timestamp of a final checkpoint, or None if there is none."""
    times_s = []
    for line in parse_note(checkpoint).signatures if checkpoint else ():
        with suppress(Malformed):  # a log key's line has no time
            times_s.append(cosignature_timestamp_s(line))
    return min(filter(None, times_s), default=None)
