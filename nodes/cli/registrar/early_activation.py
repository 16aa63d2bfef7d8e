"""Withholds a registrar's signature from a contract version that would stop the border, or that needs others."""

from typing import TYPE_CHECKING, Any

import click

from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_FAILED

if TYPE_CHECKING:
    from comity._api.client.http import Client

without_release_option = click.option(
    "--without-release",
    is_flag=True,
    help="Sign although validators or the gateway lack a new contract version. The border stops at its height, unless "
    "they are upgraded by then.",
)


def refuse_early_activation(client: Client, changes: list[dict[str, Any]], *, is_overridden: bool) -> None:
    """Exit if finality would stop, or a version lacks its companions. Warn of single validators that would halt."""
    from comity._api.protocol.activation import (
        activation_obstacles,
        announced_releases,
        missing_companions,
        versions_in,
    )
    from comity._contracts.release_history import has_version

    if not (versions := versions_in(changes)):
        return
    status = client.status()
    obstacles = [reason for each in versions for reason in activation_obstacles(status, *each)]
    if obstacles and not is_overridden:
        stop(
            f"nothing was sent, because this would stop the border: {'; '.join(obstacles)}. comity upgrade plan has "
            "the next step. To sign anyway, add --without-release",
            EXIT_FAILED,
        )
    if missing := missing_companions(dict(versions), client.governance()):
        options = " ".join(f"--contract {name}={version}" for name, version in missing.items())
        stop(
            f"nothing was sent: these versions are activated together, so the proposal also needs {options}",
            EXIT_FAILED,
        )
    for name, release in announced_releases(status).items():
        if not all(has_version(release, *each) for each in versions):
            click.echo(f"warning: {name} runs {release or 'an unknown release'}: upgrade it, or it may halt", err=True)
