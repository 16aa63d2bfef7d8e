"""`comity --help` and the command reference list every command once, under the role of its main users."""

import importlib
import pkgutil
import re

import click

from comity._nodes import cli
from tests.support.commands import run_command
from tests.tools.docgen.commands import render

ROLES = ["Participant", "Auditor", "Operator", "Registrar", "Demo"]


def groups_in_help():
    output = run_command("--help").output
    sections = re.findall(r"^(\w+) commands:\n((?:  .*\n)+)", output, re.MULTILINE)
    return {role: re.findall(r"^  (\S+)", lines, re.MULTILINE) for role, lines in sections}


def top_level_commands():
    """Find the commands in the source, without using the command table."""
    names = [each.name for each in pkgutil.walk_packages(cli.__path__, f"{cli.__name__}.")]
    modules = [importlib.import_module(name) for name in names if not name.endswith(".__main__")]
    found = {value for module in modules for value in vars(module).values() if isinstance(value, click.Command)}
    nested = {child for each in found if isinstance(each, click.Group) for child in each.commands.values()}
    return found - nested


def test_every_command_is_in_exactly_one_group():
    groups = groups_in_help()
    assert list(groups) == ROLES
    listed = [name for names in groups.values() for name in names]
    commands = top_level_commands()
    assert sorted(listed) == sorted(each.name for each in commands)
    context = click.Context(cli.comity)
    assert {cli.comity.get_command(context, name) for name in listed} == commands


def test_the_reference_is_grouped_like_the_help():
    _, *parts = re.split(r"^## (\w+) commands$", render(), flags=re.MULTILINE)
    groups = [
        (role, re.findall(r"^### `comity (\S+)`$", text, re.MULTILINE))
        for role, text in zip(parts[::2], parts[1::2], strict=True)
    ]
    assert groups == list(groups_in_help().items())
