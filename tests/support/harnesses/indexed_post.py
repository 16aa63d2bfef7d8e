"""A `MemoryPost` on a real chain with all of a validator's indexes, for tests of lists, queues and figures.

`gateway_of` reads it through a gateway, and `commands_of` through its archive.

    async def test_a_started_trip_is_listed():
        post = IndexedPost()
        mrn = post.trip(post.declare(30), until="started")

        async with gateway_of(post) as ask:
            page = await ask("movements", state="started")

        assert [row["mrn"] for row in page["movements"]] == [mrn]
"""

import json
from contextlib import asynccontextmanager
from dataclasses import replace
from types import SimpleNamespace

import httpx

from comity._api.gateway.config import GatewayConfig, ValidatorEndpoint
from comity._api.gateway.core import Gateway
from comity._api.gateway.server.http import create_app
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._ledger.archive.export import export_archive
from comity._nodes.validator.intake.service import ValidatorService
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as docs
from tests.support.contracts.chained_ledger import ChainedLedger, IndexedChain, founding_versions
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN_REGISTRAR, KZ, KZ_REGISTRAR, MemoryPost, forwarded
from tests.support.harnesses.served_gateway import bearer
from tests.support.harnesses.signed_chain import POLICY, genesis_with, registrar_of, signing_key
from tests.support.ledger.corridor import ORIGIN

BAKHTY, BAKETU, NUR_ZHOLY, KHORGOS = POSTS = ("KZ/BAKHTY", "CNBKT", "KZ/NURZHOLY", "CNHRS")
_SECOND = [f"{NUR_ZHOLY}@44150000,80330000", KHORGOS]
SECOND_ROUTE = {"exit_post": _SECOND[0], "entry_post": _SECOND[1], "route": _SECOND}


class IndexedPost(MemoryPost):
    """A post whose accepted statements are signed, chained and indexed as a validator does it, one a second."""

    chain = forwarded("book.chain")
    store = forwarded("book.store")
    index = forwarded("book.index")
    records = forwarded("book.records")
    lists = forwarded("book.lists")

    def __init__(self, escort=NEWEST_ESCORT, start_ms=c.NUMBERS_MS, versions=None, store=None, **required):
        first = genesis_with(versions or founding_versions(escort), posts=" ".join(sorted(POSTS)), effect_lead_blocks=3)
        self.book = IndexedChain(replace(first, time_ms=start_ms), has_lists=True, store=store)
        super().__init__(ledger=ChainedLedger(self.book, pause_ms=1000))
        self.now_ms = start_ms + 1000
        for name, (_, roles) in c.CAST.items():
            self.must("registry.enrol", registrar_of(name), name, {"key": c.KEYS[name].cose_key, "roles": list(roles)})
        if required:
            self.require(**required)

    def require(self, **rules):
        agency = {"key": c.key_of(docs.PLANTS).cose_key, "roles": ["agency"], "document_kinds": ["phytosanitary"]}
        self.must("registry.enrol", KZ_REGISTRAR, docs.PLANTS, agency)
        changes = [docs.requirement(kind, to=rule) for kind, rule in rules.items()]
        self.must("governance.propose", KZ_REGISTRAR, "kz-kgd/1", {"title": "documents", "changes": changes})
        self.must("governance.approve", CN_REGISTRAR, "kz-kgd/1", {"proposal": self.last_statement.id})
        while self.state.get("governed/approved") is not None:
            self.pass_time(1)

    def take(self, statement):
        return self.ledger.take(statement)

    def note(self, *cosigners):
        return self.book.note(*cosigners)

    def export(self, folder):
        export_archive(self.chain, folder, POLICY, self.note())

    def entries(self):
        return list(self.chain.entries(0, self.chain.size))


class LocalPool(ValidatorPool):
    """Calls the validator's own service, without a network in between."""

    def __init__(self, border, endpoints):
        super().__init__(endpoints, None)

        async def list_waiting():
            while border.lists.list_waiting():
                pass

        async def list_work():
            while border.lists._list_work():
                pass

        status = SimpleNamespace(latest_final=lambda: (border.chain.size, b""))
        directory = SimpleNamespace(identify=lambda _: None)
        indexes = (border.records, border.index)
        lists = (border.lists, list_waiting, list_work)
        self._service = ValidatorService(
            border.chain, None, None, *indexes, status, directory, None, None, None, None, *lists
        )

    async def _query(self, method, request, reply_type, age):
        return await getattr(self._service, method)(request, SimpleNamespace(auth_context=dict))

    def _refuse_unless_final(self, size):
        """Every entry is final here."""


@asynccontextmanager
async def gateway_of(border, **settings):
    """Yield a function that asks a gateway as an officer, checks the status, and returns the JSON."""
    endpoints = (ValidatorEndpoint("kz-kgd-1", "127.0.0.1", 1),)  # never dialled
    config = GatewayConfig(name="gateway", authority="kz-kgd", origin=ORIGIN, validators=endpoints, **settings)
    gateway = Gateway(config, LocalPool(border, endpoints))
    transport = httpx.ASGITransport(create_app(gateway))
    async with httpx.AsyncClient(transport=transport, base_url="http://gateway") as http:

        async def ask(path, status=200, who=KZ, **query):
            headers = {"authorization": f"Bearer {bearer(signing_key(who), who, aud=ORIGIN)}"}
            response = await http.get(f"/v1/{path}", params=query or None, headers=headers)
            assert response.status_code == status, (path, query, response.text)
            return response.json()

        ask.gateway = gateway
        yield ask


def commands_of(border, folder):
    """Return a function that runs a command on the border's archive, and returns its JSON or else its result."""
    border.export(folder / "archive")
    (folder / "a.policy").write_bytes(POLICY)

    def command(name, *flags, as_json=True, **query):
        options = [each for key, value in query.items() if value for each in (f"--{key.replace('_', '-')}", value)]
        options += ["--json"] if as_json else []
        options += ["--allow-partial"]  # the periods go on after the ledger's last block
        result = run_command(name, folder / "archive", "--policy", folder / "a.policy", *flags, *options)
        assert not as_json or result.exit_code == 0, result.output
        return json.loads(result.stdout) if as_json else result

    return command
