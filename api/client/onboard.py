"""The sender for a program that chooses when to send, and through which client.

## OnboardDevice

`OnboardDevice` is for a truck's computer that runs its own loop. It has the outbox and the rules of a connection, but
nothing runs in the background. Call `send` (or await `send_async`) whenever the network may be up. It tries each queued
item once, and stops if the gateway is unreachable. Without a trust file, it trusts the gateway about finality.

Refusals are returned in `SendResult.refusals`, and logged in `<name>.refused`, one JSON object per line. A report of
damage is returned once, with a copy in `<name>.batches`.

A device [binds each statement to its ledger](docs/reference/formats.md#binding-to-a-ledger). It learns the ledger from
`genesis_sha256` or a trust file, or else from the first gateway that it reaches. Until then its statements are unbound.
At a gateway of another ledger it sends nothing, and `SendResult.last_error` says why.

To send positions in batches, call `record` and `flush`, and from time to time `close_batch`. A flushed position
ends up in exactly one batch. Only one `OnboardDevice` at a time may use a participant's files.
"""

import base64
import hashlib
import json
import os
from collections import deque
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any, Protocol

from comity._api.client.errors import Unavailable
from comity._api.client.exchange import (
    ClientError,
    ProblemError,
    RejectedStatement,
)
from comity._api.client.ledger_discovery import LedgerDiscovery
from comity._api.client.ledger_pin import LedgerPin
from comity._api.client.outbox_migration import open_queue
from comity._api.client.sender.files import File
from comity._api.client.sender.queue import INCIDENT, Queue, Refusal, path_of
from comity._api.client.sender.rounds import ROUND_ENDING_ERRORS, EarlySubjects, Round, SendResult, trying_once
from comity._api.client.sender.runtime import resolved, run_blocking
from comity._api.client.sender.sender import Sender, is_signed_by
from comity._api.client.sender.spare import hold_in_memory
from comity._api.client.sender.trust import FollowedTrust
from comity._api.client.track import Track
from comity._api.documents.attachments.kinds import TELEMETRY
from comity._contracts.escort.telemetry import Fix
from comity._contracts.payloads import validate_signable
from comity._ledger.algorithms import PrivateKey
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.binding import parse_genesis_sha256
from comity._ledger.cbor import Encodable
from comity._ledger.statement import CTI_BYTES, Statement, sign_statement

BATCHES = None  # stands for the files in a list of subjects


class Receipt(Protocol):
    @property
    def final(self) -> bool: ...


class GatewayLink(Protocol):
    """The client methods that a device needs. `api.client.http.Client` implements them."""

    def submit(self, raw: bytes, *, wait: str = "committed") -> Receipt: ...
    def put_attachment(self, media_type: str, data: bytes) -> bool: ...


class AsyncGatewayLink(Protocol):
    """The asyncio client methods that a device needs. `api.client.http.AsyncClient` implements them.

    With a policy, either kind of client also needs `proof(statement_id)`. If it has `trying_once()`, the device uses
    the client that this returns. If it has `status()`, the device learns its ledger from that.
    """

    def submit(self, raw: bytes, *, wait: str = "committed") -> Awaitable[Receipt]: ...
    def put_attachment(self, media_type: str, data: bytes) -> Awaitable[bool]: ...


