"""Two gateways behind round-robin nginx, on real validators, PostgreSQL and SeaweedFS. Each is killed under load."""

import shutil
from contextlib import ExitStack, closing

import httpx
import pytest

from comity._api.documents.attachments.documents import seal_document
from comity._api.documents.attachments.kinds import DOCUMENT
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._nodes.setup.provisioning.rehearsal_network import document_statements
from tests.api.gateway.document_support import CN, DECLARANT, INVOICE, KZ, KZ_OFFICER
from tests.api.gateway.nginx_support import start_nginx
from tests.api.gateway.storage.load_support import GATE, REGISTRAR, Callers, Listener, Load
from tests.api.gateway.storage.seaweed_support import configure_sharing
from tests.support.browser.console import Computers, browsing, go, settled
from tests.support.contracts import corridor as c
from tests.support.contracts.samples import wheat
from tests.support.harnesses.validator_processes import make_older_network, start_gateway
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, wait_until

UCR, PERSON = "KZ26/000412", f"{KZ}/officer-17"
SITE = """
upstream gateways {{
    server {0} max_fails=0;
    server {1} max_fails=0;
}}
server {{
    listen 127.0.0.1:{port};
    location / {{
        proxy_pass http://gateways;
        proxy_http_version 1.1;
        proxy_set_header Host $http_host;
        proxy_buffering off;
        proxy_read_timeout 240s;
        proxy_next_upstream error timeout non_idempotent;
        add_header X-Upstream $upstream_addr always;
    }}
}}
"""
REGISTER = """async (participant) => {
  const [{ newPerson }, { register }] = await Promise.all([import("./core/keyring.js"), import("./core/session.js")]);
  const { health } = await import("./core/gateway.js");
  while (!health.value.status) await new Promise((resume) => setTimeout(resume, 100));
  await register(await newPerson({ participant, role: "customs.officer", name: "" }, null), null);
}"""
WATCH_PHASES = """async () => {
  const { session } = await import("./core/session.js");
  window.phases = new Set([session.value.phase]);
  session.subscribe(() => window.phases.add(session.value.phase));
}"""
RECHECK = "import('./core/session.js').then(({ recheck }) => recheck()).then(() => [...window.phases])"

pytestmark = [pytest.mark.processes, pytest.mark.skipif(not shutil.which("nginx"), reason="there is no nginx here")]


class GatewayProcess:
    def __init__(self, gateway, shared):
        self.address, self._config = str(gateway.http_address), gateway.config
        configure_sharing(self._config, shared)
        self.start()

    def start(self):
        self._process = start_gateway(self._config)

    def wait_ready(self):
        def is_ready():
            assert self._process.poll() is None, self._config.with_name("log.jsonl").read_text()[-3000:]
            return http.get("/readyz").is_success

        with httpx.Client(base_url=f"http://{self.address}", trust_env=False, verify=False, timeout=PATIENCE_S) as http:
            wait_until(is_ready, retry_on=httpx.TransportError)

    def kill(self):
        """Its disk is lost with it."""
        self._process.kill()
        self._process.wait()
        shutil.rmtree(self._config.with_name("attachments"), ignore_errors=True)


@pytest.fixture
def border(tmp_path, shared):
    """The network's description, the two gateways, and the load balancer's URL."""
    processes = make_older_network(
        tmp_path / "border", validators_per_authority=1, second_gateway_of=KZ, documents=True
    )
    with ExitStack() as stack:
        stack.callback(lambda: processes.kill(*processes.running))
        gateways = []
        for each in processes.network.gateways:
            if each.authority == KZ:
                gateways.append(GatewayProcess(each, shared))
                stack.callback(gateways[-1].kill)
        processes.start()
        for gateway in gateways:
            gateway.wait_ready()
        port = free_port()
        nginx = stack.enter_context(start_nginx(tmp_path, SITE.format(*(each.address for each in gateways), port=port)))
        stack.callback(nginx.terminate)
        yield processes.network, gateways, f"http://127.0.0.1:{port}"


