"""Both authorities' real gateways in this process, for tests of who gets which proof or file.

Their fake validators serve a real chain, so records, proofs and lists are what the contracts produced. Key validity is
checked against the ledger's time, not the wall clock.

    from tests.support.harnesses.chained_post import ChainedPost

    async def test_china_gets_the_certificate(tmp_path):
        post = ChainedPost()
        mrn = post.trip(post.declare(30), until="discharged")

        async with both_gateways(post, tmp_path) as gateways:
            china = gateways["cn-gacc"]
            answer = await china.ask("GET", f"/v1/movements/{mrn}/certificate", china.token("cn-gacc/officer"))

        assert answer.status == 200
"""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import grpc.aio
from fastapi import FastAPI

from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.backup_times import record_states
from comity._api.gateway.config import AttachmentLimits, GatewayConfig, ValidatorEndpoint
from comity._api.gateway.core import Gateway, StreamEvent
from comity._api.gateway.reference_tables import read_tables
from comity._api.gateway.server.grpc_service import DeviceService
from comity._api.gateway.server.http import create_app
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.proto import validator_pb2 as wire
from comity._contracts.queries.mentions import search_terms
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import parse_statement
from tests.support.access.story import DAY_MS, ENVELOPE_KEYS, AccessStory
from tests.support.contracts import tales
from tests.support.gateway.fake_validator import FakeLedger, FakeValidator
from tests.support.gateway.reference_tables import GOODS, LOCODES
from tests.support.harnesses.served_gateway import bearer
from tests.support.harnesses.signed_chain import POLICY, SignedChain, corridor_registrar
from tests.support.ledger.bundles import BUNDLES
from tests.support.ledger.corridor import ORIGIN
from tests.support.waiting import PATIENCE_S, until

AUTHORITIES = ("kz-kgd", "cn-gacc")
EVIDENCE = next(iter(BUNDLES.values()))
ACCEPTED = "text/html, */*"


def ledger_of(story: AccessStory[SignedChain]) -> FakeLedger:
    """Return the data that the fake validators serve, taken from the real chain."""
    book, chain = story.book, story.book.chain
    served = FakeLedger()
    served.records = dict(chain.state.items())
    heights = [0, *(chain.block_of(index).height for index in range(1, book.size))]
    served.entries = list(zip(chain.entries(0, book.size), heights, strict=True))
    for index, (raw, _) in enumerate(served.entries):
        if raw[:1] != b"\xd2":
            continue
        statement = parse_statement(raw)
        served.by_id[statement.id] = index
        key = f"{statement.kind.partition('.')[0]}/{statement.sub}"
        for mention in search_terms(statement.kind, statement.sub, statement.payload, statement.iss):
            found = served.mentioned.setdefault(mention, [])
            if key not in found:
                found.append(key)
    served.tile, served.status_proof = chain.tile, book.status_proof
    served.note = book.note  # type: ignore[method-assign]
    served.further = wire.FurtherReply(asked=True, size=book.size, checkpoint=book.note())
    served.trust_file = POLICY
    served.evidence = {EVIDENCE.id: EVIDENCE.encode()}
    served.finalise()
    return served


class FiniteStreamGateway(Gateway):
    """A gateway whose event streams end at the end of the log."""

    async def events(self, principal: Principal, first: int, *filters: Any) -> AsyncIterator[StreamEvent]:
        async for event in super().events(principal, first, *filters):
            if event.statement is None and not event.trips:
                return
            yield event


@dataclass(frozen=True)
class ProbeAnswer:
    status: int
    body: bytes


class GatewayProbe(ABC):
    """A client for one gateway under test."""

    app: FastAPI

    @abstractmethod
    def token(self, who: str, key: PrivateKey | None = None) -> str:
        """Return a token of a participant, signed by its newest key or by a given one."""

    @abstractmethod
    async def ask(self, method: str, path: str, token: str, body: bytes = b"", media_type: str = "") -> ProbeAnswer:
        """Send a request as a browser would, so that the root path leads to the console."""

    @abstractmethod
    async def call(self, method: str, request: Any, token: str) -> tuple[grpc.StatusCode, list[Any]]:
        """Make one gRPC call."""


