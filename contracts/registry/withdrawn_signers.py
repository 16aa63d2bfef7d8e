"""Whether the first of two signatures still counts when the second arrives.

## A withdrawn signer

Some decisions need two signatures, and the first signer can be found corrupt or lose a key in between. So the ledger
checks the first signer again when the second signature arrives. A pair that is already complete stands.

| since the first signature | that signature |
| --- | --- |
| Any key of its signer was revoked, or the signer no longer has the role. | is void |
| A key of its signer was suspended, and still is. | waits, because any officer can suspend a colleague |
| A key was replaced, or has expired. | counts |

The work queue says why a signature does not count, and another officer can sign in its place:

| decision | the second signature | what completes it |
| --- | --- | --- |
| a joint ruling | is rejected | Another officer of the first side signs, and then the other side. |
| attesting a tare | is rejected | Another officer proposes it with `revise`, and a colleague attests it. |
| adopting a tare of which either signer is withdrawn | is rejected | Two officers of either side attest it anew. |
| a second source | counts as one | A further officer or customs lane agrees. |
| allowing for snow | takes the place of the first | A further officer confirms it. |
| retracting a note | counts as one | A further officer signs. |

Once a suspended key is resumed, it is enough to send the second signature again. These rules do not apply to an offer
and its acceptance, or to the readings of two scales, because each of those takes effect by itself.
"""

from collections.abc import Sequence
from enum import StrEnum

from comity._contracts.kernel.listing import Task
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import REVOKED, SUSPENDED, load_participant


class Withdrawal(StrEnum):
    """Why a signature does not count. The console translates these texts, and those of `explain`."""

    REVOKED = "a key of an earlier signer has been revoked"
    ROLE_LOST = "an earlier signer has lost their role"
    SUSPENDED = "a key of an earlier signer is suspended"

    def explain(self, *, is_enforced: bool) -> str:
        """Say what follows, for a task or a review. Earlier contract versions do not enforce the rule."""
        if not is_enforced:
            return f"{self}; the ledger still counts that signature, so check it first"
        if self is Withdrawal.SUSPENDED:
            return f"{self}; that signature waits, unless another officer signs instead"
        return f"{self}; that signature is void, so another officer must sign instead"

    def task(self, events: Sequence[str], authority: str, *, is_enforced: bool, urgent: bool = False) -> Task:
        """Return the task that gives the decision back to the side of the withdrawn signer."""
        code = "signature_withdrawn" if is_enforced else "signature_in_doubt"
        return Task.of(events, authority, (OFFICER,), code, detail=self.explain(is_enforced=is_enforced), urgent=urgent)


def withdrawal_of(
    working: WorkingSet, signer: str, recorded_ms: int, roles: tuple[str, ...] = (OFFICER,)
) -> Withdrawal | None:
    """Return why a signature that needed one of these roles does not count now, or None if it does."""
    participant = load_participant(working, signer)
    if participant is None:  # the contract has acted by itself
        return None
    # The order within a block is not on record, so a change in the signature's own block counts as later.
    later_states = {key.state for key in participant.keys if key.since_ms >= recorded_ms}
    if REVOKED in later_states or all(key.state == REVOKED for key in participant.keys):
        return Withdrawal.REVOKED
    if set(roles).isdisjoint(participant.roles):
        return Withdrawal.ROLE_LOST
    return Withdrawal.SUSPENDED if SUSPENDED in later_states else None
