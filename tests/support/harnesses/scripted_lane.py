"""A real lane with one truck, whose fake gateway the test can delay, cut off or make lie.

The contracts are real. Use `LaneOnContracts` for what a lane decides about trucks.

    async def test_the_barrier_waits_for_finality(tmp_path):
        link = ScriptedLink(ledger_at("at_border"), final=False)
        lane = ScriptedLane(tmp_path, link, ("offer",))

        lane.see_all()
        await lane.go()

        assert link.said == ["offer"]
        assert lane.barrier.opened == 0
"""

import asyncio
import json
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from comity._api.bridge.alerts import LaneAlert
from comity._api.bridge.drivers.command_errors import BarrierFailed
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.devices.parsing import ReaderConfig, read
from comity._api.bridge.lane.shell.lane import Lane
from comity._api.client.exchange import ClientError, RejectedStatement, Unreachable, error_of
from comity._api.client.onboard import OnboardDevice
from comity._api.gateway.access.access import named_by_movement, principal_of
from comity._contracts.escort.lane_steps import is_for_figures
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries.governed_settings import contracts_view
from comity._contracts.views import movement_view
from comity._ledger.algorithms import PrivateKey, PublicKey
from comity._ledger.statement import parse_statement
from tests.support.contracts import corridor as c
from tests.support.contracts import today
from tests.support.proofs.proving import POLICY, SIGNERS, Proven

VEHICLE = "fleet/BKT-0001"
JPEG = b"\xff\xd8\xff\xe0 a picture"
GATE, FAR_GATE = "kz/terminal/bakhty", "cn/terminal/baketu"
PLATE = ReaderConfig("lpr", "vehicle", "plate")
SEALS = ReaderConfig("rfid", "seals", "tags")
PHOTO = ReaderConfig("camera", "photo")


def ledger_at(state: str) -> c.MemoryLedger:
    """Return a ledger with the newest contracts, whose one movement is in this state."""
    return c.to_movement(today.to("recognise", today.NEWEST_ESCORT), state)


@dataclass
class SubmitAnswer:
    final: bool = True


@dataclass
class ScriptedLink:
    """A fake gateway whose ledger executes submitted statements with the real contracts."""

    ledger: c.MemoryLedger
    away: bool = False
    without: ClientError = field(default_factory=lambda: Unreachable("no answer"))
    # The line is cut, and nobody says so.
    cut: bool = False
    photos: list[bytes] = field(default_factory=list)
    said: list[str] = field(default_factory=list)
    # What is on the ledger becomes final only once a test lets it.
    final: bool = True
    proven: dict[str, bytes] = field(default_factory=dict)
    signers: tuple[str, ...] = SIGNERS
    # Who asks: a gate sees the movements that wait for it, and those that it took part in.
    who: str = GATE
    # How long before its arrival a statement was signed, by the ledger's clock.
    age_s: int = 0
    # The key of a signer that is not one of the corridor's.
    key: PublicKey | None = None

    def __post_init__(self) -> None:
        self.proven = dict(self.ledger.state.records)

    @property
    def steps(self) -> list[str]:
        """What was said, without the mere readings, which a lane signs again after a restart."""
        return [event for event in self.said if event != "read"]

    def _there(self) -> None:
        if self.away:
            raise self.without

    def _sees(self) -> bool:
        viewers = named_by_movement(self.ledger.movement(c.MRN))
        return viewers.include(principal_of(self.ledger.participant(self.who), b""))

    def _there_to_see(self) -> None:
        self._there()
        if not self._sees():
            raise error_of({"type": "urn:comity:problem:not-found", "status": 404})

    def trying_once(self) -> ScriptedLink:
        return self

    async def _answers(self) -> None:
        if self.cut:
            await asyncio.Event().wait()
        self._there()

    async def submit(self, raw: bytes, *, wait: str = "committed") -> SubmitAnswer:
        await self._answers()
        statement = parse_statement(raw)
        outcome = self.ledger.send(
            statement.kind, statement.iss, statement.sub, statement.payload, age_s=self.age_s, key=self.key
        )
        if outcome is not Outcome.ACCEPTED:
            raise RejectedStatement("rejected", {"outcome": outcome.fact, "outcome_code": int(outcome)})
        if not is_for_figures(statement.payload):
            self.said.append(statement.kind.removeprefix("escort."))
        return SubmitAnswer()

    async def put_attachment(self, media_type: str, data: bytes) -> bool:
        await self._answers()
        self.photos.append(data)
        return True

    async def movement(self, mrn: str) -> dict[str, Any]:
        await self._answers()
        self._there_to_see()
        return {"record": movement_view(self.ledger.movement(mrn)), "size": self.ledger.height}

    async def governance(self) -> dict[str, Any]:
        await self._answers()
        return {"contracts": contracts_view(self.ledger.state.records)}

    async def status_proof(self, collection: str, name: str) -> bytes:
        self._there_to_see()
        if self.final:
            self.proven = dict(self.ledger.state.records)
        return Proven(self.proven, self.signers).status(f"escort/{name}").encode()

    async def _for_lanes(self, _: str) -> AsyncIterator[dict[str, Any]]:
        yield {"id": VEHICLE}

    async def find(self, identifier: str, *, kind: str = "") -> AsyncIterator[dict[str, Any]]:
        await self._answers()
        if identifier == VEHICLE and self._sees():
            yield {"contract": "declaration", "subject": c.UCR, "state": "released"}
            yield {"contract": "escort", "subject": c.MRN, "state": self.ledger.movement(c.MRN).state}


