"""Programs that follow the documentation of the last release keep working: calls, commands, requests and messages.

`released/` lists what that release accepted (see `surface`). New names and new optional arguments may always be added.
Anything else is a break, which must stand in `breaks.toml` and in the changelog.
"""

import inspect
import re
import tomllib
from fnmatch import fnmatchcase
from pathlib import Path
from pkgutil import resolve_name

import click

from comity._contracts.release_history import current_release
from comity._nodes.cli import comity
from comity._nodes.config import load_gateway_config, load_validator_config
from tests.compat import surface
from tests.support.paths import ROOT

FOLDER = Path(__file__).parent
BREAKS = tomllib.loads((FOLDER / "breaks.toml").read_text(encoding="utf-8"))


def lines(name):
    found = [line.split() for line in (FOLDER / "released" / name).read_text().splitlines()]
    assert found, f"{name} is empty, so it would check nothing"
    return found


def incompatibilities(released, current):
    """Yield the reasons why a released call, written as `raw,*,wait=`, does not fit the current signature."""
    positions = list(current.parameters)
    kinds = {each.kind for each in current.parameters.values()}
    found, keyword_only = set(), False
    for position, argument in enumerate(filter(None, released.split(","))):
        name = argument.strip("*=")
        keyword_only |= argument.startswith("*")
        found.add(name)
        parameter = current.parameters.get(name)
        if not name or (parameter is None and keyword_only and inspect.Parameter.VAR_KEYWORD in kinds):
            continue
        if parameter is None:
            yield f"{name} is gone"
        elif argument.endswith("=") and parameter.default is inspect.Parameter.empty:
            yield f"{name} is required"
        elif not keyword_only and (parameter.kind is parameter.KEYWORD_ONLY or positions.index(name) != position):
            yield f"{name} has moved"
    for name, parameter in current.parameters.items():
        is_variadic = parameter.kind in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD)
        if name not in found and parameter.default is inspect.Parameter.empty and not is_variadic:
            yield f"{name} is new and required"


def broken_calls(call, member_calls):
    path, is_called, arguments = call.rstrip(")").partition("(")
    try:
        target = resolve_name(path)
    except AttributeError:
        yield f"{path} is gone"
        return
    if is_called:
        yield from (f"{path}: {each}" for each in incompatibilities(arguments, inspect.signature(target)))
    for member_call in member_calls:
        name = member_call.partition("(")[0]
        if name not in surface.members(target):
            yield f"{path}.{name} is gone"
        elif name != member_call:
            yield from broken_calls(f"{path}.{member_call}", ())


def broken_command_lines(path, words):
    command = comity
    for name in path.split()[1:]:
        command = command.get_command(click.Context(command), name)
        if command is None:
            yield f"{path} is gone"
            return
    options = {
        name: option
        for option in command.params
        if isinstance(option, click.Option)
        for name in (*option.opts, *option.secondary_opts)
    }
    released = {word.strip("[]="): word for word in words if word.strip("[").startswith("-")}
    for name, word in released.items():
        if name not in options:
            yield f"{path} {name} is gone"
        elif bool(options[name].is_flag or options[name].count) == ("=" in word):
            yield f"{path} {name} takes another number of values"
    for option in dict.fromkeys(options.values()):
        was_required = any(not released.get(name, "[").startswith("[") for name in option.opts)
        if option.required and not was_required:
            yield f"{path} {option.opts[0]} is required"
    arguments = [each for each in command.params if isinstance(each, click.Argument)]
    positional = [word for word in words if word not in released.values()]
    if len(positional) > len(arguments):
        yield f"{path} takes fewer arguments"
    if sum(each.required for each in arguments) > sum(not word.startswith("[") for word in positional):
        yield f"{path} requires more arguments"


def broken_requests(description):
    for method, path, operation_id, *parameters in lines("operations.txt"):
        operation = description["paths"].get(path, {}).get(method.lower())
        if operation is None or operation["operationId"] != operation_id:
            yield f"{method} {path} is gone"
            continue
        current = {each["name"]: each.get("required", False) for each in operation.get("parameters", ())}
        yield from (f"{method} {path}: {each} is gone" for each in parameters if each.strip("[]") not in current)
        required = [name for name, is_required in current.items() if is_required]
        yield from (f"{method} {path}: {name} is required" for name in required if name not in parameters)


def lost_members(released, current):
    for name, *members in released:
        if name not in current:
            yield f"{name} is gone"
        else:
            yield from (f"{name}.{member} is gone" for member in members if member not in current[name])


async def test_only_the_intended_breaks_change_what_the_last_release_accepted():
    description = surface.openapi()
    answers = {name: schema.get("properties", {}) for name, schema in description["components"]["schemas"].items()}
    command_lines = (" ".join(line).partition(":") for line in lines("commands.txt"))

    found = [
        *(each for call, *members in lines("python.txt") for each in broken_calls(call, members)),
        *(each for path, _, words in command_lines for each in broken_command_lines(path, words.split())),
        *broken_requests(description),
        *lost_members(lines("answers.txt"), answers),
        *lost_members(lines("protocol.txt"), {name: members for name, *members in surface.protocol()}),
    ]

    patterns = [each for removed in BREAKS.values() for each in removed]
    assert [each for each in found if not any(fnmatchcase(each, pattern) for pattern in patterns)] == []
    assert [pattern for pattern in patterns if not any(fnmatchcase(each, pattern) for each in found)] == []


def test_the_changelog_has_a_row_for_each_intended_break_and_no_other():
    changelog = (ROOT / "docs/changelog.md").read_text(encoding="utf-8")
    section = changelog.partition(f"\n## {current_release()} ")[2].partition("\n## ")[0]

    rows = re.findall(r"^\| \*\*(.+?)\*\*.* \| .+ \| .+ \|$", section, re.MULTILINE)

    assert rows == list(BREAKS)


def test_an_incompatible_signature_is_reported():
    def current(raw, new, *, wait, retry=0): ...

    assert list(incompatibilities("raw,timeout,*,wait=,retry=", inspect.signature(current))) == [
        "timeout is gone",
        "wait is required",
        "new is new and required",
    ]
    assert list(incompatibilities("new,raw,*,wait,retry", inspect.signature(current))) == [
        "new has moved",
        "raw has moved",
    ]


def test_a_lost_name_member_or_argument_is_reported():
    assert list(broken_calls("comity.client.lost()", ())) == ["comity.client.lost is gone"]
    assert list(broken_calls("comity.client.Client", ["lost", "status(self,lost)"])) == [
        "comity.client.Client.lost is gone",
        "comity.client.Client.status: lost is gone",
    ]


def test_a_changed_command_line_is_reported():
    assert list(broken_command_lines("comity governance list", ["[--json=]", "[--lost]", "FILE"])) == [
        "comity governance list --json takes another number of values",
        "comity governance list --lost is gone",
        "comity governance list --gateway is required",
        "comity governance list takes fewer arguments",
    ]


def test_a_configuration_with_every_key_of_the_first_release_is_read():
    validator = load_validator_config(FOLDER / "first_release" / "validator.toml")
    assert (validator.tuning.switch_interval_us, validator.log_level) == (50, "debug")
    gateway = load_gateway_config(FOLDER / "first_release" / "gateway.toml")
    assert (gateway.limits.request_timeout_ms, gateway.log_level) == (1, "warning")