def lodge_with_a_document(network, callers):
    """Enrol the callers, and return the path at which the document is opened."""
    for authority in network.authorities:
        callers.keys[f"{authority.name}/registrar"] = PrivateKey.from_pem(authority.key("registrar").read_bytes())
    envelope_keys = {}
    for authority, kind, subject, payload in document_statements(network):
        if kind == "registry.publish_envelope_key":
            callers.say(f"{authority}/registrar", kind, subject, payload)
            envelope_keys[authority] = payload["key"]
    for who, role in ((KZ_OFFICER, "customs.officer"), (GATE, "terminal"), (DECLARANT, "declarant")):
        key = callers.keys[who] = PrivateKey.generate(EDDSA)
        callers.say(REGISTRAR, "registry.enrol", who, c.with_steps({"key": key.public.cose_key, "roles": [role]}))
    sealed = seal_document(UCR, INVOICE, envelope_keys)
    callers.insist(DECLARANT, "PUT", f"/v1/attachments/{sealed.sha256.hex()}", sealed.raw, DOCUMENT.media_type)
    content = {**wheat(), "attachments": [sealed.sha256]}
    callers.say(DECLARANT, "declaration.lodge", UCR, {"home": KZ, "partner": CN, "content": content})
    return f"/v1/declarations/{UCR}/documents/{sealed.sha256.hex()}"


def sign_in(computers, url, callers):
    page = computers.open(f"{url}/console/")
    page.wait_for_selector("h1")
    page.evaluate(REGISTER, PERSON)
    asked = callers.insist(REGISTRAR, "GET", "/v1/enrolments").json()["asked"]
    (key,) = (bytes.fromhex(each["key"]) for each in asked if each["participant"] == PERSON)
    callers.say(REGISTRAR, "registry.enrol", PERSON, {"key": key, "roles": ["customs.officer"]})
    settled(page)
    go(page, "#/help")  # a screen that polls little
    page.evaluate(WATCH_PHASES)
    return page


def test_nothing_acknowledged_is_lost_when_each_gateway_the_database_and_the_store_are_killed(
    border, postgres, seaweed
):
    network, gateways, url = border
    callers = Callers(url, {})
    load, listener = Load(callers, lodge_with_a_document(network, callers)), Listener(callers)

    with closing(callers.http), browsing() as browser:
        page = sign_in(Computers(browser), url, callers)

        def check(refused=()):
            load.expect(refused)
            listener.read_through(load.statements[-1])
            page.keyboard.press("Shift")  # the console locks itself for a user who is idle
            assert page.evaluate(RECHECK) == ["active"]

        def check_holds():
            assert set(load.holds) <= {each["id"] for each in callers.pages("holds") if each["stands"]}

        with load.running():
            check()
            assert set(callers.upstreams) == {each.address for each in gateways}
            postgres.crash()
            try:
                check(refused=("file", "hold", "opening"))
            finally:
                postgres.start()
            check()
            seaweed.kill()
            try:
                check(refused=("file", "hold", "opening"))
            finally:
                seaweed.start()
            check()
            check_holds()  # while each gateway gets the other's cursors
            gateways[0].kill()
            check()
            gateways[0].start()
            gateways[0].wait_ready()
            gateways[1].kill()
            check()
        go(page, f"#/declaration/{UCR.replace('/', '%2F')}")
        page.wait_for_selector(f"main :text('{UCR}')")
        browser.close()

        assert {path: callers.insist(KZ_OFFICER, "GET", path).content for path in load.files} == load.files
        check_holds()
        # An opening whose answer was lost is logged too.
        logged = sum(each["by"] == KZ_OFFICER for each in callers.pages("openings"))
        assert logged >= load.openings > 0
        listener.read_through(load.statements[-1])
        assert [each for each in listener.ids if each in load.statements] == load.statements
        assert len(listener.ids) == len(set(listener.ids))
