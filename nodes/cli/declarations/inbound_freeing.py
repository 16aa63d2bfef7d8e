"""The command `comity inbound free`: the importing side frees the trucks of an export after an objection."""

import sys
from collections.abc import Mapping
from typing import Any

import click

from comity._api.client.http import NotFound
from comity._api.runtime.private_keys import private_key
from comity._contracts.declaration.objections import FREE_TRUCKS
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.connection import (
    gateway_option,
    open_client,
    require_contract_versions,
    show_receipt,
    signed_statement,
    signing_as,
)
from comity._nodes.cli.declarations.inbound_arguments import typed_ucr
from comity._nodes.cli.dry_run import dry_run_option
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import send_one
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE


def _show(review: Mapping[str, Any]) -> None:
    for objection in review["open"]:
        click.echo(f"Objection: {objection['text']}", err=True)
    click.echo(f"Trucks in doubt: {', '.join(review['waiting']) or 'none'}", err=True)


def _confirm(question: str, command: str) -> None:
    """A script must name what it saw, or it would free whatever has come since."""
    if not sys.stdin.isatty():
        stop(f"nothing was signed. To free these trucks, add: {command}", EXIT_USAGE)
    click.confirm(question, abort=True, err=True)


@click.command()
@click.argument("ucr")
@click.option("--close", is_flag=True, help="Free all later trucks too, until the next objection.")
@click.option("--objections", type=click.IntRange(min=0), metavar="N", help="How many you saw. Nothing is then asked.")
@click.option("--handover", metavar="MRN", help="With --objections: the last truck whose handover you saw.")
@click.option("--note", help="What you have checked. It is never erased: do not name a person.")
@click.option("--json", "as_json", is_flag=True, help="Print the receipt as JSON.")
@signing_as("signer")
@gateway_option()
@dry_run_option
def free(
    ucr: str,
    close: bool,
    objections: int | None,
    handover: str | None,
    note: str | None,
    as_json: bool,
    gateway: str,
    signer: str,
    key: KeyLocation,
) -> None:
    """Free the trucks of the export UCR that are in doubt after an objection to its goods.

    It shows the objections and the trucks, and asks. First refuse any truck that has those goods, with `comity inbound
    cancel` or `comity inbound assign`. Refused trucks stay refused.
    """
    if handover is not None and objections is None:
        raise click.UsageError("give --objections with --handover, or leave both out to be asked")
    if objections is not None and handover is None and not close:
        raise click.UsageError("give --handover or --close with --objections, or leave it out to be asked")
    ucr = typed_ucr(ucr) or ucr
    with open_client(gateway, signer, key) as client:
        require_contract_versions(client, FREE_TRUCKS)
        if objections is None:
            try:
                review = client._objections(ucr)
            except NotFound:
                stop(f"{signer} sees no declaration with the UCR {ucr}", EXIT_FAILED)
            _show(review)
            if not review["open"]:
                stop(f"{ucr} has no open objection", EXIT_FAILED)
            if not review["waiting"] and not close:
                stop("no truck is in doubt yet; --close frees the later ones", EXIT_FAILED)
            objections, handover = review["objections"], review["handover"]
            seen = f"--objections {objections}" + (f" --handover {handover}" if handover else "")
            _confirm("Free them, and all later trucks?" if close else "Free them?", seen)
        fields = {"handover": handover, "close": close, "note": note}
        payload: dict[Any, Any] = {"objections": objections} | {name: value for name, value in fields.items() if value}
        statement = signed_statement(private_key(key), FREE_TRUCKS, signer, ucr, payload, client=client)
        show_receipt(send_one(client, statement.raw), as_json)
