"""The commands with which a post controls its lanes without a network. They work on the lanes' data folders."""

import json
import time
from collections.abc import Iterator
from contextlib import suppress
from difflib import get_close_matches
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.protocol.lanes import MAX_REASON_CHARS
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.bridges.lane_data import local_lane, saved_state, user_name, using_data
from comity._nodes.cli.connection import gateway_option, signer_options
from comity._nodes.cli.offline import stop
from comity._nodes.cli.session import open_session
from comity._nodes.cli.text import printable_line
from comity._nodes.cli.truck_hold_review import (
    NO_LIST,
    NO_REASON,
    NOT_CURRENT,
    chosen_ids,
    fetch_preview,
    fetch_truck_holds,
    holds_in,
    lift_after_review,
    reviewed_reason,
)
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE

if TYPE_CHECKING:
    from comity._api.bridge.config import LaneConfig
    from comity._api.bridge.lane.core.state import Hold
    from comity._api.bridge.lane.shell.pass_store import PassStore

_FILE = click.Path(path_type=Path, dir_okay=False)
_truck = click.argument("truck")
_files = click.argument("files", nargs=-1, required=True, type=_FILE)


def _identifier(text: str) -> str:
    from comity._api.bridge.lane.core.holds import EVERY_TRUCK
    from comity._contracts.kernel.identifiers import IdentifierError, parse_container, parse_mrn, parse_ucr
    from comity._contracts.kernel.identify import normalise_identifier
    from comity._contracts.kernel.typed_plates import typed_equipment

    if text.lower() == EVERY_TRUCK:
        return EVERY_TRUCK
    is_ucr = text.lower().startswith("ucr:")
    for parse in (parse_ucr,) if is_ucr else (parse_mrn, parse_container):
        with suppress(IdentifierError):
            return normalise_identifier(parse, text[4:] if is_ucr else text)
    with suppress(IdentifierError):
        return typed_equipment(text)
    raise click.UsageError(f"expected a plate such as KZ/778ABC18, an MRN, a container, ucr:UCR or all, got {text!r}")


def _as_argument(identifier: str) -> str:
    """Return a stored identifier as `lift` takes it."""
    with suppress(click.UsageError):
        if _identifier(identifier) == identifier:
            return identifier
    return f"ucr:{identifier}"


@click.command("stop")
@_truck
@_files
@click.option("--reason", required=True, help="Why, and who decided it. The lane shows it when the truck comes.")
@click.option("--without-pass", is_flag=True, help="The name is right, although no pass at these lanes has it.")
def stop_truck(truck: str, files: tuple[Path, ...], reason: str, without_pass: bool) -> None:
    """Keep the barriers of the lanes in FILES shut for TRUCK, with or without a network, until `comity bridge lift`.

    TRUCK is a plate with its country, an MRN, a container number, ucr:UCR for every truck of a declaration, or `all`.
    Exit status: 0 success, 1 the stop is placed but matches no pass, 2 usage error, 3 a lane's data folder cannot be
    written.
    """
    from comity._api.bridge.lane.core.holds import EVERY_TRUCK
    from comity._api.bridge.lane.shell.stops import Stops

    if not reason.strip():
        raise click.UsageError("--reason: expected why the truck is stopped and who decided it, got no text")
    identifier, lanes = _identifier(truck), [*map(local_lane, files)]
    # The stop is placed even if its name is in doubt: a needless one does less harm than a missing one.
    for config in lanes:
        with using_data(config):
            Stops(config.data).add(identifier, reason)
    name, known = _as_argument(identifier), _names_in_passes(lanes)
    if identifier not in (EVERY_TRUCK, *known) and not without_pass:
        near = "".join(f" Did you mean {_as_argument(each)}?" for each in get_close_matches(identifier, known, n=1))
        stop(
            f"no pass at these lanes has {name}, so its stop may stop nobody.{near} If you mistyped it, stop the right "
            "truck, and lift this stop. If the name is right, confirm that with --without-pass.",
            EXIT_FAILED,
        )
    for config in lanes:
        click.echo(f"lane {config.rules.name}: stops {name}")


