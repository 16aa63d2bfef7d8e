"""How a simulated truck crosses: the order of the ordinary steps, their signers and their payloads.

`driver` takes them on a running network. A scenario file is checked before any server runs, so `script` writes them
down first. Neither has a list of its own.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import dropwhile, takewhile
from typing import Any, Final, NamedTuple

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


def events_from(state: str, until: str = "") -> tuple[str, ...]:
    """Return the events that lead from one state to another, or to the end of the trip."""
    onward = dropwhile(lambda event: STEPS[event].from_state != state, STEPS)
    return tuple(takewhile(lambda event: STEPS[event].from_state != until, onward))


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
