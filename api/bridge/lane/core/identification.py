"""Finds the movement of the vehicle in a lane.

### Which movement it is

Any plate, vehicle tag, container number, customs seal or crossing pass finds the movement. If they point to several,
the lane signs for the one that most of them match, so the other trucks are not held. If none has a majority, it signs
nothing and calls an officer, who [names the lane](docs/reference/border-rules.md#clearances). So it does if customs has
planned several movements for the vehicle, unless exactly one of them has been weighed in or loaded.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Final

from comity._api.bridge.lane.core.events import Identifier, View
from comity._api.bridge.lane.core.plates import plates_are_alike
from comity._api.bridge.lane.core.readings import INTACT
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.visit import Visit
from comity._contracts.escort.lane_steps import LANE_STEPS, VOUCHED_MS, is_done
from comity._contracts.proofs.crossing_pass import parse_pass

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


def plates_of(view: View) -> list[str]:
    return [plate for plate in (view["vehicle"], view.get("trailer")) if plate]


def identifiers_of(view: View) -> set[Identifier]:
    return {
        ("mrn", view["mrn"]),
        *(("vehicle", plate) for plate in plates_of(view)),
        *(("container", each) for each in view["containers"]),
        *(("seal", each["id"]) for each in view["seals"] if each["state"] == INTACT),
    }


def nearly_read(view: View, read: set[Identifier], in_use: Collection[str]) -> int:
    """Return how many of a movement's plates were read with a wrong character, and not as some truck's real plate."""
    strays = [text for kind, text in read if kind == "vehicle" and text not in in_use]
    unread = (text for kind, text in identifiers_of(view) - read if kind == "vehicle")
    return sum(any(plates_are_alike(plate, each) for each in strays) for plate in unread)


def has_taken(step: str, view: View) -> bool:
    is_at_border = view["at_border"]["gate_ms"] is not None
    return is_done(step, view["milestone"], is_empty=view["empty"], is_at_border=is_at_border)


def is_closed(view: View) -> bool:
    return view["state"] in CLOSED_STATES


def is_expected(rules: LaneRules, view: View) -> bool:
    return any(view.get("milestone") in LANE_STEPS[step].due for step in rules.signs)


def is_sent_here(terminal: str, view: View, now_ms: int) -> bool:
    """Return whether an officer has just said that this movement's truck stands in the lane."""
    return any(
        each["lane"] == terminal and now_ms - each["recorded_ms"] < VOUCHED_MS for each in view["assistance"][-1:]
    )


def is_named(terminal: str, view: View, ticket: int, now_ms: int) -> bool:
    """Return whether an officer has sent this truck here, and the barrier has not opened for it since."""
    if not is_sent_here(terminal, view, now_ms):
        return False
    has_passed = any(each["lane"] == terminal and each["ticket"] != ticket for each in view["clearances"])
    return not (has_passed and view["assistance"][-1]["recorded_ms"] < ticket)  # the time of the last opening


def stood_in_for(terminal: str, view: View, now_ms: int) -> tuple[str, ...]:
    """Return the systems in whose place an officer has just said yes at this lane."""
    here = (each for each in view.get("stand_ins", ()) if each["lane"] == terminal)
    return tuple(each["system"] for each in here if now_ms - each["recorded_ms"] < VOUCHED_MS)


def was_sealed(view: View, time_ms: int) -> bool:
    """Return whether the seals had to be closed then. They may be open before the sealing and after the arrival."""
    steps = {each["what"]: each["recorded_ms"] for each in view.get("steps", ()) if not each["void"]}
    has_arrived = view.get("milestone") in ("arrived", "unloaded", "discharged")
    return bool(steps.get("sealed", 0) <= time_ms and not (has_arrived and steps.get("arrived", time_ms) < time_ms))


def may_be_here(rules: LaneRules, view: View) -> bool:
    has_skipped_exit = "accept" in rules.signs and view["milestone"] == "at_border"
    return has_skipped_exit or is_expected(rules, view) or any(has_taken(step, view) for step in rules.signs)


def has_ticket(view: View, ticket: int) -> bool:
    return any(clearance["ticket"] == ticket for clearance in view.get("clearances", ()))


def last_changes(view: View) -> list[int]:
    """Return something that changes with each step and each officer's word."""
    return [entry["recorded_ms"] for name in ("steps", "assistance") for entry in view[name][-1:]]


def best_matches(
    rules: LaneRules, terminal: str, views: Sequence[View], read: set[Identifier], ticket: int, now_ms: int
) -> list[View]:
    """Return those of the records that most of the identifiers match."""
    seals = {each for each in read if each[0] == "seal"}

    def matched(view: View) -> frozenset[Identifier]:
        found = frozenset(read & identifiers_of(view))
        return frozenset() if found < seals else found  # one seal among several may be a neighbour's

    def rank(view: View) -> tuple[int, bool]:
        is_cleared = any(each["step"] == rules.signs[-1] for each in view["clearances"])
        is_own = has_ticket(view, ticket)
        return len(matched(view)), is_named(terminal, view, ticket, now_ms) and (is_own or not is_cleared)

    # An earlier trip may match more, for example a trailer that today's request does not name.
    expected = {plate for view in views if is_expected(rules, view) and matched(view) for plate in plates_of(view)}
    earlier = [view for view in views if is_closed(view) and not has_ticket(view, ticket)]
    views = [view for view in views if view not in earlier or expected.isdisjoint(plates_of(view))]
    best = max(map(rank, views), default=(0, False))
    leading = [each for each in views if rank(each) == best and any(best)]
    if len(leading) > 1 and best[0]:
        known = {text for each in views for _, text in identifiers_of(each)}
        most = max(nearly_read(each, read, known) for each in leading)
        nearest = {matched(each) for each in leading if nearly_read(each, read, known) == most}
        leading = [each for each in leading if matched(each) in nearest]
    unstarted = [each for each in leading if each["milestone"] in ("planned", "loaded") and is_expected(rules, each)]
    if len(unstarted) > 1 and len({*map(matched, leading)}) == 1:
        return [each for each in unstarted if each["clearances"] or each["milestone"] == "loaded"] or unstarted
    # Movements that the same identifiers match are trips of one truck. The newest that is expected here wins.
    leading.sort(key=lambda each: (is_expected(rules, each), each["planned"]["time_ms"]))
    return leading if best == (0, True) else [*{matched(each): each for each in leading}.values()]
