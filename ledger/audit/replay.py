"""Checks the chain of block records and executes every block again: the sequential part of an audit.

It recomputes the state from the genesis record on, and compares the root after each block with the block record.

After the first block with a different result, or the first entry that cannot be trusted, later roots must differ too.
So they are not compared, and the report says from which entry on. Everything that does not depend on the state is
checked to the end.

The caller supplies the contracts, as a `Replay`.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Protocol

from comity._ledger.algorithms import PublicKey
from comity._ledger.archive.files import read_tile_file
from comity._ledger.audit.attention import Attention, Notice
from comity._ledger.audit.chunks import (
    SIGNATURE_BAD,
    SIGNATURE_VALID,
    CheckedBundle,
    cti_number,
    split_bundle,
)
from comity._ledger.audit.partial_state import RecordingState
from comity._ledger.audit.report import AuditCheck, Fault, FaultCode, FaultList
from comity._ledger.audit.review import Review
from comity._ledger.audit.state import AuditState, SpillingIntList
from comity._ledger.errors import LedgerError, UnsupportedRules, Untrue
from comity._ledger.machine_errors import raise_machine_error
from comity._ledger.merkle import HASH_BYTES, TILE_WIDTH, leaf_hash
from comity._ledger.statement import Statement, verify_statement
from comity._ledger.tlog.agreed_cosigners import AgreedCosigners
from comity._ledger.tlog.entry import MAX_BLOCK_STATEMENTS, BlockRecord, Genesis, parse_entry
from comity._ledger.tlog.key_periods import KeyPeriods
from comity._ledger.tlog.tiles import ENTRIES, tile_path, tile_width

ACCEPTED = 0
# How many numbers are sorted at a time when searching for duplicates.
MAX_SORTED_NUMBERS = 1_000_000

CheckSignature = Callable[[Statement, PublicKey], None]


class StateReader(Protocol):
    """The state as a contract sees it."""

    def get(self, key: str) -> bytes | None:
        """Return the record under ``key``, or None."""


class ReplayedState(StateReader, Protocol):
    """The state that an audit recomputes: a full `ledger.audit.state`, or a partial one."""

    @property
    def root(self) -> bytes:
        """The state root, as recorded in block records."""

    def apply(self, changes: Mapping[str, bytes | None]) -> None:
        """Set (bytes) and remove (None) keys."""


class BlockReplay(Protocol):
    """One block being executed again. Deadlines that are due fire when it begins."""

    @property
    def changes(self) -> Mapping[str, bytes | None]:
        """The keys that the block has written so far, with their new values."""

    def execute(self, statement: Statement, check_signature: CheckSignature) -> tuple[int, str]:
        """Execute one statement and return its outcome's number and name; 0 means accepted.

        ``check_signature`` must be called with the signer's key from the registry; it raises `Untrue` if the signature
        is invalid.
        """

    def take_notices(self, statement: Statement | None) -> list[Notice]:
        """Return what needs attention in the statement just accepted, or with None in the start of the block."""


class Replay(Protocol):
    """The interface through which an audit executes the contracts."""

    def genesis_state(self, genesis: Genesis) -> Mapping[str, bytes]:
        """Return the records with which the state begins."""

    def begin_block(self, state: StateReader, time_ms: int, height: int) -> BlockReplay:
        """Begin a block at its block time and height."""

    def log_keys(self, state: StateReader, authorities: Iterable[str]) -> KeyPeriods:
        """Return the log keys that each authority has had so far, as the state says, oldest first."""

    def decided_changes(self, state: StateReader) -> Sequence[str]:
        """Return the texts of the membership changes that were approved on the log."""

    def further_cosigners(self, state: StateReader) -> AgreedCosigners | None:
        """Return the extra cosigners that the authorities have agreed, if any."""

    def review_all(self, state: AuditState, saved: bytes) -> Review | None:
        """Judge the records at the end of the log. Return None if there is nothing to judge.

        `saved` is empty, or the encoded review of this very state. Raises Malformed if it cannot be read.
        """

    def encode_review(self, review: Review) -> bytes:
        """Return the form in which a saved audit keeps a review."""


def execute_block(
    replay: Replay, state: ReplayedState, statements: Sequence[Statement], record: BlockRecord | Genesis
) -> None:
    """Apply a block of a cosigned log, without checking its signatures. Raises Untrue if it gives another root."""
    if isinstance(record, Genesis):
        state.apply(replay.genesis_state(record))
        return
    rejection = None
    try:
        block = replay.begin_block(state, record.time_ms, record.height)
        # Notices read records of their own, which the state of a segment must have too.
        take_notices = block.take_notices if isinstance(state, RecordingState) else lambda _: []
        take_notices(None)
        for statement in statements:
            code, name = block.execute(statement, lambda *_: None)
            if code == ACCEPTED:
                take_notices(statement)
            else:
                rejection = rejection or name
        state.apply(block.changes)
    except Exception as error:
        raise_machine_error(error)
        raise Untrue("not_executed", f"block {record.height}: {type(error).__name__}: {error}") from error
    if state.root != record.state_root:
        cause = rejection or "a state root that differs from its block record"
        raise Untrue("not_executed", f"block {record.height}: re-execution gives {cause}")


def _execution_fault(index: int, error: Exception) -> Fault:
    message = f"execution failed: {type(error).__name__}: {error}"
    if isinstance(error, UnsupportedRules):
        return Fault(AuditCheck.OUTCOMES, message, index, code=FaultCode.LATER_CONTRACT, unsupported=str(error))
    return Fault(AuditCheck.OUTCOMES, message, index)


class ReplayCheck:
    """Checks the block records and executes their statements, one chunk at a time and in order."""

    def __init__(
        self,
        replay: Replay,
        faults: FaultList,
        joined: Iterable[str],
        state: ReplayedState,
        block_done: Callable[[int], None] | None = None,
    ) -> None:
        """`joined` names the validators that joined after genesis, and so may also have proposed blocks.

        `block_done` is called after each block whose root matches, with the number of entries up to its end.
        """
        self._joined = frozenset(joined)
        self._replay = replay
        self._faults = faults
        self._state = state
        self._block_done = block_done
        self._validators: frozenset[str] | None = None
        self._next = 0
        self._pending: list[tuple[int, Statement, int]] = []
        self._pending_count = 0
        self._height = 0
        self._time_ms = 0
        self._previous: tuple[bytes, ...] = ()
        # True if an entry since the last block record was unreadable, so the next record's links cannot be checked.
        self._lost = False
        # The offset of entries already reported as misplaced: one extra entry shifts all that follow.
        self._shift = 0
        self.genesis: Genesis | None = None
        # The latest block record.
        self.record: BlockRecord | None = None
        self.statements = 0
        self.blocks = 0
        self.height_compared = 0
        self.not_comparable_from: int | None = None
        self.not_comparable_because: str | None = None
        self.attention = Attention()

    def resume(self, genesis: Genesis, size: int, record: BlockRecord, statements: int, blocks: int) -> None:
        """Resume after `size` entries that an earlier audit executed, of which `record` is the last."""
        self.genesis = genesis
        self._name_validators(genesis)
        self._next = size // TILE_WIDTH * TILE_WIDTH
        self._height = self.height_compared = record.height
        self._time_ms, self._previous = record.time_ms, (leaf_hash(record.encode()),)
        self.statements, self.blocks = statements, blocks
        self.record = record

    @property
    def pending(self) -> int:
        """The number of statements since the last block record."""
        return self._pending_count

    def add(self, chunk: CheckedBundle, altered: list[int], skip: int = 0) -> None:
        """Check the next chunk. Its first `skip` entries were executed before; `altered` lists entries not to trust."""
        if chunk.first != self._next:
            self._skip_untrusted(self._next, "entries are missing")
        distrusted = {*altered, *chunk.unreadable}
        for number, parsed in enumerate(chunk.entries[skip:] if skip else chunk.entries, skip):
            index = chunk.first + number
            if isinstance(parsed, tuple):
                statement, signature = parsed
                if index in distrusted:
                    self._skip_untrusted(index, "an entry was altered")
                else:
                    self._add_statement(index, statement, signature)
            elif isinstance(parsed, BlockRecord) and index not in distrusted:
                leaf = chunk.leaves[number * HASH_BYTES : (number + 1) * HASH_BYTES]
                self._close_block(index, parsed, leaf)
            elif isinstance(parsed, Genesis) and index not in distrusted:
                self._begin(index, parsed, chunk.leaves[number * HASH_BYTES : (number + 1) * HASH_BYTES])
            else:
                self._skip_untrusted(index, "an entry cannot be read" if parsed is None else "an entry was altered")
        self._next = chunk.first + chunk.width

    def finish(self) -> None:
        if self._pending_count:
            self._faults.add(
                AuditCheck.BLOCKS,
                f"the log does not end in a block record: {self._pending_count} statements follow the last one",
                entry=self._next - self._pending_count,
                code=FaultCode.BLOCK_RECORD_MISSING,
            )
        if self.genesis is None and not self._lost and self._next and self.not_comparable_from != 0:
            self._faults.add(AuditCheck.GENESIS, "entry 0 is not a genesis record", entry=0)

    @property
    def place(self) -> tuple[int, int]:
        """Height and block time of the last block."""
        return self._height, self._time_ms

    def log_keys(self) -> KeyPeriods | None:
        """Return the validity periods of each authority's log keys, or None if the log could not be fully executed."""
        if self.genesis is None or self.not_comparable_from is not None:
            return None
        try:
            return self._replay.log_keys(self._state, [authority.name for authority in self.genesis.authorities])
        except Exception as error:
            raise_machine_error(error)
            self._faults.add(AuditCheck.OUTCOMES, f"the log keys cannot be read: {type(error).__name__}: {error}")
            return None

    def further_cosigners(self) -> AgreedCosigners | None:
        """Return the extra cosigners that are agreed at the end of the log, or None if there are none or it is
        unknown.
        """
        if self.genesis is None or self.not_comparable_from is not None:
            return None
        try:
            return self._replay.further_cosigners(self._state)
        except Exception as error:
            raise_machine_error(error)
            self._faults.add(
                AuditCheck.OUTCOMES, f"the extra cosigners cannot be read: {type(error).__name__}: {error}"
            )
            return None

    def decided_changes(self) -> frozenset[str] | None:
        """Return the texts of the membership changes approved on the log, or None if it could not be fully executed."""
        if self.genesis is None or self.not_comparable_from is not None:
            return None
        try:
            return frozenset(self._replay.decided_changes(self._state))
        except Exception as error:
            raise_machine_error(error)
            self._faults.add(AuditCheck.OUTCOMES, f"decisions on the membership: {type(error).__name__}: {error}")
            return None

    def _stop(self, index: int, because: str) -> None:
        """Stop comparing state roots from this entry on."""
        if self.not_comparable_from is None:
            self.not_comparable_from, self.not_comparable_because = index, because

    def _skip_untrusted(self, index: int, because: str) -> None:
        self._lost = True
        self._pending.clear()
        self._stop(index, because)

    def _begin(self, index: int, genesis: Genesis, leaf: bytes) -> None:
        if index:
            self._faults.add(AuditCheck.ENTRIES, "a genesis record may only be entry 0", entry=index)
            self._skip_untrusted(index, "a second genesis record")
            return
        self.genesis = genesis
        self._previous = (leaf,)
        self._time_ms = genesis.time_ms
        self._name_validators(genesis)
        try:
            self._state.apply(self._replay.genesis_state(genesis))
        except Exception as error:
            raise_machine_error(error)
            self._faults.add(
                AuditCheck.OUTCOMES, f"the genesis state cannot be built: {type(error).__name__}: {error}", entry=0
            )
            self._stop(0, "the genesis state cannot be built")

    def _name_validators(self, genesis: Genesis) -> None:
        self._validators = frozenset(
            validator.name for authority in genesis.authorities for validator in authority.validators
        ).union(self._joined)

    def _add_statement(self, index: int, statement: Statement, signature: int) -> None:
        self.statements += 1
        self._pending_count += 1
        if self._pending_count > MAX_BLOCK_STATEMENTS:
            if self._pending_count == MAX_BLOCK_STATEMENTS + 1:
                message = f"block is too long: expected at most {MAX_BLOCK_STATEMENTS} statements"
                self._faults.add(AuditCheck.BLOCKS, message, entry=index)
            self._pending.clear()
            self._stop(index, "a block is too long")
        elif self.not_comparable_from is None:
            self._pending.append((index, statement, signature))

    def _close_block(self, index: int, record: BlockRecord, leaf: bytes) -> None:
        self.blocks += 1
        self._check_record(index, record)
        self.record = record
        if self.not_comparable_from is None:
            self._execute(index, record)
        self._height = record.height
        self._time_ms = max(self._time_ms, record.time_ms)
        self._previous = (leaf,)
        self._pending.clear()
        self._pending_count = 0
        self._lost = False

    def _check_record(self, index: int, record: BlockRecord) -> None:
        def fault(what: str, expected: object, got: object) -> None:
            self._faults.add(AuditCheck.BLOCKS, f"{what} is wrong: expected {expected}, got {got}", entry=index)

        if index - record.first - record.count != self._shift:
            fault("end of the block", index - self._shift, record.first + record.count)
            self._shift = index - record.first - record.count
        if not self._lost:
            if record.height != self._height + 1:
                fault("height", self._height + 1, record.height)
            if record.count != self._pending_count:
                fault("count", self._pending_count, record.count)
            if record.previous not in self._previous:
                expected = " or ".join(each.hex() for each in self._previous) or "a genesis record"
                fault("hash of the previous record", expected, record.previous.hex())
        if record.time_ms < self._time_ms:
            fault("block time, which must not decrease,", f"at least {self._time_ms} ms", f"{record.time_ms} ms")
        if self._validators is not None and record.proposer not in self._validators:
            fault("proposer", "a validator of the genesis record or of a membership change", record.proposer)

    def _execute(self, index: int, record: BlockRecord) -> None:
        at = index
        try:
            block = self._replay.begin_block(self._state, record.time_ms, record.height)
            self._note(block, None, index, record.time_ms)
            for at, statement, signature in self._pending:
                check = _SignatureCheck(signature)
                code, name = block.execute(statement, check)
                if code != ACCEPTED:
                    self._faults.add(
                        AuditCheck.OUTCOMES, f"executed again, {statement.kind} is rejected: {code} {name}", entry=at
                    )
                elif not check.asked:
                    message = f"{statement.kind} was accepted without its signature being checked"
                    self._faults.add(AuditCheck.SIGNATURES, message, entry=at)
                else:
                    self._note(block, statement, at, record.time_ms)
            at = index
            self._state.apply(block.changes)
        except Exception as error:
            raise_machine_error(error)
            self._faults.append(_execution_fault(at, error))
            self._stop(at, "execution failed")
            return
        if self._state.root != record.state_root:
            self._faults.add(
                AuditCheck.STATE_ROOTS,
                f"block {record.height} results in state root {self._state.root.hex()}, expected "
                f"{record.state_root.hex()} as its record says",
                entry=index,
            )
            self._stop(index, f"block {record.height} results in a different state")
            return
        self.height_compared = record.height
        if self._block_done is not None:
            self._block_done(index + 1)

    def _note(self, block: BlockReplay, statement: Statement | None, entry: int, time_ms: int) -> None:
        for notice in block.take_notices(statement):
            self.attention.add(notice._replace(entry=entry, time_ms=time_ms))


