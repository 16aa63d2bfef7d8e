"""Moves trucks through one lane in seconds and metres, and tells the lane what its devices would make of that.

Positions are those of a truck's front, from the start of the scale. Every figure here is an assumption.
"""

import base64
import random
from dataclasses import dataclass, field
from functools import partial

from comity._api.bridge.lane.core.readings import weighing
from comity._contracts.escort.lane_steps import is_for_figures
from tests.support.harnesses.scripted_lane import JPEG
from tests.support.lanes.trucks import Truck, camera_text, scale

SCALE_M, STOP_M, TRUCK_M, SPEED_M_S, GAP_M = 20, 18, 16.5, 3, 3.5
CAMERA_M, QUEUE_M, HALF_ON_M = -3, -6, 9
AXLES = {1.5: 0.18, 5: 0.28, 11.5: 0.18, 13: 0.18, 14.5: 0.18}  # metres behind the front, and share of the mass
SCALE_ERROR_KG = 80
PHOTO = base64.b64encode(JPEG).decode()


@dataclass(eq=False)
class Drive:
    """One truck's way through the lane. `readings` has, for each set of readers, what they report first and later."""

    truck: Truck
    kg: float
    readings: list[tuple[dict, dict]]
    tags: list[str]
    follows_closely: bool = False
    pause_s: int = 0  # half on the scale
    reverses: bool = False  # from half on the scale, to the end of the queue
    meets_stored_event: bool = False
    is_sealed: bool = False
    portal_message: dict | None = None  # sent once, a second after the truck has stopped
    front_m: float = QUEUE_M
    stood_s: int = 0
    is_backing: bool = False
    is_let_through: bool = False
    is_over: bool = False
    calls: list[str] = field(default_factory=list)

    def on_scale_kg(self):
        return self.kg * sum(share for behind_m, share in AXLES.items() if 0 <= self.front_m - behind_m <= SCALE_M)

    def was_read_as(self, part, text):
        """A misread plate may be signed without its country or province, but the true one may not."""
        texts = {read for pair in self.readings for reading in pair for read in reading[part]}
        if part not in ("plate", "trailer") or text in texts:
            return text in texts
        wrong = texts if self.truck.is_guilty else texts.difference(self.truck.marks[part])
        return camera_text(text, "latin", "kz") in (camera_text(read, "latin", "kz") for read in wrong)