@dataclass
class Barrier:
    opened: int = 0
    stuck: bool = False

    async def open(self) -> None:
        if self.stuck:
            raise BarrierFailed("no answer")
        self.opened += 1


class ScriptedLane:
    """A lane and its devices. Its folder survives a restart."""

    def __init__(self, folder: Path, link: ScriptedLink, signs: tuple[str, ...], who: str = GATE, **rules: Any) -> None:
        self.folder, self.link, self.who = folder, link, who
        self.rules = LaneRules("2", signs, **{"settle_s": 0, **rules})
        link.who = who
        self.barrier = Barrier()
        self.told: list[str] = []
        self.rows: list[LaneAlert | None] = []
        # What is told of vehicles that have passed.
        self.gone: list[LaneAlert | None] = []
        self.key = PrivateKey.generate()
        self.now_ms = int(time.time() * 1000)
        self.start()

    def start(self) -> None:
        self.device = OnboardDevice(self.who, self.key, self.folder, clock_s=time.time)
        link: Any = self.link
        self.lane = Lane(
            self.rules, self.device, link, self.barrier, self.folder, POLICY, self.told.append, self._tell, self._clock
        )

    def _clock(self) -> int:
        return self.now_ms

    async def _tell(self, lane: str, row: LaneAlert | None) -> None:
        (self.rows if lane == self.rules.name else self.gone).append(row)

    def restart(self, *, is_read_again: bool = True) -> None:
        """Simulate a kill and a restart: only the files survive. The camera then reads the waiting vehicle again."""
        waiting = self.lane.core.state.waiting
        self.device.close()
        self.start()
        if is_read_again and waiting is not None and waiting.seen.vehicle:
            self.see((PLATE, {"plate": waiting.seen.vehicle}))

    def see(self, *readings: tuple[ReaderConfig, Any]) -> None:
        for reading, value in readings:
            self.lane.take(read(reading, value if isinstance(value, bytes) else json.dumps(value).encode()))

    async def go(self, rounds: int = 6) -> None:
        for _ in range(rounds):
            await self.lane.step()

    async def go_on_reading(self) -> None:
        """Let the lane work through the time for which it reads again what differs from the record."""
        await self.go()
        self.now_ms += round(self.rules.reread_s * 1000)
        await self.go()

    def see_all(self, mass_g: int = c.MASS) -> None:
        self.see((PLATE, {"plate": VEHICLE}), (SEALS, {"tags": [c.SEAL, c.ESEAL_ID]}), (PHOTO, JPEG))
        self.lane.weighed(mass_g)


# A lane's file without its barrier.
LANE_FILE = f"""
gateway = "http://gateway.invalid"
authority = "kz-kgd"
log = "comity.example/bakhty-baketu"
policy = "kz.policy"
data = "lane"
participant = "{GATE}"
key = "gate.key"
lane = "2"
signs = ["offer"]
listen = "127.0.0.1:8090"
readings = [{{ name = "front", kind = "hikvision", country = ["KZ", "CN"] }}]
"""
