"""Tells firms from customs, and shares a bounded list between them. Contracts decide by this, so it must never change.

### Room in a record

A record's lists, such as its notes, have a fixed length, so one firm could fill a list and shut the others out.
Therefore **all firms together get half of each list, and each takes at most as much as it leaves free.** So in a list
of 64, the first firm can take 16 entries, and the second then 8. A statement beyond a firm's share is rejected.

Here a *firm* is anybody but customs, so yards, trucks, seals and agencies count too.
"""

from collections import Counter
from collections.abc import Sequence

from comity._contracts.kernel.machine import AGENCY, CARRIER, DECLARANT, ESEAL, OFFICER, SYSTEM, TERMINAL, TRUCK
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.registry.record import load_participant
from comity._contracts.registry.terminal_steps import is_yard

_ROLES_OF_FIRMS = frozenset((DECLARANT, CARRIER, TRUCK, ESEAL, AGENCY))


def is_firm(working: WorkingSet, signer: str) -> bool:
    """Return whether a signer is a firm. An officer who has lost that role is none, and nor is the contract itself."""
    participant = load_participant(working, signer) if signer else None
    if participant is None or OFFICER in participant.roles or SYSTEM in participant.roles:
        return False
    if TERMINAL in participant.roles:
        return is_yard(working, participant)
    return not _ROLES_OF_FIRMS.isdisjoint(participant.roles)


def firms_among(working: WorkingSet, signers: Sequence[str]) -> Counter[str]:
    """Count the entries of each firm. `signers` has the signer of each entry."""
    return Counter({signer: count for signer, count in Counter(signers).items() if is_firm(working, signer)})


def exceeds_share(working: WorkingSet, firm: str, signers: Sequence[str], limit: int) -> bool:
    """Return whether a firm has too many entries in a list. `signers` includes those of its new ones."""
    counts = firms_among(working, signers)
    is_too_long = len(signers) > limit
    return firm in counts and (is_too_long or counts[firm] > limit // 2 - counts.total())
