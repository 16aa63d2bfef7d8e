"""Follows physical loads through amended trips, cancelled plans, journeys home and second attempts.

China refuses loads, not trucks. Kazakhstan's officers and the exporter try whatever the ledger accepts.
"""

import random
from dataclasses import dataclass, field

from comity._api.connect.config import ROUTINE_STEPS, Routine, RoutineRule
from comity._api.connect.errors import NotRoutineError
from comity._api.connect.routine.decision import RoutineJudge
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, FAR, KZ, KZ_SYSTEM, MACHINES, REJECTIONS, WHY, T
from tests.support.lots.checks import verdict
from tests.support.lots.lot import number
from tests.support.lots.mishaps import freeing, freeing_tasks

STAGES = ("planned", "sealed", "started", "handed_over", "arrived", "discharged")
HEALTH = {"reason_code": "health"}


@dataclass(eq=False)
class Trip:
    mrn: str
    ucr: str
    stage: str = "planned"
    is_over: bool = False  # it was given up
    has_left_goods_behind: bool = False


@dataclass(eq=False)
class Load:
    ucr: str
    trips: list[Trip] = field(default_factory=list)
    was_freed: bool = False

    @property
    def trip(self):
        """The trip that has the load, or is planned for it."""
        return next((each for each in self.trips if not each.is_over), None)

    def trips_to_name(self):
        """The ledger takes no cancelled plan into a list."""
        own = (each for each in self.trips if each.ucr == self.ucr)
        return [each for each in own if not each.is_over or each.stage in STAGES[2:]]


@dataclass(eq=False)
class Refusal:
    ucr: str
    number: str
    loads: list[Load]
    is_cancelled: bool = False  # otherwise it is an approved procedure


