"""Transfers leadership when the disk is slow, when the other voters reject this node's clock, or before a shutdown.

It does not decide who leads next: the chosen validator starts an election, and the others vote.
"""

from __future__ import annotations

import structlog

from comity.nodes.clock import Clock
from comity.nodes.membership.roster import Roster
from comity.nodes.ordering.raft_ordering import RaftOrdering
from comity.nodes.transport._interface import Transport


class LeadershipTransfer:
    """The policy for when and to whom the leader transfers leadership. Use from the event loop only."""

    def __init__(self, ordering: RaftOrdering, transport: Transport, roster: Roster, clock: Clock) -> None:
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
            others = [name for name in self._ordering.refusers(self._clock.now_ms()) if name in connected] or connected
            after = others.index(self._last_target) + 1 if self._last_target in others else 0
            self._last_target = others[after % len(others)]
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
