"""Simulated participants of both countries who run realistic declaration and movement workflows amid faults.

A workflow ("story") submits each statement once the previous one is acknowledged, so none may be rejected: on every
validator, an acknowledged statement precedes those submitted after it. The seed decides which workflows run and when
each starts.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any

from comity._api.proto import validator_pb2
from comity._ledger.statement import Statement, sign_statement
from tests.simulation.clients import Errand, SimulatedClient
from tests.simulation.corridor import START_MS, SimulatedCorridor, participant_key
from tests.simulation.node import Node
from tests.simulation.oracle import Oracle
from tests.simulation.world import MS, S, VirtualWorld
from tests.support.contracts import corridor as c
from tests.support.contracts.corridor import with_steps

KZ, CN, SYSTEM = "kz-kgd/officer", "cn-gacc/officer", "kz-kgd/system"
GATE, FAR_GATE, DECLARANT = "kz/terminal/bakhty", "cn/terminal/baketu", "kz/declarant/agro"
WHY = {"reason": "so it is"}
PHOTO = {"photo_sha256": c.PHOTO}
NOTHING_ON_IT: dict[str, Any] = {"seals": []}
OPEN = {"unsealed": "bulk under a tarpaulin"}
SEEN_EMPTY = {"not_weighed": "doors open, nothing inside"}
UNWEIGHED = {"not_weighed": "the weighbridge is out of order"}
# So many of its stories a run tells.
TOLD = (2, 4, 8)


class Teller:
    """Signs the statements of one workflow. `say` creates one deterministically."""

    def __init__(self, corridor: SimulatedCorridor, name: str, number: int) -> None:
        self._corridor = corridor
        self._name = name
        self._count = 0
        self.mrn, self.ucr, self.box = c.make_mrn(number), c.make_ucr(number), c.make_container(number)
        self.number = f"55301/011126/{number:07}"
        self.far_number = c.make_cn_number(number)
        # A truck can be on one movement at a time, so each workflow has its own.
        self.truck = f"kz/truck/s-{number}"
        self.vehicle = {"truck": self.truck, "vehicle": f"fleet/S-{number}"}

    def say(self, who: str, kind: str, payload: dict[str, Any] | None = None, subject: str = "") -> Statement:
        self._count += 1
        place = f"{self._name} {self._count}"
        return self._corridor.told(place, lambda: self._signed(place, who, kind, payload or {}, subject))

    def deciding(self, **subject: Any) -> dict[str, Any]:
        """Return the payload of a decision, which in production must name its version or amendment."""
        return subject if self._corridor.is_production else {}

    def _signed(self, place: str, who: str, kind: str, payload: dict[str, Any], subject: str) -> Statement:
        authority, _, role = who.partition("/")
        key = self._corridor.registrars[authority] if role == "registrar" else participant_key(who)
        subject = subject or (self.ucr if kind.startswith("declaration.") else self.mrn)
        return sign_statement(
            key,
            kind=kind,
            iss=who,
            sub=subject,
            iat_s=START_MS // 1000,
            cti=self._corridor.cti(place, subject),
            payload=payload,
        )


Story = Callable[[Teller], Iterator[Statement]]


def enrolments(corridor: SimulatedCorridor) -> list[Statement]:
    teller = Teller(corridor, "everybody", 1)
    trucks = {
        Teller(corridor, "", 1_000 + number).truck: ("kz-kgd/registrar", ("truck",)) for number in range(len(STORIES))
    }
    return [
        teller.say(
            registrar,
            "registry.enrol",
            with_steps({"key": participant_key(name).public.cose_key, "roles": list(roles)}),
            name,
        )
        for name, (registrar, roles) in (c.CAST | trucks).items()
    ]


def _empty(t: Teller, **more: Any) -> Statement:
    empty = {"declarations": [], "containers": [], "empty": True, "partner": "cn-gacc"}
    payload = {**c.plan(**empty, **t.vehicle), **more}
    del payload["limit_to_destination_s"], payload["receiver"]
    return t.say(SYSTEM, "escort.plan", {**payload, **more})


def _to_the_border(t: Teller) -> Iterator[Statement]:
    yield t.say(SYSTEM, "escort.start")
    yield t.say(t.truck, "escort.reach_border")
    yield t.say(GATE, "escort.reach_border")


def _declared(t: Teller, mass_g: int = 33_500_000) -> Iterator[Statement]:
    content = c.content(containers=[t.box], gross_mass_g=mass_g)
    yield t.say(DECLARANT, "declaration.lodge", {"home": "kz-kgd", "partner": "cn-gacc", "content": content})
    yield t.say(SYSTEM, "declaration.register")
    yield t.say(SYSTEM, "declaration.accept", {"number": t.number})
    yield t.say(KZ, "declaration.release", t.deciding(version=1))
    yield t.say(CN, "declaration.recognise", c.decision(number=t.far_number))


def _on_the_road(t: Teller) -> Iterator[Statement]:
    """A declaration, and half of its goods on a truck under a tarpaulin."""
    yield from _declared(t)
    yield t.say(
        SYSTEM, "escort.plan", c.plan(declarations=[t.ucr], containers=[t.box], priority="perishable", **t.vehicle)
    )
    yield t.say(GATE, "escort.load", {"containers": [t.box], "mass_g": 16_000_000, "container_types": ["22G1"]})
    yield t.say(GATE, "escort.seal", {**OPEN, **PHOTO})
    yield from _to_the_border(t)


def drives_home_empty(t: Teller) -> Iterator[Statement]:
    yield _empty(t)
    yield from _to_the_border(t)
    yield t.say(KZ, "escort.control", {"control": "scan", "result": "satisfactory"})
    yield t.say(GATE, "escort.offer", {**NOTHING_ON_IT, **PHOTO, **SEEN_EMPTY})
    yield t.say(FAR_GATE, "escort.accept", {**NOTHING_ON_IT, **SEEN_EMPTY})


def has_a_driver(t: Teller) -> Iterator[Statement]:
    yield _empty(t, manned=True)
    yield t.say(SYSTEM, "escort.start")
    yield t.say(KZ, "escort.reach_border", {"in_place_of": "truck", **WHY})
    yield t.say(GATE, "escort.reach_border")
    yield t.say(KZ, "escort.turn_back", WHY)


def meets_a_closed_road(t: Teller) -> Iterator[Statement]:
    yield _empty(t)
    yield t.say(SYSTEM, "escort.start")
    posts = {"exit_post": "KZ/BAKHTY@46660000,82750000", "entry_post": "CNBKT"}
    yield t.say(KZ, "escort.reroute", {**posts, "limit_s": 7_200, "reason": "snow"})
    yield t.say(FAR_GATE, "escort.seen")
    yield t.say(t.truck, "escort.position", {"fix": c.FIX})


def is_sent_back(t: Teller) -> Iterator[Statement]:
    yield _empty(t, limit_to_destination_s=3_600)
    yield from _to_the_border(t)
    yield t.say(GATE, "escort.offer", {**NOTHING_ON_IT, **PHOTO, **SEEN_EMPTY})
    yield t.say(FAR_GATE, "escort.accept", {**NOTHING_ON_IT, **SEEN_EMPTY})
    yield t.say(CN, "escort.send_back", {**WHY, "unsealed": "it is empty"})
    yield t.say(GATE, "escort.take_back", NOTHING_ON_IT)
    yield t.say(KZ, "escort.discharge", WHY)


def is_ended_by_a_wrong_click(t: Teller) -> Iterator[Statement]:
    yield _empty(t)
    yield t.say(SYSTEM, "escort.start")
    yield t.say(KZ, "escort.incident", {"code": "customs_hold"})
    ended = t.say(KZ, "escort.abort", WHY)
    yield ended
    yield t.say(KZ, "escort.undo", {"statement": ended.id, **WHY})
    yield t.say(KZ, "escort.resume")


def goes_on_to_a_third_country(t: Teller) -> Iterator[Statement]:
    yield from _on_the_road(t)
    yield t.say(GATE, "escort.offer", {**NOTHING_ON_IT, **PHOTO, **UNWEIGHED})
    yield t.say(FAR_GATE, "escort.accept", {**NOTHING_ON_IT, "mass_g": 16_000_000})
    yield t.say(FAR_GATE, "escort.arrive")
    yield t.say(CN, "escort.forward", {**NOTHING_ON_IT, "onward": {"country": "VN", "number": "26VN1"}})
    yield t.say(SYSTEM, "declaration.clear", {"rest": "the second truck does not come"})


def is_lighter_at_the_far_gate(t: Teller) -> Iterator[Statement]:
    yield from _on_the_road(t)
    yield t.say(KZ, "escort.amend", {"trailer": f"KZ/{t.mrn[10:16]}", **WHY})
    yield t.say(GATE, "escort.offer", {**NOTHING_ON_IT, **PHOTO, "mass_g": 16_000_000})
    yield t.say(FAR_GATE, "escort.accept", {**NOTHING_ON_IT, "mass_g": 12_000_000})
    yield t.say(CN, "escort.answer", {"findings": [1], "verdict": "misread", **WHY})
    yield t.say(FAR_GATE, "escort.read", {"mass_g": 16_000_000})
    yield t.say(FAR_GATE, "escort.accept", {**NOTHING_ON_IT, "mass_g": 16_000_000})
    yield t.say(CN, "escort.note", {"kind": "laboratory", "pending": True})


def crosses_on_paper(t: Teller) -> Iterator[Statement]:
    yield _empty(t)
    yield t.say(SYSTEM, "escort.start")
    for officer in (KZ, CN):
        yield t.say(officer, "escort.rule", {"result": "handed_over", "happened_ms": START_MS, **WHY})


def is_corrected_after_release(t: Teller) -> Iterator[Statement]:
    yield from _declared(t)
    content = c.content(containers=[t.box], gross_mass_g=34_000_000)
    request = t.say(DECLARANT, "declaration.request_amendment", {"content": content, **WHY})
    yield request
    yield t.say(SYSTEM, "declaration.accept_amendment", t.deciding(amendment=request.id))
    yield t.say(CN, "declaration.recognise", c.decision(2, number=t.far_number))


def is_rejected_by_a_wrong_click(t: Teller) -> Iterator[Statement]:
    content = c.content(containers=[t.box])
    yield t.say(DECLARANT, "declaration.lodge", {"home": "kz-kgd", "partner": "cn-gacc", "content": content})
    yield t.say(KZ, "declaration.reject", {"reasons": ["the wrong line"]})
    yield t.say(KZ, "declaration.reopen", WHY)
    yield t.say(SYSTEM, "declaration.register")
    wrong = f"{t.number[:-7]}9{t.number[-6:]}"
    yield t.say(SYSTEM, "declaration.accept", {"number": wrong})
    yield t.say(KZ, "declaration.correct_number", {"wrong": wrong, "number": t.number, **WHY})


def has_a_gate_that_moves(t: Teller) -> Iterator[Statement]:
    post = {"post": "KZ/BAKHTY@46660000,82750000"}
    yield t.say("kz-kgd/registrar", "registry.assign_post", {**post, **WHY}, GATE)
    yield t.say("kz-kgd/registrar", "registry.describe", {"description": "lane 2", **WHY}, GATE)
    yield t.say("kz-kgd/registrar", "registry.succeed", {"successor": "kz/declarant/other", **WHY}, DECLARANT)


STORIES: tuple[Story, ...] = (
    drives_home_empty,
    has_a_driver,
    meets_a_closed_road,
    is_sent_back,
    is_ended_by_a_wrong_click,
    goes_on_to_a_third_country,
    is_corrected_after_release,
    is_rejected_by_a_wrong_click,
    has_a_gate_that_moves,
    is_lighter_at_the_far_gate,
    crosses_on_paper,
)


class Shift(SimulatedClient):
    def __init__(self, world: VirtualWorld, corridor: SimulatedCorridor, oracle: Oracle, nodes: list[Node]) -> None:
        super().__init__(world, corridor, oracle, "kz-kgd", nodes)
        self.accepted: Counter[str] = Counter()
        self._waiting: dict[bytes, Iterator[Statement]] = {}  # what follows a statement that is on its way
        self._not_enrolled: set[bytes] = set()

    def begin(self) -> None:
        self.world.after(self.world.rng.randrange(S), self._enrol)

    def _enrol(self) -> None:
        errands = [self._keep(Errand(each.raw, each)) for each in enrolments(self.corridor)]
        self._not_enrolled = {errand.raw for errand in errands}
        self.send(errands)

    def _tell(self) -> None:
        rng = self.world.rng
        for number in rng.sample(range(len(STORIES)), rng.choice(TOLD)):
            story = STORIES[number]
            lines = story(Teller(self.corridor, story.__name__, 1_000 + number))
            self.world.after(rng.randrange(500 * MS), lambda lines=lines: self._go_on_with(lines))

    def _go_on_with(self, lines: Iterator[Statement]) -> None:
        statement = None if self.resting else next(lines, None)
        if statement is not None:
            self._waiting[statement.raw] = lines
            self.send([self._keep(Errand(statement.raw, statement))])

    def _replied(self, node: Node, errands: list[Errand], reply: validator_pb2.SubmitReply) -> None:
        super()._replied(node, errands, reply)
        for errand in errands:
            if errand.done and (errand.raw in self._waiting or errand.raw in self._not_enrolled):
                self._done(errand, reply)

    def _done(self, errand: Errand, reply: validator_pb2.SubmitReply) -> None:
        kind = "" if errand.statement is None else errand.statement.kind
        if errand.accepted_at is None:
            self.oracle.fail("what follows is taken", f"{kind} was refused: {reply}")
        self.accepted[kind] += 1
        lines = self._waiting.pop(errand.raw, None)
        if lines is not None:
            self._go_on_with(lines)
            return
        self._not_enrolled.discard(errand.raw)
        if not self._not_enrolled:
            self._tell()
