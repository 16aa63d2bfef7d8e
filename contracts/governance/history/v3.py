"""Version 3 of `governance`: no notes or kinds of document, and statements are not bound to one ledger."""

from comity._contracts.governance.history import v4
from comity._contracts.governance.payloads import CHANGE_3, SCHEMAS, propose_schema
from comity._contracts.governance.rules import proposals
from comity._contracts.kernel.earlier_versions import earlier_version, without
from comity._contracts.kernel.machine import Context, refusals, refuses
from comity._contracts.kernel.outcome import Outcome

_OF_DOCUMENTS = (Outcome.GOVERNED_DOCUMENT_KIND_UNKNOWN, Outcome.DOCUMENT_KIND_NOT_ALLOWED)


@refuses(*(each for each in refusals(proposals.changes_are_possible) if each not in _OF_DOCUMENTS))
def the_changes_can_be_made_now(ctx: Context) -> Outcome | None:
    """Each change replaces the current value and is within its limits, and no other change on its topic is pending."""
    return proposals.changes_are_possible(ctx)


GOVERNANCE_3 = earlier_version(
    v4.GOVERNANCE_4,
    without(SCHEMAS, ["note"]) | {"propose": propose_schema(CHANGE_3)},
    *v4.checking_changes(the_changes_can_be_made_now),
)
