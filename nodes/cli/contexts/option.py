"""The option `--context`, which supplies the connection options that a command line leaves out."""

from collections.abc import Mapping
from typing import Any

import click

from comity._nodes.cli.contexts.names import NAMED, VARIABLES

# In these commands, the same options mean something else, or a server's configuration supplies them.
_EXCLUDED = ("context add", "network part", "envelope open", "backup archive")


def complete_name(_context: click.Context, _parameter: click.Parameter, typed: str) -> list[str]:
    from comity._nodes.cli.contexts.folder import user_contexts

    return [each for each in user_contexts().names() if each.startswith(typed)]


class ContextOption(click.Option):
    """Sets the defaults of the other options. It is eager, so that Click processes it before them."""

    def __init__(self, path: str, text: str) -> None:
        names = ["--context", "-c"]
        super().__init__(
            names, metavar="NAME", help=text, is_eager=True, expose_value=False, shell_complete=complete_name
        )
        self._path = path

    def handle_parse_result(self, ctx: click.Context, opts: Mapping[str, Any], args: list[str]) -> Any:
        name, rest = super().handle_parse_result(ctx, opts, args)
        if isinstance(name, str) and (not name or ctx.meta.setdefault(NAMED, name) != name):
            raise click.UsageError("--context: expected the name of one context", ctx)
        if self._path and not ctx.resilient_parsing:
            from comity._nodes.cli.contexts.defaults import default_map

            ctx.default_map = default_map(ctx, self._path, opts)
        return name, rest


def add_context_option(command: click.Command, path: str) -> None:
    """Give the option to a command, and to all below it, if they can use it. Safe to call again."""
    if isinstance(command, click.Group):
        for name, each in command.commands.items():
            add_context_option(each, f"{path} {name}")
        return
    own = {each.opts[0] for each in command.params}
    flags = ["FILE", "--from"] if path == "trust update" else [each for each in VARIABLES if each in own]
    if flags and "--context" not in own and path not in _EXCLUDED:
        text = f"The context that supplies {', '.join(flags)}. Default: the current one."
        command.params.append(ContextOption(path, text))
