"""The class of every command group."""

from collections.abc import Mapping, Sequence
from typing import Any

import click

from comity._nodes.cli.help.summary import summary_of


class OrderedGroup(click.Group):
    """Lists its commands under the headings of `sections`, then in the order of their definition."""

    def __init__(self, *args: Any, sections: Mapping[str, Sequence[str]] | None = None, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.sections = sections or {}

    def list_commands(self, ctx: click.Context) -> list[str]:
        return [name for names in self._sections().values() for name in names]

    def _sections(self) -> dict[str, list[str]]:
        listed = {title: [name for name in names if name in self.commands] for title, names in self.sections.items()}
        rest = [name for name in self.commands if not any(name in names for names in listed.values())]
        return listed | {"Other commands" if listed else "Commands": rest}

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        visible = {name: each for name, each in self.commands.items() if not each.hidden}
        width = max(map(len, visible))
        for title, names in self._sections().items():
            if rows := [(name.ljust(width), summary_of(visible[name])) for name in names if name in visible]:
                with formatter.section(title):
                    formatter.write_dl(rows)

    def resolve_command(self, ctx: click.Context, args: list[str]) -> Any:
        if ctx.resilient_parsing or args[0].startswith("-") or self.get_command(ctx, args[0]) is not None:
            return super().resolve_command(ctx, args)
        if args == ["help"]:
            click.echo(ctx.get_help())
            ctx.exit()
        if args[0] == "help":
            return self.resolve_command(ctx, [*args[1:], "--help"])
        from comity._nodes.cli.help.suggestions import advice

        raise click.UsageError(f"No such command {args[0]!r:.60}.{advice(ctx, args)}", ctx)
