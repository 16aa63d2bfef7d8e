"""Programs written against a release keep working: imports, calls, command lines, requests, messages and settings.

`released/` lists what each release accepted (see `surface`). New names and new optional arguments may always be added.
"""

from __future__ import annotations

import dataclasses
import importlib
import inspect
import subprocess
import sys
from importlib.metadata import entry_points
from pathlib import Path

import click
import pytest
from comity.nodes.cli import comity, main
from comity.nodes.config import load_gateway_config, load_validator_config

from comity._contracts.release_history import release_number
from tests.compat import surface
from tests.compat.imported_names import lost_names, shadowed_names
from tests.support.paths import ROOT
from tests.support.releases.history import RELEASES
from tests.support.waiting import PATIENCE_S

RELEASED = Path(__file__).parent / "released"
MISSING = object()
every_release = pytest.mark.parametrize("release", RELEASES)


def lines(release, name):
    found = [line.split() for line in (RELEASED / release / name).read_text().splitlines()]
    assert found, f"{name} of {release} is empty, so it would check nothing"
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


def signatures(target):
    """Yield the current signature, and those that `comity.compat` translates."""
    yield inspect.signature(target)
    if isinstance(target, type):
        for form in getattr(target.__init__, "released_forms", ()):
            yield form.replace(parameters=list(form.parameters.values())[1:])
    else:
        yield from getattr(target, "released_forms", ())


def resolve(target, path):
    for name in path.split("."):
        annotated = any(name in inspect.get_annotations(each) for each in getattr(target, "__mro__", ()))
        target = getattr(target, name, None if annotated else MISSING)
    return target


@every_release
def test_every_released_module_has_all_its_names(release):
    missing = [
        f"{name}:{each}"
        for name, *names in lines(release, "names.txt")
        for module in [importlib.import_module(name)]
        for each in names
        if not hasattr(module, each)
    ]
    assert missing == []


def test_the_next_release_records_only_the_declared_modules():
    assert list(surface.modules(ROOT)) == ["comity", "comity.client", "comity.verify"]


def test_a_release_without_modules_is_not_recorded(tmp_path):
    (tmp_path / "comity" / "_api").mkdir(parents=True)
    for name in ("__init__.py", "_api/client.py"):
        (tmp_path / "comity" / name).touch()
    with pytest.raises(LookupError, match="no public modules"):
        surface.modules(tmp_path)


@every_release
def test_every_released_call_is_accepted(release):
    wrong = {}
    for module, *calls in (line for path in (RELEASED / release).glob("*calls.txt") for line in lines(release, path)):
        for call in calls:
            path, is_called, arguments = call.rstrip(")").partition("(")
            target = resolve(importlib.import_module(module), path)
            if target is MISSING:
                wrong[f"{module}:{path}"] = ["is gone"]
            elif is_called and surface.has_own_signature(target):
                reasons = [list(incompatibilities(arguments, each)) for each in signatures(target)]
                if all(reasons):
                    wrong[f"{module}:{path}"] = reasons[-1]
    assert wrong == {}


def test_every_name_that_a_released_module_imported_is_still_there():
    modules = ((importlib.import_module(f"comity.{module}"), name) for module, name, _ in lost_names())
    assert [f"{module.__name__}:{name}" for module, name in modules if not hasattr(module, name)] == []


def test_a_name_that_a_released_module_imported_still_means_the_same(monkeypatch):
    assert shadowed_names() == set()
    lane = importlib.import_module("comity.api.bridge.lane")
    monkeypatch.setitem(vars(lane), "Verdict", object())
    assert shadowed_names() == {f"{lane.__name__}:Verdict"}


def test_a_star_import_has_the_released_names():
    names = {}
    exec("from comity.nodes.config import *", names)
    assert names["LineSettings"] is names["LinkSettings"]


@pytest.mark.parametrize("release", [each for each in RELEASES if release_number(each) >= (0, 3)])
def test_no_field_of_a_dataclass_is_renamed(release):
    """An alias would not do: `asdict`, `fields` and the constructors of subclasses use the field's own name."""
    renamed = []
    for module, *calls in lines(release, "calls.txt"):
        for path, _, arguments in (call.rstrip(")").partition("(") for call in calls):
            target = resolve(importlib.import_module(module), path)
            if dataclasses.is_dataclass(target):
                names = {each.strip("*=") for each in arguments.split(",")} - {""}
                renamed += [f"{module}:{path}.{name}" for name in names - target.__dataclass_fields__.keys()]
    assert renamed == []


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


def check_command(path, words):
    command = comity
    for name in path.split()[1:]:
        command = command.get_command(click.Context(command), name)
        assert command is not None, f"{path} is gone"
    options = {
        name: option
        for option in command.params
        if isinstance(option, click.Option)
        for name in (*option.opts, *option.secondary_opts)
    }
    arguments = [each for each in command.params if isinstance(each, click.Argument)]
    given = {word.strip("[]=") for word in words}
    for word in words:
        name = word.strip("[]=")
        if name.startswith("-"):
            assert name in options, f"{path} {name} is gone"
            assert bool(options[name].is_flag or options[name].count) == ("=" not in word), f"{path} {name}"
            assert not options[name].required or not word.startswith("["), f"{path} {name} is required"
    positional = [word for word in words if not word.strip("[").startswith("-")]
    assert len(positional) <= len(arguments), path
    assert sum(each.required for each in arguments) <= sum(not word.startswith("[") for word in positional), path
    required = [name for name, option in options.items() if option.required and not given & {*option.opts}]
    assert required == [], f"{path}: new and required"


@every_release
def test_every_released_command_line_is_accepted(release):
    for line in (RELEASED / release / "commands.txt").read_text().splitlines():
        path, _, words = line.partition(":")
        check_command(path, words.split())


@pytest.mark.parametrize("module", ["nodes.checking_process", "comity.nodes.execution.signature_process"])
def test_the_program_and_its_worker_start_under_their_released_names(module, tmp_path):
    assert entry_points(group="console_scripts", name="comity")["comity"].load() is main
    # A released validator starts this worker, which exits at the end of its input.
    command = [sys.executable, "-m", module]
    subprocess.run(command, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, timeout=PATIENCE_S, check=True)


@every_release
async def test_every_released_request_is_accepted_and_every_response_field_is_present(release):
    description = surface.openapi()
    for method, path, operation_id, *parameters in lines(release, "operations.txt"):
        operation = description["paths"][path][method.lower()]
        current = {each["name"]: each.get("required", False) for each in operation.get("parameters", ())}
        assert operation["operationId"] == operation_id
        assert {each.strip("[]") for each in parameters} <= current.keys(), path
        assert {name for name, required in current.items() if required} <= set(parameters), path
    schemas = description["components"]["schemas"]
    for name, *members in lines(release, "answers.txt"):
        assert set(members) <= schemas[name]["properties"].keys(), name


@every_release
def test_every_released_grpc_message_and_method_is_unchanged(release):
    current = {name: set(members) for name, *members in surface.protocol()}
    for name, *members in lines(release, "protocol.txt"):
        assert set(members) <= current[name], name


def test_a_configuration_with_every_key_of_the_first_release_is_read():
    validator = load_validator_config(RELEASED / "0.1.0" / "validator.toml")
    assert (validator.tuning.switch_interval_us, validator.log_level) == (50, "debug")
    gateway = load_gateway_config(RELEASED / "0.1.0" / "gateway.toml")
    assert (gateway.limits.request_timeout_ms, gateway.log_level) == (1, "warning")
