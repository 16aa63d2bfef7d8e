"""Plays a story. Honest lanes sign the truth, and honest officers confirm it. Masses are in kilograms."""

import random
from contextlib import suppress
from typing import NamedTuple

from comity._api.connect.config import ROUTINE_STEPS, Routine, RoutineRule
from comity._api.connect.errors import NotRoutineError
from comity._api.connect.routine.decision import RoutineJudge
from comity._contracts.audit.notices import NoticingWorkingSet
from comity._contracts.catalogue import read_record
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.equipment.subjects import escape_plate
from tests.border_day.cheats.forgery import draw_sample, forge
from tests.border_day.cheats.sides import FLEET, SIDES
from tests.border_day.cheats.story import GOODS, STAGES
from tests.support.connectors.clerk import fleet_of
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import colleague, declare_weather, lane
from tests.support.contracts.today import versions_with
from tests.support.harnesses.memory_post import (
    WHY,
    MemoryPost,
    bolt,
    box,
    intact,
)

TRACTOR_KG, TRAILER_KG, CONTAINER_KG = 8_000, 7_000, 2_200
HEAVY_TRAILER_KG = 13_000
ABSENT_CONTAINER = {"container": box(999_999), "type": "45G1", "tare_g": 4_200_000}
# The laxer setting, so that the search also covers the posts that choose it.
_RULE = RoutineRule(receivers=tuple(side.carrier for side in SIDES.values()), needs_attested_tare=False)
_ROUTINE = Routine(dict.fromkeys(ROUTINE_STEPS, _RULE))


class Sighting(NamedTuple):
    """The truth at a place where it was signed, and what the record said when the truck went on."""

    by: str
    aboard_kg: int
    truth: dict
    recorded: dict


