"""Whole round trips of a mixed fleet from both countries, each through seven lanes, with the connectors' routine steps.

`python -m tests.border_day.round_trips` prints the figures of the manual.
"""

import argparse
import asyncio
import random
import re
import sys
import tempfile
from collections import Counter
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.shell import state_file
from comity._api.connect.config import ROUTINE_STEPS, Routine, RoutineRule
from comity._api.connect.errors import NotRoutineError
from comity._api.connect.followers.trip_index import TripIndex
from comity._api.connect.routine.decision import RoutineJudge
from comity._api.connect.routine.referrals import referral_of
from comity._api.connect.routine.sampling import is_kept_back
from comity._contracts.catalogue import newest_versions, read_record
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.queries.figures.interventions import causes_of
from comity._nodes.config.founding_parameters import with_recommended_values
from tests.border_day.day import Day, trucks_of
from tests.border_day.road import Drive, Road
from tests.support.connectors.clerk import MemoryMeta
from tests.support.contracts.corridor import PHOTO, decision, fake_statement, make_kz_number
from tests.support.contracts.customs import attest, declare_weather, second_answers
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, YARD, LaneOnContracts
from tests.support.harnesses.memory_post import AGRO, CN, CN_SYSTEM, KZ, KZ_SYSTEM, MILL, SILK, STEPPE, bolt, intact
from tests.support.lanes.trucks import CAMERAS, DRIVER_KG, GOODS, PRODUCE_LOSS, STEPS_OUT_RATE, read_twice

_LANES_OF_A_SIDE = {
    "yard": ("weigh_in", *YARD),
    "exit": EXIT,
    "entry": ENTRY,
    "depot": ("arrive", "weigh_out"),
    "scale": ("weigh_in",),
}
LANES = {f"{side} {place}": signs for side in ("kz", "cn") for place, signs in _LANES_OF_A_SIDE.items()}
ABROAD = {"kz": "cn", "cn": "kz"}
CARRIERS = {"kz": STEPPE, "cn": SILK}
OFFICERS, SYSTEMS = {"kz": KZ, "cn": CN}, {"kz": KZ_SYSTEM, "cn": CN_SYSTEM}
OPTIONS = {
    "second_readers": "a second, independent reader of plates and seals",
    "tags": "tractors and trailers are in the register, and lanes read their tags",
    "curtains": "a light curtain at each scale",
    "sticky": "an error that a repeat does not mend is the truck's, and the same for every reader",
    "creep": "1 % of visits pause half on the scale, for up to three seconds",
    "long_pauses": "those pauses last up to 30 seconds",
    "wet": "a loaded truck gains up to 200 kg of slush, and both sides declare it",
    "melting": "up to 200 kg of snow are weighed and sealed with the truck, and melt before the exit",
    "consecutive": "the fleet has consecutive plates",
    "portal": "lanes have an entry signal and a trigger, and those at the border a required portal that answers once",
    "portal_camera": "that portal must name its yes, and misreads as often as any camera",
    "flicker": "under a truck, a light curtain is wrong for one second in 20",
}
# Assumed shares of the visits. `noise` multiplies all but the first.
CLOSE_RATE, REVERSING_RATE, STORED_RATE, PAUSE_RATE, UNREAD_TAG_RATE = 0.3, 0.02, 0.02, 0.01, 0.01
FLICKER_S = 20
CONTAINER_KG = 2200
PLATOON_S = 300  # trucks come in groups, so that they queue
ROUTINE = Routine(dict.fromkeys(ROUTINE_STEPS, RoutineRule(receivers=(SILK, STEPPE))), b"secret")


class TakenAside(Exception):
    """The truck's day ends here."""


