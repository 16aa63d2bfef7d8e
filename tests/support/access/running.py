"""Runs the access scenario on a real network, with validators and gateways as separate processes.

All requests go over HTTP and gRPC, as those of participants do.
"""

import asyncio
import secrets
import time
from collections.abc import AsyncIterator, Iterable, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace
from typing import Any

import grpc.aio
import httpx

from comity._api.gateway.core import Gateway
from comity._api.gateway.server.http import create_app
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.proto.gateway_pb2_grpc import GatewayStub
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import Statement, sign_statement
from comity._nodes.config import load_gateway_config
from comity._nodes.setup.provisioning.rehearsal_network import Network
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.gateway.reference_tables import GOODS, LOCODES
from tests.support.harnesses.both_gateways import (
    ACCEPTED,
    AUTHORITIES,
    EVIDENCE,
    GatewayProbe,
    ProbeAnswer,
    back_up_states,
)
from tests.support.harnesses.served_gateway import bearer
from tests.support.harnesses.validator_processes import (
    ValidatorClient,
    ValidatorProcesses,
    all_final,
    gateway_of,
    until,
)
from tests.support.waiting import PATIENCE_MS, PATIENCE_S

SOON_MS = 5_000
TOKEN_S = 240
UP_TO = b": final up to "


def start_with_old_terminals(processes: ValidatorProcesses) -> None:
    """Let the story enrol yards without a place of their own, which otherwise only an upgraded ledger has."""
    processes.start(prelude="import comity._contracts.queries.terminal_gaps as g\ng.terminal_gap = lambda *_: None\n")


def prepare(network: Network) -> None:
    """Add what the requests need and a new network lacks: reference tables, states, evidence and extra cosignatures."""
    for gateway in network.gateways:
        folder = gateway.config.parent
        (folder / "locodes.csv").write_text(LOCODES, encoding="utf-8")
        back_up_states(folder / "attachments")
        (folder / "hs.csv").write_text(GOODS, encoding="utf-8")
        with gateway.config.open("a", encoding="utf-8") as config:
            # On a busy machine a time-out would look like a refusal.
            config.write(f"\n[limits]\nrequest_timeout_ms = {PATIENCE_MS}\n")
            config.write('\n[reference]\nunlocode = ["locodes.csv"]\nhs = "hs.csv"\nunlisted = "refuse"\n')
    for validator in network.validators:
        evidence = validator.config.parent / "data" / "evidence"
        evidence.mkdir(parents=True)
        (evidence / "1.evidence").write_bytes(EVIDENCE.encode())
    _collect_further_cosignatures(network)


def _collect_further_cosignatures(network: Network) -> None:
    made = [
        run_command("validator", "further-key", "--alg", "ml-dsa", each.config).stdout.partition("\n")[0]
        for each in network.validators
    ]
    names = " ".join(line.split(" ")[1] for line in made)
    groups = f"group further all {names}\ngroup everybody all both further\nquorum everybody\n"
    for each in network.validators:
        policy = (each.config.parent / "network.policy").read_text().replace("quorum both\n", "")
        (each.config.parent / "further.policy").write_text("\n".join([policy, *made, groups]))
        config = each.config.read_text().replace("[keys]", '[keys]\nml_dsa = "ml-dsa.key"')
        each.config.write_text(f'{config}\n[further]\npolicy = "further.policy"\ninterval_s = 1\n')


def key_of(network: Network, who: str) -> PrivateKey:
    """Registrars have the network's keys, everybody else those of the other tests."""
    for authority in network.authorities:
        if who == f"{authority.name}/registrar":
            return PrivateKey.from_pem(authority.key("registrar").read_bytes())
    return tales.key_of(who)


class RunningBook:
    """The ledger of a running network, for a scenario that runs in its own thread."""

    def __init__(self, network: Network, validator: ValidatorClient, loop: asyncio.AbstractEventLoop) -> None:
        self._network, self._validator, self._loop = network, validator, loop
        self.said: list[Statement] = []
        for name, (registrar, roles) in c.CAST.items():
            payload = {"key": c.KEYS[name].cose_key, "roles": list(roles)}
            self.block([self.sign("registry.enrol", registrar, name, payload)])

    @property
    def time_ms(self) -> int:
        return time.time_ns() // 1_000_000

    def sign(self, kind: str, iss: str, sub: str, payload: Mapping[str, Any], /) -> Statement:
        members: dict[str | int, Any] = dict(c.with_steps(payload) if kind == "registry.enrol" else payload)
        now_s, cti = int(time.time()), secrets.token_bytes(16)
        key = key_of(self._network, iss)
        return sign_statement(key, kind=kind, iss=iss, sub=sub, iat_s=now_s, cti=cti, payload=members)

    def block(self, statements: Iterable[Statement], /) -> None:
        for statement in statements:
            submitted = asyncio.run_coroutine_threadsafe(self._validator.submit([statement.raw]), self._loop)
            (result,) = submitted.result(PATIENCE_S)
            if result.WhichOneof("outcome") != "accepted":
                raise AssertionError((statement.kind, statement.sub, result))
            self.said.append(statement)


