"""A border post with the real contracts, and nothing else: signatures are fake, and the state is a dict.

Masses are in tonnes. A truck weighs 15, and 45 with its usual load. `do` sends a statement that must be accepted, and
`say` also returns a rejection. An event without a contract's name is one of `escort`.

Trips go from Kazakhstan's `GATE` to China's `FAR`. For the other direction, use `tests.support.lots.chinese_lot`.

    def test_a_light_truck_gets_a_finding():
        post = MemoryPost()
        mrn = post.trip(post.declare(30), until="offered")

        post.do("accept", FAR, mrn, post.weighed(mrn, 35))

        assert post.open(mrn) == ["mass"]
        assert post.say("start", KZ_SYSTEM, mrn) == "movement_transition_not_allowed"
"""

import copy
import functools
import itertools
import operator

from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.escort_views.movement import movement_view
from comity._contracts.kernel.deadlines import next_deadline_ms
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import encode_parameter, parameter_key
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.ids import document_id
from comity._contracts.official_documents.record import load_document
from comity._contracts.proofs.crossing_pass import objections
from comity._contracts.proofs.pass_facts import pass_facts
from comity._contracts.queries.work import work_of
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as docs
from tests.support.contracts import today
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.contracts.today import NEWEST_ESCORT, versions_with

KZ, CN, KZ_SYSTEM, CN_SYSTEM = "kz-kgd/officer", "cn-gacc/officer", "kz-kgd/system", "cn-gacc/system"
KZ_REGISTRAR, CN_REGISTRAR = "kz-kgd/registrar", "cn-gacc/registrar"
GATE, FAR = "kz/terminal/bakhty", "cn/terminal/baketu"
AGRO, MILL, STEPPE, SILK = "kz/declarant/agro", "cn/declarant/mill", "kz/carrier/steppe", "cn/carrier/silk"
T1, T2 = "kz/truck/t-001", "kz/truck/t-002"
T, MINUTE, HOUR, DAY = 1_000_000, 60, 3600, 86_400
WHY = {"reason_code": "checked"}
MACHINES = "843351"  # goods without a tolerance of their own
CITES = {"documents": [{"kind": "01207", "number": "1", "certificate": "phytosanitary"}]}
box = c.make_container


REJECTIONS = {each.fact for each in Outcome} - {"accepted"}


def grams(tonnes):
    return round(tonnes * T)


def intact(*seals):
    return [{"id": each, "state": "intact"} for each in seals]


def bolt(name, container=None):
    return {"id": name, "class": "H", **({"container": container} if container else {})}


def present(payload):
    return {name: value for name, value in payload.items() if value is not None}


@functools.lru_cache(maxsize=32)  # a random day looks at every truck after each step, and few have changed
def view_of(raw):
    """Return the view of a stored movement, whose bytes must encode to themselves. Callers must not change it."""
    assert decode_movement(raw).encode() == raw
    return movement_view(decode_movement(raw))


