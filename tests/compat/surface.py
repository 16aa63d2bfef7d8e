"""Lists what programs can depend on: names, calls, commands, HTTP operations and gRPC messages.

`make release` runs this file with the release's code, to record them.
"""

from __future__ import annotations

import ast
import enum
import importlib
import inspect
import os
import sys
from pathlib import Path

import click

from tests.compat.imported_names import imported
from tests.support.gateway.schema import openapi


def public(name):
    return not name.startswith("_")


def modules(root):
    """Return the name and syntax tree of each public module that is not generated."""
    found = {}
    for folder, folders, files in os.walk(root / "comity", followlinks=True):
        folders[:] = [each for each in folders if public(each) and each != "compat"]
        for path in (Path(folder, each) for each in files if each.endswith(".py")):
            parts = [part for part in path.relative_to(root).with_suffix("").parts if part != "__init__"]
            if public(parts[-1]) and "_pb2" not in parts[-1]:
                found[".".join(parts)] = ast.parse(path.read_text(encoding="utf-8"))
    if not found.keys() > {"comity"}:
        raise LookupError(f"no public modules in {root}: an empty record would promise nothing")
    return dict(sorted(found.items()))


def defined(body):
    """Yield the public names that these statements define, with their nodes."""
    for node in body:
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            names = [node.name]
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            names = [each.id for target in targets for each in ast.walk(target) if isinstance(each, ast.Name)]
        else:
            continue
        yield from ((name, node) for name in names if public(name))


def has_own_signature(target):
    """Python owns the signature of an enumeration, and changes it between its versions."""
    return not isinstance(target, enum.EnumMeta)


def arguments(target):
    """Write a signature as `(raw,*,wait=)`. Anything without its own gives an empty string."""
    if not has_own_signature(target):
        return ""
    try:
        parameters = inspect.signature(target).parameters.values()
    except (TypeError, ValueError):
        return ""
    words = []
    for each in parameters:
        if each.kind is each.KEYWORD_ONLY and not any(word.startswith("*") for word in words):
            words.append("*")
        stars = {each.VAR_POSITIONAL: "*", each.VAR_KEYWORD: "**"}.get(each.kind, "")
        words.append(stars + each.name + ("" if each.default is each.empty else "="))
    return f"({','.join(words)})"


def calls(module, tree):
    for name, node in dict(defined(tree.body)).items():
        if isinstance(node, ast.Assign | ast.AnnAssign) or isinstance(getattr(module, name), click.Command):
            continue
        target = getattr(module, name)
        yield name + arguments(target)
        for member, definition in dict(defined(node.body) if isinstance(node, ast.ClassDef) else ()).items():
            is_method = isinstance(definition, ast.FunctionDef | ast.AsyncFunctionDef)
            yield f"{name}.{member}" + (arguments(getattr(target, member)) if is_method else "")


def imported_calls(module, tree):
    """Yield the calls of what a public module imports from a private one, which programs can reach only through it."""
    for home, _, names in (source.partition(":") for source in imported(tree)):
        if not all(map(public, home.split("."))) and "_pb2" not in home:
            source = ast.parse(inspect.getsource(importlib.import_module(f"comity.{home}")))
            source.body = [node for node in source.body if getattr(node, "name", None) in names.split(",")]
            yield from calls(module, source)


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
    from comity.api.proto import gateway_pb2, validator_pb2
    from comity.nodes.proto import peer_pb2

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


def record(root, folder):
    from comity.nodes.cli import comity

    trees = modules(root)
    description = openapi()
    schemas = description["components"]["schemas"]
    files = {
        "names": ([name, *sorted(dict(defined(tree.body)))] for name, tree in trees.items()),
        "calls": ([name, *calls(importlib.import_module(name), tree)] for name, tree in trees.items()),
        "imported_calls": (
            [name, *found]
            for name, tree in trees.items()
            if (found := list(imported_calls(importlib.import_module(name), tree)))
        ),
        "imports": ([name, *imported(tree)] for name, tree in trees.items()),
        "commands": commands(comity),
        "operations": operations(description),
        "answers": ([name, *schema["properties"]] for name, schema in schemas.items() if "properties" in schema),
        "protocol": protocol(),
    }
    folder.mkdir(parents=True, exist_ok=True)
    for name, lines in files.items():
        (folder / f"{name}.txt").write_text("".join(" ".join(line) + "\n" for line in lines), encoding="utf-8")


if __name__ == "__main__":
    record(Path.cwd(), Path(sys.argv[1]))
