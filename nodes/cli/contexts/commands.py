"""The commands `comity context`."""

import json
import os
from pathlib import Path

import click

from comity._api.runtime.input_files import read_policy
from comity._api.runtime.private_keys import private_key
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.contexts.defaults import from_environment
from comity._nodes.cli.contexts.folder import user_contexts
from comity._nodes.cli.contexts.names import VARIABLES
from comity._nodes.cli.contexts.option import complete_name
from comity._nodes.cli.existing_path import ExistingPath
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.keys import KEY
from comity._nodes.cli.offline import canonical_identifier, stop
from comity._nodes.cli.text import table
from comity._nodes.contexts import NAME_VARIABLE, Context
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

_name = click.argument("name", shell_complete=complete_name)


@click.group(cls=OrderedGroup)
def context() -> None:
    """Save your gateways, participant, key and trust file under a name, so that commands need no such options.

    Commands use the context that --context names, else that of COMITY_CONTEXT, else the current one. The variables
    COMITY_GATEWAY, COMITY_AS, COMITY_KEY and COMITY_POLICY override a context, and options override both.

    The contexts are in your configuration folder, or in the folder that COMITY_CONTEXTS names. `comity up` prints the
    folder of its own.
    """


@context.command()
@click.argument("name")
@click.option(
    "--gateway", "gateways", multiple=True, metavar="URL", help="Repeat for each. The first that is ready is used."
)
@click.option("--as", "participant", default="", metavar="ID", help="Your participant id.")
@click.option("--key", type=KEY, help="Your private key. Only its place is saved.")
@click.option(
    "--policy",
    "--trust",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Your trust file. With it, nothing is signed for another ledger.",
)
@click.option(
    "--gateway-ca",
    type=ExistingPath(dir_okay=False),
    help="The private CA of the gateways' HTTPS.",
)
@click.option("--replace", is_flag=True, help="Replace a context that has this name.")
def add(
    name: str,
    gateways: tuple[str, ...],
    participant: str,
    key: KeyLocation | None,
    policy: Path | None,
    gateway_ca: Path | None,
    replace: bool,
) -> None:
    """Save a context. The first one becomes the current one."""
    from comity._contracts.kernel.identifiers import parse_participant_id
    from comity._ledger.tlog.policy import is_trust_file

    folder = user_contexts()
    if bool(participant) != (key is not None):
        stop("--as and --key must be given together", EXIT_USAGE)
    if not (gateways or participant or policy):
        stop("expected at least one of --gateway, --as with --key, and --policy", EXIT_USAGE)
    for url in gateways:
        if not url.startswith(("http://", "https://")):
            stop(f"--gateway: expected a URL that begins with http:// or https://, got {url!r}", EXIT_USAGE)
    if isinstance(key, Path):  # a hardware token may be plugged in later
        private_key(key)
    if policy is not None and not is_trust_file(read_policy(policy)):
        stop(f"{policy}: expected a trust file, because a plain policy names no ledger: see `comity trust`", EXIT_USAGE)
    participant = participant and canonical_identifier(parse_participant_id, participant, "--as")
    places = (str(each.absolute() if isinstance(each, Path) else each or "") for each in (key, policy, gateway_ca))
    added = Context(name, gateways, participant, *places)
    names = folder.names()
    is_repeated = name in names and not replace
    if is_repeated and folder.load(name) != added:
        stop(f"the context {name} exists: choose another name, or add --replace", EXIT_USAGE)
    folder.save(added)
    if not names or (is_repeated and not folder.current()):  # `network init` chooses none of those that it writes
        folder.use(name)
    is_current = folder.current() == name
    click.echo(
        f"{name}: saved; {'it is the current context' if is_current else f'`comity context use {name}` selects it'}"
    )


@context.command()
@_name
def use(name: str) -> None:
    """Make a context the current one, in all your terminals."""
    folder = user_contexts()
    folder.use(name)
    click.echo(f"the current context is {name} ({folder.load(name).participant or 'no participant'})")
    _warn_of_variables(name)


def _warn_of_variables(name: str) -> None:
    overriding = [VARIABLES[flag] for flag in from_environment(VARIABLES)]
    overriding += [NAME_VARIABLE] if os.environ.get(NAME_VARIABLE, "") not in ("", name) else []
    if overriding:
        click.echo(f"warning: in this terminal, the context is overridden by {', '.join(overriding)}", err=True)


@context.command("list")
@click.option("--json", "as_json", is_flag=True, help="Print the contexts as JSON.")
def list_(as_json: bool) -> None:
    """List the contexts, and mark the one in use."""
    folder = user_contexts()
    selected, found = folder.selected(), [folder.load(name) for name in folder.names()]
    if as_json:
        settings = {each.name: each.settings() for each in found}
        click.echo(json.dumps({"current": selected or None, "contexts": settings}, indent=2))
        return
    rows = [("*" * (each.name == selected), each.name, each.participant, " ".join(each.gateways)) for each in found]
    none = f"there is no context in {folder.path}: `comity context add` saves one"
    click.echo("\n".join(table(("", "NAME", "PARTICIPANT", "GATEWAYS"), rows)) or none)
    _warn_of_variables(selected)


@context.command()
@click.argument("name", required=False, shell_complete=complete_name)
@click.option("--field", type=click.Choice(["gateway", "as", "key", "policy"]), help="Print only this, for scripts.")
def show(name: str | None, field: str | None) -> None:
    """Show a context, by default the one in use."""
    folder = user_contexts()
    name = name or folder.selected()
    if not name:
        stop("no context is in use: `comity context list` shows those that you have", EXIT_FAILED)
    found = folder.load(name)
    settings = [("gateway", url) for url in found.gateways]
    settings += [(key, value) for key, value in found.settings().items() if isinstance(value, str)]
    if field is None:
        click.echo("\n".join([name, *(f"  {key}: {value}" for key, value in settings)]))
        _warn_of_variables(name)
    elif values := [value for key, value in settings if key == field]:
        click.echo(values[0])
    else:
        stop(f"the context {name} has no {field}", EXIT_FAILED)


@context.command()
@_name
def remove(name: str) -> None:
    """Delete a context. Its key and trust file stay."""
    user_contexts().remove(name)
    click.echo(f"{name}: removed")
