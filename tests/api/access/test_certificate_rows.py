"""Every party gets customs' verdict, and nothing of a stranger's business."""

import json
from io import BytesIO
from zipfile import ZipFile

import pytest

from comity._contracts.proofs.assessment.certificate import assess_certificate
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.certificate_check import check_certificate
from tests.support.access.wheat import OTHER_CARRIER, PARTIES, RIVAL, WheatPost, reader_of
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import AGRO, CN, GATE, KZ, MILL, SILK, STEPPE, WHY, T
from tests.support.harnesses.signed_chain import POLICY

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
        assert await reader.named(SILK, mrn) == {ucr, health, road_permit, scan, post.plant}
        assert await reader.named(KZ, mrn) == {ucr, health, permit, road_permit, scan, post.plant}
        assert await reader.named(GATE, mrn) == set()
    post.withdraw(health)
    async with reader_of(post, tmp_path, authority) as reader:
        assert await reader.verdicts(mrn) == ["no"] * 5


async def test_whole_records_are_an_addition_for_those_who_may_read_them(post, tmp_path):
    ucr = post.export()
    health = post.health_certificate(ucr)
    road_permit = post.paper("road_permit", holders=[STEPPE], trips=9)
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        assert [await reader.records(who, mrn, "") for who in PARTIES] == [set()] * 5
        assert await reader.records(STEPPE, mrn) == {road_permit}
        assert await reader.records(SILK, mrn) == set()
        assert await reader.records(AGRO, mrn) == {ucr, health}


async def test_no_default_file_names_another_trip_an_import_or_a_note(post, tmp_path):
    ucr = post.export(tonnes=120)
    health = post.health_certificate(ucr)
    mrn, other, refused = (post.truck(ucr, carrier=each) for each in (STEPPE, OTHER_CARRIER, OTHER_CARRIER))
    number = c.make_cn_number(900)
    post.do("declaration.declare_import", CN, ucr, {"number": number})
    post.do("declaration.assign_import", CN, ucr, {"number": number, "movements": [refused]})
    post.do("declaration.cancel_import", CN, ucr, {"number": number, "reason": "weevils", "refused": True})
    post.do("declaration.note", KZ, ucr, {"kind": "remark", "note": "under investigation"})
    post.do("document.note", CN, health, {"kind": "laboratory", "result": "findings", "note": "ergot"})
    async with reader_of(post, tmp_path) as reader:
        assert await reader.verdicts(mrn) == ["no"] * 5
        for who in PARTIES:
            raw = await reader.certificate(who, mrn)
            secrets = (other, refused, OTHER_CARRIER, number, "weevils", "under investigation", "ergot")
            assert [each for each in secrets if each.encode() in raw] == [], who


async def test_no_default_file_has_the_reason_of_an_officers_correction(post, tmp_path):
    ucr = post.export()
    mrn = post.truck(ucr)
    post.do("declaration.correct", KZ, ucr, {"content": post.wheat(tonnes=89), "reason": "under investigation"})
    post.recognise(ucr)
    async with reader_of(post, tmp_path) as reader:
        assert await reader.verdicts(mrn) == ["yes"] * 5
        assert [who for who in PARTIES if b"under investigation" in await reader.certificate(who, mrn)] == []
        assert b"under investigation" in await reader.certificate(AGRO, mrn, "?records=true")


async def test_a_zip_file_has_the_certificates_that_each_party_gets_singly(post, tmp_path):
    ucr, rivals = post.export(), post.export(RIVAL, tonnes=30)
    post.health_certificate(ucr)
    trucks = [post.truck(ucr), post.truck(ucr, "started"), post.truck(rivals)]
    async with reader_of(post, tmp_path) as reader:
        for who in (KZ, STEPPE):
            bundle = ZipFile(BytesIO((await reader.get(who, "certificates")).body))
            single = {f"{mrn}.crossing": await reader.certificate(who, mrn) for mrn in trucks}
            assert {name: bundle.read(name) for name in bundle.namelist()} == single


async def test_a_file_without_declarations_has_the_same_verdict_and_prints_nothing_of_them(post, tmp_path):
    ucr = post.export()
    health = post.health_certificate(ucr)
    mrn = post.truck(ucr)
    post.withdraw(health)
    async with reader_of(post, tmp_path) as reader:
        raw = await reader.certificate(AGRO, mrn, "?declarations=false")
    assert assess_certificate(check_certificate(POLICY, raw)).in_order == "no"
    assert health.encode() not in raw
    assert "硬粒小麦".encode() not in raw


@pytest.mark.parametrize("state", ["planned", "started", "offered"])
async def test_a_trip_for_a_strangers_goods_shows_nothing_before_the_handover(post, tmp_path, state):
    ucr = post.export(RIVAL)
    post.health_certificate(ucr, RIVAL)
    mrn = post.truck(ucr, state)
    async with reader_of(post, tmp_path) as reader:
        assert await reader.named(STEPPE, mrn) == set()
        assert post.plant not in await reader.records(RIVAL, mrn)


