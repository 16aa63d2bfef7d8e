"""Refuses statements that may be replays from another ledger, before they are proposed for the Raft log.

Anybody can resend what a participant signed on a rehearsal. If such statements were committed and rejected, they would
count against that participant's limits, and the replay would lock it out.
"""

from comity._contracts.governance.binding import must_bind, other_ledger_detail, required_roles
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant
from comity._ledger.binding import genesis_sha256_of, is_bound, is_bound_elsewhere
from comity._ledger.chain.chain import Chain
from comity._ledger.statement import Statement
from comity._nodes.validator.execution.executor import Rejected
from comity._nodes.validator.metrics import Metrics


class BindingCheck:
    """Checks the binding of statements that are not on the log."""

    def __init__(self, chain: Chain, metrics: Metrics) -> None:
        self._metrics = metrics
        self._chain = chain
        self._genesis_sha256 = b""

    def other_ledger(self, statement: Statement) -> Rejected | None:
        """Return the rejection of a statement that is bound to another ledger. No later state changes it."""
        if not is_bound(statement.cti):
            return None
        self._genesis_sha256 = self._genesis_sha256 or genesis_sha256_of(self._chain.genesis.encode())
        if is_bound_elsewhere(statement.cti, statement.sub, self._genesis_sha256):
            return Rejected(Outcome.BOUND_TO_OTHER_LEDGER, other_ledger_detail(self._genesis_sha256))
        return None

    def is_missing(self, statement: Statement) -> bool:
        """Return whether the statement is unbound although its issuer must bind, in the present state.

        Counts the unbound ones that are still allowed, so that operators see when a role can be required to bind.
        """
        if is_bound(statement.cti):
            return False
        state = self._chain.state
        issuer = load_participant(WorkingSet(state), statement.iss)
        if issuer is None:
            return False
        if must_bind(required_roles(state.get), issuer.roles):
            return True
        for role in issuer.roles:
            self._metrics.without_ledger.labels(role).inc()
        return False
