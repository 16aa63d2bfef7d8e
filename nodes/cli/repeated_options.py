"""Refuses an option that takes one value and is given twice. Click would silently keep the last value."""

from collections import Counter
from collections.abc import Callable
from typing import Any

import click


def refuse_repeated_options(command: click.Command) -> None:
    """Make a command, and all commands below it, refuse repeated single-value options. Safe to call again."""
    if "parse_args" not in vars(command):
        vars(command)["parse_args"] = _checking(command, command.parse_args)
    if isinstance(command, click.Group):
        for each in command.commands.values():
            refuse_repeated_options(each)


def _checking(
    command: click.Command, parse_args: Callable[[click.Context, list[str]], Any]
) -> Callable[[click.Context, list[str]], Any]:
    def parse(ctx: click.Context, args: list[str]) -> Any:
        if not ctx.resilient_parsing:
            _, _, given = command.make_parser(ctx).parse_args(list(args))
            for option, count in Counter(given).items():
                if count > 1 and _takes_one_value(option):
                    message = f"{max(option.opts, key=len)} is given {count} times: expected it at most once"
                    raise click.UsageError(message, ctx)
        return parse_args(ctx, args)

    return parse


def _takes_one_value(option: click.Parameter) -> bool:
    """A flag may be repeated, unless it has an opposite (--x/--no-x)."""
    if not isinstance(option, click.Option) or option.multiple or option.count:
        return False
    return not option.is_flag or bool(option.secondary_opts)
