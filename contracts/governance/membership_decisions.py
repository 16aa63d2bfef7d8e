"""Reads from the state which membership changes were also decided on the ledger.

A change is valid by the registrars' signatures alone (`ledger.tlog.membership`). If a proposal contained it, the
decision is on the ledger too. An audit reports changes without such a decision.
"""

from comity._contracts.governance.changes import membership_text
from comity._contracts.governance.record import IN_FORCE, last_change_key, load_proposal
from comity._contracts.kernel.working_set import StateView, UnreadableRecord, WorkingSet

TOPIC = "membership"


def decided_changes(state: StateView) -> list[str]:
    """Return the texts of the membership changes in force, newest first. Raises UnreadableRecord."""
    working = WorkingSet(state)
    row = working.row(last_change_key(TOPIC))
    proposal_id = None if row is None else str(row[0])
    found = []
    while proposal_id is not None:
        proposal = load_proposal(working, proposal_id)
        text = None if proposal is None else membership_text(proposal.changes)
        if proposal is None or text is None or proposal.state != IN_FORCE:
            raise UnreadableRecord(
                f"{TOPIC}: the state attributes a change to proposal {proposal_id}, which did not make it"
            )
        found.append(text)
        proposal_id = next((name for topic, name in proposal.previous if topic == TOPIC), None)
    return found
