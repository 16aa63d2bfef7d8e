"""A month of the mixed fleet in both directions, through real lanes and contracts, with four patterns planted.

One carrier takes 300 kg from each load of wheat, within the tolerance. One entry scale drifts low. One quiet lane has a
dirty camera. One importer declares 60 % of the sealed export value.

The rest is honest, but varied: one carrier hauls tomatoes, which dry out, and the others onions of the same chapter.
Imports are in three currencies, may include freight, and are released days later. All noise and prices are assumed.
"""

import argparse
import asyncio
import json
import random
import tempfile
from collections import Counter, deque
from pathlib import Path
from typing import NamedTuple
from unittest import mock

from comity._api.bridge.lane.shell.state_file import StateFile
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.sealing import seal_content
from comity._api.documents.inbound.figures import seal_figures
from comity._contracts.catalogue import default_versions
from comity._contracts.queries.dwell import DAY_MS
from comity._contracts.queries.figures.weighings import WeighedTrip, Weighing
from comity._ledger.archive.export import export_archive
from comity._ledger.tlog.checkpoint import Checkpoint
from tests.border_day.day import CLEARING_S, Day
from tests.border_day.round_trips import ABROAD, OFFICERS, SYSTEMS, note_change, skip_proofs_and_uploads
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import in_order, second_answers
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, YARD, LaneOnContracts
from tests.support.harnesses.memory_post import AGRO, DAY, MILL, SILK, STEPPE, WHY, intact
from tests.support.harnesses.signed_chain import COSIGNERS
from tests.support.lanes.chained import IndexedLanePost
from tests.support.lanes.trucks import DRIVER_KG, PRODUCE_LOSS, STEPS_OUT_RATE, make_truck, misread
from tests.support.ledger import corridor


class Goods(NamedTuple):
    hs: str
    tonnes: tuple[int, int]  # at least 12, so that the scales' steps never make a load exceed its declaration
    cents_per_kg: int


DAYS = 34  # past the month's end
START_MS = 1_796_083_200_000  # 1 December 2026
AUTHORITIES = {"kz": "kz-kgd", "cn": "cn-gacc"}
LANES = {"yard": ("weigh_in", *YARD), "exit": EXIT, "exit-2": EXIT, "entry": ENTRY, "depot": ("arrive", "weigh_out")}
CARRIERS = {side: [f"{side}/carrier/c{number}" for number in range(1, 7)] for side in AUTHORITIES}
GOODS = {
    "wheat": Goods("100199", (22, 30), 25),
    "barley": Goods("100390", (22, 30), 18),
    "meat": Goods("020230", (17, 21), 500),
    "tomatoes": Goods("070200", (18, 22), 90),
    "onions": Goods("070310", (18, 22), 20),
    "machinery": Goods("843351", (12, 20), 700),
}
EXPORTS = {"kz": ("wheat", "wheat", "wheat", "barley", "meat"), "cn": ("onions", "onions", "machinery")}
CURRENCIES = {"kz": "KZT", "cn": "CNY"}
RATES = {"USD": 1, "CNY": 7.1, "KZT": 520}
OWN_CURRENCY_RATE = 0.25
FREIGHT_CENTS = (1000_00, 2200_00)
RELEASE_AFTER_MS = 3 * DAY_MS
THIEF = "kz/carrier/c1"
ONLY_GOODS = {THIEF: "wheat", "cn/carrier/c1": "tomatoes"}
TAKEN_KG = 300
WRONG_SCALE = "kz/lane/kz-entry"
SCALE_ERROR = -0.006
DIRTY_LANE = "kz/lane/kz-exit-2"
UNDERVALUED_RATE = 0.08


class MonthLedger(IndexedLanePost):
    statement_ms = 1000

    def __init__(self):
        super().__init__(start_ms=START_MS, versions=default_versions())


