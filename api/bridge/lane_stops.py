"""Places and lifts a lane's stops, and reads its passes, in its data folder. It needs no network."""

import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from difflib import get_close_matches
from typing import Any, NamedTuple

from comity._api.bridge.config import LaneConfig
from comity._api.bridge.lane.core.holds import EVERY_TRUCK, describe, relation_to
from comity._api.bridge.lane.core.state import Hold, LaneState
from comity._api.bridge.lane.core.visit import Identity, Visit
from comity._api.bridge.lane.shell.pass_store import PassStore
from comity._api.bridge.lane.shell.stops import Stops
from comity._api.bridge.lane_data import saved_state, user_name, using_data
from comity._api.bridge.output import BridgeOutput
from comity._api.protocol.lanes import MAX_REASON_CHARS, READING
from comity._api.protocol.plates import Relation
from comity._api.runtime.failures import RefusedError, UsageError
from comity._contracts.kernel.identifiers import IdentifierError, parse_container, parse_mrn, parse_ucr
from comity._contracts.kernel.identify import normalise_identifier
from comity._contracts.kernel.typed_plates import typed_equipment


def parse_name(text: str) -> str:
    if text.lower() == EVERY_TRUCK:
        return EVERY_TRUCK
    is_ucr = text.lower().startswith("ucr:")
    for parse in (parse_ucr,) if is_ucr else (parse_mrn, parse_container):
        with suppress(IdentifierError):
            return normalise_identifier(parse, text[4:] if is_ucr else text)
    with suppress(IdentifierError):
        return typed_equipment(text)
    raise UsageError(f"expected a plate such as KZ/778ABC18, an MRN, a container, ucr:UCR or all, got {text!r}")


def name_as_argument(identifier: str) -> str:
    """Return a stored identifier as `lift` takes it."""
    with suppress(UsageError):
        if parse_name(identifier) == identifier:
            return identifier
    return f"ucr:{identifier}"


def stop_at_lanes(identifier: str, lanes: list[LaneConfig], reason: str, *, is_confirmed: bool) -> None:
    """Place a stop at each lane. Raises RefusedError afterwards if no pass has the name, unless that is confirmed."""
    # The stop is placed even if its name is in doubt: a needless one does less harm than a missing one.
    for config in lanes:
        with using_data(config):
            Stops(config.data).add(identifier, reason)
    known = _names_in_passes(lanes)
    if identifier not in (EVERY_TRUCK, *known) and not is_confirmed:
        near = "".join(f" Did you mean {name_as_argument(each)}?" for each in get_close_matches(identifier, known, n=1))
        raise RefusedError(
            f"no pass at these lanes has {name_as_argument(identifier)}, so its stop may stop nobody.{near} If you "
            "mistyped it, stop the right truck, and lift this stop. If the name is right, confirm that with "
            "--without-pass."
        )


def lift_at_lanes(
    identifier: str, lanes: list[LaneConfig], review: Callable[[Iterable[str]], str], output: BridgeOutput
) -> None:
    """Lift a stop at each lane, or else have the lanes ignore their side's holds on that name.

    `review` gets a line on each such hold, and returns the reason for lifting them.
    """
    name, had_stop = name_as_argument(identifier), False
    for config in lanes:
        with using_data(config):
            if identifier in (stops := Stops(config.data)).reasons():
                stops.lift(identifier)
                had_stop = True
                output.result(f"lane {config.rules.name}: no longer stops {name}")
    holds = []
    for config in lanes:
        with using_data(config):
            held = _holds(config, saved_state(config, output.trouble))
        holds += [(config, hold_id, hold) for hold_id, hold in held.items() if _is_about(hold, identifier)]
    if had_stop:  # a stop often stands in for a hold until the link is back, and must not take that hold with it
        for config, _, hold in holds:
            output.result(f"lane {config.rules.name}: keeps the hold of {hold.by}")
        return
    if not holds:
        raise RefusedError(f"{name} is not stopped; `comity bridge passes` lists the stops")
    reason = review(f"lane {config.rules.name}: {identifier} is {describe(key, hold)}" for config, key, hold in holds)
    # The lane reports only so much, and that must include the user.
    author = f" (user {user_name()})"
    for config, hold_id, hold in holds:
        with using_data(config):
            Stops(config.data).lift_hold(hold_id, reason[: MAX_REASON_CHARS - len(author)] + author)
        output.result(f"lane {config.rules.name}: ignores the hold of {hold.by}; lift it at the gateway too")


