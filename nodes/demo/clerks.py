"""The simulated customs of `comity up` answer what visitors lodge and request, so that they can follow it.

Where a visiting officer has signed in, that officer has the first word.
"""

import asyncio
import contextlib
import time
from collections.abc import Mapping
from typing import Any, Final

from comity._api.protocol.payload_fields import decision_subject
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.record import Movement
from comity._contracts.escort.trip_request import Trip as TripRequest
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.kernel.trip_references import reference_of
from comity._nodes.demo.authoring.custom_stories import recognition_of
from comity._nodes.demo.traffic import OF_TRAFFIC, POLL_S, TrafficGenerator, Trip
from comity.client import AsyncClient, ClientError

STEP_S: Final = 5.0
_EVENTS: Final = ("register", "accept", "release", "accept_amendment", "recognise")


def is_left_to_routine(
    traffic: TrafficGenerator, authority: str, record: TripRequest | Movement | Declaration, has_clerks: bool = True
) -> bool:
    """Return whether the connector may act on a record: one of the traffic at once, and a visitor's as clerks would."""
    if isinstance(record, Movement):
        name = "".join(ucr for ucr, _ in record.plan.declarations)
    else:
        name = record.ucr if isinstance(record, Declaration) else reference_of(record.subject)
    has_waited = time.time() - record.since_ms / 1000 >= traffic.pace.patience_s
    return bool(OF_TRAFFIC.fullmatch(name)) or (has_clerks and (has_waited or traffic.decides_soon(authority)))


class Clerks:
    """Decides on visitors' declarations, one step at a time, and drives the trips that they have requested."""

    def __init__(self, traffic: TrafficGenerator, clients: Mapping[str, AsyncClient]) -> None:
        self._traffic = traffic
        self._clients = clients
        self._tried: set[tuple[str, str, int]] = set()

    async def run(self) -> None:
        while True:
            await asyncio.sleep(2 * POLL_S)
            for authority, client in self._clients.items():
                with contextlib.suppress(ClientError, PayloadError):
                    for item in [each async for each in client.work("declaration")]:
                        await self._decide(authority, item)
                    for record in [each async for each in client.movements(state="planned")]:
                        await self._drive(record)

    async def _decide(self, authority: str, item: Mapping[str, Any]) -> None:
        traffic = self._traffic
        wait_s = STEP_S if traffic.decides_soon(authority) else traffic.pace.patience_s
        if OF_TRAFFIC.fullmatch(item["subject"]) or time.time() - item["since_ms"] / 1000 < wait_s:
            return
        awaited = {task["events"][0] for task in item["tasks"] if task["by"] == authority}
        event = next((each for each in _EVENTS[::-1] if each in awaited), "")
        # What the ledger rejects is left to a person: trying again would only use up the signer's allowance.
        attempt = (item["key"], event, item["since_ms"])
        if not event or attempt in self._tried:
            return
        self._tried.add(attempt)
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
        payload = decision_subject(kind, record, None)
        if event == "recognise":
            payload = recognition_of(self._traffic.scenario, record["version"], "checked")
        if event in ("accept", "recognise"):
            payload["number"] = trip.national_number(side)
        await trip.customs(side, kind, record["ucr"], payload)

    async def _drive(self, record: Mapping[str, Any]) -> None:
        """Drive a visitor's trip, if the connector has planned it for one of the demo's trucks and one container."""
        traffic, home, attempt = self._traffic, record["departure"], (record["mrn"], "drive", 0)
        ucrs = [each["ucr"] for each in record["declarations"] if not OF_TRAFFIC.fullmatch(each["ucr"])]
        is_routine = record["steps"][:1] and record["steps"][0]["by"] == traffic.scenario.authority(home).system
        if attempt in self._tried or not is_routine or not len(ucrs) == len(record["containers"]) == 1:
            return
        self._tried.add(attempt)
        trip = self._new_trip(home, record["truck"])
        if trip.truck.id == record["truck"]:
            trip.mrn, (trip.ucr,), (trip.container,) = record["mrn"], ucrs, record["containers"]
            trip.mass_g = (await traffic.record(home, "declarations", trip.ucr))["content"]["gross_mass_g"]
            traffic.adopt(trip)
