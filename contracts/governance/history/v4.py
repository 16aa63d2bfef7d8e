"""Version 4 of `governance`: statements bound to one ledger, and the kinds of official document.

While it is in force, `contracts.governance.binding` applies to the statements of every contract, and the parameter
`bound_roles` can be governed. A proposal can also define a kind of document, or require one of certain goods
(`contracts.governance.document_changes`).
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.governance.contract import GOVERNANCE_3, the_changes_can_be_made_now
from comity._contracts.governance.payloads import SCHEMAS_4
from comity._contracts.kernel.machine import REGISTRAR, Context, Transition, refusals, refuses
from comity._contracts.kernel.notes import with_notes
from comity._contracts.kernel.outcome import Outcome


@refuses(
    *refusals(the_changes_can_be_made_now), Outcome.GOVERNED_DOCUMENT_KIND_UNKNOWN, Outcome.DOCUMENT_KIND_NOT_ALLOWED
)
def changes_are_possible(ctx: Context) -> Outcome | None:
    """Each change replaces the current value and is within its limits, and no other change on its topic is pending."""
    return the_changes_can_be_made_now(ctx)


def _upgraded(row: Transition) -> Transition:
    guards = (changes_are_possible if each is the_changes_can_be_made_now else each for each in row.guards)
    return replace(row, guards=tuple(guards))


(_PROPOSAL,) = GOVERNANCE_3.machines
_WITHOUT_NOTES = replace(
    GOVERNANCE_3,
    version=4,
    schemas=SCHEMAS_4,
    machines=(replace(_PROPOSAL, transitions={key: _upgraded(row) for key, row in _PROPOSAL.transitions.items()}),),
)
GOVERNANCE_4 = with_notes(_WITHOUT_NOTES, Outcome.PROPOSAL_NOTE_REFERENCE_UNKNOWN, roles=(REGISTRAR,))
