"""A random day at the border. Each action changes the world, and tells the ledger what its actor would.

One party a day is careless or dishonest. Rulings are always truthful.
"""

import copy
import itertools
import random
from collections import Counter
from datetime import UTC, datetime, timedelta, timezone
from functools import cache
from types import MappingProxyType

from tests.support.border_model.world import Certificate, Consignment, GoodsModel, ModelTruck
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import second_answers
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.harnesses.memory_post import (
    AGRO,
    CITES,
    CN,
    CN_SYSTEM,
    FAR,
    GATE,
    HOUR,
    KZ,
    KZ_SYSTEM,
    MINUTE,
    WHY,
    MemoryPost,
    T,
    bolt,
    intact,
)

TARE = 15
SECOND = {GATE: "kz/terminal/second", FAR: "cn/terminal/second"}
CARELESS = ("nobody", "scale", "driver", "declarant", "clerk", "other side")
AMPLE, SCARCE = 500, 70  # tonnes on the certificate
_ALMATY = timezone(timedelta(hours=5))


def _last_day(now_ms, days):
    """Return the last day of a certificate, and the time at which it expires."""
    day = datetime.fromtimestamp(now_ms // 1000, UTC).astimezone(_ALMATY).replace(hour=0, minute=0, second=0)
    return str((day + timedelta(days)).date()), int((day + timedelta(days + 1)).timestamp()) * 1000


def by_status(account):
    return sum((Counter({(each["ucr"], each["status"]): each["mass_g"]}) for each in account), Counter())


@cache
def _morning(escort, requires_inspection, certified):
    post = MemoryPost(escort, phytosanitary="10", **({"inspection": "all"} if requires_inspection else {}))
    return post, declare_goods(post, requires_inspection, certified)


def declare_goods(post, requires_inspection, certified):
    """Prepare a post for the day, and return the model of its goods."""
    for scale in SECOND.values():
        post.enrol(scale, "terminal")
    last_day, expires_ms = _last_day(post.now_ms, 1)
    name = post.certificate(certified, valid_until=last_day)
    goods = {post.wheat(70): (70, 1), post.wheat(60): (60, 1), post.declare(60, **CITES): (60, 0)}
    consignments = {ucr: Consignment(tonnes, share, share) for ucr, (tonnes, share) in goods.items()}
    return GoodsModel(consignments, [Certificate(name, certified, [*goods], expires_ms)], requires_inspection)


class RandomDay:
    def __init__(self, escort, seed):
        self.escort, self.random = escort, random.Random(seed)
        self.careless = CARELESS[seed % len(CARELESS)]
        self.post, self.world = self.morning()
        self.post.numbers = self.numbers = itertools.count(100)
        self.offline, self.backlog = set(), []
        self.misreadings = set()  # ids of statements
        self.acknowledged = set()  # trucks that a gate let through without objection, once it has uploaded that
        self.log = [f"seed {seed}, careless: {self.careless}"]
        self.broken = []

    def morning(self):
        scarcity = 0.7 if self.careless == "clerk" else 0.3
        post, world = _morning(self.escort, self.chance(0.3), SCARCE if self.chance(scarcity) else AMPLE)
        return post.fork(), copy.deepcopy(world)

    def chance(self, probability, careless=None):
        return careless in (None, self.careless) and self.random.random() < probability

    def pick(self, *places):
        found = [each for each in self.world.trucks if each.place in places]
        return self.random.choice(found) if found else None

    def view(self, truck):
        return self.post.view(truck.mrn)

    def recorded_crossing_ms(self, truck):
        abroad_ms = (
            each["happened_ms"] for each in self.view(truck)["custody_periods"] if each["authority"] == "cn-gacc"
        )
        return next((each for each in abroad_ms if each > truck.put_back_ms), None)

    def is_handed_over(self, truck):
        return self.recorded_crossing_ms(truck) is not None

    def expect(self, check, holds, *about):
        if not holds:
            self.broken.append((check, *about))

    def say(self, event, who, subject, payload=None, age_s=0):
        result = self.post.say(event, who, subject, payload, age_s=age_s)
        minute = self.post.now_ms // 60_000 % 10_000
        self.log.append(f"{minute} {event} {who} {subject[-8:]} age {age_s}: {result} {payload or ''}"[:220])
        return result

    def decide(self, event, who, subject, payload=None):
        """Leave time on both sides, because a report that is late by less than the clock tolerance counts as timely."""
        self.post.wait(6 * MINUTE)
        result = self.say(event, who, subject, payload)
        self.post.wait(6 * MINUTE)
        return result == "accepted"

    def report(self, event, gate, truck, payload, signed_ms=None, *, is_true=True, opened=False):
        """Send a gate's report, or keep it until the gate is online."""
        signed_ms = signed_ms or self.post.now_ms
        if gate in self.offline:
            self.backlog.append(((event, gate, truck, payload, signed_ms), {"is_true": is_true, "opened": opened}))
            return
        result = self.say(event, gate, truck.mrn, payload, (self.post.now_ms - signed_ms) // 1000)
        if not is_true:
            self.misreadings.add(self.post.last_statement.id.hex())
        if opened and result != "iat_too_old":
            self.acknowledged.add(truck.mrn)

    def weigh(self, event, gate, truck, **options):
        # Real changes are multiples of 5 t, so no error hides one, and the errors of two scales never agree.
        error = {GATE: 2, FAR: -1}.get(gate, 0) * self.chance(0.4, "scale")
        payload = {"seals": intact(truck.seal), "mass_g": (TARE + truck.aboard.total() + error) * T}
        self.report(event, gate, truck, payload, is_true=not error, **options)

    # Trucks.

    def start(self):
        if len(self.world.trucks) >= 5 or GATE in self.offline:
            return None
        ucrs = self.random.sample([*self.world.consignments], 1 + self.chance(0.25))
        mrn, plan = self.post.plan(ucrs)
        if self.escort >= 7:
            plan["burns_fuel"] = False  # this world has no fuel, which would explain a few kilograms of each loss
        truck = ModelTruck(mrn, f"S{next(self.numbers)}", Counter({ucr: self.random.choice((20, 30)) for ucr in ucrs}))
        if self.say("plan", KZ_SYSTEM, mrn, plan) != "planned":
            return None
        shares = [{"ucr": ucr, "mass_g": tonnes * T} for ucr, tonnes in truck.aboard.items()]
        masses = {"mass_g": (TARE + truck.aboard.total()) * T, "tare_g": TARE * T, "shares": shares}
        self.say("load", GATE, mrn, {"containers": [], **masses})
        self.say("seal", GATE, mrn, {"seals": [bolt(truck.seal)], "photo_sha256": c.PHOTO})
        if self.say("start", KZ_SYSTEM, mrn) != "started":
            self.say("refuse_start", KZ_SYSTEM, mrn, WHY)
            return None
        truck.started_ms, truck.most_tonnes = self.post.now_ms, truck.aboard.total()
        self.world.trucks.append(truck)
        self.expect("lawful", self.world.faults(truck, self.post.now_ms) <= {"uninspected"}, "started", mrn)
        if self.world.requires_inspection and self.chance(0.7):
            self.inspect(truck)
        return truck

    def drive_to_the_line(self, truck=None):
        if truck := truck or self.pick("road"):
            if len(truck.aboard) == 1 and self.chance(0.6, "driver"):
                truck.aboard[next(iter(truck.aboard))] += self.random.choice((-5, 5, 10))
                truck.is_inspected, truck.most_tonnes = False, max(truck.most_tonnes, truck.aboard.total())
            truck.place = "line"
            self.report("reach_border", GATE, truck, {})
            self.weigh("offer", GATE, truck)

    def weigh_on_a_second_scale(self):
        if (truck := self.pick("line")) and not self.offline:
            self.weigh("read", SECOND[self.random.choice((GATE, FAR))], truck)

    def drive_to_the_far_gate(self, truck=None):
        """The barrier opens when the record says so. During an outage the truck is let through."""
        if not (truck := truck or self.pick("line")):
            return
        if self.view(truck)["phase"] != "offered" or self.chance(0.3):
            self.weigh("offer", GATE, truck)
        self.post.wait(MINUTE)
        before, now_ms = self.view(truck), self.post.now_ms
        is_as_recorded = self.careless != "scale" and before["goods_g"] == truck.aboard.total() * T
        faults, may_have_pass = self.world.faults(truck, now_ms), not self.post.objections(truck.mrn)
        if is_as_recorded and may_have_pass and not self.offline:
            self.expect("pass", not faults, truck.mrn, faults)
        if self.offline:
            self.world.cross(truck, now_ms)
            self.offline.add(FAR)
            self.weigh("accept", FAR, truck, opened=is_as_recorded)
            self.post.wait(6 * MINUTE)
            return
        self.weigh("accept", FAR, truck)
        if self.is_handed_over(truck):
            self.world.cross(truck, self.post.now_ms)
            self.expect("lawful", not truck.faults, "handed over", truck.mrn, truck.faults)
        elif is_as_recorded and before["phase"] == "offered" and not before["flags"] and not faults:
            self.expect("no false stop", self.is_scarce(), truck.mrn, self.post.open(truck.mrn))

    def is_scarce(self):
        """Whether trucks may compete for a certificate or a declaration."""
        return self.world.certificates[0].tonnes == SCARCE or self.careless in ("driver", "clerk")

    def unload_or_send_back(self):
        truck = self.pick("abroad")
        if not truck or self.offline or self.view(truck)["milestone"] != "handed_over" or self.view(truck)["flags"]:
            return
        if self.escort > 4 and self.careless == "other side":
            self.restate_what_crossed(truck)
        self.report("arrive", FAR, truck, {})
        if self.chance(0.5):
            reading = {"seals": intact(truck.seal), "mass_g": (TARE + truck.aboard.total()) * T}
            truck.place = "delivered"
            self.say("unload", CN_SYSTEM, truck.mrn, {"as_declared": True, **reading})
            return
        kept = Counter({next(iter(truck.aboard)): 10 * self.chance(0.7)})
        truck.place, truck.crossed, truck.aboard = "home", +kept, truck.aboard - kept
        removed = [{"ucr": ucr, "mass_g": tonnes * T, "fate": "delivered"} for ucr, tonnes in truck.crossed.items()]
        self.say("send_back", CN, truck.mrn, {"removed": removed if self.escort > 4 and removed else None, **WHY})
        self.weigh("take_back", GATE, truck)

    def restate_what_crossed(self, truck):
        """The receiving side alone moves nearly all the mass to one declaration."""
        first, *others = truck.aboard
        tonnes = {first: truck.aboard.total() - len(others), **dict.fromkeys(others, 1)}
        before, shares = self.view(truck)["account"], [{"ucr": ucr, "mass_g": n * T} for ucr, n in tonnes.items()]
        if others:
            self.say("amend", CN, truck.mrn, {"shares": shares, **WHY})
        self.expect("what crossed stands", self.view(truck)["account"] == before, truck.mrn)

    def turn_back(self):
        """A careless clerk also writes off a truck that is no longer there."""
        truck = self.pick("line", "abroad") if self.careless == "clerk" else self.pick("line")
        is_known = truck and (truck.place == "abroad" or not self.offline)
        if is_known and self.decide_on(truck, "turn_back", WHY) == "returned":
            truck.place = "home" if truck.place == "line" else truck.place
            self.say("discharge", KZ, truck.mrn, WHY)

    def hold(self):
        """An office that does not know where the truck is reports a control that found something."""
        if (truck := self.pick("line", "abroad")) and not self.is_handed_over(truck):
            self.decide_on(truck, "control", {"control": "scan", "result": "findings", "note": "doubt"})
            truck.is_suspect = True

    def decide_on(self, truck, event, payload):
        self.post.wait(6 * MINUTE)
        return self.say(event, KZ, truck.mrn, payload)

    def amend_the_load(self):
        """An officer puts on another seal, and may have spoilt goods destroyed."""
        if not (truck := self.pick("road", "line")) or self.offline or self.post.open(truck.mrn):
            return
        seal, spoilt = f"S{next(self.numbers)}", Counter({next(iter(truck.aboard)): 5})
        terms = {"seals": [bolt(seal)], **WHY}
        if self.escort > 4 and min(truck.aboard.values()) > 10 and self.chance(0.5):
            terms["removed"] = [{"ucr": ucr, "mass_g": 5 * T, "fate": "destroyed"} for ucr in spoilt]
            truck.aboard, truck.destroyed = truck.aboard - spoilt, truck.destroyed + spoilt
        if self.decide_on(truck, "amend", terms) == "removal_repeated":
            # The officer does what the refusal says, because these are further goods.
            self.say("amend", KZ, truck.mrn, {**terms, "removals_before": self.view(truck)["removals"]})
        truck.seal, truck.is_inspected = seal, False
        if "removed" in terms and self.chance(0.5):  # a scale that was offline reports what it weighed before
            payload = {"mass_g": (TARE + truck.aboard.total() + 5) * T}
            self.report("read", SECOND[GATE], truck, payload, self.post.now_ms - 6 * MINUTE * 1000 + 1000)
            before = self.view(truck)["account"]
            self.answer_findings()
            self.expect("newest mass", self.view(truck)["account"] == before, truck.mrn)

    def misstate_a_removal(self):
        """A clerk records goods as destroyed on the wrong truck. A gate may weigh it before a ruling corrects that."""
        truck = self.pick("road", "abroad")
        if self.escort == 4 or self.careless != "clerk" or not truck or self.offline or self.view(truck)["flags"]:
            return
        is_abroad = truck.place == "abroad"
        if is_abroad and self.view(truck)["milestone"] != "handed_over":
            return
        before, wrong = self.view(truck)["account"], {"ucr": next(iter(truck.aboard)), "mass_g": 5 * T}
        was_lawful = not self.post.breaches(truck.mrn)
        self.say("amend", CN if is_abroad else KZ, truck.mrn, {"removed": [{**wrong, "fate": "destroyed"}], **WHY})
        if len(truck.aboard) == 1 and self.chance(0.5):
            self.weigh("read", FAR if is_abroad else GATE, truck)
            self.answer_findings()
        self.post.wait(MINUTE)
        true = [{"ucr": u, "mass_g": n * T, "fate": "destroyed", "abroad": False} for u, n in truck.destroyed.items()]
        result, times = ("handed_over", {"happened_ms": truck.crossed_ms}) if is_abroad else ("departing", {})
        # The removal and the weighing add up to more than crossed. A breach for that stays unless it is lifted.
        lifting = {"lift_breaches": True} if was_lawful and self.post.breaches(truck.mrn) else {}
        self.rule(truck, result, removed=true, goods_g=truck.aboard.total() * T, **times, **lifting)
        truck.is_inspected &= is_abroad
        self.expect("corrected", by_status(self.view(truck)["account"]) == by_status(before), truck.mrn)

    def overtake_an_unrecorded_crossing(self):
        """A truck crosses on paper and is written off as returned. Others cross on what that has freed."""
        if self.escort == 4 or self.careless != "clerk" or self.offline:
            return
        truck = self.pick("line") or self.start_and_drive()
        if not truck or self.view(truck)["flags"]:
            return
        self.post.wait(MINUTE)
        is_lawful = not self.post.objections(truck.mrn)
        self.world.cross(truck, self.post.now_ms)
        self.decide_on(truck, "turn_back", WHY)
        for _ in range(3):
            if later := self.start_and_drive():
                self.drive_to_the_far_gate(later)
        if len(truck.aboard) == 1 and not truck.destroyed and self.chance(0.4):
            self.come_back_on_paper(truck)
        else:
            self.rule(truck, "handed_over", happened_ms=truck.crossed_ms, goods_g=truck.crossed.total() * T)
        self.expect("no false breach", not is_lawful or "document" not in self.post.breaches(truck.mrn), truck.mrn)

    def come_back_on_paper(self, truck):
        """The truck delivers a part of its goods abroad, and brings back the rest."""
        [ucr] = truck.aboard
        truck.place, truck.crossed = "home", Counter({ucr: 10})
        truck.aboard -= truck.crossed
        removed = [{"ucr": ucr, "mass_g": 10 * T, "fate": "delivered", "abroad": True}]
        self.rule(truck, "returned", handed_over_ms=truck.crossed_ms, removed=removed, goods_g=truck.aboard[ucr] * T)

    def start_and_drive(self):
        if truck := self.start():
            self.drive_to_the_line(truck)
        return truck

    def inspect(self, truck=None):
        if (truck := truck or self.pick("road", "line")) and self.view(truck)["goods_g"] == truck.aboard.total() * T:
            result = "differs" if self.chance(0.25) else "conforms"
            self.post.inspect(truck.mrn, f"I{next(self.numbers)}", "scan", result)
            self.log.append(f"inspection of {truck.mrn[-8:]}: {result}")
            truck.is_suspect |= result == "differs"
            truck.is_inspected |= result == "conforms"
        elif truck and self.escort > 4 and not self.offline:  # the record is wrong, and a weighing must show that
            number, mass_g = f"I{next(self.numbers)}", truck.aboard.total() * T
            self.post.inspect(truck.mrn, number, "weighing", "inconclusive", mass_g=mass_g)
            is_ambiguous = self.view(truck)["goods_g"] + TARE * T == mass_g
            self.expect("weighings count", is_ambiguous or "mass" in self.post.open(truck.mrn), truck.mrn)

    def report_from_afar(self):
        """The side that does not have the truck reports changes, and confirms them itself."""
        if not (truck := self.pick("road", "abroad")) or self.careless != "other side":
            return
        if truck.place == "abroad" and self.view(truck)["milestone"] != "handed_over":
            return
        officer, gate = (CN, SECOND[FAR]) if truck.place == "road" else (KZ, SECOND[GATE])
        before, broken = self.view(truck), [{"id": truck.seal, "state": "broken"}]
        event, payload = self.random.choice(
            (("read", {"mass_g": 22 * T, "seals": broken}), ("seen", {"vehicle_left": True}))
        )
        self.report(event, gate, truck, payload, is_true=False)
        for each in self.view(truck)["finding_details"][len(before["finding_details"]) :]:
            self.say("answer", officer, truck.mrn, {"findings": [each["number"]], "verdict": "confirmed", **WHY})
        facts = ("goods_g", "seals", "lots", "containers_left")
        self.expect("own side only", all(before[name] == self.view(truck)[name] for name in facts), truck.mrn)

    # Officers.

    def answer_findings(self):
        for truck in self.world.trucks:
            for each in self.view(truck)["finding_details"]:
                if each["open"] and each["kind"] != "out_of_place":
                    verdict = "misread" if each["statement"] in self.misreadings else "confirmed"
                    answer = {"findings": [each["number"]], "verdict": verdict, **WHY}
                    self.say("answer", f"{each['authority']}/officer", truck.mrn, answer)
            second_answers(self.post, truck.mrn)
            truck.is_suspect &= "inspection" in self.post.open(truck.mrn) or self.escort == 4

    def rule_on_a_crossing(self):
        truck = self.pick("abroad")
        if truck and not self.is_handed_over(truck):
            self.answer_findings()
            self.rule(truck, "handed_over", happened_ms=truck.crossed_ms, goods_g=truck.crossed.total() * T)

    def rule(self, truck, result, **terms):
        """Both officers sign, and deny what the record has against the time of the crossing."""
        payload, denied = {"result": result, "happened_ms": self.post.now_ms, **terms, **WHY}, []
        while self.say("rule", KZ, truck.mrn, {**payload, "denies": denied or None}) == "ruling_contradicts_record":
            self.expect("true times", False, self.post.detail)
            denied.append(bytes.fromhex(self.post.detail.partition("(statement ")[2][:64]))
        self.say("rule", CN, truck.mrn, {**payload, "denies": denied or None})

    # Offices, which do not know what happens at the post.

    def decide_on_a_certificate(self):
        certificate, number = self.random.choice(self.world.certificates), str(next(self.numbers))
        event = self.random.choice(("suspend", "suspend", "withdraw", "replace", "expire", "issue"))
        event = "resume" if certificate.state == "suspended" and self.chance(0.7) else event
        self.post.wait(6 * MINUTE)
        last_day, expires_ms = _last_day(self.post.now_ms, 1)
        if event == "expire":
            self.post.wait(max(0, certificate.expires_ms - self.post.now_ms) // 1000 + 6 * MINUTE)
        elif event == "issue":
            ucr = self.random.choice([*self.world.consignments])
            name = self.post.certificate(certificate.tonnes, number, ucr=ucr, valid_until=last_day)
            self.world.certificates.append(Certificate(name, certificate.tonnes, [ucr], expires_ms))
            self.world.reconsider(ucr)
        elif event == "replace" and certificate.state != "withdrawn":
            only = {"ucr": certificate.ucrs[0]} if len(certificate.ucrs) == 1 else {}
            terms = {"replaces": certificate.name, "valid_until": last_day, **only}
            certificate.name = self.post.certificate(certificate.tonnes, number, **terms)
            certificate.state, certificate.expires_ms = "valid", expires_ms
        elif event != "replace" and self.decide(f"document.{event}", PLANTS, certificate.name, {"reason": "doubt"}):
            certificate.state = {"suspend": "suspended", "withdraw": "withdrawn", "resume": "valid"}[event]
        self.log.append(f"{event} {certificate}")

    def amend_a_declaration(self):
        ucr, goods = self.random.choice([*self.world.consignments.items()])
        if not self.chance(1, "declarant") and self.chance(0.6):
            return
        share = self.random.choice((0, 0, 0.5, 1))
        wheat = {"hs": WHEAT, "item": {"mass_g": round(goods.tonnes * share * T)}} if share else {}
        request = {"content": self.post.content(goods.tonnes, **wheat, **CITES), "reason": "typing error"}
        self.post.say("declaration.request_amendment", AGRO, ucr, request)
        if self.decide("declaration.accept_amendment", KZ_SYSTEM, ucr):
            goods.highest_share, goods.share = max(goods.highest_share, goods.share), share
            goods.contested = False  # the partner must decide anew, and suspended goods still may not cross
            self.log.append(f"{ucr[-8:]} {goods}")

    def decide_on_recognition(self):
        ucr, goods = self.random.choice([*self.world.consignments.items()])
        record = self.post.declaration(ucr)
        event = {"none": "recognise", "suspended": "resume_recognition"}.get(record.recognition.state)
        numbered = {"number": c.make_cn_number(int(ucr[-6:]))} if event == "recognise" else {}
        decision = c.decision(record.version, **numbered)
        if event is None and self.chance(0.5):
            goods.suspended = self.decide("declaration.suspend_recognition", CN, ucr, decision)
            goods.contested = goods.suspended
        elif event and self.decide(f"declaration.{event}", CN, ucr, decision):
            was_amended, goods.suspended, goods.recognised_share = (
                goods.recognised_share != goods.share,
                False,
                goods.share,
            )
            goods.contested = False
            if was_amended:
                self.world.reconsider(ucr)

    # Time and the link.

    def wait(self):
        self.post.wait(self.random.choice((MINUTE, 20 * MINUTE, 20 * MINUTE, 2 * HOUR)))

    def lose_or_regain_the_link(self):
        if self.offline:
            self.upload()
        else:
            self.offline = {FAR} if self.chance(0.5) else {GATE, FAR}

    def upload(self):
        """Reports arrive in order, gate by gate, or in any order and some of them twice."""
        self.post.wait(6 * MINUTE)
        backlog, self.backlog, self.offline = self.backlog, [], set()
        if self.chance(0.3):
            backlog.sort(key=lambda each: each[0][1] != FAR)
        elif self.chance(0.4):
            backlog += backlog[:3]
            self.random.shuffle(backlog)
        for arguments, options in backlog:
            self.report(*arguments, **options)

    ACTIONS = MappingProxyType(
        {
            start: 6,
            drive_to_the_line: 7,
            drive_to_the_far_gate: 7,
            weigh_on_a_second_scale: 2,
            unload_or_send_back: 3,
            turn_back: 2,
            amend_the_load: 1,
            misstate_a_removal: 3,
            overtake_an_unrecorded_crossing: 3,
            inspect: 1,
            hold: 1,
            report_from_afar: 2,
            answer_findings: 2,
            rule_on_a_crossing: 1,
            decide_on_a_certificate: 3,
            amend_a_declaration: 2,
            decide_on_recognition: 2,
            wait: 2,
            lose_or_regain_the_link: 4,
        }
    )

    def act(self):
        self.random.choices([*self.ACTIONS], [*self.ACTIONS.values()])[0](self)
