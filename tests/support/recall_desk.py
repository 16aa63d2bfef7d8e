"""Officers who take the steps of a recall at a `local_gateway`."""

import hashlib
import secrets

from comity._api.client.recalls import RecallSigner, fetch_reliance
from comity._ledger.statement import parse_statement, sign_statement
from tests.support.contracts.tales import key_of
from tests.support.harnesses.memory_post import FAR, GATE, KZ, grams

COLLEAGUE = "kz-kgd/officer-2"


class RecallDesk:
    """A client that reads from the gateway, and hands statements straight to the ledger."""

    def __init__(self, post):
        self.post = post
        self.border = post.border
        self.holds_fail = False
        self.payloads = []
        self.notes_until_outage = -1
        self.border.enrol(COLLEAGUE, "customs.officer")

    def _query(self, path, query, who=KZ):
        return self.post.client(who)._query("/v1/" + path.removeprefix("/v1/"), query)

    def participant(self, name):
        return self.post.ask(f"participants/{name}")

    def _set_truck_hold(self, mrn, **wanted):
        if self.notes_until_outage == 0 or self.holds_fail:
            raise ConnectionError
        self.post.client()._set_truck_hold(mrn, **wanted)

    def put_attachment(self, media_type, data):
        path = f"attachments/{hashlib.sha256(data).hexdigest()}"
        assert self.post.request("PUT", path, media_type=media_type, content=data).is_success

    def submit(self, raw, wait):
        self.notes_until_outage -= 1
        if self.notes_until_outage == -1:
            raise ConnectionError
        assert self.border.take(parse_statement(raw)).name == "ACCEPTED", self.border.detail

    def submit_many(self, raws, wait):
        return [self.submit(raw, wait) for raw in raws]

    def of(self, who=KZ):
        def sign(kind, subject, payload):
            self.payloads.append(payload)
            claims = {"iss": who, "sub": subject, "iat_s": self.border.now_ms // 1000, "cti": secrets.token_bytes(16)}
            return sign_statement(key_of(who), kind=kind, payload=payload, **claims)

        return RecallSigner(OfficersClient(self, who), sign)

    def trip(self, state="discharged", **plan):
        return self.border.trip(self.border.declare(), state, **plan)

    def confirmed_trip(self):
        mrn = self.trip("arrived")
        self.border.do("read", FAR, mrn, {"mass_g": grams(45), "tare_g": grams(15)})
        return self.border.on(mrn, "discharged")

    def relying(self, signer, from_ms=0, until_ms=None):
        return {
            row["mrn"]: row["other_side"] for row in fetch_reliance(self, signer, "", from_ms, until_ms)["crossings"]
        }

    def recall(self, mrns, signer=GATE):
        return self.of().start(fetch_reliance(self, signer, "", 0, None), "it read low", mrns, False)["id"]

    def states(self, recall):
        return {row["mrn"]: row["state"] for row in self.of().status(recall)["crossings"]}

    def queue(self, who=KZ):
        return [row["subject"] for row in self.post.ask("work", who)["work"] if row["contract"] != "declaration"]


class OfficersClient:
    def __init__(self, desk, who):
        self._desk = desk
        self._who = who

    def _query(self, path, query):
        return self._desk._query(path, query, self._who)

    def __getattr__(self, name):
        return getattr(self._desk, name)
