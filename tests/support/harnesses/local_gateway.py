"""One side's real gateway over an `IndexedPost`, without sockets or Raft, and on the ledger's clock.

That post is its `border`. Paths begin after `/v1/`, and the caller is the side's officer unless you name another.

    def test_only_the_parties_of_a_trip_can_read_it():
        post = IndexedPost()
        mrn = post.trip(post.declare(30), until="started")

        with local_gateway("kz-kgd", post) as gateway:
            movement = gateway.ask(f"movements/{mrn}")
            refusal = gateway.request("GET", f"movements/{mrn}", who="kz/declarant/other")

        assert movement["record"]["state"] == "started"
        assert refusal.status_code == 404
"""

import math
import secrets
from contextlib import contextmanager
from functools import partial
from unittest import mock

import httpx
from anyio.from_thread import start_blocking_portal

from comity._api.client.http import Client, TokenSigner
from comity._api.gateway.config import GatewayConfig, ValidatorEndpoint
from comity._api.gateway.core import Gateway
from comity._api.gateway.server.http import create_app
from comity._api.gateway.upstream.submit_results import Accepted, Rejected
from comity._api.protocol.problems import Problem
from comity._ledger.statement import parse_statement, sign_statement
from tests.support.contracts.tales import key_of
from tests.support.harnesses.indexed_post import IndexedPost, LocalPool
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ
from tests.support.harnesses.served_gateway import bearer
from tests.support.ledger.corridor import ORIGIN


class LocalGateway:
    def __init__(self, authority, portal, border=None, **settings):
        self.border = border or IndexedPost(8)
        self.officer, self.partner, self.terminal = (KZ, CN, GATE) if authority == "kz-kgd" else (CN, KZ, FAR)
        endpoints = (ValidatorEndpoint(f"{authority}-1", "127.0.0.1", 1),)  # never dialled
        self._portal = portal
        self._entries = {}
        self.is_lagging = False  # if so, its reads of the log fail, although its validators answer everything else
        self._start(GatewayConfig(name="gateway", authority=authority, origin=ORIGIN, validators=endpoints, **settings))

    def _start(self, config):
        self.is_down = False
        self.gateway = self._portal.call(
            lambda: Gateway(
                config, LocalPool(self.border, config.validators), wall_clock=lambda: self.border.now_ms / 1000
            )
        )
        self.gateway.pool.streams.submit = self._execute
        self.gateway.pool.committed_entries = partial(self._read_log, self.gateway.pool.committed_entries)
        self._http = httpx.AsyncClient(
            transport=httpx.ASGITransport(create_app(self.gateway)), base_url="http://gateway"
        )

    async def _read_log(self, read, *arguments):
        if self.is_lagging:
            raise Problem("validators_unreachable", "the log cannot be read")
        return await read(*arguments)

    def _execute(self, _, raw, callback):
        is_duplicate = raw in self._entries
        if not is_duplicate:
            position = (self.border.chain.size, self.border.height, self.border.now_ms)
            outcome = self.border.take(parse_statement(raw))
            if not outcome.accepted:
                callback(Rejected(int(outcome), outcome.fact, self.border.detail or ""))
                return
            self._entries[raw] = position
        callback(Accepted(*self._entries[raw], is_duplicate))

    def request(self, method, path, who="", media_type="application/json", idempotency_key="", audience=ORIGIN, **body):
        who = who or self.officer
        now_s = self.border.now_ms // 1000
        token = bearer(key_of(who), who, aud=audience, iat=now_s, exp=now_s + 60)
        headers = {"authorization": f"Bearer {token}", "content-type": media_type, "idempotency-key": idempotency_key}
        return self._portal.call(lambda: self._http.request(method, f"/v1/{path}", headers=headers, **body))

    def client(self, who=""):
        """Return the SDK's client, whose requests are the officer's unless you name another caller."""

        def forward(request):
            key = request.headers.get("idempotency-key", "")
            answer = self.request(
                request.method, str(request.url).partition("/v1/")[2], who, idempotency_key=key, content=request.content
            )
            headers = {"content-type": answer.headers.get("content-type", "")}
            return httpx.Response(answer.status_code, headers=headers, stream=httpx.ByteStream(answer.content))

        signer = TokenSigner(key_of(self.officer), participant=self.officer, origin=ORIGIN)
        return Client("http://127.0.0.1", signer=signer, transport=httpx.MockTransport(forward))

    def ask(self, path, who="", method="GET", **body):
        response = self.request(method, path, who, **body)
        assert response.status_code == 200, response.text
        return response.json()

    def sign(self, event, mrn, who="", **payload):
        who = who or self.officer
        fields = {"iat_s": self.border.now_ms // 1000, "cti": secrets.token_bytes(16), "payload": payload}
        return sign_statement(key_of(who), kind=f"escort.{event}", iss=who, sub=mrn, **fields)

    def submit(self, statement):
        self.ask("statements?wait=committed", method="POST", media_type="application/cose", content=statement.raw)
        return statement

    def follow(self):
        """Do what the gateway's loop does: make its holds follow the log."""
        if not (self.is_down or self.is_lagging):
            self._portal.call(self.gateway.ledger_holds.catch_up)

    def restart(self):
        """Start a new gateway on the same notices."""
        with mock.patch("comity._api.gateway.core.NoticeStore", return_value=self.gateway.notices):
            self._start(self.gateway.config)
        self.follow()

    def copy_storage(self):
        with self.gateway.notices._transaction() as database:
            return database.execute("SELECT * FROM notices").fetchall()

    def replace_storage(self, copy):
        """Put an older copy, or an empty one, under the running gateway, as the failover of a database does."""
        with self.gateway.notices._transaction("notices") as database:
            database.execute("DELETE FROM notices")
            database.executemany("INSERT INTO notices VALUES (?, ?, ?, ?, ?)", copy)

    def request_pass(self, mrn, who):
        """The local validator signs no pass, so a stand-in counts as one from the present state."""
        parsed = mock.Mock(facts=mock.Mock(size=self.border.chain.size))
        with (
            mock.patch.object(self.gateway, "crossing_pass", mock.AsyncMock(return_value=b"pass")),
            mock.patch("comity._api.gateway.holds.answers.parse_pass", return_value=parsed),
        ):
            return self.request("GET", f"movements/{mrn}/pass", who)

    def report(self, status):
        return self.ask("lanes/status", self.terminal, "PUT", json=status)

    def set_hold(self, mrn, held):
        self.ask(f"movements/{mrn}/hold", method="PUT", json={"held": held})

    def list_scales(self, offsets_ppm):
        """Make the gateway take these scales for listed, without the sixty trips that it would need."""
        self._portal.call(self.gateway.reports.get, "scales", math.inf, mock.AsyncMock())
        self.gateway.listed_scales = offsets_ppm

    def is_held(self, mrn):
        return "hold" in self.ask(f"view/escort/{mrn}")


@contextmanager
def local_gateway(authority="kz-kgd", border=None, **settings):
    with start_blocking_portal() as portal:
        post = LocalGateway(authority, portal, border, **settings)
        yield post
        post.gateway.attaching.close()
        post.gateway.notices.close()
