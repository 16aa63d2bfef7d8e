"""A random day in the yard. Gates report what their scales show, and officers report the truth, sometimes twice.

The officers send only what a version accepts, and follow its advice when it rejects a statement. So every version can
play the same day, and be compared with the model.
"""

import random
from collections import Counter

from tests.support.border_model.yard_world import YardTruck
from tests.support.contracts.customs import second_answers
from tests.support.contracts.documents import PLANTS, WHEAT
from tests.support.contracts.yard import CLOTHES, SEED, cites
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, WHY, MemoryPost

KG = 1000
LOADS = ({WHEAT: 24_000}, {SEED: 20_000}, {WHEAT: 12_000, SEED: 12_000}, {WHEAT: 6_000, SEED: 18_000})
TRUCKS = 4
# Drift and fuel together stay within the tolerance for the lightest load, which is 1.5 % of 12 t.
MOST_DRIFT, MOST_BURNT, LEAST_ABOARD = 100, 70, 12_000


class YardDay:
    def __init__(self, escort, seed):
        self.dice, self.post = random.Random(seed), MemoryPost(escort, phytosanitary="all")
        self.log, self.broken = [f"escort {escort}, seed {seed}"], set()
        self.drift = {GATE: 0, FAR: 0}
        loads = [self.dice.choice(LOADS) for _ in range(TRUCKS)]
        papers = [{hs: self._certify(f"{n}-{hs}", hs, kg) for hs, kg in load.items()} for n, load in enumerate(loads)]
        declared = sum(map(Counter, loads), Counter())
        numbers = [name.rpartition("/")[2] for each in papers for name in each.values()]
        goods = [{"hs": hs, "description": "goods", "mass_g": kg * KG} for hs, kg in declared.items()]
        ucr = self.post.declare(declared.total() / 1000, goods=goods, **cites(*self.dice.sample(numbers, len(numbers))))
        self.trucks = [self._plan(ucr, *each) for each in zip(loads, papers, strict=True)]
        for truck in self.trucks:
            self._start(truck)

    def _certify(self, number, hs, kg):
        return self.post.certificate(kg / 1000, number, goods=[{"hs": hs[:4]}])

    def _plan(self, ucr, items, certificates):
        plate = f"KZ/{self.dice.randrange(10**6)}A"
        truck = YardTruck(self.post.trip(ucr, "planned", vehicle=plate), ucr, items, certificates, plate, 15_000)
        for name in certificates.values():
            self.post.say("document.present", KZ, name, {"mrn": truck.mrn})
        return truck

    def _start(self, truck):
        loaded = {"containers": [], "mass_g": truck.gross() * KG, "tare_g": truck.tare * KG}
        shares = [{"ucr": truck.ucr, "hs": hs, "mass_g": kg * KG} for hs, kg in truck.items.items()]
        if self.say("load", GATE, truck, loaded | {"shares": shares}) != "loaded":
            self.say("load", GATE, truck, loaded)
        del self.post._steps[truck.mrn][0]
        self.post.on(truck.mrn, "at_border")

    def say(self, event, who, truck, payload):
        result = self.post.say(event, who, truck.mrn, payload)
        self.log.append(f"{truck.mrn[-4:]} {event} {payload}: {result} {self.post.detail or ''}")
        return result

    def enter(self, event, truck, payload):
        """An officer of the side that has the truck sends a statement, and sometimes presses the button again."""
        for _ in range(self.dice.choice((1, 1, 2))):
            self.say(event, self.officer(truck), truck, payload | WHY)

    def expect(self, check, holds, *shown):
        if not holds:
            self.broken.add(check)
            self.log.append(f"BROKEN {check}: {shown}")

    @staticmethod
    def officer(truck):
        return CN if truck.place in ("abroad", "delivered") else KZ

    def reading(self, truck, scale=None):
        scale = scale or (FAR if truck.place == "abroad" else GATE)
        read = self.post.weighed(truck.mrn, (truck.gross() + self.drift[scale]) / 1000, vehicle=truck.plate)
        return scale, read | self.dice.choice(({}, {"tare_g": (truck.tare - truck.burnt) * KG}))

    def weigh_exactly(self, truck, **more):
        """An officer's check of a difference, on a calibrated scale."""
        gross = {"mass_g": (truck.aboard + truck.tare) * KG, "tare_g": truck.tare * KG}
        self.say("read", self.officer(truck), truck, gross | more)

    def confirm(self, truck):
        if self.post.open(truck.mrn):
            self.log.append(f"{truck.mrn[-4:]} confirms {self.post.open(truck.mrn)}")
            self.post.answer(self.officer(truck), truck.mrn)

    def act(self):
        self.drift = {scale: self.dice.randint(-MOST_DRIFT, MOST_DRIFT) for scale in self.drift}
        if moving := [each for each in self.trucks if each.place in ("line", "abroad")]:
            truck = self.dice.choice(moving)
            truck.burnt = min(MOST_BURNT, truck.burnt + self.dice.randint(0, 40))
            actions = (self.pass_a_scale, self.lose, self.remove, self.change_tractor, self.find_pests)
            self.dice.choices((*actions, self.go_on), (3, 2, 3, 2, 1, 4))[0](truck)

    def pass_a_scale(self, truck):
        scale, read = self.reading(truck)
        self.say("read", scale, truck, read)
        self.expect("no needless finding", not self.post.open(truck.mrn), truck)

    def _some_goods(self, truck):
        # Two equal removals would be one that is entered twice.
        kg = 1000 + 10 * len(self.log)
        return min(kg, 3000 + len(self.log)) if truck.aboard >= LEAST_ABOARD + 4000 else 0

    def lose(self, truck):
        if kg := self._some_goods(truck):
            truck.gone["lost", truck.place == "abroad"] += kg
            self.weigh_exactly(truck)
            self.confirm(truck)

    def remove(self, truck):
        """Goods are destroyed or seized. A scale may show that before or after the officer reports it."""
        if not (kg := self._some_goods(truck)):
            return
        abroad = truck.place == "abroad"
        fate = self.dice.choice(("destroyed", "seized")) if self.post.view(truck.mrn)["removals"] else "destroyed"
        # Beside an unexplained loss, only a weighing can tell that these are further goods.
        is_weighed_first = truck.gone["lost", abroad] or self.dice.random() < 0.5
        hs = max(truck.items, key=lambda each: truck.items[each] - truck.removed[each] + self.dice.randint(0, 9000))
        truck.gone[fate, abroad] += kg
        truck.removed[hs] += kg
        if is_weighed_first:
            self.weigh_exactly(truck)
            self.confirm(truck)
        removal = {"ucr": truck.ucr, "mass_g": kg * KG, "fate": fate}
        if self.say("amend", self.officer(truck), truck, {"removed": [removal | {"hs": hs}], **WHY}).startswith(
            "payload"
        ):
            self.enter("amend", truck, {"removed": [removal]})
        elif self.dice.random() < 0.3:
            self.enter("amend", truck, {"removed": [removal | {"hs": hs}]})

    def change_tractor(self, truck):
        """Nobody reports it, until a gate sees another plate and tare."""
        truck.plate, truck.burnt = f"KZ/{self.dice.randrange(10**6)}B", 0
        truck.tare = self.dice.choice([each for each in (13_000, 15_000, 17_000) if each != truck.tare])
        self.weigh_exactly(truck, vehicle=truck.plate)
        self.confirm(truck)
        if self.post.open(truck.mrn):
            self.enter("amend", truck, {"vehicle": truck.plate})
            self.confirm(truck)
        if self.post.open(truck.mrn) or self.dice.random() < 0.3:
            self.enter("amend", truck, {"tare_g": truck.tare * KG})

    def find_pests(self, truck):
        truck.has_pests = True
        if truck.place == "abroad":
            self.say("send_back", CN, truck, {"reason_code": "health"})
            self.say("take_back", GATE, truck, self.reading(truck, GATE)[1])
        else:
            name = self.dice.choice([*truck.certificates.values()])
            self.post.do("document.withdraw", PLANTS, name, {"reason": "pests"})
            self.expect("pests stay at home", not self._cross(truck), truck)
            self.say("turn_back", KZ, truck, {"reason_code": "health"})
        truck.place = "home"
        self.enter("discharge", truck, {})

    def _cross(self, truck):
        self.say("offer", GATE, truck, self.reading(truck, GATE)[1])
        return self.say("accept", FAR, truck, self.reading(truck, FAR)[1]) == "handed_over"

    def go_on(self, truck):
        if truck.place == "line":
            self.expect("no needless finding", self._cross(truck), truck)
            truck.place = "abroad"
            return
        truck.undeclared = self.dice.choice((0, 0, 5000))
        self.say("unload", CN, truck, self.reading(truck)[1] | {"as_declared": not truck.undeclared})
        truck.place = "delivered"
        if truck.undeclared:
            found = [{"ucr": truck.ucr, "hs": CLOTHES, "mass_g": truck.undeclared * KG}]
            for _ in range(self.dice.choice((1, 2))):
                self.say("discrepancy", CN, truck, {"findings": ["clothes"], "by_declaration": found})
            if self.say("discharge", CN, truck, WHY) != "discharged":
                self.post.rule(truck.mrn, "delivered")
                self.enter("discharge", truck, {})

    def check(self):
        post = self.post
        for truck in self.trucks:
            second_answers(post, truck.mrn)
            view = post.view(truck.mrn)
            told = {name.removesuffix("_g"): g / KG for name, g in view["balance"].items() if g and name != "basis"}
            self.expect("account", told == truck.account(), truck, told)
            self.expect("plate", view["vehicle"] == truck.plate, truck, view["vehicle"])
            is_over = truck.place in ("delivered", "home")
            self.expect("no dead end", (view["state"] == "discharged") == is_over, truck, view["state"])
            for name, kg in truck.certified().items():
                is_right = abs(post.used(name) * 1000 - kg) < 1 + truck.uncertainty()
                self.expect("certificates", is_right, truck, name, post.used(name))
        ended = [each for each in self.trucks if each.place in ("delivered", "home")]
        exported = sum(each.crossed - each.undeclared for each in ended)
        self.expect("exports", round(post.exported(self.trucks[0].ucr) * 1000) == exported, exported)