def _names_in_passes(lanes: list[LaneConfig]) -> set[str]:
    from comity._api.bridge.lane.shell.pass_store import PassStore

    names: set[str] = set()
    for config in (each for each in lanes if each.rules.border_step):
        with suppress(OSError):  # passes that cannot be read confirm no name
            store = PassStore(config.data, int(time.time()), lambda _: None)
            names.update(name for each in store.trucks.values() for name in each.names)
    return names


@click.command()
@_truck
@click.argument("files", nargs=-1, type=_FILE)
@click.option("--reason", default="", help="Why a held truck may go. At a terminal, the command asks for it.")
@gateway_option(required=False)
@signer_options
def lift(
    truck: str,
    files: tuple[Path, ...],
    gateway: str | None,
    participant_id: str | None,
    key: KeyLocation | None,
    reason: str = "",
) -> None:
    """Lift the stop of TRUCK at the lanes in FILES. They then judge it like any other truck.

    If none of them has such a stop, they ignore their side's holds on TRUCK instead. That is for an outage. Each lane
    reports it to its gateways later, and an officer then signs the note for an alarm's hold.

    With --gateway instead of FILES, an officer lifts the holds of alarms on that plate, container or MRN alone. That is
    for a name without a trip, such as a mistyped one, whose other holds are lifted too.

    Exit status: 0 success, 1 no lane had this stop, 2 usage error, 3 a lane's data folder cannot be written.
    """
    from comity._api.bridge.lane.core.holds import describe
    from comity._api.bridge.lane.shell.stops import Stops

    identifier = _identifier(truck)
    # A context's gateway does not count, or a forgotten file would free the truck at every lane.
    source = click.get_current_context().get_parameter_source("gateway")
    names_gateway = source is click.core.ParameterSource.COMMANDLINE
    if bool(files) == names_gateway:
        raise click.UsageError("give either the lanes' FILES or --gateway")
    if gateway is not None and names_gateway:
        _lift_at_gateway(identifier, gateway, participant_id, key, reason)
        return
    lanes = [*map(local_lane, files)]
    had_stop = False
    for config in lanes:
        with using_data(config):
            if identifier in (stops := Stops(config.data)).reasons():
                stops.lift(identifier)
                had_stop = True
                click.echo(f"lane {config.rules.name}: no longer stops {_as_argument(identifier)}")
    holds = []
    for config in lanes:
        with using_data(config):
            holds += [(config, name, hold) for name, hold in _holds(config).items() if _is_about(hold, identifier)]
    if holds and not had_stop:
        lines = (f"lane {config.rules.name}: {identifier} is {describe(name, hold)}" for config, name, hold in holds)
        author = f" (user {user_name()})"
        reason = reviewed_reason(lines, reason) or NO_REASON
        # The lane reports only so much, and that must include the user.
        reason = reason[: MAX_REASON_CHARS - len(author)] + author
    for config, hold_id, hold in holds:
        # A stop often stands in for a hold until the link is back, and must not take that hold with it.
        if had_stop:
            click.echo(f"lane {config.rules.name}: keeps the hold of {hold.by}")
            continue
        with using_data(config):
            Stops(config.data).lift_hold(hold_id, reason)
        click.echo(f"lane {config.rules.name}: ignores the hold of {hold.by}; lift it at the gateway too")
    if not (had_stop or holds):
        stop(f"{_as_argument(identifier)} is not stopped; `comity bridge passes` lists the stops", EXIT_FAILED)


def _lift_at_gateway(name: str, gateway: str, participant_id: str | None, key: KeyLocation | None, reason: str) -> None:
    with open_session(gateway, participant_id, key, as_json=False) as session:
        listed = fetch_truck_holds(session.client, name)
        if listed is None:
            stop(NO_LIST, EXIT_FAILED)
        named = ((truck, hold) for truck in listed["trucks"] for hold in truck["holds"] if name in hold["names"])
        holds = {hold["id"]: hold for truck, hold in named if hold["alarm"] or not truck["movement"]}
        if not holds and not listed["current"]:
            stop(NOT_CURRENT, EXIT_UNAVAILABLE)
        if not holds:
            stop(f"no alarm holds {name}; `comity movement holds` lists the holds", EXIT_FAILED)
        lift_after_review(session, chosen_ids(holds_in(fetch_preview(session.client, holds))), reason)
    if not listed["current"]:
        stop(f"the holds shown are lifted, but {NOT_CURRENT}", EXIT_UNAVAILABLE)
    has_other_hold = any(not hold["alarm"] for hold in holds.values())
    click.echo(f"the hold on {name} is lifted" if has_other_hold else f"no alarm holds {name} any more")


