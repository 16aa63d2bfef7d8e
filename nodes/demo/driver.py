"""Takes a simulated truck from its plan to its discharge. The practice traffic and every program scenario use this."""

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any

from comity._api.client.http import RejectedStatement


class TripEnded(Exception):
    """The movement is in a state from which no step of the driver leads on."""


class Driver(ABC):
    """Knows the order of the steps and what each reports. A subclass says who signs them, and where they go."""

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
    def _containers(self) -> Sequence[str]: ...

    @abstractmethod
    def _new_seals(self) -> Sequence[Any]: ...

    def _steps(self) -> dict[str, Callable[[], Awaitable[None]]]:
        """Return the step that leads on from each state."""
        return {
            "planned": self.load,
            "loaded": self.seal,
            "sealed": self.start,
            "started": self.reach_border,
            "at_border": self.offer,
            "offered": self.answer,
            "handed_over": self.arrive,
            "arrived": self.unload,
        }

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

    async def load(self) -> None:
        tare = {"tare_g": self.tare_g} if self.tare_g else {}
        await self._sign("load", {"containers": [*self._containers()], "mass_g": self.mass_g + self.tare_g, **tare})

    async def seal(self) -> None:
        await self._sign("seal", {"seals": self._new_seals()}, "seal")

    async def start(self) -> None:
        if not await self._is_taken_by_connector("sealed"):
            await self._sign("start", {})

    async def reach_border(self) -> None:
        await self._sign("reach_border", {}, "gate")

    async def offer(self) -> None:
        await self._sign("offer", await self._weighing(), "gate")

    async def answer(self) -> None:
        await self._sign("accept", await self._weighing())

    async def arrive(self) -> None:
        await self._sign("arrive", {})

    async def unload(self) -> None:
        record, weighing = await self._record(), await self._weighing()
        if self.has_connectors and not any(each["kind"] == "mass" for each in record["finding_details"]):
            # The connector records an unloading only if the empty truck was weighed too.
            await self._sign("read", weighing | ({"tare_g": record["tare_g"]} if record["tare_g"] else {}))
        if not await self._is_taken_by_connector("arrived"):
            await self._sign("unload", {"as_declared": True, "seals": weighing["seals"]})

    async def forward(self, country: str, number: str) -> None:
        """End the trip without unloading: the truck goes on under its seals, with another declaration."""
        weighing = await self._weighing()
        onward = {"country": country, "number": number}
        await self._sign("forward", {"seals": weighing["seals"], "mass_g": weighing["mass_g"], "onward": onward})

    async def _weighing(self) -> dict[str, Any]:
        """Return a reading with the seals and the tare on record, because a visitor may have loaded or resealed."""
        record = await self._record()
        seals = [{"id": seal["id"], "state": "intact"} for seal in record["seals"] if seal["state"] == "intact"]
        return {"seals": seals, "mass_g": self.mass_g + (record.get("tare_g") or 0)}
