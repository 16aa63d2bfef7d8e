"""Reads from the state which log keys and CAs of an authority were valid at which height.

An authority's record has its current keys. `governed/now/<topic>` names the proposal that introduced a key, and each
proposal names the previous one on the same topic (`contracts.governance.record`). So the complete history can be read
from the state at any height, by an audit or by a validator that was offline.

A replaced key stays valid for the overlap given in the proposal, counted from the block time at which it took effect.
An approved key that has not taken effect yet is listed separately, and must not be used.

No node's clock decides. Overlaps are in block time, since heights have no predictable duration. There are no revocation
lists: the membership removes a node, and a stolen CA is replaced without overlap.
"""

from collections.abc import Iterable
from dataclasses import dataclass

from comity._contracts.governance.changes import fields_of, topic_of
from comity._contracts.governance.record import (
    IN_FORCE,
    SCHEDULE,
    Proposal,
    last_change_key,
    load_proposal,
    pending_key,
)
from comity._contracts.kernel.working_set import StateView, UnreadableRecord, WorkingSet
from comity._contracts.registry.record import load_authority
from comity._ledger.tlog.key_periods import KeyPeriod, KeyPeriods, valid_periods

# This key is rewritten whenever a proposal is approved, withdrawn or takes effect, so it can invalidate a cache.
INVALIDATION_KEY = SCHEDULE

LOG_KEY = "log_key"
CA = "ca"
_FIELD = {LOG_KEY: "log_key", CA: "ca_sha256"}


@dataclass(frozen=True, slots=True)
class PendingKey:
    """An approved log key or CA that takes effect at a future height."""

    authority: str
    value: bytes
    height: int
    proposal: str


@dataclass(frozen=True, slots=True)
class AuthorityKeys:
    """The history of the log keys and CAs of all authorities, oldest first for each authority."""

    log_keys: KeyPeriods
    cas: KeyPeriods
    log_keys_waiting: tuple[PendingKey, ...] = ()
    cas_waiting: tuple[PendingKey, ...] = ()

    def log_keys_at(self, authority: str, height: int, time_ms: int) -> tuple[bytes, ...]:
        """Return the authority's log keys that are valid at this height and time, current key first."""
        return tuple(each.value for each in valid_periods(self.log_keys.get(authority, ()), height, time_ms))

    def log_keys_of_all_at(self, height: int, time_ms: int) -> dict[str, tuple[bytes, ...]]:
        """Return the result of `log_keys_at` for each authority, by name."""
        return {name: self.log_keys_at(name, height, time_ms) for name in self.log_keys}

    def all_log_keys_at(self, height: int, time_ms: int) -> frozenset[bytes]:
        """Return the set of all authorities' log keys that are valid at this height and time."""
        return frozenset(each for name in self.log_keys for each in self.log_keys_at(name, height, time_ms))

    def cas_at(self, authority: str, height: int, time_ms: int) -> tuple[bytes, ...]:
        """Return the hashes of the authority's CA certificates that are valid at this height and time, current one
        first.
        """
        return tuple(each.value for each in valid_periods(self.cas.get(authority, ()), height, time_ms))


def read_authority_keys(state: StateView, authorities: Iterable[str]) -> AuthorityKeys:
    """Read the key history of these authorities. Raises UnreadableRecord if the state is inconsistent."""
    working, names = WorkingSet(state), tuple(authorities)
    return AuthorityKeys(
        {name: _key_history(working, LOG_KEY, name) for name in names},
        {name: _key_history(working, CA, name) for name in names},
        tuple(each for name in names for each in _pending_keys(working, LOG_KEY, name)),
        tuple(each for name in names for each in _pending_keys(working, CA, name)),
    )


def _key_history(working: WorkingSet, kind: str, name: str) -> tuple[KeyPeriod, ...]:
    authority = load_authority(working, name)
    if authority is None:
        return ()
    topic = f"{kind}/{name}"
    row = working.row(last_change_key(topic))
    value: bytes = getattr(authority, _FIELD[kind])
    proposal_id = None if row is None else str(row[0])
    found: list[KeyPeriod] = []
    ended: tuple[int | None, int | None] = (None, None)
    while proposal_id is not None:
        proposal = load_proposal(working, proposal_id)
        change = None if proposal is None else next((c for c in proposal.changes if topic_of(c) == topic), None)
        if proposal is None or change is None or proposal.state != IN_FORCE or fields_of(change)["to"] != value:
            raise UnreadableRecord(
                f"{topic}: the state attributes {value.hex()} to proposal {proposal_id}, which did not set it"
            )
        found.append(KeyPeriod(name, value, proposal.since_height, *ended, proposal=proposal.id))
        fields = fields_of(change)
        ended = (proposal.since_height, proposal.since_ms + (fields["overlap_s"] or 0) * 1000)
        value, proposal_id = fields["from"], _previous_proposal(proposal, topic)
    return (*reversed([*found, KeyPeriod(name, value, 0, *ended)]),)


def _previous_proposal(proposal: Proposal, topic: str) -> str | None:
    return next((name for other, name in proposal.previous if other == topic), None)


def _pending_keys(working: WorkingSet, kind: str, name: str) -> tuple[PendingKey, ...]:
    topic = f"{kind}/{name}"
    row = working.row(pending_key(topic))
    proposal = None if row is None else load_proposal(working, str(row[0]))
    if proposal is None:
        return ()
    return tuple(
        PendingKey(name, fields_of(change)["to"], proposal.effect_height, proposal.id)
        for change in proposal.changes
        if topic_of(change) == topic
    )
