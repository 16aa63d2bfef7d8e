"""Who must learn that a document is no longer in force."""

from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.record import SUSPENDED, WITHDRAWN, OfficialDocument


def sides_to_tell(record: OfficialDocument) -> tuple[str, ...]:
    """Return the sides that have yet to acknowledge it: both while trucks are under way, and then the partner if the
    issuer no longer vouches for goods that were delivered.
    """
    is_of_goods = record.applies_to in (kinds.GOODS, kinds.PRODUCER)
    if record.under_way or not (is_of_goods and record.finished and record.state in (SUSPENDED, WITHDRAWN)):
        return record.unaware_authorities()
    return () if record.partner in record.acknowledged else (record.partner,)
