"""How participants are listed and found."""

from comity._contracts.kernel.listing import Listing, Summary
from comity._contracts.registry.record import ACTIVE, Participant


def _summary(record: Participant) -> Summary:
    """Summarise a participant. Its state is that of its newest key; one without a key is active."""
    if not record.keys:
        return Summary(ACTIVE, record.enrolled_ms, record.enrolled_ms, record.description, record.roles[0])
    key = record.keys[-1]
    return Summary(key.state, key.since_ms, record.enrolled_ms, record.description or "", record.roles[0])


LISTING = Listing(_summary, names=("description",))
