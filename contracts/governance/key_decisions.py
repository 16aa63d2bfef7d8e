"""Reads from the state all decisions about log keys, registrar keys and further cosigners that have taken effect."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from comity._contracts.governance.changes import fields_of, topic_of
from comity._contracts.governance.extra_cosigners import TOPIC as FURTHER_COSIGNERS
from comity._contracts.governance.record import last_change_key, load_proposal
from comity._contracts.kernel.working_set import StateView, UnreadableRecord, WorkingSet


@dataclass(frozen=True, slots=True)
class KeyDecision:
    """A new key, or new further cosigners, in force from a block height."""

    topic: str
    height: int
    proposal: str
    value: bytes


def key_topics(authorities: Iterable[str]) -> list[str]:
    """Return the governance topics that are about keys which sign for the ledger."""
    return [*(f"{kind}/{name}" for name in authorities for kind in ("log_key", "registrar_key")), FURTHER_COSIGNERS]


def read_key_decisions(state: StateView, authorities: Iterable[str]) -> list[KeyDecision]:
    """Return the decisions, oldest first. Raises UnreadableRecord."""
    working = WorkingSet(state)
    found = [each for topic in key_topics(authorities) for each in _decisions(working, topic)]
    return sorted(found, key=lambda each: (each.height, each.topic))


def _decisions(working: WorkingSet, topic: str) -> Iterator[KeyDecision]:
    row = working.row(last_change_key(topic))
    proposal_id = None if row is None else str(row[0])
    while proposal_id is not None:
        proposal = load_proposal(working, proposal_id)
        change = None if proposal is None else next((c for c in proposal.changes if topic_of(c) == topic), None)
        if proposal is None or change is None:
            raise UnreadableRecord(f"{topic}: proposal {proposal_id} is missing, or is about something else")
        fields = fields_of(change)
        value = fields["key"] if "key" in fields else fields["to"] or b""
        yield KeyDecision(topic, proposal.since_height, proposal.id, value.encode() if type(value) is str else value)
        proposal_id = dict(proposal.previous).get(topic)