class Readiness(NamedTuple):
    """`fault` is None if the lane is ready for an outage. `stops` has the reason for each name."""

    fault: str | None
    passes: list[dict[str, Any]]
    stops: dict[str, str]


def readiness_for_outage(config: LaneConfig, output: BridgeOutput) -> Readiness:
    rules, now_s = config.rules, int(time.time())
    with using_data(config):
        store, state = PassStore(config.data, now_s, output.trouble), saved_state(config, output.trouble)
        stops, trucks = _stops(config, state), [*_trucks(store, config, state, now_s)]
    unknown = ", ".join(each for each in rules.exit_lanes if each not in store.lanes)
    faults = {
        "it signs neither offer nor accept": not rules.border_step,
        "opens_offline is false": not rules.opens_offline,
        state.ledger_refusal: state.ledger_refusal,
        "it has not reached its gateway yet": not store.lanes,
        "it has no exit_lanes": rules.border_step == "accept" and not rules.exit_lanes,
        f"it has no key of {unknown}": unknown,
        "passes have expired": any(each["state"] == "expired" for each in trucks),
    }
    return Readiness(next((text for text, applies in faults.items() if applies), None), trucks, stops)


def _names_in_passes(lanes: list[LaneConfig]) -> set[str]:
    names: set[str] = set()
    for config in (each for each in lanes if each.rules.border_step):
        with suppress(OSError):  # passes that cannot be read confirm no name
            store = PassStore(config.data, int(time.time()), lambda _: None)
            names.update(name for each in store.trucks.values() for name in each.names)
    return names


def _holds(config: LaneConfig, state: LaneState) -> dict[str, Hold]:
    lifted = Stops(config.data).lifted_holds()
    return {hold_id: hold for hold_id, hold in state.holds.items() if hold_id not in lifted}


def _is_about(hold: Hold, *names: str) -> bool:
    plates = tuple(name for name in names if "/" in name)
    return relation_to(hold, Visit(0, identity=Identity(plates=plates, names=names))) >= Relation.LIKELY


def _stops(config: LaneConfig, state: LaneState) -> dict[str, str]:
    """Return the reason for each name that a lane stops, whether by this command or by its side's holds."""
    held = {name: describe(hold_id, hold) for hold_id, hold in _holds(config, state).items() for name in hold.names}
    stopped = {name_as_argument(name): reason for name, reason in Stops(config.data).reasons().items()}
    return {name.removeprefix(READING): why for name, why in held.items() if not name.startswith("visit")} | stopped


def _trucks(store: PassStore, config: LaneConfig, lane: LaneState, now_s: int) -> Iterator[dict[str, Any]]:
    holds = [*_holds(config, lane).values(), Hold(tuple(Stops(config.data).reasons()), "")]
    for mrn, truck in store.trucks.items():
        if (facts := truck.facts) is not None:
            states = {
                "used": lane.memory_of(mrn).opened_ticket,
                "refused": truck.refusal,
                "expired": facts.until_s < now_s,
                "kept back": lane.memory_of(mrn).readings,
                "stopped": any(_is_about(hold, EVERY_TRUCK, *truck.names) for hold in holds),
            }
            state = next((name for name, applies in states.items() if applies), "valid")
            yield {"mrn": mrn, "vehicle": facts.vehicle, "until_s": facts.until_s, "state": state, "why": truck.refusal}