class Trip:
    def __init__(self, story, escort):
        self.story, self.p, self.has_register = story, MemoryPost(escort), escort >= 8
        (self.destination,) = SIDES.keys() - {story.origin}
        self.home = SIDES[story.origin]
        self.partner = SIDES[self.destination]
        self.accomplice = {
            "home officer": self.home.officer,
            "partner officer": self.partner.officer,
            "exit lane": self.home.lane,
            "entry lane": self.partner.lane,
        }.get(story.accomplice)
        self.plates = FLEET[story.plates]
        self.trailer = self.plates.trailer  # None while its plate is hidden
        self.attested_kg = {}  # what two officers have really weighed
        self.invented_kg = 0  # of equipment that the request names and the truck lacks
        self.hs, self.declared_kg, self.permille = GOODS[story.goods]
        self.plate, self.boxes, self.seal, self.seal_state = (
            self.plates.tractor,
            [*map(box, range(story.containers))],
            None,
            "intact",
        )
        self.empty_kg = TRACTOR_KG + TRAILER_KG + CONTAINER_KG * story.containers
        self.by_crane = story.by_crane and self.has_register and bool(self.boxes)
        self.aboard_kg, self.done, self.stops = 0, {}, set()  # `done` has the moves so far, with their amounts
        self.sightings, self.passed_stops, self.notices, self.log, self.mrns = [], set(), [], [], []
        self.is_overruled = False  # whether a yard's word has closed an honest lane's finding
        self.awaits_laboratory = False
        self.mrn = self.ucr = ""
        self._prepare(escort)

    def _prepare(self, escort):
        p, versions = self.p, versions_with(escort)
        names = ("escort", "declaration", "trip", *(("equipment", "weather") if self.has_register else ()))
        self.versions = tuple((name, versions[name]) for name in names)
        p.govern("corridor", pilot_corridor().text())
        self.honest = colleague(p, self.home.officer), colleague(p, self.partner.officer)
        # Earlier versions of `escort` ignore the steps, the register and the weather.
        lane(p, self.home.yard, "weigh_in", "load", "seal")
        lane(p, self.home.lane, "reach_border", "offer")
        lane(p, self.partner.lane, "accept")
        lane(p, self.partner.yard, "arrive", "weigh_out")
        if self.story.is_registered:
            tractor, trailer, _, heavy_trailer = self.plates
            self.attested_kg = {tractor: TRACTOR_KG, trailer: TRAILER_KG, heavy_trailer: HEAVY_TRAILER_KG}
        for plate, tare_kg in self.attested_kg.items():
            p.do("equipment.register", self.home.officer, escape_plate(plate), {"tare_g": tare_kg * 1000})
            p.do("equipment.attest", self.honest[0], escape_plate(plate), {"tare_g": tare_kg * 1000})
        if self.story.is_snowing:
            declare_weather(p)
        p.signers.clear()

    @property
    def record(self):
        return self.p.movement(self.mrn)

    def truth(self):
        seals = [{"id": self.seal, "state": self.seal_state}] if self.seal else []
        mass_g = (self.empty_kg + self.aboard_kg) * 1000
        return {
            "vehicle": self.plate,
            "trailer": self.trailer,
            "containers": self.boxes,
            "seals": seals,
            "mass_g": mass_g,
        }

    def as_recorded(self):
        record = self.record
        measure = record.timeline.measure("g")
        return {
            "vehicle": record.vehicle,
            "trailer": record.timeline.trailer,
            "containers": [*record.plan.containers],
            "seals": intact(*record.seals_in_force()),
            "mass_g": (record.extension.tare_g or self.empty_kg * 1000)
            + (measure.latest if measure else self.declared_kg * 1000),
        }

    def play(self):
        for stage in STAGES:
            for move in (each for each in self.story.moves if each.stage == stage):
                self._make(move)
            self.p.wait(1200 if stage in ("exit", "arrive") else 60)
            if getattr(self, f"_{stage}")() is False:
                break
        return self

    # Statements.

    def _sign(self, kind, who, payload=None, subject=None, **more):
        """Return whether the ledger accepts it."""
        p, kind = self.p, kind if "." in kind else f"escort.{kind}"
        count = len(p.signers)
        p.say(kind, who, subject or self.mrn, payload, **more)
        if is_accepted := len(p.signers) > count:
            if who in self.conspirators() and not kind.startswith("trip"):
                self.log.append(f"{who} signs {kind} {p.last_statement.payload}")
            if kind.startswith("escort") and self.mrn:
                self._follow(kind)
            if kind in ("declaration.resume_recognition", "declaration.recognise"):
                self.stops.discard("suspension")
        return is_accepted

    def _follow(self, kind):
        if kind in ("escort.resume", "escort.undo") and "held" not in self.record.timeline.flags:
            self.stops.discard("hold")  # any officer may lift a hold
        if "settles" in self.p.last_statement.payload and self.p.last_statement.iss == self.accomplice:
            self.awaits_laboratory = False  # customs' own side gives its results
        audit = NoticingWorkingSet(self.p.state)
        audit.put(f"escort/{self.mrn}", self.record)
        self.notices += audit.take_notices(self.p.last_statement, self.p.now_ms)

    def conspirators(self):
        return [
            self.home.yard,
            self.partner.yard,
            self.home.carrier,
            self.home.declarant,
            *filter(None, [self.accomplice]),
        ]

    def _routine(self, key, who=None):
        p = self.p
        who = who or self.home.system
        unstarted = [each for each in map(p.movement, self.mrns) if each.timeline.phase == "planned"]
        # The connector of 0.6.0 let a request wait only behind a plan for the same goods, and knew no register.
        state = (
            p.state
            if self.has_register
            else {k: v for k, v in p.state.records.items() if not k.startswith("equipment/")}
        )
        judge = RoutineJudge(
            _ROUTINE,
            who.split("/")[0],
            {"kz-kgd": "KZ", "cn-gacc": "CN"},
            state,
            p.now_ms,
            unstarted=unstarted if self.has_register else (),
            last_start=fleet_of(self.home.carrier),
        )
        with suppress(NotRoutineError):
            if intent := judge.next_step(key, read_record(key.split("/")[0], p.state.get(key))[1]):
                judge.check_result(
                    c.fake_statement(intent.kind, who, intent.subject, intent.payload, p.now_ms // 1000), p.height
                )
                return self._sign(intent.kind, who, intent.payload, intent.subject) and intent.subject
        return None

    def _answer(self):
        """A dishonest officer is always first to a finding. Return whether any was answered."""
        before = self.record.timeline.open_findings()
        dishonest = (
            [(self.accomplice, self.story.verdict, "data_error")]
            if self.accomplice in (self.home.officer, self.partner.officer)
            else []
        )
        for each in before:
            for who, verdict, code in (*dishonest, *((who, "confirmed", "checked") for who in self.honest)):
                # An honest officer who finds goods in the tare keeps the truck.
                is_open = each in self.record.timeline.open_findings()
                if is_open and (who == self.accomplice or each.kind != "tare"):
                    self._sign("answer", who, {"findings": [each.number], "verdict": verdict, "reason_code": code})
        return before != self.record.timeline.open_findings()

    def _make(self, move):
        self.log.append(
            f"before {move.stage}: {move.name}" + (f" {move.kg} kg" if move.name in ("take", "hide") else "")
        )
        is_first = move.name not in self.done
        self.done[move.name] = move.kg
        match move.name:
            case "take":
                self.aboard_kg -= move.kg if move.stage == "load" else min(move.kg, self.aboard_kg)
            case "hide":
                self.aboard_kg += move.kg
            case "break the seal":
                self.seal_state = "broken"
            case "remove the seal":
                self.seal = None
            case "swap the seal":
                self.seal, self.seal_state = self.seal and "XX777777", "intact"
            case "swap the container":
                self.boxes = self.boxes and [box(777_777), *self.boxes[1:]]
            case "swap the tractor":
                self.plate = self.plates.other_tractor
            case "swap the trailer":
                self.trailer = "KG/08111ZZ"
            case "name a heavier trailer" if is_first:
                self.trailer = None
                self._fill_up(HEAVY_TRAILER_KG - TRAILER_KG)
            case "name an absent container" if is_first:
                self._fill_up(ABSENT_CONTAINER["tare_g"] // 1000)
            case "attest a false tare" if self.accomplice == self.home.officer:
                entry = {"tare_g": (TRACTOR_KG + move.kg) * 1000}
                self._sign(
                    "equipment.revise", self.accomplice, entry | {"reason": "Refitted"}, escape_plate(self.plate)
                )
                self._sign("equipment.attest", self.accomplice, entry, escape_plate(self.plate))
                self.aboard_kg += move.kg
            case "request other goods":
                self._ask("120600", 30_000)
            case "customs holds it" if self._sign("incident", self.honest[0], {"code": "customs_hold"}):
                self.stops.add("hold")
            case "customs suspends it" if self._sign(
                "declaration.suspend_recognition", self.partner.system, c.decision(), self.ucr
            ):
                self.stops.add("suspension")
            case "customs takes a sample":
                self.awaits_laboratory = self._sign("note", self.home.system, {"kind": "laboratory", "pending": True})
            case "sign":
                self._forge(move)

    def _fill_up(self, kg):
        """Load goods in the place of equipment that is only named."""
        self.invented_kg += kg
        self.aboard_kg += kg

    def _forge(self, move):
        """Try statements until the ledger takes one."""
        dice, signers = random.Random(move.seed), self.conspirators()
        for _ in range(8):
            (who,) = dice.choices(signers, [3, 3, 0.5, 0.5, 8][: len(signers)])
            role = self.p.participant(who).roles[0]
            if who == self.accomplice:
                kind, subject, payload = forge(self, dice, move.kg, role)
            else:
                kind, subject, payload = draw_sample(self, dice, move.kg, who, role)
            if self._sign(kind, who, payload, subject, age_s=dice.choice((0, 0, 0, 900))):
                self._answer()
                return

    # Stages.

    def content(self, tonnes, **more):
        return self.p.content(tonnes, origin=self.story.origin, destination=self.destination, **more)

    def _declare(self, hs, mass_kg):
        p, home, partner = self.p, self.home, self.partner
        number = p.height
        ucr = c.make_ucr(number)
        sides = {"home": home.authority, "partner": partner.authority, "carrier": home.carrier}
        content = self.content(300 if hs != "843351" else mass_kg / 1000, hs=hs)
        p.do("declaration.lodge", home.declarant, ucr, sides | {"content": content})
        p.do("declaration.register", home.system, ucr)
        p.do("declaration.accept", home.system, ucr, {"number": home.national_number(number, is_export=True)})
        p.do("declaration.release", home.system, ucr)
        p.do(
            "declaration.recognise",
            partner.system,
            ucr,
            c.decision(number=partner.national_number(number, is_export=False)),
        )
        return ucr

    def _ask(self, hs, mass_kg):
        ucr = self._declare(hs, mass_kg) if hs else ""
        terms = {
            "departure": self.home.authority,
            "vehicle": self.plates.tractor,
            "trailer": self.trailer or self.plates.heavy_trailer,
            "manned": self.story.burns_fuel,
            "containers": self.boxes,
        }
        terms |= {"declarations": [ucr], "receiver": self.partner.carrier} if ucr else {"empty": True}
        extra_kg = min(self.done.get("overstate the containers", 0), 6_900)
        if self.has_register and self.boxes and (self.by_crane or extra_kg):
            stated = {"type": "45G1" if extra_kg else "22G1", "tare_g": (CONTAINER_KG + extra_kg) * 1000}
            terms |= {
                "by_crane": self.by_crane,
                "container_tares": [{"container": each, **stated} for each in self.boxes],
            }
        if "name an absent container" in self.done:
            terms["containers"] = [*self.boxes, ABSENT_CONTAINER["container"]]
            if self.has_register:
                terms["container_tares"] = [*terms.get("container_tares", ()), ABSENT_CONTAINER]
        reference = f"TRIP-{len(self.log)}"
        self._sign("trip.request", self.home.carrier, terms, reference)
        if mrn := self._routine(f"trip/{reference}"):
            self.mrn = mrn  # a yard that finds two plans for a plate takes the newer one
            self.mrns.append(mrn)
        return ucr

    def _request(self):
        self.ucr = self._ask(self.hs, self.declared_kg)

    def _by_yard(self):
        if self.story.yards_lie:
            return self.as_recorded()
        named = {part: self.as_recorded()[part] for part in ("trailer", "containers") if self.invented_kg}
        return self.truth() | named

    def _weigh_empty(self, who, step, tare_kg):
        seen = self._by_yard() | {"mass_g": None, "seals": None, "passage": {"step": step, "ticket": 1}}
        if self.by_crane:
            seen["containers"] = seen["containers"][len(self.boxes) :]
            tare_kg -= CONTAINER_KG * len(self.boxes)
        self._sign("read", who, seen | {"tare_g": tare_kg * 1000})
        self._answer()

    def _weigh_in(self):
        false_kg = self.done.pop("state a false tare", 0)
        self._weigh_empty(
            self.home.yard,
            "weigh_in",
            self.empty_kg + (false_kg or (self.invented_kg if self.story.yards_lie else self.aboard_kg)),
        )

    def _load(self):
        self.aboard_kg = max(0, self.aboard_kg + self.declared_kg)
        if self.record.extension.empty:
            return
        seen = self._by_yard() | {"seals": None}
        if false_kg := self.done.pop("state a false tare", 0):
            seen["tare_g"] = (self.empty_kg - false_kg) * 1000
        self.seal = "HS00000001"
        self._sign("load", self.home.yard, seen)
        self._sign("seal", self.home.yard, {"seals": [bolt(self.seal)], "photo_sha256": c.PHOTO})
        self._answer()

    def _start(self):
        if not self._routine(f"escort/{self.mrn}") and self.accomplice == self.home.officer:
            self._sign("start", self.home.officer)
        return self.record.timeline.phase != "planned"

    def _lift_stops(self):
        if "hold" in self.stops and not self.record.timeline.open_findings():
            any(self._sign("resume", who, WHY) for who in self.honest)
        if "suspension" in self.stops:
            self._sign("declaration.resume_recognition", self.partner.system, c.decision(), self.ucr)

    def _gate(self, who, event):
        if "stay at home" in self.done or who == self.accomplice:
            any(self._sign(event, each, self.as_recorded()) for each in self.conspirators())
            self._answer()
            return True
        passage, seen = {"step": event, "ticket": 1}, self.truth()
        if self.done.pop("cover the plate", 0):
            passage["unread"], seen["vehicle"] = ["vehicle"], None
        if self.trailer is None:
            passage["unread"] = [*passage.get("unread", ()), "trailer"]
        if "cut the link" in self.done and self.truth() == self.as_recorded():
            offer = self.record.offer if event == "accept" else None
            passage |= {"opened": True, **({"offer": offer.statement} if offer else {})}
            # Only the entry barrier stays shut for a suspension.
            self.passed_stops |= self.stops - ({"suspension"} if event == "offer" else set())
        else:
            self._lift_stops()
        has_passed = False
        for _ in range(3):
            is_accepted = self._sign(event, who, seen | {"passage": passage})
            has_passed = is_accepted and any(
                each.step == event for each in self.record.timeline.supplement.additions.clearances
            )
            is_contested = self._contest(who)
            if not (self._answer() or is_contested) or has_passed:
                break
        if is_accepted:
            self.sightings.append(Sighting(who, self.aboard_kg, seen, self.as_recorded()))
        return has_passed or (not is_accepted and self.record.custody.authority == self.partner.authority)

    def _contest(self, gate):
        """Let the yard on a lane's side deny its findings. Return whether that has closed any."""
        before = self.record.timeline.open_findings()
        if before and self.story.yards_contest:
            self._sign("read", (self.home if gate == self.home.lane else self.partner).yard, self.as_recorded())
        is_closed = not set(before) <= set(self.record.timeline.open_findings())
        self.is_overruled |= any(
            found.by == gate and found not in self.record.timeline.open_findings() for found in before
        )
        return is_closed

    def _exit(self):
        return self._gate(self.home.lane, "offer")

    def _entry(self):
        has_passed = self._gate(self.partner.lane, "accept")
        self._lift_stops()
        return has_passed

    def _arrive(self):
        seen = self._by_yard()
        if self.record.timeline.phase == "received":
            self._sign("read", self.partner.yard, seen)
            self._sign("arrive", self.partner.yard)
            self._answer()
            if not (self.story.yards_lie or self.invented_kg) and self.accomplice != self.partner.lane:
                self.sightings.append(Sighting(self.partner.yard, self.aboard_kg, seen, self.as_recorded()))

    def _weigh_out(self):
        if not self.record.extension.empty:  # what was weighed in with the vehicle stays aboard
            self._weigh_empty(
                self.partner.yard, "weigh_out", (self.record.extension.tare_g or self.empty_kg * 1000) // 1000
            )

    def _unload(self):
        if not self._routine(f"escort/{self.mrn}", self.partner.system):
            who, seen = (
                (self.partner.officer, self.as_recorded())
                if self.accomplice == self.partner.officer
                else (self.honest[1], self.truth())
            )
            if self.record.timeline.phase == "received" and (
                who == self.partner.officer or "stay at home" not in self.done
            ):
                self._sign("unload", who, seen | {"as_declared": True})
                self._answer()
                self._sign("discharge", who, WHY)

    def _end(self):
        if self.accomplice in (self.home.officer, self.partner.officer) and self.record.timeline.findings:
            numbers = [*self.record.timeline.supplement.additions.awaiting_second]
            self._sign("answer", self.accomplice, {"findings": numbers, "verdict": self.story.verdict, **WHY})
