"""The simulated customs of `comity up` answer what visitors lodge and request, so that they can follow it.

Where a visiting officer has signed in, that officer has the first word.
"""

from __future__ import annotations

import asyncio
import contextlib
import re
import time
from collections.abc import Mapping
from typing import Any, Final

from comity.api._payload_fields import decision_subject
from comity.api.client.http import AsyncClient, ClientError
from comity.nodes.demo.authoring.custom_stories import recognition_of
from comity.nodes.demo.traffic import POLL_S, TrafficGenerator, Trip

STEP_S: Final = 5.0
# The traffic takes its own declarations through customs.
_OF_TRAFFIC: Final = re.compile(r"[A-Z]{2}26-[A-Z]+-[0-9]+")
_EVENTS: Final = ("register", "accept", "release", "accept_amendment", "recognise")
_TERMS: Final = ("vehicle", "truck", "trailer", "receiver", "empty", "manned", "priority")


class Clerks:
    """Decides on visitors' declarations and trip requests, one step at a time."""

    def __init__(self, traffic: TrafficGenerator, clients: Mapping[str, AsyncClient]) -> None:
        self._traffic = traffic
        self._clients = clients
        self._tried: set[tuple[str, str, int]] = set()

    async def run(self) -> None:
        while True:
            await asyncio.sleep(2 * POLL_S)
            for authority, client in self._clients.items():
                for contract in ("declaration", "trip"):
                    with contextlib.suppress(ClientError):
                        for item in [each async for each in client.work(contract)]:
                            await self._decide(authority, item)

    async def _decide(self, authority: str, item: Mapping[str, Any]) -> None:
        traffic = self._traffic
        wait_s = STEP_S if traffic.decides_soon(authority) else traffic.pace.patience_s
        if _OF_TRAFFIC.fullmatch(item["subject"]) or time.time() - item["since_ms"] / 1000 < wait_s:
            return
        awaited = {task["event"].split()[0] for task in item["tasks"] if task["by"] == authority}
        event = "plan" if item["contract"] == "trip" else next((each for each in _EVENTS[::-1] if each in awaited), "")
        # What the ledger rejects is left to a person: trying again would only use up the signer's allowance.
        attempt = (item["key"], event, item["since_ms"])
        if not event or attempt in self._tried:
            return
        self._tried.add(attempt)
        if event == "plan":
            await self._plan(authority, item["subject"], item["record"])
        else:
            await self._advance(authority, event, item["record"])

    def _new_trip(self, authority: str, truck_id: str = "") -> Trip:
        """Return a trip that leaves an authority's country, for its route and its unused numbers."""
        scenario = self._traffic.scenario
        own = [each for each in scenario.trucks.values() if scenario.participants[each.id].authority == authority]
        truck = next((each for each in own if each.id == truck_id), own[0])
        return Trip(self._traffic, truck, self._traffic.next_number(), 0)

    async def _advance(self, authority: str, event: str, record: Mapping[str, Any]) -> None:
        trip = self._new_trip(record["home"])
        side = trip.home if authority == record["home"] else trip.partner
        kind = f"declaration.{event}"
        payload = decision_subject(kind, record, self._traffic.scenario.declaration_version)
        if event == "recognise":
            payload = recognition_of(self._traffic.scenario, record["version"], "checked")
        if event in ("accept", "recognise"):
            payload["number"] = trip.national_number(side)
        await trip.customs(side, kind, record["ucr"], payload)

    async def _plan(self, authority: str, reference: str, request: Mapping[str, Any]) -> None:
        """Plan the trip. If one of the demo's trucks is to carry one container, it also drives."""
        terms = request["terms"]
        trip = self._new_trip(authority, terms.get("truck", ""))
        load = {name: terms.get(name, []) for name in ("declarations", "containers")}
        plan = {name: value for name, value in trip.plan_payload().items() if name != "truck"}
        plan |= load | {name: terms[name] for name in _TERMS if name in terms}
        if terms.get("empty"):
            plan["partner"] = trip.partner.name
        await trip.customs(
            trip.home, "escort.plan", trip.mrn, plan | {"carrier": request["carrier"], "request": reference}
        )
        if trip.truck.id == terms.get("truck") and all(len(each) == 1 for each in load.values()):
            (trip.ucr,), (trip.container,) = load.values()
            declaration = await self._traffic.record(authority, "declarations", trip.ucr)
            trip.mass_g = declaration["content"]["gross_mass_g"]
            self._traffic.adopt(trip)
