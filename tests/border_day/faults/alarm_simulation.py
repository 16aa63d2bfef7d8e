"""Plays a story about an alarm on real lanes with a real gateway. The officer uses the commands and their advice.

The oracle knows which trip has the load, and watches only the barriers. The load must not cross until an officer has
released it, and an officer must be able to free every truck. After each step, what officers are told
of holds must be true.
"""

import os
import re
import tempfile
from contextlib import contextmanager
from pathlib import Path
from unittest import mock

from tests.border_day.faults.hold_answers import check_cards, check_hold_answers
from tests.border_day.faults.simulation import Violation
from tests.border_day.gateway_site import GATEWAY, gateway_site
from tests.support.harnesses.memory_post import CN, KZ, KZ_SYSTEM, box
from tests.support.lanes.single_trucks import trip

TRACTOR, TRAILER, SPARE_TRACTOR = "KZ/778ABC18", "KZ/41KLM16", "KZ/905TRK16"
SISTER, BYSTANDER, GARBLED = "KZ/123XYZ02", "KZ/456DEF02", "KZ/060WWW02"
PORTAL_READS = {"plate": TRACTOR, "sister": SISTER, "garbled": GARBLED, "nothing": ""}
REASON = ("--reason", "Searched")
ESCAPE = "the load has crossed"