class OnboardDevice:
    """Signs one participant's statements, stores them on disk, and sends them when there is a connection.

    Arguments:

    - `participant`, `key`: the device's participant id and signing key.
    - `directory`: where the outbox, track and batches are stored.
    - `clock_s`: returns the device's Unix time in seconds.
    - `random_bytes`: supplies the nonce that makes each statement unique.
    - `policy`: either authority's policy or trust file. With it, the device verifies finality itself.
    - `genesis_sha256`: the ledger to sign for. Not needed if `policy` is a trust file.

    Raises `OutboxLocked` if another process uses the outbox, and `OutboxDamaged` if a later release wrote it.
    """

    def __init__(
        self,
        participant: str,
        key: PrivateKey,
        directory: Path,
        *,
        clock_s: Callable[[], float],
        random_bytes: Callable[[int], bytes] = os.urandom,
        policy: bytes | None = None,
        genesis_sha256: bytes | None = None,
    ) -> None:
        self.participant = participant
        trust = None if policy is None else FollowedTrust(policy, directory)
        self._ledger = LedgerPin(directory, genesis_sha256, None if trust is None else trust.policy)
        self._discovery = LedgerDiscovery()
        self._key = key
        self._clock_s = clock_s
        self._random = random_bytes
        self._directory = directory
        self._queue = open_queue(directory, participant)
        self._track = Track(directory, participant, self._queue)
        self._sender = Sender(self._queue, self, trust, clock_s=clock_s)
        self._spare = replace(self._sender, queue=Queue(None))  # for incidents that the disk does not take
        self._ended_with: str | None = None
        self._early = EarlySubjects()
        # A round that is cancelled leaves its refusals to the next one.
        self._unreported: deque[Refusal] = deque()
        # A lane uploads files by itself, so that they delay no vehicle.
        self._sends_files = True

    @property
    def key(self) -> PrivateKey:
        """The key that signs the device's statements and tokens."""
        return self._key

    @property
    def genesis_sha256(self) -> bytes | None:
        """The ledger that new statements are bound to; None until it is known."""
        return self._ledger.get()

    @property
    def waiting(self) -> int:
        """The number of statements and batches that are still to be sent."""
        return (
            self._queue.count_statements()
            + self._spare.queue.count_statements()
            + (self.batches_waiting if self._sends_files else 0)
        )

    @property
    def batches_waiting(self) -> int:
        """The number of batches and photos that no gateway has yet."""
        return self._queue.count_files(of_refused=True)

    @property
    def fixes(self) -> int:
        """The number of recorded positions that are not signed yet."""
        return len(self._track.fixes)

    def subjects(self) -> list[str]:
        """Return the subjects of the pending statements."""
        return self._queue.subjects()

    def waits(self, kind: str, subject: str) -> bool:
        """Return whether a statement of this kind about this subject is signed but not final yet."""
        return self._queue.waits(kind, subject)

    def close(self) -> None:
        """Close the device's files and unlock its outbox."""
        self._queue.close()
        self._track.close()

    # ---- signing

    def sign(self, kind: str, subject: str, payload: Mapping[str, Encodable]) -> Statement:
        """Sign a statement with the current time, store it durably for sending, and return it.

        `kind` is the event, such as "escort.position", and `subject` is its MRN or UCR. Raises `PayloadError` for a
        payload that no contract would accept, and `OSError` if it cannot be stored. An incident is then kept in memory,
        and the next `send` sends it first.
        """
        statement = self.make(kind, subject, payload)
        self._store(statement, is_own=True)
        return statement

    def _store(self, statement: Statement, *, is_own: bool, batch: File | None = None) -> None:
        try:
            self._queue.forbid_reentry()
            self._queue.add(statement, is_own=is_own, batch=batch)
        except OSError as error:
            if statement.kind != INCIDENT:
                raise
            raise hold_in_memory(self._spare.queue, statement, error, is_own=is_own) from error

    def make(self, kind: str, subject: str, payload: Mapping[str, Encodable]) -> Statement:
        """Sign and return a statement like `sign`, but do not store it. Pass it to `keep` to have it sent."""
        validate_signable(kind, subject, payload)
        return self._sign_unchecked(kind, subject, payload)

    def keep(self, statement: Statement, batch: bytes = b"") -> None:
        """Store a statement from `make` durably for sending, with its photo or the `batch` file that it names.

        Storing it again is harmless, even once it is final: it is only sent once more. Raises `OSError`.
        """
        file = File(TELEMETRY.media_type, batch) if batch else None
        self._store(statement, is_own=is_signed_by(self, statement), batch=file)

    def _sign_unchecked(self, kind: str, subject: str, payload: Mapping[str, Encodable]) -> Statement:
        return sign_statement(
            self._key,
            kind=kind,
            iss=self.participant,
            sub=subject,
            iat_s=int(self._clock_s()),
            cti=self._random(CTI_BYTES),
            payload=dict(payload),
            genesis_sha256=self.genesis_sha256,
        )

    def record(self, subject: str, fix: Fix) -> None:
        """Add a position to the track of the movement `subject`. `flush` makes it durable; `close_batch` signs it.

        Raises `Misuse` if the track is full, is about another movement, or already has a position that is not older.
        """
        self._track.record(subject, fix)

    def flush(self) -> None:
        """Write the track to disk, so that it survives a power cut."""
        self._track.flush()

    def close_batch(self) -> Statement | None:
        """Sign the track as one batch and start a new track. Return the statement, or None if the track is empty.

        Raises `OSError` if the disk is full.
        """
        self._queue.forbid_reentry()
        return self._track.close_batch(self._sign_unchecked)

    # ---- sending

    def send(self, link: GatewayLink) -> SendResult:
        """Try once to send everything pending through `link`, a `Client`: statements in order, then batches.

        Returns the counts `final`, `committed`, `refused`, `batches` and `waiting`, the permanent failures in
        `refusals`, and the `last_error`. Client errors are reported there, not raised. An unreachable gateway costs one
        connection attempt.
        """
        return run_blocking(self._send(link))

    async def send_async(self, link: AsyncGatewayLink) -> SendResult:
        """Do the same as `send`, through an `AsyncClient`."""
        return await self._send(link)

    async def send_about_async(self, subject: str, link: AsyncGatewayLink) -> SendResult:
        """Send only the pending statements about `subject`, so that other subjects cannot delay them."""
        attempt = await self._round(link)
        await attempt.send(subject, only=True)
        await attempt.confirm(subject)
        return self._result(attempt, lambda each: each.statement is not None and each.statement.sub == subject)

    async def send_batches_async(self, link: AsyncGatewayLink) -> SendResult:
        """Send only the pending batches and photos."""
        attempt = Round(self._sender, link, self._note_refusal)
        await attempt.upload()
        return self._result(attempt, lambda each: each.statement is None)

    async def learn_ledger_async(self, link: AsyncGatewayLink) -> None:
        """Ask a gateway for its ledger, unless that is known. `send` and `send_async` do so too."""
        if self.genesis_sha256 is None and self._discovery.is_due() and hasattr(link, "status"):
            with suppress(ClientError):
                named = (await resolved(trying_once(link).status())).get("genesis_sha256", "")
                if named is not None:  # None: the gateway has just started
                    self._discovery.learn(parse_genesis_sha256(named))
                if self._discovery.genesis_sha256 is not None:
                    self._ledger.learn(self._discovery.genesis_sha256)

    async def _round(self, link: Any) -> Round:
        """Send the incidents that are only in memory, and return a round for the outbox that continues that result."""
        attempt = Round(self._sender, link, self._note_refusal)
        if not self._spare.queue.is_empty():
            first = Round(self._spare, link, self._note_refusal)
            await first.send_urgent()
            await first.confirm()
            await first.upload()
            attempt.result = first.result
        self._queue.forbid_reentry()
        return attempt

    async def _send(self, link: Any) -> SendResult:
        attempt = await self._round(link)
        await attempt.send_urgent()
        # Start after the subject that failed, so a statement that always breaks the connection blocks no other.
        early = self._queue.early_subjects()
        parts = [*(subject for _, subject in self._queue.heads() if subject not in early), BATCHES]
        first = parts.index(self._ended_with) + 1 if self._ended_with in parts else 0
        self._ended_with = None
        for part in parts[first:] + parts[:first]:
            was_blocked = attempt.is_blocked
            if part is not None:
                await attempt.send(part)
            elif self._sends_files:
                await attempt.upload(yields=True)
            if not was_blocked and isinstance(attempt.result.last_error, (*ROUND_ENDING_ERRORS, Unavailable)):
                self._ended_with = part
        await self._early.send(attempt, early)
        await attempt.confirm()
        if not attempt.has_ended:
            await self.learn_ledger_async(link)
        return self._result(attempt, lambda each: self._sends_files or each.statement is not None)

    def _result(self, attempt: Round, concerns: Callable[[Refusal], bool]) -> SendResult:
        sent = attempt.result
        with suppress(OSError):  # the outbox keeps a report until it has been passed on
            for report in filter(concerns, self._queue.damage_reports()):
                self._queue.discard(report)
                self._note_refusal(report)
        for refusal in filter(concerns, list(self._unreported)):
            with suppress(ValueError):  # another thread has reported it
                self._unreported.remove(refusal)
                sent.refusals.append(refusal)
        sent.refused = sum(each.statement is not None for each in sent.refusals)
        sent.waiting = self.waiting
        return sent

    def _note_refusal(self, refusal: Refusal) -> None:
        with suppress(OSError):  # these are copies for people: the outbox has it too
            if refusal.statement is not None:
                path = path_of(self._directory, self.participant, ".refused")
                path.touch(PRIVATE_FILE_MODE)
                with path.open("ab") as file:
                    file.write(_log_line(refusal.statement, refusal.error))
            else:
                name = f"{hashlib.sha256(refusal.files[0]).hexdigest()}.refused"
                path = path_of(self._directory, self.participant, ".batches") / name
                path.parent.mkdir(exist_ok=True)
                path.touch(PRIVATE_FILE_MODE)
                path.write_bytes(refusal.files[0])
                refusal = replace(refusal, batch=path)
        self._unreported.append(refusal)


def _log_line(statement: Statement, error: ProblemError) -> bytes:
    note = {
        "id": statement.id_hex,
        "kind": statement.kind,
        "sub": statement.sub,
        "outcome": error.outcome if isinstance(error, RejectedStatement) else error.code,
        "detail": error.detail,
        "statement": base64.b64encode(statement.raw).decode(),
    }
    return json.dumps(note).encode() + b"\n"
