"""The ordinary steps by which a document, a declaration or a truck of the scenario gets on."""

import datetime
from collections.abc import Mapping
from itertools import count
from typing import Any, Final

from comity._api.client.http import RejectedStatement
from comity._nodes.demo.authoring.custom_stories import ordinary_recognition
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.farm_goods.freight import (
    KZ,
    KZ_OFFICER,
    TARE_G,
    DocumentNumber,
    Truck,
    lane_of,
    partner_of,
    yard_of,
)
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.participants import Participants, eventually
from comity._nodes.demo.pictures import picture
from comity._nodes.demo.steps import CheckFailed, require

FIRST_VERSION: Final = {"version": 1}


class Corridor(Participants):
    def __init__(self, run: DemoRun, running: RunningNetwork) -> None:
        super().__init__(running, run.keys, run.places.work)
        self.run = run
        self.mrns: dict[Truck, str] = {}
        self.import_numbers: dict[Truck, str] = {}
        self._serials = count(1)

    async def expect_rejection(
        self, outcome: str, who: str, kind: str, subject: str, payload: Mapping[str, Any]
    ) -> None:
        try:
            await self.submit(who, kind, subject, payload)
        except RejectedStatement as error:
            require(error.outcome == outcome, f"{kind}: expected {outcome}, got {error.outcome}")
            return
        raise CheckFailed(f"{kind} of {subject} was accepted: expected {outcome}")

    # Documents.

    async def issue(self, who: str, document: DocumentNumber, recognised_by: str = "", **fields: Any) -> str:
        """Issue a document, have it recognised if `recognised_by` is given, and return its id."""
        payload = {"number": document.number, "partner": partner_of(self.side_of(who)), **fields}
        await self.submit(who, "document.issue", document.id, payload)
        if recognised_by:
            await self.submit(recognised_by, "document.recognise", document.id, FIRST_VERSION)
        return document.id

    async def document(self, document: str) -> dict[str, Any]:
        return dict((await self.client(KZ_OFFICER).record("document", document))["record"])

    async def work(self, who: str, contract: str) -> list[dict[str, Any]]:
        return [each async for each in self.client(who).work(contract)]

    # Declarations.

    def national_number(self, side: str, *, is_import: bool = False) -> str:
        """Return a customs number that has not been used."""
        today = datetime.datetime.now(datetime.UTC).date()
        if side == KZ:
            return f"51804/{today:%d%m%y}/{next(self._serials):07}"
        return f"9405{today.year}{int(is_import)}{next(self._serials):09}"

    async def lodge(self, trader: str, ucr: str, carrier: str, item: Mapping[str, Any], *cited: DocumentNumber) -> None:
        """Lodge one goods item with its parties sealed, and have it accepted."""
        home = self.run.scenario.authority(self.side_of(trader))
        content = {
            "consignor": trader,
            "consignee": "Silk Road Wholesale",
            "origin": home.country,
            "destination": self.run.scenario.partner(home.name).country,
            "gross_mass_g": item["mass_g"],
            "goods": [item],
            "containers": [],
            "documents": [{"kind": document.kind, "number": document.number} for document in cited],
        }
        await self.connection(trader).lodge(content, ucr=ucr, carrier=carrier, out=self.run.places.work / ucr)
        await self.accept(home.name, ucr)

    async def accept(self, home: str, ucr: str) -> None:
        await self.submit(f"{home}/system", "declaration.register", ucr)
        await self.submit(f"{home}/system", "declaration.accept", ucr, {"number": self.national_number(home)})

    async def lacking(self, trader: str, ucr: str) -> list[str]:
        """Return the kinds of document that a declarant is told are lacking."""
        coverage = await self.client(trader).required_documents("declarations", ucr)
        return [each["kind"] for each in coverage["kinds"] if each["problems"]]

    async def release(self, home: str, ucr: str) -> None:
        await self.submit(f"{home}/system", "declaration.release", ucr, FIRST_VERSION)

    async def recognise(self, partner: str, ucr: str) -> None:
        await self.submit(f"{partner}/system", "declaration.recognise", ucr, ordinary_recognition(self.run.scenario))

    # Trucks. The connectors plan, start and unload them.

    async def request(self, truck: Truck) -> None:
        terms = {
            "departure": truck.departure,
            "vehicle": truck.vehicle,
            "declarations": list(truck.declarations),
            "manned": True,
            "receiver": truck.receiver,
        }
        await self.submit(truck.carrier, "trip.request", truck.name, terms)

    async def until_planned(self, truck: Truck) -> None:
        request = await eventually(
            f"a plan for {truck.name}",
            lambda: self.client(truck.carrier).record("trip", truck.name),
            lambda found: found["record"]["mrn"],
        )
        self.mrns[truck] = request["record"]["mrn"]

    async def movement(self, truck: Truck) -> dict[str, Any]:
        return dict((await self.client(f"{truck.departure}/officer").movement(self.mrns[truck]))["record"])

    async def until_state(self, truck: Truck, state: str) -> None:
        await eventually(f"{truck.name} {state}", lambda: self.movement(truck), lambda found: found["state"] == state)

    async def depart(self, truck: Truck) -> None:
        """Load and seal a planned truck, and wait for its start."""
        mrn = self.mrns[truck]
        yard = yard_of(truck.departure)
        await self.submit(
            yard, "escort.load", mrn, {"containers": [], "mass_g": TARE_G + truck.goods_g, "tare_g": TARE_G}
        )
        seals = [{"id": f"HS{next(self._serials):08}", "class": "H"}]
        await self.submit(yard, "escort.seal", mrn, {"seals": seals, "photo": picture("seal", mrn)})
        await self.until_state(truck, "started")

    async def reach_border(self, truck: Truck) -> None:
        await self.submit(lane_of(truck.departure), "escort.reach_border", self.mrns[truck])

    async def offer(self, truck: Truck) -> None:
        await self._read(lane_of(truck.departure), "offer", truck, photo=picture("gate", truck.name))

    async def finish(self, truck: Truck) -> None:
        """Take a truck that has been offered across the border, weigh it out, and wait for its discharge."""
        destination = partner_of(truck.departure)
        await self._read(lane_of(destination), "accept", truck)
        await self.submit(yard_of(destination), "escort.arrive", self.mrns[truck])
        await self._read(yard_of(destination), "read", truck, tare_g=TARE_G)
        await self.until_state(truck, "discharged")

    async def send_on(self, truck: Truck, country: str) -> None:
        """Take a truck that has been offered across the border, and send it on to another country under its seals."""
        destination = partner_of(truck.departure)
        await self._read(lane_of(destination), "accept", truck)
        seals = [{"id": seal["id"], "state": "intact"} for seal in (await self.movement(truck))["seals"]]
        onward = {"country": country, "number": self.national_number(destination)}
        payload = {"seals": seals, "mass_g": TARE_G + truck.goods_g, "onward": onward}
        await self.submit(f"{destination}/system", "escort.forward", self.mrns[truck], payload)

    async def _read(self, terminal: str, event: str, truck: Truck, **more: Any) -> None:
        """Send a reading that finds the truck as it was loaded."""
        seals = [{"id": seal["id"], "state": "intact"} for seal in (await self.movement(truck))["seals"]]
        reading = {"vehicle": truck.vehicle, "seals": seals, "mass_g": TARE_G + truck.goods_g, **more}
        await self.submit(terminal, f"escort.{event}", self.mrns[truck], reading)
