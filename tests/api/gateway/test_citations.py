"""A gateway checks what onward declarations cite, and queues every result that is not an agreement."""

import base64
import json
from functools import cache

import pytest

from comity._api.documents.attachments.documents import Document, seal_document
from comity._api.documents.attachments.kinds import DOCUMENT
from comity._api.gateway.routes.records import citations
from tests.api.gateway.document_support import DECLARANT, KZ, KZ_OFFICER, PUBLIC_KEYS, corridor, problem
from tests.support.contracts.corridor import decision
from tests.support.proofs.journey import APPLES, PASTE, CorridorLedger, T, citation, content

__all__ = ["corridor"]  # a fixture


@cache
def first_leg(founder=""):
    return CorridorLedger("CN", "KZ", founder=founder).cross(content())


class Exit:
    """Kazakhstan's gateway on the ledger with Azerbaijan, whose records real contracts write."""

    def __init__(self, side, trust_file):
        self.side, self.trust_file, self.border = side, trust_file, CorridorLedger("KZ", "AZ", 3)

    async def lodge(self, ucr, cited=None, attached=True, **changes):
        certificate, earlier = cited or first_leg()
        sealed = seal_document(ucr, Document("a.crossing", "application/octet-stream", certificate), PUBLIC_KEYS)
        assert (await self.side.put(DECLARANT, DOCUMENT, sealed.raw)).status_code == 201
        files = {"attachments": [sealed.sha256]} if attached else {}
        self.border.declare(content(cites=[citation(certificate, earlier, **changes)], **files), ucr)
        return self.publish(ucr)

    def publish(self, ucr, *mrns):
        for key in (f"declaration/{ucr}", *(f"escort/{mrn}" for mrn in mrns)):
            self.side.corridor.ledger.records[key] = self.border.chain.state.get(key)
        return ucr

    def carry(self, ucr, tonnes=19, until="seal", **more):
        self.publish(ucr, self.border.carry([ucr], tonnes, until, **more))

    async def shown(self, ucr):
        answer = await self.side.get(KZ_OFFICER, f"/v1/declarations/{ucr}/citations")
        return citations.Citations.model_validate(answer.json())

    async def result(self, ucr):
        shown = await self.shown(ucr)
        return shown.result, *(each.reason for each in shown.cited if each.reason), *(d.kind for d in shown.differences)

    async def queue(self):
        answer = citations.CitationQueue.model_validate((await self.side.get(KZ_OFFICER, "/v1/citations")).json())
        return [each.subject for each in answer.declarations]


@pytest.fixture
async def post(corridor, tmp_path, monkeypatch):
    monkeypatch.setattr(citations, "_QUEUE_TTL_S", 0)
    monkeypatch.setattr(CorridorLedger, "authority", lambda _, side: KZ if side == "KZ" else f"{side.lower()}-customs")
    first_leg.cache_clear()
    trust_file = tmp_path / "cn-kz.trust"
    trust_file.write_bytes(CorridorLedger("CN", "KZ").policy)
    async with corridor.gateway(KZ, other_ledgers=(trust_file,)) as side:
        yield Exit(side, trust_file)


async def test_a_loss_is_queued_as_soon_as_the_truck_is_weighed_until_an_officer_answers_exactly_that(post):
    ucr = await post.lodge("KZ-1")
    assert (await post.result(ucr), await post.queue()) == (("agrees_so_far",), [])
    post.carry(ucr, 12, "load")
    shown = await post.shown(ucr)
    assert [(each.kind, each.expected, each.seen) for each in shown.differences] == [("mass", 19 * T, 12 * T)]
    assert await post.queue() == [ucr]
    for path in ("/v1/citations", f"/v1/declarations/{ucr}/citations"):
        assert problem(await post.side.get(DECLARANT, path)) == (404, "not_found")
    note = {"kind": "remark", "sha256": bytes.fromhex(shown.digest)}
    for officer, queue in (("az-customs/officer", [ucr]), (KZ_OFFICER, [])):
        post.border.must("declaration.note", officer, ucr, note)
        assert await post.queue() == [ucr]
        post.publish(ucr)
        assert await post.queue() == queue
    post.carry(ucr, 5, vehicle="KZ/111AAA02", seals=["KZ9999999"])
    assert await post.result(ucr) == ("differs", "mass", "split", "vehicle")
    assert await post.queue() == [ucr]
    logged = (await post.side.get(KZ_OFFICER, "/v1/openings")).json()["openings"]
    assert [(each["by"], each["purpose"]) for each in logged] == [("kz-kgd-gateway", "citation")]


