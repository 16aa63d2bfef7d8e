"""A sealed lot of wheat with its documents on a real chain, and the certificates that each party gets for it."""

import os
from contextlib import asynccontextmanager

from comity._contracts.declaration.private_fields import conceal, default_sealed_fields
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.proofs.assessment.certificate import assess_certificate
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.standing.rows import Excerpt, decode_row
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.both_gateways import both_gateways
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import AGRO, CN, KZ, KZ_REGISTRAR, SILK, STEPPE, T
from tests.support.harnesses.signed_chain import POLICY

AGENCY = "kz/agency/farms"
RIVAL = "kz/declarant/rival"
OTHER_CARRIER = "kz/carrier/altai"
PARTIES = (STEPPE, SILK, AGRO, KZ, CN)


class WheatPost(ChainedPost):
    def __init__(self):
        super().__init__()
        kinds = ["origin", "phytosanitary", "producer", "quota", "inspection", "road_permit"]
        self.add(AGENCY, "agency", document_kinds=sorted(kinds))
        self.add(RIVAL, "declarant")
        self.add(OTHER_CARRIER, "carrier")
        self.plant = self.paper("producer", number="ELEVATOR", name="Ayagoz elevator")

    def add(self, name, role, **more):
        key = tales.key_of(name).public.cose_key
        self.do("registry.enrol", KZ_REGISTRAR, name, {"key": key, "roles": [role], **more})

    def paper(self, kind, number=None, **fields):
        number = number or f"N{next(self.numbers):05}"
        name = f"{kind}/KZ/{number}"
        self.do("document.issue", AGENCY, name, {"number": number, "partner": "cn-gacc", **fields})
        self.do("document.recognise", CN, name)
        return name

    def withdraw(self, document):
        self.do("document.withdraw", AGENCY, document, {"reason": "pests"})

    def wheat(self, tonnes=90, is_sealed=True, **more):
        item = {"description": "硬粒小麦", "producer": {"registration": "ELEVATOR"}}
        content = self.content(tonnes, hs="100199", item=item, **more)
        if not is_sealed:
            return content
        sealed, _ = conceal(content, default_sealed_fields(content), os.urandom)
        return sealed | {"envelope_sha256": bytes(32)}

    def export(self, declarant=AGRO, **content):
        number = next(self.numbers)
        ucr = c.make_ucr(number)
        lodged = {"home": "kz-kgd", "partner": "cn-gacc", "content": self.wheat(**content)}
        self.do("declaration.lodge", declarant, ucr, lodged)
        self.do("declaration.register", KZ, ucr)
        self.do("declaration.accept", KZ, ucr, {"number": c.make_kz_number(number)})
        self.do("declaration.release", KZ, ucr)
        self.recognise(ucr)
        return ucr

    def health_certificate(self, ucr, holder=AGRO, **fields):
        return self.paper("phytosanitary", ucr=ucr, holders=[holder], mass_g=9000 * T, **fields)

    def truck(self, ucrs, until="discharged", carrier=STEPPE, **more):
        return self.trip(ucrs, until, carrier=carrier, receiver=SILK, **more)


class Reader:
    def __init__(self, gateway):
        self.gateway = gateway

    async def get(self, who, path):
        return await self.gateway.ask("GET", f"/v1/{path}", self.gateway.token(who))

    async def certificate(self, who, mrn, query=""):
        answer = await self.get(who, f"movements/{mrn}/certificate{query}")
        assert answer.status == 200, answer.body
        return answer.body

    async def assessment(self, who, mrn):
        return assess_certificate(check_certificate(POLICY, await self.certificate(who, mrn)))

    async def verdicts(self, mrn, parties=PARTIES):
        return [(await self.assessment(who, mrn)).in_order for who in parties]

    async def named(self, who, mrn, query=""):
        """Return the UCRs and the documents' ids that the party's certificate prints."""
        states = {key: raw for key, raw, _ in parse_certificate(await self.certificate(who, mrn, query)).states if raw}
        displays = (raw for key, raw in states.items() if key.startswith("display/document/"))
        documents = {OfficialDocument.decode(decode_row(Excerpt, raw).record).subject for raw in displays}
        return documents | {key.split("/", 2)[2] for key in states if key.startswith("display/export/")}

    async def records(self, who, mrn, query="?records=true"):
        """Return the UCRs and the documents' ids whose whole records the party's certificate has."""
        states = parse_certificate(await self.certificate(who, mrn, query)).states
        return {key.partition("/")[2] for key, _, _ in states if key.startswith(("declaration/", "document/"))}


@asynccontextmanager
async def reader_of(post, folder, authority="kz-kgd"):
    async with both_gateways(post, folder) as gateways:
        yield Reader(gateways[authority])
