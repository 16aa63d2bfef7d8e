"""Plans the erasure of a subject's files, and carries it out. The command and the console only show this, and sign.

An erasure deletes the files that `AttachmentService.about` lists for the subject and, if that is a participant, for
each declaration that it lodged and each movement that it drove (`FileReferences.subjects_of_participant`).

Guarantees: nothing is deleted unless the caller has signed the hash of every file that is left, and no legal hold
stands against any of them. A hold that arrives meanwhile keeps the rest. The signed record is stored only when all its
files are gone. Once a file may be gone, the caller gets a report of what went, and not an error.

## Erasure

A gateway deletes each file after [its retention time](docs/reference/configuration.md#attachments), unless a legal hold
covers it. An erasure, by `comity erase` or in the console, deletes all files of one subject sooner, and the gateway
keeps a signed record of that. The authorities' erasure requests and answers are signed too, and never reach the ledger.

The gateway first lists the files, and each legal hold that covers one of them. An officer or registrar signs that list.
The gateway deletes nothing if a hold stands, or if a file has arrived since it made the list. If a new hold or an
outage interrupts the deletion, the gateway reports which files are gone, and the next run that finishes records them.
A hold that arrives after the last deletion also counts as an interruption, and delays the record until it is lifted.

Several records may refer to one file, but it is erased only with the one that owns it. That is the declaration or
movement whose id is written inside the file, or else the first whose statement referred to it.
`comity attachment delete` deletes a single file.

After you erase a declaration or a movement, the same people may still appear in related files, such as the originals of
its official documents, or the photos and tracks of its trucks. Others may need those, so the command and the console
only name them. Erase each by its own id.

After an erasure:

- Proofs, audits and corrections still work. The remaining commitments reveal nothing without their salts, so the
  declarant should delete its own copy of the values and salts (its *openings*).
- The gateway refuses the erased files for ever. It accepts new files about the subject.
- An unfinished upload that no statement names is erased only with its sender. It expires after an idle day.
- The gateway's log of who opened sealed files keeps the UCR and the hashes.
- Disclosures, downloads, printouts and [a connector's copies](docs/reference/connect.md#erasure) remain with those who
  have them. Unsigned drafts stay in officers' browsers until they are signed or cancelled.
- A declaration that the contract rejected, for example for a taken UCR, leaves its readable part in both sides' Raft
  logs for `order_tail_entries` blocks (100,000 by default), where no erasure reaches it. One with invalid content is
  refused earlier, and is never stored.
"""

from collections.abc import Sequence
from functools import partial
from typing import Literal

from comity._api.documents.attachments.erasure import Erasure, parse_erasure
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.files.erasures import ErasureRequests
from comity._api.gateway.files.legal_holds import LegalHolds, hold_view
from comity._api.gateway.files.models import AttachmentAbout, ErasurePlan, ErasureResult, HoldDocument
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.references import FileReferences
from comity._api.gateway.files.service import AttachmentService
from comity._api.gateway.files.storage.interfaces import ConcurrentChange
from comity._api.gateway.files.storage.threads import in_file_thread, in_storage_thread
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem
from comity._ledger.statement import is_participant_id

MAX_RECORDS = 256  # of one erasure; each names up to `MAX_ERASED` files
_ALL_RECORDS = 2**31 - 1


