"""Gives a new demo network some weeks of simulated traffic, before its validators first start.

The trips are those of the live traffic, run on a simulated clock against the contracts. Their signed statements become
the first blocks of every validator's Raft log, and the genesis record is dated before them. The history is verified
and executed like any other block, so an audit of the archive passes. Only the times are made up.
"""

import asyncio
import random
from collections.abc import Mapping
from typing import Any, Final

from comity._contracts.catalogue import read_record
from comity._contracts.execute import BlockExecution, genesis_state
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import decode_parameter, parameter_key
from comity._ledger.algorithms import ES256, PrivateKey
from comity._ledger.tlog.entry import Genesis
from comity._nodes.demo.authoring.custom_stories import recognition_of
from comity._nodes.demo.authoring.scenario import Authority, Scenario, Truck
from comity._nodes.demo.participants import Participants
from comity._nodes.demo.pictures import picture
from comity._nodes.demo.practice_lot import carry_lot, declare_lot, lots_of
from comity._nodes.demo.traffic import BROKEN, DIFFERS, TARE_G, TrafficGenerator, TrafficTiming, Trip
from comity.client import RejectedStatement

DAY_S: Final = 86_400
_SEED: Final = 2025
# Minutes that pass before each step, from and to. Any other step joins the block of the one before it.
_MINUTES: Final = {
    "escort.plan": (5, 15),
    "escort.reach_border": (2, 14),
    "escort.offer": (2, 9),
    "escort.accept": (2, 12),
    "escort.accept_with_differences": (6, 16),
    "escort.resolve": (10, 45),
    "escort.rule": (10, 45),
    "escort.incident": (2, 6),
    "escort.resume": (15, 40),
    "escort.arrive": (6, 14),
}
# The history ends so long before the present that its last trip has ended too.
_LONGEST_TRIP_S: Final = 4 * 3_600
# The scenario's customs numbers have a date, before which a contract refuses them.
_OLDEST_LOT_S: Final = 21 * DAY_S
_PROPOSALS: Final = {
    "offer_lapse_s": "More time for a lane's clearance on the night shift",
    "mass_tolerance_g": "A wider mass tolerance in winter, for snow and ice",
}
_INCIDENTS: Final = (BROKEN, DIFFERS, *(0,) * 22)


