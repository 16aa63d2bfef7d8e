"""Version 4 of `governance`: the corridor is no parameter."""

from comity._contracts.governance.contract import GOVERNANCE
from comity._contracts.governance.payloads import CHANGE_4, SCHEMAS, propose_schema
from comity._contracts.governance.rules import proposals
from comity._contracts.kernel.earlier_versions import Formerly, earlier_version
from comity._contracts.kernel.machine import Guard


def checking_changes(guard: Guard) -> tuple[Formerly, ...]:
    may_propose = (
        proposals.id_is_in_own_namespace,
        proposals.open_proposals_are_below_limit,
        proposals.height_is_ahead,
    )
    may_approve = (proposals.proposal_matches, proposals.the_side_has_not_approved)
    return (
        Formerly("propose", guards=(*may_propose, guard, proposals.membership_is_signed)),
        Formerly("approve", guards=(*may_approve, guard, proposals.membership_is_signed)),
    )


GOVERNANCE_4 = earlier_version(
    GOVERNANCE, SCHEMAS | {"propose": propose_schema(CHANGE_4)}, *checking_changes(proposals.changes_are_possible)
)
