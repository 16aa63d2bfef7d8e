"""Sends this validator's cosignatures to the others.

If the policy needs one validator of each authority, only one of them sends immediately: the leader, or else the first
that is reachable. The others send only if nothing becomes final within `LATE_S`. The receivers are the other
authorities, neutral voters and observers.

If the policy needs several validators of an authority, all send immediately, and to every peer
(docs/contribute/design.md#how-many-validators-must-cosign). The periodic exchange, once a second, would be too slow.
"""

import asyncio
from collections.abc import Callable, Sequence
from typing import Protocol

from comity._ledger.tlog.membership import Role
from comity._ledger.tlog.note import NoteSignature
from comity._nodes.validator.finality.cosigning import FinalityTracker, SignedCheckpoint
from comity._nodes.validator.membership.own_role import MembershipView
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering
from comity._nodes.validator.transport import codec as wire
from comity._nodes.validator.transport.interface import Transport


class _SignatureRecorder(Protocol):
    """Records this validator's own cosignatures. Implemented in `nodes.validator.storage.rollback_detector`."""

    def own(self, lines: Sequence[NoteSignature]) -> list[NoteSignature]: ...

    def signed(self, size: int, lines: Sequence[NoteSignature]) -> None: ...


# A signature that seemed unnecessary is sent anyway if it is not final after this time plus the link's round trip.
LATE_S = 0.15


class CosignatureBroadcaster:
    """Sends this validator's cosignatures to the peers that need them. Use on the event loop."""

    def __init__(
        self,
        name: str,
        authority: str,
        finality: FinalityTracker,
        participation: MembershipView,
        ordering: RaftOrdering,
        transport: Transport,
        recollection: _SignatureRecorder,
        round_trip_s: Callable[[], float] = float,
    ) -> None:
        self._round_trip_s = round_trip_s
        self._name = name
        self._authority = authority
        self._finality = finality
        self._participation = participation
        self._ordering = ordering
        self._transport = transport
        self._recollection = recollection
        self._late_scheduled = False

    def publish(self, signed: SignedCheckpoint) -> None:
        """Record our signature of a checkpoint and send it, immediately or after `LATE_S`."""
        self._recollection.signed(signed.checkpoint.size, signed.lines)
        self._finality.signed(signed.checkpoint, signed.lines)
        if self._designated_sender() == self._name or not self._one_is_enough():
            self._send_own()
        elif not self._late_scheduled:
            self._late_scheduled = True
            asyncio.get_running_loop().call_later(LATE_S + self._round_trip_s(), self._publish_late)

    def broadcast_latest(self) -> None:
        """Broadcast our newest cosignature, so that peers can reveal a rollback of our data later.

        See `nodes.validator.storage.rollback_detector`.
        """
        if self._finality.own is not None:
            checkpoint, lines = self._finality.own
            own = self._recollection.own(lines)
            self._transport.broadcast(wire.to_cosignatures(checkpoint.size, checkpoint.root, own))

    def _publish_late(self) -> None:
        self._late_scheduled = False
        if self._finality.own is not None and self._finality.own[0].size > self._finality.final_size:
            self._send_own()

    def _designated_sender(self) -> str:
        colleagues = self._participation.names(self._authority, Role.VOTER)
        leader = self._ordering.leader
        if leader in colleagues and (leader == self._name or self._transport.reachable(leader)):
            return leader
        present = (name for name in colleagues if name == self._name or self._transport.reachable(name))
        return next(present, self._name)

    def _one_is_enough(self) -> bool:
        return self._finality.is_enough_of(self._authority, self._name)

    def _send_own(self) -> None:
        if self._finality.own is None:
            return
        checkpoint, lines = self._finality.own
        envelope = wire.to_cosignatures(checkpoint.size, checkpoint.root, lines)
        colleagues_too = not self._one_is_enough()
        for peer in self._transport.connected():
            if self._participation.hears_cosignatures(peer, colleagues_too=colleagues_too):
                self._transport.send(peer, envelope)
