"""Takes a simulated truck from its plan to its discharge.

This module alone knows the ordinary steps: their order, their signers and their payloads. The practice traffic and the
program scenarios take them with `Driver`. A scenario file is checked before any server runs, so it reads them from
`STEPS` and `Load`, and its devices send them later.
"""

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Final, NamedTuple

from comity._api.client.errors import RejectedStatement
from comity._nodes.demo.authoring.scenario import Declaration, Route, Scenario, Truck
from comity._nodes.demo.authoring.story import MINUTE_S


class Step(NamedTuple):
    """`signer` is written as in a scenario file, and `photo` names a picture."""

    from_state: str
    signer: str
    photo: str = ""


STEPS: Final = {
    "load": Step("planned", "weighbridge"),
    "seal": Step("loaded", "gate", "seal"),
    "start": Step("sealed", "home system"),
    "reach_border": Step("started", "gate", "gate"),
    "offer": Step("at_border", "weighbridge", "gate"),
    "accept": Step("offered", "partner weighbridge"),
    "arrive": Step("handed_over", "partner gate"),
    "unload": Step("arrived", "partner system"),
}


@dataclass(frozen=True, slots=True)
class Load:
    """What a post sees of a truck. `mass_g` is None without a weighing, and `marks` is what its cameras read."""

    containers: Sequence[str] = ()
    new_seals: Sequence[Any] = ()
    seals: Iterable[str] = ()
    mass_g: int | None = None
    tare_g: int = 0
    marks: Mapping[str, Any] = field(default_factory=dict)

    def report(self, event: str) -> dict[str, Any] | None:
        """Return the payload of an event at which all is in order, or None if the event is always unusual."""
        seals = {"seals": [{"id": seal, "state": "intact"} for seal in self.seals]}
        weighed = {} if self.mass_g is None else {"mass_g": self.mass_g, **self.marks}
        tare = {"tare_g": self.tare_g} if weighed and self.tare_g else {}
        reports: dict[str, dict[str, Any]] = {
            "load": {"containers": [*self.containers], **weighed, **tare},
            "seal": {"seals": [*self.new_seals]},
            "unload": {"as_declared": True, **seals},
            **dict.fromkeys(("offer", "accept", "accept_with_differences", "read"), seals | weighed),
            **dict.fromkeys(("forward", "release_loaded", "take_back"), seals),
            **{bare: {} for bare in ("start", "position", "reach_border", "arrive", "resume", "seen", "consent")},
        }
        return reports.get(event)


def lodging_of(declaration: Declaration, partner: str) -> dict[str, Any]:
    goods = [
        {"hs": item.hs, "description": item.description, "mass_g": item.mass_g}
        | ({"packages": item.packages} if item.packages else {})
        for item in declaration.goods
    ]
    names = ("consignor", "consignee", "origin", "destination", "gross_mass_g")
    content = {name: getattr(declaration, name) for name in names}
    content |= {"goods": goods, "containers": list(declaration.containers)}
    return {"home": declaration.home, "partner": partner, "carrier": declaration.carrier, "content": content}


def plan_of(scenario: Scenario, truck: Truck, route: Route, bends: Sequence[str] = ()) -> dict[str, Any]:
    """Return the fields of a plan that follow from its truck and its route."""
    exit_post, entry_post = (scenario.posts[name].place for name in (route.departure, route.destination))
    yard = scenario.yard(route.departure, truck.carrier)
    return {
        "truck": truck.id,
        "vehicle": truck.vehicle,
        **({"trailer": truck.trailer, "manned": truck.manned} if truck.trailer else {}),
        "carrier": truck.carrier,
        "exit_post": exit_post,
        "entry_post": entry_post,
        "route": [*([yard.place] if yard else []), exit_post, *bends, entry_post],
        "corridor_m": route.corridor_m,
        "limit_to_border_s": route.border_leg_min * MINUTE_S,
        "limit_to_destination_s": route.arrival_leg_min * MINUTE_S,
    }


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
