"""Signs, stores and sends statements on a truck, terminal or seal with an unreliable connection.

## The outbox of a device

The device's disk contains the outbox (signed statements), the track (positions that are not signed yet) and batches
(files whose hash is signed, and that no gateway has yet).

Guarantees: when `sign` returns, the statement is on disk. The same bytes are sent until the statement is final or fails
permanently. Statements about one subject are sent in signing order. A position that was recorded and flushed ends up in
exactly one batch. A batch is deleted only after a gateway has acknowledged it.

A payload that no contract could accept is not signed: PayloadError names the field. A statement fails permanently only
if a contract rejects it, or it is malformed or fails verification. After anything else (no response, 429, 5xx, a
refused token, a key that is not valid yet) it is retried. `SendResult.refusals` lists permanent failures with the
reason; `<name>.refused` stores them with their signed bytes, one JSON object per line.

With a policy file, the device deletes a statement only after verifying its proof. Without one, it trusts the gateway
about finality.

Statements are bound to the ledger that `genesis_sha256` or a trust file names. Without either, the device queries the
first gateway that it reaches and saves the result; until then it signs unbound. At a gateway of another ledger it keeps
everything, and `SendResult.last_error` gives the reason.

To send positions in batches, call `record` and `flush`, and from time to time `close_batch`.

Nothing runs in the background. Call `send` (or await `send_async`) whenever there may be a connection. It tries each
item once, and stops if the gateway is unreachable.
"""

from __future__ import annotations

import base64
import hashlib
import json
import os
import struct
from collections.abc import Awaitable, Callable, Generator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NoReturn, Protocol

from comity.api.attachments.kinds import TELEMETRY, references_of
from comity.api.client._ledger_discovery import LedgerDiscovery
from comity.api.client._ledger_pin import LedgerPin
from comity.api.client.exchange import (
    ClientError,
    GatewayDown,
    MalformedStatement,
    NotAuthenticated,
    Overloaded,
    ProblemError,
    RejectedStatement,
    Unavailable,
    Unreachable,
    UntrueAnswer,
    UntrueStatement,
)
from comity.api.client.outbox import Outbox
from comity.contracts.escort._base.fields import MAX_BATCH_FIXES
from comity.contracts.payloads import validate_signable, validate_subject
from comity.contracts.telemetry import Fix, batch_payload, encode_telemetry
from comity.ledger.algorithms import PrivateKey
from comity.ledger.atomic_files import sync
from comity.ledger.binding import is_bound_elsewhere, parse_genesis_sha256
from comity.ledger.cbor import Encodable
from comity.ledger.errors import LedgerError, Misuse
from comity.ledger.statement import CTI_BYTES, Statement, sign_statement
from comity.ledger.tlog.policy import Policy, parse_policy
from comity.ledger.tlog.proof import parse_proof, verify_proof

_ROW = struct.Struct(">QiiI")  # time, latitude, longitude, speed + 1 (0 if unknown)
SPEED_UNKNOWN = 0
TRACK_KIND = "escort.position"
BATCHES = None  # stands for the batches in a list of subjects
_DEFINITE_CODES = frozenset(
    {"bad_attachment", "attachment_differs", "attachment_deleted", "too_large", "not_yours_to_send"}
)


# Rejections of the device's key that the registrar, or time, can resolve. Until then all its statements fail.
_NOT_YET_CODES = frozenset({"issuer_unknown", "key_unknown", "key_not_yet_valid", "key_suspended"})
_OTHER_LEDGER = "bound_to_other_ledger"
# These errors end a round: the next attempt would take as long and fail in the same way.
ROUND_ENDING_ERRORS = (Unreachable, Overloaded, GatewayDown)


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


# One call on a client. The generator that yields it receives the result, or the ClientError that was raised.
LinkCall = Callable[[Any], Any]
LinkCalls = Generator[LinkCall, Any, bool]


@dataclass(frozen=True, slots=True)
class Refusal:
    """A statement or batch file that failed permanently and will not be resent, with the error."""

    error: ProblemError
    statement: Statement | None = None
    batch: Path | None = None


