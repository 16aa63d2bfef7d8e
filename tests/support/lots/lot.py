"""One export of machines on trucks of 30 t, with imports that are known by small serial numbers."""

from comity._contracts.declaration.views import declaration_view
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, MACHINES, MemoryPost, grams
from tests.support.lots.checks import verdict


def number(serial):
    return c.make_cn_number(900_000 + serial)


class Lot:
    def __init__(self, trucks=2, tonnes=None, post=None, ucr=None):
        self.post = post or MemoryPost(9)
        self.ucr = ucr or self.post.declare(tonnes or 30 * trucks)
        self.trucks = [self.post.trip(self.ucr, "discharged") for _ in range(trucks)]

    def say(self, event, serial, who=CN, **fields):
        reason = {"reason_code": "health"} if event == "cancel" else {}
        return self.post.say(
            f"declaration.{event}_import", who, self.ucr, {"number": number(serial), **reason, **fields}
        )

    def do(self, event, serial, **fields):
        assert self.say(event, serial, **fields) == "accepted", self.post.detail

    def declare(self, serial, *events, tonnes=None, hs=MACHINES, mark=None):
        item = {"hs": hs, "mass_g": tonnes and grams(tonnes)} | ({"extension": mark} if mark else {})
        self.do("declare", serial, figures=tonnes and {"goods": [item]})
        for event in events:
            self.do(event, serial)

    def assign(self, serial, *trucks, **fields):
        self.do("assign", serial, movements=[self.trucks[each] for each in trucks], **fields)

    def cancellations(self):
        imports = self.post.declaration(self.ucr).all_imports
        return [each.since_statement for each in imports if each.state == "cancelled"]

    def verdicts(self):
        return [verdict(self.post, mrn) for mrn in self.trucks]

    def view(self):
        return declaration_view(self.post.declaration(self.ucr))

    def partners_tasks(self):
        tasks = self.post.tasks("declaration", self.post.declaration(self.ucr))
        return [task.event for task in tasks if task.by == "cn-gacc"]
