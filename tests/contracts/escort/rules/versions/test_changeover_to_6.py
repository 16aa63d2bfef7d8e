"""Movements that are under way when version 6 takes effect."""

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.escort.encoding import _decode_supplement, encode_supplement
from comity._contracts.escort.timeline import Removal, Supplement
from comity._contracts.queries.allowed_actions import schema_name
from comity._contracts.reference.json_schema import payload_schemas
from comity._ledger.cbor import decode
from tests.support.contracts.freight import under
from tests.support.contracts.yard import (
    balance,
    confirm_weighing,
    gone,
    remove,
)
from tests.support.harnesses.memory_post import (
    CN,
    FAR,
    GATE,
    KZ,
    WHY,
    MemoryPost,
    T,
)

STATES = ("planned", "loaded", "sealed", "started", "at_border", "offered", "handed_over", "arrived")


@pytest.mark.parametrize("document", [2, 3])
@pytest.mark.parametrize("began", [3, 4, 5])
@pytest.mark.parametrize("state", STATES)
def test_a_movement_is_finished_from_every_state(state, began, document):
    p = MemoryPost(began, phytosanitary="10")
    certificate, truck = p.certificate(30), p.trip(ucr := p.wheat(30), state)
    under(p, 6, document=document).on(truck, "discharged")
    assert (balance(p, truck), p.used(certificate), p.clear(ucr)) == ({"loaded": 30, "crossed": 30}, 30, "accepted")


def test_an_agreeing_weighing_of_version_5_is_no_loss():
    p = MemoryPost(5)
    truck = p.trip(p.declare(30), "at_border")
    p.do("offer", GATE, truck, p.weighed(truck, 44.8))
    under(p, 6, document=3).do("accept", FAR, truck, p.weighed(truck, 45.1))
    assert (p.view(truck)["goods_g"], balance(p, truck)) == (30 * T, {"loaded": 30, "crossed": 30})


def test_a_loss_that_was_confirmed_abroad_enters_the_account_once():
    p = MemoryPost(5)
    truck = p.trip(ucr := p.declare(30), "handed_over")
    confirm_weighing(p, truck, 42, FAR)
    remove(under(p, 6, document=3), truck, gone(ucr, 3, "seized"), by=CN)
    assert (p.deliver(truck, 42), p.exported(ucr)) == ("discharged", 30)
    assert balance(p, truck) == {"loaded": 30, "crossed": 27, "seized": 3}


def test_findings_of_version_5_are_answered_by_the_new_rules():
    p = MemoryPost(5)
    truck = p.trip(p.declare(60), "at_border")
    p.do("offer", GATE, truck, p.weighed(truck, 44, tare_g=14 * T))
    assert p.open(truck) == ["tare", "mass"]
    under(p, 6, document=3).answer(KZ, truck)
    assert (p.view(truck)["tare_g"], balance(p, truck)) == (14 * T, {"loaded": 30, "on_board": 30})


@pytest.mark.parametrize(("back", "exported"), [(44.5, 0), (35, 10)])
@pytest.mark.parametrize("is_closed", [False, True])
def test_a_return_keeps_its_count(back, exported, is_closed):
    p = MemoryPost(5)
    truck = p.trip(ucr := p.declare(30), "arrived")
    p.do("send_back", CN, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, back))
    p.answer(KZ, truck)
    if is_closed:
        p.do("discharge", KZ, truck, WHY)
    before = p.view(truck)["account"]
    under(p, 6, document=3).do("note", KZ, truck, {"kind": "remark", "note": "seen"})
    assert (p.exported(ucr), p.view(truck)["account"] == before) == (exported, is_closed)


def test_a_ruling_that_one_side_signed_under_version_5_takes_effect():
    p = MemoryPost(5)
    truck = p.trip(p.declare(30), "at_border")
    terms = {"result": "delivered", "happened_ms": p.now_ms, "goods_g": 28 * T, **WHY}
    p.do("rule", KZ, truck, terms)
    under(p, 6, document=3).do("rule", CN, truck, terms)
    assert balance(p, truck) == {"loaded": 30, "crossed": 28, "lost": 2}


def test_the_actions_of_every_version_name_a_schema_that_exists():
    documents = payload_schemas()
    names = {schema_name(contract, event) for contract in CONTRACTS.values() for event in contract.schemas}
    assert names == documents.keys()


def test_a_reader_of_version_5_takes_no_lost_or_seized_goods_for_delivered():
    fates = ("delivered", "destroyed", "seized", "returned", "lost")
    supplement = Supplement(removed=tuple(Removal("KZ-1", "", 1, fate, 0) for fate in fates))
    raw = encode_supplement(supplement)
    assert [each[3] for each in decode(raw)[4]] == ["delivered", *["destroyed"] * 4]
    assert _decode_supplement(raw) == supplement


def test_a_ruling_brings_a_closed_movement_of_version_5_into_the_account():
    p = MemoryPost(5)
    truck = p.trip(p.declare(), "handed_over")
    confirm_weighing(p, truck, 42, FAR)
    p.deliver(truck, 42)
    under(p, 6, document=3).rule(truck, "delivered")
    assert balance(p, truck) == {"loaded": 30, "crossed": 27, "lost": 3}


def test_a_slight_difference_abroad_under_version_5_is_no_loss():
    p = MemoryPost(5)
    truck = p.trip(p.declare(), "handed_over")
    confirm_weighing(p, truck, 42, FAR)
    confirm_weighing(p, truck, 44.9, FAR)
    under(p, 6, document=3).do("arrive", FAR, truck)
    assert balance(p, truck) == {"loaded": 30, "crossed": 30}
