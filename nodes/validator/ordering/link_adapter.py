"""Adapts ordering to the measured link: time-outs, windows, early commits, and how large the next block may be.

On one site nothing here has any effect. See docs/contribute/design.md#the-link.
"""

from collections.abc import Mapping

from comity._consensus import Membership, RawNode
from comity._nodes.validator.ordering.entry_relay import Links

# An election time-out grows by this many round trips: a vote takes one, and our own queue may add another.
_TIMEOUT_ROUND_TRIPS = 3
# A peer can overstate its round trip, so this bounds how long it can delay an election.
_LONGEST_ROUND_TRIP_S = 1.5
# A follower's unacknowledged entries, in windows of its connection. This leaves room for compression, and bounds what
# is still queued when it has become useless.
_APPEND_WINDOWS = 8
# Makes the room of a connection positive, as the commit rule expects of an index.
_UNLIMITED = 2**40


class LinkAdapter:
    """The current conditions of the link, as ordering needs them. Call `update` on every tick."""

    def __init__(self, name: str, node: RawNode, links: Links, election_timeout_s: float) -> None:
        self._name = name
        self._node = node
        self.links = links
        self._election_timeout_s = election_timeout_s
        # The longest round trip to a distant voter; 0 if there is none.
        self.round_trip_s = 0.0

    @property
    def slowdown(self) -> float:
        """The factor by which Raft's ticks, and so its heartbeats and time-outs, are lengthened."""
        return 1 + _TIMEOUT_ROUND_TRIPS * self.round_trip_s / self._election_timeout_s

    def update(self, membership: Membership, relayed: Mapping[str, str]) -> None:
        """`relayed` maps each follower that gets its entries at home to its source."""
        links = self.links()
        distant = {name: link for name, link in links.items() if link.distant}
        round_trips = [link.round_trip_s or 0.0 for name, link in distant.items() if name in membership.electors]
        self.round_trip_s = min(max(round_trips, default=0.0), _LONGEST_ROUND_TRIP_S)
        self._node.report_stored_to(list(links) if round_trips else [])
        self._node.limit_appends(
            {name: _APPEND_WINDOWS * link.window_bytes for name, link in distant.items() if name not in relayed}
        )

    def block_room(self, membership: Membership, relayed: Mapping[str, str]) -> int | None:
        """Return how many more bytes the connections to a commit quorum can take now, or None if there is no limit."""
        if not self.round_trip_s:
            return None
        rooms = {self._name: _UNLIMITED}
        for name, link in self.links().items():
            rooms[name] = link.room_bytes if link.distant else _UNLIMITED
        for name, source in relayed.items():
            if name in rooms and source in rooms:
                rooms[name] = min(rooms[name], rooms[source])
        shifted = membership.committed_index({name: _UNLIMITED + room for name, room in rooms.items()})
        return shifted - _UNLIMITED if 0 < shifted < 2 * _UNLIMITED else None
