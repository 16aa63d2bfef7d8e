"""Makes one attempt to send, prove or upload something, and stores the result. It never waits or repeats.

A link is a blocking or an asyncio client. It needs `submit`, and for the other steps `proof` and `put_attachment`.
"""

import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Protocol

from comity._api.client.errors import ClientError, NotFinal, NotFound, ProblemError, UntrueAnswer, error_of
from comity._api.client.receipt import Receipt
from comity._api.client.sender.pace import FIRST_BYTES, Pace
from comity._api.client.sender.queue import INCIDENT, POSITION, WAVE_MAX_BYTES, Entry, Queue, QueuedFile, State
from comity._api.client.sender.runtime import resolved
from comity._api.client.sender.trust import FollowedTrust
from comity._api.client.sender.uploads import Uploads
from comity._api.client.sender.verdicts import (
    DATE_FAULTS,
    KEY_FAULTS,
    OTHER_LEDGER,
    Handling,
    classify,
    is_from_gateway,
)
from comity._api.protocol.problems import problem_from_rejection
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import is_bound_elsewhere
from comity._ledger.errors import LedgerError
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, inclusion_proof, leaf_hash
from comity._ledger.statement import Statement, parse_statement, sign_statement, verify_statement
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import Policy
from comity._ledger.tlog.proof import parse_proof, verify_proof
from comity._ledger.tlog.tiles import tile_path, tile_width

PATIENCE_S = 3_600.0
WAVE_MAX_STATEMENTS = 512
# A new date that is this near to the refused one would be refused too.
_SAME_DATE_S = 60
# The time of their fix is all that these say about time, so it can replace a date from a wrong clock.
_DATED_BY_FIX = (POSITION, "escort.reach_border")
# A tile has at most 8 KiB, and costs less than this many proofs with their requests.
_TILE_WORTH_PROOFS = 4


class Signer(Protocol):
    @property
    def participant(self) -> str: ...
    @property
    def key(self) -> PrivateKey: ...
    @property
    def genesis_sha256(self) -> bytes | None: ...


@dataclass(slots=True)
class Report:
    """What became of the statements of one attempt. `failure` is set if another gateway might do better."""

    recorded: list[tuple[Entry, Any]] = field(default_factory=list)
    refused: list[tuple[Entry, ProblemError]] = field(default_factory=list)
    deferred: list[tuple[Entry, ClientError]] = field(default_factory=list)
    failure: ClientError | None = None


def is_signed_by(signer: Signer, statement: Statement) -> bool:
    """Return whether the signer made this statement. Signing any other one again would let a stranger speak for it."""
    with suppress(LedgerError):
        verify_statement(statement, signer.key.public)
        return statement.iss == signer.participant
    return False


def proven_index(proof: bytes, statement_id: bytes, policy: Policy) -> int:
    """Return the position at which a proof shows the statement in the log. Raises UntrueAnswer."""
    try:
        parsed = parse_proof(proof)
        verify_proof(parsed, statement_id, policy)
    except LedgerError as error:
        raise UntrueAnswer(f"the proof of statement {statement_id.hex()} is invalid: {error}") from error
    return parsed.index


def wave_pace(first_bytes: int = FIRST_BYTES) -> Pace:
    return Pace(1, WAVE_MAX_BYTES, first_bytes)


def size_of(wave: Sequence[Entry]) -> int:
    return sum(len(each.raw) for each in wave)


