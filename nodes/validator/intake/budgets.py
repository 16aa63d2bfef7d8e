"""Gives each participant a budget of accepted statements and bytes, so that one looping program cannot fill the ledger.

Budgets are kept in memory, and do not affect execution: statements are refused before they reach the Raft log. As rules
of a contract, they could be adjusted only with both authorities' approval.

## Budgets

Each participant has a daily budget of accepted statements and bytes, whose size depends on its roles. It may be spent
all at once, and refills evenly within a day. Once it is spent, statements get 429 with `Retry-After`. A validator that
restarts forgets what was spent, except in the blocks that it executes again.

A statement is charged its own bytes, and a tenth of the space that it takes in the search index. A firm's statement is
also charged a tenth of the size of the record that it changes.

When many official documents expire at once, a validator must rewrite them all in memory. So one issuer's unexpired
documents are limited to 24 times `budget_bytes` together. Beyond that, a new document, or the renewal of an expired
one, is rejected as `state_limit_reached`. A validator that is rebuilding its indexes can let more through.

Forged or replayed statements cannot spend another participant's budget. A validator counts the statements from all
gateways, but refuses only those from its own side's. So set equal budgets on both sides.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass

import structlog

from comity._contracts.kernel.machine import ESEAL, OFFICER, REGISTRAR, SYSTEM, TERMINAL, TRUCK
from comity._contracts.queries.expiry_limit import expiry_fault, issuer_of_new_expiry
from comity._contracts.registry.record import decode_participant, participant_key
from comity._ledger.statement import Statement
from comity._nodes.config import Tuning
from comity._nodes.validator.execution.executor import Rejected
from comity._nodes.validator.intake.statement_cost import search_bytes
from comity._nodes.validator.machine.clock import Clock

REFILL_MS = 86_400_000
# What is derived from an ordinary statement takes ten times its size, and the budgets allow for that.
_DERIVED_BYTES_PER_BYTE = 10
# By default, a block in which all of one issuer's documents expire then fits into a validator's memory.
_EXPIRING_BUDGETS = 24
_ROLES_CACHED_MS = 60_000
_LOG_INTERVAL_MS = 60_000
_MIN_WAIT_MS = 1_000
_CUSTOMS = frozenset({OFFICER, REGISTRAR, SYSTEM})
_DEVICES = frozenset({ESEAL, TERMINAL, TRUCK})


def expiry_limit(tuning: Tuning) -> int:
    """Return how many bytes an issuer's documents that have yet to expire may take."""
    return _EXPIRING_BUDGETS * tuning.budget_bytes


@dataclass(slots=True)
class _BudgetAccount:
    """One sender's rate limits and current usage."""

    at_ms: int
    statements_limit: int = 1
    bytes_limit: int = 1
    pays_for_records: bool = False
    limits_expire_ms: int = -1
    statements: float = 0.0
    size_bytes: float = 0.0
    pending_statements: int = 0
    pending_bytes: int = 0
    next_log_ms: int = 0


