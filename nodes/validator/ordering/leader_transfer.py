"""Transfers leadership when the disk is slow, when the other voters reject this node's clock, before a shutdown, or
to the side that the operators prefer.

It does not decide who leads next: the chosen validator starts an election, and the others vote.
"""

import math

import structlog

from comity._nodes.validator.machine.clock import Clock
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering
from comity._nodes.validator.transport.interface import Transport

# A transfer to the preferred side pauses ordering for a moment, so one that failed is not repeated sooner than this.
_PREFERRED_RETRY_S = 30.0
# A peer repeats its preference every second for as long as it is fit to lead.
_PREFERENCE_VALID_S = 3.0


class LeadershipTransfer:
    """The policy for when and to whom the leader transfers leadership. Use from the event loop only."""

    def __init__(
        self, ordering: RaftOrdering, transport: Transport, roster: Roster, clock: Clock, side: str | None = None
    ) -> None:
        """`side` is the authority that should lead, if the operator has named one."""
        self._side = side
        # When each peer last said that it wants the same side to lead, and is fit to lead itself.
        self._agreed_s: dict[str, float] = {}
        self._next_attempt_s = 0.0
        self._ordering = ordering
        self._transport = transport
        self._roster = roster
        self._clock = clock
        self._log = structlog.get_logger().bind(part="validator")
        # The target of the last transfer.
        self._last_target: str | None = None

    def now(self) -> None:
        """Transfer leadership to another connected voter, if we are the leader and there is one.

        Prefers a voter that does not share our wrong clock, and rotates targets because the last one may have halted.
        """
        voters = self._roster.voters().keys() & self._ordering.electors
        connected = [name for name in self._transport.connected() if name in voters]
        if self._ordering.leading and connected:
            # A near voter takes over soonest.
            distant = {name for name, link in self._transport.links().items() if link.distant}
            connected.sort(key=lambda name: name in distant)
            others = [name for name in self._ordering.refusers(self._clock.now_ms()) if name in connected] or connected
            after = others.index(self._last_target) + 1 if self._last_target in others else 0
            self._last_target = others[after % len(others)]
            self._ordering.transfer_leadership(self._last_target)

    def received(self, peer: str, side: str) -> None:
        """Record which side a peer wants to lead. It is empty if the peer has no preference or is not fit to lead."""
        if side == self._side:
            self._agreed_s[peer] = self._clock.monotonic_s()
        else:
            self._agreed_s.pop(peer, None)

    def transfer_to_preferred_side(self, own_authority: str) -> None:
        """Hand over to a fit voter of the preferred side. Call periodically.

        That voter must have the same setting, so conflicting settings cannot pass the leadership back and forth.
        """
        now_s = self._clock.monotonic_s()
        if not self._ordering.leading or self._side in (None, own_authority) or now_s < self._next_attempt_s:
            return
        willing = [
            name
            for name, member in self._roster.voters().items()
            if member.party == self._side and now_s - self._agreed_s.get(name, -math.inf) < _PREFERENCE_VALID_S
        ]
        if willing:
            self._next_attempt_s = now_s + _PREFERRED_RETRY_S
            self._last_target = next((name for name in willing if name != self._last_target), willing[0])
            self._log.info("handing_over_to_preferred_side", to=self._last_target)
            self._ordering.transfer_leadership(self._last_target)

    def transfer_if_unhealthy(self) -> None:
        """Transfer leadership if our disk is slow or our clock is rejected. Call periodically."""
        if not self._ordering.leading:
            return
        objection = self._ordering.objection_to(self._clock.now_ms())
        if self._ordering.disk_health.shall_hand_over():
            self._log.warning("disk_slow", reason=str(self._ordering.disk_health))
        elif objection is not None:
            self._log.error("clock_not_believed", reason=objection)
        else:
            return
        self.now()