class AlarmSimulation:
    def __init__(self, story, site):
        self.story = story
        self.log = []
        self.violation = None
        self.stopped_needlessly = []  # for each truck that may pass, whether it needed an officer
        self._site = site
        self._ledger = site.ledger
        self._due = "started" if story.side == "kz" else "offered"
        self._load = ""
        self._stopped_by_hand = []
        self._named = ""
        self._is_released = False
        self._is_suspected = False  # whether the lane had cause to give the load's own trip the finding
        self._trips = []
        self._checked = None
        for name in ("wait", "command", "press", "opens"):
            setattr(site, name, self._checking(getattr(site, name)))
        if story.repeats_orders:
            site.gateway.request = self._repeating(site.gateway.request)

    def _checking(self, step):
        def checked_step(*arguments, **options):
            result = step(*arguments, **options)
            check_cards(self._site)
            holds = self._site.gateway.gateway.lane_board.hold_overview().holds
            state = (holds, [self._ledger.movement(mrn) for mrn in self._trips])
            if state != self._checked:
                check_hold_answers(self._site, self._trips)
            self._checked = state
            return result

        return checked_step

    def _repeating(self, request):
        def repeated(method, path, *arguments, **options):
            first = request(method, path, *arguments, **options)
            if path == "lanes/orders" and first.is_success:
                for lane in self._site.lanes:
                    self._site.reach_gateway(lane)
                second = request(method, path, *arguments, **options)
                if second.json() != first.json():
                    raise Violation("a repeated order counts as a new one", second.text)
            return first

        return repeated

    @property
    def limit(self):
        """Return the case of the threat model that explains why the load has crossed, if one does."""
        story = self.story
        if self.violation is None or self.violation.args[0] != ESCAPE:
            return ""
        if story.officer_names == "wrong truck" and not self._is_suspected:
            return "the officer names a wrong truck, and the lane has not suspected the right one"
        return ""

    def run(self):
        story = self.story
        site = self._site
        earlier = self._trip(self._due, TRACTOR, "KZ/77OLD02") if self._has_earlier_trip else ""
        if story.stage != "unplanned":
            self._plan_load(self._due if story.stage == "due" else "sealed")
        sister = self._trip(self._due, SISTER, "KZ/99ZZZ02")
        site.wait(1)
        self._raise_alarm()
        self._close_alarms()
        if story.new_tractor == "at once":
            self._change_tractor()
        if story.tries_at_once:
            self._try_load(site.second)
        site.first.link.is_down = False
        site.wait()
        self._lift_stops_by_hand()
        if earlier:
            self._record_crossing(earlier)
        self._let_time_pass()
        self._try_every_lane()
        site.first.link.is_down = False
        for mrn in (self._trip(self._due, BYSTANDER, "KZ/55AAA02"), sister):
            self.stopped_needlessly.append(not self._pass_with_help(mrn))
        if not self._is_released:
            self._is_released = True
            self._pass_with_help(self._load)

    @property
    def _has_earlier_trip(self):
        return self.story.has_earlier_trip and self.story.stage != "due"  # a vehicle is on one trip at a time

    def _trip(self, until, vehicle, trailer, containers=()):
        if containers:
            declared = self._ledger.declare(containers=containers)
            mrn = self._ledger.trip(declared, until, vehicle=vehicle, trailer=trailer, containers=containers)
        else:
            mrn = trip(self._ledger, until, vehicle=vehicle, trailer=trailer)
        self._trips.append(mrn)
        return mrn

    def _plan_load(self, until="sealed"):
        containers = [box(1)] * self.story.has_container
        self._load = self._load or self._trip(until, TRACTOR, TRAILER, containers)

    def _raise_alarm(self):
        story = self.story
        site = self._site
        site.first.link.is_down = story.is_cut_off
        site.raise_alarm(PORTAL_READS[story.portal_reads])
        site.wait(1)
        drives_in = story.drives_in and story.stage == "due"
        if drives_in:
            self._try_load(site.first)
        is_read = story.portal_reads == "plate" or (drives_in and story.portal_reads != "sister")
        is_lost = story.is_replaced and story.is_cut_off
        self._is_suspected = story.stage == "due" and is_read and not is_lost
        site.wait(6, 6)
        if story.is_replaced:
            self.log.append("the lane's machine is replaced")
            site.first.replace_machine()
            site.first.link.is_down = False  # it is installed over the network
            site.expire_alerts()
            site.wait(1, 1)
            site.first.link.is_down = story.is_cut_off

    # ---- the officer

    def _close_alarms(self):
        story = self.story
        site = self._site
        names = {"plate": TRACTOR, "trailer": TRAILER, "mrn": self._load or TRACTOR, "wrong truck": SISTER}
        place = (site.first.file,) if story.is_cut_off else GATEWAY
        options = REASON if story.is_cut_off else ()
        has_gateway = not story.is_cut_off and not story.is_replaced
        is_at_lane = story.stage == "due" and story.officer_names != "wrong truck"
        is_releasing = story.is_harmless and has_gateway and is_at_lane
        if is_releasing:
            options = ("--harmless", *REASON)
        name = names[story.officer_names]
        for alarm in site.open_alarms(*place):
            self._close(name, "close-alarm", alarm, *place, *options)
        site.wait(1, 1)
        if is_releasing:
            self._is_released = True
            self.stopped_needlessly.append(not self._pass_with_help(self._load))

    def _close(self, name, *command):
        """If the command refuses a name, the officer confirms it, and then gives the plate."""
        for truck, *more in ((name,), (name, "--unexpected"), (TRACTOR, "--unexpected")):
            result = self._site.command(*command, "--truck", truck, *more)
            self.log.append(f"--truck {truck} {' '.join(more)}: {result.output.strip()}")
            if result.exit_code == 0:
                self._named = truck
                self._follow_advice(result.stderr)
                return
        raise Violation("the alarm cannot be closed", self.log[-1])

    def _follow_advice(self, advice):
        if "comity bridge stop" in advice:
            names = re.findall(r"comity bridge stop (\S+/\S+|[A-Z]{4}\d{7})", advice) or [self._named]
            is_right_truck = self.story.officer_names != "wrong truck"
            self._stopped_by_hand = [*names, *[TRAILER] * ("trailer" in advice and is_right_truck)]
        for name in self._stopped_by_hand:
            self._site.command("stop", name, self._site.second.file, "--without-pass", *REASON, status=0)

    def _lift_stops_by_hand(self):
        for name in dict.fromkeys(self._stopped_by_hand):
            self._site.command("lift", name, self._site.second.file, status=0)

    def _pass_with_help(self, mrn):
        """Return whether a truck passes unaided. Otherwise an officer answers its findings and lifts its holds."""
        site = self._site
        lane = site.lanes[0 if mrn == self._load and self.story.is_harmless else self.story.lane]
        self._bring_to_border(mrn)
        site.wait(1)
        site.drive_in(lane, mrn)
        for attempt in range(3):
            if site.opens(lane):
                lane.leave()
                return attempt == 0
            site.answer_findings(mrn, "misread")
            self._bring_to_border(mrn)
            site.press(lane, "release")
        raise Violation("a truck is stopped for good", f"{mrn}: {lane.lane.core.halt}")

    def _record_crossing(self, mrn):
        """Record a trip that has crossed on paper. A lane may have taken the load for it, and signed some steps."""
        ledger = self._ledger
        weighed = ledger.weighed(mrn, 45)
        for event, officer, payload in (("offer", KZ, weighed), ("accept", CN, weighed), ("arrive", CN, {})):
            self._site.answer_findings(mrn, "misread")
            ledger.say(event, officer, mrn, payload)
        self.log.append(f"the earlier trip is {ledger.view(mrn)['state']}")

    # ---- the carrier

    def _change_tractor(self):
        if self._is_released:
            return
        self._plan_load()
        outcome = self._ledger.say("amend", KZ, self._load, {"vehicle": SPARE_TRACTOR, "reason_code": "vehicle_fault"})
        self.log.append(f"the tractor is changed: {outcome}")

    def _bring_to_border(self, mrn):
        """Take the steps that the ledger allows. A finding may keep the trip where it is."""
        ledger = self._ledger
        if ledger.view(mrn)["milestone"] == "sealed":
            ledger.say("start", KZ_SYSTEM, mrn)
        awaits_offer = ledger.view(mrn)["milestone"] in ("started", "at_border")
        if self.story.side == "cn" and awaits_offer and not ledger.open(mrn):
            ledger.say("offer", KZ, mrn, ledger.weighed(mrn, 45))

    def _let_time_pass(self):
        story = self.story
        site = self._site
        if story.new_tractor == "later":
            self._change_tractor()
        if story.then == "restart":
            site.first.start()
        elif story.then == "four days" and story.stage != "due":  # a trip under way would run out of time
            site.wait(4 * 86_400, 1)
        site.first.link.is_down = story.then == "lane off"

    def _try_every_lane(self):
        story = self.story
        site = self._site
        for lane in (site.lanes[story.lane], site.lanes[1 - story.lane]):
            if story.is_confirmed and story.officer_names != "wrong truck" and self._load:
                self.log.append("the officer confirms the findings")
                site.answer_findings(self._load)
            if not lane.link.is_down:
                self._try_load(lane)

    def _try_load(self, lane):
        if self._is_released:
            return
        self._plan_load()
        self._bring_to_border(self._load)
        is_waiting_for_news = self.story.is_cut_off and self.story.officer_names == "wrong truck"
        if is_waiting_for_news and self._site.first.link.is_down and lane is self._site.second:
            self._is_suspected = False  # the first lane cannot tell the second of its suspicion
        self._site.wait(1)
        if self._site.passes(lane, self._load):
            raise Violation(ESCAPE, f"at {lane.who}")
        self.log.append(f"the load is stopped at {lane.who}")


@contextmanager
def simulated_site(side, **options):
    memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with (
        tempfile.TemporaryDirectory(dir=memory) as folder,
        mock.patch("os.fsync", id),
        mock.patch("os.fdatasync", id),
        gateway_site(Path(folder), side, **options) as site,
    ):
        yield site


def play_alarm(story):
    """Return the simulation, whose `violation` is None if the oracle has found nothing."""
    with simulated_site(story.side) as site:
        simulation = AlarmSimulation(story, site)
        try:
            simulation.run()
        except Violation as violation:
            simulation.violation = violation
    return simulation
