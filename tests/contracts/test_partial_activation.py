"""A registrar's own program may activate only some of the versions that belong together. Each then works by itself."""

from itertools import combinations

import pytest

from comity._api.protocol.activation import ACTIVATED_TOGETHER
from tests.support.contracts.customs import colleague, in_order
from tests.support.contracts.notes import NotedTruck
from tests.support.harnesses.memory_post import KZ, MemoryPost, T
from tests.support.lots.lot import Lot

VERSIONS = ACTIVATED_TOGETHER[0]


@pytest.fixture(params=[*combinations(VERSIONS, 1), *combinations(VERSIONS, 2)], ids="+".join)
def activated(request):
    return request.param


@pytest.fixture
def post(activated):
    post = MemoryPost(9)
    for name in activated:
        post.under(name, VERSIONS[name])
    return post


def test_trucks_cross_and_a_refusal_counts_against_its_own(post):
    lot = Lot(2, None, post)
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    assert lot.verdicts() == ["no", "yes"]


def test_a_tare_is_attested(post):
    post.do("equipment.register", KZ, "KZ/123ABC02", {"tare_g": 15 * T})
    assert post.say("equipment.attest", colleague(post), "KZ/123ABC02", {"tare_g": 15 * T}) == "accepted"


@pytest.mark.parametrize("contract", ["escort", "declaration"])
def test_a_note_is_retracted_only_where_the_new_version_is_active(post, activated, contract):
    truck = NotedTruck(post, contract)
    truck.sign(KZ)
    truck.sign(colleague(post))
    assert in_order(post, truck.mrn) == ("yes" if contract in activated else "no")