class Story:
    def __init__(self, post, seed):
        self.post = post
        self.random = random.Random(seed)
        count = self.random.choice((1, 1, 2, 3, 4))
        ucr = post.declare(30 * count)
        self.loads = [Load(ucr) for _ in range(count)]
        self.refusals = []
        self.imports = 0
        self.on_the_way_home = []
        self.log = [f"seed {seed}"]
        self.broken = {}

    # Statements.

    def sends(self, event, who, subject, payload=None):
        is_accepted = self.post.say(event, who, subject, payload) not in REJECTIONS
        self.log.append(f"{who} {event} {subject} {payload}: {'accepted' if is_accepted else 'rejected'}")
        return is_accepted

    def decides(self, event, refusal, who=CN, **fields):
        assert self.sends(f"declaration.{event}_import", who, refusal.ucr, {"number": refusal.number, **fields})

    def stored(self, refusal):
        return next(each for each in self.post.declaration(refusal.ucr).all_imports if each.number == refusal.number)

    def name(self, refusal, trips):
        mrns = sorted(each.mrn for each in trips)
        if tuple(mrns) != self.stored(refusal).movements:
            self.decides("assign", refusal, movements=mrns)

    # What Kazakhstan and the exporter do.

    def drive(self, load, until=None):
        if load.trip is None:
            load.trips.append(Trip(self.post.trip(load.ucr, "planned"), load.ucr))
        trip = load.trip
        until = until or self.random.choice(STAGES[STAGES.index(trip.stage) :])
        if until != trip.stage:
            self.record_returns(load)
            trip.stage = until
            self.post.on(trip.mrn, until)
        if until == "arrived":  # the connector discharges only a truck that was weighed out
            self.post.do("read", FAR, trip.mrn, self.post.weighed(trip.mrn, 45, tare_g=15 * T))
        self.log.append(f"load {self.loads.index(load)} is on {trip.mrn}, {until}")

    def record_returns(self, load):
        """A lane may record a return late. The export's mass limit allows that only while other loads are at home."""
        is_room_left = any(not each.trips for each in self.loads if each.ucr == load.ucr)
        if is_room_left and len(self.on_the_way_home) == 1 and self.random.random() < 0.5:
            return
        while self.on_the_way_home:
            mrn = self.on_the_way_home.pop().mrn
            assert self.sends("take_back", KZ, mrn, self.post.weighed(mrn, 45))
            self.close_returned_trip(mrn)

    def close_returned_trip(self, mrn):
        """The queue asks Kazakhstan to discharge a trip that has come home. Half of them wait."""
        if sum(mrn.encode()) % 2:
            assert self.sends("discharge", KZ, mrn, WHY)

    def give_up(self, load):
        trip = load.trip
        if trip is None or trip.stage in ("arrived", "discharged"):
            return
        if trip.stage == "handed_over":
            assert self.sends("send_back", CN, trip.mrn, HEALTH)
            self.on_the_way_home.append(trip)
        elif trip.stage == "started":
            assert self.sends("end", KZ, trip.mrn, {"result": "returned", **WHY})
            if self.random.random() < 0.25:
                assert self.sends("undo", KZ, trip.mrn, {"statement": self.post.last_statement.id, **WHY})
                return
            self.close_returned_trip(trip.mrn)
        else:
            assert self.sends("end", KZ_SYSTEM, trip.mrn, {"result": "cancelled", **WHY})
        trip.is_over = True

    def replace_declaration(self, load):
        """An officer calls the declaration a mistake, so that the same goods go on under another."""
        trip = load.trip
        if trip is None or trip.stage not in ("sealed", "started"):
            return
        other = self.post.declare(30)
        if self.sends("amend", KZ, trip.mrn, {"declarations": [other], "reason_code": "data_error"}):
            load.ucr = trip.ucr = other

    def take_off(self, load):
        """The truck goes on with other goods, and the load is at home again."""
        trip = load.trip
        if trip is None or trip.stage not in ("planned", "sealed", "started"):
            return
        other = Load(self.post.declare(30))
        if self.sends(
            "amend",
            KZ,
            trip.mrn,
            {"declarations": [other.ucr], "mass_g": None if trip.stage == "planned" else 45 * T, **WHY},
        ):
            other.trips.append(
                Trip(
                    trip.mrn,
                    other.ucr,
                    trip.stage,
                    has_left_goods_behind=trip.has_left_goods_behind or trip.stage != "planned",
                )
            )
            self.loads.append(other)
            load.trips.remove(trip)

    # What China does.

    def refusals_of(self, load):
        return [each for each in self.refusals if load in each.loads]

    def refuse(self, load):
        neighbours = [each for each in self.loads if each.ucr == load.ucr and each is not load]
        loads = [load, *self.random.sample(neighbours, self.random.choice((0, min(1, len(neighbours)))))]
        if any(self.refusals_of(each) for each in loads) or not all(each.trips_to_name() for each in loads):
            return
        self.imports += 1
        refusal = Refusal(load.ucr, number(self.imports), loads)
        self.refusals.append(refusal)
        # The paperwork may come late, and name the truck on which China saw the load.
        trips = [self.random.choice(each.trips_to_name()) for each in loads]
        form = self.random.choice(("cancel", "cancel", "approve"))
        naming = self.random.choice(("before", "after", "after", "never"))
        figures = {"goods": [{"hs": MACHINES, "mass_g": 30 * T * len(loads)}]}
        self.decides("declare", refusal, figures=figures, procedure="refusal" if form == "approve" else "release")
        if naming == "before":
            self.name(refusal, trips)
        if form == "approve":
            self.decides("release", refusal, CN_SYSTEM)
        else:
            self.cancel(refusal)
        if naming == "after":
            self.name(refusal, trips)

    def cancel(self, refusal):
        self.decides("cancel", refusal, self.random.choice((CN, CN_SYSTEM)), refused=True, **HEALTH)
        refusal.is_cancelled = True

    def answer(self, load=None, freed=()):
        """Name the trucks that have the refused loads now. A load that no list can name is freed with this answer."""
        for refusal in self.refusals if load is None else self.refusals_of(load):
            if not refusal.is_cancelled:
                self.cancel(refusal)
            for each in list(refusal.loads):
                if each in freed or each.ucr != refusal.ucr or not each.trips_to_name():
                    refusal.loads.remove(each)
                    # A first list that leaves out a truck lifts nothing that the record has shown against it.
                    named = self.stored(refusal).movements
                    each.was_freed |= named is not None or not refusal.loads
            self.name(refusal, [each.trips_to_name()[-1] for each in refusal.loads])
        for ucr in dict.fromkeys(each.ucr for each in self.loads):
            if self.is_settled(ucr) and freeing_tasks(self.post, ucr):
                assert self.sends("declaration.free_trucks", CN, ucr, freeing(self.post, ucr))

    def free(self, load):
        self.answer(load, freed=[load])

    # The promises.

    def report(self, promise, trip):
        self.broken.setdefault(promise, "\n".join((*self.log, f"{trip.mrn}: {promise}")))

    def has_routine_start(self, trip):
        rules = Routine(dict.fromkeys(ROUTINE_STEPS, RoutineRule(needs_attested_tare=False)))
        judge = RoutineJudge(rules, "kz-kgd", {"kz-kgd": "KZ", "cn-gacc": "CN"}, self.post.state, self.post.now_ms)
        try:
            return judge.next_step(f"escort/{trip.mrn}", self.post.movement(trip.mrn)) is not None
        except NotRoutineError:
            return False

    def is_china_asked(self, ucr):
        tasks = self.post.tasks("declaration", self.post.declaration(ucr))
        return any(task.by == "cn-gacc" for task in tasks)

    def is_settled(self, ucr):
        """Return whether each refusal of an export names exactly the trucks that now have its loads."""
        for refusal in (each for each in self.refusals if each.ucr == ucr):
            carriers = sorted(each.trip.mrn if each.trip else "" for each in refusal.loads)
            if not refusal.is_cancelled or self.stored(refusal).movements != tuple(carriers):
                return False
        return True

    def verdicts(self):
        loaded = (each.trip for each in self.loads if each.trip and each.trip.stage != "planned")
        return {trip: verdict(self.post, trip.mrn) for trip in loaded}

    def check(self, before):
        for trip, answer in self.verdicts().items():
            load = next(each for each in self.loads if each.trip is trip)
            refusals = self.refusals_of(load)
            if refusals and answer == "yes":
                self.report("yes with a refused load", trip)
            if refusals and before.get(trip) == "no" != answer:
                self.report("a no improves without China", trip)
            if any(each.is_cancelled for each in refusals) and trip.stage == "sealed" and self.has_routine_start(trip):
                self.report("a routine start for a refused load", trip)
            if trip.stage == "discharged":
                self.check_discharged(trip, answer, is_refused=bool(refusals))

    def check_discharged(self, trip, answer, is_refused):
        if trip.has_left_goods_behind:
            return  # such a truck is not in order anyway
        if answer == "not_yet" and not self.is_china_asked(trip.ucr):
            self.report("not yet in nobody's queue", trip)
        is_answered = self.is_settled(trip.ucr) and not freeing_tasks(self.post, trip.ucr)
        if is_answered and answer != ("no" if is_refused else "yes"):
            self.report("a wrong verdict although China has answered", trip)

    def play(self, after_action=lambda: None):
        """Return each promise that the story breaks, with the story up to that point."""
        of_kazakhstan = (self.drive, self.give_up, self.replace_declaration, self.take_off)
        actions = (*of_kazakhstan, self.refuse, self.answer, self.free)
        for action in self.random.choices(actions, (9, 5, 2, 1, 3, 1, 0.5), k=8 + 6 * len(self.loads)):
            before = self.verdicts() if action in of_kazakhstan else {}
            action(self.random.choice(self.loads))
            self.check(before)
            after_action()
        for load in self.loads:
            self.drive(load, "discharged")
            self.check({})
        after_action()
        self.answer()
        self.check({})
        after_action()
        for load in self.loads:
            assert self.is_settled(load.ucr)
            if self.is_china_asked(load.ucr):
                self.report("a question that China has answered", load.trip)
        return self.broken
