"""Generates `docs/reference/commands.md` from the help texts of the commands."""

import os
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import chain

import click

from comity._nodes.cli import comity
from comity._nodes.cli.command_table import COMMAND_GROUPS

_PREAMBLE = """# Commands

Generated from the program by `make generate`. Exit status of every command: 0 success or valid, 1 invalid or
refused, 2 usage error, 3 something needed is unavailable. `validator run` also has 4, 5 and 6, see
[Nodes](nodes.md#exit-status-of-a-validator); `demo` exits with 130 when it is interrupted.
"""
_SHARED = """
## Shared options

Many commands have these options. A command's section names those that it has, and its `--help` describes them too.
Every command has `--help`.

```text
{options}
```
"""
# An option is shared if at least this many commands describe it in the same words.
_SHARED_FROM = 20
_WIDTH = 100
_HELP = "--help"

HelpRecord = tuple[str, str]


def _context(command: click.Command, name: str, parent: click.Context | None = None) -> click.Context:
    return click.Context(command, info_name=name, parent=parent, max_content_width=_WIDTH, terminal_width=_WIDTH)


def _contexts(group: click.Group, names: Iterable[str], parent: click.Context) -> Iterator[click.Context]:
    """Yield the context of each named command of a group, followed by those of its subcommands."""
    for name in names:
        command = group.get_command(parent, name)
        if command is None:
            continue
        context = _context(command, name, parent)
        yield context
        if isinstance(command, click.Group):
            yield from _contexts(command, command.list_commands(context), context)


def _options(context: click.Context) -> list[HelpRecord]:
    """Return the spelling and the description of each visible option, except `--help`."""
    options = [each for each in context.command.get_params(context) if isinstance(each, click.Option)]
    records = [each.get_help_record(context) for each in options]
    return [record for record in records if record is not None and _long_name(record) != _HELP]


def _long_name(option: HelpRecord) -> str:
    return "--" + option[0].partition("--")[2].partition(" ")[0]


def _shared_options(contexts: Iterable[click.Context]) -> list[HelpRecord]:
    """Return the frequent options. A name gets only its commonest description, so that it has one meaning."""
    counts = Counter(option for context in contexts for option in _options(context))
    shared: dict[str, HelpRecord] = {}
    for option, count in counts.most_common():
        if count >= _SHARED_FROM:
            shared.setdefault(_long_name(option), option)
    return [shared[name] for name in sorted(shared)]


def _section(level: str, context: click.Context, shared: list[HelpRecord]) -> str:
    """Return a command's help, in which the shared options are only named."""
    command = context.command
    options = _options(context)
    formatter = context.make_formatter()
    command.format_usage(context, formatter)
    command.format_help_text(context, formatter)
    if own := [each for each in options if each not in shared]:
        with formatter.section("Options"):
            formatter.write_dl(own)
    if isinstance(command, click.Group):
        command.format_commands(context, formatter)
    command.format_epilog(context, formatter)
    section = f"\n{level} `{context.command_path}`\n\n```text\n{formatter.getvalue().rstrip()}\n```\n"
    if names := [f"`{_long_name(each)}`" for each in shared if each in options]:
        section += f"\n[Also](#shared-options): {', '.join(names)}\n"
    return section


def render() -> str:
    """Return the Markdown page, grouped like `comity --help`. It does not depend on the terminal's width."""
    os.environ.pop("COLUMNS", None)
    root = _context(comity, "comity")
    groups = {heading: list(_contexts(comity, names, root)) for heading, names in COMMAND_GROUPS.items()}
    shared = _shared_options(chain(*groups.values()))
    formatter = root.make_formatter()
    formatter.write_dl(shared)
    parts = [_PREAMBLE, _SHARED.format(options=formatter.getvalue().rstrip()), _section("##", root, shared)]
    for heading, contexts in groups.items():
        parts.append(f"\n## {heading}\n")
        parts.extend(_section("###", context, shared) for context in contexts)
    return "".join(parts)
