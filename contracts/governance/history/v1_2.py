"""Versions 1 and 2 of `governance`: no extra cosigners, and a legal basis has one date and any spelling.

They have the same rules. Version 2 enables parameters (see `since`) that earlier releases do not know.
"""

from comity._contracts.governance.history import v3, v4
from comity._contracts.governance.payloads import CHANGE, propose_schema
from comity._contracts.governance.rules import proposals
from comity._contracts.kernel.earlier_versions import earlier_version
from comity._contracts.kernel.machine import Context, refusals, refuses
from comity._contracts.kernel.outcome import Outcome


@refuses(*(each for each in refusals(v3.the_changes_can_be_made_now) if each != Outcome.LEGAL_BASIS_DATE_LIMIT_REACHED))
def the_changes_can_be_made(ctx: Context) -> Outcome | None:
    """Each change replaces the current value and is within its limits, and no other change on its topic is pending."""
    return proposals.changes_are_possible(ctx)


_SCHEMAS = {**v3.GOVERNANCE_3.schemas, "propose": propose_schema(CHANGE)}
GOVERNANCE_2 = earlier_version(v3.GOVERNANCE_3, _SCHEMAS, *v4.checking_changes(the_changes_can_be_made))
GOVERNANCE_1 = earlier_version(GOVERNANCE_2, _SCHEMAS)
