"""Finds a registrar's key whose replacement all authorities have approved, but which is not in force yet.

The ledger counts the wait in blocks. On an idle network it may have no end, if the proposal names a far height or
`governance` is older than 5. Whatever is decided outside the ledger must not wait for it: a key that is replaced
without overlap may be in a thief's hands.
"""

from dataclasses import dataclass

from comity._contracts.governance.changes import fields_of, topic_of
from comity._contracts.governance.record import Proposal, load_proposal, pending_key
from comity._contracts.kernel.working_set import WorkingSet


@dataclass(frozen=True, slots=True)
class Replacement:
    """An approved replacement of a registrar's key, without overlap."""

    kid: bytes  # of the old key
    proposal: str
    height: int  # at which the ledger stops accepting the old key

    @property
    def reason(self) -> str:
        return f"is replaced without overlap by proposal {self.proposal}, which takes effect at height {self.height}"


def registrar_topic(authority: str) -> str:
    return f"registrar_key/{authority}"


def replacement_in(proposal: Proposal, authority: str) -> Replacement | None:
    """Return the replacement that a proposal makes for an authority. An open or withdrawn proposal makes none."""
    for change in proposal.changes if proposal.effect_height else ():
        if topic_of(change) == registrar_topic(authority) and not fields_of(change)["overlap_s"]:
            return Replacement(fields_of(change)["from"], proposal.id, proposal.effect_height)
    return None


def waiting_replacement(working: WorkingSet, authority: str) -> Replacement | None:
    """Return the replacement that waits for its height, if there is one. Raises UnreadableRecord."""
    row = working.row(pending_key(registrar_topic(authority)))
    proposal = None if row is None else load_proposal(working, str(row[0]))
    return None if proposal is None else replacement_in(proposal, authority)
