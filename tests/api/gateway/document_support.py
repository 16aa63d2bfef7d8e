"""Both authorities' gateways over one fake ledger, and declarations with sealed fields and documents."""

import asyncio
import hashlib
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace

import httpx
import pytest

from comity._api.documents.attachments.documents import Document, seal_document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.kinds import DOCUMENT, ENVELOPE, GOODS
from comity._api.documents.attachments.sealing import seal_content
from comity._api.gateway.config import AttachmentLimits, GatewayConfig, ValidatorEndpoint
from comity._api.gateway.core import Gateway
from comity._api.gateway.server import serve
from comity._api.protocol.problems import code_of
from comity._contracts.declaration.private_fields import every_private_field
from comity._contracts.declaration.record import content_of
from comity._contracts.registry.envelope_keys import EnvelopeKeys, envelope_keys_key
from comity._ledger.algorithms import EDDSA, PrivateKey
from tests.support.contracts.samples import wheat
from tests.support.gateway.fake_validator import ORIGIN, signed_statement
from tests.support.gateway.people import UCR, declaration, enrol, enrol_people, participant, put_declaration
from tests.support.harnesses.served_gateway import bearer, settled
from tests.support.waiting import PATIENCE_S

KZ, CN = "kz-kgd", "cn-gacc"
DECLARANT, OTHER_DECLARANT, CARRIER = "kz/declarant/astyk", "kz/declarant/other", "kz/carrier/sary"
KZ_OFFICER, CN_OFFICER = f"{KZ}/officer", f"{CN}/officer"
PRIVATE_KEYS = {KZ: EnvelopePrivateKey.generate(), CN: EnvelopePrivateKey.generate()}
PUBLIC_KEYS = {name: key.public for name, key in PRIVATE_KEYS.items()}
INVOICE = Document("Счёт 412.pdf", "application/pdf", b"%PDF-1.7 total 594000 USD")


def problem(response):
    return response.status_code, code_of(response.json()["type"])


def sha(data):
    return hashlib.sha256(data).hexdigest()


@dataclass
class Side:
    """One running gateway."""

    corridor: DocumentGateways
    gateway: Gateway
    url: str
    http: httpx.AsyncClient

    def auth(self, who):
        return {"authorization": f"Bearer {bearer(self.corridor.people[who], who)}"}

    async def get(self, who, path, **headers):
        return await self.http.get(path, headers=self.auth(who) | headers)

    async def put(self, who, kind, data):
        headers = self.auth(who) | {"content-type": kind.media_type}
        return await self.http.put(f"/v1/attachments/{sha(data)}", content=data, headers=headers)

    async def upload(self, lodged):
        for kind, data in lodged.files:
            assert (await self.put(lodged.statement.iss, kind, data)).status_code == 201

    async def erase(self, who, subject):
        """Delete what the gateway lists about a subject, as `comity erase` does, and return the answers' statuses."""
        listed = await self.http.get("/v1/attachments", params={"about": subject}, headers=self.auth(who))
        paths = [f"/v1/attachments/{each['sha256']}?absent=true" for each in listed.json()["attachments"]]
        return [(await self.http.delete(path, headers=self.auth(who))).status_code for path in paths]

    def has(self, data):
        return self.gateway.attaching.store.entry(hashlib.sha256(data).digest()) is not None

    def metric(self, name, **labels):
        return self.gateway.metrics.registry.get_sample_value(f"comity_gateway_{name}", labels) or 0


@dataclass
class Lodged:
    statement: object
    content: dict
    files: list
    documents: list

    def path(self, number=0):
        return f"/v1/declarations/{self.statement.sub}/documents/{self.documents[number].sha256.hex()}"


