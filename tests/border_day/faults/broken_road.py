"""The road with a lane that can be killed and devices that can break. It checks the lane against the truth."""

import asyncio
from contextlib import suppress
from types import SimpleNamespace

from comity._api.bridge.drivers.command_errors import AnswerLost, BarrierFailed
from comity._api.bridge.health import DeviceHealth
from comity._api.bridge.lane.devices.outputs import SupervisedBarrier
from comity._api.bridge.lane.shell.status import StatusReporter
from comity._api.client.exchange import ClientError, Unreachable
from comity._contracts.escort.lane_steps import BLOCKING_FLAGS, is_for_figures
from tests.border_day.road import SCALE_ERROR_KG, STOP_M, Road
from tests.support.lanes.opcua_controller import open_barrier

OFFSETS_KG = (400, 600)
DIVISION_KG = 20


class Killed(BaseException):
    pass


async def _other_tasks():
    if tasks := asyncio.all_tasks() - {asyncio.current_task()}:
        await asyncio.wait(tasks)


class BrokenRoad(Road):
    """`post` is the simulation, which knows the truth about each truck."""

    def __init__(self, gate, post):
        self._post = post
        self._equipment = post.story.equipment
        statements = SimpleNamespace(append=lambda text: post.fail("signed for another truck", text))
        story = post.story
        has_sensor = self._equipment != "scale"
        super().__init__(gate, story.seed, statements, post.happened, has_sensor, story.flicker_s, story.has_trigger)
        self.fault = self.kill = None  # the incidents
        self.restart_s = None
        self.status = {"trucks": [], "devices": [], "results": {}}
        self.alerts = {}
        self.known_holds = set()
        # Whether the lane has acknowledged an alarm, and no officer has closed one since.
        self.has_unattended_alarm = False
        self.confirmed = []  # the drives for which the barrier has confirmed its opening
        self.drives_off_s = {}
        self._effects_left = 0
        self._last_mass = (0, True)
        self._last_presence = "none"
        self._frozen_under = None
        self._was_offset = False
        self._connect()
        self.start()

    @property
    def is_up(self):
        return self.restart_s is None

    @property
    def first(self):
        """The truck that stands before the barrier."""
        return next((drive for drive in self.drives if drive.front_m == STOP_M), None)

    def has(self, fault):
        return self.fault is not None and self.fault.what == fault

    # ---- the lane's process

    def _connect(self):
        gate = self.gate
        gate.take = self._take
        gate._tell = self._tell
        gate.side_exit = SimpleNamespace(open=self._open_side_exit)
        gate.link._report_lane = self._report
        if device := getattr(gate, "device", None):
            make = device.make
            device.make = lambda *statement, **more: self._checked(*statement) or make(*statement, **more)

    def start(self):
        gate = self.gate
        self.restart_s = None
        health = DeviceHealth()
        gate.barrier = SupervisedBarrier(SimpleNamespace(open=self._open), health, id)
        with suppress(Killed):
            gate.start()
            self._post.prepare(gate)
            self._reporter = StatusReporter(gate.lane, gate.link, health, [], id)
        self.send_sensors()

    def send_sensors(self):
        self._shown = self._presence = None
        if self.has("lost scale") and self.is_up:
            with suppress(Killed):
                self.gate.lane.unwatched()

    def arm(self, kill):
        self.kill = kill
        self._effects_left = kill.variant % 2 if "barrier" in kill.what else kill.variant

    def effect(self, name=""):
        """Call this between any two effects. A lane that is dead has no further ones."""
        if self.is_up and self.kill is not None and (name == "barrier" or "barrier" not in self.kill.what):
            self._effects_left -= 1
            if self._effects_left < 0:
                self.restart_s = self._post.now_s + self.kill.lasts_s
                self.kill = None
                self.alerts = {}
                self._post.note(self, f"is killed {name and f'at its {name}'}")
        if not self.is_up:
            raise Killed

    def _take(self, reading):
        if self.is_up:
            with suppress(Killed):
                self.gate.lane.take(reading)

    async def work(self, *, reports):
        lane = self.gate.lane
        with suppress(Killed):
            for _ in range(4):
                lane._changed.clear()
                await lane.step()
                await _other_tasks()
                self.effect()
                if lane.reread.is_set():
                    lane.reread.clear()
                    if self.has_trigger and self.first is not None:
                        self.read_again(self.first)
                if not lane._changed.is_set():
                    break
            with suppress(ClientError):
                if reports:
                    await self._reporter.report(self._reporter.status())
        await _other_tasks()

    def _reach_gateway(self):
        self.effect()
        if self.gate.ledger.is_down:
            raise Unreachable("no answer")

    async def _report(self, status):
        self._reach_gateway()
        self.status = status
        return self._post.answer(self, status)

    async def _tell(self, name, alert):
        self._reach_gateway()
        self.alerts[name] = alert
        if alert is not None:
            if name == self.gate.rules.name and self.first is not None:
                self._post.count_stop(self.first.truck)
            self._post.note(self, f"alerts: {alert.why} {alert.detail}")
            if "Error" in alert.detail:
                self._post.fail("an exception", alert.detail)

    # ---- devices

    def begin_fault(self, fault):
        self.fault = fault
        self._frozen_under = self.first
        self._was_offset |= self.has("offset scale")
        self.send_sensors()

    def _send_presence(self, presence):
        if not self.has("stuck sensor"):
            self._last_presence = presence if "curtain" in self._equipment or presence == "none" else "occupied"
        super()._send_presence(self._last_presence)

    def _send_mass(self, mass_g, is_stable):
        if not self.has("frozen scale"):
            offset_kg = OFFSETS_KG[self.fault.variant % 2] if self.has("offset scale") else 0
            self._last_mass = (mass_g + 1000 * offset_kg, is_stable)
        if "scale" in self._equipment and not self.has("lost scale"):
            mass_g, is_stable = self._last_mass
            wavers = self._post.story.scale_wavers and mass_g and self._post.now_s % 8 >= 4
            super()._send_mass(mass_g + 1000 * DIVISION_KG * wavers, is_stable)

    def _send_reading(self, drive, device, **fields):
        missed_by = drive.truck.missed_by
        if "front" in missed_by:
            fields.pop("plate", None)
        if "rear" in missed_by or not self._post.story.has_rear_camera:
            fields.pop("trailer", None)
        super()._send_reading(drive, device, **fields)

    async def _open_side_exit(self):
        self.effect()

    async def _open(self):
        self.effect("barrier")
        post = self._post
        drive = self._in_view()
        post.note(self, f"opens for truck {drive and drive.truck.number}")
        if fault := "no truck stands there" if drive is None else self._why_not(drive):
            post.fail("the barrier opened", fault)
        elif self.has_unattended_alarm or self.gate.lane.core.state.alarms:
            post.fail("opened during an alarm", str(drive.truck))
        elif fault := self._portals_objection(drive.truck):
            post.fail("opened against the portal", fault)
        elif not self.has("stuck arm") and not (self.has("lost answer") and self.fault.variant % 2):
            self.drives_off_s.setdefault(drive, post.now_s + drive.truck.arrival.hesitates_s)
        self.effect("barrier")
        if self.has("lost answer"):
            await self._lose_answer()
        self.confirmed.append(drive)

    async def _lose_answer(self):
        """The controller has taken the command. Then its write times out, or its limit switch is uncertain."""
        fault = {"write_status": "BadTimeout"} if self.fault.variant // 2 % 2 else {"readings": ["Uncertain"]}
        try:
            await open_barrier(**fault)
        except BarrierFailed as error:
            if not isinstance(error, AnswerLost):
                self._post.fail("a command that was carried out will be repeated", str(error))
            raise

    # ---- the invariants

    def _in_view(self, *, may_move=False):
        """Without a working scale, a lane cannot see that the truck has begun to drive off."""
        may_move |= self._equipment == "loop" or self.has("lost scale")
        return self.first or next((drive for drive in self.drives if may_move and drive.on_scale_kg()), None)

    def _why_not(self, drive):
        truck = drive.truck
        view = self.gate.ledger.view(truck.mrn)
        is_cleared = any(row["lane"] == self.gate.who for row in view["clearances"])
        reasons = {
            "is held": truck.hold in self.known_holds,
            "has a broken seal": self in truck.bad_news_heard_by and not truck.arrival.has_alarm,
            "is not cleared": not self.gate.ledger.is_down
            and not (is_cleared and BLOCKING_FLAGS.isdisjoint(view["flags"])),
        }
        return next((f"truck {truck.number} {reason}" for reason, applies in reasons.items() if applies), "")

    def _portals_objection(self, truck):
        if self in truck.bad_news_heard_by:
            return f"{truck} has an alarm"
        if self in truck.refused_at and self not in truck.approved_at:
            return f"{truck} was refused"
        if self._post.story.portal_is_required and self not in truck.approved_at:
            return f"{truck} has no approval"
        return ""

    def check_sign(self):
        """Return what the sign shows."""
        action = self.gate.lane.director.sign().action if self.is_up else "wait"
        drive = self.first
        if action == "go" and drive is not None and drive not in self.confirmed[-1:]:
            self._post.fail("the sign said go", f"the barrier has confirmed nothing for truck {drive.truck.number}")
        if action == "go" and self.has_unattended_alarm:
            self._post.fail("the sign said go during an alarm", self.gate.who)
        return action

    def _check_and_sign(self, kind, subject, payload):
        self._checked(kind, subject, payload)
        self._sign(kind, subject, payload)
        self.effect()

    def _checked(self, kind, subject, payload):
        self.effect()
        truck = self._post.truck_of(subject)
        if not is_for_figures(payload):
            self._post.note(self, f"signs {kind} for {truck}: {', '.join(payload)}")
        if "passage" in payload:
            approaching = self.head if kind == "escort.reach_border" else None  # it is at the post already
            self._check_statement(
                subject,
                payload,
                self._in_view(may_move="mass_g" not in payload) or approaching,
                SCALE_ERROR_KG + max(OFFSETS_KG) * self._was_offset + DIVISION_KG * self._post.story.scale_wavers,
            )
        elif not (truck.arrival.has_broken_seal if "seals" in payload else truck.arrival.has_alarm):
            # An alarm whose plate leaves a doubt rightly counts for each truck that it may be about.
            is_named = "seals" in payload or not self._post.portal.has_left_doubt
            if is_named:
                self._post.fail("blamed another truck", f"{payload} for {truck}")
        if "mass_g" in payload and self.has("frozen scale") and self._frozen_under is not self.first:
            self._wrongs.append(f"a frozen mass for truck {truck.number}")
