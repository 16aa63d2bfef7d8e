"""What `comity enrol` does before it enrols a terminal."""

import sys
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.private_keys import private_key
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.connection import signed_statement
from comity._nodes.cli.offline import stop
from comity._nodes.cli.sending import send_one
from comity._nodes.exit_status import EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._ledger.keys.loader import KeyLocation

_YARD_OR_LANE = """is it a yard or a customs lane?
  a yard:          --step weigh_in --step load --step seal --post KZ/ELEVATOR-7@46700000,82700000
  a lane of exit:  --step reach_border --step offer
  a lane of entry: --step accept
A yard's place is your country, a name and a position in millionths of a degree. It cannot be a border post.
Give any other equipment of customs --step control, besides its own steps. Only customs get offer, accept or control,
so they need an id that begins with your authority's name, or that names their border post, as kz/bakhty/lane-1 does."""
_YARD_OR_CUSTOMS = """its id is not one of your authority, so is it a yard or equipment of customs?
  a yard:               leave out the steps offer, accept and control
  equipment of customs: give it an id that begins with your authority's name, such as kz-kgd/ayagoz/scale-1
  a lane at the border: name its border post in the id, such as kz/bakhty/lane-1, and give no other --post"""


def confirm(client: Client, participant: str, payload: Mapping[Any, Any]) -> bool:
    """Exit if a terminal is incomplete. Show any warning, and ask if somebody is there to answer."""
    from comity._contracts.queries.terminal_gaps import EXPLANATIONS, Gap

    if "terminal" not in payload["roles"]:
        return True
    trial = client._trial("registry.enrol", participant, payload)
    if trial.get("detail") in EXPLANATIONS.values():
        advice = _YARD_OR_CUSTOMS if trial["detail"] == EXPLANATIONS[Gap.CUSTOMS_ID] else _YARD_OR_LANE
        stop(f"{participant} is not enrolled: {advice}", EXIT_USAGE)
    if trial.get("outcome") == "payload_field_missing" and trial["detail"]:
        stop(printable_line(f"{participant} is not enrolled: {trial['detail']}"), EXIT_USAGE)
    warnings = trial.get("warnings", ())
    for each in warnings:
        click.secho(printable_line(f"WARNING: {participant}: {each}"), err=True, bold=True)
    return not warnings or not is_interactive() or click.confirm("Enrol it under this id?", err=True)


def is_interactive() -> bool:
    return sys.stdin.isatty() and sys.stderr.isatty()


def require_steps(client: Client, key: KeyLocation, registrar: str) -> None:
    """Have the contracts require steps of the authority's terminals, unless that is done or would stop one."""
    from comity._contracts.queries.terminal_gaps import STEPS_REQUIRED

    if subject := client._terminal_gaps()["require_steps"]:
        payload = dict[str | int, Any](STEPS_REQUIRED.items())
        send_one(client, signed_statement(private_key(key), "registry.require_steps", registrar, subject, payload).raw)
        click.echo("signed registry.require_steps: a terminal without steps can sign nothing", err=True)
