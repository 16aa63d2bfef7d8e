"""Generates endless traffic for `comity up`: trucks are planned, loaded, sealed and cross; some need an officer.

Each trip derives its declaration and identifiers from a number that is never reused, so a network can be restarted.
When a seal breaks, a mass differs or a declaration awaits recognition, visitors have some time to decide. If nobody
does, simulated officers decide, so that the road stays clear. Disputes wait for a visiting officer, and new trucks
belong to the latest visiting carrier.
"""

import asyncio
import contextlib
import datetime
import math
import random
import re
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import zip_longest
from operator import itemgetter
from typing import TYPE_CHECKING, Any, Final

from comity._contracts.kernel.schema import PayloadError
from comity._contracts.kernel.trip_references import request_id
from comity._nodes.demo.authoring.custom_stories import recognition_of
from comity._nodes.demo.authoring.lots import one_load
from comity._nodes.demo.authoring.ordinary_steps import STEPS, Load, lodging_of, plan_of
from comity._nodes.demo.authoring.scenario import Authority, Declaration, Post, Route, Scenario, Seal, Truck
from comity._nodes.demo.authoring.story import new_seal, positions_along
from comity._nodes.demo.customs_numbers import declaration_number, movement_number, with_check_digit
from comity._nodes.demo.driver import Driver, TripEnded
from comity._nodes.demo.participants import Participants
from comity._nodes.demo.pictures import picture
from comity.client import ClientError, Overloaded, RejectedStatement, Unavailable, Unreachable

if TYPE_CHECKING:
    from comity._nodes.demo.bridged_trucks import TruckStatePublisher

RETRY_S: Final = 1.0
POLL_S: Final = 1.0
SOON_S: Final = 30.0
POSITIONS: Final = 8
INCIDENT_CYCLE_TRIPS: Final = (
    6  # in this many trips, one has a broken seal, one a mass difference, and one a pending declaration
)
WAITING_MAX: Final = 3
BROKEN, DIFFERS, WAITS = 1, 3, 5
MISREAD_AT: Final = {"accept": 2, "offer": 4}  # with lanes, the trips whose plate is misread at this step
TARE_G: Final = 14_600_000  # of a simulated truck with its empty container
DISPUTED_MASS_SHARE: Final = 0.97  # the shortfall exceeds every tolerance
OF_TRAFFIC: Final = re.compile(r"[A-Z]{2}26-[A-Z-]+-[0-9]+")  # the UCRs and trip requests that are not a visitor's
UNDER_WAY: Final = (
    "planned",
    "loaded",
    "sealed",
    "started",
    "at_border",
    "offered",
    "disputed",
    "handed_over",
    "arrived",
    "held",
)


@dataclass(frozen=True, slots=True)
class TrafficTiming:
    """The timing of the traffic. `patience_s` is how long visitors have before the simulated officers decide."""

    trucks: int = 8
    step_s: float = 3.0
    patience_s: float = 300.0
    positions: int = POSITIONS  # that a truck reports on a trip, one each step


@dataclass(slots=True)
class TrafficCounts:
    """Running totals of the traffic."""

    planned: int = 0
    crossed: int = 0
    waiting: int = 0  # currently waiting for an officer
    trouble: str = ""


def trucks_in_turn(scenario: Scenario) -> list[Truck]:
    """Return the trucks that the traffic may use.

    The sides alternate, so that trucks travel in both directions. A side with several leaves its last to visitors.
    """
    trucks = list(scenario.trucks.values())
    sides = [[each for each in trucks if each.id.startswith(prefix)] for prefix in ("kz/", "cn/")]
    pairs = zip_longest(*(side[:-1] or side for side in sides))
    return [each for pair in pairs for each in pair if each is not None] if all(sides) else trucks


def spare_trucks(scenario: Scenario) -> list[Truck]:
    """Return the trucks that the live traffic leaves to visitors."""
    used = trucks_in_turn(scenario) if scenario.routes else []
    return [each for each in scenario.trucks.values() if each not in used]


