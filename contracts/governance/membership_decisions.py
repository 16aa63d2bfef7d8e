"""Reads from the state which changes of the membership were also decided on the ledger.

A change is valid by the signatures of the registrars, whatever the ledger says (`ledger.tlog.membership`). If a
proposal contained it, the decision is on the ledger too. An audit names the changes without such a decision.
"""

from __future__ import annotations

from comity.contracts.governance.changes import membership_text
from comity.contracts.governance.record import IN_FORCE, load_proposal, now_key
from comity.contracts.kernel.working_set import StateView, UnreadableRecord, Working

TOPIC = "membership"


def decided_changes(state: StateView) -> list[str]:
    """The texts of the changes whose proposals are in force, the newest first. Raises UnreadableRecord."""
    working = Working(state)
    row = working.row(now_key(TOPIC))
    proposal_id = None if row is None else str(row[0])
    found = []
    while proposal_id is not None:
        proposal = load_proposal(working, proposal_id)
        text = None if proposal is None else membership_text(proposal.changes)
        if proposal is None or text is None or proposal.state != IN_FORCE:
            raise UnreadableRecord(f"{TOPIC}: proposal {proposal_id} is said to have brought a change about")
        found.append(text)
        proposal_id = next((name for topic, name in proposal.previous if topic == TOPIC), None)
    return found
