"""Legal holds at the gateway: files about a subject under a hold neither expire nor can be deleted.

Guarantees: a hold covers the files that an erasure would find for its subject, including files that arrive later.
The gateway recomputes this before every deletion, and deletes nothing if it cannot.

A deletion is recorded only if the holds are still those that it was checked against, so a hold that any gateway of a
shared database has acknowledged beats it. Other gateways have their own holds, which do not protect this one's files.

## Legal holds

A *legal hold* keeps a subject's files from expiring, and from being erased. They still count towards quotas. Officers
and registrars of the gateway's authority place and lift legal holds, and a lift ends all those on the subject. Customs
of both authorities and auditors can list them.

A legal hold on a truck covers the tracks and photos of its movements, but not their declarations. Place a separate hold
on each declaration, by its UCR.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from comity._api.documents.attachments.holds import MAX_HOLDS, HoldStatement, parse_hold
from comity._api.documents.attachments.kinds import TELEMETRY, references_of
from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.audiences import OWN_OFFICERS_AND_REGISTRARS
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.binding import LedgerBinding
from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.files.references import FileReferences, require_store
from comity._api.gateway.files.signed_records import StoredRequest
from comity._api.gateway.files.signed_requests import SignedRequests, signed_view
from comity._api.gateway.files.storage.interfaces import ConcurrentChange
from comity._api.gateway.files.storage.threads import in_storage_thread
from comity._api.gateway.files.store import AttachmentStore
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.statement import is_participant_id
from comity._ledger.time_format import DAY, time_text

RECORDS = "holds"  # name of the database file in the attachments folder; a hold is `open` until lifted
_MAX_ATTEMPTS = 5


@dataclass(frozen=True, slots=True)
class HoldCoverage:
    """The subjects and files that active legal holds cover. Each value has the subjects of the covering holds."""

    subjects: Mapping[str, set[str]]
    named: Mapping[bytes, set[str]]  # attachments that statements about these subjects refer to

    def of_subjects(self, subjects: Iterable[str]) -> set[str]:
        return {held for each in subjects for held in self.subjects.get(each, ())}

    def of_file(self, sha256: bytes, about: Iterable[str]) -> set[str]:
        """Return the subjects of the holds that cover a file. `about` lists the file's subjects and sender."""
        return self.named.get(sha256, set()) | self.of_subjects(about)


@dataclass(slots=True)
class _ReferencedHashes:
    """The file hashes in the statements about one subject, and the next log index to read."""

    next: int = 0
    hashes: set[bytes] = field(default_factory=set)


