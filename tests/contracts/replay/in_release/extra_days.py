"""Days that reach the paths which the contract tests of 0.4.0 miss. `make release` runs them with those tests."""

import pytest

from comity._contracts.declaration.goods_list import fold
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as docs
from tests.support.contracts.documents import BEEF, PLANTS, VETS
from tests.support.harnesses.memory_post import CN_SYSTEM, FAR, GATE, KZ, KZ_SYSTEM, WHY, MemoryPost, T, bolt

BOX = "CSQU3054383"


def test_only_an_officer_records_that_goods_were_destroyed():
    p = MemoryPost(5)
    ucr = p.declare(30)
    removed = {"removed": [{"ucr": ucr, "mass_g": 5 * T, "fate": "destroyed"}], **WHY}
    assert p.say("send_back", CN_SYSTEM, p.trip(ucr, "handed_over"), removed) == "officer_needed"


def test_a_container_that_is_seen_leaving_twice_is_one_finding():
    p = MemoryPost(5)
    mrn = p.trip(p.declare(30, containers=[BOX]), "handed_over", containers=[BOX])
    for _ in range(2):
        p.do("seen", GATE, mrn, {"containers": [BOX]})
    assert p.open(mrn) == ["left"]


def test_new_seals_need_a_known_device_and_room_on_the_movement():
    p = MemoryPost(5)
    mrn = p.trip(p.declare(30), "started")
    unknown = {"add_seals": [{**bolt("E1"), "device": "kz/eseal/nobody"}], **WHY}
    assert p.say("amend", KZ, mrn, unknown) == "seal_device_unknown"
    assert p.say("amend", KZ, mrn, {"add_seals": [bolt(f"N{n}") for n in range(32)], **WHY}) == "seal_limit_reached"


def test_a_movement_is_compared_in_a_limited_number_of_units():
    p = MemoryPost(5)
    mrn = p.trip(p.declare(30), "started")
    for letter in "ABC":
        p.do("read", GATE, mrn, {"quantities": [{"amount": "5", "unit": f"{letter}{n}"} for n in range(8)]})
    assert len(p.movement(mrn).timeline.measures) == 16


def test_a_discrepancy_names_a_declaration_whose_goods_are_there():
    p = MemoryPost(5)
    ucr = p.declare(30)
    mrn = p.trip(ucr, "arrived")
    p.do("unload", CN_SYSTEM, mrn, p.weighed(mrn, 45, as_declared=False))
    p.do("discrepancy", CN_SYSTEM, mrn, {"findings": ["other goods"], "by_declaration": [{"ucr": ucr, "hs": BEEF}]})
    assert "goods_missing" not in p.open(mrn)


@pytest.mark.parametrize("plants", [("P1", "P2"), ("P1",)])
def test_a_goods_list_names_several_producers(plants):
    p = MemoryPost(5, producer="02")
    for each in plants:
        p.issue("producer", each, VETS, goods=[{"hs": "02"}])
    goods = [docs.item(BEEF, 15, "P1"), docs.item(BEEF, 15, "P2")]
    ucr = c.make_ucr(1)
    content = fold(ucr, c.content(gross_mass_g=30 * T, goods=goods, containers=[]), bytes)[0]
    p.do("declaration.lodge", docs.DECLARANT, ucr, {"home": "kz-kgd", "partner": "cn-gacc", "content": content})
    p.do("declaration.register", KZ_SYSTEM, ucr)
    p.do("declaration.accept", KZ_SYSTEM, ucr, {"number": c.make_kz_number(1)})
    if len(plants) == 1:
        assert p.say("declaration.release", KZ_SYSTEM, ucr) == "required_document_missing"
    else:
        p.do("declaration.release", KZ_SYSTEM, ucr)
        p.recognise(ucr)
        p.trip(ucr, "discharged")


def test_a_certificate_is_replaced_a_limited_number_of_times():
    p = MemoryPost(5, phytosanitary="10")
    name = p.certificate(30)
    for number in range(2, 18):
        name = p.certificate(30, str(number), replaces=name)
    payload = {"number": "18", "partner": "cn-gacc", "holders": [docs.DECLARANT], "goods": [{"hs": "1001"}]}
    last = {**payload, "mass_g": 30 * T, "replaces": name}
    assert p.say("document.issue", PLANTS, "phytosanitary/KZ/18", last) == "document_limit_reached"


@pytest.mark.parametrize("ends", ["suspend", "withdraw"])
def test_a_certificate_ends_between_a_handover_and_its_late_report(ends):
    p = MemoryPost(5, phytosanitary="10")
    certificate = p.certificate(30)
    mrn = p.trip(p.wheat(30), "offered")
    p.wait(1_200)
    p.do(f"document.{ends}", PLANTS, certificate, WHY)
    p.do("accept", FAR, mrn, p.weighed(mrn, 45), age_s=900)
    assert p.movement(mrn).custody.authority == "cn-gacc"