async def test_a_transshipment_calls_no_officer_and_a_withdrawn_recognition_does(post):
    ucr = await post.lodge("KZ-1")
    post.carry(ucr, vehicle="KZ/111AAA02", seals=["KZ9999999"])
    assert (await post.result(ucr), await post.queue()) == (("agrees", "vehicle", "resealed"), [])
    china = CorridorLedger("CN", "KZ")
    china.declare(content())
    mrn = china.carry([earlier := china.declare(content())])
    china.must("declaration.withdraw_recognition", KZ_OFFICER, earlier, decision())
    other = await post.lodge("KZ-2", (china.certificate(mrn), earlier))
    assert (await post.result(other), await post.queue()) == (("differs", "irregular"), [other])


async def test_goods_cannot_be_cited_twice_even_with_another_certificate_of_them(post):
    china = CorridorLedger("CN", "KZ")
    mrn = china.carry([earlier := china.declare(content())])
    certificates = [china.certificate(mrn)]
    china.declare(content())
    certificates.append(china.certificate(mrn))
    one = await post.lodge("KZ-1", (certificates[0], earlier))
    post.carry(one, until="unload")
    assert (await post.result(one), await post.queue()) == (("agrees",), [])
    post.border.must("declaration.clear", KZ_OFFICER, one, {"version": 1})
    post.publish(one)
    other = await post.lodge("KZ-2", (certificates[1], earlier))
    assert await post.result(one) == await post.result(other) == ("differs", "cited_twice")
    assert await post.queue() == [other]
    post.border.must("declaration.invalidate", KZ_OFFICER, other, {"reason": "lodged twice"})
    post.publish(other)
    assert (await post.result(one), await post.queue()) == (("agrees",), [])


async def test_no_citation_that_was_not_verified_reads_as_an_agreement(post):
    uzbek = CorridorLedger("UZ", "KZ").cross(content())
    cases = {
        await post.lodge("KZ-1", first_leg("impostor")): ("invalid", "does_not_hold"),
        await post.lodge("KZ-2", number="26CN000000000009J0 CN26-1"): ("invalid", "other_movement"),
        await post.lodge("KZ-3", attached=False): ("not_checked", "not_attached"),
        await post.lodge("KZ-4", sha256=bytes(32)): ("not_checked", "not_attached"),
        await post.lodge("KZ-5", uzbek, name="comity.example/cn-kz"): ("not_checked", "no_trust_file"),
    }
    assert {ucr: await post.result(ucr) for ucr in cases} == cases
    assert await post.queue() == list(cases)
    assert (await post.shown("KZ-5")).cited[0].ledger == "comity.example/uz-kz"
    post.trust_file.write_bytes(CorridorLedger("UZ", "KZ").policy)
    assert (await post.shown("KZ-5")).cited[0].border == "UZ-KZ"
    post.trust_file.unlink()
    assert await post.result("KZ-5") == ("not_checked", "no_trust_file")


async def test_net_masses_that_cannot_be_compared_are_no_agreement(post):
    ucr = await post.lodge("KZ-1", CorridorLedger("CN", "KZ").cross(content(goods={APPLES: 0, PASTE: 0})))
    post.carry(ucr)
    assert (await post.result(ucr), await post.queue()) == (("not_checked", "not_compared"), [ucr])
    post.border.must(
        "declaration.note", KZ_OFFICER, ucr, {"kind": "remark", "sha256": bytes.fromhex((await post.shown(ucr)).digest)}
    )
    post.publish(ucr)
    assert await post.queue() == []


async def test_a_certificate_is_imported_with_the_gateways_trust_files(post):
    async def imported(certificate, *files):
        encoded = [base64.b64encode(each).decode() for each in (certificate, *files)]
        body = json.dumps({"certificate": encoded[0], "opened_by": encoded[1:]})
        headers = post.side.auth(DECLARANT) | {"content-type": "application/vnd.comity.onward+json"}
        return await post.side.http.post("/v1/import?home=kz-kgd&partner=az-dgk", content=body, headers=headers)

    report = (await imported(first_leg()[0])).json()
    assert (report["format"], report["warnings"]) == ("comity-crossing", [])
    assert report["payload"]["content"]["documents"][0]["kind"] == "crossing certificate"
    assert problem(await imported(first_leg("impostor")[0]))[1] == "bad_document"
    assert problem(await imported(first_leg()[0], b"not its file"))[1] == "bad_document"
