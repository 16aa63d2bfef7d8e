"""Writes the generated modules of the Python SDK. The caller formats them, and removes unused imports."""

import keyword
import re
import textwrap
from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from tests.tools.docgen.sdk.shapes import NOUNS, Language, Member, Shape, Shapes, events_of, record_shapes

_PYTHON = Language(
    scalars={"string": "str", "integer": "int", "boolean": "bool", "null": "None"},
    anything="Any",
    octets="bytes",
    array="list[{}]",
    map="dict[str, {}]",
    choice="Literal[{}]",
    choice_separator=", ",
)
_TYPING = "from typing import Any, Literal, NotRequired, TypedDict"
_NEW_PLAN = (
    "Plan a movement under a new MRN, with the defaults of `comity movement plan`. "
    "The same `idempotency_key` gives the same MRN, so that a retry cannot plan twice."
)
_OF_A_RECEIVER = (
    Member("latitude", "float", False, "in degrees; with `longitude` and `at`, instead of `fix`"),
    Member("longitude", "float", False, ""),
    Member("at", "datetime.datetime", False, "when the vehicle was there, with its time zone"),
)
_OPEN_FINDINGS = '''
    @property
    def open_findings(self) -> list[Finding]:
        """The findings that no officer has answered yet."""
        return [each for each in self.finding_details if each.open]
'''


def _module(summary: str, *lines: str) -> str:
    return "\n".join((f'"""{summary}\n\n`make generate` writes this file; do not edit it.\n"""', *lines, ""))


def _docstring(summary: str, members: tuple[Member, ...], indent: str) -> str:
    paragraphs = [summary, *(f"- `{each.name}`: {each.meaning}" for each in members if each.meaning)]
    first, *rest = (textwrap.fill(each, 104, subsequent_indent="  " * each.startswith("-")) for each in paragraphs)
    text = "\n\n".join(filter(None, (first, "\n".join(rest))))
    end = "\n" if "\n" in text else ""
    return textwrap.indent(f'"""{text}{end}"""', indent) if text else ""


def _optional(member: Member) -> str:
    return member.type if member.required or member.type.endswith("None") else f"{member.type} | None"


def records_module(description: Mapping[str, Any]) -> str:
    lines = [_TYPING, "from comity._api.client.sdk.record import Record"]
    for name, shape in record_shapes(_PYTHON, description).items():
        lines += [f"class {name}(Record):", _docstring(shape.meaning, shape.members, "    ")]
        lines += [f"    {each.name}{'_' * keyword.iskeyword(each.name)}: {_optional(each)}" for each in shape.members]
        lines += [_OPEN_FINDINGS] * (name == "Movement")
    return _module("The types of the records and figures that a connection returns.", *lines)


def _typed_dict(name: str, shape: Shape) -> Iterator[str]:
    types = {each.name: each.type if each.required else f"NotRequired[{each.type}]" for each in shape.members}
    if any(map(keyword.iskeyword, types)):
        yield f'{name} = TypedDict("{name}", {{' + ", ".join(f'"{key}": {each}' for key, each in types.items()) + "})"
    else:
        yield from (f"class {name}(TypedDict):", _docstring("", shape.members, "    "))
        yield from (f"    {key}: {each}" for key, each in types.items())


def _method(contract: str, event: str, shape: Shape) -> list[str]:
    members = shape.members
    if (contract, event) == ("escort", "plan"):  # a request or the ledger can supply any field
        members = tuple(replace(each, required=False) for each in members)
    if any(each.name == "fix" and not each.required for each in members):
        members += _OF_A_RECEIVER
    types = {each.name: each.type if each.required else f"{each.type} | None = None" for each in members}
    fields = (f"{name}: {re.sub('^Fix', 'Fix | telemetry.Fix', each)}" for name, each in types.items())
    parameters = ", ".join(["self", "*", *fields, "idempotency_key: str | None = None"])
    return [
        f"    def {event}({parameters}) -> R:",
        _docstring(shape.meaning, members, " " * 8),
        f'        return self._statement("{contract}.{event}", locals())',
    ]


def payload_modules() -> tuple[str, str]:
    """Return the module with the types of the maps in payloads, and the one with a method for each statement."""
    shapes = Shapes(_PYTHON)
    methods = []
    for contract, noun in NOUNS.items():
        methods += [
            f"class {noun}Statements[R](Statements[R]):",
            f'    """The statements of the contract `{contract}`."""',
        ]
        for event, shape in events_of(contract, shapes):
            methods += _method(contract, event, shape)
    plan = dict(events_of("escort", shapes))["plan"]
    methods += [
        "class NewMovement[R](Statements[R]):",
        '    """The statement for which a connection makes the subject."""',
        *_method("escort", "plan", replace(plan, meaning=_NEW_PLAN)),
    ]
    types = [line for name, shape in shapes.named.items() for line in _typed_dict(name, shape)]
    imports = [
        "import datetime",
        _TYPING,
        f"from comity._api.client.sdk.payloads import {', '.join(shapes.named)}",
        "from comity._api.client.sdk.signing import Statements",
        "from comity._contracts.escort import telemetry",
    ]
    return (
        _module("The types of the maps within payloads. Write them as dictionaries.", _TYPING, *types),
        _module("A method for each statement of the newest contract versions.", *imports, *methods),
    )
