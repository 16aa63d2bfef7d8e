"""Asks other validators to which position in the Raft log a snapshot belongs, and who the members were then.

No hash covers these two, and the term of that position decides elections. So one validator of each authority has to
state both, and they must agree.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import aclosing

from comity.ledger.errors import Untrue
from comity.nodes.proto import peer_pb2
from comity.nodes.storage.install_snapshot import Place
from comity.nodes.transport.fetching import Fetch, PeerFailed

# How long the peers may take to have executed what one of them sent as final.
POSITION_WAIT_S = 15.0
POSITION_POLL_S = 0.2
# A peer that cannot be reached any more is not waited for as long as one that sends a snapshot.
POSITION_ANSWER_S = 5.0


async def confirms(fetch: Fetch, peer: str, place: Place) -> bool | None:
    """Whether a peer confirms the place or contradicts it; None where it does not answer, or does not know."""
    query = peer_pb2.PositionQuery(applied=place.index, height=place.height)
    try:
        async with aclosing(fetch(peer, peer_pb2.FetchRequest(position=query))) as answers:
            async with asyncio.timeout(POSITION_ANSWER_S):
                answer = await anext(answers, None)
    except (PeerFailed, TimeoutError):
        return None
    if answer is None or answer.WhichOneof("piece") != "position":
        return None
    position = answer.position
    if position.verdict == peer_pb2.Position.UNKNOWN:
        return None
    same = (position.order_term, position.membership_sha256) == (place.term, place.membership_sha256)
    return position.verdict == peer_pb2.Position.YES and same


class Agreement:
    """`peers`: those that can be asked now; `authority_of`: whose each validator is."""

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

    async def on(self, place: Place, sender: str) -> set[str]:
        """Hear one validator of each authority. Raises Untrue where all of one contradict the place, PeerFailed where
        too few answer in time. Returns the authorities that were heard.

        The sender has spoken for its authority. Colleagues of ours are heard where one can be reached; the other
        authority always. One that contradicts ends nothing as long as another of its side may agree: else a single liar
        would keep everybody away who needs a snapshot.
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
                answer = await confirms(self._fetch, peer, place)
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
        """The authorities still to be heard: the others in any case, our own where a colleague can be asked."""
        authority_of = self._authority_of()
        return {
            authority
            for authority in set(authority_of.values()) - set(agreed)
            if authority != self._authority or any(authority_of.get(peer) == authority for peer in asked)
        }
