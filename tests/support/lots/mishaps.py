"""Random lots of wheat with one mishap each. The model knows which truck has the goods that it concerns."""

import random

from comity._contracts.escort_views.objections import crossed_trucks, review_objections
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS
from tests.support.harnesses.memory_post import AGRO, CN, GATE, KZ, WHY, T
from tests.support.lots.checks import verdict

HEALTH, BREAKDOWN = {"reason_code": "health"}, {"reason_code": "vehicle_fault"}
NUMBER = {"number": c.make_cn_number(900_001)}
FATES = ("stay abroad", "sent back", "part sent back", "turned away", "return undone", "shortage", "new export")
MISHAPS = [
    *((objection, fate) for objection in ("refusal", "late refusal") for fate in FATES),
    *(("no import", fate) for fate in ("sent back", "part sent back", "turned away", "turned back", "taken off")),
    *((objection, fate) for objection in ("recognition", "agency", "findings") for fate in ("turned back", "spare")),
    ("breakdown", "turned back"),
    ("none", "stay abroad"),
]
_STAGES = {
    "stay abroad": "discharged",
    "turned away": "offered",
    "return undone": "started",
    **dict.fromkeys(("turned back", "taken off", "shortage", "spare"), "at_border"),
}


def freeing(post, ucr, **fields):
    """Return the payload that frees all trucks that have crossed."""
    export, working = post.declaration(ucr), WorkingSet(post.state)
    trucks = crossed_trucks(export, working)
    handover = {"handover": trucks[-1].plan.mrn} if trucks else {}
    return {"objections": review_objections(export, working).total, **handover, **fields}


def free(post, ucr, who=CN, **fields):
    post.do("declaration.free_trucks", who, ucr, freeing(post, ucr, **fields))


def freeing_tasks(post, ucr):
    return [task for task in post.tasks("declaration", post.declaration(ucr)) if task.code == "objection"]


class LotWithMishap:
    def __init__(self, post, seed):
        self.post = post
        self.random = random.Random(seed)
        self.objection, self.fate = MISHAPS[seed % len(MISHAPS)]
        self.size = self.random.randint(3, 8)
        self.certificate = post.certificate(30 * self.size + 60)
        self.ucr = post.wheat(30 * self.size + 30)
        self.honest = []
        self.tainted = []  # the trucks that have brought the objected goods after all
        self.signatures = 0

    def refuse(self, mrn):
        self.post.do("declaration.declare_import", CN, self.ucr, NUMBER)
        self.post.do("declaration.cancel_import", CN, self.ucr, NUMBER | HEALTH)
        self.post.say("declaration.assign_import", CN, self.ucr, NUMBER | {"movements": [mrn]})

    def stop_certificate(self):
        post = self.post
        post.do("document.present", AGRO, post.certificate(30 * self.size + 60, "2"), {"ucr": self.ucr})
        if self.objection == "findings":
            post.do("document.note", CN, self.certificate, {"kind": "laboratory", "result": "findings"})
            post.do("document.withdraw", PLANTS, self.certificate, HEALTH)
        elif self.objection == "agency":
            post.do("document.withdraw", PLANTS, self.certificate, HEALTH)
        else:
            post.do("document.withdraw_recognition", CN, self.certificate, HEALTH)
        self.honest.clear()  # they used that certificate, and are rightly not in order

    def lose_goods(self, mrn):
        """Let the fate happen, and return the mass of a truck that loads these goods again."""
        post, fate = self.post, self.fate
        reason = HEALTH if self.objection == "no import" else BREAKDOWN
        if fate in ("sent back", "new export"):
            post.do("send_back", CN, mrn, HEALTH)
            post.do("take_back", KZ, mrn, post.weighed(mrn, 45))
        elif fate == "part sent back":
            post.do(
                "send_back", CN, mrn, HEALTH | {"removed": [{"ucr": self.ucr, "mass_g": 10 * T, "fate": "delivered"}]}
            )
            post.do("take_back", KZ, mrn, post.weighed(mrn, 35))
            return 35
        elif fate == "turned away":
            post.do("refuse_handover", CN, mrn, HEALTH)
        elif fate == "turned back":
            post.do("end", KZ, mrn, {"result": "returned", **reason})
        elif fate == "taken off":
            removed = [{"ucr": self.ucr, "mass_g": 20 * T, "fate": "returned"}]
            post.do("amend", KZ, mrn, HEALTH | {"removed": removed, "mass_g": 25 * T})
            return 35
        elif fate == "return undone":
            post.do("end", KZ, mrn, {"result": "returned", **reason})
            post.do("undo", KZ, mrn, {"statement": post.last_statement.id, **WHY})
        elif fate == "shortage":
            post.do("read", GATE, mrn, {"mass_g": 25 * T})
            post.answer(KZ, mrn)
            return 35
        elif fate == "spare":
            self.tainted.append(post.on(mrn, "discharged"))
        return 45

    def drive(self):
        post, draw = self.post, self.random
        before = draw.randrange(self.size - 1)
        self.honest += [post.trip(self.ucr, "discharged") for _ in range(before)]
        first = post.trip(self.ucr, _STAGES.get(self.fate, "handed_over"))
        if self.objection == "refusal":
            self.refuse(first)
        elif self.objection in ("recognition", "agency", "findings"):
            self.stop_certificate()
        mass = self.lose_goods(first)
        later = self.size - before - 1
        may_come_again = self.fate not in ("stay abroad", "spare") and self.objection != "breakdown"
        again = draw.randrange(later) if may_come_again and draw.random() < 0.7 else None
        ends_at, refuses_at = draw.randrange(later + 1), draw.randrange(later)
        for position in range(later):
            if self.fate == "turned away" and position == ends_at:
                post.do("end", KZ, first, {"result": "returned", **WHY})
            if position == again:
                export = post.wheat(30) if self.fate == "new export" else self.ucr
                self.tainted.append(post.trip(export, "discharged", mass=mass))
            else:
                self.honest.append(post.trip(self.ucr, "discharged"))
            if self.objection == "late refusal" and position == refuses_at:
                self.refuse(first)
            if not self.tainted and draw.random() < 0.3:  # China has looked, and those goods have not come yet
                self.answer()

    def answer(self):
        if freeing_tasks(self.post, self.ucr):
            free(self.post, self.ucr)
            self.signatures += 1

    def play(self, after_step=lambda: None):
        """Return the promises that the lot breaks."""
        self.drive()
        after_step()
        post, broken = self.post, set()
        if any(verdict(post, mrn) == "yes" for mrn in self.tainted):
            broken.add("yes under a new export" if self.fate == "new export" else "yes with objected goods")
        if any(verdict(post, mrn) != "yes" for mrn in self.honest) and not freeing_tasks(post, self.ucr):
            broken.add("an honest truck waits in nobody's queue")
        for mrn in self.tainted:
            post.do("note", CN, mrn, {"kind": "inspection", "result": "findings"})
        self.answer()
        after_step()
        if any(verdict(post, mrn) != "yes" for mrn in self.honest) or freeing_tasks(post, self.ucr):
            broken.add("an honest truck is stuck")
        if any(verdict(post, mrn) != "no" for mrn in self.tainted):
            broken.add("a freeing improves a no")
        if self.signatures and self.objection in ("none", "breakdown"):
            broken.add("China is asked without an objection")
        return broken
