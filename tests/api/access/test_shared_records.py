"""Nobody learns another's business from a ruling on a list of movements, or from what stops a truck."""

import json
from functools import cache
from types import SimpleNamespace

from comity._api.proto import gateway_pb2 as wire
from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.certificate_facts import certificate_facts
from tests.support.contracts.documents import requirement
from tests.support.harnesses.both_gateways import both_gateways
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import AGRO, CN, CN_REGISTRAR, KZ, KZ_REGISTRAR, WHY
from tests.support.harnesses.signed_chain import POLICY
from tests.support.proofs.ruled_certificates import shared_truck

CARRIER = "kz/carrier/steppe"
OF_A_MOVEMENT = (
    "/v1/movements/{}",
    "/v1/movements/{}/events",
    "/v1/movements/{}/certificate",
    "/v1/movements/{}/status-proof",
    "/v1/movements/{}/obstacles",
    "/v1/records/escort/{}",
    "/v1/view/escort/{}",
    "/v1/events?subject={}",
)


@cache
def day():
    """Two trucks are ruled on together, and a ruling on two more is proposed. A fifth lacks a certificate."""
    post = ChainedPost(5)
    trucks = [post.trip(post.declare(), "started") for _ in range(4)]
    rulings = []
    for own, other, officers in ((*trucks[:2], (KZ, CN)), (*trucks[2:], (KZ,))):
        terms = {"happened_ms": post.now_ms}
        for officer in officers:
            post.do("rule", officer, own, {"result": "handed_over", **terms, "also": [{"mrn": other, **terms}], **WHY})
            rulings.append(post.last)
    post.do("rule", KZ, trucks[3], {"result": "lost", "happened_ms": post.now_ms, **WHY})
    single = post.last

    ucr = post.declare()
    stopped = post.trip(ucr, "at_border")
    changes = [requirement("phytosanitary", to="all")]
    post.do("governance.propose", KZ_REGISTRAR, "kz-kgd/1", {"title": "x", "changes": changes})
    post.do("governance.approve", CN_REGISTRAR, "kz-kgd/1", {"proposal": post.last.id})
    while post.state.get("governed/approved") is not None:
        post.book.block([], step_ms=1)
    return SimpleNamespace(book=post.book, trucks=trucks, rulings=rulings, single=single, stopped=stopped, ucr=ucr)


async def test_a_ruling_on_a_list_shows_a_party_no_other_movement(tmp_path):
    told = day()
    async with both_gateways(told, tmp_path) as gateways:
        kz = gateways["kz-kgd"]
        for place, own in enumerate(told.trucks):
            other = told.trucks[place ^ 1].encode()
            for path in OF_A_MOVEMENT:
                answer = await kz.ask("GET", path.format(own), kz.token(CARRIER))
                assert answer.status == 200, (path, answer.body)
                assert other not in answer.body, path
        assert told.trucks[1].encode() in (await kz.ask("GET", f"/v1/view/escort/{told.trucks[0]}", kz.token(KZ))).body


async def test_only_customs_are_given_the_statements_of_a_ruling_on_a_list(tmp_path):
    told = day()
    async with both_gateways(told, tmp_path) as gateways:
        kz = gateways["kz-kgd"]
        for who in (CARRIER, AGRO, KZ):
            token = kz.token(who)
            stream = (await kz.ask("GET", "/v1/events", token)).body
            streamed = {each.id for each in (await kz.call("Events", wire.EventsRequest(), token))[1]}
            for statement in (*told.rulings, told.single):
                path = f"/v1/statements/{statement.id_hex}"
                given = [(await kz.ask("GET", path + more, token)).status == 200 for more in ("", "/proof", "/receipt")]
                _, statuses = await kz.call("GetStatus", wire.StatusRequest(id=statement.id), token)
                given.append(any(each.index for each in statuses))
                given += [statement.id_hex.encode() in stream, statement.id in streamed]
                assert given == [who == KZ or statement is told.single] * 6, who


