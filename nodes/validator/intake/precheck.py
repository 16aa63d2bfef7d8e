"""Refuses a declaration before it is proposed for the Raft log, if its own content shows that the contracts will reject
it.

Every proposed statement stays in the Raft logs of both authorities for days, even if it is rejected. That would expose
the names and prices of a declaration that never existed, or a hidden name that a correction revealed by mistake.

What the contracts reject in the current state is refused only if the payload itself is invalid or reveals a hidden
field. So are a mistyped mass, repeated findings and an incomplete terminal, which contracts may accept. Any other
statement is proposed, because a pending statement may change its result.

The check writes nothing and does not replace execution. It cannot see entries that this validator has not executed yet,
so a validator that is behind must not refuse a statement permanently because of it.
"""

import structlog

from comity._contracts.declaration.mistyped_masses import mistyped_mass
from comity._contracts.declaration.private_fields import PRIVATE_FIELD_REFUSALS
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.containment import ContainedError, is_machine_error
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._contracts.queries.note_floods import note_flood
from comity._contracts.queries.terminal_gaps import new_terminal_gap
from comity._contracts.releases import ReleaseNeeded
from comity._ledger.algorithms import PublicKey
from comity._ledger.chain.chain import Chain
from comity._ledger.statement import Statement
from comity._nodes.validator.execution.executor import Rejected

# Another thread may be writing a block. The second attempt nearly always reads a consistent state.
ATTEMPTS = 3
PAYLOAD_OUTCOMES = frozenset(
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


def precheck_payload(chain: Chain, statement: Statement) -> Rejected | None:
    """Return the rejection of a correctly signed statement whose payload is invalid, or None if it should be
    proposed for the Raft log.
    """
    has_goods = statement.kind.startswith("declaration.") and statement.payload.keys() & {"content", "figures"}
    for _ in range(ATTEMPTS):
        try:
            if not has_goods:
                working = WorkingSet(chain.state)
                fault = note_flood(working, statement) or new_terminal_gap(working, chain.state, statement)
                return _refusal_if_new(chain, statement, fault)
            return _refusal_of_mistyped_mass(chain, statement) or _rejection_by_contract(chain, statement)
        except ReleaseNeeded:  # the ledger needs a newer release
            return None
        except Exception as error:
            # Either a block was written during the read, or the statement meets a bug. Execution then rejects it and
            # alerts both sides, whereas an error here would make the sender retry for ever.
            if is_machine_error(error) or isinstance(error, UnreadableRecord):
                raise
    return None


def _rejection_by_contract(chain: Chain, statement: Statement) -> Rejected | None:
    last = chain.last_block
    # Use the last block's time: all deadlines up to then have been processed.
    execution = BlockExecution(chain.state, 0 if last is None else last.time_ms, chain.height + 1)
    outcome = execution.execute(statement, _was_checked)
    return Rejected(outcome, execution.detail) if outcome in PAYLOAD_OUTCOMES else None


def _refusal_of_mistyped_mass(chain: Chain, statement: Statement) -> Rejected | None:
    try:
        fault = mistyped_mass(statement.kind, statement.payload)
    except Exception as error:
        if is_machine_error(error):
            raise
        # Execution never applies this rule, so nothing else would report its bug.
        contained = ContainedError.of(error)
        structlog.get_logger().error(
            "mass_check_failed", statement=statement.id_hex, error=contained.name, traceback=contained.traceback
        )
        return None
    return _refusal_if_new(chain, statement, fault)


def _refusal_if_new(chain: Chain, statement: Statement, fault: tuple[Outcome, str] | None) -> Rejected | None:
    # The ledger may have it from before this check existed. Its sender must then get the original result.
    if fault is None or chain.find_cti(statement.iss, statement.cti) is not None:
        return None
    return Rejected(*fault)


def _was_checked(_statement: Statement, _key: PublicKey) -> None:
    return None
