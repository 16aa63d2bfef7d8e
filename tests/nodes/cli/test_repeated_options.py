"""No option of any command silently drops a repeated value."""

from collections.abc import Iterator

import click
import pytest

from comity._nodes.cli import comity
from comity._nodes.config import ConfigError
from comity._nodes.setup.provisioning.rehearsal_network import contracts_of


def commands(group: click.Group) -> Iterator[click.Command]:
    context = click.Context(group)
    for name in group.list_commands(context):
        command = group.get_command(context, name)
        yield command
        if isinstance(command, click.Group):
            yield from commands(command)


def test_every_option_that_keeps_one_value_refuses_a_second():
    refused = 0
    for command in commands(comity):
        for option in command.params:
            if isinstance(option, click.Option) and not (option.multiple or option.is_flag or option.count):
                twice = [option.opts[0], *["1"] * option.nargs, option.opts[-1], *["2"] * option.nargs]
                with pytest.raises(click.UsageError, match="is given 2 times"):
                    command.make_context(command.name, twice)
                refused += 1
    assert refused > 300


def test_the_spelling_with_an_equals_sign_counts_too_and_a_flag_may_be_repeated():
    verify = comity.get_command(click.Context(comity), "verify")
    with pytest.raises(click.UsageError, match="--statement is given 2 times"):
        verify.make_context("verify", ["a", "--policy", "one", "--statement=one", "--statement", "other"])
    assert verify.make_context("verify", ["a", "--policy", "one", "--json", "--json"]).params["as_json"]


def test_two_versions_of_one_contract_are_refused():
    with pytest.raises(ConfigError, match="escort is given twice"):
        contracts_of(["escort:2", "escort:3"])


def test_a_proposal_takes_the_keys_of_both_authorities():
    propose = comity.get_command(click.Context(comity), "governance").commands["propose"]
    repeatable = {option.name for option in propose.params if option.multiple}
    assert {"log_key", "ca", "registrar_key", "replaces"} <= repeatable
