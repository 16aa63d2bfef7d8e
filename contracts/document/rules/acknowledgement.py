"""Each side acknowledges that trucks have used a document that is overdrawn or no longer in force.

A suspension or withdrawal reaches the partner even if every truck that used the document has finished.
"""

from dataclasses import replace

from comity._contracts.document.recall import sides_to_tell
from comity._contracts.kernel.machine import Context, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.official_documents.overdrafts import acknowledge_overdraft, unaware_of_overdraft
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.official_documents.standing import put_standing


@refuses(Outcome.NOTHING_TO_ACKNOWLEDGE)
def side_is_unaware(ctx: Context) -> Outcome | None:
    """Trucks have used it, it is overdrawn or not in force, and the sender's side is yet to acknowledge that."""
    side = ctx.issuer.authority
    is_unaware = side in unaware_of_overdraft(ctx.working, ctx.record) or side in sides_to_tell(ctx.record)
    return None if is_unaware else Outcome.NOTHING_TO_ACKNOWLEDGE


def record_acknowledgement(ctx: Context) -> OfficialDocument:
    record: OfficialDocument = ctx.record
    acknowledged = replace(record, acknowledged=(*record.acknowledged, ctx.issuer.authority))
    return put_standing(ctx.working, acknowledged, ctx.time_ms)


def acknowledge(ctx: Context) -> OfficialDocument:
    record: OfficialDocument = ctx.record
    acknowledge_overdraft(ctx.working, record.subject, ctx.issuer.authority)
    return record_acknowledgement(ctx) if ctx.issuer.authority in sides_to_tell(record) else record
