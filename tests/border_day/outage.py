"""The day at the border with a cut link: `python -m tests.border_day.outage`.

The lanes have their real outboxes and keys. As in a real cut, each gateway still answers from its last state.
"""

import tempfile
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from comity._api.bridge.lane.devices.parsing import ReaderConfig, read
from comity._api.bridge.lane.shell.lane import Lane
from comity._api.bridge.lane.shell.pass_renewal import PassRenewal
from comity._api.client.exchange import ClientError, RejectedStatement, Unreachable, error_of
from comity._api.client.onboard import OnboardDevice
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.proofs.crossing_pass import objections
from comity._contracts.proofs.expected_trucks import expected_view, expects, is_on_open_route, plate_rows
from comity._contracts.proofs.pass_code import encode_pass_code
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import parse_statement
from tests.border_day.day import PLANNED_AHEAD_S, Day, trucks_of
from tests.border_day.verdict import wrongs
from tests.support.contracts import corridor as c
from tests.support.harnesses.lane_on_contracts import LaneOnContracts, PassPost, PostLink
from tests.support.harnesses.memory_post import KZ_SYSTEM
from tests.support.proofs.proving import POLICY, Proven, signed

CUT_S = 7200


class PassLink(PostLink):
    is_cut = False  # for this lane alone

    def _with_both_sides(self):
        if self.is_cut or self.ledger.is_cut:
            raise Unreachable("no answer")
        return self.ledger

    async def submit(self, raw, **_):
        ledger, each = self._with_both_sides(), parse_statement(raw)
        if raw not in ledger.recorded:
            with mock.patch.object(c, "fake_statement", return_value=replace(each, signature=each.kid)):
                outcome = ledger.send(each.kind, each.iss, each.sub, each.payload)
            if outcome is not Outcome.ACCEPTED:
                raise RejectedStatement(outcome.fact, {"outcome": outcome.fact, "outcome_code": int(outcome)})
            ledger.recorded.add(raw)
            if "called" not in (about := each.payload.get("passage", {})):
                self.said.append((each.kind.removeprefix("escort."), about.get("opened")))
        return SimpleNamespace(final=True)

    async def crossing_pass(self, mrn, form):
        facts = self._with_both_sides().facts(mrn, form)
        if objections(facts):
            raise error_of({"type": "urn:comity:problem:may-not-pass", "status": 409})
        return signed(facts).encode()

    async def _for_lanes(self, name, step=""):
        ledger, own = self.ledger, self.ledger.participant(self.participant)
        for record in [ledger.movement(key[7:]) for key in ledger.state.records if key.startswith("escort/")]:
            if name == "trucks" and expects(own, step, record):
                yield expected_view(ledger.state.get, record)
            for row in plate_rows([record]) if name == "plates" and is_on_open_route(own, record) else ():
                yield row

    async def _lane_proof(self, name):
        key = f"registry/{name}"
        return Proven({key: self.ledger.state.get(key)}).status(key).encode()


class PassGate(LaneOnContracts):
    """`handed` has what an exit lane has given each truck to take along."""

    device = None
    link_type = PassLink

    def start(self):
        if self.device is None:
            self.link, self.handed = self.link_type(self.ledger, self.who), {}
            key = PrivateKey.from_pem(c._pem(self.who))
            self.device = OnboardDevice(self.who, key, self.folder, clock_s=lambda: self.ledger.now_ms / 1000)
        parts = self.device, self.link, self.barrier, self.folder, POLICY
        self.lane = Lane(self.rules, *parts, lambda _: None, self._tell, lambda: self.ledger.now_ms, self.side_exit)
        self.lane.offline.hand_on = self.handed.__setitem__
        self.renew = PassRenewal(self.lane, self.link, lambda _: None).renew

    def scan(self, data):
        self.lane.take(read(ReaderConfig("scanner", "pass"), encode_pass_code(data).encode() + b"\r\n"))

    async def work(self):
        for _ in range(2 if self.ledger.is_cut else 6):
            await self.lane.step()
            if not self.device.waiting:
                break
        return self.barrier.opened > self._opened_before

    async def catch_up(self):
        await self.device.send_async(self.link)
        assert not self.device.waiting


