"""Finds the movement of the vehicle in a lane.

### Which movement it is

Any plate, vehicle tag, container number, customs seal or crossing pass finds the movement. If the readings point to
several movements, the lane signs for the one that most of them match. For example, a truck's own plate and trailer
outweigh a seal that was heard from the truck behind.

If no movement has a majority, the lane signs nothing, and calls an officer to
[identify the truck](docs/reference/readings.md#clearances). It also calls an officer if one vehicle has several plans,
unless exactly one of them has been weighed in or loaded.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Final

from comity._api.bridge.lane.core.events import Identifier
from comity._api.bridge.lane.core.readings import INTACT
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.visit import Visit
from comity._api.protocol.plates import plates_are_alike
from comity._contracts.escort.lane_steps import LANE_STEPS, OFFICER_CONFIRMATION_MS, is_done
from comity._contracts.proofs.crossing_pass import parse_pass
from comity._contracts.view_types.movement import MovementView

CLOSED_STATES: Final = ("discharged", "refused")


def identifiers_read(visit: Visit) -> list[Identifier]:
    seen = visit.seen
    plates = dict.fromkeys((*visit.identity.tagged.values(), *visit.plates_read()))
    return [
        *(("vehicle", each) for each in plates),
        *([("mrn", parse_pass(visit.crossing_pass).facts.mrn)] if visit.crossing_pass else []),
        *(("container", each) for each in seen.containers),
        *(("seal", each) for each in seen.seals),
    ]


def plates_of(view: MovementView) -> list[str]:
    return [plate for plate in (view["vehicle"], view["trailer"]) if plate]


def identifiers_of(view: MovementView) -> set[Identifier]:
    return {
        ("mrn", view["mrn"]),
        *(("vehicle", plate) for plate in plates_of(view)),
        *(("container", each) for each in view["containers"]),
        *(("seal", each["id"]) for each in view["seals"] if each["state"] == INTACT),
    }


def nearly_read(view: MovementView, read: set[Identifier], in_use: Collection[str]) -> int:
    """Return how many of a movement's plates were read with a wrong character, and not as some truck's real plate."""
    strays = [text for kind, text in read if kind == "vehicle" and text not in in_use]
    unread = (text for kind, text in identifiers_of(view) - read if kind == "vehicle")
    return sum(any(plates_are_alike(plate, each) for each in strays) for plate in unread)


def has_taken(step: str, view: MovementView) -> bool:
    is_at_border = view["at_border"]["gate_ms"] is not None
    return is_done(step, view["milestone"], is_empty=view["empty"], is_at_border=is_at_border)


def is_closed(view: MovementView) -> bool:
    return view["state"] in CLOSED_STATES


def is_expected(rules: LaneRules, view: MovementView) -> bool:
    return any(view["milestone"] in LANE_STEPS[step].due for step in rules.signs)


def is_sent_here(terminal: str, view: MovementView, now_ms: int) -> bool:
    """Return whether an officer has just said that this movement's truck stands in the lane."""
    return any(
        each["lane"] == terminal and now_ms - each["recorded_ms"] < OFFICER_CONFIRMATION_MS
        for each in view["assistance"][-1:]
    )


def is_named(terminal: str, view: MovementView, ticket: int, now_ms: int) -> bool:
    """Return whether an officer has sent this truck here, and the barrier has not opened for it since."""
    if not is_sent_here(terminal, view, now_ms):
        return False
    has_passed = any(each["lane"] == terminal and each["ticket"] != ticket for each in view["clearances"])
    return not (has_passed and view["assistance"][-1]["recorded_ms"] < ticket)  # the time of the last opening


def stood_in_for(
    terminal: str, view: MovementView, now_ms: int, after_ms: Mapping[str, int] | None = None
) -> tuple[str, ...]:
    """Return the systems in whose place an officer has just said yes at this lane, each after its `after_ms`."""
    here = (each for each in view["stand_ins"] if each["lane"] == terminal)
    later = (each for each in here if each["recorded_ms"] > (after_ms or {}).get(each["system"], 0))
    return tuple(each["system"] for each in later if now_ms - each["recorded_ms"] < OFFICER_CONFIRMATION_MS)


def was_sealed(view: MovementView, time_ms: int) -> bool:
    """Return whether the seals had to be closed then. They may be open before the sealing and after the arrival."""
    steps = {each["what"]: each["recorded_ms"] for each in view["steps"] if not each["void"]}
    has_arrived = view["milestone"] in ("arrived", "unloaded", "discharged")
    return bool(steps.get("sealed", 0) <= time_ms and not (has_arrived and steps.get("arrived", time_ms) < time_ms))


