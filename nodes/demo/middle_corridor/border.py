"""One of the scenario's two ledgers: its participants, and the routine steps by which goods cross it."""

import asyncio
import datetime
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

from comity._contracts.escort.lane_steps import LANE_STEPS
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.identifiers import iso6346_check_digit
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.keys.loader import private_key
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.participants import Participants
from comity._nodes.demo.pictures import picture
from comity._nodes.setup.provisioning.rehearsal_network import document_statements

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
        self.gate, self.far_gate = (f"{side.country.lower()}/gate" for side in sides)
        self.carrier, self.receiver = (f"{side.country.lower()}/carrier" for side in sides)
        self.declarant = f"{self.home.country.lower()}/forwarder"
        self._today = datetime.datetime.now(datetime.UTC).date()

    async def enrol(self) -> None:
        roles = {self.declarant: "declarant", self.carrier: "carrier", self.receiver: "carrier"}
        roles |= dict.fromkeys((self.gate, self.far_gate), "terminal")
        roles |= dict.fromkeys((self.officer, self.far_officer), "customs.officer")
        statements = list(document_statements(self.running.network))
        for name, role in roles.items():
            key = self.keys.setdefault(name, PrivateKey.generate(EDDSA))
            steps = {"steps": [*LANE_STEPS]} if role == "terminal" else {}
            enrolment = {"roles": [role], "key": key.public.cose_key, **steps}
            statements.append((self.side_of(name), "registry.enrol", name, enrolment))
        await self.require_steps()
        await asyncio.gather(
            *(self.submit(f"{side}/registrar", kind, subject, payload) for side, kind, subject, payload in statements)
        )

    async def release(self, ucr: str, serial: int) -> None:
        """Have a lodged declaration accepted, released and recognised."""
        await self.submit(self.officer, "declaration.register", ucr)
        await self.submit(self.officer, "declaration.accept", ucr, {"number": self._number(self.home.country, serial)})
        await self.submit(self.officer, "declaration.release", ucr, {"version": 1})
        recognition = {"version": 1, "reason_code": "checked", "legal_basis": _LEGAL_BASIS}
        number = self._number(self.partner.country, serial)
        await self.submit(self.far_officer, "declaration.recognise", ucr, {**recognition, "number": number})

    def _number(self, country: str, serial: int) -> str:
        national = {"CN": f"9405{self._today.year}0{serial:09}", "KZ": f"51804/{self._today:%d%m%y}/{serial:07}"}
        return national.get(country, f"{country}-{serial}")

    async def load(self, ucr: str, serial: int, vehicle: str, seal: str, goods_g: int) -> str:
        """Plan a truck, weigh it and record its seal. Return its MRN."""
        stem = f"{self._today:%y}{self.home.country}{serial:012}J"
        mrn = f"{stem}{iso6346_check_digit(stem)}"
        posts = {post.country: post.place for post in self._corridor.posts}
        route = self._corridor.plan_fields(posts[self.home.country], posts[self.partner.country]) or {}
        parties = {"carrier": self.carrier, "receiver": self.receiver, "vehicle": vehicle, "manned": True}
        await self.submit(
            self.officer, "escort.plan", mrn, {"declarations": [ucr], "containers": [], **parties, **route}
        )
        await self.submit(
            self.gate, "escort.load", mrn, {"containers": [], "mass_g": _TARE_G + goods_g, "tare_g": _TARE_G}
        )
        seals = [{"id": seal, "class": "H"}]
        await self.submit(self.gate, "escort.seal", mrn, {"seals": seals, "photo": picture("seal", mrn)})
        return mrn

    async def cross(self, mrn: str, seal: str, goods_g: int) -> Mapping[str, Any]:
        """Take a loaded truck through the handover, and return what both gates read."""
        reading = {"seals": [{"id": seal, "state": "intact"}], "mass_g": _TARE_G + goods_g}
        await self.submit(self.officer, "escort.start", mrn)
        await self.submit(self.gate, "escort.reach_border", mrn)
        await self.submit(self.gate, "escort.offer", mrn, {**reading, "photo": picture("gate", mrn)})
        await self.submit(self.far_gate, "escort.accept", mrn, reading)
        return reading