class Budgets:
    """Tracks the budgets of all participants. Use on the event loop.

    `get` reads the ledger's state. `expiring_bytes` returns the size of an issuer's documents that have yet to expire.
    """

    def __init__(
        self,
        tuning: Tuning,
        clock: Clock,
        get: Callable[[str], bytes | None],
        expiring_bytes: Callable[[str], int] = lambda _: 0,
    ) -> None:
        self._expiring_bytes = expiring_bytes
        self._tuning = tuning
        self._clock = clock
        self._get = get
        # Only enrolled participants get here, so the registry bounds this.
        self._accounts: dict[str, _BudgetAccount] = {}
        self._log = structlog.get_logger().bind(part="service")

    def cost_bytes(self, statement: Statement, at_ms: int | None = None) -> int:
        """Return how much of its signer's budget a statement takes. `at_ms` is the time of its block, if it has one."""
        derived_bytes = search_bytes(statement)
        account = self._account(statement.iss, self._clock.now_ms() if at_ms is None else at_ms)
        if account.pays_for_records:
            contract = statement.kind.partition(".")[0]
            derived_bytes += len(self._get(f"{contract}/{statement.sub}") or b"")
        return len(statement.raw) + derived_bytes // _DERIVED_BYTES_PER_BYTE

    def expiry_rejection(self, statement: Statement) -> Rejected | None:
        """Return the rejection of a document whose issuer has too many in force.

        A request to wait would hold up all that its sender has queued behind it, perhaps for months.
        """
        issuer = issuer_of_new_expiry(self._get, statement)
        fault = None if issuer is None else expiry_fault(self._expiring_bytes(issuer), expiry_limit(self._tuning))
        return None if fault is None else Rejected(*fault)

    def charge(self, participant: str, size_bytes: int, at_ms: int) -> None:
        """Charge a statement that was accepted in a block of this time."""
        account = self._account(participant, at_ms)
        # A debt, run up through validators with larger budgets, is limited to a hundredth of a day.
        account.statements = min(account.statements + 1, 1.01 * account.statements_limit)
        account.size_bytes = min(account.size_bytes + size_bytes, 1.01 * account.bytes_limit)

    def wait_ms(self, participant: str) -> int:
        """Return how long the participant must wait before its next statement; 0 if it may send now.

        The size of that statement does not matter, so a small one never overtakes a large one.
        """
        now_ms = self._clock.now_ms()
        account = self._account(participant, now_ms)
        statements = account.statements + account.pending_statements + 1
        size_bytes = account.size_bytes + account.pending_bytes + 1
        excess = max(statements / account.statements_limit, size_bytes / account.bytes_limit) - 1
        if excess <= 0:
            return 0
        if now_ms >= account.next_log_ms:
            account.next_log_ms = now_ms + _LOG_INTERVAL_MS
            self._log.warning(
                "budget_exceeded", participant=participant, statements=int(statements), bytes=int(size_bytes)
            )
        return max(_MIN_WAIT_MS, int(excess * REFILL_MS) + 1)

    def describe(self, participant: str) -> str:
        """Return the reason of a refusal, for the participant."""
        statements, size_bytes = self._limits(participant)
        wait_s = math.ceil(self.wait_ms(participant) / 1000)
        return (
            f"{participant} has spent its budget of {statements} statements or {size_bytes} bytes a day, search rows "
            f"included: send it again in {wait_s} s, or ask the authority for a larger budget"
        )

    def reserve(self, participant: str, size_bytes: int) -> None:
        """Count a statement on its way to the Raft log, so that a burst cannot overdraw the budget."""
        account = self._account(participant, self._clock.now_ms())
        account.pending_statements += 1
        account.pending_bytes += size_bytes

    def release(self, participant: str, size_bytes: int) -> None:
        """End a reservation. If the statement was accepted, `charge` counts it."""
        account = self._accounts[participant]
        account.pending_statements -= 1
        account.pending_bytes -= size_bytes

    def _account(self, participant: str, now_ms: int) -> _BudgetAccount:
        account = self._accounts.get(participant)
        if account is None:
            account = self._accounts[participant] = _BudgetAccount(now_ms)
        if now_ms > account.limits_expire_ms:
            account.statements_limit, account.bytes_limit = self._limits(participant)
            # A truck must not fall silent because others have made its record large.
            account.pays_for_records = (_CUSTOMS | _DEVICES).isdisjoint(self._roles(participant))
            account.limits_expire_ms = now_ms + _ROLES_CACHED_MS
        if now_ms > account.at_ms:
            refilled = (now_ms - account.at_ms) / REFILL_MS
            account.statements = max(0.0, account.statements - refilled * account.statements_limit)
            account.size_bytes = max(0.0, account.size_bytes - refilled * account.bytes_limit)
            account.at_ms = now_ms
        return account

    def _roles(self, participant: str) -> tuple[str, ...]:
        record = self._get(participant_key(participant))
        return () if record is None else decode_participant(record).roles

    def _limits(self, participant: str) -> tuple[int, int]:
        tuning = self._tuning
        roles = self._roles(participant)
        if not _CUSTOMS.isdisjoint(roles):
            return tuning.customs_budget_statements, tuning.customs_budget_bytes
        if not _DEVICES.isdisjoint(roles):
            return tuning.device_budget_statements, tuning.device_budget_bytes
        return tuning.budget_statements, tuning.budget_bytes