class RecordedTraffic(TrafficGenerator):
    """Has the SDK sign statements, executes them in memory instead of sending them, and collects them in blocks."""

    def __init__(self, scenario: Scenario, cast: Participants) -> None:
        super().__init__(scenario, cast, TrafficTiming(step_s=0, patience_s=0))
        genesis = Genesis.decode(cast.running.network.genesis.read_bytes())
        self.blocks: list[tuple[int, list[bytes]]] = []
        # The photos to upload, by authority and content, each with a statement that refers to it.
        self.photos: dict[tuple[str, bytes], str] = {}
        self.envelopes: dict[str, bytes] = {}  # to upload, by UCR
        self._state = genesis_state(genesis)
        self._time_ms = genesis.time_ms + 1_000
        self._random = random.Random(_SEED)

    def now_s(self) -> float:
        return self._time_ms / 1000

    async def submit(self, who: str, ground: str, kind: str, subject: str, payload: Mapping[str, Any]) -> str:
        if kind == "escort.position":
            return ""  # they would double the time that the validators need to start
        if kind in _MINUTES:
            self._time_ms += round(self._random.triangular(*_MINUTES[kind], _MINUTES[kind][0]) * 60_000)
        if not self.blocks or self.blocks[-1][0] != self._time_ms:
            self.blocks.append((self._time_ms, []))
        statement = self.cast.connection(who)._identity.sign(kind, subject, payload, self.now_s())
        execution = BlockExecution(self._state, self._time_ms, len(self.blocks))
        outcome = execution.execute(statement, lambda _statement, _key: None)
        if outcome is not Outcome.ACCEPTED:
            detail = f"{kind} about {subject}: {outcome.fact} {execution.detail or ''}"
            raise RejectedStatement("rejected", {"outcome": outcome.fact, "detail": detail})
        for key, value in execution.changes.items():
            if value is None:
                self._state.pop(key, None)
            else:
                self._state[key] = value
        self.blocks[-1][1].append(statement.raw)
        if "photo" in payload:
            self.photos.setdefault((ground, payload["photo"]), statement.id_hex)
        return statement.id_hex

    def photo(self, name: str, subject: str) -> bytes:
        # All trips share a few photos, because copying hundreds would occupy the gateways for minutes.
        return picture(name, "history")

    async def record(self, ground: str, collection: str, subject: str) -> dict[str, Any]:
        contract = "escort" if collection == "movements" else "declaration"
        record_type, record = read_record(contract, self._state[f"{contract}/{subject}"])
        return dict(record_type.view(record))

    async def simulate(self, until_s: float) -> None:
        """Run trips one after the other until shortly before `until_s`, a few more each week."""
        began_s, trucks = self.now_s(), list(self.scenario.trucks.values())
        for authority in self.scenario.authorities:
            await self._lose_a_key(authority)
        lots = [*lots_of(self.scenario)]
        while self.now_s() < until_s - _LONGEST_TRIP_S:
            while lots and self.now_s() >= until_s - _OLDEST_LOT_S:
                lot = lots.pop(0)
                self.envelopes[lot.ucr] = await declare_lot(self, self.cast.running.network, lot)
                await carry_lot(self, lot)
            await self._new_trip(self._random.choice(trucks), self._random.choice(_INCIDENTS)).take()
            await asyncio.sleep(0)  # nothing else here waits, and Ctrl-C takes effect only at a wait
            share_left = (until_s - self.now_s()) / (until_s - began_s)
            pause_s = self._random.uniform(0.2, 2.2 + 5 * share_left) * 3_600
            self._time_ms = round(min(self.now_s() + pause_s, until_s - 60) * 1000)
        for authority, name in zip(self.scenario.authorities, _PROPOSALS, strict=False):
            await self._leave_goods(authority)
            await self._propose(authority, name)

    def _new_trip(self, truck: Truck, incident: int = 0) -> Trip:
        """Number the trip by its second, as the live traffic does, so that no number is used twice."""
        return Trip(self, truck, int(self.now_s()) - self.FIRST_NUMBER_S, incident, tare_g=TARE_G)

    async def _leave_goods(self, authority: Authority) -> None:
        """Leave two declarations that a carrier can request a trip for, and one whose recognition is suspended."""
        people = self.scenario.participants
        truck = next(each for each in self.scenario.trucks.values() if people[each.id].authority == authority.name)
        for _ in range(3):
            self._time_ms += 1_000
            trip = self._new_trip(truck)
            await trip.declare()
        suspension = recognition_of(self.scenario, 1, "inspection")
        await trip.customs(trip.partner, "declaration.suspend_recognition", trip.ucr, suspension)

    async def _lose_a_key(self, authority: Authority) -> None:
        """Enrol a spare truck and revoke its key, so that the registry has a history too."""
        truck, key = f"{authority.country.lower()}/truck/spare-1", PrivateKey.generate(ES256).public
        for event, payload in (
            ("enrol", {"key": key.cose_key, "roles": ["truck"], "description": "Spare truck"}),
            ("revoke", {"kid": key.kid, "reason": "On-board computer replaced"}),
        ):
            await self.submit(authority.registrar, authority.name, f"registry.{event}", truck, payload)

    async def _propose(self, authority: Authority, name: str) -> None:
        """Leave a proposal open for the other side's registrar."""
        value = int(decode_parameter(self._state[parameter_key(name)]))
        payload = {
            "title": _PROPOSALS[name],
            "changes": [{"parameter": {"name": name, "from": value, "to": 2 * value}}],
        }
        await self.submit(
            authority.registrar, authority.name, "governance.propose", f"{authority.name}/demo-1", payload
        )

    @property
    def size(self) -> int:
        """The size of the log with the history: the genesis record, the statements, and a record for each block."""
        return 1 + sum(len(statements) + 1 for _, statements in self.blocks)
