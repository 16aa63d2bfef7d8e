"""Leaves the producers of a goods list to an officer, under `Rules.officer_checks_listed_producers`.

### Producers in a goods list

A large declaration keeps its items in a goods list, of which the ledger sees only a summary. The contract then cannot
check that every item has an approved producer. So if some of the goods need an approved producer, **only an officer can
start their truck**, and is told to check the list.

If such a declaration is amended after the plan, an officer must also sign the offer at the border, unless an offline
lane has already opened. An amendment after the offer stops no truck, so the side that approves it must check the list.
"""

from comity._contracts.declaration.list_summary import listed_codes
from comity._contracts.declaration.record import load_declaration
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.machine import OFFICER, Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.kinds import PRODUCER, document_kinds
from comity._contracts.official_documents.requirements import Rule, requirements

CHECK_PRODUCERS = "the ledger cannot tell whether each item of a goods list has an approved producer; check the list"


def has_unclear_producers(working: WorkingSet, record: Movement, event: str = "start") -> bool:
    """Return whether an officer must check a goods list at this event."""
    required = requirements(working, record.plan.departure, record.plan.destination)
    rules = [Rule(text) for kind, text in required.items() if document_kinds(working)[kind].applies_to == PRODUCER]
    for ucr, planned_version in record.plan.declarations if rules else ():
        declaration = load_declaration(working, ucr)
        if declaration is None or (event == "offer" and declaration.version == planned_version):
            continue
        summary = declaration.content.payload().get("goods_list", {})
        is_unclear = "producers" in summary and summary["items"] > 1
        if is_unclear and any(rule.applies_to(code) for rule in rules for code in listed_codes(summary)):
            return True
    return False


# "Producers in a goods list": one approved producer in the summary would otherwise cover every item.
@refuses(Outcome.OFFICER_NEEDED)
def officer_checks_listed_producers(ctx: Context) -> Outcome | None:
    """If an unchecked goods list names producers, and some of its goods need an approved one, an officer signs."""
    if OFFICER in ctx.issuer.roles or ctx.payload.get("passage", {}).get("opened"):
        return None
    if not has_unclear_producers(ctx.working, ctx.record, ctx.statement.kind.removeprefix("escort.")):
        return None
    ctx.detail = CHECK_PRODUCERS
    return Outcome.OFFICER_NEEDED