class DocumentGateways:
    def __init__(self, ledger, validators, clock, directory, monkeypatch):
        self.clock = clock
        self.ledger, self.directory, self._validators, self._monkeypatch = ledger, directory, validators, monkeypatch
        self.people = enrol_people(ledger)
        self.enrol(CN_OFFICER, "customs.officer")
        self.enrol(f"{KZ}/registrar", "customs.registrar")
        for name, public in PUBLIC_KEYS.items():
            self.publish(name, public)

    def enrol(self, name, *roles, key=None):
        self.people[name] = key or PrivateKey.generate(EDDSA)
        enrol(self.ledger, participant(name, self.people[name], roles))
        return self.people[name]

    def publish(self, authority, *publics):
        """Publish an authority's envelope keys, all of them long ago; the last one is in force."""
        record = EnvelopeKeys(authority)
        for public in publics:
            record = record.published(public, 1_000, f"{authority}/registrar", bytes(32))
        self.ledger.records[envelope_keys_key(authority)] = record.encode()

    def sign(self, who, kind, subject, payload):
        return signed_statement(self.people[who], kind=kind, iss=who, sub=subject, payload=payload)

    def record(self, who, kind, subject, payload):
        statement = self.sign(who, kind, subject, payload)
        self.ledger.append(statement.raw)
        return statement

    def prepare(self, documents=(INVOICE,), ucr=UCR, who=DECLARANT, content=None, keys=PUBLIC_KEYS):
        """Sign a declaration with every private field sealed."""
        sealed_documents = [seal_document(ucr, each, keys) for each in documents]
        content = {name: value for name, value in (content or wheat()).items() if name != "attachments"}
        if documents:
            content["attachments"] = [each.sha256 for each in sealed_documents]
        names = [name for name in every_private_field(content) if not name.startswith("documents/")]
        sealed = seal_content(ucr, content, names, keys)
        files = [(ENVELOPE, sealed.envelope.encode()), *((DOCUMENT, each.raw) for each in sealed_documents)]
        files += [(GOODS, sealed.goods.encode())] if sealed.goods else []
        statement = self.sign(who, "declaration.lodge", ucr, {"home": KZ, "partner": CN, "content": sealed.content})
        return Lodged(statement, content, files, sealed_documents)

    def commit(self, lodged):
        """Put a prepared declaration on the ledger, as the present version."""
        statement = lodged.statement
        record = declaration(statement.sub, statement.iss, CARRIER)
        content = content_of(statement.payload["content"])
        put_declaration(self.ledger, replace(record, content=content, lodged_statement=statement.id))
        self.ledger.append(statement.raw)
        return lodged

    async def lodge(self, side, **options):
        lodged = self.prepare(**options)
        await side.upload(lodged)
        return self.commit(lodged)

    @asynccontextmanager
    async def gateway(self, authority, *, name=None, limits=None, **settings):
        """Run a gateway. It has its authority's envelope key unless `settings` say otherwise."""
        name = name or f"{authority}-gateway"
        config = GatewayConfig(
            name,
            authority,
            ORIGIN,
            tuple(ValidatorEndpoint(each.name, "127.0.0.1", each.port) for each in self._validators),
            attachments=AttachmentLimits(self.directory / name, **(limits or {})),
            **{"envelope_keys": (PRIVATE_KEYS[authority],), **settings},
        )
        made, stop, listening = [], asyncio.Event(), asyncio.get_running_loop().create_future()
        self._monkeypatch.setattr(
            serve, "Gateway", lambda *given, **more: made.append(Gateway(*given, **more)) or made[0]
        )
        serving = asyncio.create_task(
            serve.serve_gateway(config, stop=stop, on_listening=listening.set_result, handle_signals=False)
        )
        await asyncio.wait([serving, listening], return_when=asyncio.FIRST_COMPLETED)
        if serving.done():
            await serving
        url = f"http://127.0.0.1:{listening.result().http_port}"
        try:
            await settled(made[0].pool)
            async with httpx.AsyncClient(base_url=url, timeout=PATIENCE_S, verify=False) as http:
                yield Side(self, made[0], url, http)
        finally:
            stop.set()
            await self.clock.advance_until(serving)


@pytest.fixture
def corridor(ledger, validators, clock, tmp_path, monkeypatch):
    return DocumentGateways(ledger, validators[:1], clock, tmp_path, monkeypatch)


@pytest.fixture
async def home(corridor):
    """The gateway of the authority with which declarations are lodged."""
    async with corridor.gateway(KZ) as side:
        yield side
