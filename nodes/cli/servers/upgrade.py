"""The commands `comity upgrade plan` and `comity upgrade derive`."""

import json
import textwrap
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.private_keys import private_key
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import is_file
from comity._nodes.cli.connection import command_ledger, gateway_option, open_client, sign_for, signing_as
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import progress_bar, stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

if TYPE_CHECKING:
    from comity._nodes.setup.upgrade_plan import SettingChange, Step

_ANY_KEY = "REGISTRAR_KEY"
_NO_ROWS = "the validators have derived no rows: look for projection_failed in their logs"
_NOT_CHECKED = "not checked. Add your installation's file to this command, or the files of your programs."


@click.group(cls=OrderedGroup)
def upgrade() -> None:
    """Show the next step of an upgrade, and complete it."""


@upgrade.command("plan")
@click.argument("files", nargs=-1, metavar="[FILE]...", type=ExistingPath(dir_okay=False))
@gateway_option()
@click.option("--as", "registrar", metavar="ID", help="Your registrar, for the printed command. Default: the founder.")
@click.option("--key", metavar="FILE", help="Its key, for the printed command and to list your terminals.")
@click.option("--json", "as_json", is_flag=True, help="Print the plan as JSON.")
def show_plan(files: tuple[Path, ...], gateway: str, registrar: str | None, key: str | None, as_json: bool) -> None:
    """Show each side's releases, the contract versions that could be activated, and your next step.

    Run it from the new release, with a gateway of your own authority, and again after each step. It changes nothing.
    A restart can take a few seconds to show.

    FILE is your installation's file, or that of a gateway, a lane or a connector. The plan names each setting that this
    release refuses or reads in a new way. It also names the rules of new networks that your ledger lacks, and each
    terminal that lacks its steps or its place.

    With --json, `next.action` is install, propose, approve, configure, wait or none.

    Exit status: 0 success, 2 usage error, 3 the gateway or its validators are unavailable.
    """
    from comity._contracts.release_history import current_release
    from comity._nodes.setup.upgrade_plan import UpgradePlan

    with open_client(gateway) as client:
        membership, governance, status = client.membership(), client.governance(), client.status()
        in_force = client.parameters()["parameters"] if governance["authorities"] else ()
    registrar = registrar or f"{status['authority']}/registrar"
    key = key or _ANY_KEY
    signing = ["--gateway", gateway, "--as", registrar, "--key", key]
    terminals = _terminal_gaps(gateway, registrar, key) if status.get("release") == current_release() else None
    parameters = {each["name"]: each["value"] for each in in_force}
    settings, lane_steps = _read_files(files, status["origin"]) if files else ([], {})
    plan = UpgradePlan(
        status,
        membership,
        governance,
        signing,
        parameters=parameters,
        settings=settings if files else None,
        terminals=terminals,
        lane_steps=lane_steps,
    )
    step = plan.next_step()
    if as_json:
        document: dict[str, object] = {
            "release": plan.release,
            "nodes": plan.nodes,
            "contracts": plan.contracts,
            "next": asdict(step),
        }
        document |= {"rebuild_s": dict.fromkeys(plan.rebuilding, plan.full_rebuild_s), "warnings": plan.warnings}
        document |= {"notes": plan.notes, "missing_rules": [*map(asdict, plan.missing_rules)]}
        document["terminals"] = [*map(asdict, plan.terminal_steps)]
        document["settings"] = [*map(asdict, settings)] if files else None
        click.echo(json.dumps(document, indent=2))
        return
    click.echo(f"Upgrade of {status['authority']} to release {plan.release}\n\nReleases:")
    for each in sorted(
        plan.nodes, key=lambda each: (each["party"] != status["authority"], each["party"], each["name"])
    ):
        click.echo(f"  {each['party']:<12} {each['name']:<22} {each['release'] or 'unknown'}")
    click.echo(f"\nIndexes: {plan.describe_rebuild()}")
    for warning in plan.warnings:
        click.echo(f"Warning: {warning}")
    for note in plan.notes:
        click.echo(f"Note: {note}")
    click.echo("\nContracts:" if plan.contracts else "\nContracts: the newest versions are in force")
    for each in plan.contracts:
        verdict = "not yet" if each["obstacles"] else "can be activated"
        click.echo(
            "\n    ".join((f"  {each['name']} {each['from'] or 'none'} -> {each['to']}: {verdict}", *each["obstacles"]))
        )
    click.echo("\nSettings:" if settings else f"\nSettings: {'nothing to change' if files else _NOT_CHECKED}")
    for change in settings:
        click.echo(f"  {change.source}: {change.text}")
    if plan.missing_rules:
        click.echo("\nRules that this ledger lacks:")
    for rule in plan.missing_rules:
        click.echo(textwrap.indent(_text_of(rule), "  "))
    if plan.terminal_steps:
        click.echo("\nTerminals:")
    for remedy in plan.terminal_steps:
        click.echo(textwrap.indent(_text_of(remedy), "  "))
    click.echo(f"\nNext: {_text_of(step)}")


