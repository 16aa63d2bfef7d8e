"""When a block without statements is recorded, so that an idle ledger reaches the height of an approved proposal."""

from comity._contracts.governance.record import contract_version, schedule
from comity._contracts.kernel.parameters import read_parameters
from comity._contracts.kernel.working_set import StateView, WorkingSet

SINCE_VERSION = 5
# The leader's pace. It decides no outcome, so followers do not check it.
IDLE_BLOCK_INTERVAL_MS = 1000


def needs_idle_block(state: StateView, height: int) -> bool:
    """Return whether a proposal takes effect at most `effect_lead_blocks` after `height`, which is the last block's.

    A later height is left to the traffic: whoever named it wanted time to prepare.
    """
    working = WorkingSet(state)
    waiting = schedule(working)
    if not waiting or contract_version(working, "governance") < SINCE_VERSION:
        return False
    return waiting[0][0] <= height + read_parameters(state.get).effect_lead_blocks
