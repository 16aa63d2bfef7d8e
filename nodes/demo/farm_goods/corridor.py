"""The participants of the scenario, and the routine steps by which a declaration or a truck gets on."""

from __future__ import annotations

import asyncio
import datetime
from collections.abc import Mapping
from typing import Any, Final

from comity._api.client.http import RejectedStatement
from comity._contracts.escort.lane_steps import LANE_STEPS
from comity._contracts.kernel.identifiers import iso6346_check_digit
from comity._contracts.official_documents.ids import document_id
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._nodes.demo.authoring.custom_stories import ordinary_recognition
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.participants import Participants
from comity._nodes.demo.pictures import picture
from comity._nodes.demo.steps import CheckFailed, require
from comity._nodes.demo.traffic import _TARE_G
from comity._nodes.setup.provisioning.rehearsal_network import document_statements

KZ, CN = "kz-kgd", "cn-gacc"
KZ_OFFICER, CN_OFFICER = f"{KZ}/officer", f"{CN}/officer"
GRAIN_TRADER, MEAT_TRADER = "kz/astyk-agro", "kz/dala-meat"
CARRIER, RECEIVER = "kz/zhetysu-trans", "cn/tacheng-logistics"
KZ_GATE, CN_GATE = "kz/terminal/bakhty", "cn/terminal/baketu"
KZ_PLANTS, KZ_VETS, KZ_ROADS = "kz/agency/plant-health", "kz/agency/veterinary", "kz/agency/transport"
CN_QUARANTINE = "cn/agency/quarantine"
TONNE_G: Final = 1_000_000

_ENROLMENTS: Final[dict[str, dict[str, Any]]] = {
    **{name: {"roles": ["declarant"]} for name in (GRAIN_TRADER, MEAT_TRADER)},
    **{name: {"roles": ["carrier"]} for name in (CARRIER, RECEIVER)},
    **{name: {"roles": ["terminal"], "steps": [*LANE_STEPS]} for name in (KZ_GATE, CN_GATE)},
    **{name: {"roles": ["customs.officer"]} for name in (KZ_OFFICER, CN_OFFICER)},
    KZ_PLANTS: {"roles": ["agency"], "document_kinds": ["phytosanitary"]},
    KZ_VETS: {"roles": ["agency"], "document_kinds": ["veterinary", "producer"]},
    KZ_ROADS: {"roles": ["agency"], "document_kinds": ["road_permit"]},
    CN_QUARANTINE: {"roles": ["agency"], "document_kinds": ["phytosanitary", "veterinary", "producer"]},
}