class TrafficGenerator:
    """Generates trips until `run` is cancelled."""

    FIRST_NUMBER_S: Final = 1_735_689_600

    def __init__(
        self,
        scenario: Scenario,
        cast: Participants,
        pace: TrafficTiming,
        changed: Callable[[TrafficCounts], None] = lambda _: None,
    ) -> None:
        self.scenario = scenario
        # With it, trucks report to their fleet's bridge instead of signing.
        self.speaking: TruckStatePublisher | None = None
        self.counts = TrafficCounts()
        self._has_routine = False  # whether connectors take the routine steps
        # Takes a truck through a lane for `offer` or `accept`. Without it, terminals sign these steps directly.
        self.through_lane: Callable[[Trip, str], Awaitable[None]] | None = None
        self.cast = cast
        self.pace = pace
        self._changed = changed
        # Start from the seconds since 2025, so that a restarted network never reuses a number.
        self._number = int(time.time()) - self.FIRST_NUMBER_S
        self._first = self._number
        self._free: asyncio.Queue[Truck] = asyncio.Queue()
        self._officers: set[str] = set()  # authorities with a visiting officer
        self._carriers: dict[str, str] = {}  # the visiting carrier, by authority
        self._fleet: set[str] = set()  # the trucks that take part
        self._adopted: dict[str, Trip] = {}  # by truck: a trip that a visitor has requested

    def next_number(self) -> int:
        self._number += 1
        return self._number

    def adopt(self, trip: Trip) -> None:
        """Drive a trip that is planned already, as soon as its truck is free."""
        trip.tare_g = trip.tare_g or TARE_G
        self._adopted[trip.truck.id] = trip
        if trip.truck.id not in self._fleet:
            self._fleet.add(trip.truck.id)
            self._free.put_nowait(trip.truck)

    def welcome(self, authority: str, visitor: str, roles: Sequence[str]) -> None:
        """Register a visitor at an authority's console, so that the traffic gives them work."""
        if "customs.officer" in roles:
            self._officers.add(authority)
        if "carrier" in roles:
            self._carriers[authority] = visitor

    def decides_soon(self, authority: str) -> bool:
        """Return whether the simulated officer decides a dispute at once, because no visitor can."""
        return authority not in self._officers

    async def run(self) -> None:
        mixed = trucks_in_turn(self.scenario)
        left = await self._left_on_the_road()
        out = {trip.truck.id for trip in left}
        self._fleet |= out | {truck.id for truck in mixed[: self.pace.trucks]}
        for truck in mixed[: self.pace.trucks]:
            if truck.id not in out:
                self._free.put_nowait(truck)
        async with asyncio.TaskGroup() as trips:
            for trip in left:
                trips.create_task(self._follow(trip))
            while True:
                truck = await self._free.get()
                if truck.id in self._adopted:
                    trips.create_task(self._follow(self._adopted.pop(truck.id)))
                    continue
                self._number += 1
                # Limit the cases that wait for visitors, so that some trucks keep moving.
                incident = (
                    (self._number - self._first) % INCIDENT_CYCLE_TRIPS if self.counts.waiting < WAITING_MAX else 0
                )
                carrier = self._carriers.get(self.scenario.participants[truck.id].authority, truck.carrier)
                trip = Trip(self, truck, self._number, incident, carrier, tare_g=TARE_G)
                trips.create_task(self._follow(trip, planned=False))
                await asyncio.sleep(self.pace.step_s * 2)

    async def _left_on_the_road(self) -> list[Trip]:
        """Find the trips that were in progress when the network stopped, each with the number from its UCR."""
        found = []
        for state in UNDER_WAY:
            client = self.cast.client(self.scenario.authorities[0].officer)
            async for record in client.movements(state=state):
                truck, ucr = (
                    self.scenario.trucks.get(record["truck"]),
                    "".join(each["ucr"] for each in record["declarations"]),
                )
                if truck is not None and OF_TRAFFIC.fullmatch(ucr):
                    found.append(trip := Trip(self, truck, int(ucr.rpartition("-")[2]), 0, tare_g=TARE_G))
                    trip.mrn = record["mrn"]
        return found

    async def _follow(self, trip: Trip, *, planned: bool = True) -> None:
        is_free = True
        try:
            if not planned:
                await trip.declare()
                await trip.plan()
            await trip.go_on()
            self.counts.crossed += 1
        except TripEnded as ended:
            # A truck can be on one movement at a time. One that is late or sent back waits for a visitor.
            is_free = ended.args[0] not in ("overdue", "sent_back")
        except (ClientError, PayloadError) as error:  # report an unexpected error, and continue with the next truck
            self.counts.trouble = f"{type(error).__name__}: {error}"
        finally:
            self._changed(self.counts)
            if is_free:
                self._free.put_nowait(trip.truck)

    def now_s(self) -> float:
        return time.time()

    def photo(self, name: str, subject: str) -> bytes:
        return picture(name, f"{subject} {self.now_s()}")

    async def submit(self, who: str, ground: str, kind: str, subject: str, payload: Mapping[str, Any]) -> str:
        """Sign a statement at an authority's gateway, and return its id once it is final. Raises RejectedStatement."""
        while True:
            try:
                return (await self.cast.connection(who, ground).submit(kind, subject, payload)).statement.id_hex
            except (Unavailable, Overloaded, Unreachable) as error:  # the SDK then repeats the same statement
                if error.receipt is not None:
                    return error.receipt.id
            await asyncio.sleep(RETRY_S)

    async def record(self, ground: str, collection: str, subject: str) -> dict[str, Any]:
        """Fetch a record from an authority's own gateway."""
        while True:
            with contextlib.suppress(Unavailable, Overloaded, Unreachable):
                client = self.cast.client(f"{ground}/officer")
                readers: dict[str, Any] = {"movements": client.movement, "trips": partial(client.record, "trip")}
                found = await readers.get(collection, client.declaration)(subject)
                record: dict[str, Any] = found["record"]
                return record
            await asyncio.sleep(RETRY_S)

    @contextlib.contextmanager
    def waiting(self) -> Any:
        """Count a case as waiting for an officer."""
        self.counts.waiting += 1
        self._changed(self.counts)
        try:
            yield
        finally:
            self.counts.waiting -= 1
            self._changed(self.counts)


