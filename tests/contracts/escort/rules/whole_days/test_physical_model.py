"""Random days at the border, checked against a model of where each truck and tonne really is.

Scales fail, goods are stolen or smuggled, clerks name the wrong truck, recognition is suspended, and during outages
trucks cross on paper while their reports arrive late, twice and out of order. Officers are honest.
"""

from dataclasses import dataclass, field

import pytest
from hypothesis import HealthCheck, Phase, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule, run_state_machine_as_test

from tests.support.contracts import corridor as c
from tests.support.contracts.customs import second_answers
from tests.support.harnesses.memory_post import CN, FAR, GATE, HOUR, KZ, MINUTE, MemoryPost, T, bolt, intact

pytestmark = pytest.mark.first_version(4)

TARE_G = 15 * T
DECLARED = (90, 40)
WHY = {"reason": "see file"}
# Real changes are multiples of 5 t, so no error hides one, and no two errors agree.
SCALE_ERRORS_G = {"load": T, "offer": 2 * T, "accept": -T, "unload": -2 * T}
NOISE_G = 50_000
TOLERANCE_G = 400_000
picks, rarely, noise = st.integers(0, 11), st.sampled_from((False, False, False, True)), st.integers(-NOISE_G, NOISE_G)


@dataclass
class Truck:
    mrn: str
    ucrs: list[str]
    seal: str
    goods_g: int
    loading_read_g: int
    place: str = "road"  # then line, abroad, delivered; or home
    crossed_g: int = 0
    crossed_ms: int = 0
    unrecognised: bool = False  # when it crossed
    honest_readings_g: list[int] = field(default_factory=list)  # those that reached the ledger in time to count


