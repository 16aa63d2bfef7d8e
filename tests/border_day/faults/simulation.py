"""Plays a story second by second: the trucks, a portal, the officers and their gateway."""

import asyncio
import os
import random
import tempfile
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from unittest import mock

from comity._api.bridge.lane.core.rules import SideExit
from comity._api.client.exchange import Unreachable
from tests.border_day.faults.broken_road import BrokenRoad, Killed
from tests.border_day.faults.portal import Portal
from tests.border_day.faults.story import KILLS, REPEATING, Arrival
from tests.border_day.outage import PassGate
from tests.border_day.road import Drive
from tests.border_day.round_trips import OFFICERS, skip_proofs_and_uploads
from tests.support.contracts.freight import EMPTY
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, LaneOnContracts, LanePost, PassPost
from tests.support.harnesses.memory_post import CN, KZ, KZ_SYSTEM, WHY, grams
from tests.support.lanes.single_trucks import trip
from tests.support.lanes.trucks import misread, plates_of

PATIENCE_S = 30
REPORT_S = 3
ROUND_S = 10  # how often the officers look
AWAY_S = 20  # a truck that was sent out comes again after this long, called or not
GRACE_S = 2 * REPORT_S + 1
SEARCH_S = 40  # how long an officer takes to find out whose an alarm is
LIMIT_S = 600


class Violation(Exception):
    """The arguments are the invariant, and what happened."""


@dataclass(eq=False)
class Truck:
    arrival: Arrival
    mrn: str
    marks: dict
    lane: int
    due_s: int | None  # when it comes next; None while it is in a lane, and once it has passed
    visits: int = 0
    has_passed: bool = False
    is_guilty: bool = False
    stopped_s: int | None = None  # when it first stood in a lane
    hold: str = ""
    approved_at: set = field(default_factory=set)
    refused_at: set = field(default_factory=set)
    was_stopped_needlessly: bool = False
    was_held: bool = False
    # The lanes that have acknowledged its alarm or broken seal, until an officer has dealt with that.
    bad_news_heard_by: set = field(default_factory=set)
    has_raised_bad_news: bool = False

    @property
    def number(self):
        return self.arrival.number

    @property
    def missed_by(self):
        return self.arrival.missed_by if self.visits == 1 else ()

    def __repr__(self):
        return f"truck {self.number}"