class Month(Day):
    """`drift_days` are the days on which the wrong scale begins to drift, and on which it reaches its full error."""

    def __init__(self, folder, seed=1, drift_days=(12, 22), homes=("kz", "cn"), carriers=6):
        super().__init__(folder, [], ledger=MonthLedger())
        self.drift_days = drift_days
        self._seed = seed
        self._homes = homes
        self._carriers = carriers  # on each side
        self._unreleased = deque()
        self.keys = {authority: EnvelopePrivateKey.generate() for authority in AUTHORITIES.values()}
        self._public_keys = {authority: key.public for authority, key in self.keys.items()}
        self.envelopes = []
        self.trips = {}  # the truth, by MRN
        self.poorly_read = Counter()
        for side in AUTHORITIES:
            for carrier in CARRIERS[side]:
                self.ledger.enrol(carrier, "carrier")
            for lane, signs in LANES.items():
                gate = LaneOnContracts(self.ledger, folder, signs, f"{side}-{lane}", side, **self._rules)
                skip_proofs_and_uploads(gate)
                self.gates[side, lane] = gate
        dice = random.Random(seed)
        self._errors = {gate.who: dice.uniform(-0.0005, 0.0005) for gate in self.gates.values()}

    def play(self, days=DAYS, trucks_a_day=24):
        """Play some days. A further call continues with new trucks."""
        self._due = [(number * DAY_MS // trucks_a_day, self.add_truck()) for number in range(int(days * trucks_a_day))]
        with mock.patch("os.fsync", id), mock.patch.object(StateFile, "save", note_change):
            asyncio.run(self._run())
        return self

    def add_truck(self):
        truck = make_truck(self._seed, len(self.trucks))
        truck.home = truck.dice.choice(self._homes)
        truck.is_diesel = truck.has_driver
        truck.carrier = truck.dice.choice(CARRIERS[truck.home][: self._carriers])
        truck.kind = ONLY_GOODS.get(truck.carrier) or truck.dice.choice(EXPORTS[truck.home])
        truck.goods_kg = round(truck.dice.uniform(*GOODS[truck.kind].tonnes) * 100) * 10
        self.trucks.append(truck)
        return truck

    def _actors(self):
        return [(self.ledger.now_ms + delay_ms, truck.number, self._journey(truck)) for delay_ms, truck in self._due]

    async def _journey(self, truck):
        ledger = self.ledger
        home = truck.home
        abroad = ABROAD[home]
        self._plan(truck)
        for place, lane in _way(truck).items():
            if place == "exit":
                ledger.do("start", SYSTEMS[home], truck.mrn)
                yield _drive_to_border(truck)
            yield truck.dice.randint(200, 900)
            await self._visit(truck, place, self.gates[lane])
        unloading = {"as_declared": True, "seals": intact(*truck.marks["seals"]), "not_weighed": "by the lane"}
        if ledger.do("unload", SYSTEMS[abroad], truck.mrn, unloading) != "discharged":
            ledger.do("discharge", OFFICERS[abroad], truck.mrn, WHY)
        self._declare_import(truck)
        self._release_imports()
        if truck.number % 2:  # the other dismissals still await a second source
            second_answers(ledger, truck.mrn)

    def _plan(self, truck):
        home = truck.home
        cents = truck.goods_kg * GOODS[truck.kind].cents_per_kg
        freight_cents = truck.dice.choice((0, truck.dice.randint(*FREIGHT_CENTS)))
        ucr = self._declare(truck, cents, "FCA" if freight_cents else "DAP")
        terms = {
            "vehicle": truck.marks["plate"][0],
            "trailer": truck.marks["trailer"][0],
            "manned": truck.has_driver,
            "carrier": truck.carrier,
            "receiver": SILK if home == "kz" else STEPPE,
        }
        truck.mrn, plan = self.ledger.plan(ucr, truck.marks["containers"], limit_to_border_s=DAY, **terms)
        if home == "cn":
            truck.mrn = c.make_mrn(truck.number + 1, "CN")
            plan |= {"route": plan["route"][::-1]}
            plan |= {"exit_post": plan["entry_post"], "entry_post": plan["exit_post"]}
        self.ledger.do("plan", SYSTEMS[home], truck.mrn, plan)
        is_undervalued = truck.dice.random() < UNDERVALUED_RATE
        self.trips[truck.mrn] = {
            "ucr": ucr,
            "carrier": truck.carrier,
            "declared_kg": truck.goods_kg,
            "taken_kg": TAKEN_KG * (truck.carrier == THIEF),
            "export_cents": cents,
            "import_cents": int(0.6 * cents) if is_undervalued else cents + freight_cents,
            "import_currency": CURRENCIES[ABROAD[home]] if truck.dice.random() < OWN_CURRENCY_RATE else "USD",
            "weighings": {},
            "stops": truck.people,
        }

    def _declare(self, truck, cents, delivery_terms):
        ledger = self.ledger
        home = truck.home
        abroad = ABROAD[home]
        ucr = f"{home.upper()}26-{truck.number + 1:06}"
        fields = {"origin": home.upper(), "destination": abroad.upper(), "value": {"amount": cents, "currency": "USD"}}
        fields["delivery_terms"] = {"code": delivery_terms}
        content = ledger.content(truck.goods_kg / 1000, truck.marks["containers"], GOODS[truck.kind].hs, **fields)
        sealed = seal_content(ucr, content, ["value"], self._public_keys)
        self.envelopes.append(sealed.envelope)
        sides = {"home": AUTHORITIES[home], "partner": AUTHORITIES[abroad]}
        ledger.do("declaration.lodge", AGRO if home == "kz" else MILL, ucr, {**sides, "content": sealed.content})
        for step, payload in (("register", {}), ("accept", {"number": _number(truck, home)}), ("release", {})):
            ledger.do(f"declaration.{step}", SYSTEMS[home], ucr, payload)
        ledger.do("declaration.recognise", SYSTEMS[abroad], ucr, c.decision(number=_number(truck, abroad)))
        return ucr

    def _declare_import(self, truck):
        truth = self.trips[truck.mrn]
        abroad = ABROAD[truck.home]
        goods = [{"hs": GOODS[truck.kind].hs, "mass_g": truth["declared_kg"] * 1000}]
        currency = truth["import_currency"]
        value = {"amount": round(truth["import_cents"] * RATES[currency]), "currency": currency}
        figures, envelope = seal_figures(truth["ucr"], {"goods": goods, "value": value}, self._public_keys)
        self.envelopes.append(envelope)
        payload = {"number": _number(truck, abroad), "figures": figures}
        self.ledger.do("declaration.declare_import", SYSTEMS[abroad], truth["ucr"], payload)
        self._unreleased.append((self.ledger.now_ms, SYSTEMS[abroad], truth["ucr"], payload["number"]))

    def _release_imports(self):
        while self._unreleased[0][0] + RELEASE_AFTER_MS < self.ledger.now_ms:
            _, system, ucr, number = self._unreleased.popleft()
            self.ledger.do("declaration.release_import", system, ucr, {"number": number})

    def weighings_only(self, days=31, trucks_a_day=24):
        """Yield the same kind of trips without lanes and contracts, which is far faster."""
        for number in range(days * trucks_a_day):
            truck = self.add_truck()
            self.ledger.now_ms = START_MS + number * DAY_MS // trucks_a_day
            weighings = {}
            for place, lane in _way(truck).items():
                if place == "exit":
                    self.ledger.now_ms += int(1000 * _drive_to_border(truck))
                gate = self.gates[lane]
                weighings[place] = Weighing(gate.who, self._weigh(truck, place, gate), self.ledger.now_ms)
            yield WeighedTrip(str(number), truck.carrier, GOODS[truck.kind].hs[:4], **weighings)

    def _weigh(self, truck, place, gate):
        steps_out = place in ("exit", "entry") and truck.dice.random() < STEPS_OUT_RATE
        driver_kg = DRIVER_KG * (truck.has_driver and not steps_out)
        kg = truck.tare_kg + driver_kg + truck.goods_kg * (place not in ("weigh_in", "weigh_out"))
        error = self._errors[gate.who]
        if gate.who == WRONG_SCALE and self.drift_days:
            first, last = self.drift_days
            day = (self.ledger.now_ms - START_MS) / DAY_MS
            error += SCALE_ERROR * max(0, min(1, (day - first) / (last - first)))
        return round((kg * (1 + error) + truck.dice.gauss(0, 8)) / 20) * 20_000

    async def _visit(self, truck, place, gate):
        ledger = self.ledger
        is_loaded = place not in ("weigh_in", "weigh_out")
        marks = truck.marks | ({} if is_loaded else {"seals": []})
        if place == "exit" and truck.dice.random() < (0.25 if gate.who == DIRTY_LANE else 0.03):
            marks["trailer"] = [misread(truck.dice, marks["trailer"][0])]
            self.poorly_read[gate.who] += 1
        mass_g = self._weigh(truck, place, gate)
        self.trips[truck.mrn]["weighings"][place] = gate.who, mass_g
        gate.enter(mass_g, **marks)
        entered_ms = ledger.now_ms
        while not await gate.work():
            assert ledger.now_ms < entered_ms + 600_000, f"{truck} is stuck at {gate.who}: {gate.why()}"
            ledger.now_ms += 5000
            if found := ledger.open(truck.mrn):
                truck.people.append((gate.who, " ".join(found)))
                ledger.now_ms += 60_000
                ledger.answer(OFFICERS[gate.side], truck.mrn, "misread")
        gate.leave()
        await gate.work()
        ledger.now_ms += CLEARING_S * 1000

    def truth(self):
        return {
            "carrier": THIEF,
            "scale": WRONG_SCALE,
            "camera": DIRTY_LANE,
            "undervalued": [trip["ucr"] for trip in self.trips.values() if trip["import_cents"] < trip["export_cents"]],
            "poorly_read": self.poorly_read,
            "trips": {mrn: {**trip, "in_order": in_order(self.ledger, mrn).value} for mrn, trip in self.trips.items()},
        }

    def write(self, folder):
        """Write each authority's archive, trust file and envelope key, and `envelopes` and `truth.json`."""
        (folder / "envelopes").mkdir(parents=True)
        for envelope in self.envelopes:
            (folder / "envelopes" / envelope.sha256.hex()).write_bytes(envelope.encode())
        chain = self.ledger.chain
        checkpoint = Checkpoint(corridor.ORIGIN, chain.size, chain.root)
        for side, authority in AUTHORITIES.items():
            policy = corridor.policy_text(side)
            note = corridor.cosigned(checkpoint, *COSIGNERS, time_s=self.ledger.now_ms // 1000)
            export_archive(chain, folder / authority, policy, note)
            (folder / f"{authority}.trust").write_bytes(policy)
            key_file = folder / f"{authority}.envelope.key"
            key_file.touch(0o600)
            key_file.write_bytes(self.keys[authority].to_pem())
        (folder / "truth.json").write_text(json.dumps(self.truth(), indent=1))


def with_wrong_scale(folder, carriers=6):
    """Return just enough traffic to list the wrong scale, and the MRN of one more truck that it has stopped."""
    month = Month(folder, drift_days=(-2, -1), homes=("cn",), carriers=carriers).play(2, 32)
    ledger = month.ledger
    mrn = ledger.trip(ledger.declare(), "started")
    ledger.do("read", WRONG_SCALE, mrn, ledger.weighed(mrn, 44.7))
    return month, mrn


def _way(truck):
    home = truck.home
    abroad = ABROAD[home]
    return {
        "weigh_in": (home, "yard"),
        "load": (home, "yard"),
        "exit": (home, "exit-2" if truck.dice.random() < 0.2 else "exit"),
        "entry": (abroad, "entry"),
        "arrival": (abroad, "depot"),
        "weigh_out": (abroad, "depot"),
    }


def _drive_to_border(truck):
    """Let the goods dry out or be taken, and return the seconds of the drive."""
    seconds = truck.drive_to_border()
    truck.goods_kg *= 1 - truck.dice.uniform(0, PRODUCE_LOSS) * (truck.kind == "tomatoes")
    truck.goods_kg -= TAKEN_KG * (truck.carrier == THIEF)
    return seconds


def _number(truck, side):
    """Return the national number of the truck's declaration on one side."""
    if side == "kz":
        return c.make_kz_number(1_000_000 + truck.number)
    return f"94302026{int(truck.home != side)}{truck.number + 1:09}"


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.border_day.month", description=__doc__)
    parser.add_argument("folder", type=Path, help="a new folder, for the archives, the keys and the truth")
    for name, default in (("days", DAYS), ("trucks-a-day", 24), ("carriers", 6), ("seed", 1)):
        parser.add_argument(f"--{name}", type=int, default=default)
    given = parser.parse_args()
    with tempfile.TemporaryDirectory() as lanes:
        month = Month(
            Path(lanes), given.seed, drift_days=(0.4 * given.days, 0.75 * given.days), carriers=given.carriers
        )
        month.play(given.days, given.trucks_a_day).write(given.folder)


if __name__ == "__main__":
    main()
