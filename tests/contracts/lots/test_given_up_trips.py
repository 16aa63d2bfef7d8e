"""Seeded stories of one export whose trips are given up, checked against a model of what China has refused."""

import random
from dataclasses import dataclass, field

import pytest

from tests.support.harnesses.memory_post import CN, CN_SYSTEM, KZ, KZ_SYSTEM, MACHINES, REJECTIONS, WHY, MemoryPost
from tests.support.lots.checks import own_verdict
from tests.support.lots.lot import Lot

CANCELLATIONS = ({"refused": True}, {}, {"reason_code": "data_error"}, {"reason_code": "data_error", "refused": False})


@dataclass
class Import:
    serial: int
    is_refusal_procedure: bool
    state: str = "declare"  # its latest decision
    receipt: dict | None = None
    refuses: bool = False
    listed: set | None = None  # a refusal without a list stands against every truck
    named: set = field(default_factory=set)  # a refusal stands against these until China frees them expressly
    earlier_lists: list = field(default_factory=lambda: [set()])


class Story(Lot):
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.tonnes = self.random.choice((30, 30, 60))
        super().__init__(0, self.tonnes, MemoryPost(10))
        self.imports = []
        self.log = [f"seed {seed}"]

    def sends(self, event, who, subject, payload):
        """Send a statement, and return whether it was accepted. A story may try what is not possible."""
        is_accepted = self.post.say(event, who, subject, payload) not in REJECTIONS
        self.log += [f"{who} {event} {subject} {payload}"] * is_accepted
        return is_accepted

    def decides(self, event, declared, who=CN, **fields):
        is_accepted = self.say(event, declared.serial, who, **fields) == "accepted"
        self.log += [f"{who} {event} import {declared.serial} {fields}"] * is_accepted
        return is_accepted

    def trucks_in(self, *states):
        return [mrn for mrn in self.trucks if self.post.movement(mrn).state in states]

    def plan(self):
        self.trucks.append(self.post.trip(self.ucr, "sealed", mass=self.random.choice((30, 30, 45))))

    def drive(self):
        mrn = self.random.choice(self.trucks)
        is_started = self.sends("start", KZ_SYSTEM, mrn, {})
        if self.random.random() < 0.6 and mrn in self.trucks_in("started"):
            tonnes = self.post.movement(mrn).loaded_mass_g / 1e6
            if self.post.offer_and_accept(mrn, tonnes) and self.random.random() < 0.8:
                self.post.unload(mrn, tonnes)
            self.log.append(f"{mrn} is {self.post.movement(mrn).state}")
        elif is_started and self.random.random() < 0.3:
            self.sends("undo", KZ, mrn, {"statement": self.post.last_statement.id, **WHY})

    def give_up(self):
        mrn = self.random.choice(self.trucks_in("sealed", "started", "handed_over") or self.trucks)
        if self.sends("send_back", CN, mrn, WHY):
            self.post.do("take_back", KZ, mrn, self.post.weighed(mrn, self.post.movement(mrn).loaded_mass_g / 1e6))
        elif not (self.sends("refuse_start", KZ, mrn, WHY) or self.sends("turn_back", KZ, mrn, WHY)):
            return
        for declared in self.imports:
            stays_refused = declared.state == "cancel" and mrn not in self.trucks_in("refused")
            if mrn in (declared.listed or ()) and not stays_refused:
                declared.listed = None
                declared.named = declared.named if declared.refuses else set()
        if self.random.random() < 0.3:
            self.sends("undo", KZ, mrn, {"statement": self.post.last_statement.id, **WHY})

    def declare_import(self):
        declared = Import(len(self.imports), self.random.random() < 0.4)
        figures = {"goods": [{"hs": MACHINES, "mass_g": self.tonnes * 10**6}]}
        procedure = "refusal" if declared.is_refusal_procedure else "release"
        assert self.decides("declare", declared, figures=figures, procedure=procedure)
        self.imports.append(declared)

    def decide(self):
        declared = self.random.choice(self.imports)
        event = self.random.choice(("release", "release", "clear", "cancel", "cancel"))
        fields = self.random.choice(CANCELLATIONS) if event == "cancel" else {}
        receipt = {"code": "D", "time_ms": len(self.log)}
        if not self.decides(event, declared, self.random.choice((CN, CN_SYSTEM)), receipt=receipt, **fields):
            return
        if event != "cancel":
            declared.refuses = declared.is_refusal_procedure
        elif fields.get("refused") is False:
            declared.refuses, declared.listed, declared.named = False, set(), set()
        else:
            receipt |= {"code": "return"} if declared.refuses else {}  # it was an approved refusal
            is_express = "reason_code" not in fields
            declared.refuses |= is_express or bool(declared.listed)
            if is_express and declared.listed is None and (stored := self.stored(declared).get("movements")):
                assert stored == self.trucks_in("started", "handed_over", "discharged")
                declared.listed, declared.named = set(stored), declared.named | set(stored)
        declared.state, declared.receipt = event, receipt

    def assign_trucks(self):
        declared, who = self.random.choice(self.imports), self.random.choice((CN, CN_SYSTEM))
        cancelled_plans = set(self.trucks_in("refused"))
        trucks = {mrn for mrn in self.trucks if self.random.random() < 0.7}
        trucks = (trucks if who == CN else self.random.choice([trucks, *declared.earlier_lists])) - cancelled_plans
        frees = self.random.choice(([], [], [], ["26KZ000009000900J4"], sorted(set(self.trucks) - trucks)))
        if not self.decides("assign", declared, who, movements=sorted(trucks), frees=None if who == CN else frees):
            return
        if who == CN_SYSTEM and declared.refuses:
            # The record cannot tell where the goods of a trip that stays given up have gone.
            unnamed = declared.named - trucks - set(frees) - set(self.trucks_in("refused", "returned", "aborted"))
            assert not unnamed, "a system has freed a truck without naming it"
            assert trucks or set(frees) & set(self.trucks), "a system has ended a refusal without naming a truck"
        declared.refuses = bool(trucks) if declared.state == "cancel" else declared.refuses
        declared.listed, declared.named = trucks, trucks
        declared.earlier_lists.append(trucks)

    def stored(self, declared):
        return self.view()["imports"][declared.serial]

    def check(self):
        for mrn in self.trucks_in("discharged"):
            is_refused = any(each.refuses and (each.listed is None or mrn in each.named) for each in self.imports)
            assert not (is_refused and own_verdict(self.post, mrn) == "yes"), f"{mrn} is refused, but in order"
            assert own_verdict(self.post, mrn) != "not_yet" or self.partners_tasks(), (
                f"{mrn} waits, but nobody is asked"
            )
        for declared in (each for each in self.imports if each.listed is not None):
            assert self.stored(declared).get("movements") == sorted(declared.listed)
            assert self.stored(declared)["receipt"] == declared.receipt
        rows = [key for key in self.post.state.records if key.startswith("open_refusal/")]
        assert len(rows) <= sum(each.refuses and each.listed is None for each in self.imports), "a row is left over"

    def play(self):
        self.plan()
        self.declare_import()
        steps = (self.plan, self.drive, self.give_up, self.declare_import, self.decide, self.assign_trucks)
        for step in self.random.choices(steps, (3, 4, 3, 1, 4, 5), k=30):
            step()
            self.check()
        for good in self.trucks_in("discharged")[:1]:
            others = [mrn for mrn in self.trucks_in("discharged") if mrn != good]
            for declared in self.imports:
                self.decides("cancel", declared)
                self.decides("assign", declared, movements=others)
            assert own_verdict(self.post, good) == "yes", "an officer cannot free a good truck"


@pytest.mark.parametrize("seeds", [(0, 12, 37), range(300)], ids=["few", "many"])
def test_only_china_ends_a_refusal(seeds):
    for story in map(Story, seeds):
        try:
            story.play()
        except AssertionError as error:
            error.add_note("\n".join(story.log))
            raise
