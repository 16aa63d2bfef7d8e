"""The reference of commands says everything that `--help` says, and describes each shared option once."""

import re
from collections import Counter

import click

from comity._nodes.cli import comity
from tests.tools.docgen.commands import render


def contexts(context):
    yield context
    if isinstance(context.command, click.Group):
        for name in context.command.list_commands(context):
            command = context.command.get_command(context, name)
            yield from contexts(click.Context(command, info_name=name, parent=context, terminal_width=100))


def characters(text):
    """Count a text's characters, whatever their order and wherever its lines break."""
    return Counter("".join(text.split()))


def test_a_section_and_the_shared_options_that_it_names_make_up_the_help_of_its_command():
    page = render()
    listed = re.search(r"(?s)## Shared options.*?```text\n(.*?)```", page)[1]
    shared = {re.search(r"--[\w-]+", each)[0]: each for each in re.split(r"\n(?=-)", listed)}
    assert {"--gateway", "--as", "--key", "--json"} <= set(shared)
    sections = re.findall(r"(?s)## `(comity[^`]*)`\n\n```text\n(.*?)```\n(?:\n\[Also\]([^\n]*))?", page)
    commands = {each.command_path: each for each in contexts(click.Context(comity, None, "comity", terminal_width=100))}
    assert sorted(path for path, _, _ in sections) == sorted(commands)
    for path, shown, also in sections:
        whole = shown + "".join(shared[name] for name in also.split("`")[1::2])
        expected = re.sub(r"(-h, )?--help +Show this message and exit.", "", commands[path].get_help())
        assert characters(whole.replace("Options:", "")) == characters(expected.replace("Options:", "")), path