class Corridor(Participants):
    def __init__(self, run: DemoRun, running: RunningNetwork) -> None:
        super().__init__(running, run.keys, run.places.work)
        self.run = run
        self._today = datetime.datetime.now(datetime.UTC).date()
        self._serial = 0

    async def expect_rejection(
        self, outcome: str, who: str, kind: str, subject: str, payload: Mapping[str, Any]
    ) -> None:
        try:
            await self.say(who, kind, subject, payload)
        except RejectedStatement as error:
            require(error.outcome == outcome, f"{kind}: expected {outcome}, got {error.outcome}")
            return
        raise CheckFailed(f"{kind} of {subject} was accepted: expected {outcome}")

    async def enrol(self) -> int:
        statements = list(document_statements(self.running.network))
        for name, enrolment in _ENROLMENTS.items():
            key = self.run.keys.setdefault(name, PrivateKey.generate(EDDSA))
            statements.append((self.side_of(name), "registry.enrol", name, {**enrolment, "key": key.public.cose_key}))
        await asyncio.gather(
            *(self.say(f"{side}/registrar", kind, name, fields) for side, kind, name, fields in statements)
        )
        return len(_ENROLMENTS)

    # Documents.

    async def issue(self, who: str, kind: str, number: str, recognised_by: str = "", **fields: Any) -> str:
        """Issue a Kazakh document, have it recognised if `recognised_by` is given, and return its id."""
        document = document_id(kind, "KZ", number)
        await self.say(who, "document.issue", document, {"number": number, "partner": CN, **fields})
        if recognised_by:
            await self.say(recognised_by, "document.recognise", document)
        return document

    async def document(self, document: str) -> dict[str, Any]:
        return dict((await self.client(CN_OFFICER).record("document", document))["record"])

    async def work(self, who: str, contract: str) -> list[dict[str, Any]]:
        return [each async for each in self.client(who).work(contract)]

    # Declarations.

    def _next_serial(self) -> int:
        self._serial += 1
        return self._serial

    async def lodge(self, trader: str, ucr: str, item: Mapping[str, Any], certificate: tuple[str, str]) -> None:
        """Lodge one goods item that cites a certificate by its kind and number, and have Kazakhstan accept it."""
        kind, number = certificate
        content = {
            "consignor": trader,
            "consignee": "Tacheng Foods Co",
            "origin": "KZ",
            "destination": "CN",
            "gross_mass_g": item["mass_g"],
            "goods": [item],
            "containers": [],
            "documents": [{"kind": kind, "number": number, "certificate": kind}],
        }
        lodging = {"home": KZ, "partner": CN, "content": content, "in_the_open": True}
        await self.say(trader, "declaration.lodge", ucr, lodging)
        await self.say(KZ_OFFICER, "declaration.register", ucr)
        national = f"51804/{self._today:%d%m%y}/{self._next_serial():07}"
        await self.say(KZ_OFFICER, "declaration.accept", ucr, {"number": national})

    async def lacking(self, trader: str, ucr: str) -> list[str]:
        """Return the kinds of document that a declarant is told are lacking."""
        coverage = await self.client(trader).required_documents("declarations", ucr)
        return [each["kind"] for each in coverage["kinds"] if each["problems"]]

    async def recognise(self, ucr: str) -> None:
        recognition = ordinary_recognition(self.run.scenario)
        number = f"9405{self._today.year}1{self._next_serial():09}"
        await self.say(CN_OFFICER, "declaration.recognise", ucr, {**recognition, "number": number})

    # Trucks.

    async def load(self, ucr: str, mass_g: int) -> str:
        """Plan, load and seal a truck, and return its MRN."""
        serial = self._next_serial()
        stem = f"{self._today:%y}KZBKT{serial:09}J"
        mrn = f"{stem}{iso6346_check_digit(stem)}"
        places = [post.place for post in self.run.scenario.posts.values()]
        plan = {
            "declarations": [ucr],
            "manned": True,
            "vehicle": f"fleet/BKT-{serial:04}",
            "carrier": CARRIER,
            "receiver": RECEIVER,
            "containers": [],
            "exit_post": places[0],
            "entry_post": places[1],
            "route": places,
            "corridor_m": 150,
            "limit_to_border_s": 5_400,
            "limit_to_destination_s": 5_400,
        }
        await self.say(KZ_OFFICER, "escort.plan", mrn, plan)
        await self.say(KZ_GATE, "escort.load", mrn, {"containers": [], "mass_g": _TARE_G + mass_g, "tare_g": _TARE_G})
        seals = [{"id": f"HS{serial:08}", "class": "H"}]
        await self.say(KZ_GATE, "escort.seal", mrn, {"seals": seals, "photo": picture("seal", mrn)})
        return mrn

    async def offer(self, mrn: str) -> None:
        await self.read(KZ_GATE, "offer", mrn, photo=picture("gate", mrn))

    async def movement(self, mrn: str) -> dict[str, Any]:
        return dict((await self.client(KZ_OFFICER).movement(mrn))["record"])

    async def read(self, who: str, event: str, mrn: str, **more: Any) -> None:
        """Send a reading that finds the truck as it was loaded."""
        record = await self.movement(mrn)
        seals = [{"id": seal["id"], "state": "intact"} for seal in record["seals"]]
        await self.say(who, f"escort.{event}", mrn, {"seals": seals, "mass_g": _TARE_G + record["goods_g"], **more})

    async def finish(self, mrn: str) -> None:
        """Take a truck that Kazakhstan has offered across the border, and unload it."""
        await self.read(CN_GATE, "accept", mrn)
        await self.say(CN_GATE, "escort.arrive", mrn)
        await self.read(CN_OFFICER, "unload", mrn, as_declared=True)
        state = (await self.movement(mrn))["state"]
        require(state == "discharged", f"{mrn}: expected discharged, got {state}")
