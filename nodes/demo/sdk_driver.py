"""Drives the truck of a program scenario through the public SDK."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from comity._nodes.demo.authoring.ordinary_steps import Load
from comity._nodes.demo.driver import Driver
from comity._nodes.demo.participants import Participants, eventually
from comity._nodes.demo.pictures import picture


@dataclass
class SdkDriver(Driver):
    """`signers` names who signs each event. If nobody signs `start`, connectors start and unload the truck."""

    cast: Participants
    signers: Mapping[str, str]
    mrn: str
    seal_number: str
    mass_g: int
    tare_g: int
    _last_signer: str = field(default="", init=False)

    @property
    def has_connectors(self) -> bool:
        return "start" not in self.signers

    async def _record(self) -> dict[str, Any]:
        # The other side's gateway may not have the last step yet.
        side = self.cast.side_of(self._last_signer or self.signers["load"])
        return dict((await self.cast.client(f"{side}/officer").movement(self.mrn))["record"])

    async def _sign(self, event: str, payload: Mapping[str, Any], photo: str = "") -> None:
        attached = {"photo": picture(photo, f"{self.mrn} {event}")} if photo else {}
        await self.cast.submit(self.signers[event], f"escort.{event}", self.mrn, {**payload, **attached})
        self._last_signer = self.signers[event]

    async def _is_taken_by_connector(self, state: str) -> bool:
        if self.has_connectors:
            await eventually(f"a connector's step for {self.mrn}", self._record, lambda found: found["state"] != state)
        return self.has_connectors

    def _load(self) -> Load:
        return Load((), [{"id": self.seal_number, "class": "H"}], (), self.mass_g + self.tare_g, self.tare_g)

    def _marks(self, record: Mapping[str, Any]) -> Mapping[str, Any]:
        return {"vehicle": record["vehicle"]}
