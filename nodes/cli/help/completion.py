"""The command `comity completion`."""

import click
from click.shell_completion import BashComplete, FishComplete, ZshComplete

_SHELLS = {each.name: each for each in (BashComplete, ZshComplete, FishComplete)}


@click.command()
@click.argument("shell", type=click.Choice(list(_SHELLS)))
@click.pass_context
def completion(ctx: click.Context, shell: str) -> None:
    """Print the script with which a shell completes commands, options, contexts, plates and numbers.

    \b
    Add the line for your shell to its start-up file:
      eval "$(comity completion bash)"
      eval "$(comity completion zsh)"
      comity completion fish | source
    """
    click.echo(_SHELLS[shell](ctx.find_root().command, {}, "comity", "_COMITY_COMPLETE").source())
