"""`GET /v1/lanes/plates` gives a terminal the plates of the open movements."""

from unittest import mock

import pytest

from comity._api.proto import validator_pb2 as wire
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import GATE, STEPPE


def test_only_a_terminal_gets_the_plates_and_only_of_open_trips():
    post = IndexedPost()
    post.trip(post.declare(30), until="discharged", vehicle="KZ/111AAA18")
    post.trip(post.declare(30), until="started", vehicle="KZ/222BBB18")

    with local_gateway("kz-kgd", post) as gateway:
        page = gateway.ask("lanes/plates", who=GATE)
        refusal = gateway.request("GET", "lanes/plates", who=STEPPE)

    assert page["plates"] == [{"id": "KZ/222BBB18"}]
    assert refusal.status_code == 404


@pytest.mark.parametrize("name", ["plates", "trucks"])
@pytest.mark.parametrize("unnamed", [0, 1])
def test_a_list_tells_its_lane_if_it_may_lack_trips(name, unnamed, monkeypatch):
    with local_gateway() as gateway, gateway.client() as client:
        reply = wire.ListedReply(set_aside=wire.SetAside(unnamed=unnamed))
        monkeypatch.setattr(gateway.gateway.pool, "listed", mock.AsyncMock(return_value=reply))
        gateway.officer = GATE
        assert [*client._for_lanes(name)] == [{"incomplete": True}] * unnamed
