"""For a truck, a terminal or a seal with an unreliable connection: signs, keeps and sends statements.

The device's own disk has three things: signed statements, in the outbox; a track, that is, positions that no statement
has signed yet; and batches, that is, files whose hash was signed and that no gateway has yet.

Promises: when `sign` returns, the statement is on the disk. The same bytes are sent until the statement is final or
refused for ever. Statements about the same subject are sent in the order of signing. A position that was recorded and
flushed is in exactly one batch, whatever happens meanwhile. A batch is deleted here only when a gateway has answered
that it has it.

It does not sign what can never be accepted: PayloadError names the field. Only two things refuse a statement for ever:
a contract rejects it, or its bytes are not a statement. After everything else (no answer, 429, 5xx, a refused token, a
key that is not valid yet) it is sent again. `Sent.refusals` has the refused statements with the reason;
`<name>.refused` keeps them with their signed bytes, one JSON object a line.

If the device has a policy file, it asks for the proof, and deletes a statement only when it has verified that. Without
one, it believes the gateway that the statement is final.

Statements are bound to the ledger that `genesis_sha256` or a trust file names. Without either, the device asks the
first gateway that it reaches, and saves the answer; until then it signs unbound. At the gateway of another ledger it
keeps everything, and `Sent.last_error` says why.

Does not: wait or run by itself. Call `send` (or await `send_async`) when there may be a connection, as often as you
like. It tries each thing once, and stops if nobody answers. Both use the same code for what is sent, in which order,
and what an answer means.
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
    GatewayAway,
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
from comity.contracts.escort.v1_2.payloads import MAX_BATCH_FIXES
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

_ROW = struct.Struct(">QiiI")  # a time, a place, a speed and one more, 0 where it is not known
SPEED_UNKNOWN = 0
TRACK_KIND = "escort.position"
BATCHES = None  # beside the subjects: what is tried after them
_DEFINITE_CODES = frozenset(
    {"bad_attachment", "attachment_differs", "attachment_deleted", "too_large", "not_yours_to_send"}
)


# A no to the device's key, which the registrar, or time, turns into a yes. Until then nothing else of it is taken.
_NOT_YET_CODES = frozenset({"issuer_unknown", "key_unknown", "key_not_yet_valid", "key_suspended"})
_OTHER_LEDGER = "bound_to_other_ledger"
# After these a round ends: the next try would take as long, and come to the same.
NOBODY_THERE = (Unreachable, Overloaded, GatewayAway)


class Receipt(Protocol):
    @property
    def final(self) -> bool: ...


class Link(Protocol):
    """What of a client is needed: `api.client.http.Client` has it."""

    def submit(self, raw: bytes, *, wait: str = "committed") -> Receipt: ...
    def put_attachment(self, media_type: str, data: bytes) -> bool: ...


class AsyncLink(Protocol):
    """The same of an asynchronous client: `api.client.http.AsyncClient` has it.

    With a policy, `proof(statement_id)` as well, in both. If there is a `trying_once()`, it gives the link to use.
    If there is a `status()`, the device learns its ledger from it.
    """

    def submit(self, raw: bytes, *, wait: str = "committed") -> Awaitable[Receipt]: ...
    def put_attachment(self, media_type: str, data: bytes) -> Awaitable[bool]: ...


# One thing to have a link do. It is answered with what the link answered, or with the ClientError that it raised.
Errand = Callable[[Any], Any]
Errands = Generator[Errand, Any, bool]


@dataclass(frozen=True, slots=True)
class Refusal:
    """What will never be accepted, is not sent again, and why. Either a statement, or the file of a batch."""

    error: ProblemError
    statement: Statement | None = None
    batch: Path | None = None


@dataclass(slots=True)
class Sent:
    """What one round came to. `last_error` is why something still waits; what was refused is in `refusals`.

    `committed`: on the log, and not final when the answer came. It is asked about again.
    """

    final: int = 0
    refused: int = 0
    batches: int = 0
    waiting: int = 0  # statements and batches that are still to be sent
    last_error: ClientError | None = None
    refusals: list[Refusal] = field(default_factory=list)
    committed: int = 0


class OnboardDevice:
    """One participant's device. `clock_s` is the device's own; `random_bytes` gives what makes a statement unique.

    `policy`: the policy file of either authority, with which a device trusts no gateway that something is final.
    `genesis_sha256`: the ledger to sign for, unless `policy` is a trust file, which names it.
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
        self._settle()
        self._ended_with: str | None = None
        self._track_file = self._track_path.open("ab")

    @property
    def key(self) -> PrivateKey:
        """By which it signs: also its tokens."""
        return self._key

    @property
    def genesis_sha256(self) -> bytes | None:
        """The ledger that new statements are bound to; None until it is known."""
        return self._ledger.get()

    @property
    def waiting(self) -> int:
        return len(self._outbox) + len(self._batch_paths())

    @property
    def batches_waiting(self) -> int:
        """Batches that are signed and not with a gateway yet."""
        return len(self._batch_paths())

    @property
    def fixes(self) -> int:
        """How many fixes of the track no statement has signed yet."""
        return len(self._track)

    def subjects(self) -> list[str]:
        """What the statements that wait are about."""
        return self._outbox.subjects()

    def waits(self, kind: str, subject: str) -> bool:
        """Whether a statement of this kind about this subject is signed, and not final yet."""
        return any(each.kind == kind and each.sub == subject for each in self._outbox.waiting())

    def close(self) -> None:
        self._track_file.close()
        self._outbox.close()

    # ---- signing

    def sign(self, kind: str, subject: str, payload: Mapping[str, Encodable]) -> Statement:
        """Sign what happened now. It is on the disk when this returns. PayloadError for what no contract would take."""
        statement = self.make(kind, subject, payload)
        self._outbox.put(statement)
        return statement

    def make(self, kind: str, subject: str, payload: Mapping[str, Encodable]) -> Statement:
        """Sign and do not keep: for who has it on a disk of its own before it gives it to `keep`."""
        validate_signable(kind, subject, payload)
        return self._made(kind, subject, payload)

    def keep(self, statement: Statement, batch: bytes = b"") -> None:
        """Keep what `make` signed, with the batch that it names. It is on the disk when this returns, and sent.

        The same may be kept again, also when it is final: that only means sending once more.
        """
        if batch:
            self._keep_batch(batch)
        if statement.id not in self._outbox:
            self._outbox.put(statement)

    def _made(self, kind: str, subject: str, payload: Mapping[str, Encodable]) -> Statement:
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
        """Add a fix to the track of a movement. Signed with the others by `close_batch`; on the disk after `flush`."""
        validate_subject(TRACK_KIND, subject)
        if self._track and self._track_subject != subject:
            raise Misuse(f"the track is about {self._track_subject}: close its batch first, got a fix about {subject}")
        if self._track and fix.at_ms <= self._track[-1].at_ms:
            raise Misuse(f"fix: expected a time after {self._track[-1].at_ms} ms, got {fix.at_ms}")
        if len(self._track) >= MAX_BATCH_FIXES:
            raise Misuse(f"the track has {MAX_BATCH_FIXES} fixes: close its batch first")
        encode_telemetry((fix,))  # refuses what could not be signed
        if not self._track:
            self._track_subject = subject
            self._track_file.truncate(0)
            name = subject.encode()
            self._track_file.write(bytes((len(name),)) + name)
        speed = SPEED_UNKNOWN if fix.speed_mm_s is None else fix.speed_mm_s + 1
        self._track_file.write(_ROW.pack(fix.at_ms, fix.latitude_udeg, fix.longitude_udeg, speed))
        self._track.append(fix)

    def flush(self) -> None:
        """The track so far survives a power cut from here on."""
        self._track_file.flush()
        os.fsync(self._track_file.fileno())

    def close_batch(self) -> Statement | None:
        """Sign the track as one batch, and begin a new one; None if there is nothing to sign.

        In this order: the batch on the disk, its statement on the disk, the track gone. `_settle` finds out how far it
        came.
        """
        if not self._track:
            return None
        self.flush()  # or a power cut could leave a batch of fixes that the track has lost
        raw = encode_telemetry(self._track)
        path = self._keep_batch(raw)
        try:
            statement = self._made(TRACK_KIND, self._track_subject, {"batch": batch_payload(raw)})
            self._outbox.put(statement)
        except OSError:
            # Not signed: the next attempt has more fixes and another name, and a full disk has no room for both.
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
        """The fixes that were on the disk; a row that was cut short, or is zeros, was never promised."""
        data = self._track_path.read_bytes() if self._track_path.exists() else b""
        start = 1 + data[0] if data else 0
        whole = start
        fixes: list[Fix] = []
        while 0 not in data[:start] and len(data) >= whole + _ROW.size:
            at_ms, latitude, longitude, speed = _ROW.unpack_from(data, whole)
            if not at_ms:
                break  # the file grew, and its bytes never came
            whole += _ROW.size
            fixes.append(Fix(at_ms, latitude, longitude, None if speed == SPEED_UNKNOWN else speed - 1))
        if self._track_path.exists():
            os.truncate(self._track_path, whole if fixes else 0)
        return data[1:start].decode(errors="replace") if fixes else "", fixes

    def _settle(self) -> None:
        """Bring back into step what a power cut between two of the steps of `close_batch` left apart."""
        signed = {sha256.hex() for s in self._outbox.waiting() for sha256 in references_of(s.kind, s.payload)}
        for left in self._batches.glob("*.part"):
            left.unlink()
        if not self._track:
            return
        name = hashlib.sha256(encode_telemetry(self._track)).hexdigest()
        if name in signed:  # signed, and the track not gone yet
            self._track = []
            os.truncate(self._track_path, 0)
        else:  # written, and not signed: it will be written again
            (self._batches / name).unlink(missing_ok=True)

    # ---- sending

    def send(self, link: Link) -> Sent:
        """Try once to send what waits: statements, each subject's oldest first, then batches.

        Takes as long as the answers do; where nobody answers, as long as one attempt to connect.
        """
        sent = Sent()
        _run_now(self._round(sent), _trying_once(link))
        sent.waiting = self.waiting
        return sent

    async def send_async(self, link: AsyncLink) -> Sent:
        """As `send`, over an asynchronous link."""
        sent = Sent()
        await _run(self._round(sent), _trying_once(link))
        sent.waiting = self.waiting
        return sent

    async def send_about_async(self, subject: str, link: AsyncLink) -> Sent:
        """Only the statements about one thing: what they are about does not wait for anything else."""
        sent = Sent()
        await _run(self._about(subject, sent), _trying_once(link))
        sent.waiting = self.waiting
        return sent

    async def send_batches_async(self, link: AsyncLink) -> Sent:
        """Only the batches."""
        sent = Sent()
        await _run(self._batches_of(sent), _trying_once(link))
        sent.waiting = self.waiting
        return sent

    async def learn_ledger_async(self, link: AsyncLink) -> None:
        """Ask a gateway for its ledger, unless that is known. `send` and `send_async` do so too."""
        await _run(self._learn_ledger(), _trying_once(link))

    def _round(self, sent: Sent) -> Errands:
        return (yield from self._everything(sent)) and (yield from self._learn_ledger())

    def _learn_ledger(self) -> Errands:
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

    def _everything(self, sent: Sent) -> Errands:
        """All that waits, until nobody answers. The next round begins behind what this one ended with: a statement that
        breaks the line each time holds up no other."""
        parts = [*self._outbox.subjects(), BATCHES]
        first = parts.index(self._ended_with) + 1 if self._ended_with in parts else 0
        self._ended_with = None
        for part in parts[first:] + parts[:first]:
            if part is BATCHES:
                yield from self._batches_of(sent)
            elif not isinstance(sent.last_error, Unavailable):  # the other authority is away: each would be told so
                yield from self._about(part, sent)
            if self._ended_with is None and isinstance(sent.last_error, (*NOBODY_THERE, Unavailable)):
                self._ended_with = part
            # The gateway of another ledger must not get the batches either.
            if isinstance(sent.last_error, NOBODY_THERE) or getattr(sent.last_error, "code", "") == _OTHER_LEDGER:
                return False
        return True

    def _about(self, subject: str, sent: Sent) -> Errands:
        while (statement := self._outbox.oldest(subject)) is not None:
            if not (yield from self._statement(statement, sent)):
                return False
        return True

    def _statement(self, statement: Statement, sent: Sent) -> Errands:
        """Whether the next one about the same thing may follow."""
        try:
            # Where one was waited for in vain, the next is only brought onto the log.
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
            # What a key signed that the device has no more would hold up all that is signed since.
            is_early = error.code in _NOT_YET_CODES and statement.kid == self._key.public.kid
            if is_early or (error.code == _OTHER_LEDGER and self._is_for_own_ledger(statement)):
                sent.last_error = error
                return False
            try:
                self._note_refused(statement, error)
            except OSError:
                return False  # no room for the note: it is asked again, and batches that are sent make room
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

    def _batches_of(self, sent: Sent) -> Errands:
        for path in self._batch_paths():
            if not (yield from self._batch(path, sent)) and isinstance(sent.last_error, NOBODY_THERE):
                return False
        return True

    def _batch(self, path: Path, sent: Sent) -> Errands:
        data = path.read_bytes()
        try:
            yield lambda link: link.put_attachment(TELEMETRY.media_type, data)
        except ProblemError as error:
            sent.last_error = error
            if error.code in _DEFINITE_CODES and not isinstance(error, (NotAuthenticated, Overloaded, Unavailable)):
                refused = path.replace(path.with_suffix(".refused"))  # kept: somebody must look at it
                sent.refusals.append(Refusal(error, batch=refused))
            return False
        except ClientError as error:
            sent.last_error = error
            return False
        path.unlink()
        sent.batches += 1
        return True

    def _batch_paths(self) -> list[Path]:
        """Batches that are signed and not with a gateway yet: those without a suffix."""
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
    """The link without patience, where it can be had: who waits is the caller."""
    once = getattr(link, "trying_once", None)
    return link if once is None else once()


def _require_proven(proof: bytes, statement: Statement, policy: Policy) -> None:
    try:
        verify_proof(parse_proof(proof), statement.id, policy)
    except LedgerError as error:
        raise UntrueAnswer(f"said to be final, and its proof does not hold: {error}") from error


def _run_now(errands: Errands, link: Link) -> None:
    """Have a link do what is asked for, one thing after the other."""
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


async def _run(errands: Errands, link: AsyncLink) -> None:
    """Have an asynchronous link do what is asked for, one thing after the other."""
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
