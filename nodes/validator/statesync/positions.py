"""Asks other validators to confirm a snapshot's Raft log position and the membership at that position.

No hash covers either, and the term of that position affects elections. So one validator of each authority must state
both, and they must agree.
"""

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import aclosing

from comity._ledger.errors import Untrue
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.storage.install_snapshot import SnapshotPosition
from comity._nodes.validator.transport.fetching import Fetch, PeerFailed

# How long peers may take to execute the entries that the snapshot covers.
POSITION_WAIT_S = 15.0
POSITION_POLL_S = 0.2
# The time-out for one query, shorter than for a snapshot transfer.
POSITION_ANSWER_S = 5.0


async def query_position(fetch: Fetch, peer: str, place: SnapshotPosition) -> bool | None:
    """Return True if a peer confirms the position, False if it contradicts it, None if it does not know or respond."""
    query = peer_pb2.PositionQuery(applied=place.index, height=place.height)
    try:
        async with aclosing(fetch(peer, peer_pb2.FetchRequest(position=query))) as answers:
            async with asyncio.timeout(POSITION_ANSWER_S):
                answer = await anext(answers, None)
    except PeerFailed, TimeoutError:
        return None
    if answer is None or answer.WhichOneof("piece") != "position":
        return None
    position = answer.position
    if position.verdict == peer_pb2.Position.UNKNOWN:
        return None
    same = (position.order_term, position.membership_sha256) == (place.term, place.membership_sha256)
    return position.verdict == peer_pb2.Position.YES and same


class PositionQuorum:
    """A check that one validator of each authority confirms a snapshot's position.

    `peers` returns the validators that are reachable now, and `authority_of` maps each validator to its authority.
    """

    def __init__(
        self,
        fetch: Fetch,
        authority: str,
        peers: Callable[[], Sequence[str]],
        authority_of: Callable[[], Mapping[str, str]],
    ) -> None:
        self._fetch = fetch
        self._authority = authority
        self._peers = peers
        self._authority_of = authority_of

    async def on(self, place: SnapshotPosition, sender: str) -> set[str]:
        """Collect a confirmation from each authority, and return the authorities that confirmed.

        The sender counts for its own authority. The other authority is always required; our own only if one of its
        validators is reachable. One contradiction is not fatal while another validator of that authority may still
        confirm, or a single dishonest node could block every snapshot.

        Raises Untrue if an authority only contradicts the position, and PeerFailed if too few validators respond in
        time.
        """
        contradict: set[str] = set()
        loop = asyncio.get_running_loop()
        deadline_s = loop.time() + POSITION_WAIT_S
        agreed = {self._authority_of().get(sender, "")}
        while True:
            asked = set(self._peers()) - {sender}
            waiting = self._missing(agreed, asked)
            if not waiting:
                return agreed
            for peer in sorted(asked - contradict):
                authority = self._authority_of().get(peer)
                if authority not in waiting or authority in agreed:
                    continue
                answer = await query_position(self._fetch, peer, place)
                if answer:
                    agreed.add(authority)
                elif answer is False:
                    contradict.add(peer)
            waiting = self._missing(agreed, asked)
            if not waiting:
                return agreed
            late = loop.time() > deadline_s
            may_agree = {self._authority_of().get(peer) for peer in asked - contradict}
            for peer in sorted(contradict):
                authority = self._authority_of().get(peer)
                if authority in waiting and (late or authority not in may_agree):
                    raise Untrue(
                        "order_position_disputed",
                        f"{peer} contradicts position {place.index} (term {place.term}) at height {place.height}",
                    )
            if late:
                raise PeerFailed(
                    f"no validator of {', '.join(sorted(waiting))} confirms position {place.index} of the Raft log"
                )
            await asyncio.sleep(POSITION_POLL_S)

    def _missing(self, agreed: Iterable[str], asked: set[str]) -> set[str]:
        """Return the authorities that must still confirm: all others, and our own if one of its validators is
        reachable.
        """
        authority_of = self._authority_of()
        return {
            authority
            for authority in set(authority_of.values()) - set(agreed)
            if authority != self._authority or any(authority_of.get(peer) == authority for peer in asked)
        }