class TripScript:
    """The statements of ordinary declarations and trips. A subclass sends them, with its `say` and `do`."""

    def __init__(self, numbers=None):
        self.numbers = numbers or itertools.count(1)  # for UCRs, MRNs and vehicles
        self._steps = {}

    def recognise(self, ucr):
        self.do("declaration.recognise", CN, ucr, c.decision(number=c.make_cn_number(int(ucr[-6:]))))

    def explanation(self, mrn):
        """Return what helps to understand why a step has failed."""
        return mrn

    def content(self, tonnes, containers=(), hs=MACHINES, item=None, **more):
        goods = [{"hs": hs, "description": "goods", "mass_g": grams(tonnes), **(item or {})}]
        return present({**c.content(gross_mass_g=grams(tonnes), goods=goods, containers=list(containers)), **more})

    def declare(self, tonnes=30, containers=(), recognised=True, **more):
        number = next(self.numbers)
        ucr, content = c.make_ucr(number), self.content(tonnes, containers, **more)
        self.do("declaration.lodge", AGRO, ucr, {"home": "kz-kgd", "partner": "cn-gacc", "content": content})
        self.do("declaration.register", KZ_SYSTEM, ucr)
        self.do("declaration.accept", KZ_SYSTEM, ucr, {"number": c.make_kz_number(number)})
        self.do("declaration.release", KZ_SYSTEM, ucr)
        if recognised:
            self.recognise(ucr)
        return ucr

    def plan(self, ucrs, containers=(), **changes):
        """Return a new MRN and a plan. The vehicle is one of its own, with a driver and no computer."""
        number = next(self.numbers)
        vehicle = {"truck": None, "manned": True, "vehicle": f"fleet/V-{number}"}
        declarations = [ucrs] if isinstance(ucrs, str) else list(ucrs)
        plan = c.plan(**{"declarations": declarations, "containers": list(containers), **vehicle, **changes})
        return c.make_mrn(number), present(plan)

    def trip(self, ucrs, until, mass=45, tare=15, containers=(), seals=None, load=None, **changes):
        """Plan a movement and take it along the ordinary way, with the same mass at every scale."""
        mrn, plan = self.plan(ucrs, containers, **changes)
        if seals is None:
            seals = [bolt(f"HS{mrn[8:16]}{n}", each) for n, each in enumerate(containers or [None])]
        weighed = {"seals": intact(*(each["id"] for each in seals)), "mass_g": grams(mass)}
        loaded = {"containers": list(containers), "mass_g": grams(mass), "tare_g": grams(tare) or None, **(load or {})}
        sealed = {"seals": seals} if seals else {"unsealed": "bulk under tarpaulin"}
        self._steps[mrn] = [
            ("planned", "plan", KZ_SYSTEM, plan),
            ("loaded", "load", GATE, loaded),
            ("sealed", "seal", GATE, {**sealed, "photo_sha256": c.PHOTO}),
            ("started", "start", KZ_SYSTEM, {}),
            *([("started", "reach_border", plan["truck"], {})] if "truck" in plan else []),
            ("at_border", "reach_border", GATE, {}),
            ("offered", "offer", GATE, {**weighed, "photo_sha256": c.PHOTO}),
            ("handed_over", "accept", FAR, weighed),
            ("arrived", "arrive", FAR, {}),
            ("discharged", "unload", CN_SYSTEM, {"as_declared": True, **weighed}),
        ]
        return self.on(mrn, until) if until else mrn

    def on(self, mrn, until):
        """Continue along the ordinary way. Every step must lead to its usual state."""
        while True:
            state, event, who, payload = self._steps[mrn].pop(0)
            result = self.say(event, who, mrn, payload)
            assert result == state, (event, result, self.explanation(mrn))
            if state == until:
                return mrn


def forwarded(path):
    """Return a property that reads and writes an attribute of an attribute, such as `ledger.state`."""
    owner, name = path.split(".")
    return property(operator.attrgetter(path), lambda self, value: setattr(getattr(self, owner), name, value))


