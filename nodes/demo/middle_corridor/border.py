"""One of the scenario's two ledgers: its participants, and the routine steps by which goods cross it."""

import datetime
from pathlib import Path
from typing import Final

from comity._contracts.escort.lane_steps import LANE_STEPS
from comity._contracts.kernel.corridor import Corridor
from comity._ledger.keys.loader import private_key
from comity._nodes.demo.customs_numbers import movement_number
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.participants import Participants
from comity._nodes.demo.sdk_driver import SdkDriver

_TARE_G: Final = 15_000_000
_LEGAL_BASIS: Final = {"agreement": "Middle Corridor (demonstration)", "article": "4", "effective": "2025-07-01"}


class Border(Participants):
    """Goods leave the network's first authority, and enter its second."""

    def __init__(self, running: RunningNetwork, corridor: Corridor, work: Path) -> None:
        self.home, self.partner = sides = running.network.authorities
        keys = {
            f"{side.name}/{role}": private_key(side.key(role)) for side in sides for role in ("registrar", "officer")
        }
        super().__init__(running, keys, work)
        self._corridor = corridor
        self.officer, self.far_officer = (f"{side.name}/officer" for side in sides)
        self.gate, self.far_gate = (f"{side.name}/gate" for side in sides)
        self.carrier, self.receiver = (f"{side.country.lower()}/carrier" for side in sides)
        self.declarant = f"{self.home.country.lower()}/forwarder"

    async def enrol_everybody(self) -> None:
        roles = {self.declarant: "declarant", self.carrier: "carrier", self.receiver: "carrier"}
        roles |= dict.fromkeys((self.officer, self.far_officer), "customs.officer")
        gates = {gate: {"roles": ["terminal"], "steps": [*LANE_STEPS]} for gate in (self.gate, self.far_gate)}
        await self.enrol({name: {"roles": [role]} for name, role in roles.items()} | gates)

    async def release(self, ucr: str) -> None:
        recognition = {"version": 1, "reason_code": "checked", "legal_basis": _LEGAL_BASIS}
        await self.release_and_recognise(self.officer, self.far_officer, ucr, recognition)

    async def plan(self, ucr: str, vehicle: str, seal: str, goods_g: int) -> SdkDriver:
        """Plan a truck, which officers start and unload."""
        mrn = movement_number(self.home.country, next(self._serials), datetime.datetime.now(datetime.UTC))
        posts = {post.country: post.place for post in self._corridor.posts}
        route = self._corridor.plan_fields(posts[self.home.country], posts[self.partner.country]) or {}
        parties = {"carrier": self.carrier, "receiver": self.receiver, "vehicle": vehicle, "manned": True}
        await self.submit(
            self.officer, "escort.plan", mrn, {"declarations": [ucr], "containers": [], **parties, **route}
        )
        signers = {
            **dict.fromkeys(("load", "seal", "reach_border", "offer"), self.gate),
            **dict.fromkeys(("accept", "arrive"), self.far_gate),
            **dict.fromkeys(("unload", "forward"), self.far_officer),
            "start": self.officer,
        }
        return SdkDriver(self, signers, mrn, seal, goods_g, _TARE_G)
