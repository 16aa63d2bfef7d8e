"""The console in a real browser, served by a `local_gateway`. No validator runs, and the test writes the ledger.

def test_a_declarant_sees_their_declaration(computers):
    with local_console() as console:
        ucr = console.post.declare(30)
        page = console.enter(computers, AGRO, "declarations")

        expect(page.locator("main")).to_contain_text(ucr)
"""

import socket
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from unittest import mock
from urllib.parse import urlencode

import uvicorn
from playwright.sync_api import Page, Route

from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.server.http import create_app
from comity._api.proto import validator_pb2 as wire
from comity._api.runtime.logs import configure_logs
from tests.support.access.story import ENVELOPE_KEYS
from tests.support.browser.console import Computers, settled
from tests.support.contracts.corridor import make_kz_number, make_ucr
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import LocalGateway, local_gateway
from tests.support.harnesses.memory_post import AGRO, KZ
from tests.support.harnesses.signed_chain import registrar_of

COUNTRIES = {"kz-kgd": "KZ", "cn-gacc": "CN"}
_REGISTER = """async ({ participant, pin }) => {
  const [{ refreshHealth }, { newPerson }, { register }, { newPinLock }] = await Promise.all(
    ["gateway", "keyring", "session", "vault"].map((name) => import(`./core/${name}.js`)));
  await refreshHealth();
  const lock = await newPinLock(pin);
  await register(await newPerson({ participant, role: "carrier", name: "" }, lock), lock);
}"""


class LocalConsole:
    def __init__(self, gateway: LocalGateway, url: str) -> None:
        self.gateway = gateway
        self.post = gateway.border
        self.url = url
        pool = gateway.gateway.pool
        pool.best_status = lambda: _status_of(self.post)
        pool.streams.submit = self._submit
        gateway.gateway.status_proof = mock.AsyncMock(side_effect=self.post.book.status_proof)

    def declare_for(self, carrier: str, **content: Any) -> str:
        """Return the UCR of goods that may travel. Their declaration names the carrier, who may therefore read it."""
        post, number = self.post, next(self.post.numbers)
        ucr = make_ucr(number)
        lodging = {"home": "kz-kgd", "partner": "cn-gacc", "carrier": carrier, "content": post.content(30, **content)}
        post.do("declaration.lodge", AGRO, ucr, lodging)
        post.do("declaration.register", KZ, ucr)
        post.do("declaration.accept", KZ, ucr, {"number": make_kz_number(number)})
        post.do("declaration.release", KZ, ucr)
        post.recognise(ucr)
        return ucr

    def _submit(self, *request: Any) -> None:
        self.gateway._execute(*request)
        self._finalise()

    def finalise(self) -> None:
        """Make what the test has written final, so that event streams have it."""
        self.gateway._portal.call(self._finalise)

    def _finalise(self) -> None:
        self.gateway.gateway.pool.finality.advance(self.post.chain.size, self.post.note())

    def enter(self, computers: Computers, participant: str, screen: str = "", pin: str = "", **options: Any) -> Page:
        """Sign in as a participant of the post, with a further key. The browser's clock stands at the ledger's time.

        With a `pin`, the key is made as outside a demonstration.
        """

        def add_key(route: Route) -> None:
            key = bytes.fromhex(route.request.post_data_json["key"])
            self.post.must("registry.rotate", registrar_of(participant), participant, {"key": key})
            self.finalise()
            route.fulfill(status=202, json={})

        page = computers.open("about:blank", **options)
        page.clock.set_fixed_time(self.post.now_ms / 1000)
        page.route("**/v1/enrolments", add_key, times=1)
        if pin:
            page.goto(f"{self.url}/console/#/{screen}")
            page.evaluate(_REGISTER, {"participant": participant, "pin": pin})
        else:
            page.goto(f"{self.url}/console/#{urlencode({'try': 'carrier', 'as': participant, 'to': screen})}")
            page.click("#try")
        settled(page)
        return page


def _status_of(post: IndexedPost) -> wire.ValidatorStatus:
    sides = [wire.AuthorityStatus(name=name, country=country, reachable=True) for name, country in COUNTRIES.items()]
    return wire.ValidatorStatus(ready=True, size=post.chain.size, final_size=post.chain.size, authorities=sides)


@contextmanager
def local_console(post: IndexedPost | None = None, authority: str = "kz-kgd") -> Iterator[LocalConsole]:
    configure_logs("warning")
    post = post or IndexedPost()
    for name, key in ENVELOPE_KEYS.items():
        registrar = f"{name}/registrar"
        post.must("registry.publish_envelope_key", registrar, registrar, {"authority": name, "key": key.public})
    with (
        TemporaryDirectory() as folder,
        socket.create_server(("127.0.0.1", 0)) as listener,
        local_gateway(
            authority, post, attachments=AttachmentLimits(Path(folder)), envelope_keys=(ENVELOPE_KEYS[authority],)
        ) as gateway,
    ):
        config = uvicorn.Config(
            create_app(gateway.gateway), log_config=None, lifespan="off", timeout_graceful_shutdown=0
        )
        server = uvicorn.Server(config)
        serving = gateway._portal.start_task_soon(server.serve, [listener])
        try:
            yield LocalConsole(gateway, f"http://127.0.0.1:{listener.getsockname()[1]}")
        finally:
            server.should_exit = True
            serving.result()