@dataclass(slots=True)
class SendResult:
    """The result of one round of sending. `last_error` explains pending items; `refusals` lists permanent failures.

    `committed` counts statements that are on the log but not final yet. They are resent in the next round.
    """

    final: int = 0
    refused: int = 0
    batches: int = 0
    waiting: int = 0  # statements and batches that are still to be sent
    last_error: ClientError | None = None
    refusals: list[Refusal] = field(default_factory=list)
    committed: int = 0


class OnboardDevice:
    """Signs one participant's statements, stores them on disk, and sends them when there is a connection.

    Arguments:

    - `participant`, `key`: the device's participant id and signing key.
    - `directory`: where the outbox, track and batches are stored.
    - `clock_s`: returns the device's Unix time in seconds.
    - `random_bytes`: supplies the nonce that makes each statement unique.
    - `policy`: either authority's policy or trust file. With it, the device verifies finality itself.
    - `genesis_sha256`: the ledger to sign for. Not needed if `policy` is a trust file.

    Raises `OutboxLocked` if another process uses the outbox, and `OutboxDamaged` if its files are corrupt.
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
        self._policy = None if policy is None else parse_policy(policy).present()
        self._ledger = LedgerPin(directory, genesis_sha256, self._policy)
        self._discovery = LedgerDiscovery()
        self._key = key
        self._clock_s = clock_s
        self._random = random_bytes
        self._outbox = Outbox(directory, participant)
        stem = directory / participant.replace("/", "~")
        self._track_path = stem.with_name(stem.name + ".track")
        self._refused_path = stem.with_name(stem.name + ".refused")
        self._batches = stem.with_name(stem.name + ".batches")
        self._batches.mkdir(exist_ok=True)
        self._track_subject, self._track = self._load_track()
        self._recover()
        self._ended_with: str | None = None
        self._track_file = self._track_path.open("ab")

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
        return len(self._outbox) + len(self._batch_paths())

    @property
    def batches_waiting(self) -> int:
        """The number of signed batches that no gateway has yet."""
        return len(self._batch_paths())

    @property
    def fixes(self) -> int:
        """The number of recorded positions that are not signed yet."""
        return len(self._track)

    def subjects(self) -> list[str]:
        """Return the subjects of the pending statements."""
        return self._outbox.subjects()

    def waits(self, kind: str, subject: str) -> bool:
        """Return whether a statement of this kind about this subject is signed but not final yet."""
        return any(each.kind == kind and each.sub == subject for each in self._outbox.waiting())

    def close(self) -> None:
        """Close the device's files and unlock its outbox."""
        self._track_file.close()
        self._outbox.close()

    # ---- signing

    def sign(self, kind: str, subject: str, payload: Mapping[str, Encodable]) -> Statement:
        """Sign a statement with the current time, store it durably for sending, and return it.

        `kind` is the event, such as "escort.position", and `subject` is its MRN or UCR. Raises `PayloadError` for a
        payload that no contract would accept, and `OSError` if it cannot be stored.
        """
        statement = self.make(kind, subject, payload)
        self._outbox.put(statement)
        return statement

    def make(self, kind: str, subject: str, payload: Mapping[str, Encodable]) -> Statement:
        """Sign and return a statement like `sign`, but do not store it. Pass it to `keep` to have it sent."""
        validate_signable(kind, subject, payload)
        return self._sign_unchecked(kind, subject, payload)

    def keep(self, statement: Statement, batch: bytes = b"") -> None:
        """Store a statement from `make` durably for sending, with the `batch` file that it refers to.

        Storing it again is harmless, even once it is final: it is only sent once more. Raises `OSError`.
        """
        if batch:
            self._keep_batch(batch)
        if statement.id not in self._outbox:
            self._outbox.put(statement)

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
        validate_subject(TRACK_KIND, subject)
        if self._track and self._track_subject != subject:
            raise Misuse(f"the track is about {self._track_subject}: close its batch first, got a fix about {subject}")
        if self._track and fix.at_ms <= self._track[-1].at_ms:
            raise Misuse(f"fix: expected a time after {self._track[-1].at_ms} ms, got {fix.at_ms}")
        if len(self._track) >= MAX_BATCH_FIXES:
            raise Misuse(f"the track has {MAX_BATCH_FIXES} fixes: close its batch first")
        encode_telemetry((fix,))  # raises if the position cannot be encoded
        if not self._track:
            self._track_subject = subject
            self._track_file.truncate(0)
            name = subject.encode()
            self._track_file.write(bytes((len(name),)) + name)
        speed = SPEED_UNKNOWN if fix.speed_mm_s is None else fix.speed_mm_s + 1
        self._track_file.write(_ROW.pack(fix.at_ms, fix.latitude_udeg, fix.longitude_udeg, speed))
        self._track.append(fix)

    def flush(self) -> None:
        """Write the track to disk, so that it survives a power cut."""
        self._track_file.flush()
        os.fsync(self._track_file.fileno())

    def close_batch(self) -> Statement | None:
        """Sign the track as one batch and start a new track. Return the statement, or None if the track is empty.

        The batch is stored first, then its statement, and then the track is cleared, so that a power cut between these
        steps loses nothing. Raises `OSError` if the disk is full.
        """
        if not self._track:
            return None
        self.flush()  # otherwise a power cut could leave a batch with positions that the track has lost
        raw = encode_telemetry(self._track)
        path = self._keep_batch(raw)
        try:
            statement = self._sign_unchecked(TRACK_KIND, self._track_subject, {"batch": batch_payload(raw)})
            self._outbox.put(statement)
        except OSError:
            # The next attempt writes a different file, and a full disk has no space for both.
            path.unlink(missing_ok=True)
            raise
        self._clear_track()
        return statement

    def _keep_batch(self, raw: bytes) -> Path:
        path = self._batches / hashlib.sha256(raw).hexdigest()
        partial = path.with_suffix(".part")
        try:
            with partial.open("wb") as file:
                file.write(raw)
                file.flush()
                os.fsync(file.fileno())
            partial.replace(path)
            sync(self._batches)
        except OSError:
            partial.unlink(missing_ok=True)
            path.unlink(missing_ok=True)
            raise
        return path

    def _clear_track(self) -> None:
        self._track = []
        self._track_file.truncate(0)
        self.flush()

    # ---- after a power cut

    def _load_track(self) -> tuple[str, list[Fix]]:
        """Load the track's subject and positions. Drop a truncated or zeroed row: it was never flushed."""
        data = self._track_path.read_bytes() if self._track_path.exists() else b""
        start = 1 + data[0] if data else 0
        valid_bytes = start
        fixes: list[Fix] = []
        while 0 not in data[:start] and len(data) >= valid_bytes + _ROW.size:
            at_ms, latitude, longitude, speed = _ROW.unpack_from(data, valid_bytes)
            if not at_ms:
                break  # the file was extended, but its data was never written
            valid_bytes += _ROW.size
            fixes.append(Fix(at_ms, latitude, longitude, None if speed == SPEED_UNKNOWN else speed - 1))
        if self._track_path.exists():
            os.truncate(self._track_path, valid_bytes if fixes else 0)
        return data[1:start].decode(errors="replace") if fixes else "", fixes

    def _recover(self) -> None:
        """Recover from a power cut between the steps of `close_batch`."""
        signed = {sha256.hex() for s in self._outbox.waiting() for sha256 in references_of(s.kind, s.payload)}
        for left in self._batches.glob("*.part"):
            left.unlink()
        if not self._track:
            return
        name = hashlib.sha256(encode_telemetry(self._track)).hexdigest()
        if name in signed:  # signed, but the track was not cleared
            self._track = []
            os.truncate(self._track_path, 0)
        else:  # written but not signed: it will be written again
            (self._batches / name).unlink(missing_ok=True)

    # ---- sending

    def send(self, link: GatewayLink) -> SendResult:
        """Try once to send everything pending through `link`, a `Client`: statements in order, then batches.

        Returns the counts `final`, `committed`, `refused`, `batches` and `waiting`, the permanent failures in
        `refusals`, and the `last_error`. Client errors are reported there, not raised. An unreachable gateway costs one
        connection attempt.
        """
        sent = SendResult()
        _run_blocking(self._round(sent), _trying_once(link))
        sent.waiting = self.waiting
        return sent

    async def send_async(self, link: AsyncGatewayLink) -> SendResult:
        """Do the same as `send`, through an `AsyncClient`."""
        sent = SendResult()
        await _run(self._round(sent), _trying_once(link))
        sent.waiting = self.waiting
        return sent

    async def send_about_async(self, subject: str, link: AsyncGatewayLink) -> SendResult:
        """Send only the pending statements about `subject`, so that other subjects cannot delay them."""
        sent = SendResult()
        await _run(self._send_subject(subject, sent), _trying_once(link))
        sent.waiting = self.waiting
        return sent

    async def send_batches_async(self, link: AsyncGatewayLink) -> SendResult:
        """Send only the pending batches."""
        sent = SendResult()
        await _run(self._send_batches(sent), _trying_once(link))
        sent.waiting = self.waiting
        return sent

    async def learn_ledger_async(self, link: AsyncGatewayLink) -> None:
        """Ask a gateway for its ledger, unless that is known. `send` and `send_async` do so too."""
        await _run(self._learn_ledger(), _trying_once(link))

    def _round(self, sent: SendResult) -> LinkCalls:
        return (yield from self._send_all(sent)) and (yield from self._learn_ledger())

    def _learn_ledger(self) -> LinkCalls:
        if self.genesis_sha256 is None and self._discovery.is_due():
            try:
                status = yield lambda link: link.status() if hasattr(link, "status") else _no_status()
            except ClientError:
                return False
            named = status.get("genesis_sha256", "")
            if named is not None:  # None: the gateway has just started
                self._discovery.learn(parse_genesis_sha256(named))
            if self._discovery.genesis_sha256 is not None:
                self._ledger.learn(self._discovery.genesis_sha256)
        return True

    def _send_all(self, sent: SendResult) -> LinkCalls:
        """Send everything pending, until the gateway is unreachable.

        The next round starts after the subject that failed, so a statement that always breaks the connection blocks no
        other subject.
        """
        parts = [*self._outbox.subjects(), BATCHES]
        first = parts.index(self._ended_with) + 1 if self._ended_with in parts else 0
        self._ended_with = None
        for part in parts[first:] + parts[:first]:
            if part is BATCHES:
                yield from self._send_batches(sent)
            elif not isinstance(sent.last_error, Unavailable):  # otherwise each would fail in the same way
                yield from self._send_subject(part, sent)
            if self._ended_with is None and isinstance(sent.last_error, (*ROUND_ENDING_ERRORS, Unavailable)):
                self._ended_with = part
            # The gateway of another ledger must not get the batches either.
            if (
                isinstance(sent.last_error, ROUND_ENDING_ERRORS)
                or getattr(sent.last_error, "code", "") == _OTHER_LEDGER
            ):
                return False
        return True

    def _send_subject(self, subject: str, sent: SendResult) -> LinkCalls:
        while (statement := self._outbox.oldest(subject)) is not None:
            if not (yield from self._statement(statement, sent)):
                return False
        return True

    def _statement(self, statement: Statement, sent: SendResult) -> LinkCalls:
        """Send one statement, and return whether the next one about its subject may follow."""
        try:
            # After one wait for finality has timed out, wait only for commitment.
            wait = "committed" if sent.committed else "final"
            receipt: Receipt = yield lambda link: link.submit(statement.raw, wait=wait)
            if not receipt.final:
                sent.committed += 1
                return False
            if self._policy is not None:
                proof: bytes = yield lambda link: link.proof(statement.id_hex)
                _require_proven(proof, statement, self._policy)
            sent.final += 1
        except (RejectedStatement, MalformedStatement, UntrueStatement) as error:
            # Do not retry a statement signed by an old key: it would block all later ones.
            is_early = error.code in _NOT_YET_CODES and statement.kid == self._key.public.kid
            if is_early or (error.code == _OTHER_LEDGER and self._is_for_own_ledger(statement)):
                sent.last_error = error
                return False
            try:
                self._note_refused(statement, error)
            except OSError:
                return False  # the disk is full: retry later, when sent batches have freed space
            sent.refused += 1
            sent.refusals.append(Refusal(error, statement))
        except ClientError as error:
            sent.last_error = error
            return False
        self._outbox.done(statement.id)
        return True

    def _is_for_own_ledger(self, statement: Statement) -> bool:
        own = self.genesis_sha256
        return own is not None and not is_bound_elsewhere(statement.cti, statement.sub, own)

    def _send_batches(self, sent: SendResult) -> LinkCalls:
        for path in self._batch_paths():
            if not (yield from self._batch(path, sent)) and isinstance(sent.last_error, ROUND_ENDING_ERRORS):
                return False
        return True

    def _batch(self, path: Path, sent: SendResult) -> LinkCalls:
        data = path.read_bytes()
        try:
            yield lambda link: link.put_attachment(TELEMETRY.media_type, data)
        except ProblemError as error:
            sent.last_error = error
            if error.code in _DEFINITE_CODES and not isinstance(error, (NotAuthenticated, Overloaded, Unavailable)):
                refused = path.replace(path.with_suffix(".refused"))  # kept for inspection
                sent.refusals.append(Refusal(error, batch=refused))
            return False
        except ClientError as error:
            sent.last_error = error
            return False
        path.unlink()
        sent.batches += 1
        return True

    def _batch_paths(self) -> list[Path]:
        """Return the paths of the batches that are still to be uploaded: those without a suffix."""
        return sorted(path for path in self._batches.iterdir() if not path.suffix)

    def _note_refused(self, statement: Statement, error: ProblemError) -> None:
        outcome = error.outcome if isinstance(error, RejectedStatement) else error.code
        note = {
            "id": statement.id_hex,
            "kind": statement.kind,
            "sub": statement.sub,
            "outcome": outcome,
            "detail": error.detail,
            "statement": base64.b64encode(statement.raw).decode(),
        }
        with self._refused_path.open("ab") as file:
            file.write(json.dumps(note).encode() + b"\n")
            file.flush()
            os.fsync(file.fileno())


