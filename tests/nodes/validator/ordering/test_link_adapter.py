"""Raft adapts to the link across the border, and to no other connection."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._consensus import Configuration, Membership
from comity._nodes.validator.ordering.link_adapter import LinkAdapter

VOTERS = Membership(Configuration({"k1": "kz", "c1": "cn", "c2": "cn"}))


def link(**changes):
    usual = {"distant": True, "round_trip_s": 0.2, "window_bytes": 10, "room_bytes": 100}
    return SimpleNamespace(**usual | changes)


def adapted(links, relayed):
    node = Mock()
    adapter = LinkAdapter("k1", node, lambda: links, 1.0)
    adapter.update(VOTERS, relayed)
    return adapter, node


def test_neither_a_near_voter_nor_a_distant_observer_slows_the_leader():
    adapter, node = adapted({"c1": link(distant=False), "observer": link()}, {})
    assert adapter.round_trip_s == 0
    node.report_stored_to.assert_called_once_with([])


def test_a_relayed_peer_gets_reports_but_no_limit():
    _, node = adapted({"c1": link(), "c2": link()}, {"c2": "c1"})
    node.report_stored_to.assert_called_once_with(["c1", "c2"])
    node.limit_appends.assert_called_once_with({"c1": 80})


@pytest.mark.parametrize(
    ("links", "relayed", "room"),
    [
        ({"c1": link(round_trip_s=None)}, {}, None),
        ({"c1": link(), "c2": link(distant=False)}, {}, None),
        ({"c1": link()}, {"c2": "c1"}, 100),
        ({"c1": link()}, {"c1": "c2"}, 100),
        ({"c1": link(), "c2": link(room_bytes=500)}, {"c2": "c1"}, 100),
    ],
)
def test_a_block_is_limited_by_the_measured_connections_that_its_commit_needs(links, relayed, room):
    adapter, _ = adapted(links, relayed)
    assert adapter.block_room(VOTERS, relayed) == room