def _holds(config: LaneConfig) -> dict[str, Hold]:
    from comity._api.bridge.lane.shell.stops import Stops

    lifted = Stops(config.data).lifted_holds()
    return {hold_id: hold for hold_id, hold in saved_state(config).holds.items() if hold_id not in lifted}


def _is_about(hold: Hold, *names: str) -> bool:
    from comity._api.bridge.lane.core.holds import relation_to
    from comity._api.bridge.lane.core.visit import Identity, Visit
    from comity._api.protocol.plates import Relation

    plates = tuple(name for name in names if "/" in name)
    return relation_to(hold, Visit(0, identity=Identity(plates=plates, names=names))) >= Relation.LIKELY


def _stops(config: LaneConfig) -> dict[str, str]:
    """Return the reason for each name that a lane stops, whether by this command or by its side's holds."""
    from comity._api.bridge.lane.core.holds import describe
    from comity._api.bridge.lane.shell.stops import Stops
    from comity._api.protocol.lanes import READING

    held = {name: describe(hold_id, hold) for hold_id, hold in _holds(config).items() for name in hold.names}
    stopped = {_as_argument(name): reason for name, reason in Stops(config.data).reasons().items()}
    return {name.removeprefix(READING): why for name, why in held.items() if not name.startswith("visit")} | stopped


def _trucks(store: PassStore, config: LaneConfig, now_s: int) -> Iterator[dict[str, Any]]:
    from comity._api.bridge.lane.core.holds import EVERY_TRUCK
    from comity._api.bridge.lane.core.state import Hold
    from comity._api.bridge.lane.shell.stops import Stops

    lane = saved_state(config)
    holds = [*_holds(config).values(), Hold(tuple(Stops(config.data).reasons()), "")]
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


@click.command()
@click.argument("file", type=_FILE)
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def passes(file: Path, as_json: bool) -> None:
    """Show whether the lane in FILE is ready for an outage, with its passes and its stops. Needs no network.

    Exit status: 0 it is ready, 1 it is not, 2 usage error, 3 its data folder cannot be read.
    """
    from comity._api.bridge.lane.shell.pass_store import PassStore
    from comity._contracts.proofs.proof_verifiers import time_text
    from comity._nodes.cli.bridges.check import is_running

    config, now_s = local_lane(file), int(time.time())
    with using_data(config):
        store = PassStore(config.data, now_s, lambda text: click.echo(text, err=True))
        stops, refusal = _stops(config), saved_state(config).ledger_refusal
        rules, trucks = config.rules, [*_trucks(store, config, now_s)]
    unknown = ", ".join(each for each in rules.exit_lanes if each not in store.lanes)
    faults = {
        "it signs neither offer nor accept": not rules.border_step,
        "opens_offline is false": not rules.opens_offline,
        refusal: refusal,
        "it has not reached its gateway yet": not store.lanes,
        "it has no exit_lanes": rules.border_step == "accept" and not rules.exit_lanes,
        f"it has no key of {unknown}": unknown,
        "passes have expired": any(each["state"] == "expired" for each in trucks),
    }
    fault = next((text for text, applies in faults.items() if applies), None)
    if as_json:
        click.echo(json.dumps({"ready": fault is None, "fault": fault, "passes": trucks, "stops": stops}))
    else:
        click.echo(f"lane {rules.name}: {f'NOT ready for an outage: {fault}' if fault else 'ready for an outage'}")
        for each in trucks:
            state = ": ".join(filter(None, (each["state"], each["why"])))
            click.echo(f"  {each['mrn']}  {each['vehicle']}  until {time_text(each['until_s'])}  {state}")
        for identifier, reason in stops.items():
            click.echo(printable_line(f"  stops {identifier}: {reason}"))
    if not is_running(config):
        click.echo("warning: the lane is not running, so it renews no pass and opens no barrier", err=True)
    if fault:
        raise SystemExit(EXIT_FAILED)