def may_be_here(rules: LaneRules, view: MovementView) -> bool:
    has_skipped_exit = "accept" in rules.signs and view["milestone"] == "at_border"
    return has_skipped_exit or is_expected(rules, view) or any(has_taken(step, view) for step in rules.signs)


def has_ticket(view: MovementView, ticket: int) -> bool:
    return any(clearance["ticket"] == ticket for clearance in view["clearances"])


def last_changes(view: MovementView) -> list[int]:
    """Return something that changes with each step and each officer's word."""
    return [entry["recorded_ms"] for entries in (view["steps"], view["assistance"]) for entry in entries[-1:]]


@dataclass(frozen=True, slots=True)
class _Search:
    """The rules that narrow down the records. Each takes those that are left, and returns those that it keeps."""

    rules: LaneRules
    terminal: str
    read: set[Identifier]
    ticket: int
    now_ms: int

    def _matched(self, view: MovementView) -> frozenset[Identifier]:
        seals = {each for each in self.read if each[0] == "seal"}
        found = frozenset(self.read & identifiers_of(view))
        return frozenset() if found < seals else found  # one seal among several may be a neighbour's

    def _rank(self, view: MovementView) -> tuple[int, bool]:
        is_cleared = any(each["step"] == self.rules.signs[-1] for each in view["clearances"])
        may_pass = has_ticket(view, self.ticket) or not is_cleared
        return len(self._matched(view)), may_pass and is_named(self.terminal, view, self.ticket, self.now_ms)

    def without_earlier_trips(self, views: Sequence[MovementView]) -> list[MovementView]:
        """An earlier trip may match more, for example a trailer that today's request does not name."""
        expected = (view for view in views if is_expected(self.rules, view) and self._matched(view))
        plates = {plate for view in expected for plate in plates_of(view)}
        return [view for view in views if not self._is_over(view) or plates.isdisjoint(plates_of(view))]

    def _is_over(self, view: MovementView) -> bool:
        return is_closed(view) and not has_ticket(view, self.ticket)

    def with_most_identifiers(self, views: list[MovementView]) -> list[MovementView]:
        """An officer's word breaks a tie."""
        best = max(map(self._rank, views), default=(0, False))
        return [view for view in views if any(best) and self._rank(view) == best]

    def with_most_near_plates(self, known: Sequence[MovementView], views: list[MovementView]) -> list[MovementView]:
        """A plate of one of the `known` records is not taken for a misreading."""
        if len(views) <= 1:
            return views
        real = {text for view in known for _, text in identifiers_of(view)}
        most = max(nearly_read(view, self.read, real) for view in views)
        nearest = {self._matched(view) for view in views if nearly_read(view, self.read, real) == most}
        return [view for view in views if self._matched(view) in nearest]

    def _competing_plans(self, views: list[MovementView]) -> list[MovementView]:
        plans = [view for view in views if view["milestone"] in ("planned", "loaded") and is_expected(self.rules, view)]
        is_one_truck = len({*map(self._matched, views)}) == 1
        return plans if is_one_truck and len(plans) > 1 else []

    def with_the_plan_that_has_begun(self, views: list[MovementView]) -> list[MovementView]:
        plans = self._competing_plans(views)
        return [view for view in plans if view["clearances"] or view["milestone"] == "loaded"] or plans or views

    def with_the_newest_trip(self, views: list[MovementView]) -> list[MovementView]:
        """Movements that the same identifiers match are trips of one truck. The newest that is expected here wins."""
        if self._competing_plans(views) or not any(map(self._matched, views)):
            return views
        ordered = sorted(views, key=lambda view: (is_expected(self.rules, view), view["planned"]["time_ms"]))
        return [*{self._matched(view): view for view in ordered}.values()]


def best_matches(
    rules: LaneRules, terminal: str, views: Sequence[MovementView], read: set[Identifier], ticket: int, now_ms: int
) -> list[MovementView]:
    """Return those of the records that most of the identifiers match."""
    search = _Search(rules, terminal, read, ticket, now_ms)
    left = search.without_earlier_trips(views)
    for rule in (
        search.with_most_identifiers,
        partial(search.with_most_near_plates, left),
        search.with_the_plan_that_has_begun,
        search.with_the_newest_trip,
    ):
        left = rule(left)
    return left
