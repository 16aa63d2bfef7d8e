"""Counts what refused trucks cost their lots, on the contracts and with the connectors' rules on both sides.

A lot has 50 to 300 trucks of wheat. One truck in 100 breaks down. One in 200 is refused, in equal shares at the
barrier, after the handover and sent home, or by a laboratory 90 trucks later.
"""

import argparse
import random
import sys
from collections import Counter

from tests.support.contracts.customs import with_customs_lanes
from tests.support.harnesses.memory_post import CN, KZ, WHY, MemoryPost
from tests.support.lots.checks import routine_obstacle, verdict
from tests.support.lots.mishaps import BREAKDOWN, HEALTH, free, freeing_tasks
from tests.support.lots.objections import refuse
from tests.support.lots.routine_freeing import free_routinely, let_lot_go_on

TRUCKS_A_DAY, LABORATORY_TRUCKS, PILOT_TRUCKS_A_DAY = 30, 90, 900
FATES = ("barrier", "home", "laboratory", "breakdown", "")
WEIGHTS = (*[1 / 600] * 3, 1 / 100, 1 - 1 / 100 - 1 / 200)
ANSWERS = {
    "go on": "the lot may go on",
    "wait": "each truck waits, and is freed in the evening",
}


def draw(seed):
    dice = random.Random(seed)
    return dice.choices(FATES, WEIGHTS, k=dice.randint(50, 300))


class RefusedLot:
    def __init__(self, fates, answer):
        self.post = MemoryPost(phytosanitary="10")
        with_customs_lanes(self.post)
        self.fates, self.answer = fates, answer
        self.post.certificate(30 * len(fates))
        self.ucr = self.post.wheat(30 * len(fates))
        self.mrns = []
        self.counts = Counter(trucks=len(fates))

    def decided(self):
        if self.answer == "go on":
            let_lot_go_on(self.post, self.ucr)
            self.counts["officers' freeings"] += 1

    def connect(self):
        self.counts["routine freeings"] += free_routinely(self.post, self.ucr, self.mrns) is not None

    def refuse(self, mrn):
        refuse(self.post, self.ucr, mrn, serial=self.mrns.index(mrn) + 1)
        self.decided()

    def drive(self, fate):
        post = self.post
        self.mrns.append(mrn := post.trip(self.ucr, "sealed"))
        self.counts["officers' starts"] += routine_obstacle(post, mrn) is not None
        post.on(mrn, {"barrier": "offered", "home": "handed_over", "breakdown": "started"}.get(fate, "discharged"))
        if fate == "barrier":
            post.do("refuse_handover", CN, mrn, HEALTH)
            self.decided()
        elif fate == "home":
            self.refuse(mrn)
            post.do("send_back", CN, mrn, HEALTH)
            self.decided()
            post.do("take_back", KZ, mrn, post.weighed(mrn, 45))
        if fate in ("barrier", "breakdown"):
            post.do("end", KZ, mrn, {"result": "returned", **(HEALTH if fate == "barrier" else BREAKDOWN)})
        if fate in ("barrier", "home", "breakdown"):
            post.do("discharge", KZ, mrn, WHY)
        if not fate:
            self.counts.update(honest=1, yes=verdict(post, mrn) == "yes")

    def play(self):
        for number, fate in enumerate(self.fates):
            sampled = number - LABORATORY_TRUCKS
            if sampled >= 0 and self.fates[sampled] == "laboratory":
                self.refuse(self.mrns[sampled])
                self.connect()
            self.drive(fate)
            if fate:
                self.connect()
            if number % TRUCKS_A_DAY == TRUCKS_A_DAY - 1 and freeing_tasks(self.post, self.ucr):
                free(self.post, self.ucr)
                self.counts["officers' freeings"] += 1
        return self.counts


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--lots", type=int, default=60)
    lots = [draw(seed) for seed in range(parser.parse_args().lots)]
    sys.stdout.write(f"{sum(map(len, lots))} trucks: {dict(Counter(fate for lot in lots for fate in lot if fate))}\n")
    for answer, meaning in ANSWERS.items():
        total = sum((RefusedLot(fates, answer).play() for fates in lots), Counter())
        names = ("officers' starts", "officers' freeings", "routine freeings")
        daily = ", ".join(f"{PILOT_TRUCKS_A_DAY * total[name] / total['trucks']:.1f} {name}" for name in names)
        sys.stdout.write(
            f"{meaning}: {total['yes'] / total['honest']:.1%} end with yes; of {PILOT_TRUCKS_A_DAY}: {daily}\n"
        )


if __name__ == "__main__":
    main()
