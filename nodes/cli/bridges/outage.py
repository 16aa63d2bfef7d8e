"""The commands with which a post controls its lanes without a network. They work on the lanes' data folders."""

import json
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.bridges.lane_data import LineOutput, local_lane
from comity._nodes.cli.connection import gateway_option, signer_options
from comity._nodes.cli.offline import stop
from comity._nodes.cli.session import open_session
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
    pass

_FILE = click.Path(path_type=Path, dir_okay=False)
_truck = click.argument("truck")
_files = click.argument("files", nargs=-1, required=True, type=_FILE)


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
    from comity._api.bridge.lane_stops import name_as_argument, parse_name, stop_at_lanes

    if not reason.strip():
        raise click.UsageError("--reason: expected why the truck is stopped and who decided it, got no text")
    identifier, lanes = parse_name(truck), [*map(local_lane, files)]
    stop_at_lanes(identifier, lanes, reason, is_confirmed=without_pass)
    for config in lanes:
        click.echo(f"lane {config.rules.name}: stops {name_as_argument(identifier)}")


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
    from comity._api.bridge.lane_stops import lift_at_lanes, parse_name

    identifier = parse_name(truck)
    # A context's gateway does not count, or a forgotten file would free the truck at every lane.
    source = click.get_current_context().get_parameter_source("gateway")
    names_gateway = source is click.core.ParameterSource.COMMANDLINE
    if bool(files) == names_gateway:
        raise click.UsageError("give either the lanes' FILES or --gateway")
    if gateway is not None and names_gateway:
        _lift_at_gateway(identifier, gateway, participant_id, key, reason)
        return
    lanes = [*map(local_lane, files)]
    lift_at_lanes(identifier, lanes, lambda lines: reviewed_reason(lines, reason) or NO_REASON, LineOutput())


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


@click.command()
@click.argument("file", type=_FILE)
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def passes(file: Path, as_json: bool) -> None:
    """Show whether the lane in FILE is ready for an outage, with its passes and its stops. Needs no network.

    Exit status: 0 it is ready, 1 it is not, 2 usage error, 3 its data folder cannot be read.
    """
    from comity._api.bridge.lane_stops import readiness_for_outage
    from comity._api.bridge.startup import is_running
    from comity._contracts.proofs.proof_verifiers import time_text

    config = local_lane(file)
    fault, trucks, stops = readiness_for_outage(config, LineOutput())
    if as_json:
        click.echo(json.dumps({"ready": fault is None, "fault": fault, "passes": trucks, "stops": stops}))
    else:
        click.echo(
            f"lane {config.rules.name}: {f'NOT ready for an outage: {fault}' if fault else 'ready for an outage'}"
        )
        for each in trucks:
            state = ": ".join(filter(None, (each["state"], each["why"])))
            click.echo(f"  {each['mrn']}  {each['vehicle']}  until {time_text(each['until_s'])}  {state}")
        for identifier, reason in stops.items():
            click.echo(printable_line(f"  stops {identifier}: {reason}"))
    if not is_running(config):
        click.echo("warning: the lane is not running, so it renews no pass and opens no barrier", err=True)
    if fault:
        raise SystemExit(EXIT_FAILED)