class LegalHolds(SignedRequests):
    """Stores legal holds and determines which files they protect from deletion."""

    def __init__(
        self,
        config: GatewayConfig,
        *,
        pool: ValidatorPool,
        access: AccessControl,
        binding: LedgerBinding,
        store: AttachmentStore | None,
    ) -> None:
        super().__init__(config, RECORDS, pool=pool, access=access, binding=binding, store=store)
        self._references = FileReferences(pool, store)
        self._named: dict[str, _ReferencedHashes] = {}
        self.changing = asyncio.Lock()  # guards `_named`

    async def take(self, principal: Principal, raw: bytes) -> dict[str, Any]:
        """Place or lift a legal hold. When this returns, both the database and the file store have the change.

        While only the file store is down, a hold takes effect in the database, but is not acknowledged.
        """
        own = self._authority
        OWN_OFFICERS_AND_REGISTRARS.require(principal, own)
        records = self.records
        try:
            hold = parse_hold(raw)
            await self.check_signer(principal, hold.statement)
        except (Malformed, Untrue) as error:
            raise Problem("bad_hold", str(error)) from error
        if hold.authority != own:
            raise Problem("bad_hold", f"authority: expected {own}, whose gateway this is, got {hold.authority}")
        statement, subject = hold.statement, hold.statement.sub
        is_new = hold.lifts is None and not await in_storage_thread(records.has, statement.id)
        if is_new and not await self._is_known(subject):
            raise Problem("bad_hold", f"nothing is known at this gateway about {subject!r:.140}: check the spelling")
        if hold.lifts is not None:  # it must also name the holds that an old database lacks
            await self._sync_journal()
        # This waits for no sweep or erasure in progress: they find the holds changed, and decide again.
        taken = await self.keep(statement, hold.lifts is not None, partial(self._check_against_holds_in_force, hold))
        await self._sync_journal()
        return taken

    async def decide[T](self, attempt: Callable[[int], Awaitable[T]]) -> T:
        """Call `attempt` with the version of the holds, and again whenever it finds that they have changed."""
        for _ in range(_MAX_ATTEMPTS):
            with suppress(ConcurrentChange):
                return await attempt(await in_storage_thread(self.records.version))
        raise Problem("overloaded", "legal holds are being changed", retry_after_ms=1_000)

    def _check_against_holds_in_force(self, hold: HoldStatement) -> None:
        subject = hold.statement.sub
        in_force = {parse_hold(each.signed).statement.id for each in self.records.open(subject)}
        if hold.lifts is not None:
            if set(hold.lifts) != in_force:
                raise Problem(
                    "holds_differ",
                    f"{len(in_force)} holds are in force on {subject}, and the request to lift them names "
                    "different ones",
                )
        elif len(in_force) >= MAX_HOLDS:
            raise Problem("overloaded", f"{MAX_HOLDS} holds are in force on {subject}", retry_after_ms=60_000)

    async def _is_known(self, subject: str) -> bool:
        """Return whether the subject has a record, or has files of a declaration that was never lodged."""
        if await self._references.has_record(subject):
            return True
        return bool(await in_storage_thread(require_store(self._store).about, subject))

    async def in_force(self, subject: str = "") -> list[StoredRequest]:
        """Return the holds that have not been lifted: on one subject, or on all if `subject` is empty."""
        return await in_storage_thread(self.records.open, subject)

    async def held(self) -> HoldCoverage:
        """Return what the active holds cover. Raises Problem if the validators cannot be queried."""
        subjects: dict[str, set[str]] = {}
        for held in {parse_hold(kept.signed).statement.sub for kept in await self.in_force()}:
            subjects.setdefault(held, set()).add(held)
            if is_participant_id(held):
                async for each in self._references.subjects_of_participant(held):
                    subjects.setdefault(each, set()).add(held)
        named: dict[bytes, set[str]] = {}
        async with self.changing:
            self._named = {subject: self._named.get(subject, _ReferencedHashes()) for subject in subjects}
            for subject, holders in subjects.items():
                for sha256 in await self._referenced_hashes(subject):
                    named.setdefault(sha256, set()).update(holders)
        return HoldCoverage(subjects, named)

    async def _referenced_hashes(self, subject: str) -> set[bytes]:
        """Return the file hashes in the statements about a subject, reading only new log entries."""
        named = self._named[subject]
        async for index, statement in self._references.statements_about(subject, named.next):
            for sha256, kind in references_of(statement.kind, statement.payload).items():
                # Anybody can sign the hash of another truck's telemetry, so check who named it first.
                if kind is not TELEMETRY or await self._references.first_subject_if_indexed(sha256) in (None, subject):
                    named.hashes.add(sha256)
            named.next = index + 1
        return named.hashes

    async def covering(self, subjects: Iterable[str], files: Iterable[bytes]) -> list[StoredRequest]:
        """Return the holds that cover any of the subjects or files. Before a deletion, call this inside `decide`."""
        coverage, store = await self.held(), require_store(self._store)
        held = coverage.of_subjects(subjects)
        for sha256 in files if coverage.subjects else ():
            held |= coverage.of_file(sha256, await in_storage_thread(store.whose, sha256))
        return [each for each in await self.in_force() if parse_hold(each.signed).statement.sub in held]


def refuse_if_held(holds: Iterable[StoredRequest]) -> None:
    """Raise Problem("held") for the first of these holds, with who placed it, when and why."""
    for kept in holds:
        hold, day = parse_hold(kept.signed), time_text(kept.at_s, DAY)
        raise Problem("held", f"{hold.statement.sub} is held since {day} by {hold.statement.iss}: {hold.reason}")


def hold_view(kept: StoredRequest) -> dict[str, Any]:
    hold = parse_hold(kept.signed)
    lifts = None if hold.lifts is None else [each.hex() for each in hold.lifts]
    return signed_view(hold.statement, kept, reason=hold.reason, lifts=lifts, stands=kept.open)