async def test_citing_a_strangers_certificate_shows_only_the_named_plant(post, tmp_path):
    post.paper("phytosanitary", number="FOREIGN", holders=[RIVAL], mass_g=90 * T)
    ucr = post.export(documents=[{"kind": "phytosanitary", "number": "FOREIGN", "certificate": "phytosanitary"}])
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        for who in (AGRO, STEPPE):
            assert await reader.named(who, mrn) == {ucr, post.plant}


async def test_a_declaration_that_was_taken_off_before_loading_is_not_shown(post, tmp_path):
    own = post.export()
    foreign = post.export(RIVAL)
    post.health_certificate(foreign, RIVAL)
    mrn = post.truck([own, foreign], "planned")
    post.do("amend", KZ, mrn, {"declarations": [own], **WHY})
    post.on(mrn, "discharged")
    async with reader_of(post, tmp_path) as reader:
        assert await reader.named(SILK, mrn) == {own, post.plant}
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
            assert await reader.named(who, mrn) == {ucr, health[who], post.plant}
        assert await reader.verdicts(mrn, (AGRO, RIVAL, STEPPE)) == ["no"] * 3
        for hidden in (health[RIVAL], RIVAL, "pests"):
            assert hidden.encode() not in await reader.certificate(AGRO, mrn)


@pytest.mark.parametrize(
    "fields", [{"name": "Tacheng mill"}, {"holders": [MILL]}, {"details": [{"name": "buyer", "text": "Tacheng mill"}]}]
)
async def test_a_permit_that_may_name_the_buyer_stays_hidden(post, tmp_path, fields):
    ucr = post.export()
    permit = post.paper("quota", ucr=ucr, mass_g=90 * T, **fields)
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        assert permit.encode() not in await reader.certificate(STEPPE, mrn)
        assert await reader.verdicts(mrn) == ["yes"] * 5


async def test_a_shared_permit_counts_for_everybody_and_is_named_only_to_its_holders(post, tmp_path):
    ucr = post.export()
    permit = post.paper("quota", holders=[AGRO, MILL], mass_g=900 * T)
    post.do("document.present", AGRO, permit, {"ucr": ucr})
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        assert await reader.verdicts(mrn) == ["yes"] * 5
    post.withdraw(permit)
    async with reader_of(post, tmp_path) as reader:
        assert await reader.verdicts(mrn) == ["no"] * 5
        subjects = [(await reader.assessment(who, mrn)).remarks[0].subject for who in (STEPPE, AGRO)]
        assert subjects == ["", permit]


@pytest.mark.parametrize("place", ["content", "import", "AEO number"])
async def test_a_readable_party_or_price_is_not_given_to_the_carrier(post, tmp_path, place):
    traders = [{"role": "consignee", "number": "AEOCN6512345678"}] if place == "AEO number" else None
    ucr = post.export(is_sealed=place != "content", trusted_traders=traders)
    mrn = post.truck(ucr)
    if place == "import":
        figures = {"goods": [{"hs": "100199", "mass_g": 30 * T, "value": {"amount": 7, "currency": "CNY"}}]}
        post.do("declaration.declare_import", CN, ucr, {"number": c.make_cn_number(900), "figures": figures})

    async with reader_of(post, tmp_path) as reader:
        assert await reader.verdicts(mrn, (STEPPE,)) == await reader.verdicts(mrn, (KZ,))
        raw = await reader.certificate(STEPPE, mrn, "?records=true")
        assert [each for each in (BUYER, b"AEOCN6512345678", b"CNY") if each in raw] == []


async def test_a_carrier_gets_no_earlier_version_of_a_declaration(post, tmp_path):
    ucr = post.export(is_sealed=False)
    post.do("declaration.correct", KZ, ucr, {"content": post.wheat(), "reason": "sealed"})
    post.recognise(ucr)
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        raw = await reader.certificate(STEPPE, mrn)
        assert {statement.sub for _, statement in parse_certificate(raw).statements} == {mrn}
        assert BUYER not in raw
        assert BUYER not in await reader.certificate(AGRO, mrn)
        assert BUYER in await reader.certificate(AGRO, mrn, "?records=true")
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
            assert (replacement in await reader.named(who, mrn)) == (owner == "the same export")


async def test_a_trucks_list_of_documents_says_when_it_is_partial(post, tmp_path):
    ucr = post.export()
    post.health_certificate(ucr)
    mrn = post.truck(ucr)
    async with reader_of(post, tmp_path) as reader:
        answers = [await reader.get(who, f"movements/{mrn}/required-documents") for who in (SILK, AGRO, KZ)]
    assert [json.loads(each.body)["is_partial"] for each in answers] == [True, False, False]
