"""Decides whose records a certificate carries, so that it proves the names of its firms and terminals.

It also proves that an unloading is an officer's, which the movement's record does not show. A record is proven only as
a whole. So one that may name a person, or has anything but a name, roles and keys, is left out.
"""

from collections.abc import Iterable, Iterator

from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.machine import CARRIER, DECLARANT, OFFICER, TERMINAL
from comity._contracts.proofs.certificate import MAX_CERTIFICATE_STATES, Certificate, ProvenState
from comity._contracts.registry.record import Participant, decode_participant, participant_key
from comity._contracts.verdict.witnesses import NOT_SHOWN, observations_of, unwitnessed_remarks

_PREFIX = participant_key("")
_FIRMS = frozenset((CARRIER, DECLARANT, TERMINAL))


def with_name_keys(keys: list[str], movement: Movement) -> list[str]:
    """Add the state keys of both carriers and of those who checked the truck, as far as there is room."""
    ids = (movement.plan.carrier, movement.plan.receiver, *(each.by for each in timeline_of(movement).readings))
    return [*keys, *map(participant_key, dict.fromkeys(ids))][:MAX_CERTIFICATE_STATES]


def may_be_included(state: ProvenState) -> bool:
    """Return False for a participant's record that proves nothing of use, or says more than a reader may know."""
    key, raw, _ = state
    if not key.startswith(_PREFIX):
        return True
    if raw is None:
        return False
    record = decode_participant(raw)
    if record.notes or record.flagged or any(key.state == "suspended" for key in record.keys):
        return False
    return _FIRMS.issuperset(record.roles) if record.description else record.roles == (OFFICER,)


def needed_states(states: Iterable[ProvenState], movement: Movement) -> Iterator[ProvenState]:
    """Yield those that may be included, but an officer's record only if a source would be unknown without it."""
    unknown = {seen.reading.by for seen in observations_of(movement) if seen.source == NOT_SHOWN}
    if any(remark.value == "trade_only" for remark in unwitnessed_remarks(movement)):
        unknown.clear()  # the boxes may not contradict that remark, and so use no officer's record
    for state in filter(may_be_included, states):
        key, raw, _ = state
        is_officer = raw and key.startswith(_PREFIX) and OFFICER in decode_participant(raw).roles
        if not is_officer or key.removeprefix(_PREFIX) in unknown:
            yield state


def proven_names(certificate: Certificate) -> dict[str, str]:
    """Return the enrolled names in a verified certificate, by participant id."""
    return {record.id: record.description for record in _participants(certificate) if record.description}


def proven_officers(certificate: Certificate) -> set[str]:
    """Return the ids of those whom a verified certificate shows to be officers and nothing else."""
    return {record.id for record in _participants(certificate) if record.roles == (OFFICER,)}


def _participants(certificate: Certificate) -> list[Participant]:
    return [decode_participant(raw) for key, raw, _ in certificate.states or () if raw and key.startswith(_PREFIX)]