def _is_held_by_visitor(record: Mapping[str, Any]) -> bool:
    """Simulated officers place no hold, and `resume` would end a visitor's along with any other stop."""
    since = record["since"]
    holds = (each for each in record["incidents"] if each["code"] == "customs_hold")
    return any(each["statement"] == since["statement"] or each["time_ms"] > since["time_ms"] for each in holds)


@dataclass
class Trip(Driver):
    """One truck's trip from declaration to discharge. `turn` selects the incident on the way."""

    traffic: TrafficGenerator
    truck: Truck
    number: int
    turn: int
    carrier: str = ""  # the truck's own carrier by default
    rng: random.Random = field(default_factory=random.Random)
    tare_g: int = 0  # without one, the scales report the goods alone

    def __post_init__(self) -> None:
        scenario = self.traffic.scenario
        self.carrier = self.carrier or self.truck.carrier
        home = scenario.participants[self.truck.id].authority
        self.home, self.partner = scenario.authority(home), scenario.partner(home)
        self.route: Route = next(
            each for each in scenario.routes.values() if scenario.posts[each.departure].authority == home
        )
        self.leaves, self.enters = scenario.posts[self.route.departure], scenario.posts[self.route.destination]
        templates = [
            each for each in scenario.declarations.values() if each.home == home and each.decision == "release"
        ]
        self.goods: Declaration = one_load(scenario, templates[self.number % len(templates)])
        country = self.home.country
        # This prefix is the same in every year: a kept network recognises its own trips by it.
        self.ucr = f"{country}26-{self.goods.goods[0].description.split(',')[0].upper().split()[0]}-{self.number}"
        self.mrn = movement_number(country, self.number, self._today())
        self.container = with_check_digit(f"{country}GU{self.number % 1_000_000:06}")
        self.mass_g = self.goods.gross_mass_g - self.number % 9 * 20_000

    # --- signers

    async def customs(self, authority: Authority, kind: str, subject: str, payload: Mapping[str, Any]) -> None:
        await self.traffic.submit(authority.system, authority.name, kind, subject, payload)

    async def terminal(self, post: Post, instrument: str, event: str, payload: Mapping[str, Any]) -> None:
        terminal = self.traffic.scenario.terminal(post.name, instrument).id
        await self.traffic.submit(terminal, post.authority, f"escort.{event}", self.mrn, payload)

    async def _sign(self, event: str, payload: Mapping[str, Any], photo: str = "") -> None:
        side, _, role = STEPS.get(event, STEPS["accept"]).signer.rpartition(" ")  # the far scale also signs `read`
        post = self.enters if side == "partner" else self.leaves
        payload = {**payload, "photo": self.traffic.photo(photo, self.mrn)} if photo else payload
        yard = self.traffic.scenario.yard(post.name, self.truck.carrier) if event == "load" else None
        if role == "system":
            await self.customs(self.traffic.scenario.authority(post.authority), f"escort.{event}", self.mrn, payload)
        elif yard is not None and yard.place in (await self._record())["route"]:  # a person's plan may name no yard
            await self.traffic.submit(yard.id, post.authority, "escort.load", self.mrn, payload)
        else:
            await self.terminal(post, role, event, payload)

    # --- the trip

    async def take(self) -> None:
        """Run the complete trip. Raises TripEnded if a visitor's decision ends it early."""
        await self.declare()
        await self.plan()
        await self.go_on()

    async def go_on(self) -> None:
        await self.drive_until("discharged")
        await self._confirm_exit()

    def _steps(self) -> dict[str, Callable[[], Awaitable[None]]]:
        return super()._steps() | {
            "started": self._to_the_border,
            "at_border": self.offer,
            "offered": self._answered,
            "disputed": self._settle,
            "handed_over": self._to_the_destination,
            "held": self.until_resumed,
        }

    @property
    def has_connectors(self) -> bool:
        return self.traffic._has_routine

    async def _is_taken_by_connector(self, state: str) -> bool:
        return await self._is_taken_as_routine("movements", self.home if state == "sealed" else self.partner, state)

    async def _confirm_exit(self) -> None:
        if await self._is_taken_as_routine("declarations", self.home, "released"):
            return
        try:
            await self.customs(self.home, "declaration.clear", self.ucr, {})
        except RejectedStatement as error:
            if error.outcome != "goods_still_to_come":
                raise
            less = {"rest": "The weighbridge at the border showed less"}
            await self.customs(self.home, "declaration.clear", self.ucr, less)

    async def _is_taken_as_routine(self, collection: str, side: Authority, state: str) -> bool:
        """Wait for the connector or a visitor to move the record on. If neither does, simulated customs must."""
        if not self.traffic._has_routine:
            return False
        state_of = itemgetter("status" if collection == "declarations" else "state")
        return bool(state_of(await self._watch(collection, side, SOON_S, state_of, state)) != state)

    async def _record(self) -> dict[str, Any]:
        return await self.traffic.record(self.home.name, "movements", self.mrn)

    def _today(self) -> datetime.date:
        return datetime.datetime.fromtimestamp(self.traffic.now_s(), datetime.UTC).date()

    def national_number(self, authority: Authority) -> str:
        return declaration_number(authority.country, self.number, self._today(), is_import=authority is self.partner)

    async def declare(self) -> None:
        home, partner = self.home, self.partner
        lodging = lodging_of(replace(self.goods, carrier=self.carrier, containers=(self.container,)), partner.name)
        # Visitors of every role should see whose goods these are.
        lodging["in_the_open"] = True
        await self.traffic.submit(self.goods.declarant, home.name, "declaration.lodge", self.ucr, lodging)
        await self.customs(home, "declaration.register", self.ucr, {})
        await self.customs(home, "declaration.accept", self.ucr, {"number": self.national_number(home)})
        await self.customs(home, "declaration.release", self.ucr, {"version": 1})
        recognition = recognition_of(self.traffic.scenario, 1, "checked")
        recognition["number"] = self.national_number(partner)
        if self.turn == WAITS:
            state = await self._people_may_decide("declarations", partner, lambda each: each["recognition"]["state"])
            if state == "recognised":
                return
            if state != "none":
                raise TripEnded(state)
        await self.customs(partner, "declaration.recognise", self.ucr, recognition)

    def plan_payload(self) -> dict[str, Any]:
        scenario = self.traffic.scenario
        bends = [
            f"{self.home.country}/ROAD-{number}@{point.latitude_udeg},{point.longitude_udeg}"
            for number, point in enumerate(self.route.points[1:-1], 1)
        ]
        receiver = next(each.receiver for each in scenario.crossings if each.route == self.route.name)
        own = {"declarations": [self.ucr], "containers": [self.container], "carrier": self.carrier}
        return plan_of(scenario, self.truck, self.route, bends) | own | {"receiver": receiver}

    async def plan(self) -> None:
        traffic, plan = self.traffic, self.plan_payload()
        if traffic._has_routine and self.carrier in traffic.cast.keys:
            requested = ("declarations", "truck", "vehicle", "trailer", "manned", "receiver", "containers")
            terms = {name: plan[name] for name in requested if name in plan}
            await traffic.submit(
                self.carrier, self.home.name, "trip.request", self.ucr, {"departure": self.home.name, **terms}
            )
            request = await self._watch("trips", self.home, math.inf, itemgetter("state"), "requested")
            if not request["mrn"]:
                raise TripEnded(request["state"])
            self.mrn = request["mrn"]
        else:  # only a visiting carrier has the key for its own requests
            await self.customs(self.home, "escort.plan", self.mrn, plan)
        traffic.counts.planned += 1

    def _load(self) -> Load:
        seals = [new_seal(self._seal(0, self.container)), new_seal(self._seal(1, None))]
        return Load([self.container], seals, (), self.mass_g + self.tare_g, self.tare_g)

    def _seal(self, place: int, container: str | None) -> Seal:
        return Seal(f"HS{self.number % 10_000_000:07}{place}", "H", container, None)

    async def drive(self, ground: Authority, point: Any) -> None:
        if self.traffic.speaking is not None:
            self.traffic.speaking.publish(self.truck.id, self.mrn, point.latitude_udeg, point.longitude_udeg)
            await asyncio.sleep(self.traffic.pace.step_s)
            return
        fix = {
            "at_ms": int(time.time() * 1000),
            "latitude_udeg": point.latitude_udeg,
            "longitude_udeg": point.longitude_udeg,
            "speed_mm_s": 8_000 + self.number % 900,
        }
        await self.traffic.submit(self.truck.id, ground.name, "escort.position", self.mrn, {"fix": fix})
        await asyncio.sleep(self.traffic.pace.step_s)

    async def _to_the_border(self) -> None:
        count = self.traffic.pace.positions
        for number, point in enumerate(positions_along(self.route.points, count)[: count // 2]):
            await self.drive(self.home, point)
            if self.turn == BROKEN and number == count // POSITIONS:
                self.turn = 0  # once
                await self.break_seal()
                return
        await self.reach_border()

    async def reach_border(self) -> None:
        """Report arrival at the border from truck and gate, skipping whichever has already reported."""
        reported = (await self._record())["at_border"]
        if reported["truck_ms"] is None and self.traffic.speaking is not None:
            await self._report_border_arrival(self.traffic.speaking)
        elif reported["truck_ms"] is None:
            await self.traffic.submit(self.truck.id, self.home.name, "escort.reach_border", self.mrn, {})
        if self.traffic.through_lane is not None:
            await self.offer()
        elif reported["gate_ms"] is None:
            await self.take_step("reach_border")

    async def _report_border_arrival(self, speaking: TruckStatePublisher) -> None:
        """Report the border until the ledger records it; the movement may be stopped meanwhile."""
        point = positions_along(self.route.points, POSITIONS)[POSITIONS // 2]
        record = await self._record()
        while record["state"] == "started" and record["at_border"]["truck_ms"] is None:
            speaking.publish(self.truck.id, self.mrn, point.latitude_udeg, point.longitude_udeg, at_border=True)
            await asyncio.sleep(POLL_S)
            record = await self._record()

    async def _to_the_destination(self) -> None:
        count = self.traffic.pace.positions
        for point in positions_along(self.route.points, count)[count // 2 :]:
            await self.drive(self.partner, point)
        await self.take_step("arrive")

    async def break_seal(self) -> None:
        photo = self.traffic.photo("seal-broken", self.mrn)
        broken = {"code": "01", "seal": self._seal(1, None).number, "photo": photo}
        await self.traffic.submit(self.truck.id, self.home.name, "escort.incident", self.mrn, broken)

    async def settle_at_lane(self, record: Mapping[str, Any]) -> None:
        """Have simulated officers decide on a truck that stands aside, unless a visitor does."""
        if record["state"] == "disputed" and self.turn == DIFFERS:
            await self._settle()
        elif record["state"] in ("held", "disputed"):
            await self.until_resumed()

    async def until_resumed(self) -> None:
        """Wait for a visitor, then have an officer of the side with custody reseal the truck."""
        side = self.traffic.scenario.authority((await self._record())["custody"]["authority"])
        if await self._people_may_decide("movements", side, lambda each: each["state"]) not in ("held", "disputed"):
            return
        record = await self._record()
        if _is_held_by_visitor(record):
            with self.traffic.waiting():
                await self._watch("movements", side, math.inf, itemgetter("state"), record["state"])
            return
        findings = [each for each in record["finding_details"] if each["open"]]
        if findings:  # left by a dispute that lapsed, or by a visitor's reading; only the side that found it answers
            finder = self.traffic.scenario.authority(findings[0]["authority"])
            numbers = [each["number"] for each in findings if each["authority"] == finder.name]
            answer = {"findings": numbers, "verdict": "misread", "reason": "checked"}
            self.turn = 0
            await self.traffic.submit(finder.officer, finder.name, "escort.answer", self.mrn, answer)
        else:
            seals = [new_seal(self._seal(3 + self.rng.randrange(7), None))]
            payload = {"seals": seals, "note": "Goods found complete, sealed anew"}
            await self.traffic.submit(side.officer, side.name, "escort.resume", self.mrn, payload)

    async def offer(self) -> None:
        if self.traffic.through_lane is not None:
            await self.traffic.through_lane(self, "offer")
        else:
            await self.take_step("offer")

    async def _answered(self) -> None:
        pace = self.traffic.pace
        await asyncio.sleep(pace.step_s * pace.positions / POSITIONS)
        await self.answer()

    async def answer(self) -> None:
        if self.traffic.through_lane is not None:
            await self.traffic.through_lane(self, "accept")
        elif self.turn != DIFFERS:
            await self.take_step("accept")
        else:
            answer = await self._weighing()
            answer["mass_g"] -= self.mass_g - int(self.mass_g * DISPUTED_MASS_SHARE)
            await self._sign("accept", answer, "gate")

    async def _settle(self) -> None:
        """Resolve a dispute. A side without visitors decides quickly, so that the other side's visitor can act."""
        with self.traffic.waiting():
            await self._decide_on_both_sides()

    async def _decide_on_both_sides(self) -> None:
        sides = self.rng.sample((self.home, self.partner), 2)
        sides.sort(key=lambda side: not self.traffic.decides_soon(side.name))
        patience_s = self.traffic.pace.patience_s
        waits_s = [min(SOON_S, patience_s / 2), patience_s]
        if not self.traffic.decides_soon(sides[0].name):
            waits_s.reverse()
        for side, after_s in zip(sides, waits_s, strict=True):
            record = await self._watch("movements", side, after_s, lambda each: each["state"], "disputed")
            if record["state"] == "disputed":
                await self._end_dispute(side, record)
        if (await self._record())["state"] == "disputed":  # the decisions differ, and the road must stay clear
            await self._watch("movements", self.home, patience_s, lambda each: each["state"], "disputed")

    async def _end_dispute(self, side: Authority, record: Mapping[str, Any]) -> None:
        """Sign for the handover, in the form and with the time that the other side has signed, unless this side has."""
        proposed = {each["authority"]: each for each in record["proposed_rulings"]}
        if record["decisions"][side.name] or side.name in proposed:
            return
        if any(record["decisions"].values()):
            kind, terms = "escort.resolve", dict[str, Any](decision="handed_over")
        else:
            now_ms = int(self.traffic.now_s() * 1000)
            times_ms = [each["terms"]["happened_ms"] for each in proposed.values()] or [now_ms]
            kind, terms = "escort.rule", {"result": "handed_over", "happened_ms": times_ms[0]}
        await self.traffic.submit(side.officer, side.name, kind, self.mrn, {**terms, "reason": "checked"})

    async def unload(self) -> None:
        findings = (await self._record()).get("finding_details", ())
        if any((each["kind"], each["verdict"]) == ("mass", "confirmed") for each in findings):
            await self._unload_with_difference({"as_declared": False, "seals": (await self._weighing())["seals"]})
        else:
            await super().unload()

    async def _unload_with_difference(self, unload: Mapping[str, Any]) -> None:
        """Goods that are not as declared raise a finding, which an officer answers before the discharge."""
        sign = partial(self.traffic.submit, self.partner.officer, self.partner.name)
        reason = {"reason_code": "quantity_differs"}
        await sign("escort.unload", self.mrn, unload)
        numbers = [each["number"] for each in (await self._record())["finding_details"] if each["open"]]
        if numbers:  # a visitor may have answered first
            await sign("escort.answer", self.mrn, {"findings": numbers, "verdict": "confirmed", **reason})
        if (await self._record())["state"] != "discharged":
            await sign("escort.discharge", self.mrn, reason)

    # --- waiting for visitors

    async def _people_may_decide(self, collection: str, side: Authority, state_of: Callable[[Any], str]) -> str:
        with self.traffic.waiting():
            before = state_of(await self.traffic.record(side.name, collection, self._subject(collection)))
            after = await self._watch(collection, side, self.traffic.pace.patience_s, state_of, before)
        return state_of(after)

    async def _watch(
        self, collection: str, side: Authority, for_s: float, state_of: Callable[[Any], str], before: str
    ) -> dict[str, Any]:
        """Return the record once its state changes, or when the wait times out."""
        until_s = time.monotonic() + for_s
        while True:
            record = await self.traffic.record(side.name, collection, self._subject(collection))
            if state_of(record) != before or time.monotonic() >= until_s:
                return record
            await asyncio.sleep(POLL_S)

    def _subject(self, collection: str) -> str:
        return {"movements": self.mrn, "trips": request_id(self.carrier, self.ucr)}.get(collection, self.ucr)
