"""Takes a simulated truck from its plan to its discharge. The practice traffic and every program scenario use this."""

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Any

from comity._nodes.demo.authoring.ordinary_steps import STEPS, Load
from comity.client import RejectedStatement


class TripEnded(Exception):
    """The movement is in a state from which no step of the driver leads on."""


class Driver(ABC):
    """Takes the steps one after the other. A subclass names their signers, who use the public SDK."""

    mrn: str
    mass_g: int  # of the goods
    tare_g: int  # without one, the scales report the goods alone

    @property
    @abstractmethod
    def has_connectors(self) -> bool:
        """Whether connectors start and unload the truck."""

    @abstractmethod
    async def _record(self) -> dict[str, Any]:
        """Fetch the movement."""

    @abstractmethod
    async def _sign(self, event: str, payload: Mapping[str, Any], photo: str = "") -> None:
        """Sign one of the movement's events, with the named picture, and wait until it is final."""

    @abstractmethod
    async def _is_taken_by_connector(self, state: str) -> bool:
        """Wait for a connector to move the truck on from a state. Return False if customs must sign instead."""

    @abstractmethod
    def _load(self) -> Load:
        """Return what is to be loaded and sealed."""

    def _steps(self) -> dict[str, Callable[[], Awaitable[None]]]:
        """Return the step that leads on from each state."""
        steps = {step.from_state: partial(self.take_step, event) for event, step in STEPS.items()}
        return {**steps, "arrived": self.unload}

    async def drive_until(self, wanted: str) -> None:
        """Drive on from the movement's current state, whoever has brought it there. Raises TripEnded."""
        steps = self._steps()
        while (state := (await self._record())["state"]) != wanted:
            if state not in steps:
                raise TripEnded(state)
            try:
                await steps[state]()
            except RejectedStatement as error:
                somebody_was_first = error.outcome in ("movement_transition_not_allowed", "finding_not_open")
                if not somebody_was_first or (await self._record())["state"] == state:
                    raise

    async def take_step(self, event: str) -> None:
        if event in ("start", "unload") and await self._is_taken_by_connector(STEPS[event].from_state):
            return
        load = await self._on_record() if event in ("offer", "accept", "unload") else self._load()
        await self._sign(event, load.report(event) or {}, STEPS[event].photo)

    async def unload(self) -> None:
        record = await self._record()
        if self.has_connectors and not any(each["kind"] == "mass" for each in record["finding_details"]):
            # The connector records an unloading only if the empty truck was weighed too.
            await self._sign(
                "read", await self._weighing() | ({"tare_g": record["tare_g"]} if record["tare_g"] else {})
            )
        await self.take_step("unload")

    async def forward(self, country: str, number: str) -> None:
        """End the trip without unloading: the truck goes on under its seals, with another declaration."""
        weighing = await self._weighing()
        onward = {"country": country, "number": number}
        await self._sign("forward", {"seals": weighing["seals"], "mass_g": weighing["mass_g"], "onward": onward})

    async def _on_record(self) -> Load:
        """Return the load with the seals and the tare on record, because a visitor may have loaded or resealed."""
        record = await self._record()
        seals = [seal["id"] for seal in record["seals"] if seal["state"] == "intact"]
        return Load(seals=seals, mass_g=self.mass_g + (record.get("tare_g") or 0), marks=self._marks(record))

    def _marks(self, record: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return what cameras read. An attested tare counts only if customs have read whose it is."""
        return {}

    async def _weighing(self) -> dict[str, Any]:
        return (await self._on_record()).report("read") or {}
