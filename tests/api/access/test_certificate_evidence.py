"""A firm's certificate has the evidence for its own truck, and nothing of a stranger's business."""

import pytest

from comity._api.documents.assessment_text import remark_text
from comity._api.gateway.routes.proofs import certificates
from comity._api.gateway.routes.related_records import fetch_related
from comity._contracts.proofs.certificate import parse_certificate
from tests.support.access.wheat import OTHER_CARRIER, RIVAL, WheatPost, reader_of
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import AGRO, CN, GATE, KZ, MILL, SILK, STEPPE, WHY, T

SCAN = {"method": "scan", "result": "conforms"}
BUYER = c.content()["consignee"].encode()


@pytest.fixture
def post():
    return WheatPost()


@pytest.mark.parametrize("authority", ["kz-kgd", "cn-gacc"])
async def test_every_party_gets_the_verdict_of_customs_before_and_after_a_withdrawal(post, tmp_path, authority):
    ucr = post.export()
    health = post.health_certificate(ucr)
    permit = post.paper("quota", ucr=ucr, mass_g=90 * T)
    road_permit = post.paper("road_permit", holders=[STEPPE], trips=9)
    mrn = post.truck(ucr, "at_border")
    scan = post.paper("inspection", mrn=mrn, inspection=SCAN)
    post.on(mrn, "discharged")
    async with reader_of(post, tmp_path, authority) as reader:
        assert await reader.verdicts(mrn) == ["yes"] * 5
        assert await reader.records(SILK, mrn) == {ucr, health, permit, road_permit, scan, post.plant}
        assert await reader.records(GATE, mrn) == set()
    post.withdraw(health)
    async with reader_of(post, tmp_path, authority) as reader:
        assert await reader.verdicts(mrn) == ["no"] * 5


async def test_without_the_setting_a_file_has_only_what_its_reader_may_read(post, tmp_path):
    ucr = post.export()
    health = post.health_certificate(ucr)
    road_permit = post.paper("road_permit", holders=[STEPPE], trips=9)
    mrn = post.truck(ucr)
    post.withdraw(health)
    async with reader_of(post, tmp_path, certificate_evidence=False) as reader:
        assert await reader.records(STEPPE, mrn) == {road_permit}
        assert await reader.records(SILK, mrn) == set()
        assert await reader.records(AGRO, mrn) == {ucr, health}
        assert health.encode() not in await reader.certificate(STEPPE, mrn)
        assert await reader.verdicts(mrn) == ["not_shown", "not_shown", "no", "no", "no"]


@pytest.mark.parametrize("state", ["planned", "started", "offered"])
async def test_a_trip_for_a_strangers_goods_shows_nothing_before_the_handover(post, tmp_path, state):
    ucr = post.export(RIVAL)
    post.health_certificate(ucr, RIVAL)
    mrn = post.truck(ucr, state)
    async with reader_of(post, tmp_path) as reader:
        assert await reader.records(STEPPE, mrn) == set()
        assert post.plant not in await reader.records(RIVAL, mrn)


async def test_citing_a_strangers_certificate_shows_only_the_named_plant(post, tmp_path):
    post.paper("phytosanitary", number="FOREIGN", holders=[RIVAL], mass_g=90 * T)
    ucr = post.export(documents=[{"kind": "phytosanitary", "number": "FOREIGN", "certificate": "phytosanitary"}])
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        for who in (AGRO, STEPPE):
            assert await reader.records(who, mrn) == {ucr, post.plant}


async def test_a_declaration_that_was_taken_off_before_loading_is_not_shown(post, tmp_path):
    own = post.export()
    foreign = post.export(RIVAL)
    post.health_certificate(foreign, RIVAL)
    mrn = post.truck([own, foreign], "planned")
    post.do("amend", KZ, mrn, {"declarations": [own], **WHY})
    post.on(mrn, "discharged")
    async with reader_of(post, tmp_path) as reader:
        assert await reader.records(SILK, mrn) == {own, post.plant}
        assert (await reader.get(RIVAL, f"movements/{mrn}/certificate")).status == 404


async def test_the_records_own_routes_and_other_carriers_trips_stay_hidden(post, tmp_path):
    ucr = post.export()
    health = post.health_certificate(ucr)
    mrn = post.truck(ucr)
    other = post.truck(ucr, carrier=OTHER_CARRIER)
    async with reader_of(post, tmp_path) as reader:
        assert OTHER_CARRIER.encode() not in await reader.certificate(STEPPE, mrn)
        for path in (f"declarations/{ucr}", f"records/document/{health}", f"movements/{other}/certificate"):
            assert [(await reader.get(who, path)).status for who in (STEPPE, AGRO)] == [404, 200], path