class RoundTrips(Day):
    routine = ROUTINE

    def __init__(self, folder, trucks, options=(), noise=1, seed=1, **rules):
        super().__init__(folder, trucks, noise, **rules)
        self.options, self._seed, self.roads = {*options}, seed, {}
        self.wrongs, self.happened, self.finished, self._lasting = [], Counter(), set(), {}
        self._weather_until_ms = 0

    def play(self):
        self.ledger.govern("corridor", pilot_corridor().text())
        for name, value in with_recommended_values({}, newest_versions()).items():
            self.ledger.govern(name, value)
        devices = ("vehicle",) * (1 + ("second_readers" in self.options)) + ("containers", "seals", "weighbridge")
        rules = {"settle_s": LaneRules("", ()).settle_s, "devices": (*devices, *self.options & {"tags"}), **self._rules}
        # No lane restarts here, so none needs its visit on disk.
        with mock.patch("os.fsync", id), mock.patch.object(state_file.StateFile, "save", note_change):
            for place, signs in LANES.items():
                self.roads[place] = self._road(place, signs, rules)
            asyncio.run(self._run())
        return self

    def _road(self, place, signs, rules):
        is_unattended = "portal" in self.options
        portal = ("portal",) * self._has_portal(place)
        equipment = {
            "zero_between_trucks": is_unattended,
            "required": portal,
            "yes_needs_plate": portal * ("portal_camera" in self.options),
        }
        gate = LaneOnContracts(
            self.ledger, self._folder, signs, place.replace(" ", "-"), side=place[:2], **equipment | rules
        )
        skip_proofs_and_uploads(gate)
        flicker_s = FLICKER_S * ("flicker" in self.options)
        return Road(gate, self._seed, self.wrongs, self.happened, "curtains" in self.options, flicker_s, is_unattended)

    def _has_portal(self, place):
        return "portal" in self.options and place.endswith(("exit", "entry"))

    def _portal_message(self, truck, place):
        if not self._has_portal(place):
            return None
        if "portal_camera" not in self.options:
            return {"answer": "yes"}
        first, _ = self._readings(truck, False, f"{place} portal")
        return {"answer": "yes", "plate": first["plate"][0]}

    async def _journey(self, truck):
        self._lasting[truck.number] = dict(truck.marks), read_twice(truck, truck, self.noise)[1]
        mrns = []
        try:
            for leg in (self._outward, self._homeward):
                async for wait_s in leg(truck):
                    yield wait_s
                mrns.append(truck.mrn)
        except TakenAside:
            return
        self.finished.add(truck.number)
        self._check_figures(truck, mrns)
        if truck.fraud not in ("", "one_character"):
            self.wrongs.append(f"truck {truck.number} got away with {truck.fraud}")

    def _check_figures(self, truck, mrns):
        causes = [causes_of(self.ledger.movement(each)) for each in mrns]
        if any(any(each.values()) for each in causes) != bool(truck.people):
            self.wrongs.append(f"truck {truck.number} needed {truck.people}, and the figures say {causes}")

    async def _outward(self, truck):
        dice = self._dice(truck, "weather")
        slush_kg, snow_kg = (dice.uniform(0, 200) * (each in self.options) for each in ("wet", "melting"))
        abroad = ABROAD[truck.home]
        self._prepare(truck)
        self._request(truck, truck.home, declarations=[self._declare(truck)], receiver=CARRIERS[abroad])
        for place, is_loaded in (("yard", 0), ("yard", 1), ("exit", 1), ("entry", 1), ("depot", 1), ("depot", 0)):
            if place == "exit":
                self._routine(truck, truck.home, "start")
                truck.goods_kg *= 1 - dice.uniform(0, PRODUCE_LOSS) * (truck.kind == "vegetables")
            if truck.fraud and truck.fraud_before == place:
                self._go_wrong(truck)
            side = truck.home if place in ("yard", "exit") else abroad
            load_kg = truck.goods_kg * is_loaded + (snow_kg if place == "yard" else slush_kg)
            async for wait_s in self._visit(truck, f"{side} {place}", load_kg, is_loaded):
                yield wait_s
        self._routine(truck, abroad, "unload")

    async def _homeward(self, truck):
        abroad = ABROAD[truck.home]
        self._request(truck, abroad, empty=True)
        for place in (f"{abroad} scale", f"{abroad} exit", f"{truck.home} entry"):
            if place.endswith("exit"):
                self._routine(truck, abroad, "start")
            async for wait_s in self._visit(truck, place, 0, 0):
                yield wait_s

    def _declare(self, truck):
        ledger = self.ledger
        tonnes = 300 if truck.kind in ("grain", "oilseeds") else truck.goods_kg / 1000
        code = GOODS[truck.kind][1]
        if truck.home == "kz":
            ucr = ledger.declare(tonnes, hs=code)
        else:
            number = next(ledger.numbers)
            ucr = f"CN26-{number:06}"
            content = ledger.content(tonnes, hs=code, origin="CN", destination="KZ")
            ledger.do("declaration.lodge", MILL, ucr, {"home": "cn-gacc", "partner": "kz-kgd", "content": content})
            for step, payload in (("register", {}), ("accept", {"number": f"943020260{number:09}"}), ("release", {})):
                ledger.do(f"declaration.{step}", CN_SYSTEM, ucr, payload)
            ledger.do("declaration.recognise", KZ, ucr, decision(number=make_kz_number(number)))
        naming = {"carrier": CARRIERS[truck.home], "reason": "It has the contract."}
        ledger.do("declaration.name_carrier", AGRO if truck.home == "kz" else MILL, ucr, naming)
        return ucr

    def _dice(self, truck, purpose):
        """The same truck meets the same errors under all options."""
        return random.Random(f"{self._seed} {truck.number} {purpose}")

    def _prepare(self, truck):
        ledger = self.ledger
        if self.options & {"wet", "melting"} and ledger.now_ms >= self._weather_until_ms:
            declare_weather(ledger, 200)
            self._weather_until_ms = ledger.now_ms + 12 * 3_600_000
        for part in ("plate", "trailer"):
            (plate,), own_kg = truck.marks[part], truck.tare_kg - CONTAINER_KG * len(truck.marks["containers"])
            tag = {"tag": _tag(plate)} if "tags" in self.options else {}
            attest(ledger, plate, own_kg / 2, adopted=True, carrier=CARRIERS[truck.home], **tag)
        for container in truck.marks["containers"]:  # the declaration of a lot does not name them
            attest(ledger, container, CONTAINER_KG, adopted=True, type="22G1", carrier=CARRIERS[truck.home])

    def _go_wrong(self, truck):
        if truck.fraud == "held":
            self.ledger.do("incident", OFFICERS[truck.home], truck.mrn, {"code": "customs_hold"})
        else:
            truck.commit_fraud()
        truck.is_guilty = True

    def _request(self, truck, side, **goods):
        marks, reference = truck.marks, f"TRIP-{side.upper()}-{truck.number}"
        terms = {
            "departure": SYSTEMS[side].split("/")[0],
            "manned": truck.has_driver,
            "containers": marks["containers"],
        }
        if tares := [
            {"container": each, "type": "22G1", "tare_g": CONTAINER_KG * 1000} for each in marks["containers"]
        ]:
            terms["container_tares"] = tares
        plates = {"vehicle": marks["plate"][0], "trailer": marks["trailer"][0]}
        self.ledger.do("trip.request", CARRIERS[truck.home], reference, terms | plates | goods)
        self._routine(truck, side, "plan", f"trip/{reference}")

    def _routine(self, truck, side, step, key=""):
        """Let the connector take a step, or else an officer."""
        ledger, who, key = self.ledger, SYSTEMS[side], key or f"escort/{truck.mrn}"
        unstarted = [each for each in ledger.open_movements() if each.timeline.phase == "planned"]
        watched = (), [each for each in unstarted if is_kept_back(each, ledger.now_ms)], unstarted
        authority, countries = who.split("/")[0], {"kz-kgd": "KZ", "cn-gacc": "CN"}
        starts = TripIndex(MemoryMeta())
        if step == "plan" and truck.mrn:  # it returns with the containers of its first trip
            starts.add(ledger.movement(truck.mrn))
        judge = RoutineJudge(
            self.routine, authority, countries, ledger.state, ledger.now_ms, *watched, last_start=starts.last_start
        )
        try:
            if (intent := judge.next_step(key, read_record(key.split("/")[0], ledger.state.get(key))[1])) is None:
                raise NotRoutineError("it is not due")
            trial = fake_statement(intent.kind, who, intent.subject, intent.payload, ledger.now_ms // 1000)
            judge.check_result(trial, ledger.height)
        except NotRoutineError as error:
            truck.people.append((f"{side} {step}", str(error)))
            self._take_by_hand(truck, OFFICERS[side], step)
            intent = referral_of(self.routine, authority, ledger.movement(truck.mrn), ledger.state, 0, ledger.now_ms)
        ledger.do(intent.kind, who, intent.subject, intent.payload)
        truck.mrn = intent.subject

    def _take_by_hand(self, truck, officer, step):
        unloading = {"as_declared": True, "seals": intact(*truck.marks["seals"]), "not_weighed": "by the lane"}
        if step == "plan" or truck.is_guilty:
            raise TakenAside
        if self.ledger.say(step, officer, truck.mrn, unloading if step == "unload" else {}) not in (
            "started",
            "discharged",
        ):
            raise TakenAside

    def _readings(self, truck, is_sealed, purpose):
        truck.dice = self._dice(truck, purpose)
        neighbour = truck.dice.choice(self.trucks[max(0, truck.number - 9) :][:19])
        first, again = read_twice(truck, neighbour, self.noise)
        if "sticky" in self.options:
            marks, lasting = self._lasting[truck.number]
            dirty = {part: lasting[part] for part in marks if truck.marks[part] == marks[part] != lasting[part]}
            first, again = first | dirty, truck.marks | dirty
        return tuple(each if is_sealed else each | {"seals": []} for each in (first, again))

    async def _visit(self, truck, place, load_kg, is_sealed):
        purpose, options = f"{place} {is_sealed}", self.options
        dice, readers = self._dice(truck, purpose), range(1 + ("second_readers" in options))
        reverses, is_stored, pauses, *unread = (
            dice.random() < rate * self.noise
            for rate in (REVERSING_RATE, STORED_RATE, PAUSE_RATE, UNREAD_TAG_RATE, UNREAD_TAG_RATE)
        )
        plates = zip((*truck.marks["plate"], *truck.marks["trailer"]), unread, strict=True)
        tags = [_tag(plate) for plate, is_unread in plates if "tags" in options and not is_unread]
        readings = [self._readings(truck, is_sealed, f"{purpose} {each}") for each in readers]
        load_kg += DRIVER_KG * (dice.random() >= STEPS_OUT_RATE and truck.has_driver)
        is_close = dice.random() < CLOSE_RATE and "portal" not in options
        yield PLATOON_S * dice.randint(1, 2) - self.ledger.now_ms // 1000 % PLATOON_S
        pause_s = dice.randint(1, 30 if "long_pauses" in options else 3) * (pauses and "creep" in options)
        self.happened["reversals"] += reverses
        for backs_out in (True, False)[not reverses :]:
            drive = Drive(
                truck, truck.tare_kg + load_kg, readings, tags, is_close, pause_s, backs_out, is_stored, is_sealed
            )
            drive.portal_message = self._portal_message(truck, place)
            async for wait_s in self._drive(drive, place):
                yield wait_s

    async def _drive(self, drive, place):
        road = self.roads[place]
        road.drives.append(drive)
        while not drive.is_over:  # the first truck keeps the lane's time
            yield await self._advance(road, place) if road.drives[0] is drive else 1
        if not (drive.is_let_through or drive.reverses):
            raise TakenAside

    async def _advance(self, road, place):
        wait_s, drive, why = await road.advance(), road.head, road.gate.why()
        if wait_s == 1 or drive is None:
            return wait_s
        assert drive.stood_s < 40, f"{drive} waits at the {place}, and nobody is called"
        if why:
            drive.calls.append(why)
            drive.truck.people.append((place, why))
            drive.is_backing = drive.truck.is_guilty or len(drive.calls) > 3
            if not drive.is_backing:
                self._help(drive.truck, place)
        return wait_s

    def _help(self, truck, place):
        ledger, officer, lane = self.ledger, OFFICERS[place[:2]], {"lane": self.roads[place].gate.who}
        if (alert := self.roads[place].gate.alert) and alert.why == "no_approval":
            ledger.say("read", officer, truck.mrn, lane | {"stands_in_for": ["portal"]})
        elif ledger.open(truck.mrn) not in ([], ["seal_count"]):
            ledger.answer(
                officer,
                truck.mrn,
                "vehicle" if "melting" in self.options and ledger.open(truck.mrn) == ["mass"] else "misread",
            )
            second_answers(ledger, truck.mrn)
        elif ledger.movement(truck.mrn).state == "loaded":
            ledger.say(
                "seal", officer, truck.mrn, {"seals": [bolt(*truck.marks["seals"])], "photo_sha256": PHOTO} | lane
            )
        else:
            ledger.say("read", officer, truck.mrn, truck.as_an_officer_reads_it() | lane)


def note_change(file, state):
    before = file._saved
    file._saved = state.position, state.waiting and (state.waiting.seen, state.waiting.plates, state.waiting.gap_ms)
    return file._saved != before


def skip_proofs_and_uploads(gate):
    """They would take a third of the time, and `day` plays them."""

    async def proof(_, mrn):
        return SimpleNamespace(holds=True, facts={"key": f"escort/{mrn}", **await gate.link.movement(mrn)})

    async def unchanged(_, value=None, *__):
        return value

    gate.link.status_proof, gate.lane._trust.status, gate.lane._pictures.send = proof, unchanged, unchanged


def _tag(plate):
    return plate.encode().hex().upper()


def play(honest, dishonest, options=(), seed=1, day=RoundTrips, **more):
    """Every fifth dishonest truck has changed nothing, but is held by an officer."""
    trucks = trucks_of(seed, honest, dishonest, consecutive="consecutive" in options)
    for each in [each for each in trucks if each.fraud][4::5]:
        each.fraud = "held"
    with tempfile.TemporaryDirectory() as folder:
        return day(Path(folder), trucks, options, seed=seed, **more).play()


def report(day):
    honest = [each for each in day.trucks if not (each.fraud or each.has_driver)]
    manned = [each for each in day.trucks if each.has_driver and not each.fraud]
    causes = Counter(
        f"{place}: {re.split(r' (?:[A-Z]|[0-9?])', why)[0]}" for each in honest for place, why in each.people[:1]
    )
    yield f"{causes.total()} of {len(honest)} honest unmanned round trips need a person"
    yield from (f"{count:>6}  {cause}" for cause, count in causes.most_common())
    yield f"{sum(each.number not in day.finished for each in honest)} of them are taken aside for good"
    yield f"{sum(bool(each.people) for each in manned)} of {len(manned)} honest manned ones need a person"
    stops = Counter(
        (each.fraud, "not stopped" if each.number in day.finished else each.people[-1][0])
        for each in day.trucks
        if each.fraud
    )
    yield f"of {stops.total()} dishonest or held trucks:"
    yield from (f"{count:>6}  {fraud}: {place}" for (fraud, place), count in sorted(stops.items()))
    yield ", ".join(f"{count} {what}" for what, count in sorted(day.happened.items()))
    yield from (f"WRONG: {each}" for each in day.wrongs)


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.border_day.round_trips", description=__doc__)
    for name, meaning in OPTIONS.items():
        parser.add_argument(f"--{name.replace('_', '-')}", action="store_true", help=meaning.replace("%", "%%"))
    for name, default in (("honest", 1000), ("dishonest", 60), ("seed", 1), ("noise", 1)):
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--cameras", choices=CAMERAS, default="latin", help="how plates are reported")
    given = parser.parse_args()
    options = [each for each in OPTIONS if getattr(given, each)]
    day = play(given.honest, given.dishonest, options, given.seed, noise=given.noise, cameras=given.cameras)
    print(*report(day), sep="\n")  # noqa: T201
    return int(bool(day.wrongs))


if __name__ == "__main__":
    sys.exit(main())
