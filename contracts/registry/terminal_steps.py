"""The steps for which a terminal is enrolled, and how much its word counts.

### Terminals and their steps

A *terminal* is a participant that weighs or reads trucks. It may sign only the steps for which it is enrolled. Those
steps also decide whether it belongs to customs, and so whether its reading can
[outvote](docs/reference/readings.md#a-second-scale) another:

| enrolled for | it is | its reading |
| --- | --- | --- |
| `offer`, `accept` or `control` | a customs lane | can outvote any terminal, and is a second source |
| only other steps | [a yard](#what-a-yard-may-send), such as a trader's scale | outvotes nobody |

Enrol customs' own scanners and check scales for `control`, or they count as yards. A customs lane may report what it
sees of any trip. One that is enrolled for `offer` or `accept` may also refuse a handover, and take a truck back.
"""

from enum import IntEnum

from comity._contracts.kernel.machine import OFFICER, TERMINAL, Issuer
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant

STEPS = ("weigh_in", "load", "seal", "reach_border", "offer", "accept", "arrive", "weigh_out", "control")
CUSTOMS_STEPS = frozenset(("offer", "accept", "control"))


class Standing(IntEnum):
    """Whose reading prevails. A lower one never sets a higher one aside."""

    YARD = 0
    UNRESTRICTED = 1
    CUSTOMS = 2


def steps_required_key(authority: str) -> str:
    """Return the key of the row that exists while an authority forbids terminals without steps."""
    return f"steps_required/{authority}"


def is_unrestricted(working: WorkingSet, terminal: Issuer) -> bool:
    return not terminal.steps and working.row(steps_required_key(terminal.authority)) is None


def may_take_step(working: WorkingSet, terminal: Issuer, step: str) -> bool:
    return step in terminal.steps or is_unrestricted(working, terminal)


def is_yard(working: WorkingSet, participant: Issuer) -> bool:
    """Return whether a participant is a terminal that does not act for customs. Whoever asks that, asks here."""
    if TERMINAL not in participant.roles or OFFICER in participant.roles:
        return False
    return CUSTOMS_STEPS.isdisjoint(participant.steps) and not is_unrestricted(working, participant)


def is_customs_lane(working: WorkingSet, participant_id: str) -> bool:
    """Return whether an id is that of a terminal that acts for customs."""
    participant = load_participant(working, participant_id)
    return participant is not None and TERMINAL in participant.roles and not is_yard(working, participant)


def standing_of(working: WorkingSet, participant_id: str) -> Standing:
    participant = load_participant(working, participant_id)
    if participant is None or TERMINAL not in participant.roles or OFFICER in participant.roles:
        return Standing.CUSTOMS  # besides terminals, only authorities report readings
    if is_yard(working, participant):
        return Standing.YARD
    return Standing.CUSTOMS if participant.steps else Standing.UNRESTRICTED
