"""Clients that keep working through a load balancer, and remember what was acknowledged to them."""

import hashlib
import json
import secrets
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress

import httpx

from comity._api.documents.attachments.holds import sign_hold
from comity._api.documents.attachments.kinds import PHOTO
from comity._api.protocol.problems import code_of
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.statement import sign_statement
from tests.api.gateway.document_support import INVOICE, KZ, KZ_OFFICER
from tests.support.harnesses.served_gateway import bearer
from tests.support.waiting import PATIENCE_S, wait_until

COSE = "application/cose"
GATE, REGISTRAR = f"{KZ}/gate-1", f"{KZ}/registrar"
KINDS = ("statement", "file", "hold", "opening")
PAUSE_S = 0.6


class TryAgain(Exception):
    pass


class Callers:
    """Sends each request once. Any answer but a success or a request to try again fails the test."""

    def __init__(self, url, keys):
        self.keys, self.upstreams = keys, Counter()
        self.http = httpx.Client(base_url=url, timeout=PATIENCE_S, trust_env=False, verify=False)

    def auth(self, who):
        return {"authorization": f"Bearer {bearer(self.keys[who], who, exp=int(time.time()) + 280)}"}

    def call(self, who, method, path, content=None, media_type=COSE):
        try:
            headers = self.auth(who) | {"content-type": media_type}
            response = self.http.request(method, path, content=content, headers=headers)
        except httpx.TransportError as error:
            raise TryAgain(type(error).__name__) from error
        if response.status_code in (202, 502, 504):
            raise TryAgain(response.status_code)
        if response.status_code in (429, 503):
            raise TryAgain(code_of(response.json()["type"]))
        assert response.is_success, (method, path, response.text)
        self.upstreams[response.headers["x-upstream"].rpartition(" ")[2]] += 1
        return response

    def insist(self, *request):
        deadline_s = time.monotonic() + PATIENCE_S
        while True:
            try:
                return self.call(*request)
            except TryAgain:
                assert time.monotonic() < deadline_s
                time.sleep(PAUSE_S)

    def sign(self, who, kind, subject, payload):
        claims = {"iss": who, "sub": subject, "iat_s": int(time.time()), "cti": secrets.token_bytes(16)}
        return sign_statement(self.keys[who], kind=kind, payload=payload, **claims)

    def say(self, who, kind, subject, payload):
        self.insist(who, "POST", "/v1/statements?wait=final", self.sign(who, kind, subject, payload).raw)

    def pages(self, name):
        """Yield the items of a list. Its pages are short, so that both gateways get the other's cursors."""
        query = ""
        while query is not None:
            page = self.insist(KZ_OFFICER, "GET", f"/v1/{name}?limit=3{query}").json()
            yield from page[name]
            query = page["next"] and f"&cursor={page['next']}"


class Load:
    def __init__(self, callers, document_path):
        self._callers, self._document_path = callers, document_path
        self._stopping, self._workers = threading.Event(), []
        self.statements, self.files, self.holds = [], {}, []
        self.openings = 0
        # By kind and outcome: "done", or why the caller must try again.
        self.outcomes = Counter()
        self._trucks = [GATE]

    @contextmanager
    def running(self):
        with ThreadPoolExecutor(len(KINDS)) as threads:
            self._workers = [threads.submit(self._repeat, kind) for kind in KINDS]
            try:
                yield self
            finally:
                self._stopping.set()
        for worker in self._workers:
            worker.result()

    def _repeat(self, kind):
        while not self._stopping.wait(PAUSE_S):
            try:
                getattr(self, f"_{kind}")()
                self.outcomes[kind, "done"] += 1
            except TryAgain as error:
                self.outcomes[kind, error.args[0]] += 1

    def expect(self, refused=()):
        """Wait until each kind of work has been done twice more, or refused for want of storage."""
        before = Counter(dict(self.outcomes))
        wanted = [(kind, "storage_unavailable" if kind in refused else "done") for kind in KINDS]

        def has_progressed():
            for worker in self._workers:
                assert not worker.done(), worker.result()
            return all(self.outcomes[each] >= before[each] + 2 for each in wanted)

        wait_until(has_progressed, lambda: f"two more of {wanted} than {before} in {self.outcomes}")
        # One may have been under way.
        assert all(self.outcomes[kind, "done"] <= before[kind, "done"] + 1 for kind in refused)

    def _statement(self):
        callers, truck = self._callers, f"kz/truck/{secrets.token_hex(6)}"
        payload = {"key": PrivateKey.generate(EDDSA).public.cose_key, "roles": ["truck"]}
        statement = callers.sign(REGISTRAR, "registry.enrol", truck, payload)
        callers.call(REGISTRAR, "POST", "/v1/statements?wait=final", statement.raw)
        self.statements.append(statement.id_hex)
        self._trucks.append(truck)
        callers.call(KZ_OFFICER, "GET", f"/v1/statements/{statement.id_hex}/proof")
        callers.call(KZ_OFFICER, "GET", f"/v1/participants/{truck}")

    def _file(self):
        data = b"\xff\xd8\xff" + secrets.token_bytes(3000)
        path = f"/v1/attachments/{hashlib.sha256(data).hexdigest()}"
        self._callers.call(GATE, "PUT", path, data, PHOTO.media_type)
        self.files[path] = data
        assert self._callers.call(KZ_OFFICER, "GET", path).content == data

    def _hold(self):
        said = {"iss": KZ_OFFICER, "authority": KZ, "reason": "order 12", "now_s": int(time.time())}
        hold = sign_hold(self._callers.keys[KZ_OFFICER], subject=self._trucks[-1], **said)
        self._callers.call(KZ_OFFICER, "POST", "/v1/holds", hold.raw)
        self.holds.append(hold.id_hex)

    def _opening(self):
        assert self._callers.call(KZ_OFFICER, "GET", self._document_path).content == INVOICE.data
        self.openings += 1


class Listener:
    """Reads the event stream a few statements at a time, so that it resumes at either gateway."""

    def __init__(self, callers):
        self._callers, self._last_id, self.ids = callers, "", []

    def read_through(self, statement_id):
        deadline_s = time.monotonic() + PATIENCE_S
        while statement_id not in self.ids:
            assert time.monotonic() < deadline_s
            with suppress(httpx.TransportError):
                self._read(len(self.ids) + 5, statement_id)

    def _read(self, count, statement_id):
        headers = self._callers.auth(KZ_OFFICER) | {"last-event-id": self._last_id}
        with self._callers.http.stream("GET", "/v1/events", headers=headers) as response:
            for line in response.iter_lines():
                if line.startswith("data: ") and "index" in (event := json.loads(line.removeprefix("data: "))):
                    self._last_id = str(event["index"])
                    self.ids.append(event["id"])
                    if len(self.ids) == count or event["id"] == statement_id:
                        return