async def test_a_party_learns_the_kind_of_a_lacking_document_and_customs_the_detail(tmp_path):
    told = day()
    async with both_gateways(told, tmp_path) as gateways:
        kz = gateways["kz-kgd"]

        async def read(who, mrn, what="obstacles"):
            return json.loads((await kz.ask("GET", f"/v1/movements/{mrn}/{what}", kz.token(who))).body)

        of_party, of_customs = await read(CARRIER, told.stopped), await read(KZ, told.stopped)
        assert of_party["may_cross"] is False
        assert [(each["kind"], each["subject"], each["summary"], each["detail"]) for each in of_party["obstacles"]] == [
            ("document", told.ucr, "phytosanitary", None)
        ]
        assert "843351" in of_customs["obstacles"][0]["detail"]
        assert (await read(KZ, told.stopped, "required-documents"))["complete"] is False
        # Crossed before the rule.
        assert await read(CARRIER, told.trucks[0]) == {"may_cross": None, "obstacles": []}
        assert (await read(KZ, told.trucks[0], "required-documents"))["complete"] is True


async def test_a_declarants_certificate_has_only_its_own_documents(tmp_path):
    post = ChainedPost(5)
    truck, documents = shared_truck(post)
    async with both_gateways(SimpleNamespace(book=post.book), tmp_path) as gateways:
        kz = gateways["kz-kgd"]
        for who, own in ((AGRO, [documents[AGRO]]), (KZ, [*documents.values()])):
            raw = (await kz.ask("GET", f"/v1/movements/{truck}/certificate", kz.token(who))).body
            assert [each for each in documents.values() if each.rpartition("/")[2].encode() in raw] == own
            report = check_certificate(POLICY, raw)
            assert report.holds
            shown = certificate_facts(report)["documents" if who == KZ else "visible_documents"]
            assert [(each["id"], each["amount"]) for each in shown] == [(each, 15_000_000) for each in own]
            assert report.history.lists_documents == (who == KZ)


async def test_a_carrier_hears_of_its_own_endings_even_from_a_ruling_on_another_firms_trip(tmp_path):
    post = ChainedPost(8)
    foreign = post.trip(post.declare(), "started", carrier="cn/carrier/silk")
    own = post.trip(post.declare(), "started")
    post.rule(foreign, "delivered", also=[{"mrn": own, "happened_ms": post.now_ms}])
    cancelled = post.trip(post.declare(), "planned")
    post.do("refuse_start", KZ, cancelled, WHY)
    post.do("undo", KZ, cancelled, {"statement": post.last.id, **WHY})
    post.do("refuse_start", KZ, cancelled, WHY)
    async with both_gateways(post, tmp_path) as gateways:
        kz = gateways["kz-kgd"]
        body = (await kz.ask("GET", "/v1/events?kind=escort.ended", kz.token(CARRIER))).body
    endings = [json.loads(line.removeprefix(b"data: ")) for line in body.splitlines() if line.startswith(b"data: ")]
    expected = [(own, "discharged", False), (cancelled, "refused", True), (cancelled, "refused", False)]
    assert [(each["mrn"], each["state"], each["superseded"]) for each in endings] == expected
    assert foreign.encode() not in body


async def test_a_plate_finds_an_exchanged_truck_but_not_a_mistyped_one(tmp_path):
    post = ChainedPost(8)
    exchanged = post.trip(post.declare(), "started", vehicle="KZ/111ABC18")
    post.do("incident", KZ, exchanged, {"code": "vehicle_changed", "vehicle": "KZ/222ABC18"})
    post.do("resume", KZ, exchanged, {"vehicle": "KZ/222ABC18", "mass_g": 45_000_000, **WHY})
    mistyped = post.trip(post.declare(), "planned", vehicle="KZ/111ABC18")
    post.do("amend", KZ, mistyped, {"vehicle": "KZ/333ABC18", "reason_code": "data_error"})
    async with both_gateways(post, tmp_path) as gateways:
        kz = gateways["kz-kgd"]
        for plate, mrn in (("111ABC18", exchanged), ("222ABC18", exchanged), ("333ABC18", mistyped)):
            answer = await kz.ask("GET", f"/v1/trips?vehicle={plate}", kz.token(CARRIER))
            assert [each["mrn"] for each in json.loads(answer.body)["trips"]] == [mrn]
