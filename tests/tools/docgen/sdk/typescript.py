"""Writes the generated modules of the TypeScript package. The console's type checker reads the records too."""

import json
from collections.abc import Iterator, Mapping
from typing import Any

from comity._api.client.typed_identifiers import identifier_fields
from comity._api.protocol.early import always_early
from comity._contracts.declaration.field_forms import SEALABLE_FIELDS, SEALABLE_ITEM_FIELDS
from comity._contracts.declaration.private_fields import default_sealed_fields
from comity._contracts.payloads import SCHEMAS
from tests.tools.docgen.sdk.shapes import NOUNS, Language, Shape, Shapes, events_of, pascal_case, record_shapes

_TYPESCRIPT = Language(
    scalars={"string": "string", "integer": "number", "boolean": "boolean", "null": "null"},
    anything="any",
    octets="Uint8Array",
    array="Array<{}>",
    map="Record<string, {}>",
    choice="{}",
    choice_separator=" | ",
)
_HEADER = "// {} `make generate` writes this file; do not edit it.\n"


def _comment(text: str, indent: str = "") -> list[str]:
    return [f"{indent}/** {text} */"] if text else []


def _interface(name: str, shape: Shape) -> Iterator[str]:
    yield from (*_comment(shape.meaning), f"export interface {name} {{")
    for each in shape.members:
        yield from (*_comment(each.meaning, "  "), f"  {each.name}{'' if each.required else '?'}: {each.type};")
    yield "}\n"


def records_module(description: Mapping[str, Any]) -> str:
    shapes = record_shapes(_TYPESCRIPT, description)
    lines = (line for name, shape in shapes.items() for line in _interface(name, shape))
    return "\n".join((_HEADER.format("The types of records and figures."), *lines))


def payloads_module() -> str:
    shapes = Shapes(_TYPESCRIPT)
    lines = ["export interface Abortable {", "  signal?: AbortSignal;", "}\n"]
    kinds: dict[str, dict[str, str]] = {}
    for contract, noun in NOUNS.items():
        methods, kinds[contract] = [], {}
        for event, shape in events_of(contract, shapes):
            name, payload = event[0] + pascal_case(event)[1:], f"{noun}{pascal_case(event)}Payload"
            kinds[contract][name] = f"{contract}.{event}"
            optional = "" if any(each.required for each in shape.members) else "?"
            lines += _interface(payload, shape)
            methods += [
                *_comment(shape.meaning, "  "),
                f"  {name}(payload{optional}: {payload}, options?: Abortable): Promise<R>;",
            ]
        lines += [f"export interface {noun}Statements<R> {{", *methods, "}\n"]
    nested = (line for name, shape in shapes.named.items() for line in _interface(name, shape))
    table = (
        f"/** The kind of statement that each method signs. */\nexport const KINDS = {json.dumps(kinds, indent=2)};\n"
    )
    item = dict.fromkeys(SEALABLE_ITEM_FIELDS, "")
    sealed = default_sealed_fields({**dict.fromkeys(SEALABLE_FIELDS, ""), "goods": [item]})
    table += "\n/** The fields of a declaration, or of its goods items, that are sealed by default. */\n"
    table += f"export const SEALED = {json.dumps(sorted({each.rpartition('/')[2] for each in sealed}))};\n"
    table += "\n/** The type of each field that has a plate, a post or a number, by kind of statement. */\n"
    table += "export const IDENTIFIERS: Record<string, Record<string, string>> = {\n"
    for kind in sorted(SCHEMAS):
        if identifiers := dict(identifier_fields(SCHEMAS[kind])):
            table += f'  "{kind}": {json.dumps(identifiers)},\n'
    table += "};\n"
    table += "\n/** The outcomes with which any statement is too early. */\n"
    table += f"export const ALWAYS_EARLY = {sorted(map(int, always_early()))};\n"
    return "\n".join((_HEADER.format("The statements of the newest contract versions."), *nested, *lines, table))