class MemoryPost(TripScript, c.BaseLedger):
    """Sends statements to a ledger, and reads its records.

    The default ledger is in memory, and has agencies. `required` names the documents that both sides require on it,
    such as `phytosanitary="all"`.
    """

    recogniser = CN_SYSTEM
    state = forwarded("ledger.state")
    now_ms = forwarded("ledger.now_ms")
    height = forwarded("ledger.height")
    detail = forwarded("ledger.detail")
    last_statement = forwarded("ledger.last_statement")
    last_changes = forwarded("ledger.last_changes")

    def __init__(self, escort=NEWEST_ESCORT, *, ledger=None, **required):
        super().__init__()
        self.ledger = ledger or docs.border(escort)
        self.signers = []
        self.cancellations = ()
        self._keys = {}
        if required:
            self.require(**required)

    @classmethod
    def founded_with(cls, escort, **parameters):
        """Return a post whose genesis has these parameters. It has no agencies."""
        ledger = today.ledger(**parameters)
        for name, version in versions_with(escort).items():
            ledger.under(name, version)
        return cls(ledger=ledger)

    def fork(self):
        """Return a copy whose statements leave this post unchanged. Its ledger must be in memory."""
        other = copy.copy(self)
        other.ledger = copy.copy(self.ledger)
        other.state = c.DictState(self.state.records)
        other.signers = []
        other._steps = {mrn: list(steps) for mrn, steps in self._steps.items()}
        return other

    def send(self, kind, who, subject, payload, **options):
        outcome = self.ledger.send(kind, who, subject, payload, **options)
        if outcome is Outcome.ACCEPTED:
            self.signers.append(who)
            if kind == "declaration.cancel_import":
                self.cancellations += (self.last_statement,)
        return outcome

    def pass_time(self, seconds):
        return self.ledger.pass_time(seconds)

    def explanation(self, mrn):
        is_planned = self.state.get(movement_key(mrn)) is not None
        return self.detail, self.open(mrn) if is_planned else []

    def say(self, event, who, subject, payload=None, *, age_s=0):
        """Send a statement. Return the movement's state if it is accepted, otherwise why it is not."""
        kind = event if "." in event else f"escort.{event}"
        outcome = self.send(kind, who, subject, present(payload or {}), age_s=age_s, key=self._keys.get(who))
        if outcome is not Outcome.ACCEPTED:
            return outcome.fact
        return "accepted" if "." in event else self.movement(subject).state

    def do(self, event, who, subject, payload=None, *, age_s=0):
        """Send a statement that must be accepted."""
        before = self.height
        result = self.say(event, who, subject, payload, age_s=age_s)
        assert self.height > before, (event, who, result, self.detail)
        assert result not in REJECTIONS, (event, who, result, self.detail)
        return result

    def wait(self, seconds):
        """Let time pass, with each time limit at its own time."""
        until_ms = self.now_ms + seconds * 1000
        while (due_ms := next_deadline_ms(self.state)) is not None and due_ms < until_ms:
            self.now_ms = max(self.now_ms, due_ms)
            self.pass_time(0)
        self.now_ms = until_ms

    def enrol(self, name, *roles, **fields):
        self._keys[name] = c.key_of(name)
        registrar = CN_REGISTRAR if name.startswith("cn") else KZ_REGISTRAR
        self.do("registry.enrol", registrar, name, {"key": self._keys[name].cose_key, "roles": list(roles), **fields})
        return name

    def recognise(self, ucr):
        decision = c.decision(self.declaration(ucr).version, number=c.make_cn_number(int(ucr[-6:])))
        self.do("declaration.recognise", self.recogniser, ucr, decision)

    def correct(self, ucr, tonnes, **more):
        self.do("declaration.correct", KZ, ucr, {"content": self.content(tonnes, **more), "reason": "weighed"})
        self.recognise(ucr)

    def weighed(self, mrn, tonnes, **more):
        """A reading of this mass, and of the seals in force as intact."""
        return {"seals": intact(*self.movement(mrn).seals_in_force()), "mass_g": grams(tonnes), **more}

    def cross(self, mrn, tonnes):
        """Offer, accept, arrive and unload with one mass, and return the state."""
        self.do("offer", GATE, mrn, self.weighed(mrn, tonnes, photo_sha256=c.PHOTO))
        self.do("accept", FAR, mrn, self.weighed(mrn, tonnes))
        return self.deliver(mrn, tonnes)

    def deliver(self, mrn, tonnes):
        self.do("arrive", FAR, mrn)
        return self.do("unload", CN, mrn, self.weighed(mrn, tonnes, as_declared=True))

    def view(self, mrn):
        return view_of(self.state.records[movement_key(mrn)])

    def open(self, mrn):
        """The kinds of the open findings."""
        return [each["kind"] for each in self.view(mrn)["finding_details"] if each["open"]]

    def answer(self, who, mrn, verdict="confirmed"):
        numbers = [each["number"] for each in self.view(mrn)["finding_details"] if each["open"]]
        return self.say("answer", who, mrn, {"findings": numbers, "verdict": verdict, **WHY})

    def rule(self, mrn, result, **terms):
        """Both officers sign the same ruling. Return the state after the second."""
        payload = {"result": result, "happened_ms": self.now_ms, **terms, **WHY}
        self.do("rule", KZ, mrn, payload)
        return self.say("rule", CN, mrn, payload)

    def exported(self, ucr):
        count = self.declaration(ucr).consignment
        return 0 if count is None else count.gone_g() / T

    def clear(self, ucr, **payload):
        return self.say("declaration.clear", KZ, ucr, payload)

    def story(self, mrn):
        return [step["what"] for step in self.view(mrn)["steps"] if not step["void"]]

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

    def require(self, **rules):
        self.ledger.require(**rules)

    def end_requirement(self, kind, rule):
        self.ledger.enact(docs.requirement(kind, **{"from": rule}))
