"""Adapts the contracts for audits, which replay blocks with the same `BlockExecution` that validators use."""

from collections.abc import Callable, Iterable, Mapping

from comity._contracts.audit.movement_review import RecordObserver, review_all
from comity._contracts.audit.notices import NoticingWorkingSet
from comity._contracts.audit.saved_review import decode_review, encode_review
from comity._contracts.execute import BlockExecution, genesis_state
from comity._contracts.governance.authority_keys import read_authority_keys
from comity._contracts.governance.extra_cosigners import read_agreed_cosigners
from comity._contracts.governance.membership_decisions import decided_changes
from comity._contracts.kernel.working_set import StateView
from comity._ledger.algorithms import PublicKey
from comity._ledger.audit.attention import Notice
from comity._ledger.audit.review import Review
from comity._ledger.audit.state import AuditState
from comity._ledger.statement import Statement
from comity._ledger.tlog.agreed_cosigners import AgreedCosigners
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.key_periods import KeyPeriods


class _NoticingExecution(BlockExecution):
    def __init__(self, state: StateView, time_ms: int, height: int) -> None:
        super().__init__(state, time_ms, height)
        self._working = self._noticing = NoticingWorkingSet(state)

    def take_notices(self, statement: Statement | None) -> list[Notice]:
        return self._noticing.take_notices(statement, self._time_ms)


class ReplayedBlock:
    """One block being replayed. Due proposals and deadlines fire when it is created."""

    def __init__(self, state: StateView, time_ms: int, height: int) -> None:
        self._execution = _NoticingExecution(state, time_ms, height)
        self._execution.begin()

    @property
    def changes(self) -> Mapping[str, bytes | None]:
        return self._execution.changes

    def execute(self, statement: Statement, check_signature: Callable[[Statement, PublicKey], None]) -> tuple[int, str]:
        outcome = self._execution.execute(statement, check_signature)
        return int(outcome), outcome.fact

    def take_notices(self, statement: Statement | None) -> list[Notice]:
        """Return what needs attention in the statement just accepted, or with None in the start of the block."""
        return self._execution.take_notices(statement)


class ContractReplay:
    """The contract logic that `ledger.audit.run.audit_archive` needs to replay a log."""

    def review_all(self, state: AuditState, saved: bytes) -> Review:
        return decode_review(saved) if saved else review_all(state)

    def encode_review(self, review: Review) -> bytes:
        return encode_review(review)

    def genesis_state(self, genesis: Genesis) -> Mapping[str, bytes]:
        return genesis_state(genesis)

    def begin_block(self, state: StateView, time_ms: int, height: int) -> ReplayedBlock:
        return ReplayedBlock(state, time_ms, height)

    def log_keys(self, state: StateView, authorities: Iterable[str]) -> KeyPeriods:
        return read_authority_keys(state, authorities).log_keys

    def further_cosigners(self, state: StateView) -> AgreedCosigners | None:
        return read_agreed_cosigners(state)

    def decided_changes(self, state: StateView) -> list[str]:
        return decided_changes(state)


class ObservedReplay(ContractReplay):
    """Also shows the records at the end of the log to an observer."""

    def __init__(self, observer: RecordObserver) -> None:
        self._observer = observer

    def review_all(self, state: AuditState, saved: bytes) -> Review:
        return review_all(state, self._observer)  # a saved review would show the observer nothing

    def __reduce__(self) -> tuple[type[ContractReplay], tuple[()]]:
        # Workers only execute blocks, and the observer may hold private keys.
        return ContractReplay, ()
