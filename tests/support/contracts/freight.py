"""A border post with agencies and required documents, under any version of `escort` from 4."""

import itertools
import tempfile
from pathlib import Path

from comity._api.documents.certificates.builder import certificate_of_archive
from comity._contracts.kernel.parameters import encode_parameter, parameter_key, read_parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.ids import document_id
from comity._contracts.official_documents.record import load_document
from comity._contracts.proofs.crossing_pass import objections
from comity._contracts.proofs.pass_facts import pass_facts
from comity._contracts.queries.work import work_of
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as docs
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    KZ_SYSTEM,
    MINUTE,
    T1,
    WHY,
    Post,
    T,
    grams,
)
from tests.support.harnesses.signed_chain import POLICY

PLANTS, ROADS, VETS = docs.PLANTS, docs.ROADS, docs.VETS
WHEAT, BEEF = "100199", "020230"
AGV = {"truck": T1, "manned": None, "vehicle": "fleet/AGV-1"}  # an unmanned truck with its own computer
EMPTY = {"empty": True, "partner": "cn-gacc", "receiver": None, "limit_to_destination_s": None}
UNWEIGHED = {"not_weighed": "out of order", "mass_g": None}


class Border(Post):
    """A post in memory with agencies, and the documents that both sides require.

    Masses are in tonnes. A truck weighs 15, and 45 with its usual load.
    """

    version = 5  # by default; `conftest.py` runs the tests of this folder under the next version too

    def __init__(self, escort=None, **required):
        escort = escort or self.version
        begun = docs.border(escort).require(**required) if required else docs.border(escort)
        c.Ledger.__init__(self, begun.state, begun.now_ms, begun.height)
        self._numbers, self._steps, self.signers = itertools.count(1), {}, []
        self._keys = {name: c.key_of(name) for name in docs.AGENCIES}

    def send(self, kind, who, subject, payload, **more):
        outcome = super().send(kind, who, subject, payload, **more)
        self.signers += [who] if outcome.name == "ACCEPTED" else []
        return outcome

    def officer_signatures(self):
        return sum(who in (KZ, CN) for who in self.signers)

    def govern(self, name, value):
        self.state.records[parameter_key(name)] = encode_parameter(value)

    def account(self, mrn):
        return [(each["status"], each["container"], each["mass_g"] / T) for each in self.view(mrn)["account"]]

    def not_lost(self, mrn):
        """The account without the confirmed losses, which only version 6 lists."""
        return [each for each in self.account(mrn) if each[0] != "lost"]

    def objections(self, mrn):
        facts = pass_facts(self.state.get, mrn, origin="x", size=1, root=bytes(32), as_of_s=self.now_ms // 1000)
        return objections(facts)

    def require(self, **rules):
        ledger = docs.DocumentLedger(self.state, self.now_ms, self.height).require(**rules)
        self.now_ms, self.height = ledger.now_ms, ledger.height

    def end_requirement(self, kind, rule):
        ledger = docs.DocumentLedger(self.state, self.now_ms, self.height)
        ledger.enact(docs.requirement(kind, **{"from": rule}))
        self.now_ms, self.height = ledger.now_ms, ledger.height

    def recognise(self, ucr):
        decision = c.decision(self.declaration(ucr).version, number=c.make_cn_number(int(ucr[-6:])))
        self.do("declaration.recognise", CN_SYSTEM, ucr, decision)

    def issue(self, kind, number, who, **fields):
        """Kazakhstan issues a document, and China recognises it."""
        name = document_id(kind, "KZ", number)
        self.do("document.issue", who, name, {"number": number, "partner": "cn-gacc", **fields})
        self.do("document.recognise", CN_SYSTEM, name)
        return name

    def used(self, document):
        return load_document(WorkingSet(self.state), document).used / T

    def offer_and_accept(self, mrn, tonnes=45):
        """Both gates sign what they see. Return whether China has taken the goods over."""
        self.say("offer", GATE, mrn, self.weighed(mrn, tonnes))
        self.say("accept", FAR, mrn, self.weighed(mrn, tonnes))
        return self.movement(mrn).custody.authority == "cn-gacc"

    def unload(self, mrn, tonnes=45):
        self.say("arrive", FAR, mrn)
        return self.say("unload", CN_SYSTEM, mrn, self.weighed(mrn, tonnes, as_declared=True))

    def try_to_rule(self, mrn, result, **terms):
        payload = {"result": result, "happened_ms": self.now_ms, **terms, **WHY}
        return [self.say("rule", officer, mrn, payload) for officer in (KZ, CN)][-1]

    def goes_as_far_as(self, state, ucr, **trip):
        """Return whether a further truck gets this far along the ordinary way."""
        try:
            self.trip(ucr, state, **trip)
        except AssertionError:
            return False
        return True

    def breaches(self, mrn):
        return [each["kind"] for each in self.view(mrn)["breaches"]]

    def certificate(self, tonnes, number="1", **fields):
        """A plant health certificate for wheat."""
        usual = {"holders": [AGRO], "goods": [{"hs": "1001"}], "mass_g": grams(tonnes)}
        return self.issue("phytosanitary", number, PLANTS, **{**usual, **fields})

    def wheat(self, tonnes, hs=WHEAT):
        return self.declare(tonnes, hs=hs, **CITES)

    def inspect(self, mrn, number, method, result, **more):
        return self.issue(
            "inspection", number, KZ_SYSTEM, mrn=mrn, inspection={"method": method, "result": result, **more}
        )

    def amend_declaration(self, ucr, content):
        """The declarant asks, and Kazakhstan's system agrees. China is not asked."""
        self.say("declaration.request_amendment", AGRO, ucr, {"content": content, "reason": "typing error"})
        return self.say("declaration.accept_amendment", KZ_SYSTEM, ucr)

    def tasks(self, contract, record):
        return work_of(contract, record, WorkingSet(self.state)).tasks


CITES = {"documents": [{"kind": "01207", "number": "1", "certificate": "phytosanitary"}]}


def ask(query, p, mrn):
    return query(WorkingSet(p.state), read_parameters(p.state.get), p.now_ms, p.movement(mrn))


def under(p, escort=5, declaration=4, document=2):
    return p.under("escort", escort).under("declaration", declaration).under("document", document)


def crossing_certificate(post, mrn, **options):
    with tempfile.TemporaryDirectory() as folder:
        post.book.export(Path(folder) / "archive")
        return certificate_of_archive(Path(folder) / "archive", POLICY, mrn, **options)


def shares(masses):
    return [{"ucr": ucr, "mass_g": tonnes * T} for ucr, tonnes in masses.items()]


def mixed_load():
    p = Border(phytosanitary="10")
    certificate, wheat, machines = p.certificate(20), p.wheat(20), p.declare(30)
    truck = p.trip([wheat, machines], "handed_over", load={"shares": shares({wheat: 20, machines: 10})})
    return p, certificate, wheat, machines, truck


def unweighed(p, mrn):
    return {"seals": p.weighed(mrn, 0)["seals"], "not_weighed": "no scale"}


def on_paper(p, ucr):
    return p.trip(ucr, "planned", on_paper=True)


def a_moment(p):
    """Return a time that is a minute from what happened before it, and from what happens next."""
    p.wait(2 * MINUTE)
    return p.now_ms - MINUTE * 1000
