"""A random day at two pairs of posts, with the model of its goods, and the example queries on its tables."""

from collections import Counter
from datetime import UTC, datetime, timedelta

from tests.support.border_model.checks import end_truthfully
from tests.support.border_model.day import AMPLE, RandomDay, declare_goods
from tests.support.contracts import corridor as c
from tests.support.harnesses.indexed_post import BAKETU, BAKHTY, KHORGOS, NUR_ZHOLY, SECOND_ROUTE, IndexedPost
from tests.support.harnesses.memory_post import CN_SYSTEM, MINUTE, T
from tests.support.tables.log import QUERIES, built

WHEAT, MACHINES, BARLEY, TRACTORS = "1001", "8433", "1003", "8701"
STEPS, UNCOMPARED_TONNES = 60, 18


class TwoPosts(IndexedPost):
    def plan(self, ucrs, containers=(), **changes):
        mrn, plan = super().plan(ucrs, containers, **changes, **self.random.choice(({}, SECOND_ROUTE)))
        self.routes[mrn] = (NUR_ZHOLY, KHORGOS) if plan["entry_post"] == KHORGOS else (BAKHTY, BAKETU)
        return mrn, plan


class TradingDay(RandomDay):
    """A random day at two pairs of posts, with importers, and one declaration in transit."""

    def __init__(self, seed, post_version=5):
        self._post_version = post_version  # the actors always send what version 5 knows
        super().__init__(5, seed)
        self.imports = {}  # by number: UCR, heading and tonnes

    def morning(self):
        self.post = TwoPosts(self._post_version, phytosanitary="10")
        self.post.random = self.random
        self.post.routes = {}
        world = declare_goods(self.post, requires_inspection=False, certified=AMPLE)
        self.post.declare(11, destination="MN")
        self.declare_without_net_mass()
        return self.post, world

    def declare_without_net_mass(self):
        """This export and its import must not show in the mirror's comparison."""
        item = {"hs": f"{TRACTORS}90", "description": "tractor", "quantities": [{"amount": "1", "unit": "H87"}]}
        figures = {"goods": [{"hs": item["hs"], "mass_g": UNCOMPARED_TONNES * T}]}
        payload = {"number": c.make_cn_number(99), "figures": figures}
        self.post.do("declaration.declare_import", CN_SYSTEM, self.post.declare(20, goods=[item]), payload)

    def act(self):
        super().act()
        if self.chance(0.15):
            self.declare_import()
        if self.chance(0.05):
            self.hand_over_again()

    def hand_over_again(self):
        """Both sides put a truck that has just crossed back at the line, from where it may cross again."""
        truck = self.pick("abroad")
        if not truck or self.offline or self.view(truck)["state"] != "handed_over" or self.view(truck)["flags"]:
            return
        self.post.wait(6 * MINUTE)
        self.rule(truck, "departing")
        truck.place, truck.crossed, truck.crossed_ms, truck.faults = "line", Counter(), 0, set()
        truck.put_back_ms = self.post.now_ms
        self.post.wait(6 * MINUTE)
        self.drive_to_the_far_gate(truck)

    def declare_import(self):
        """An importer states its own heading and mass. Sometimes the number is corrected, or it is cancelled."""
        ucr, number = self.random.choice([*self.world.consignments]), c.make_cn_number(next(self.numbers))
        heading, tonnes = self.random.choice((WHEAT, BARLEY)), self.random.randint(5, 30)
        mass = self.random.choice(({"mass_g": tonnes * T}, {"quantities": [{"amount": f"{tonnes}000", "unit": "KGM"}]}))
        payload = {"number": number, "figures": {"goods": [{"hs": f"{heading}90", **mass}]}}
        if self.say("declaration.declare_import", CN_SYSTEM, ucr, payload) != "accepted":
            return
        if self.chance(0.5):
            wrong, number = number, c.make_cn_number(next(self.numbers))
            correction = {"wrong": wrong, "number": number, "reason": "typing error"}
            self.post.do("declaration.correct_number", CN_SYSTEM, ucr, correction)
        if self.chance(0.25):
            self.post.do("declaration.cancel_import", CN_SYSTEM, ucr, {"number": number, "reason": "withdrawn"})
        else:
            self.imports[number] = ucr, heading, tonnes

    def crossed(self, post=""):
        return [each for each in self.world.trucks if each.crossed_ms and post in ("", *self.post.routes[each.mrn])]

    def declared(self, ucrs):
        tonnes = Counter()
        for goods in map(self.world.consignments.get, ucrs):
            tonnes[WHEAT if goods.share else MACHINES] += goods.tonnes * (goods.share or 1)
        return tonnes


def date_of(time_ms, offset_min=0):
    return str((datetime.fromtimestamp(time_ms // 1000, UTC) + timedelta(minutes=offset_min)).date())


def played_day(seed):
    day = TradingDay(seed)
    # Left to chance, no truck would cross on half of the days.
    for truck in filter(None, [day.start_and_drive() for _ in range(3)]):
        day.post.wait(day.random.randint(1, 5) * 60)
        day.drive_to_the_far_gate(truck)
    for _ in range(STEPS):
        day.act()
    end_truthfully(day)
    return day


_MORE_QUERIES = {
    "imported": "SELECT count(*), coalesce(sum(net_mass_g), 0) FROM imports WHERE state <> 'cancelled'",
    "used": "SELECT sum(used) FROM documents WHERE kind = 'phytosanitary' AND replaced_by IS NULL",
}


def query_tables(post, folder):
    """The tables are updated in two runs, so that the second must replace and delete rows."""
    entries, queries = post.entries(), {path.stem: path.read_text() for path in QUERIES} | _MORE_QUERIES
    with built(folder, entries[: len(entries) // 2]):
        pass
    with built(folder, entries) as database:
        return {name: database.sql.execute(text).fetchall() for name, text in queries.items()}