class SocketProbe(GatewayProbe):
    """A gateway that is called over its sockets."""

    def __init__(self, network: Network, url: str, authority: str, http: httpx.AsyncClient, stub: Any) -> None:
        self._network, self._url, self._http, self._stub = network, url, http, stub
        entry = next(each for each in network.gateways if each.authority == authority)
        config = replace(load_gateway_config(entry.config), attachments=None)
        # Never started: it only provides the list of routes.
        self.app = create_app(Gateway(config, ValidatorPool(config.validators, None)))
        self._tokens: dict[tuple[str, bytes], tuple[float, str]] = {}
        self.last_id = b""

    def token(self, who: str, key: PrivateKey | None = None) -> str:
        signer, now_s = key or key_of(self._network, who), time.time()
        made_s, token = self._tokens.get((who, signer.public.kid), (0.0, ""))
        if now_s - made_s > TOKEN_S / 2:
            token = bearer(signer, who, aud=self._network.origin, exp=int(now_s) + TOKEN_S)
            self._tokens[who, signer.public.kid] = now_s, token
        return token

    async def ask(self, method: str, path: str, token: str, body: bytes = b"", media_type: str = "") -> ProbeAnswer:
        headers = {"accept": ACCEPTED}
        headers |= {"authorization": f"Bearer {token}"} if token else {}
        headers |= {"content-type": media_type} if media_type else {}
        async with self._http.stream(method, self._url + path, headers=headers, content=body or None) as answer:
            if not answer.headers.get("content-type", "").startswith("text/event-stream"):
                return ProbeAnswer(answer.status_code, await answer.aread())
            read = b""
            async for chunk in answer.aiter_bytes():
                read += chunk
                if UP_TO in read:  # the rest has not happened yet
                    break
            return ProbeAnswer(answer.status_code, read)

    async def call(self, method: str, request: Any, token: str) -> tuple[grpc.StatusCode, list[Any]]:
        metadata = [("authorization", f"Bearer {token}")] if token else []
        calling = getattr(self._stub, method)(
            iter(request) if isinstance(request, list) else request, metadata=metadata, timeout=PATIENCE_S
        )
        try:
            if method in ("GetStatus", "GetLedger"):
                return grpc.StatusCode.OK, [await calling]
            written = []
            async for each in calling:
                if method == "Events" and each.id == self.last_id:
                    calling.cancel()
                    break
                written.append(each)
            return grpc.StatusCode.OK, written
        except grpc.aio.AioRpcError as error:
            return error.code(), []


@asynccontextmanager
async def running_gateways(processes: ValidatorProcesses) -> AsyncIterator[dict[str, SocketProbe]]:
    """Yield the gateway of each authority, by authority name."""
    network = processes.network
    async with AsyncExitStack() as stack:
        http = await stack.enter_async_context(httpx.AsyncClient(timeout=PATIENCE_S))
        gateways = {}
        for authority in AUTHORITIES:
            url = await stack.enter_async_context(gateway_of(processes, authority))
            address = next(each.grpc_address for each in network.gateways if each.authority == authority)
            channel = await stack.enter_async_context(grpc.aio.insecure_channel(str(address)))
            gateways[authority] = SocketProbe(network, url, authority, http, GatewayStub(channel))
        yield gateways


async def end_the_story(processes: ValidatorProcesses, book: RunningBook, gateways: Mapping[str, SocketProbe]) -> None:
    """Submit a last public statement that marks the end of gRPC streams, and wait until it is final at both
    gateways.
    """
    key = {"authority": "kz-kgd", "key": bytes(range(32))}
    last = book.sign("registry.publish_envelope_key", "kz-kgd/registrar", "kz-kgd/registrar", key)
    await asyncio.to_thread(book.block, [last])
    for validator in processes.network.validators:
        await all_final(processes.network, validator.name, [last.id])
    for gateway in gateways.values():
        gateway.last_id = last.id

        async def told(gateway: SocketProbe = gateway) -> bool:
            paths = (f"/v1/statements/{last.id_hex}", "/log/further/checkpoint")
            return all([(await gateway.ask("GET", path, gateway.token("kz/auditor"))).status == 200 for path in paths])

        await until(told, what="the end of the story at a gateway")
