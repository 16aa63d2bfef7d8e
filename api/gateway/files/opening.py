"""Opens sealed fields and documents at a gateway to which its authority has given its envelope keys.

Guarantees: every opening is durably logged before the caller gets anything; if the log cannot be written,
nothing is returned. A file is opened only for the declaration that it is about, and only if a statement about that
declaration names it. Callers who may not see the declaration get `not_found`, whatever is stored here.

No decrypted data is written to the disk.

## Letting the gateway open

Officers read sealed data in the console only if their gateway has an envelope key, in `attachments.envelope_keys`.
`comity install` gives it to the gateways of a new installation. Because of
[the risk](docs/explanations/threat-model.md#a-gateway-with-the-envelope-key), you can keep it away with
`gateways_open_sealed_data = false` in the installation's file. Officers then use the commands, with the key's file.
An installation from release 0.14.0 or earlier gives its gateways the key only if that setting is `true`.

The gateway decrypts sealed fields and documents for the officers and the customs system of its own authority, and for
the declarant and its successors. The other authority's officers use their own gateway. Auditors, registrars and
carriers are refused.

Before each opening, the gateway permanently logs the time, the reader, the key, the UCR and the hash. Its authority's
customs and auditors read that log with `comity document openings`.

Opened files are served as downloads, and are **not scanned for malware**.

If a file has not arrived from the other gateway, the response is 404 `attachment_not_copied`. The gateway fetches that
file next, and `--wait` waits for it. [The other refusals](docs/reference/http.md#problems) also say why.
"""

import asyncio
import time
from collections.abc import AsyncIterator, Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any

import structlog
from prometheus_client import Counter

from comity._api.documents.attachments.documents import (
    MAX_HEAD_BYTES,
    Description,
    Document,
    describe_document,
    open_document,
    parse_document_header,
)
from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE, GOODS, AttachmentKind
from comity._api.documents.attachments.opening import decrypt_openings
from comity._api.documents.attachments.sealing import unseal_content, unseal_figures
from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.audiences import OWN_CUSTOMS_AND_AUDITORS
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.opening_log import LoggedOpening, OpeningLog
from comity._api.gateway.files.service import AttachmentService
from comity._api.gateway.files.storage.threads import in_file_thread, in_storage_thread
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.commitments import Opening, commitments_of
from comity._contracts.declaration.goods_list import LISTED, unfold
from comity._contracts.declaration.private_fields import ENVELOPE as ENVELOPE_HASH
from comity._contracts.declaration.record import Declaration, content_of, declaration_key
from comity._contracts.official_documents.kinds import MOVEMENT
from comity._contracts.official_documents.record import OfficialDocument, agency_group
from comity._contracts.queries.attachment_references import attachment_references, document_references
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.statement import Statement, parse_statement

# The problems that a route that opens sealed data can return, for its OpenAPI description.
PROBLEMS = (
    "not_found",
    "not_yours_to_open",
    "envelope_key_not_held",
    "attachment_not_copied",
    "attachment_deleted",
    "attachment_does_not_open",
    "attachments_not_kept",
    "not_final",
    "overloaded",
    "storage_unavailable",
    "validators_unreachable",
)
_LOG_FILE = "openings.sqlite"
_CUSTOMS_ROLES = frozenset({"customs.officer", "customs.system"})
_CONCURRENT_DECRYPTIONS = 2

log = structlog.get_logger("comity.api.gateway.files.opening")


@dataclass(frozen=True, slots=True)
class OpenedDeclaration:
    """A declaration's content in the form of a payload, with its goods items in place.

    `statement` is the id of the statement with that content. `sealed` names the fields that stayed sealed, and `reason`
    says why.
    """

    record: Declaration
    statement: bytes
    content: dict[str, Any]
    sealed: tuple[str, ...] = ()
    reason: Problem | None = None
    openings: tuple[Opening, ...] = ()


@dataclass(frozen=True, slots=True)
class ListedFile:
    """A file of a declaration, and the statement that named it. `current` is false for those of other versions."""

    sha256: bytes
    kind: AttachmentKind
    statement: Statement
    current: bool
    state: str = "available"
    description: Description | None = None


