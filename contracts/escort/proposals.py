"""When the first signature of a joint ruling lapses. The contract and every reader of a record ask here."""

from comity._contracts.escort.timeline import Proposal, Timeline

# Devices and deadlines cause these steps. They are no decisions, so a signature outlasts them.
REPORTED_STEPS = ("truck_at_border", "gate_at_border", "offered", "offer_lapsed", "late", "found", "disputed", "held")


def decided_ms(timeline: Timeline) -> int:
    """Return the time from which a signature is about the movement as it is now."""
    # An amendment may follow a signature in the same block.
    times = [step.recorded_ms + (step.what == "amended") for step in timeline.steps if step.what not in REPORTED_STEPS]
    times += [each.recorded_ms for each in timeline.readings if each.event == "load"]
    return max(timeline.custody[-1].recorded_ms, *times)


def live_proposals(timeline: Timeline) -> list[Proposal]:
    """Return the signatures that the other side can still complete, as far as this record shows.

    If both sides have signed the same without effect, the first signature had lapsed for a reason outside the record.
    """
    if not timeline.proposals:
        return []
    since_ms, newest = decided_ms(timeline), {each.terms: each for each in timeline.proposals}
    return [each for each in newest.values() if each.recorded_ms >= since_ms]