class Simulation:
    def __init__(self, story, folder):
        self.story = story
        self.now_s = 0
        self.happened = Counter()
        self.log = []
        self.violation = None
        self._has_cut = any(incident.what == "cut" for incident in story.incidents)
        self.ledger = PassPost() if self._has_cut else LanePost()
        self._officer = OFFICERS[story.side]
        self.trucks = [self._start_trip(arrival) for arrival in story.arrivals]
        self.portal = Portal(self)
        self.roads = [BrokenRoad(self._gate(folder, name), self) for name in "ab"]
        self._holds = {}  # the gateway's, by id
        self._lifted = set()
        self._orders = {road: [] for road in self.roads}
        self._unnoticed_s = dict.fromkeys(self.roads, 0)
        self._sent_out = set()
        self._ends = []  # when each incident ends, and how

    def _gate(self, folder, name):
        story = self.story
        has_sensor = story.equipment != "scale"
        return (PassGate if self._has_cut else LaneOnContracts)(
            self.ledger,
            folder,
            EXIT if story.side == "kz" else ENTRY,
            name,
            cameras=story.cameras,
            devices=("vehicle", "seals", *["vehicle"] * story.has_second_camera, *["presence"] * has_sensor),
            reads_trailers=story.has_rear_camera,
            zero_between_trucks=story.has_entry_signal,
            yes_needs_plate=("portal",) * (story.yes_needs_plate and story.portal_names_plates),
            not_weighed="no scale" * (story.equipment == "loop"),
            required=("portal",) * story.portal_is_required,
            side_exit=SideExit("A", 20),
            patience_s=PATIENCE_S,
            settle_s=4,
        )

    def _start_trip(self, arrival):
        ledger = self.ledger
        vehicle, trailer = plates_of(
            random.Random(f"{self.story.seed} {arrival.number}"), arrival.country, arrival.number
        )
        if self.story.is_fleet:
            vehicle = f"CN/新G{52301 + arrival.number}"
            trailer = f"CN/新G{7101 + arrival.number}挂"
        if arrival.is_loaded:
            mrn = trip(ledger, "started", vehicle=vehicle, trailer=trailer)
        else:
            mrn = ledger.trip([], "planned", vehicle=vehicle, trailer=trailer, tare_g=grams(15), **EMPTY)
            ledger.do("start", KZ_SYSTEM, mrn)
        if self.story.side == "cn":
            ledger.do("offer", KZ, mrn, ledger.weighed(mrn, 45 if arrival.is_loaded else 15))
        marks = {
            "plate": [vehicle],
            "trailer": [trailer],
            "containers": [],
            "seals": [*ledger.movement(mrn).seals_in_force()],
        }
        return Truck(arrival, mrn, marks, arrival.lane, arrival.at_s)

    def prepare(self, gate):
        if not self._has_cut:
            skip_proofs_and_uploads(gate)

    def truck_of(self, mrn):
        return next(truck for truck in self.trucks if truck.mrn == mrn)

    def note(self, road, text):
        self.log.append(f"{self.now_s:>5} s: {road.gate.who} {text}")

    def fail(self, invariant, text):
        self.violation = self.violation or Violation(invariant, text)

    def count_stop(self, truck):
        """Note that a lane has called an officer for a truck, or has sent it aside."""
        truck.was_stopped_needlessly |= truck.arrival.is_innocent and not truck.was_held
        if self.story.is_uneventful and self.story.portal != REPEATING:
            self.fail("a needless stop", str(truck))

    def _take_task_error(self, _, context):
        if not isinstance(context.get("exception"), Killed | Unreachable):
            self.fail("an exception", repr(context))

    async def run(self):
        asyncio.get_running_loop().set_exception_handler(self._take_task_error)
        for road in self.roads if self._has_cut else ():
            await road.gate.renew()
        while not self.violation and not all(truck.has_passed and not truck.bad_news_heard_by for truck in self.trucks):
            self._play_incidents()
            self._bring_trucks()
            for road in self.roads:
                await self._play_second(road)
            if self.now_s % ROUND_S == 0 and not self.ledger.is_down:
                self._do_round()
            self.now_s += 1
            self.ledger.now_ms += 1000
            if self.now_s > LIMIT_S:
                waiting = [truck for truck in self.trucks if not truck.has_passed]
                self.fail("a truck never passed" if waiting else "bad news reached nobody", str(waiting))

    # ---- the world

    def _play_incidents(self):
        for end in [end for end_s, end in self._ends if end_s == self.now_s]:
            end()
        for incident in self.story.incidents:
            if incident.at_s == self.now_s and (end := self._begin(incident, self.roads[incident.lane])):
                self._ends.append((self.now_s + incident.lasts_s, end))

    def _begin(self, incident, road):
        """Return what ends the incident."""
        drive = road.first
        self.note(road, f"meets: {incident.what}, with {drive and drive.truck}")
        if incident.what in KILLS:
            road.arm(incident)
        elif incident.what == "cut":
            self.ledger.is_down = True
            return lambda: setattr(self.ledger, "is_down", False)
        elif incident.what == "hold":
            return self._hold(road)
        elif incident.what not in ("open by hand", "wave out"):
            road.begin_fault(incident)
            return lambda: road.begin_fault(None)
        elif drive is not None and drive not in road.drives_off_s:
            drive.is_let_through = True
            self._sent_out |= {drive} if incident.what == "wave out" else set()
        return None

    def _bring_trucks(self):
        for truck in self.trucks:
            if truck.due_s is not None and truck.due_s <= self.now_s:
                arrival = truck.arrival
                seen = dict(truck.marks)
                if arrival.is_misread and not truck.visits:
                    seen["plate"] = [misread(random.Random(self.story.seed), seen["plate"][0])]
                readings = [(seen, seen), *[(truck.marks, truck.marks)] * self.story.has_second_camera]
                is_close = arrival.follows_closely and not self.story.has_entry_signal
                drive = Drive(truck, 45_000 if arrival.is_loaded else 15_000, readings, [], is_close)
                self.roads[truck.lane].drives.append(drive)
                truck.due_s = None
                truck.visits += 1

    async def _play_second(self, road):
        if road.restart_s == self.now_s:
            road.start()
        drives = road.drives
        for drive in drives:
            drive.is_let_through |= road.drives_off_s.get(drive, LIMIT_S) <= self.now_s
        road.move_trucks()
        for drive in drives:
            self.portal.play(road, drive)
            if drive.is_over:
                self._leave(road, drive)
        is_due = self.now_s % REPORT_S == 0
        if road.is_up and (is_due or road.gate.lane._changed.is_set()):
            await road.work(reports=is_due)
        if road.is_up and is_due and not self.ledger.is_down:
            road.known_holds |= {truck.hold for truck in self.trucks if truck.hold}
        if (drive := road.first) is not None and road.check_sign() == "aside" and drive not in road.drives_off_s:
            drive.is_let_through = True
            self._sent_out.add(drive)
            self.count_stop(drive.truck)
        self._check_patience(road)

    def _leave(self, road, drive):
        truck = drive.truck
        truck.has_passed = drive not in self._sent_out
        self.note(road, f"is left by {truck}, which {'has passed' if truck.has_passed else 'stands aside'}")
        if not truck.has_passed:
            truck.due_s = self.now_s + AWAY_S
            truck.lane = (truck.lane + truck.visits) % 2

    def _check_patience(self, road):
        """A lane that is dead or cut off is the gateway's to report."""
        drive = road.first
        is_blind = road.has("lost scale")  # its driver reports that
        is_called = road.alerts.get("1") or any(alert and alert.why == "not_left" for alert in road.alerts.values())
        has_fault = any(device["fault"] for device in road.status["devices"])
        if self.ledger.is_down:
            self._unnoticed_s[road] = -GRACE_S
        elif drive is None or not road.is_up or is_blind or has_fault or is_called:
            self._unnoticed_s[road] = 0
        elif road.confirmed.count(drive) > drive.calls.count("opened"):  # it has that long again to drive off
            drive.calls.append("opened")
            self._unnoticed_s[road] = 0
        else:
            self._unnoticed_s[road] += 1
        if self._unnoticed_s[road] > PATIENCE_S + GRACE_S:
            self.fail("nobody was called", f"{drive.truck} stands in {road.gate.who}")

    # ---- the officers and their gateway

    def answer(self, road, status):
        orders = [order for order in self._orders[road] if order["id"] not in status["results"]]
        self._orders[road] = orders
        holds = [hold for name, hold in self._holds.items() if name not in self._lifted]
        return {"orders": orders, "wanted_photos": [], "holds": holds, "lifted": [*self._lifted]}

    def _order(self, road, card, order, movement=""):
        name = f"order{len(self.log)}"
        self.note(road, f"is ordered: {order}")
        self._orders[road].append(
            {"id": name, "order": order, "visit": card["visit"], "movement": movement, "by": self._officer}
        )
        return name

    def _hold(self, road):
        drive = road.first
        card = next((card for card in road.status["trucks"] if card["in_lane"]), None)
        if drive is None or card is None or card["action"] != "wait" or self.ledger.is_down or not road.is_up:
            return None
        truck = drive.truck
        if truck.hold or not (card["movement"] == truck.mrn or drive.was_read_as("plate", card["read"]["vehicle"])):
            return None
        truck.was_held = True
        truck.hold = self._order(road, card, "hold")
        placed = {f"{truck.hold}-{at}": names for at, names in enumerate(card.get("hold_names", ()))}
        self._holds |= {name: {"id": name, "names": names, "by": self._officer} for name, names in placed.items()}
        self._order(road, card, "aside")

        def lift():
            self._lifted |= placed.keys()
            truck.hold = ""

        return lift

    def _do_round(self):
        ledger = self.ledger
        for truck in self.trucks:
            for finding in ledger.movement(truck.mrn).timeline.open_findings():
                officer = KZ if finding.authority.startswith("kz") else CN
                for verdict in ("misread", "confirmed"):
                    ledger.say("answer", officer, truck.mrn, {"findings": [finding.number], "verdict": verdict, **WHY})
                if finding.kind == "seal_broken" or "alarm" in str(finding.seen):
                    truck.bad_news_heard_by.clear()
        for road in self.roads:
            self._deal_with_alarms(road)
            if road.alerts.get("1: unrecorded"):
                for truck in self.trucks:
                    if truck.has_passed:
                        truck.bad_news_heard_by.discard(road)
            is_blocked = any(alert and alert.why == "not_left" for alert in road.alerts.values())
            for card in road.status["trucks"] if road.is_up else ():
                is_waiting = (is_blocked or not card["in_lane"]) and card["action"] != "return"
                if card["held"] and not any(truck.hold for truck in self.trucks):
                    self._order(road, card, "release")
                elif is_waiting and "recall" in card.get("orders", ()):
                    self._order(road, card, "recall")
            is_shown = any(
                card["in_lane"] and card["why"] in ("already_passed", "ambiguous", "objection")
                for card in road.status["trucks"]
            )
            if road.first is not None and (is_shown or road.alerts.get("1")) and road.first not in road.drives_off_s:
                self._help(road, road.first)

    def _deal_with_alarms(self, road):
        """An officer finds the trucks that have set off the portal. Until then, only the lane can stop them."""
        alarms = [alert for alert in road.alerts.values() if alert and alert.why == "alarm"]
        for alarm in alarms:
            if self.ledger.now_ms - alarm.since_ms < SEARCH_S * 1000:
                continue
            trucks = [truck for truck in self.trucks if truck.arrival.has_alarm and road in truck.bad_news_heard_by]
            self._order(road, {"visit": alarm.since_ms}, "close_alarm", trucks[0].mrn if trucks else "")
            road.has_unattended_alarm = False
            for truck in trucks:
                truck.bad_news_heard_by.clear()

    def _help(self, road, drive):
        """An officer first has the truck read again, then says whose it is, and at last has it come again."""
        drive.calls.append("help")
        attempt = drive.calls.count("help")
        if attempt == 1 and road.status["trucks"]:
            self._order(road, road.status["trucks"][0], "read_again")
        elif attempt == 2:
            payload = {"lane": road.gate.who}
            is_objected = any(card["in_lane"] and "alarm" in card["detail"] for card in road.status["trucks"])
            if is_objected and road not in drive.truck.refused_at:
                payload["stands_in_for"] = ["portal"]
                drive.truck.approved_at.add(road)
                drive.truck.bad_news_heard_by.clear()
            outcome = self.ledger.say("read", self._officer, drive.truck.mrn, payload)
            self.note(road, f"is named for {drive.truck}: {outcome}")
        elif attempt > 3:
            drive.is_let_through = True
            self._sent_out.add(drive)


def play(story):
    """Return the simulation, whose `violation` is None if every invariant has held."""
    memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with tempfile.TemporaryDirectory(dir=memory) as folder, mock.patch("os.fsync", id), mock.patch("os.fdatasync", id):
        simulation = Simulation(story, Path(folder))
        roads = {str(road.gate.folder): road for road in simulation.roads}
        replace = os.replace

        def replace_unless_killed(source, target):
            if road := roads.get(os.fspath(target).rpartition("/")[0]):
                road.effect()
            replace(source, target)

        with mock.patch("os.replace", replace_unless_killed):
            asyncio.run(simulation.run())
        for road in simulation.roads:
            if isinstance(road.gate, PassGate):
                road.gate.device.close()
    return simulation
