"""Refuses a declaration before it is ordered, if its own content shows that the contracts will reject it.

Every ordered statement stays in the Raft logs of both authorities for days, also if it is rejected. So names and prices
of a declaration that never existed would stay there, or a hidden name that a correction has shown by mistake.

Promises: it refuses only what the contracts reject at the present state of the ledger, and only for a reason in the
payload itself, or because the payload shows a hidden field. For all other reasons the statement is ordered, because a
statement that is on its way may change the result.

Does not: write anything, or replace execution. It does not know the entries that this validator has not executed yet: a
validator that is behind must not refuse a statement for good because of this check.
"""

from __future__ import annotations

from comity.contracts.declaration.private_fields import PRIVATE_FIELD_REFUSALS
from comity.contracts.execute import BlockExecution
from comity.contracts.kernel.machine import ContractBug
from comity.contracts.kernel.outcome import Outcome
from comity.contracts.releases import ReleaseNeeded
from comity.ledger.algorithms import PublicKey
from comity.ledger.chain.chain import Chain
from comity.ledger.statement import Statement
from comity.nodes.execution.executor import Rejected

# Another thread writes blocks; the second look nearly always finds a whole one.
LOOKS = 3
IN_ITSELF = frozenset(
    {
        Outcome.PAYLOAD_FIELD_MISSING,
        Outcome.PAYLOAD_FIELD_UNKNOWN,
        Outcome.PAYLOAD_FIELD_WRONG_TYPE,
        Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS,
        Outcome.PAYLOAD_IDENTIFIER_INVALID,
        Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS,
        Outcome.CONTENT_INCONSISTENT,
        Outcome.SEALED_FIELD_OPENED,
        *PRIVATE_FIELD_REFUSALS,
    }
)


def wrong_in_itself(chain: Chain, statement: Statement) -> Rejected | None:
    """Why the statement, whose signature holds, need not be ordered; None if it is to be."""
    if not statement.kind.startswith("declaration.") or statement.payload.keys().isdisjoint(("content", "figures")):
        return None
    for _ in range(LOOKS):
        last = chain.last_block
        try:
            # As of the last block: what was due by then has happened.
            execution = BlockExecution(chain.state, 0 if last is None else last.time_ms, chain.height + 1)
            outcome = execution.execute(statement, _was_checked)
        except (ContractBug, IndexError):  # a block was written while this was read: its deadlines were there in part
            continue
        except ReleaseNeeded:  # the ledger is beyond this program
            return None
        return Rejected(outcome, execution.detail) if outcome in IN_ITSELF else None
    return None


def _was_checked(_statement: Statement, _key: PublicKey) -> None:
    return None