def _time_of_fix_s(statement: Statement) -> int | None:
    payload: Any = statement.payload
    with suppress(KeyError, TypeError):
        return int((payload["fix"]["at_ms"] if "fix" in payload else payload["batch"]["until_ms"]) // 1000)
    return None


async def submit(link: Any, wave: Sequence[Entry], **options: Any) -> list[Any]:
    """Return a receipt or a ClientError for each entry."""
    if len(wave) > 1 and hasattr(link, "submit_many"):
        try:
            return list(await resolved(link.submit_many([each.raw for each in wave], **options)))
        except ClientError as error:
            if classify(error) is Handling.TRY_AGAIN:
                return [error] * len(wave)
            # The refusal of a whole request does not say which statement caused it.
    results: list[Any] = []
    for entry in wave:
        try:
            results.append(await resolved(link.submit(entry.raw, **options)))
        except ClientError as error:
            if classify(error) is Handling.TRY_AGAIN:
                return results + [error] * (len(wave) - len(results))
            results.append(error)
    return results


@dataclass
class Sender:
    """Without `trust`, it takes a gateway's word for finality. Without `signer`, it signs nothing again."""

    queue: Queue
    signer: Signer | None = None
    trust: FollowedTrust | None = None
    patience_s: float = PATIENCE_S
    clock_s: Callable[[], float] = time.time
    window: int = WAVE_MAX_STATEMENTS  # the most statements in one request
    pace: Pace = field(default_factory=wave_pace)
    _uploads: Uploads = field(default_factory=Uploads, init=False)

    def settle(self, wave: Sequence[Entry], results: Sequence[Any], oldest_unsent: int | None = None) -> Report:
        """Store the results of `submit`. `oldest_unsent` is the `seq` of one that the wave may have overtaken."""
        report = Report()
        for entry, result in zip(wave, results, strict=True):
            if not isinstance(result, ClientError):
                report.recorded.append((entry, result))
            elif isinstance(result, ProblemError) and self._has_twin(entry, result):
                report.recorded.append((entry, None))
            else:
                self._judge(entry, result, report, has_overtaken=(oldest_unsent or entry.seq) < entry.seq)
        final = State.DONE if self.trust is None else State.FINAL
        self.queue.advance(
            [
                (entry, final if getattr(got, "final", got is None) else State.COMMITTED, got)
                for entry, got in report.recorded
            ]
        )
        return report

    def _has_twin(self, entry: Entry, error: ProblemError) -> bool:
        """Return whether the ledger has another signing of the same event, from before a crash or a key change."""
        return error.code == "cti_reused" and (entry.key is not None or leaf_hash(entry.raw) != entry.id)

    def _judge(self, entry: Entry, error: ClientError, report: Report, *, has_overtaken: bool) -> None:
        verdict = classify(error)
        if not isinstance(error, ProblemError) or (
            verdict is Handling.TRY_AGAIN and not self._is_foreign(entry, error)
        ):
            report.failure = error
            report.deferred.append((entry, error))
            return
        if verdict is Handling.SIGN_AGAIN and self._sign_again(entry, error):
            return
        if verdict is Handling.TOO_EARLY:
            waits = (entry.is_patient or has_overtaken) and self._has_patience(entry, error)
        elif error.code in KEY_FAULTS:
            waits = entry.is_patient and (entry.is_own or self._has_patience(entry, error))
        elif error.code in DATE_FAULTS and entry.kind == INCIDENT and entry.is_own:
            waits = self._has_patience(entry, error)
            report.failure = error  # gRPC does not tell the time, but the next gateway may
        elif error.code in DATE_FAULTS and entry.is_own and self._new_date_s(entry, error) is not None:
            waits = self.signer is not None and self._has_patience(entry, error)  # for its hardware token
        else:
            waits = False
        if waits:
            report.deferred.append((entry, error))
        elif self.queue.refuse(entry, error):
            report.refused.append((entry, error))

    def _is_foreign(self, entry: Entry, error: ProblemError) -> bool:
        """Return whether it is the statement, and not the gateway, that belongs to another ledger."""
        if error.code != OTHER_LEDGER:
            return False
        own = self.signer.genesis_sha256 if self.signer else None
        return own is None or is_bound_elsewhere(parse_statement(entry.raw).cti, entry.sub, own)

    def _has_patience(self, entry: Entry, error: ProblemError) -> bool:
        now_s = error._gateway_time_s or self.clock_s()
        if entry.early_since_s is None:
            self.queue.mark_early(entry, now_s)
            return True
        return abs(now_s - entry.early_since_s) < self.patience_s

    def _new_date_s(self, entry: Entry, error: ProblemError) -> int | None:
        """Return a better date for a statement whose own was refused, if there is one.

        Contracts order readings and decisions by their dates, so the present date would make a stale one current.
        """
        old, date_s = parse_statement(entry.raw), None
        if old.kind == INCIDENT:
            date_s = int(error._gateway_time_s or self.clock_s())
        elif old.kind in _DATED_BY_FIX:
            date_s = _time_of_fix_s(old)
        return None if date_s is None or abs(date_s - old.iat_s) < _SAME_DATE_S else date_s

    def _sign_again(self, entry: Entry, error: ProblemError) -> bool:
        if self.signer is None or not entry.is_own:
            return False
        old, key = parse_statement(entry.raw), self.signer.key
        iat_s = self._new_date_s(entry, error) if error.code in DATE_FAULTS else old.iat_s
        if iat_s is None or (iat_s, key.public.kid) == (old.iat_s, old.kid):
            return False
        try:
            new = sign_statement(
                key, kind=old.kind, iss=old.iss, sub=old.sub, iat_s=iat_s, cti=old.cti, payload=old.payload
            )
        except KeyUnavailable:
            return False
        self.queue.replace(entry, new.raw)
        return True

    async def prove(self, link: Any, entry: Entry) -> tuple[Entry, bytes]:
        """Verify that a recorded statement is final, and finish it. Return it with its proof. Raises ClientError."""
        try:
            if entry.log_index is None and hasattr(link, "events"):
                entry = await self._twin_of(link, entry)
            proof, index = await self.proof(link, leaf_hash(entry.raw))
        except (NotFound, UntrueAnswer) as error:
            is_relayed = self.signer is not None and parse_statement(entry.raw).iss != self.signer.participant
            # A gateway may hide the proof of another's statement for good. Otherwise the receipt may be false.
            is_hidden = is_relayed and is_from_gateway(error) and entry.state == State.FINAL
            self.queue.advance([(entry, State.DONE if is_hidden else State.COMMITTED, entry.receipt)])
            raise
        entry = entry._replace(log_index=index, state=State.DONE)
        self.queue.advance([(entry, State.DONE, entry.receipt)])
        return entry, proof

    async def prove_with_neighbours(self, link: Any, entry: Entry) -> int:
        """Do as `prove` does, and also finish the statements in the same tile of the log. Return how many are finished.

        A request for a proof is larger than a position, so one for each would take most of a thin link.
        """
        entry, proof = await self.prove(link, entry)
        parsed = parse_proof(proof)
        number, place = divmod(parsed.index, TILE_WIDTH)
        first, width = number * TILE_WIDTH, tile_width(0, number, parsed.checkpoint.size)
        neighbours = self.queue.final_among(first, first + width, entry.seq)
        if len(neighbours) < _TILE_WORTH_PROOFS or not hasattr(link, "tile"):
            return 1
        try:
            tile = await resolved(link.tile(tile_path(0, number, width)))
        except ClientError:  # each then gets its own proof
            return 1
        hashes = [tile[at : at + HASH_BYTES] for at in range(0, len(tile), HASH_BYTES)]
        # A tile is a subtree of the log, so the start of the verified path commits to each of its other leaves.
        if len(tile) != width * HASH_BYTES or hashes[place] != leaf_hash(entry.raw):
            return 1
        path = inclusion_proof(place, width, lambda *_: tile)
        if tuple(path) != parsed.hashes[: len(path)]:
            return 1
        proven = [each for each in neighbours if hashes[(each.log_index or 0) - first] == leaf_hash(each.raw)]
        self.queue.saw(1 + max((each.log_index or 0 for each in proven), default=0))
        self.queue.advance([(each, State.DONE, each.receipt) for each in proven])
        return 1 + len(proven)

    async def proof(self, link: Any, statement_id: bytes) -> tuple[bytes, int]:
        """Fetch and verify a statement's proof. Return it, and the statement's index."""
        trust = self.trust
        if trust is None:
            raise TypeError("a sender without a trust file cannot verify")
        proof = await resolved(link.proof(statement_id.hex(), **({"further": True} if trust.needs_further else {})))
        index = await trust.verified(link, lambda: proven_index(proof, statement_id, trust.policy))
        self.queue.saw(index + 1)
        return proof, index

    async def _twin_of(self, link: Any, entry: Entry) -> Entry:
        ours = parse_statement(entry.raw)
        try:
            size = parse_checkpoint(parse_note(await resolved(link.checkpoint())).text).size
        except LedgerError as error:
            raise UntrueAnswer(f"the checkpoint is malformed: {error}") from error
        stream = link.events(subject=entry.sub, until=size)
        for event in [each async for each in stream] if hasattr(stream, "__aiter__") else list(stream):
            twin = event.statement
            if (twin.iss, twin.cti) != (ours.iss, ours.cti):
                continue
            if (twin.kind, twin.payload) == (ours.kind, ours.payload):
                return entry._replace(raw=twin.raw, height=event.height, block_time_ms=event.block_time_ms)
            detail = f"the idempotency key {entry.key!r} already names entry {event.index}, which has other fields"
            refusal = error_of(problem_from_rejection(int(Outcome.CTI_REUSED), "cti_reused", detail).document())
            self.queue.refuse(entry, refusal)
            raise refusal
        self.queue.advance([(entry, State.COMMITTED, None)])
        raise NotFinal("not_final", {"detail": f"an earlier signing of {entry.kind} of {entry.sub} is not final yet"})

    async def upload(self, link: Any, file: QueuedFile) -> None:
        """Upload a file. Raises ClientError, and sets the file aside if that is a refusal."""
        while not await self.upload_part(link, file):
            pass

    async def upload_part(self, link: Any, file: QueuedFile) -> bool:
        """Make one request of `upload`. Return whether that was the last."""
        try:
            is_complete = await self._uploads.send_part(link, file)
        except ProblemError as error:
            if classify(error) is Handling.REFUSED:
                self.queue.refuse_file(file, error)
            raise
        if is_complete:
            self.queue.file_stored(file)
        return is_complete


async def await_finality(link: Any, committed: Sequence[Entry], **options: Any) -> list[Any]:
    """Return results as `submit` does. The log becomes final in order, so it is enough to ask about the newest."""
    newest = max(committed, key=lambda each: each.log_index or 0)
    (result,) = await submit(link, [newest], wait="final", **options)
    if isinstance(result, Receipt) and result.index == newest.log_index:
        return [(each._replace(state=State.FINAL) if result.final else each).receipt for each in committed]
    return await submit(link, committed, wait="final", **options)
