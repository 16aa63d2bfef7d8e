"""Executes the blocks of the Raft log in order: one atomic write for each block, followed by our signature.

Guarantees:
- Every validator derives the same ledger from the same Raft log, whatever it contains. Invalid blocks, blocks from
  non-validators and unparsable statements are skipped, by rules that depend only on the bytes and the preceding ledger.
- A block in which nothing was accepted and no deadline passed changes nothing.
- Block time never decreases: a block with an earlier time is executed at the time of the last recorded block.
- A statement that would write too much is rejected, and cannot stop a validator. So are the last statements of a block
  that would change more than `MAX_CHANGES_BYTES`. Its deadlines always fire, however much they change.

Runs in one thread at a time. A statement on which its contract raises an error is rejected and logged. After any other
error, `execute` raises `ExecutionHalted` before anything from that block is written or signed.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Protocol

import structlog

from comity._contracts.execute import BlockExecution, execute_block, next_deadline_ms
from comity._contracts.governance.authority_keys import INVALIDATION_KEY, AuthorityKeys, read_authority_keys
from comity._contracts.governance.idle_blocks import IDLE_BLOCK_INTERVAL_MS, needs_idle_block
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.releases import ReleaseNeeded
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.gap import OldEntriesMissing
from comity._ledger.errors import Malformed, UnknownDurableState, WriteFailed
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.state.value_cache import StateCache
from comity._ledger.statement import Statement
from comity._ledger.store.interface import Store, StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.execution.statement_results import result_writes
from comity._nodes.validator.finality.cosigning import (
    INTENT_KEY,
    ConflictingSignature,
    Cosigner,
    SignedCheckpoint,
    SigningIntent,
)
from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering.blocks import Block, decode_block

# A block from further in the future than this is not signed until our clock has caught up.
MAX_AHEAD_MS = 5000
# While more blocks than this are waiting, only every sixteenth height is signed. The newest is always signed.
CATCHING_UP_BLOCKS = 16
SIGN_EVERY_HEIGHTS = 16
# Blocks that change nothing are not worth a synced write each. Up to this many are executed again after a restart.
ADVANCE_EVERY = 1024
# A block accepts no statement beyond this size of changed records. Validators that differed in it would fork.
MAX_CHANGES_BYTES = 128 * 1024 * 1024


class ExecutionHalted(Exception):
    """Execution must stop: a block cannot be executed, or a signature would contradict an earlier one."""


@dataclass(frozen=True, slots=True)
class Accepted:
    index: int
    height: int
    block_time_ms: int
    duplicate: bool


@dataclass(frozen=True, slots=True)
class Rejected:
    outcome: Outcome
    detail: str | None


@dataclass(frozen=True, slots=True)
class UnparsableStatement:
    """The result for bytes in a block that are not a valid statement. No honest validator proposes such bytes."""

    error: Malformed


@dataclass(frozen=True, slots=True)
class OldRepeat:
    """The result for a repeat of a statement that we have not fetched yet. As on any validator, it changes nothing."""

    detail: str


Result = Accepted | Rejected | UnparsableStatement | OldRepeat
BLOCK_FULL = Rejected(Outcome.STATE_LIMIT_REACHED, "its block would write too much at once: send it again")


@dataclass(slots=True)
class _BlockDraft:
    """A block during its execution: where it will stand in the ledger, and what became of its statements so far."""

    first_index: int
    height: int
    time_ms: int
    max_accepted: int
    # The pairs of issuer and `cti`, among those of this block's statements, that are already taken.
    used_ctis: set[tuple[str, bytes]]
    accepted: list[Statement] = field(default_factory=list)
    # The ledger index of each accepted statement, by its id.
    indexes: dict[bytes, int] = field(default_factory=dict)
    results: list[tuple[bytes, Result]] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class ExecutedBlock:
    """The result of executing one entry of the Raft log."""

    index: int
    block: Block | None
    results: tuple[tuple[bytes, Result], ...]
    # The ledger's new checkpoint, or None if it did not grow.
    checkpoint: Checkpoint | None
    height: int
    time_ms: int
    signed: SignedCheckpoint | None
    took_s: float
    # As of this block.
    keys: AuthorityKeys


class BlockIndexes(Protocol):
    """All that execution knows of the indexes. They contain their own bugs, and raise only errors of the machine."""

    def additions(
        self, statements: Sequence[Statement], time_ms: int, changes: Mapping[str, bytes | None], size: int
    ) -> Mapping[bytes, bytes | None]:
        """Return the writes to store with the next block, which extends the log to `size`."""
        ...

    def added(self, statements: Sequence[Statement], changes: Mapping[str, bytes | None]) -> None:
        """Note that the block has been written with its additions."""


class BlockProcessor:
    """Executes blocks and signs checkpoints. Call `open_signature` first, and never two methods concurrently."""

    def __init__(
        self,
        chain: Chain,
        store: Store,
        checks: SignatureChecker,
        cosigner: Cosigner,
        indexes: BlockIndexes,
        *,
        clock: Clock,
        metrics: Metrics,
        is_validator: Callable[[str, int], bool],
        may_cosign: Callable[[], bool],
        permits: Callable[[Checkpoint], bool],
        clock_doubt: Callable[[], str | None],
        on_grown: Callable[[int], None] = lambda _: None,
    ) -> None:
        """Create the executor.

        `is_validator` returns whether a name was a member at a Raft index. `may_cosign` returns whether our cosignature
        currently counts. `permits` returns whether the signing watermark allows signing a checkpoint. `clock_doubt`
        returns why our clock cannot be trusted for signing, or None.
        """
        self._chain = chain
        self._store = store
        self._checks = checks
        self._cosigner = cosigner
        self._indexes = indexes
        self._clock = clock
        self._metrics = metrics
        self._is_validator = is_validator
        self._permits = permits
        self._may_cosign = may_cosign
        self._clock_doubt = clock_doubt
        self._log = structlog.get_logger().bind(part="execution")
        self._state = StateCache(chain.state)
        # Called in the executing thread with the new ledger size, straight after each block that extends the ledger.
        self.on_grown = on_grown
        self.applied = chain.applied
        # When a block is due even without statements, as of the last block. Other threads read it during execution.
        self.next_due_ms = self._next_due_ms()
        self._authorities = [authority.name for authority in chain.genesis.authorities]
        # Why our keys cannot sign now: their hardware token is unavailable. `sign_now` retries.
        self.key_trouble: str | None = None
        # When a contract last raised an error on a statement, by the monotonic clock.
        self.last_failure_s: float | None = None
        # Which log keys and CAs are valid at which heights. Replaced when both authorities decide on a change.
        self.keys = read_authority_keys(chain.state, self._authorities)

    # --- signing -----------------------------------------------------------------------------------------------------

    def open_signature(self) -> SignedCheckpoint | None:
        """Reproduce, byte for byte, the signature of the last stored intent. Call this after a start."""
        intent = self._cosigner.intent
        if intent is None:
            return None
        if intent.size > self._chain.size:
            raise UnknownDurableState(
                f"size {intent.size} was signed, but the ledger ends at {self._chain.size}: it lost entries "
                "after they were signed; restore it or start over from the others' archive"
            )
        checkpoint = Checkpoint(self._chain.genesis.origin, intent.size, self._chain.root_at(intent.size))
        try:
            return self._sign(checkpoint, intent, *self._height_and_time_at(intent.size))
        except ConflictingSignature as error:
            raise UnknownDurableState(f"the ledger is not the one that was signed: {error}") from error

    def _height_and_time_at(self, size: int) -> tuple[int, int]:
        """Return the height and time of the block that ends at a ledger size."""
        record = self._chain.block_of(size - 1) if size > 1 else None
        return (0, self._chain.genesis.time_ms) if record is None else (record.height, record.time_ms)

    def _sign(
        self, checkpoint: Checkpoint, intent: SigningIntent, height: int, time_ms: int
    ) -> SignedCheckpoint | None:
        """Sign with the keys valid at this height; `intent` must be on disk. If a key is unavailable, set
        `key_trouble`.
        """
        counting = self.keys.all_log_keys_at(height, time_ms)
        try:
            signed = SignedCheckpoint(checkpoint, self._cosigner.sign(checkpoint, intent, counting))
        except KeyUnavailable as error:
            if self.key_trouble is None:
                self._log.error("key_unavailable", size=intent.size, reason=str(error))
            self.key_trouble = str(error)
            return None
        if self.key_trouble is not None:
            self._log.warning("key_back", size=intent.size)
        self.key_trouble = None
        return signed

    def log_keys_at(self, size: int) -> dict[str, tuple[bytes, ...]]:
        """Return, by authority, the log keys that may sign the checkpoint of the block that ends at `size`."""
        return self.keys.log_keys_of_all_at(*self._height_and_time_at(size))

    def unsigned(self) -> bool:
        """Return whether the ledger has grown since the last signature, or the last intent could not be signed."""
        intent = self._cosigner.intent
        return self._may_cosign() and (
            self.key_trouble is not None or self._chain.size > (intent.size if intent else 0)
        )

    def may_sign(self, time_ms: int) -> bool:
        """Return whether our clock allows signing a block: it is neither behind the block nor at odds with the
        peers'.
        """
        return time_ms <= self._clock.now_ms() + MAX_AHEAD_MS and self._clock_doubt() is None

    def sign_now(self) -> SignedCheckpoint | None:
        """Sign the current head of the ledger, if it is unsigned and our clock permits."""
        if self.key_trouble is not None:
            # Sign the stored intent first. That also shows whether the key is available again.
            owed = self.open_signature()
            if owed is None or not self.unsigned():
                return owed
        head = self._chain.head
        time_ms = head.last_block.time_ms if head.last_block is not None else self._chain.genesis.time_ms
        if not self.unsigned() or not self.may_sign(time_ms):
            return None
        # Take size and root from the same head: two separate reads could straddle a block.
        checkpoint = Checkpoint(self._chain.genesis.origin, head.size, head.root)
        if not self._permits(checkpoint):
            return None
        intent = self._cosigner.intend(checkpoint, self._clock.now_ms() // 1000)
        self._store.write({INTENT_KEY: intent.encode()}, sync=True)
        return self._sign(checkpoint, intent, 0 if head.last_block is None else head.last_block.height, time_ms)

    @property
    def intent(self) -> SigningIntent | None:
        """The last signing intent that is on disk."""
        return self._cosigner.intent

    # --- executing ---------------------------------------------------------------------------------------------------

    def execute(self, index: int, payload: bytes, behind: int) -> ExecutedBlock:
        """Execute the next payload of the Raft log. `behind` is the number of payloads waiting after it.

        Raises StoreUnavailable (nothing was written: retry), UnknownDurableState, ExecutionHalted.
        """
        started = self._clock.monotonic_s()
        if index != self.applied + 1:
            raise UnknownDurableState(f"the Raft log continues at {index}, the ledger at {self.applied + 1}")
        block = self._decode_block(index, payload)
        if block is None:
            self.applied = index
            return ExecutedBlock(index, None, (), None, self._chain.height, 0, None, 0.0, self.keys)
        try:
            executed = self._execute(index, block, behind, started)
        except StoreUnavailable, UnknownDurableState:
            raise
        except ReleaseNeeded as error:
            self._log.error("release_needed", index=index, reason=str(error))
            raise ExecutionHalted(str(error)) from error
        except Exception as error:
            # A note names the record whose deadline has failed.
            notes = getattr(error, "__notes__", [])
            where = ", ".join([f"block at {index} of the Raft log", *notes])
            self._log.error("halted", index=index, where=where, exc_info=True)
            raise ExecutionHalted(f"{where}: {type(error).__name__}: {error}") from error
        self.applied = index
        return executed

    def _decode_block(self, index: int, payload: bytes) -> Block | None:
        if not payload:
            return None
        try:
            block = decode_block(payload)
        except Malformed as error:
            self._metrics.malformed_blocks.inc()
            self._log.error("malformed_block", index=index, reason=str(error))
            return None
        if not self._is_validator(block.proposer, index):
            self._metrics.malformed_blocks.inc()
            self._log.error("block_of_a_stranger", index=index, proposer=block.proposer[:64])
            return None
        return block

    def _execute(self, index: int, block: Block, behind: int, started: float) -> ExecutedBlock:
        chain = self._chain
        last = chain.last_block
        time_ms = max(block.time_ms, last.time_ms if last is not None else chain.genesis.time_ms)
        execution, draft, changes = self._execute_what_fits(block, time_ms)
        self._report_failures(index, execution)
        accepted = draft.accepted
        results = tuple(draft.results)
        is_idle_block = not block.statements and needs_idle_block(self._state, chain.height)
        if not (accepted or execution.fired or is_idle_block):
            if index - chain.applied >= ADVANCE_EVERY:
                chain.advance(index)
            return self._finish(index, block, results, None, time_ms, None, started)
        height = draft.height
        self._metrics.late.inc(execution.late)
        statement_results = result_writes(height, execution.results)
        # Writing copies the changes several times, so free the decoded records first.
        del execution
        sign = self._should_sign(height, time_ms, behind)
        intents: list[SigningIntent] = []

        def extra(checkpoint: Checkpoint) -> dict[bytes, bytes | None]:
            own = dict(self._indexes.additions(accepted, time_ms, changes, checkpoint.size))
            own.update(statement_results)
            # Called for every checkpoint, signed or not: see `nodes.validator.storage.signing_watermark`.
            if self._permits(checkpoint) and sign:
                intents.append(self._cosigner.intend(checkpoint, self._clock.now_ms() // 1000))
                own[INTENT_KEY] = intents[0].encode()
            return own

        checkpoint = chain.append_block(index, time_ms, block.proposer, accepted, changes, extra)
        self._metrics.accepted.inc(len(accepted))
        try:
            self._update_memory(changes, accepted)
        except StoreUnavailable as error:
            # A retry is unsafe: the block would be all duplicates, and the state in memory would lag behind the disk.
            raise WriteFailed(
                f"block {height} is on the disk, but the resulting state cannot be read: {error}"
            ) from error
        signed = self._sign(checkpoint, intents[0], height, time_ms) if intents else None
        return self._finish(index, block, results, checkpoint, time_ms, signed, started)

    def _report_failures(self, index: int, execution: BlockExecution) -> None:
        for statement, error in execution.failures:
            self.last_failure_s = self._clock.monotonic_s()
            self._log.error(
                "execution_failed",
                index=index,
                statement=statement.id_hex,
                kind=statement.kind,
                subject=statement.sub,
                error=error.name,
                traceback=error.traceback,
            )
        for key, error in execution.projection_failures:
            self.last_failure_s = self._clock.monotonic_s()
            self._log.error("projection_failed", index=index, record=key, error=error.name, traceback=error.traceback)

    def _update_memory(self, changes: Mapping[str, bytes | None], accepted: Sequence[Statement]) -> None:
        """Update the state in memory after a block has been written."""
        self.on_grown(self._chain.size)
        self._indexes.added(accepted, changes)
        self._state.written(changes)
        self.next_due_ms = self._next_due_ms()
        if INVALIDATION_KEY in changes:
            self.keys = read_authority_keys(self._chain.state, self._authorities)

    def _next_due_ms(self) -> int | None:
        deadline_ms, last = next_deadline_ms(self._chain.state), self._chain.last_block
        if last is None or not needs_idle_block(self._state, last.height):
            return deadline_ms
        idle_ms = last.time_ms + IDLE_BLOCK_INTERVAL_MS
        return idle_ms if deadline_ms is None else min(deadline_ms, idle_ms)

    def _execute_what_fits(
        self, block: Block, time_ms: int
    ) -> tuple[BlockExecution, _BlockDraft, dict[str, bytes | None]]:
        """Execute a block, halving the number of accepted statements until none is left or its changes fit."""
        max_accepted = len(block.statements)
        while True:
            execute_statements = partial(self._execute_statements, block, time_ms, max_accepted)
            execution, draft, changes = execute_block(self._state, time_ms, self._chain.height + 1, execute_statements)
            if not max_accepted or sum(map(len, filter(None, changes.values()))) <= MAX_CHANGES_BYTES:
                return execution, draft, changes
            max_accepted = len(draft.accepted) // 2
            # Otherwise two attempts would be in memory at once.
            del execution, changes

    def _execute_statements(
        self, block: Block, time_ms: int, max_accepted: int, execution: BlockExecution
    ) -> _BlockDraft:
        """Execute a block's statements in order, accepting at most `max_accepted`."""
        parsed = [self._parse(raw) for raw in block.statements]
        used_ctis = self._chain.used_ctis(each for each in parsed if isinstance(each, Statement))
        draft = _BlockDraft(self._chain.size, self._chain.height + 1, time_ms, max_accepted, used_ctis)
        for raw, each in zip(block.statements, parsed, strict=True):
            result = self._execute_statement(each, execution, draft) if isinstance(each, Statement) else each
            draft.results.append((raw, result))
        return draft

    def _parse(self, raw: bytes) -> Statement | UnparsableStatement:
        try:
            return self._checks.statement(raw)
        except Malformed as error:
            return UnparsableStatement(error)

    def _execute_statement(self, statement: Statement, execution: BlockExecution, draft: _BlockDraft) -> Result:
        """Execute one statement, and add it to the draft if it is accepted for the first time."""
        index = draft.indexes.get(statement.id)
        if index is not None:
            return Accepted(index, draft.height, draft.time_ms, duplicate=True)
        cti = (statement.iss, statement.cti)
        # Every statement in the log has its `cti` indexed, so if that is unused, the id need not be looked up.
        if cti in draft.used_ctis:
            return self._result_for_used_cti(statement.id)
        if len(draft.accepted) >= draft.max_accepted:
            return BLOCK_FULL
        outcome = execution.execute(statement, self._checks.check)
        if outcome is not Outcome.ACCEPTED:
            return Rejected(outcome, execution.detail)
        index = draft.first_index + len(draft.accepted)
        draft.indexes[statement.id] = index
        draft.used_ctis.add(cti)
        draft.accepted.append(statement)
        return Accepted(index, draft.height, draft.time_ms, duplicate=False)

    def _result_for_used_cti(self, statement_id: bytes) -> Result:
        """Return the result of a statement whose `cti` is used: by itself, or by another statement."""
        try:
            known = self._chain.find(statement_id)
            if known is None:
                return Rejected(Outcome.CTI_REUSED, None)
            record = self._chain.block_of(known)
        except OldEntriesMissing as error:
            return OldRepeat(str(error))
        return Accepted(known, record.height, record.time_ms, True)

    def _should_sign(self, height: int, time_ms: int, behind: int) -> bool:
        if not self._may_cosign() or self.key_trouble is not None:
            return False
        if not self.may_sign(time_ms):
            clock_ms, reason = self._clock.now_ms(), self._clock_doubt() or "the block is ahead of our clock"
            self._log.warning("not_signed_for_its_time", time_ms=time_ms, clock_ms=clock_ms, reason=reason)
            return False
        return behind <= CATCHING_UP_BLOCKS or height % SIGN_EVERY_HEIGHTS == 0

    def _finish(
        self,
        index: int,
        block: Block,
        results: tuple[tuple[bytes, Result], ...],
        checkpoint: Checkpoint | None,
        time_ms: int,
        signed: SignedCheckpoint | None,
        started: float,
    ) -> ExecutedBlock:
        took_s = self._clock.monotonic_s() - started
        self._metrics.execute_s.observe(took_s)
        return ExecutedBlock(index, block, results, checkpoint, self._chain.height, time_ms, signed, took_s, self.keys)
