"""The command `comity upgrade plan`."""

from __future__ import annotations

import json
from dataclasses import asdict

import click

from comity._nodes.cli.connection import gateway_option, open_client
from comity._nodes.cli.help.group import OrderedGroup


@click.group(cls=OrderedGroup)
def upgrade() -> None:
    """Show the next step of an upgrade."""


@upgrade.command("plan")
@gateway_option()
@click.option("--as", "registrar", metavar="ID", help="Your registrar, for the printed command. Default: the founder.")
@click.option(
    "--key", default="REGISTRAR_KEY", metavar="FILE", help="Its key, for the printed command. It is not read."
)
@click.option("--json", "as_json", is_flag=True, help="Print the plan as JSON.")
def show_plan(gateway: str, registrar: str | None, key: str, as_json: bool) -> None:
    """Show each side's releases, the contract versions that could be activated, and your next step.

    Run it from the new release, with a gateway of your own authority, and again after each step. It changes nothing.
    A restart can take a few seconds to show.
    With --json, `next.action` is install, propose, approve, wait or none.

    Exit status: 0 success, 2 usage error, 3 the gateway or its validators are unavailable.
    """
    from comity._nodes.setup.upgrade_plan import UpgradePlan

    with open_client(gateway) as client:
        membership, governance, status = client.membership(), client.governance(), client.status()
    signing = ["--gateway", gateway, "--as", registrar or f"{status['authority']}/registrar", "--key", key]
    plan = UpgradePlan(status, membership, governance, signing)
    step = plan.next_step()
    if as_json:
        document = {"release": plan.release, "nodes": plan.nodes, "contracts": plan.contracts, "next": asdict(step)}
        document |= {"rebuild_s": dict.fromkeys(plan.rebuilding, plan.full_rebuild_s), "warnings": plan.warnings}
        document["notes"] = plan.notes
        click.echo(json.dumps(document, indent=2))
        return
    click.echo(f"Upgrade of {status['authority']} to release {plan.release}\n\nReleases:")
    for each in sorted(
        plan.nodes, key=lambda each: (each["party"] != status["authority"], each["party"], each["name"])
    ):
        click.echo(f"  {each['party']:<12} {each['name']:<22} {each['release'] or 'unknown'}")
    click.echo(f"\nLists: {plan.describe_rebuild()}")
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
    click.echo(f"\nNext: {step.text}" + (f"\n  {step.command}" if step.command else ""))