class Road:
    """`wrongs` gets each reading that is signed for the wrong truck, and each opening for one."""

    def __init__(self, gate, seed, wrongs, happened, has_curtain=False, flicker_s=0, has_trigger=False):
        self.gate, self.drives, self._wrongs, self._happened = gate, [], wrongs, happened
        self._dice, self._has_curtain = random.Random(f"{seed} {gate.who}"), has_curtain
        self._weigh, self._shown, self._presence = scale(self._dice), None, None
        self._was_moving = False
        self.has_trigger = has_trigger
        self._flicker_s = flicker_s
        self._flicker_dice = random.Random(f"{seed} {gate.who} flicker")
        self._is_flickering = False
        self._clock_error_ms, self._memory = self._dice.choice((0, 3, -3600, 18_000)) * 1000, []
        self._sign, gate.link.sign = gate.link.sign, self._check_and_sign

    @property
    def head(self):
        return next((each for each in self.drives if not each.is_let_through), None)

    def move_trucks(self):
        """Play one second of the trucks and the devices, and return the drives that have moved."""
        before = {each: each.front_m for each in self.drives}
        for ahead, drive in zip([None, *self.drives], self.drives, strict=False):
            self._move(drive, ahead and min(before[ahead], ahead.front_m))  # it drives off a second later
        moved = [each for each in self.drives if each.front_m != before[each]]
        self._report_scale(is_moving=any(each.on_scale_kg() for each in moved))
        for drive in self.drives:
            self._report_readers(drive, before[drive])
            drive.is_over = drive.front_m > SCALE_M + TRUCK_M or (drive.is_backing and drive.front_m <= QUEUE_M)
        self.drives = [each for each in self.drives if not each.is_over]
        return moved

    async def advance(self):
        """Play one moment, and return the seconds until the next."""
        gate = self.gate
        moved = self.move_trucks()
        head, opened = self.head, gate.barrier.opened
        # A lane that has only just seen a truck roll on or off can do little, so it gets its turn less often then.
        has_turn = (head and head not in moved) or self._dice.random() < 0.1
        if has_turn and (gate.lane._changed.is_set() or (head and (head.stood_s >= 5 or head.pause_s))):
            await gate.work()
            gate.lane._changed.clear()
        if self.has_trigger and gate.lane.reread.is_set() and head and head.front_m == STOP_M:
            gate.lane.reread.clear()
            self.read_again(head)
        if gate.barrier.opened > opened:
            if head is None or gate.lane.leaving != head.truck.mrn or head.front_m != STOP_M:
                self._wrongs.append(f"{gate.who} opened for {gate.lane.leaving}, and there is {head}")
            head.is_let_through, gate.alert = True, None
        is_waiting = head and head.stood_s > 10 and not moved and not head.is_let_through
        return 15 if is_waiting and not self._is_flickering else 1

    def _move(self, drive, ahead_m):
        if drive.front_m == HALF_ON_M and drive.pause_s:
            drive.pause_s -= 1
            self._happened["pauses"] += not drive.pause_s
            return
        drive.is_backing |= drive.reverses and drive.front_m == HALF_ON_M
        stops_half_on = (drive.pause_s or drive.reverses) and drive.front_m < HALF_ON_M
        limit_m = 99 if drive.is_let_through else HALF_ON_M if stops_half_on else STOP_M
        if ahead_m is not None:
            limit_m = min(limit_m, ahead_m - TRUCK_M - GAP_M if drive.follows_closely else QUEUE_M)
        wanted_m = drive.front_m + (-SPEED_M_S if drive.is_backing else SPEED_M_S)
        drive.stood_s += drive.front_m == STOP_M
        drive.front_m = max(QUEUE_M, min(limit_m, wanted_m))

    def _report_scale(self, is_moving):
        on_it = [each for each in self.drives if each.on_scale_kg()]
        kg = sum(each.on_scale_kg() for each in on_it)
        self._happened["seconds with two trucks on a scale"] += len(on_it) > 1
        is_whole = len(on_it) == 1 and TRUCK_M <= on_it[0].front_m <= SCALE_M
        presence = "whole" if is_whole else ("none", "partial", "several")[len(on_it)]
        presence = self._with_flicker(presence)
        if self._has_curtain and presence != self._presence:
            self._presence = presence
            self._send_presence(presence)
        if self._shown is not None and self._shown[0] == kg and (not kg or (is_moving and self._was_moving)):
            return
        self._was_moving = is_moving
        if self._shown is None or self._shown[0] != kg:
            self._weigh = self._weigh if kg else scale(self._dice)  # so that a day samples many scales
            self._shown = kg, self._weigh(kg)
        self._send_mass(self._shown[1], not is_moving)

    def _with_flicker(self, presence):
        """Under a truck, the sensor is wrong for one second in every `flicker_s`, on average."""
        may_flicker = self._flicker_s and presence != "none" and not self._is_flickering
        self._is_flickering = may_flicker and self._flicker_dice.random() < 1 / self._flicker_s
        return self._flicker_dice.choice(("none", "partial")) if self._is_flickering else presence

    def _send_presence(self, presence):
        self.gate.hear("curtain", presence=presence)

    def _send_mass(self, mass_g, is_stable):
        self.gate.take(weighing(mass_g, is_stable=is_stable))

    def _send_reading(self, drive, device, **fields):
        self.gate.hear(device, **fields)

    def read_again(self, drive):
        """Do what the lane's trigger does."""
        for number, (_, seen) in enumerate(drive.readings):
            self._send_reading(drive, f"front {number}", plate=seen["plate"][0], photo=PHOTO)
            seals = [{"id": seal, "state": "intact"} for seal in seen["seals"]]
            self._send_reading(drive, f"rear {number}", trailer=seen["trailer"][0], seals=seals)

    def _report_readers(self, drive, before_m):
        hear = partial(self._send_reading, drive)
        time_ms = self.gate.ledger.now_ms + self._clock_error_ms
        has_stopped, reads_again = before_m < drive.front_m == STOP_M, drive.stood_s == 2 and drive.front_m == STOP_M
        for number, pair in enumerate(drive.readings):
            seen = pair[reads_again]
            if (before_m < CAMERA_M) != (drive.front_m < CAMERA_M) or reads_again:
                direction = "reverse" if drive.front_m < before_m else "forward"
                event = {"plate": seen["plate"][0], "time": time_ms, "direction": direction}
                hear(f"front {number}", **event)
                self._memory = [*self._memory[-99:], event]
                self._happened["plates of the truck behind"] += drive is not self.head and not number
            if has_stopped or reads_again:
                seals = [{"id": each, "state": "intact"} for each in seen["seals"]]
                containers = [] if number else seen["containers"]
                hear(f"rear {number}", trailer=seen["trailer"][0], containers=containers, seals=seals)
        if drive.portal_message and drive.stood_s == 1:
            hear("portal", **drive.portal_message)
            drive.portal_message = None
        if has_stopped:
            hear("gantry", photo=PHOTO, tags=drive.tags)
            if drive.meets_stored_event and (old := [each for each in self._memory if each["time"] < time_ms - 60_000]):
                self._happened["stored events"] += 1
                hear("front 0", **self._dice.choice(old))

    def _check_and_sign(self, kind, subject, payload):
        self._sign(kind, subject, payload)
        self._check_statement(subject, payload, self.head)

    def _check_statement(self, subject, payload, head, error_kg=SCALE_ERROR_KG):
        about = payload.get("passage", {})
        if is_for_figures(payload) or "kept_back" in about:
            return
        mass_g = payload.get("mass_g", payload.get("tare_g"))
        plates = {"plate": payload.get("vehicle"), "trailer": payload.get("trailer")}
        if (
            head is None
            or subject != head.truck.mrn
            or (mass_g and abs(mass_g / 1000 - head.kg) > error_kg)
            or not all(head.was_read_as(part, text) for part, text in plates.items() if text)
            or not all(head.was_read_as("seals", each["id"]) for each in payload.get("seals", ()))
            or not all(head.was_read_as("containers", each) for each in payload.get("containers", ()))
        ):
            read = {name: value for name, value in payload.items() if name not in ("photo_sha256", "passage")}
            self._wrongs.append(f"{self.gate.who} signed {read} for {subject}, and there is {head}")
