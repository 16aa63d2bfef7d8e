"""Who is asked to confirm a snapshot's position, and what each answer counts for."""

import asyncio
from unittest.mock import Mock

import pytest
from structlog.testing import capture_logs

from comity._ledger.errors import Untrue
from comity._ledger.store.interface import MemoryStore
from comity._nodes.proto.peer_pb2 import Position
from comity._nodes.validator.statesync import positions
from comity._nodes.validator.statesync.confirm_position import PositionConfirmer
from comity._nodes.validator.statesync.serve import SnapshotServer
from comity._nodes.validator.storage.install_snapshot import UNCONFIRMED
from comity._nodes.validator.transport.fetching import PeerFailed
from tests.nodes.validator.statesync.scripted_peers_support import answering, peers_asked, stream

PLACE = positions.SnapshotPosition(7, 1, b"members", 2)
YES, NO, UNKNOWN = Position.YES, Position.NO, Position.UNKNOWN


@pytest.fixture(autouse=True)
def no_pauses(monkeypatch):
    monkeypatch.setattr(positions, "POSITION_POLL_S", 0)


def quorum(**verdicts):
    """Each peer gives its verdicts in turn. Its authority is the first letter of its name, and the sender's is `s`."""

    def answer(peer, _):
        return stream(
            {"position": {"verdict": verdicts[peer].pop(0), "order_term": 1, "membership_sha256": b"members"}}
        )

    fetch = Mock(side_effect=answer)
    authorities = {name: name[0] for name in ("sender", *verdicts) if name != "a_stranger"}
    return positions.PositionQuorum(fetch, "s", verdicts.keys, lambda: authorities).on(PLACE, "sender"), fetch


async def test_silence_is_no_verdict():
    assert await positions.query_position(answering(), "peer", PLACE) is None


async def test_only_voters_of_authorities_that_have_not_confirmed_are_asked():
    agreed, fetch = quorum(a_stranger=[YES], c1=[YES], c2=[YES])
    assert await agreed == {"s", "c"}
    assert peers_asked(fetch) == ["c1"]


async def test_a_contradiction_is_fatal_at_once_if_no_colleague_can_confirm(monkeypatch):
    monkeypatch.setattr(asyncio, "sleep", Mock(side_effect=AssertionError))
    with pytest.raises(Untrue):
        await quorum(c1=[NO])[0]


@pytest.mark.parametrize(("colleague", "error"), [(UNKNOWN, Untrue), (YES, PeerFailed)])
async def test_a_contradiction_stands_at_the_deadline_unless_a_colleague_has_confirmed(monkeypatch, colleague, error):
    monkeypatch.setattr(positions, "POSITION_WAIT_S", -1)
    with pytest.raises(error):
        await quorum(c1=[NO], c2=[colleague], k1=[UNKNOWN])[0]


async def test_an_unconfirmed_position_is_reported_until_a_colleague_confirms_it():
    store = MemoryStore()
    store.write({UNCONFIRMED: PLACE.encode()})
    fetch = answering({"position": {"verdict": YES, "order_term": 1, "membership_sha256": b"members"}})
    with capture_logs() as events:
        confirmer = PositionConfirmer(store, fetch=fetch, colleagues=lambda: ["colleague"], halt=pytest.fail)
        await confirmer.run()
    assert events[0]["event"] == "snapshot_unconfirmed"
    assert str(confirmer) == "nothing is unconfirmed"


@pytest.mark.parametrize(
    ("applied", "height", "known", "verdict"),
    [(9, 3, {}, YES), (5, 2, {2: 4}, UNKNOWN), (5, 2, {3: 8}, UNKNOWN), (1, 4, {}, NO)],
)
def test_a_validator_vouches_only_for_positions_that_it_knows(applied, height, known, verdict):
    chain = Mock(head=Mock(applied=9, height=3), raft_index_of_block=known.get)
    server = SnapshotServer(None, chain, b"", dict.fromkeys((5, 9), (1, b"members")).get, None)
    assert server.position(applied, height).verdict == verdict
