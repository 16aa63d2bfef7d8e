"""Leads registrars through the second step of retiring a key: the membership change that distrusts it."""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.shell_commands import command

if TYPE_CHECKING:
    pass


def announce_handover(changes: Iterable[Any], gateway: str) -> None:
    """Say what remains to be done if a proposal replaces a registrar's key."""
    if any("registrar_key" in change for change in changes):
        options = ("--genesis", "genesis.cbor", "--gateway", gateway, "--out", "retire.change")
        click.echo(
            "one more step is needed: the membership trusts the old key until a change distrusts it. Once the proposal "
            f"is in force, run: {command('membership', 'propose', '--retire-keys', *options)}",
            err=True,
        )


def pending_lines(membership: dict[str, Any]) -> list[str]:
    """Describe what a gateway's membership document says is still to be done."""
    lines = [
        f"pending: {step}; the ledger has retired this key: run {command('membership', 'propose', '--retire-keys')}"
        for step in membership.get("pending_steps", ())
    ]
    if membership.get("key_history_stale"):
        lines.append("pending: the validators have not signed the latest change of validators or keys into trust files")
    return lines