async def test_firms_on_one_truck_do_not_see_each_others_records(post, tmp_path):
    ucrs = {who: post.export(who, tonnes=15) for who in (AGRO, RIVAL)}
    health = {who: post.health_certificate(ucr, who) for who, ucr in ucrs.items()}
    post.paper("road_permit", holders=[STEPPE], trips=9)
    mrn = post.truck(list(ucrs.values()))
    post.withdraw(health[RIVAL])
    async with reader_of(post, tmp_path) as reader:
        for who, ucr in ucrs.items():
            assert await reader.records(who, mrn) == {ucr, health[who], post.plant}
        assert await reader.verdicts(mrn, (AGRO, RIVAL, STEPPE)) == ["not_shown", "no", "no"]


@pytest.mark.parametrize(
    "fields", [{"name": "Tacheng mill"}, {"holders": [MILL]}, {"details": [{"name": "buyer", "text": "Tacheng mill"}]}]
)
async def test_a_permit_that_may_name_the_buyer_stays_hidden(post, tmp_path, fields):
    ucr = post.export()
    permit = post.paper("quota", ucr=ucr, mass_g=90 * T, **fields)
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        assert permit.encode() not in await reader.certificate(STEPPE, mrn)
        assert await reader.verdicts(mrn) == ["not_shown"] * 2 + ["yes"] * 3


async def test_a_shared_permit_stays_with_its_holders_and_others_learn_whom_to_ask(post, tmp_path):
    ucr = post.export()
    permit = post.paper("quota", holders=[AGRO, MILL], mass_g=900 * T)
    post.do("document.present", AGRO, permit, {"ucr": ucr})
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        assert await reader.verdicts(mrn) == ["not_shown"] * 2 + ["yes"] * 3
        worst = (await reader.assessment(STEPPE, mrn)).remarks[0]
        assert "customs of either side can fetch the complete certificate" in remark_text(worst, "en")


@pytest.mark.parametrize("place", ["content", "amendment", "import", "AEO number"])
async def test_a_record_with_a_readable_party_or_price_is_not_given_to_the_carrier(post, tmp_path, place, monkeypatch):
    traders = [{"role": "consignee", "number": "AEOCN6512345678"}] if place == "AEO number" else None
    ucr = post.export(is_sealed=place != "content", trusted_traders=traders)
    mrn = post.truck(ucr)
    if place == "amendment":
        post.do("declaration.request_amendment", AGRO, ucr, {"content": post.wheat(is_sealed=False), "reason": "x"})
    if place == "import":
        figures = {"goods": [{"hs": "100199", "mass_g": 30 * T, "value": {"amount": 7, "currency": "CNY"}}]}
        post.do("declaration.declare_import", CN, ucr, {"number": c.make_cn_number(900), "figures": figures})

    async def keys_of_an_earlier_state(gateway, _, movement):
        return list(await fetch_related(gateway, [movement]))

    async with reader_of(post, tmp_path) as reader:
        assert await reader.records(STEPPE, mrn) == set()
        assert await reader.records(AGRO, mrn) == {ucr, post.plant}
        monkeypatch.setattr(certificates, "_visible_keys", keys_of_an_earlier_state)
        assert await reader.records(STEPPE, mrn) == set()


async def test_a_carrier_gets_no_earlier_version_of_a_declaration(post, tmp_path):
    ucr = post.export(is_sealed=False)
    post.do("declaration.correct", KZ, ucr, {"content": post.wheat(), "reason": "sealed"})
    post.recognise(ucr)
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        raw = await reader.certificate(STEPPE, mrn)
        assert {statement.sub for _, statement in parse_certificate(raw).statements} == {mrn}
        assert BUYER not in raw
        assert BUYER in await reader.certificate(AGRO, mrn)
        assert await reader.verdicts(mrn) == ["yes"] * 5


@pytest.mark.parametrize("owner", ["the same export", "another export", "another firm"])
async def test_a_replacement_is_shown_only_if_it_is_for_the_same_goods(post, tmp_path, owner):
    ucr = post.export()
    health = post.health_certificate(ucr)
    mrn = post.truck(ucr)
    fields = {"the same export": {"ucr": ucr}, "another export": {"ucr": post.export(RIVAL)}}
    replacement = post.paper("phytosanitary", replaces=health, mass_g=90 * T, **fields.get(owner, {"holders": [RIVAL]}))
    async with reader_of(post, tmp_path) as reader:
        for who in (SILK, AGRO):
            assert (replacement in await reader.records(who, mrn)) == (owner == "the same export")