class Eraser:
    """The procedure of an erasure. Its methods raise Problem."""

    def __init__(
        self, pool: ValidatorPool, attachments: AttachmentService, holds: LegalHolds, requests: ErasureRequests
    ) -> None:
        self._references = FileReferences(pool, attachments.kept)
        self._attachments = attachments
        self._holds = holds
        self._requests = requests

    async def plan(self, principal: Principal, subject: str) -> ErasurePlan:
        """Return what an erasure would delete, and what stands against it. The plan names no related files."""
        subjects = await self._subjects(subject)
        files = await self._files(principal, subjects)
        earlier = await in_storage_thread(self._requests.records.page, subject, 0, _ALL_RECORDS)
        done = [each for kept in earlier if (each := parse_erasure(kept.signed)).erased is not None]
        is_recorded = not _left(files) and files.keys() <= _named(done) and not any(kept.open for kept in earlier)
        return ErasurePlan(
            subject=subject,
            known=bool(files or earlier) or await self._references.has_record(subject),
            subjects=subjects,
            files=list(files.values()),
            related=[],
            holds=await self._holds_against(subjects, _left(files)),
            recorded=[each.statement.id_hex for each in done] if is_recorded else [],
        )

    async def carry_out(self, principal: Principal, signed: Sequence[bytes]) -> ErasureResult:
        """Delete the files that the signed `erasure.done` statements name, and store those. Repeating it is safe."""
        records = [await self._requests.verify(principal, raw) for raw in signed]
        subject = records[0].statement.sub
        if any(each.erased is None or each.statement.sub != subject for each in records):
            raise Problem("bad_erasure", "expected only statements of the kind erasure.done, about one subject")
        named, store = _named(records), self._attachments.store
        try:
            await in_file_thread(store._prepare_deletion)
            await in_storage_thread(store._check_not_paused)
        except OSError as error:
            raise disk_problem(error) from error
        subjects = await self._subjects(subject)
        left = _left(await self._files(principal, subjects))
        # After the record, a deleted file that no statement names is no longer in the plan.
        gone = [each for each in sorted(named.difference(left)) if await in_storage_thread(store.is_deleted, each)]
        recorded = [each.statement.id_hex for each in records if await self._is_stored(each)]
        result = ErasureResult(
            state="changed", deleted=[each.hex() for each in gone], in_doubt=[], recorded=recorded, holds=[]
        )
        if len(recorded) == len(records) and len(gone) == len(named):
            left = []  # the request is repeated, and later files are not part of it
        if {*left, *gone, *await self._unrecorded(subject)} != named:
            return result
        try:
            result.state = await self._holds.decide(partial(self._delete, subjects, left, result))
            if result.state == "erased":
                await self._record(principal, records, result)
                await in_storage_thread(self._attachments.store._index.mark_erasing, subject, ())
        except (Problem, OSError) as error:
            problem = error if isinstance(error, Problem) else disk_problem(error)
            result.state, result.reason = "interrupted", str(problem)
        return result

    async def _delete(
        self, subjects: list[str], left: list[bytes], result: ErasureResult, holds_version: int
    ) -> Literal["erased", "held"]:
        """Move each file from `left` to the result as it goes, so that a change of the holds can start this again."""
        for sha256 in left:
            await in_file_thread(self._attachments.store._index_if_stored, sha256)
        result.holds = await self._holds_against(subjects, left)
        if result.holds:
            return "held"
        interrupted = await self._unrecorded(subjects[-1])
        for sha256 in interrupted:
            await self._attachments.discard_parts(sha256)
        if is_participant_id(subjects[-1]):
            await self._attachments.discard_parts_from(subjects[-1])
        unrecorded = {*left, *map(bytes.fromhex, result.deleted), *interrupted}
        await in_storage_thread(self._attachments.store._index.mark_erasing, subjects[-1], unrecorded)
        while left:
            result.in_doubt = [left[-1].hex()]  # a call that fails or times out may still have deleted it
            try:
                await self._attachments.delete_checked(left[-1], holds_version, absent=True)
            except ConcurrentChange:
                result.in_doubt = []
                raise
            result.in_doubt = []
            result.deleted.append(left.pop().hex())
        return "erased"

    async def _record(self, principal: Principal, records: list[Erasure], result: ErasureResult) -> None:
        for each in records:
            await self._requests.take(principal, each.statement.raw)
            if each.statement.id_hex not in result.recorded:
                result.recorded.append(each.statement.id_hex)

    async def _is_stored(self, record: Erasure) -> bool:
        return await in_storage_thread(self._requests.records.has, record.statement.id)

    async def _subjects(self, subject: str) -> list[str]:
        if not is_participant_id(subject):
            return [subject]
        own = [each async for each in self._references.subjects_of_participant(subject)]
        return list(dict.fromkeys([*own, subject]))

    async def _files(self, principal: Principal, subjects: list[str]) -> dict[bytes, AttachmentAbout]:
        files: dict[bytes, AttachmentAbout] = {}
        for subject in subjects:
            for file in await self._attachments.about(principal, subject):
                files.setdefault(bytes.fromhex(file["sha256"]), AttachmentAbout(**file, about=subject))
        for sha256 in await self._unrecorded(subjects[-1]):
            gone = AttachmentAbout(sha256=sha256.hex(), kind=None, state="deleted", on_ledger=False, about=subjects[-1])
            files.setdefault(sha256, gone)
        return files

    async def _unrecorded(self, subject: str) -> list[bytes]:
        """Return the files that an interrupted erasure has deleted."""
        begun = await in_storage_thread(self._attachments.store._index.being_erased, subject)
        return [each for each in begun if await in_storage_thread(self._attachments.store._index.is_deleted, each)]

    async def _holds_against(self, subjects: list[str], files: list[bytes]) -> list[HoldDocument]:
        return [HoldDocument(**hold_view(each)) for each in await self._holds.covering(subjects, files)]


def _left(files: dict[bytes, AttachmentAbout]) -> list[bytes]:
    """Absent files count too: the other side may have them, and a copy may be on its way."""
    return [sha256 for sha256, file in files.items() if file.state != "deleted"]


def _named(records: list[Erasure]) -> set[bytes]:
    return {sha256 for each in records for sha256 in each.erased or ()}