class _SignatureCheck:
    """The signature callback for contracts. It reuses the result of the earlier check with the key of the ``kid``."""

    __slots__ = ("_signature", "asked")

    def __init__(self, signature: int) -> None:
        self._signature = signature
        self.asked = False

    def __call__(self, statement: Statement, key: PublicKey) -> None:
        self.asked = True
        if key.kid == statement.kid and key.alg == statement.alg:
            if self._signature == SIGNATURE_VALID:
                return
            if self._signature == SIGNATURE_BAD:
                raise Untrue("bad_signature", f"signature of {statement.iss} does not verify")
        verify_statement(statement, key)


def statement_numbers(chunk: CheckedBundle, skip: int = 0) -> Iterator[tuple[int, int, int]]:
    """Yield for each statement its entry index, and 64-bit fingerprints of its id and of its issuer with cti."""
    for number, parsed in enumerate(chunk.entries[skip:] if skip else chunk.entries, skip):
        if isinstance(parsed, tuple):
            leaf = chunk.leaves[number * HASH_BYTES : number * HASH_BYTES + 8]
            yield chunk.first + number, int.from_bytes(leaf, "big"), chunk.ctis[number]


def id_number(statement: Statement) -> int:
    """Return the first 64 bits of a statement's id."""
    return int.from_bytes(statement.id[:8], "big")


