"""Who sees which record and statement, on states that the contracts have written."""

import asyncio
from dataclasses import replace
from types import SimpleNamespace

import pytest

from comity._api.gateway.access.access import AccessControl, named_by_movement, principal_of
from comity._api.gateway.access.viewers import Viewers, former_devices
from comity._contracts.registry.succession import successor_key
from comity._ledger.cbor import encode
from tests.api.gateway.access.state_support import reader_of
from tests.support.contracts.corridor import make_mrn
from tests.support.contracts.documents import PLANTS, VETS
from tests.support.contracts.freight import AGV
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.gateway.fake_validator import ORIGIN
from tests.support.harnesses.memory_post import AGRO, CN, FAR, GATE, KZ, MILL, SILK, STEPPE, T1, MemoryPost

ABSENT = make_mrn(999)


@pytest.fixture
def post():
    return MemoryPost(NEWEST_ESCORT)


@pytest.fixture
def access(post):
    return AccessControl(ORIGIN, reader_of(post.state.records), lambda: 0, final_size=lambda: post.height)


def caller(post, name, **changes):
    record = post.participant(name)
    return replace(principal_of(record, record.keys[0].kid), **changes)


def is_seen_by_chinas_other_lanes(post, mrn):
    return named_by_movement(post.movement(mrn)).include(caller(post, FAR, id="cn/terminal/other"))


@pytest.mark.parametrize(
    ("who", "kind", "subject", "is_visible"),
    [
        (CN, "unknown.event", ABSENT, True),
        (STEPPE, "unknown.event", ABSENT, False),
        (STEPPE, "registry.publish_envelope_key", AGRO, True),
        (STEPPE, "registry.enrol", AGRO, False),
        (STEPPE, "registry.enrol", STEPPE, True),
    ],
)
async def test_of_other_peoples_statements_a_firm_sees_only_its_own_and_public_ones(
    post, access, who, kind, subject, is_visible
):
    post.state.records[f"unknown/{ABSENT}"] = encode([])
    assert await access.may_see_statement(caller(post, who), kind, KZ, subject) is is_visible


async def test_customs_see_every_participant_and_every_record(post, access):
    assert await access.may_see_record(caller(post, CN), "registry", AGRO)
    assert Viewers().include(caller(post, CN))
    assert not Viewers().include(caller(post, AGRO))


@pytest.mark.parametrize(
    ("kind", "payload", "is_visible"),
    [("escort.rule", {"also": [ABSENT]}, False), ("escort.rule", {}, True), ("escort.note", {"also": []}, True)],
)
async def test_only_a_ruling_on_a_list_is_hidden_from_the_carrier(post, access, kind, payload, is_visible):
    statement = SimpleNamespace(kind=kind, payload=payload, iss=KZ, sub=post.trip(post.declare(), "planned"))
    assert await access.may_read(caller(post, STEPPE), statement) is is_visible


async def test_a_sold_truck_does_not_read_what_it_signed_for_its_former_owner(post, access):
    mrn = post.trip(post.declare(), "discharged", **AGV)
    sold = caller(post, T1, since_ms=post.now_ms + 1)
    assert await access.may_see_statement(caller(post, T1), "escort.reach_border", T1, mrn)
    assert not await access.may_see_statement(sold, "escort.reach_border", T1, mrn)
    assert list(former_devices(post.movement(mrn))) == [T1]
    # Only a device can be sold, so a firm's new key hides nothing.
    assert not caller(post, STEPPE, since_ms=post.now_ms + 1).has_key_newer_than(post.now_ms)


@pytest.mark.parametrize(("who", "kind"), [(GATE, "escort.offer"), (T1, "unknown.event"), (T1, "registry.rotate")])
async def test_a_signer_reads_its_own_statement_without_a_look_at_the_record(post, who, kind):
    asked = []
    access = AccessControl(ORIGIN, reader_of({}, asked))
    assert await access.may_see_statement(caller(post, who), kind, who, who)
    assert asked == []


