"""Lists what programs can depend on: names, calls, commands, HTTP operations and gRPC messages.

`make release` runs this file with the release's code, to record them.
"""

import enum
import inspect
import sys
from pathlib import Path

import click

from comity import client, verify
from comity._api.proto import gateway_pb2, validator_pb2
from comity._nodes.cli import comity
from comity._nodes.proto import peer_pb2
from tests.support.gateway.schema import openapi


def has_own_signature(target):
    """Python owns the signature of an enumeration, and changes it between its versions."""
    return not isinstance(target, enum.EnumMeta)


def arguments(target):
    """Write a signature as `(raw,*,wait=)`. Anything without its own gives an empty string."""
    if not has_own_signature(target):
        return ""
    try:
        parameters = inspect.signature(target).parameters.values()
    except TypeError, ValueError:
        return ""
    words = []
    for each in parameters:
        if each.kind is each.KEYWORD_ONLY and not any(word.startswith("*") for word in words):
            words.append("*")
        stars = {each.VAR_POSITIONAL: "*", each.VAR_KEYWORD: "**"}.get(each.kind, "")
        words.append(stars + each.name + ("" if each.default is each.empty else "="))
    return f"({','.join(words)})"


def members(target):
    """Return the public names that a class declares or inherits, without those of Python's own classes."""
    ours = [each for each in target.__mro__ if each.__module__.startswith("comity.")]
    names = {name for each in ours for name in (*vars(each), *inspect.get_annotations(each))}
    return sorted(name for name in names if not name.startswith("_"))


def python_names(module, path):
    """Yield a line for each public name: its call, and for a class each member with its call."""
    defined = [name for name, each in vars(module).items() if getattr(each, "__module__", "") == module.__name__]
    for name in sorted(getattr(module, "__all__", [name for name in defined if not name.startswith("_")])):
        target = getattr(module, name)
        if inspect.ismodule(target):
            yield from python_names(target, f"{path}.{name}")
            continue
        attributes = {
            each: getattr(target, each, None) for each in (members(target) if inspect.isclass(target) else ())
        }
        calls = [each + (arguments(value) if inspect.isroutine(value) else "") for each, value in attributes.items()]
        yield [f"{path}.{name}{arguments(target)}", *calls]


def commands(command, path="comity"):
    words = []
    for each in command.params:
        if isinstance(each, click.Option):
            names = [name + ("" if each.is_flag or each.count else "=") for name in (*each.opts, *each.secondary_opts)]
        else:
            names = [each.name.upper()]
        words += [name if each.required else f"[{name}]" for name in names]
    yield [f"{path}:", *words]
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in sorted(command.list_commands(context)):
            yield from commands(command.get_command(context, name), f"{path} {name}")


def operations(description):
    for path, methods in description["paths"].items():
        for method, operation in methods.items():
            given = operation.get("parameters", ())
            names = [each["name"] if each.get("required") else f"[{each['name']}]" for each in given]
            yield [method.upper(), path, operation["operationId"], *names]


def protocol():
    def nested(message):
        yield message
        for each in message.nested_types:
            yield from nested(each)

    for file in (gateway_pb2.DESCRIPTOR, validator_pb2.DESCRIPTOR, peer_pb2.DESCRIPTOR):
        for each in (found for top in file.message_types_by_name.values() for found in nested(top)):
            yield [each.full_name, *(f"{one.name}:{one.number}:{one.type}:{one.is_repeated}" for one in each.fields)]
        for service in file.services_by_name.values():
            for each in service.methods:
                streams = str(each.client_streaming), str(each.server_streaming)
                yield [each.full_name, each.input_type.name, each.output_type.name, *streams]


def record(folder):
    description = openapi()
    schemas = description["components"]["schemas"]
    files = {
        "python": (line for module in (client, verify) for line in python_names(module, module.__name__)),
        "commands": commands(comity),
        "operations": operations(description),
        "answers": ([name, *schema["properties"]] for name, schema in schemas.items() if "properties" in schema),
        "protocol": protocol(),
    }
    folder.mkdir(parents=True, exist_ok=True)
    for name, lines in files.items():
        (folder / f"{name}.txt").write_text("".join(" ".join(line) + "\n" for line in lines), encoding="utf-8")


if __name__ == "__main__":
    record(Path(sys.argv[1]))
