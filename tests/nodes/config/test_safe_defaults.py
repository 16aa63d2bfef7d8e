"""No switch of a file or a command gives up safety unless somebody sets it."""

import ast
import importlib
import inspect
from dataclasses import is_dataclass

import click

from comity._nodes.cli import comity
from comity._nodes.config.declared import settings_of
from tests.support.paths import ROOT

SETTINGS_MODULES = (
    "comity._api.bridge.lane.core.rules",
    "comity._api.connect.config",
    "comity._api.gateway.config",
    "comity._api.bridge.lane.devices.parsing",
    "comity._nodes.config.validator",
)
WEAKEN = {"plaintext", "trust_refusals", "delivered_on_409", "sealed_values", "amend", "cancels_unused_plans"}
WEAKEN |= {"ignore_unknown_references", "answers_by_first_reference", "decides_on_newest_file", "customs_lane"}
PROTECT = {"required", "yes_needs_plate", "needs_attested_tare", "needs_named_carrier", "unique_ids", "refuse"}
PROTECT |= {"weighed_until_open"}
# These describe the site or choose a feature, or another part checks what they allow.
NEUTRAL = {"console", "dial", "push", "creates_queue", "create_queue", "trailer", "reads_trailers", "weighs_net"}
NEUTRAL |= {"has_implied_kinds", "zero_between_trucks", "unconfirmed_barrier"}
EXPLAINED = {
    "open": "an output goes to the authority's own system, which is what its envelope key is for",
    "opens_offline": "a lane opens offline only for a truck whose pass it has verified and compared",
    "unbound_tokens": "every command that writes a gateway's file sets it to false; older files keep their meaning",
    "certificate_evidence": "it is read only so that an earlier file opens, and has no effect",
    "backup": "its absence chooses the first gateway",
    "until_open": "its absence is `weighed_until_open`",
}
# Without `--documents`, officers could not read sealed fields in the console. A new installation has it too.
OPTIONS_THAT_ARE_ON = {"--majority", "--annex", "--clerks", "--documents"}


def declared_switches():
    for module in map(importlib.import_module, SETTINGS_MODULES):
        for _, kind in inspect.getmembers(module, inspect.isclass):
            if is_dataclass(kind) or hasattr(kind, "_fields"):
                is_declared_here = kind.__module__ == module.__name__
                if is_declared_here:
                    yield from ((each.key, each.default) for each in settings_of(kind) if each.kind is bool)


def switches_read_by_name():
    """Yield the arguments of each call such as `table.flag("plaintext")`, whose default is false."""
    for path in (ROOT / "nodes/config").glob("*.py"):
        for node in ast.walk(ast.parse(path.read_text())):
            match node:
                case ast.Call(ast.Attribute(attr="flag"), [ast.Constant(key), *default]):
                    yield key, ast.literal_eval(default[0]) if default else False


def options_of(command):
    yield from (each for each in command.params if isinstance(each, click.Option) and each.is_flag)
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from options_of(command.get_command(context, name))


SWITCHES = {*declared_switches(), *switches_read_by_name()}


def test_every_switch_is_classified():
    assert {key for key, _ in SWITCHES} == WEAKEN | PROTECT | NEUTRAL | set(EXPLAINED)


def test_a_switch_that_weakens_safety_is_off():
    assert [key for key, default in SWITCHES if key in WEAKEN and default is not False] == []


def test_a_switch_that_protects_is_on():
    assert [key for key, default in SWITCHES if key in PROTECT and default is not True] == []


def test_only_harmless_options_of_commands_are_on():
    assert {each.opts[0] for each in options_of(comity) if each.default is True} == OPTIONS_THAT_ARE_ON
