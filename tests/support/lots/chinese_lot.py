"""An export of tomatoes from China on trucks of 18 t, and the files of its Kazakh broker."""

from comity._nodes.demo.farm_goods.brokers_file import HOME_USE, brokers_file
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import (
    CN_SYSTEM,
    FAR,
    GATE,
    KZ,
    KZ_SYSTEM,
    MILL,
    SILK,
    STEPPE,
    MemoryPost,
    bolt,
    grams,
)
from tests.support.lots.checks import verdict

TOMATOES = "0702000000"
LOAD_KG = 18_000


def kazakh_number(serial):
    return c.make_kz_number(900_000 + serial)


class ChineseLot:
    def __init__(self, trucks=1, *, post=None, serial=1, containers=(), is_shipped=True):
        self.post = post or MemoryPost(9)
        self.ucr = f"CN-TOMATOES-{serial}"
        self.number = f"940520260{serial:09}"
        self.plates = [f"新G{serial}{each:04}" for each in range(trucks)]
        self.trucks = []
        content = self.post.content(18 * trucks, containers, TOMATOES[:6], origin="CN", destination="KZ")
        self.post.do("declaration.lodge", MILL, self.ucr, {"home": "cn-gacc", "partner": "kz-kgd", "content": content})
        self.post.do("declaration.register", CN_SYSTEM, self.ucr)
        self.post.do("declaration.accept", CN_SYSTEM, self.ucr, {"number": self.number})
        self.post.do("declaration.release", CN_SYSTEM, self.ucr)
        self.post.do("declaration.recognise", KZ, self.ucr, c.decision())
        for _ in range(trucks if is_shipped else 0):
            self.send_truck()

    def send_truck(self, last_event="unload"):
        """Take the next truck as far as this event, and return its MRN."""
        plate = self.plates[len(self.trucks)]
        mrn = c.make_mrn(int(plate[2:]), "CN")
        ordinary = c.plan()
        route = {
            "exit_post": ordinary["entry_post"],
            "entry_post": ordinary["exit_post"],
            "route": ordinary["route"][::-1],
        }
        _, plan = self.post.plan(self.ucr, vehicle=f"CN/{plate}", carrier=SILK, receiver=STEPPE, **route)
        for event, who, payload in self._steps(mrn, plan):
            self.post.do(event, who, mrn, payload)
            if event == last_event:
                break
        self.trucks.append(mrn)
        return mrn

    def _steps(self, mrn, plan):
        yield "plan", CN_SYSTEM, plan
        yield "load", FAR, {"containers": [], "mass_g": grams(33), "tare_g": grams(15)}
        yield "seal", FAR, {"seals": [bolt(f"HS{mrn[8:16]}")], "photo_sha256": c.PHOTO}
        yield "start", CN_SYSTEM, None
        yield "reach_border", FAR, None
        yield "offer", FAR, self.post.weighed(mrn, 33, photo_sha256=c.PHOTO)
        yield "accept", GATE, self.post.weighed(mrn, 33)
        yield "arrive", GATE, None
        yield "unload", KZ_SYSTEM, self.post.weighed(mrn, 33, as_declared=True)

    def file(self, serial=1, procedure=HOME_USE, mass_kg=LOAD_KG, **changes):
        link = {"cites": self.number, "plate": self.plates[0]}
        return brokers_file(kazakh_number(serial), {TOMATOES: mass_kg}, procedure, **link | changes)

    def imports(self):
        return [(each.state, each.movements) for each in self.post.declaration(self.ucr).all_imports]

    def verdicts(self):
        return [verdict(self.post, mrn) for mrn in self.trucks]

    def partners_tasks(self):
        tasks = self.post.tasks("declaration", self.post.declaration(self.ucr))
        return [task.event for task in tasks if task.by == "kz-kgd"]