async def test_a_successor_acts_for_the_declarant_and_sees_its_declarations(post, access):
    ucr = post.declare()
    post.state.records[successor_key(AGRO)] = encode([MILL])
    for who, is_entitled in ((AGRO, True), (MILL, True), (SILK, False)):
        assert await access.acts_for(caller(post, who), AGRO) is is_entitled
        assert await access.may_see_declaration(caller(post, who), ucr) is is_entitled


async def test_an_agency_sees_the_documents_of_its_kinds(post, access):
    certificate = post.certificate(30)
    assert await access.may_see_record(caller(post, PLANTS, id="kz/agency/other"), "document", certificate)
    assert not await access.may_see_record(caller(post, VETS), "document", certificate)


async def test_a_cached_refusal_does_not_hide_a_later_entry(post, access):
    mrn = post.trip(post.declare(), None)
    carrier = caller(post, STEPPE)
    assert not await access.may_see_movement(carrier, mrn)
    post.on(mrn, "planned")
    assert await access.may_see_movement(carrier, mrn)


async def test_a_cancelled_query_is_asked_again(post):
    ucr = post.declare()
    asked = []

    async def read(keys):
        records = await reader_of(post.state.records, asked)(keys)
        if len(asked) == 1:
            raise asyncio.CancelledError
        return records

    access = AccessControl(ORIGIN, read, lambda: 0)
    with pytest.raises(asyncio.CancelledError):
        await access.may_see_declaration(caller(post, AGRO), ucr)
    assert await asyncio.gather(access.may_see_declaration(caller(post, AGRO), ucr), return_exceptions=True) == [True]


async def test_only_an_enrolled_terminal_of_the_destination_expects_a_truck(post, access):
    mrn = post.trip(post.declare(), "started")
    assert [who for who in (FAR, GATE, SILK) if await access.expects_to_accept(caller(post, who), mrn)] == [FAR]
    assert not await access.expects_to_accept(caller(post, FAR), ABSENT)
    assert not await access.expects_to_accept(caller(post, FAR, id="cn/terminal/unknown"), mrn)


@pytest.mark.parametrize("passage", [None, {"step": "arrive", "ticket": 1}])
def test_any_lane_may_weigh_a_truck_out_that_a_lane_has_let_in(post, passage):
    mrn = post.trip(post.declare(), "handed_over")
    post.do("arrive", FAR, mrn, {"passage": passage})
    assert is_seen_by_chinas_other_lanes(post, mrn) is (passage is not None)


def test_other_lanes_see_a_stopped_truck_only_if_they_can_settle_its_finding(post):
    light = post.trip(post.declare(), "offered")
    post.do("accept", FAR, light, post.weighed(light, 35))
    assert is_seen_by_chinas_other_lanes(post, light)

    opened = post.trip(post.declare(), "offered")
    seals = [{"id": seal, "state": "broken"} for seal in post.movement(opened).seals_in_force()]
    post.do("accept", FAR, opened, post.weighed(opened, 45, seals=seals))
    assert not is_seen_by_chinas_other_lanes(post, opened)


def test_an_open_finding_shows_no_ended_trip_to_other_lanes(post):
    mrn = post.trip(post.declare(), "offered")
    post.do("accept", FAR, mrn, post.weighed(mrn, 35))
    assert named_by_movement(replace(post.movement(mrn), state="discharged")).terminals_of == frozenset()


@pytest.mark.parametrize("role", ["truck", "eseal"])
def test_the_buyer_of_a_device_does_not_see_its_earlier_trips(post, role):
    viewers = Viewers(ids=frozenset([T1]), parted={T1: 1000})
    assert viewers.include(caller(post, T1, roles=frozenset([role]), since_ms=1000))
    assert not viewers.include(caller(post, T1, roles=frozenset([role]), since_ms=1001))