class DuplicateCheck:
    """Finds duplicate statements and reused ctis, with 24 bytes per statement in temporary files.

    Only 64-bit fingerprints are kept; suspected duplicates are read again and compared in full.
    """

    def __init__(self, directory: str, size: int, faults: FaultList) -> None:
        self._directory = directory
        self._size = size
        self._faults = faults
        self._indexes = SpillingIntList()
        self._ids = SpillingIntList()
        self._ctis = SpillingIntList()
        # Suspected duplicates that no longer match their fingerprint: an attacker who repeats an entry that an earlier
        # audit read may have altered the original.
        self._altered: set[int] = set()

    def remember(self, index: int, id_number: int, cti: int) -> None:
        """Record one statement's entry index and fingerprints."""
        self._indexes.append(index)
        self._ids.append(id_number)
        self._ctis.append(cti)

    def remember_all(self, columns: Sequence[bytes]) -> None:
        """Record the `statement_numbers` of many statements, given as three columns in native byte order."""
        for numbers, column in zip((self._indexes, self._ids, self._ctis), columns, strict=True):
            numbers.extend(column)

    def numbers(self) -> Iterator[tuple[int, int, int]]:
        """Yield the entry index and fingerprints of every statement so far."""
        return zip(self._indexes, self._ids, self._ctis, strict=True)

    def add(self, chunk: CheckedBundle, skip: int = 0) -> None:
        for numbers in statement_numbers(chunk, skip):
            self.remember(*numbers)

    def finish(self) -> None:
        twice_ids = set()
        for first, again in self._repeated(self._ids, id_number, lambda statement: statement.id):
            twice_ids.add(again)
            self._faults.add(
                AuditCheck.UNIQUE, f"the statement is a duplicate of entry {first}", entry=again, other=first
            )
        for first, again in self._repeated(self._ctis, cti_number, lambda statement: (statement.iss, statement.cti)):
            if again not in twice_ids:
                self._faults.add(
                    AuditCheck.UNIQUE, f"issuer and cti are those of entry {first}", entry=again, other=first
                )
        for index in sorted(self._altered):
            message = "looks repeated, and cannot be compared: its file was altered"
            self._faults.add(AuditCheck.UNIQUE, message, entry=index)

    def close(self) -> None:
        for numbers in (self._indexes, self._ids, self._ctis):
            numbers.close()

    def _repeated(
        self, numbers: SpillingIntList, number_of: Callable[[Statement], int], identity: Callable[[Statement], object]
    ) -> list[tuple[int, int]]:
        parts = 1 + len(numbers) // MAX_SORTED_NUMBERS
        suspects: set[int] = set()
        for part in range(parts):
            ordered = sorted(number for number in numbers if parts == 1 or number % parts == part)
            suspects.update(one for one, other in pairwise(ordered) if one == other)
        if not suspects:
            return []
        seen: dict[object, int] = {}
        found = []
        for index, number in zip(self._indexes, numbers, strict=True):
            if number not in suspects:
                continue
            statement = self._statement(index)
            if statement is None or number_of(statement) != number:
                self._altered.add(index)
                continue
            key = identity(statement)
            if key in seen:
                found.append((seen[key], index))
            else:
                seen[key] = index
        return found

    def _statement(self, index: int) -> Statement | None:
        bundle = index // TILE_WIDTH
        width = tile_width(0, bundle, self._size)
        data = read_tile_file(self._directory, tile_path(ENTRIES, bundle, width))
        entries = None if isinstance(data, str) else split_bundle(data, width)
        raw = None if entries is None else entries[index % TILE_WIDTH]
        try:
            parsed = None if raw is None else parse_entry(raw)
        except LedgerError:
            return None
        return parsed if isinstance(parsed, Statement) else None
