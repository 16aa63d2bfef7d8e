"""Identifies the gateway's ledger, and detects statements that are bound to another one."""

from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import Problem, problem_from_rejection
from comity._contracts.governance.binding import other_ledger_detail
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.binding import genesis_sha256_of, is_bound_elsewhere
from comity._ledger.statement import Statement


class LedgerBinding:
    """The identity of the ledger (the SHA-256 of its genesis record), as the validators report it."""

    def __init__(self, pool: ValidatorPool) -> None:
        self._pool = pool
        self._genesis_sha256: bytes | None = None

    def genesis_sha256(self) -> bytes | None:
        """Return the identity of the ledger, or None until a validator has sent its status."""
        if self._genesis_sha256 is None:
            genesis = next((lane.status.genesis for lane in self._pool.lanes if lane.status is not None), b"")
            self._genesis_sha256 = genesis_sha256_of(genesis) if genesis else None
        return self._genesis_sha256

    def is_for_other_ledger(self, statement: Statement) -> bool:
        """Return whether the statement is known to be bound to another ledger."""
        own = self.genesis_sha256()
        return own is not None and is_bound_elsewhere(statement.cti, statement.sub, own)

    def other_ledger_problem(self, statement_id: bytes) -> Problem:
        """Return the problem that validators would report for a statement that is bound to another ledger."""
        outcome = Outcome.BOUND_TO_OTHER_LEDGER
        problem = problem_from_rejection(int(outcome), outcome.fact, other_ledger_detail(self.genesis_sha256() or b""))
        problem.statement_id = statement_id.hex()
        return problem
