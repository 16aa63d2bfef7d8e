"""A border on a real chain with a validator's indexes, and every way to read its figures, all in one process."""

import itertools
import json
from contextlib import asynccontextmanager
from dataclasses import replace
from functools import cache
from types import SimpleNamespace

import httpx

from comity._api.gateway.config import GatewayConfig, ValidatorEndpoint
from comity._api.gateway.core import Gateway
from comity._api.gateway.server.http import create_app
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._contracts.catalogue import default_versions
from comity._contracts.execute import BlockExecution, execute_block, genesis_state
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.chain.chain import Chain
from comity._ledger.statement import sign_statement
from comity._ledger.store.interface import MemoryStore
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.state_lists import StateLists
from comity._nodes.validator.intake.service import ValidatorService
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as docs
from tests.support.contracts import tales
from tests.support.contracts.freight import Border
from tests.support.contracts.today import versions_with
from tests.support.harnesses.memory_post import CN_REGISTRAR, KZ, KZ_REGISTRAR
from tests.support.harnesses.served_gateway import bearer
from tests.support.harnesses.signed_chain import POLICY, RealLedger, corridor_registrar, registrar_of
from tests.support.ledger.corridor import ORIGIN
from tests.support.ledger.formats_document import genesis

BAKHTY, BAKETU, NUR_ZHOLY, KHORGOS = POSTS = ("KZ/BAKHTY", "CNBKT", "KZ/NURZHOLY", "CNHRS")
_SECOND = [f"{NUR_ZHOLY}@44150000,80330000", KHORGOS]
SECOND_ROUTE = {"exit_post": _SECOND[0], "entry_post": _SECOND[1], "route": _SECOND}


@cache
def _key(name):
    return corridor_registrar(name) if name.endswith("/registrar") else tales.key_of(name)


class ChainedBorder(Border):
    """A `Border` whose accepted statements are signed, chained and indexed as a validator does it."""

    def __init__(self, escort=5, start_ms=c.NUMBERS_MS, versions=None, store=None, **required):
        newest = versions_with(escort)
        versions = versions or {name: min(newest[name], most) for name, most in default_versions().items()}
        parameters = {"posts": " ".join(sorted(POSTS)), "effect_lead_blocks": 3}
        first = replace(genesis(), time_ms=start_ms, parameters=parameters, contracts=versions)
        self.store = MemoryStore() if store is None else store
        self.chain = Chain.open(self.store)
        self.chain.initialise(first, genesis_state(first))
        c.Ledger.__init__(self, c.DictState(genesis_state(first)), start_ms + 1000, self.chain.height + 1)
        self._numbers, self._serials, self._steps, self._keys = itertools.count(1), itertools.count(1), {}, {}
        self.records = RecordIndex(self.store)
        self.store.write(dict(self.records.additions(self.state.records)))
        self.index, self.lists = LogIndex(self.store, self.chain), StateLists(self.store, self.chain, self.records)
        while self.index.catch_up() or self.lists.catch_up():
            pass
        for name, (_, roles) in c.CAST.items():
            self.must("registry.enrol", registrar_of(name), name, {"key": c.KEYS[name].cose_key, "roles": list(roles)})
        if required:
            self._require(required)

    def _require(self, rules):
        agency = {"key": c.key_of(docs.PLANTS).cose_key, "roles": ["agency"], "document_kinds": ["phytosanitary"]}
        self.must("registry.enrol", KZ_REGISTRAR, docs.PLANTS, agency)
        changes = [docs.requirement(kind, to=rule) for kind, rule in rules.items()]
        self.must("governance.propose", KZ_REGISTRAR, "kz-kgd/1", {"title": "documents", "changes": changes})
        self.must("governance.approve", CN_REGISTRAR, "kz-kgd/1", {"proposal": self.last_statement.id})
        while self.state.get("governed/approved") is not None:
            self.pass_time(1)

    def send(self, kind, who, subject, payload, *, age_s=0, **_):
        fields = {"kind": kind, "iss": who, "sub": subject, "iat_s": self.now_ms // 1000 - age_s}
        cti = next(self._serials).to_bytes(16, "big")
        return self.take(sign_statement(_key(who), **fields, cti=cti, payload=dict(payload)))

    def take(self, statement):
        self.last_statement = statement
        execution, outcome, _ = execute_block(
            self.state, self.now_ms, self.height, lambda block: block.execute(statement, lambda *_: None)
        )
        self.detail = execution.detail
        if outcome is Outcome.ACCEPTED or execution.fired:
            self._append(execution, [statement] if outcome is Outcome.ACCEPTED else [])
        self.now_ms += 1000
        return outcome

    def pass_time(self, seconds):
        self.now_ms += seconds * 1000
        execution = self._begin()
        self._append(execution, [])
        return execution.fired

    def _begin(self):
        execution = BlockExecution(self.state, self.now_ms, self.height)
        execution.begin()
        return execution

    def _append(self, execution, statements):
        changes = execution.changes
        indexed = {**self.records.additions(changes), **self.index.additions(statements, self.now_ms, changes)}

        def extra(checkpoint):
            return indexed | self.lists.additions(changes, checkpoint.size)

        self.chain.append_block(self.chain.applied + 1, self.now_ms, "kz-kgd-1", statements, changes, extra)
        self.index.added(len(statements))
        self.lists.added()
        self.state.write(changes)
        self.height += 1

    note, export = RealLedger.note, RealLedger.export

    def entries(self):
        return list(self.chain.entries(0, self.chain.size))


class _LocalPool(ValidatorPool):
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
    gateway = Gateway(config, _LocalPool(border, endpoints))
    transport = httpx.ASGITransport(create_app(gateway))
    async with httpx.AsyncClient(transport=transport, base_url="http://gateway") as http:

        async def ask(path, status=200, who=KZ, **query):
            headers = {"authorization": f"Bearer {bearer(_key(who), who, aud=ORIGIN)}"}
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