class SealedDataOpener:
    """Decrypts on behalf of entitled callers, and logs it. Every method raises one of `PROBLEMS`."""

    def __init__(
        self,
        config: GatewayConfig,
        *,
        pool: ValidatorPool,
        access: AccessControl,
        attachments: AttachmentService,
        openings: Counter,
    ) -> None:
        self._authority = config.authority
        self._pool = pool
        self._access = access
        self._attachments = attachments
        self._openings = openings
        self._keys = config.envelope_keys
        limits = config.attachments
        shared = None if attachments.kept is None else attachments.kept.shared
        self._log = None if limits is None else OpeningLog(shared or limits.directory / _LOG_FILE)
        self._decrypting = asyncio.Semaphore(_CONCURRENT_DECRYPTIONS)

    def close(self) -> None:
        if self._log is not None:
            self._log.close()

    async def declaration(
        self, caller: Principal, ucr: str, *, purpose: str, required: bool = True, stated_in: bytes | None = None
    ) -> OpenedDeclaration:
        """Return a declaration's present content with its sealed fields opened. `purpose` is a word for the log.

        Unless `required`, fields that cannot be opened for this caller stay sealed instead of raising.
        With `stated_in`, it is the content of that statement: an earlier version, or a requested amendment.
        """
        record = await self._visible_record(caller, ucr)
        statement = await (self._stating(record, stated_in) if stated_in else self._content_statement(record))
        signed: Any = statement.payload["content"]
        goods_list = await self._read(signed[LISTED]["sha256"], GOODS, ucr) if LISTED in signed else None
        try:
            if ENVELOPE_HASH in signed:
                await self._check_not_importers_envelope(caller, record, signed[ENVELOPE_HASH])
                openings = await self._open_envelope(caller, record, signed[ENVELOPE_HASH], purpose)
                content = await self._run(unseal_content, ucr, signed, openings, goods_list)
                return OpenedDeclaration(record, statement.id, content, openings=openings)
            reason = None
        except Problem as problem:
            if required or problem.is_for_later:
                raise
            reason = problem
        content = await self._run(unfold, ucr, signed, goods_list)
        return OpenedDeclaration(record, statement.id, content, tuple(commitments_of(content)), reason)

    async def figures(self, caller: Principal, ucr: str, figures: Mapping[str, Any], *, purpose: str) -> dict[str, Any]:
        """Return the figures of an import declaration with their sealed values opened.

        `figures` must come from the ledger, in the form of a payload. They are the importer's, so only customs read
        them.
        """
        record = await self._visible_record(caller, ucr)
        if ENVELOPE_HASH not in figures:
            return dict(figures)
        if not self._is_own_customs(caller):
            raise Problem("not_yours_to_open", f"import figures are opened for {self._own_customs()}")
        openings = await self._open_envelope(caller, record, figures[ENVELOPE_HASH], purpose)
        return await self._run(unseal_figures, figures, openings)

    async def document(self, caller: Principal, ucr: str, sha256: bytes, *, purpose: str) -> Document:
        """Return a document of any version of a declaration, decrypted."""
        record = await self._visible_record(caller, ucr)
        await self._check_may_open(caller, record)
        if not any(each.sha256 == sha256 and each.kind is DOCUMENT for each in await self._files(record)):
            raise Problem("not_found", f"{ucr} has no such document")
        document = await self._run(open_document, await self._read(sha256, DOCUMENT, ucr), self._keys, ucr)
        await self._record(caller, ucr, DOCUMENT.name, sha256, purpose)
        return document

    async def document_to_check(self, reader: str, ucr: str, sha256: bytes, *, purpose: str) -> Document:
        """Decrypt a document of a declaration for the gateway's own checks. The log names `reader`."""
        if not self._keys:
            raise Problem("envelope_key_not_held", "this gateway has no envelope key")
        document = await self._run(open_document, await self._read(sha256, DOCUMENT, ucr), self._keys, ucr)
        await self._append(LoggedOpening(time.time_ns() // 1_000_000, reader, b"", ucr, DOCUMENT.name, sha256, purpose))
        return document

    async def original(self, caller: Principal, document_id: str, sha256: bytes) -> Document:
        """Return a file of an official document, decrypted."""
        key = OfficialDocument.key(document_id)
        may_see = await self._access.may_see_record(caller, "document", document_id)
        raw = (await self._pool.records([key])).get(key) if may_see else None
        if raw is None or sha256 not in (record := OfficialDocument.decode(raw)).attachments:
            raise Problem("not_found")
        is_agency = agency_group(self._authority, record.kind) in caller.groups
        # A scan would show its subject what the scanner can and cannot see.
        is_holder = caller.id in record.holders and record.applies_to != MOVEMENT
        if not (self._is_own_customs(caller) or is_agency or is_holder):
            raise Problem("not_yours_to_open", f"this gateway opens it for {self._own_customs()} and their agencies")
        if not self._keys:
            raise Problem("envelope_key_not_held", "this gateway has no envelope key")
        sealed = await self._read(sha256, DOCUMENT, document_id)
        opened = await self._run(open_document, sealed, self._keys, document_id)
        await self._record(caller, document_id, DOCUMENT.name, sha256, "download")
        return opened

    async def files(self, caller: Principal, ucr: str) -> tuple[Declaration, list[ListedFile]]:
        """List a declaration's envelope, goods list and documents, with names where the caller may have them opened."""
        record = await self._visible_record(caller, ucr)
        if not caller.sees_all and not await self._access.acts_for(caller, record.declarant):
            raise Problem("not_yours_to_open", "documents are for the two authorities and the declarant")
        may_open = bool(self._keys) and await self._is_entitled(caller, record)
        files = await self._files(record)
        listed = await in_file_thread(lambda: [self._inspect(each, ucr, may_open) for each in files])
        if any(each.description is not None for each in listed):
            await self._record(caller, ucr, "names", None, "list")
        return record, listed

    async def log_page(
        self, caller: Principal, subject: str, after: int, limit: int
    ) -> list[tuple[int, LoggedOpening]]:
        """Return a page of the log, for customs and auditors of this gateway's authority."""
        OWN_CUSTOMS_AND_AUDITORS.require(caller, self._authority)
        if self._log is None:
            raise Problem("attachments_not_kept")
        try:
            return await in_storage_thread(self._log.page, subject, after, limit)
        except OSError as error:
            raise disk_problem(error) from error

    # ---- access

    async def _visible_record(self, caller: Principal, ucr: str) -> Declaration:
        key = declaration_key(ucr)
        may_see = await self._access.may_see_declaration(caller, ucr)
        raw = (await self._pool.records([key])).get(key) if may_see else None
        if raw is None:
            raise Problem("not_found")
        record: Declaration = read_record("declaration", raw)[1]
        return record

    def _is_own_customs(self, caller: Principal) -> bool:
        return caller.authority == self._authority and bool(caller.roles & _CUSTOMS_ROLES)

    def _own_customs(self) -> str:
        return f"the officers of {self._authority}"

    async def _is_entitled(self, caller: Principal, record: Declaration) -> bool:
        return self._is_own_customs(caller) or await self._access.acts_for(caller, record.declarant)

    async def _check_may_open(self, caller: Principal, record: Declaration) -> None:
        if not await self._is_entitled(caller, record):
            raise Problem("not_yours_to_open", f"this gateway opens for {self._own_customs()} and for the declarant")
        if not self._keys:
            raise Problem("envelope_key_not_held", "this gateway has no envelope key")

    async def _check_not_importers_envelope(self, caller: Principal, record: Declaration, sha256: bytes) -> None:
        """Refuse an import's envelope whose hash and commitments were copied into a later version of the export."""
        if not record.imports or self._is_own_customs(caller):
            return
        async for _, statement in self._attachments.statements_about(record.ucr):
            if sha256 in attachment_references(statement.kind, statement.payload):
                if "figures" in statement.payload:
                    raise Problem("not_yours_to_open", f"import figures are opened for {self._own_customs()}")
                return

    # ---- finding the files

    async def _content_statement(self, record: Declaration) -> Statement:
        """Return a statement whose content is the record's present one."""
        async for statement in self._statements(record):
            content: Any = statement.payload.get("content")
            if content is not None and content_of(content).encoded == record.content.encoded:
                return statement
        raise Problem("not_final", "the statement with the present content is not final yet", retry_after_ms=1_000)

    async def _stating(self, record: Declaration, statement_id: bytes) -> Statement:
        """Return the statement with this id, if the ledger has accepted it as a content of this declaration."""
        if statement_id == record.additions.amendment_statement:
            # The record shows a request as soon as it is recorded, which is before the log has it as final.
            info = await self._pool.statement(statement_id)
            if info.found:
                return parse_statement(info.statement)
        async for statement in self._statements(record):
            if statement.id == statement_id and "content" in statement.payload:
                return statement
        raise Problem("not_found", f"no statement with this id has a content of {record.ucr}")

    async def _statements(self, record: Declaration) -> AsyncIterator[Statement]:
        """Yield the statements that the record points to, which may not be final yet, and then all final ones."""
        # A record that only earlier versions of the contract have written does not name its content's statement.
        known = record.content_statement
        for statement_id in (known,) if known else dict.fromkeys((record.lodged_statement, record.since_statement)):
            info = await self._pool.statement(statement_id)
            statement = parse_statement(info.statement) if info.found else None
            if statement is not None and statement.sub == record.ucr and statement.kind.startswith("declaration."):
                yield statement
        async for _, statement in self._attachments.statements_about(record.ucr):
            if statement.kind.startswith("declaration."):
                yield statement

    async def _files(self, record: Declaration) -> list[ListedFile]:
        """Return the files of the present content, and then the documents that other statements name."""
        present = await self._content_statement(record)
        content: Any = present.payload["content"]
        named = [(content.get(ENVELOPE_HASH), ENVELOPE), (content.get(LISTED, {}).get("sha256"), GOODS)]
        named += [(sha256, DOCUMENT) for sha256 in document_references(present.kind, present.payload)]
        files = {sha256: ListedFile(sha256, kind, present, True) for sha256, kind in named if sha256 is not None}
        async for statement in self._statements(record):
            current = "content" not in statement.payload  # attached to the declaration, not to one version
            for sha256 in document_references(statement.kind, statement.payload):
                if sha256 not in files or (current and not files[sha256].current):
                    files[sha256] = ListedFile(sha256, DOCUMENT, statement, current)
        return list(files.values())

    def _inspect(self, file: ListedFile, ucr: str, may_open: bool) -> ListedFile:
        """Add a file's state at this gateway, and a document's description. Blocks on the disk."""
        store = self._attachments.store
        entry = store.entry(file.sha256)
        if entry is None:
            return replace(file, state="deleted" if store.is_deleted(file.sha256) else "not_copied")
        if entry.kind is not file.kind or ucr not in store.subjects(file.sha256):
            return replace(file, state="unreadable")
        if file.kind is not DOCUMENT or not may_open:
            return file
        try:
            header = parse_document_header(store.get_verified_head(file.sha256, MAX_HEAD_BYTES) or b"")
            return replace(file, description=describe_document(header, self._keys))
        except LedgerError as error:
            return file if _lacks_key(error) else replace(file, state="unreadable")

    # ---- opening

    async def _read(self, sha256: bytes, kind: AttachmentKind, ucr: str) -> bytes:
        store = self._attachments.store
        data = await in_file_thread(store.get, sha256)
        if data is not None:
            return data
        if await in_storage_thread(store.is_deleted, sha256):
            raise Problem("attachment_deleted", f"{kind.name} {sha256.hex()} was erased, or has expired")
        raise await self._attachments.not_copied(sha256, kind, ucr)

    async def _open_envelope(
        self, caller: Principal, record: Declaration, sha256: bytes, purpose: str
    ) -> tuple[Opening, ...]:
        await self._check_may_open(caller, record)
        data = await self._read(sha256, ENVELOPE, record.ucr)
        openings = await self._run(decrypt_openings, record.ucr, sha256, data, self._keys)
        await self._record(caller, record.ucr, ENVELOPE.name, sha256, purpose)
        return openings

    async def _run[T](self, work: Callable[..., T], *arguments: object) -> T:
        """Run parsing or decryption in a thread, and report its failure as a Problem."""
        try:
            async with self._decrypting:
                return await asyncio.to_thread(work, *arguments)
        except LedgerError as error:
            code = "envelope_key_not_held" if _lacks_key(error) else "attachment_does_not_open"
            raise Problem(code, str(error)) from error

    async def _record(self, caller: Principal, ucr: str, kind: str, sha256: bytes | None, purpose: str) -> None:
        await self._append(
            LoggedOpening(time.time_ns() // 1_000_000, caller.id, caller.kid, ucr, kind, sha256, purpose)
        )

    async def _append(self, opening: LoggedOpening) -> None:
        if self._log is None:
            raise Problem("attachments_not_kept")
        try:
            await in_storage_thread(self._log.append, opening)
        except OSError as error:
            log.error("opening_not_logged", error=str(error))
            raise disk_problem(error) from error
        self._openings.labels(opening.kind).inc()


def _lacks_key(error: LedgerError) -> bool:
    return isinstance(error, Untrue) and error.code == "not_for_this_key"