def _no_status() -> NoReturn:
    raise ClientError("this link cannot ask for the status")


def _trying_once(link: Any) -> Any:
    """Return a client that does not retry, if there is one: the caller decides when to retry."""
    once = getattr(link, "trying_once", None)
    return link if once is None else once()


def _require_proven(proof: bytes, statement: Statement, policy: Policy) -> None:
    try:
        verify_proof(parse_proof(proof), statement.id, policy)
    except LedgerError as error:
        raise UntrueAnswer(f"the gateway reports the statement as final, but its proof is invalid: {error}") from error


def _run_blocking(errands: LinkCalls, link: GatewayLink) -> None:
    """Run the calls on a blocking client, one after another."""
    answer: Any = None
    error: ClientError | None = None
    while True:
        try:
            errand = errands.send(answer) if error is None else errands.throw(error)
        except StopIteration:
            return
        answer, error = None, None
        try:
            answer = errand(link)
        except ClientError as raised:
            error = raised


async def _run(errands: LinkCalls, link: AsyncGatewayLink) -> None:
    """Run the calls on an asyncio client, one after another."""
    answer: Any = None
    error: ClientError | None = None
    while True:
        try:
            errand = errands.send(answer) if error is None else errands.throw(error)
        except StopIteration:
            return
        answer, error = None, None
        try:
            answer = await errand(link)
        except ClientError as raised:
            error = raised