@upgrade.command("derive")
@gateway_option()
@signing_as("participant")
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def derive(gateway: str, participant: str, key: KeyLocation, as_json: bool) -> None:
    """Give firms the verdicts of the trips that ended before the contract `standing` was activated.

    An officer or the registrar of either side runs it once, for both sides. It signs one statement for each trip that
    lacks its standing rows, while the border keeps running. If it is interrupted, run it again.

    Exit status: 0 every trip has its rows, 1 some trip lacks them, 2 usage error, 3 the gateway or its validators are
    unavailable.
    """
    from comity._api.protocol.required_versions import versions_in_force
    from comity._nodes.setup.earlier_trips import derive_trips, underived_trips

    with open_client(gateway, participant, key) as client, progress_bar("trips") as progress:
        if not versions_in_force(client.governance()).get("standing"):
            stop("the contract standing is not in force yet: comity upgrade plan has the next step", EXIT_FAILED)
        roles = client.participant(participant)["record"]["roles"]
        if not any(role.startswith("customs.") for role in roles):
            stop(f"{participant} may not derive trips: ask an officer or the registrar", EXIT_USAGE)
        mrns, ledger, private = underived_trips(client), command_ledger(client), private_key(key)
        results = derive_trips(client, mrns, lambda kind, mrn: sign_for(ledger, private, participant, kind, mrn, {}))
        refusals = {}
        for done, (mrn, refusal) in enumerate(results, 1):
            refusals[mrn] = refusal
            progress(done, len(mrns))
        left = {mrn: str(refusals.get(mrn) or _NO_ROWS) for mrn in (underived_trips(client) if mrns else ())}
    derived = len(set(mrns) - left.keys())
    if as_json:
        click.echo(json.dumps({"derived": derived, "failed": left}, indent=2))
    else:
        click.echo("\n".join((f"Trips derived: {derived}", *(f"{mrn}: {why}" for mrn, why in left.items()))))
    if left:
        stop(f"trips that still lack their rows: {len(left)}", EXIT_FAILED)


def _terminal_gaps(gateway: str, registrar: str, key: str) -> dict[str, Any] | None:
    """Return None without a key at hand. A key in a token is not used, because the plan must ask for no PIN."""
    if not is_file(key):
        return None
    with open_client(gateway, registrar, Path(key)) as client:
        return client._terminal_gaps()


def _text_of(step: Step) -> str:
    return step.text + (f"\n  {step.command}" if step.command else "")


def _read_files(files: tuple[Path, ...], origin: str) -> tuple[list[SettingChange], dict[str, list[str]]]:
    from comity._nodes.config import ConfigError
    from comity._nodes.setup.upgrade_settings import changes_in_files, steps_of_lanes

    try:
        return changes_in_files(files, origin), steps_of_lanes(files)
    except (ConfigError, OSError) as error:
        stop(str(error), EXIT_USAGE)