class CrossingMachine(RuleBasedStateMachine):
    version = 4
    checks = ("custody", "exclusive", "conserved", "true exports", "losses", "recognised", "truthful end")

    def __init__(self):
        super().__init__()
        self.post = MemoryPost(self.version)
        self.ucrs = [self.post.declare(tonnes) for tonnes in DECLARED]
        self.trucks = []
        self.suspended = set()
        self.offline = False
        self.backlog = []
        self.misreadings = set()
        self.sent = []

    def at(self, *places):
        return [each for each in self.trucks if each.place in places]

    def report(self, event, who, truck, payload, is_honest=True, signed_ms=None):
        """Send a report, or keep it until the outage ends."""
        report = (event, who, truck, payload, is_honest, signed_ms or self.post.now_ms)
        if self.offline:
            self.backlog.append(report)
            return
        self.sent.append(report)
        result = self.post.say(event, who, truck.mrn, payload, age_s=(self.post.now_ms - report[-1]) // 1000)
        if not is_honest:
            self.misreadings.add(self.post.last_statement.id.hex())
        elif "mass_g" in payload and result not in ("movement_transition_not_allowed", "iat_too_old"):
            truck.honest_readings_g.append(payload["mass_g"])

    def weigh(self, event, who, truck, is_faulty, noise_g, **more):
        mass_g = TARE_G + truck.goods_g + noise_g + is_faulty * SCALE_ERRORS_G[event]
        self.report(event, who, truck, {"seals": intact(truck.seal), "mass_g": mass_g, **more}, not is_faulty)

    def cross(self, truck):
        truck.place, truck.crossed_g, truck.crossed_ms = "abroad", truck.goods_g, self.post.now_ms - 1000
        truck.unrecognised = not self.suspended.isdisjoint(truck.ucrs)

    # The world.

    @precondition(lambda self: not self.offline and len(self.trucks) < 6)
    @rule(
        which=st.sampled_from(([0], [0], [1], [0, 1])), tonnes=st.sampled_from((20, 30, 45)), plate=picks, faulty=rarely
    )
    def load_and_start(self, which, tonnes, plate, faulty):
        """The clerk may name a truck or a seal that is under way."""
        post, ucrs, seal = self.post, [self.ucrs[each] for each in which], f"S{(plate * 5 + len(self.trucks)) % 9}"
        mrn, plan = post.plan(ucrs, vehicle=f"fleet/T-{plate % 5}")
        mass_g = TARE_G + tonnes * T + faulty * SCALE_ERRORS_G["load"]
        post.say("plan", KZ, mrn, plan)
        post.say("load", GATE, mrn, {"containers": [], "mass_g": mass_g, "tare_g": TARE_G})
        if faulty:
            self.misreadings.add(post.last_statement.id.hex())
        post.say("seal", GATE, mrn, {"seals": [bolt(seal)], "photo_sha256": c.PHOTO})
        if post.say("start", KZ, mrn) in ("started", "held"):
            self.trucks.append(Truck(mrn, ucrs, seal, tonnes * T, mass_g))
        else:
            post.say("refuse_start", KZ, mrn, WHY)

    @precondition(lambda self: self.at("road"))
    @rule(pick=picks, change=st.sampled_from((0, 0, -5, -10, 5, 20)), faulty=rarely, noise_g=noise)
    def drive_to_the_line(self, pick, change, faulty, noise_g):
        truck = self.at("road")[pick % len(self.at("road"))]
        truck.place, truck.goods_g = "line", truck.goods_g + change * T
        self.report("reach_border", GATE, truck, {})
        self.weigh("offer", GATE, truck, faulty, noise_g, photo_sha256=c.PHOTO, mass_reason="weather")

    @precondition(lambda self: self.at("line"))
    @rule(pick=picks, faulty=rarely, noise_g=noise, again=st.booleans())
    def drive_to_the_far_gate(self, pick, faulty, noise_g, again):
        """The barrier opens when the record says so. During an outage the officers wave the truck through."""
        truck = self.at("line")[pick % len(self.at("line"))]
        if again:
            self.weigh("offer", GATE, truck, False, 0, photo_sha256=c.PHOTO, mass_reason="weather")
        self.weigh("accept", FAR, truck, faulty, noise_g)
        if self.offline or self.post.movement(truck.mrn).state == "handed_over":
            self.cross(truck)

    @precondition(lambda self: self.at("abroad"))
    @rule(pick=picks, change=st.sampled_from((0, 0, 0, -5)), faulty=rarely, noise_g=noise)
    def unload(self, pick, change, faulty, noise_g):
        truck = self.at("abroad")[pick % len(self.at("abroad"))]
        truck.place, truck.goods_g = "delivered", truck.goods_g + change * T
        self.report("arrive", FAR, truck, {})
        self.weigh("unload", CN, truck, faulty, noise_g, as_declared=True)

    @precondition(lambda self: self.at("line") and not self.offline)
    @rule(pick=picks, really=rarely)
    def turn_back(self, pick, really):
        truck = self.at("line")[pick % len(self.at("line"))]
        if really and self.post.say("turn_back", KZ, truck.mrn, WHY) == "returned":
            truck.place = "home"

    @precondition(lambda self: self.version >= 4 and self.trucks and not self.offline)
    @rule()
    def answer_findings(self):
        """Officers check the scale, and say whether it was right."""
        for truck in self.trucks:
            for finding in self.post.view(truck.mrn)["finding_details"]:
                verdict = "misread" if finding["statement"] in self.misreadings else "confirmed"
                answer = {"findings": [finding["number"]], "verdict": verdict, **WHY}
                if finding["open"]:
                    self.post.say("answer", f"{finding['authority']}/officer", truck.mrn, answer)
            second_answers(self.post, truck.mrn)

    @precondition(lambda self: self.trucks)
    @rule(pick=picks, seconds=st.sampled_from((MINUTE, 20 * MINUTE, 6 * HOUR)), toggles=rarely)
    def wait_and_decide_on_recognition(self, pick, seconds, toggles):
        """China's head office decides on recognition, also while the post is cut off."""
        self.post.wait(seconds)
        ucr = self.ucrs[pick % 2]
        if toggles or ucr in self.suspended:
            self.post.wait(10 * MINUTE)  # reports that are less late than the clock tolerance count as timely
            event = "resume" if ucr in self.suspended else "suspend"
            self.post.do(f"declaration.{event}_recognition", CN, ucr, c.decision())
            self.suspended ^= {ucr}
            self.post.wait(MINUTE)

    @precondition(lambda self: self.trucks)
    @rule(order=st.randoms(use_true_random=False), shuffled=st.booleans())
    def begin_or_end_an_outage(self, order, shuffled):
        self.offline, backlog, self.backlog = not self.offline, self.backlog, []
        if shuffled:
            backlog += backlog[:2]
            order.shuffle(backlog)
        for report in backlog:
            self.report(*report)

    @precondition(lambda self: self.sent and not self.offline)
    @rule(pick=picks)
    def repeat_a_report(self, pick):
        """A gate that saw no answer signs its report again. It opens its barrier if the record then says so."""
        report = self.sent[-1 - pick % len(self.sent)]
        self.report(*report[:-1], report[-1] if report[2].crossed_ms else None)
        if report[2].place == "line" and self.post.movement(report[2].mrn).state == "handed_over":
            self.cross(report[2])

    # The checks.

    @invariant()
    def record_and_world_agree(self):
        views = [self.post.view(truck.mrn) for truck in self.trucks]
        for check in self.checks:
            assert getattr(self, f"_{check.replace(' ', '_')}")(views), f"broken: {check}"

    def _custody(self, views):
        """One custodian and one liable party at every instant, and none abroad before the truck is."""
        for truck, view in zip(self.trucks, views, strict=True):
            times = [each["happened_ms"] for each in view["custody_periods"]]
            if times != sorted(times) or (view["custody"]["authority"] == "cn-gacc" and not truck.crossed_ms):
                return False
        return True

    def _exclusive(self, views):
        moving = [
            each for each in views if each["phase"] in ("departing", "offered") or each["milestone"] == "handed_over"
        ]
        names = [name for each in moving for name in (each["vehicle"], each["seals"][0]["id"])]
        return len(names) == len(set(names))

    def _conserved(self, views, post=None):
        """Each declaration counts exactly what its movements say, and no more has left than it declares."""
        for ucr, tonnes in zip(self.ucrs, DECLARED, strict=True):
            count = (post or self.post).declaration(ucr).consignment
            lots = [lot for view in views for lot in view["lots"] if lot["ucr"] == ucr]
            told = [
                sum(lot["counted_g"] for lot in lots if lot["counted"] == how)
                for how in ("under_way", "exported", "breached")
            ]
            counted = [0, 0, 0] if count is None else [count.under_way_g(), count.gone_g(), count.breached[1]]
            if told != counted or counted[1] > tonnes * T + 2 * TOLERANCE_G:
                return False
        return True

    def _true_exports(self, views):
        """What counts as exported has really crossed."""
        counted = [sum(lot["counted_g"] for lot in view["lots"] if lot["counted"] == "exported") for view in views]
        return all(
            not g or abs(g - truck.crossed_g) <= TOLERANCE_G for g, truck in zip(counted, self.trucks, strict=True)
        )

    def _losses(self, views):
        """A working scale that finds a change since the loading leaves a finding."""
        for truck, view in zip(self.trucks, views, strict=True):
            changed = any(abs(each - truck.loading_read_g) > TOLERANCE_G for each in truck.honest_readings_g)
            if changed and not (view["findings"] or view["differences"]):
                return False
        return True

    def _recognised(self, views):
        exported = [any(lot["counted"] == "exported" for lot in view["lots"]) for view in views]
        return not any(
            is_exported and truck.unrecognised for is_exported, truck in zip(exported, self.trucks, strict=True)
        )

    def _truthful_end(self, views):
        """On a copy of the ledger, the officers end every movement as it really stands."""
        post = self.post.fork()
        for truck in sorted(self.trucks, key=lambda each: each.crossed_ms or post.now_ms):
            if post.movement(truck.mrn).state == "discharged":
                continue
            if truck.crossed_ms:
                post.rule(truck.mrn, "delivered", handed_over_ms=truck.crossed_ms, goods_g=truck.crossed_g)
            else:
                post.rule(truck.mrn, "returned")
            post.say("discharge", CN if truck.crossed_ms else KZ, truck.mrn, WHY)
        ended = [post.view(truck.mrn) for truck in self.trucks]
        for truck, view in zip(self.trucks, ended, strict=True):
            assert (view["state"], view["custody"]["authority"] == "cn-gacc") == ("discharged", bool(truck.crossed_ms))
            assert abs(sum(lot["counted_g"] for lot in view["lots"]) - truck.crossed_g) <= TOLERANCE_G
            assert truck.unrecognised == any(each["kind"] == "unrecognised" for each in view["breaches"])
            for breach in (each for each in view["breaches"] if each["kind"] == "excess"):
                crossed_g = sum(lot["counted_g"] for v in ended for lot in v["lots"] if lot["ucr"] == breach["subject"])
                assert crossed_g > DECLARED[self.ucrs.index(breach["subject"])] * T
        assert not [key for key in post.state.records if key.startswith(("vehicle/", "due"))]
        return self._conserved(ended, post)


def play(machine, days, steps=30):
    chosen = {"derandomize": True, "database": None, "deadline": None, "suppress_health_check": list(HealthCheck)}
    options = settings(max_examples=days, stateful_step_count=steps, phases=[Phase.generate], **chosen)
    run_state_machine_as_test(machine, settings=options)


def test_the_record_stays_true_on_random_days(escort):
    play(type("CrossingMachine", (CrossingMachine,), {"version": escort}), days=25)


def test_the_record_stays_true_on_many_long_days():
    play(CrossingMachine, days=600, steps=60)


@pytest.mark.parametrize("check", ["exclusive", "true exports", "losses"])
def test_version_3_fails_the_same_checks(check):
    with pytest.raises(AssertionError, match=f"broken: {check}"):
        play(type("BorderUnder3", (CrossingMachine,), {"version": 3, "checks": (check,)}), days=300)