class InProcessProbe(GatewayProbe):
    """A gateway that is called directly, without sockets."""

    def __init__(self, gateway: Gateway, now_ms: int) -> None:
        self.gateway = gateway
        self.app = create_app(gateway)
        self._now_s = now_ms // 1000
        self._tokens: dict[str, str] = {}

    def token(self, who: str, key: PrivateKey | None = None) -> str:
        if key is None and who in self._tokens:
            return self._tokens[who]
        own = corridor_registrar(who) if who.endswith("/registrar") else tales.key_of(who)
        token = bearer(key or own, who, aud=ORIGIN, iat=self._now_s, exp=self._now_s + 60)
        if key is None:
            self._tokens[who] = token
        return token

    async def ask(self, method: str, path: str, token: str, body: bytes = b"", media_type: str = "") -> ProbeAnswer:
        target, _, query = path.partition("?")
        headers = [
            (b"host", b"gateway.invalid"),
            (b"accept", ACCEPTED.encode()),
            (b"content-length", str(len(body)).encode()),
        ]
        headers += [(b"authorization", f"Bearer {token}".encode())] if token else []
        headers += [(b"content-type", media_type.encode())] if media_type else []
        scope = {
            "type": "http",
            "asgi": {"version": "3.0", "spec_version": "2.4"},
            "http_version": "1.1",
            "method": method,
            "scheme": "http",
            "path": target,
            "raw_path": target.encode(),
            "query_string": query.encode(),
            "headers": headers,
            "client": ("127.0.0.1", 1),
            "server": ("127.0.0.1", 2),
            "root_path": "",
        }
        messages: list[Any] = []

        async def receive() -> dict[str, Any]:
            return {"type": "http.request", "body": body, "more_body": False}

        async def send(message: Any) -> None:
            messages.append(message)

        async with asyncio.timeout(PATIENCE_S):
            await self.app(scope, receive, send)  # type: ignore[arg-type]
        return ProbeAnswer(messages[0]["status"], b"".join(each.get("body", b"") for each in messages[1:]))

    async def call(self, method: str, request: Any, token: str) -> tuple[grpc.StatusCode, list[Any]]:
        context = Context(token)
        try:
            reply = await getattr(DeviceService(self.gateway), method)(request, context)
        except CallAborted as ended:
            return ended.code, context.written
        return grpc.StatusCode.OK, context.written if reply is None else [reply]


class CallAborted(Exception):
    """A gRPC call was aborted with this status."""

    def __init__(self, code: grpc.StatusCode) -> None:
        super().__init__(code)
        self.code = code


class Context:
    """A minimal fake of the gRPC call context."""

    def __init__(self, token: str) -> None:
        self._token = token
        self.written: list[Any] = []

    def peer(self) -> str:
        return "ipv4:127.0.0.1:1"

    def invocation_metadata(self) -> tuple[tuple[str, str], ...]:
        return (("authorization", f"Bearer {self._token}"),) if self._token else ()

    async def write(self, message: Any) -> None:
        self.written.append(message)

    def set_code(self, code):
        """A stream of events never ends with OK, so its last status says nothing about access."""

    set_details = set_code

    async def abort(self, code: grpc.StatusCode, details: str = "", trailing: Any = ()) -> None:
        raise CallAborted(code)


def back_up_states(attachments: Path) -> Path:
    """Let a gateway find a backup with a file of states, and return the folder of that."""
    folder = attachments.with_name("archive.states")
    folder.mkdir(exist_ok=True)
    (folder / "states").write_bytes(b"every record")
    attachments.mkdir(exist_ok=True)
    record_states(attachments, folder)
    return folder


@asynccontextmanager
async def both_gateways(
    story: AccessStory[SignedChain], directory: Path, **settings: Any
) -> AsyncIterator[dict[str, InProcessProbe]]:
    """Yield the gateway of each authority, by authority name."""
    (directory / "locodes.csv").write_text(LOCODES, encoding="utf-8")
    (directory / "hs.csv").write_text(GOODS, encoding="utf-8")
    tables = read_tables((directory / "locodes.csv",), directory / "hs.csv")
    ledger, now_ms = ledger_of(story), story.book.time_ms + 2 * DAY_MS
    async with AsyncExitStack() as stack:
        gateways = {}
        for authority in AUTHORITIES:
            validator = FakeValidator(f"{authority}-1", ledger)
            endpoint: ValidatorEndpoint = await validator.start()
            stack.push_async_callback(validator.stop)
            config = GatewayConfig(
                name=f"{authority}-gateway",
                authority=authority,
                origin=ORIGIN,
                validators=(endpoint,),
                attachments=AttachmentLimits(directory / authority),
                envelope_keys=(ENVELOPE_KEYS[authority],),
                **settings,
            )
            pool = ValidatorPool(config.validators, None)
            gateway = FiniteStreamGateway(config, pool, wall_clock=lambda: now_ms / 1000)
            gateway.listing.tables = tables
            back_up_states(directory / authority)
            stack.push_async_callback(gateway.close)
            await pool.start()
            async with asyncio.timeout(PATIENCE_S):
                await pool.finality.beyond(story.book.size - 1)
                await until(lambda pool=pool: pool.best_status() is not None and all(lane.up for lane in pool.lanes))
            gateways[authority] = InProcessProbe(gateway, now_ms)
        yield gateways
