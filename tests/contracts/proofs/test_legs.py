"""What a leg of a journey takes from the records of a movement, and when a certificate is a leg."""

from dataclasses import replace

import pytest

from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.journey.legs import (
    FAILS,
    NOT_CHECKED,
    by_ledger,
    check_leg,
    declared_goods,
    goods_in,
    leg_of,
    transport_of,
)
from comity._ledger import cbor
from tests.support.contracts import corridor as c
from tests.support.contracts.yard import confirm_weighing, entry, gone, remove
from tests.support.harnesses.memory_post import CN, FAR, KZ, WHY, MemoryPost, T, bolt
from tests.support.harnesses.signed_chain import POLICY


def trip(until, escort=6, **more):
    post = MemoryPost(escort)
    return post, post.trip(post.declare(), until, **more)


def tonnes(post, mrn):
    """Return what is left, what crossed and what arrived."""
    transport = transport_of(post.movement(mrn))
    return [
        [each / T for each in masses_g.values()]
        for masses_g in (transport.masses_g, transport.crossed_g, transport.arrived_g)
    ]


def test_goods_on_their_way_have_not_crossed():
    assert tonnes(*trip("started")) == [[30], [], []]


def test_goods_that_were_seized_abroad_do_not_go_on():
    post, mrn = trip("handed_over")
    remove(post, mrn, gone(c.UCR, 5, "seized"), by=CN)
    assert tonnes(post, mrn) == [[25], [25], [25]]


def test_a_load_that_was_destroyed_abroad_is_not_among_those_that_crossed():
    post, mrn = trip("handed_over")
    post.rule(mrn, "delivered", account=[entry(c.UCR, "destroyed", 30)])
    assert tonnes(post, mrn) == [[0], [], []]


def test_a_loss_before_the_border_is_deducted_once():
    post, mrn = trip("at_border")
    confirm_weighing(post, mrn, 40)
    post.do("offer", KZ, mrn, post.weighed(mrn, 40))
    post.do("accept", FAR, mrn, post.weighed(mrn, 40))
    assert tonnes(post, mrn) == [[25], [25], [25]]


@pytest.mark.parametrize("escort", [5, 6])
def test_a_loss_abroad_is_divided_between_the_declarations(escort):
    post = MemoryPost(escort)
    mrn = post.trip([post.declare(15), post.declare(15)], "handed_over")
    confirm_weighing(post, mrn, 41, FAR)
    assert tonnes(post, mrn)[1:] == [[15, 15], [13, 13]]


def test_goods_that_were_taken_off_are_no_loss_and_no_part_of_the_leg(genuine):
    post = MemoryPost(6)
    ucrs = [post.declare(15), post.declare(15)]
    mrn = post.trip(ucrs, "at_border")
    post.do("incident", KZ, mrn, {"code": "customs_hold"})
    post.do("resume", KZ, mrn, {"taken_off": ucrs[1:], "mass_g": 30 * T})
    post.cross(mrn, 30)
    leg = leg_of(b"", parse_certificate(genuine["recorded"].encode()), post.movement(mrn), ())
    assert list(leg.declarations) == ucrs[:1]
    assert leg.transport.arrived_g == {ucrs[0]: 15 * T}


def test_goods_that_were_unloaded_earlier_are_no_loss():
    post = MemoryPost(6)
    mrn = post.trip([post.declare(15), post.declare(15)], "arrived")
    post.do("unload", CN, mrn, post.weighed(mrn, 45, as_declared=True, declarations=[c.UCR], new_seals=[bolt("CN1")]))
    post.do("read", FAR, mrn, {"mass_g": 30 * T})
    assert tonnes(post, mrn)[2] == [15, 15]
    assert transport_of(post.movement(mrn)).intact_seals == ("CN1",)


def test_a_truck_that_was_never_weighed_has_no_tare():
    post, mrn = trip("planned")
    transport = transport_of(post.movement(mrn))
    assert (transport.is_weighed, transport.tare_g, transport.is_forwarded) == (False, 0, False)


def test_a_start_that_was_undone_does_not_count():
    post, mrn = trip("started")
    post.do("undo", KZ, mrn, {"statement": post.last_statement.id, **WHY})
    transport = transport_of(post.movement(mrn))
    assert (transport.started_ms, transport.tare_g) == (None, 15 * T)


def test_goods_are_forwarded_until_a_ruling_says_otherwise():
    post, mrn = trip("arrived")
    post.do("forward", CN, mrn, post.weighed(mrn, 45, onward={"country": "UZ", "number": "26UZ0017"}))
    assert transport_of(post.movement(mrn)).is_forwarded
    post.rule(mrn, "handed_over")
    assert not transport_of(post.movement(mrn)).is_forwarded


def test_a_declaration_without_a_truck_has_no_movements():
    post = MemoryPost(6)
    assert declared_goods(post.declaration(post.declare())).movements == ()


@pytest.mark.parametrize(("second", "expected"), [({"packages": 3}, 5), ({}, 0)])
def test_packages_are_added_up_only_if_every_item_has_them(second, expected):
    item = c.content()["goods"][0]
    assert goods_in(c.UCR, "KZ", c.content(goods=[item | {"packages": 2}, item | second])).packages == expected


def test_a_valid_certificate_is_a_leg_only_under_the_trust_file_of_its_ledger(genuine):
    raw = genuine["recorded"].encode()
    assert [each.gross_mass_g for each in check_leg(raw, by_ledger([POLICY])).leg.declarations.values()] == [30 * T]
    assert check_leg(raw, {}).verdict == NOT_CHECKED


def with_unknown_field(parts):
    return parts.with_record(cbor.encode([*cbor.decode(parts.record[0]), 1]))


@pytest.mark.parametrize(
    ("history", "change", "verdict", "is_later"),
    [
        ("recorded", lambda it: it.but(cosigners=("kz-kgd-1",)), FAILS, False),
        ("recorded", with_unknown_field, NOT_CHECKED, True),
        ("replayed", lambda it: it, NOT_CHECKED, False),
    ],
    ids=["forged", "too new", "too old"],
)
def test_a_certificate_that_cannot_be_relied_on_is_no_leg(genuine, history, change, verdict, is_later):
    checked = check_leg(change(genuine[history]).encode(), by_ledger([POLICY]))
    assert (checked.verdict, checked.needs_later_release, checked.leg) == (verdict, is_later, None)


def test_a_reading_that_lacks_one_of_the_two_masses_gives_no_tare():
    post, mrn = trip("started")
    record = post.movement(mrn)
    weighing = record.timeline.readings[0]
    readings = (weighing, weighing._replace(goods_g=None), weighing._replace(mass_g=None))
    assert transport_of(record.amended(timeline=replace(record.timeline, readings=readings))).tare_g == 15 * T