class OutageDay(Day):
    """The link is cut `after_s` into the day, or never. Afterwards the lanes and the trucks report in `order`."""

    gate_type = PassGate

    def __init__(self, folder, trucks, after_s=None, order=("exit", "trucks", "entry"), noise=1):
        super().__init__(folder, trucks, noise, PassPost(), exit_lanes=("kz/lane/exit",))
        self._cut_ms, self._order, self._reports = after_s and self.ledger.now_ms + after_s * 1000, order, []
        self.offline, self.opened_ms = set(), {}  # by truck number and place

    def play(self):
        super().play()
        for gate in self.gates.values():
            gate.device.close()
        return self

    def _actors(self):
        return [*super()._actors(), *([(self._cut_ms - 600_000, -1, self._outage())] if self._cut_ms else [])]

    async def _outage(self):
        ledger = self.ledger
        while ledger.now_ms < self._cut_ms + 30_000:
            ledger.is_cut = ledger.now_ms >= self._cut_ms
            for place in ("exit", "entry"):
                with suppress(ClientError):
                    await self.gates[place].renew()
            yield 10
        yield CUT_S - 30
        ledger.is_cut = False
        for place in self._order:
            for computer, mrn, time_ms in self._reports if place == "trucks" else ():
                ledger.do("reach_border", computer, mrn, age_s=(ledger.now_ms - time_ms) // 1000)
            if place in self.gates:
                await self.gates[place].catch_up()

    def _until_link_s(self, needed_s=0):
        """Return how long something must wait that needs the link for this long."""
        into_s = (self.ledger.now_ms - (self._cut_ms or 0)) // 1000
        return CUT_S + 60 - into_s if -needed_s <= into_s < CUT_S + 60 else 0

    def _is_caught(self, truck, place):
        """No officer can answer a finding during the cut, so the truck pulls aside."""
        return (self.ledger.is_cut and place in dict(truck.people)) or super()._is_caught(truck, place)

    async def _journey(self, truck):
        ledger = self.ledger
        yield self._until_link_s(1)
        computer = self._plan(truck)
        yield PLANNED_AHEAD_S
        yield self._until_link_s(400)
        async for wait_s in self._through(truck, "yard"):
            yield wait_s
        yield self._until_link_s(1)
        ledger.do("start", KZ_SYSTEM, truck.mrn)
        yield truck.drive_to_border() + (0 if truck.is_diesel else truck.dice.randrange(CUT_S))  # in the truck park
        if computer and ledger.is_cut:
            self._reports.append((computer, truck.mrn, ledger.now_ms))
        elif computer:
            ledger.do("reach_border", computer, truck.mrn)
        for place in ("exit", "entry"):
            if truck.fraud and truck.fraud_before == place:
                truck.commit_fraud()
            async for wait_s in self._at_border(truck, place):
                yield wait_s
            if self._is_caught(truck, place):
                return
            yield truck.dice.choice((120, 120, 600, 2400))
        yield self._until_link_s(1)
        self._unload(truck)

    async def _at_border(self, truck, place):
        ledger, gate = self.ledger, self.gates[place]
        if place == "entry" and ledger.is_cut and truck.mrn in self.gates["exit"].handed:
            gate.lane.offline.receive(self.gates["exit"].handed[truck.mrn])
        async for wait_s in self._through(truck, place):
            if ledger.is_cut and self._queues[place][0] is truck:
                self.offline.add((truck.number, place))
            if gate.lane.leaving == truck.mrn:
                self.opened_ms.setdefault((truck.number, place), ledger.now_ms)
            yield wait_s
        if (truck.number, place) in self.offline - self.opened_ms.keys():
            if place == "exit" and truck.fraud and self._until_link_s() > 900:  # it drives round the barrier
                async for wait_s in self._through(replace(truck, people=[]), "entry"):
                    assert self.gates["entry"].lane.leaving != truck.mrn
                    yield wait_s
            yield self._until_link_s()
            if not self._is_caught(truck, place):
                self._help(truck, place)
                async for wait_s in self._through(truck, place):
                    yield wait_s


def stopped(day, visits):
    """Return those of the visits, each a truck's number and a place, that needed a person."""
    return {(number, place) for number, place in visits if place in dict(day.trucks[number].people)}


def outage_wrongs(day):
    """Yield what is untrue in the records, also about when the trucks crossed and who had to sign."""
    yield from wrongs(day)
    for number, place in sorted(day.offline):
        truck, opened_ms = day.trucks[number], day.opened_ms.get((number, place))
        timeline = day.ledger.movement(truck.mrn).timeline
        what = "offered" if place == "exit" else "handed_over"
        times_ms = [each.happened_ms for each in timeline.steps if each.what == what and not each.void]
        if opened_ms and not any(abs(each - opened_ms) <= 10_000 for each in times_ms):
            yield f"truck {number} passed the {place} at {opened_ms}, and the record says {times_ms}"
        if opened_ms and any(
            each.by == day.gates[place].who and each.answered_by != "rule" for each in timeline.findings
        ):
            yield f"truck {number} passed the {place}, and the contract found {timeline.findings}"


def both_days(folder, make_trucks, after_s, **more):
    """Play the same trucks, with the same errors of the devices, with the link and with the cut."""
    for name, cut_after_s in (("linked", None), ("cut", after_s)):
        (folder / name).mkdir()
        yield OutageDay(folder / name, make_trucks(), cut_after_s, **more).play()


def _report(name, seeds=2, **fleet):
    visits, people, found = [0, 0], {}, []
    for seed in range(seeds):
        with tempfile.TemporaryDirectory() as folder:
            order = ("exit", "trucks", "entry")[:: 1 if seed % 2 else -1]
            days = [*both_days(Path(folder), lambda: trucks_of(seed, 120, 30, **fleet), 15_000, order=order)]  # noqa: B023
        found += outage_wrongs(days[1])
        for is_fraud in (False, True):
            own = {each for each in days[1].offline if bool(days[1].trucks[each[0]].fraud) == is_fraud}
            visits[is_fraud] += len(dict(own))
            for is_cut, day in enumerate(days):
                people[is_fraud, is_cut] = people.get((is_fraud, is_cut), 0) + len(dict(stopped(day, own)))
    for n, kind in enumerate(("honest", "dishonest")):
        yield f"{name}: of {visits[n]} {kind} trucks, {people[n, 1]} stop in the cut and {people[n, 0]} with the link"
    yield from (f"WRONG: {each}" for each in found)


if __name__ == "__main__":
    for each in ("shuttles", "diesel", "consecutive"):
        print(*_report(each, **({} if each == "shuttles" else {each: True})), sep="\n", flush=True)  # noqa: T201
