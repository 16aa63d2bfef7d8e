"""The ordinary steps by which a document, a declaration or a truck of the scenario gets on."""

from collections.abc import Mapping
from typing import Any, Final

from comity._nodes.demo.authoring.custom_stories import ordinary_recognition
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.farm_goods.freight import (
    KZ_OFFICER,
    TARE_G,
    DocumentNumber,
    Truck,
    lane_of,
    partner_of,
    yard_of,
)
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.participants import Participants
from comity._nodes.demo.sdk_driver import SdkDriver
from comity._nodes.demo.steps import CheckFailed, require
from comity.client import RejectedStatement

FIRST_VERSION: Final = {"version": 1}


class Corridor(Participants):
    def __init__(self, run: DemoRun, running: RunningNetwork) -> None:
        super().__init__(running, run.keys, run.places.work)
        self.run = run
        self.mrns: dict[Truck, str] = {}
        self.drivers: dict[Truck, SdkDriver] = {}
        self.import_numbers: dict[Truck, str] = {}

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
        await self.accept(home.system, ucr)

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

    async def until_planned(self, truck: Truck) -> SdkDriver:
        home, partner = truck.departure, partner_of(truck.departure)
        signers = {
            **dict.fromkeys(("load", "seal"), yard_of(home)),
            **dict.fromkeys(("reach_border", "offer"), lane_of(home)),
            **dict.fromkeys(("arrive", "read"), yard_of(partner)),
            "accept": lane_of(partner),
            "forward": f"{partner}/system",
        }
        self.mrns[truck] = mrn = await self.planned_mrn(truck.carrier, truck.name)
        driver = SdkDriver(self, signers, mrn, f"HS{next(self._serials):08}", truck.goods_g, TARE_G)
        return self.drivers.setdefault(truck, driver)

    async def plan(self, truck: Truck) -> SdkDriver:
        await self.request(truck)
        return await self.until_planned(truck)

    async def movement(self, truck: Truck) -> dict[str, Any]:
        return dict((await self.client(f"{truck.departure}/officer").movement(self.mrns[truck]))["record"])
