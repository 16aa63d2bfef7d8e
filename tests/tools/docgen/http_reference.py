"""Generates `docs/reference/http.md`, the reference of the gateway's HTTP operations.

`make generate` writes the page, and `python -m tests.tools.generated` checks it. Everything about an operation comes
from the gateway's OpenAPI description: access, parameters, bodies, responses with an example, and problems.
`tests/docs/docgen/test_http_reference.py` compares the page with the routes.
"""

import asyncio
import json
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from comity._api.gateway.config import GatewayConfig, RequestLimits
from comity._api.gateway.core import Gateway
from comity._api.gateway.routes.common import AUTHENTICATION
from comity._api.gateway.server.http import create_app
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.problems import CONTENT_TYPE, PROBLEMS, TYPE_PREFIX, type_of

PAGE = "docs/reference/http.md"
MAX_EXAMPLE_LINES = 60
MAX_LISTED_VALUES = 24
_SCHEMA_REF = "#/components/schemas/"
_INTRODUCTION = """# The gateway over HTTP

`make generate` writes this page from the description that the gateway serves at `GET /openapi.json`; do not edit it by
hand.

{description}

**Names and types.** Times end in `_ms` (Unix milliseconds) or `_s` (Unix seconds), masses in `_g`, positions in
`_udeg`. Bytes in JSON are lower-case base16, except `statement`, which is base64.

**Misspelt filters.** If you misspell a query parameter, a state, a role or an authority, the answer is 400, and
suggests the right spelling. A parameter that resembles none of the route's is ignored, except that the routes for
statistics and events refuse it.

**Too many requests.** Above the rate limit, or under overload, the response is 429 or 503 with `Retry-After`.

**Send many statements at once** as a CBOR sequence (RFC 8742): one COSE_Sign1 after the other, as
`application/cbor-seq`, to [`POST /v1/statements`](#post-v1statements). By default, one request may have {most}
statements and {most_bytes} bytes. Each statement gets its own result, in the same order; a refused one does not stop
the others. There is no `multipart/form-data`. Devices that send all the time use gRPC ([client](client.md)).

**Access.** The table says who may call each operation: a *participant* needs a token, and *anybody* needs none.
*Partly public* means that some of the data needs a token. The last column is the name in generated clients.

**Responses.** An operation without a table of responses answers 200 with `application/json`. Each operation names its
[problems](#problems) by their codes. *Token problems* stands for these: {token_problems}.

"""
_PLAIN_RESPONSE = "| 200 | `application/json` | OK |"


def description() -> dict[str, Any]:
    """Return the OpenAPI description, built from a gateway without validators."""

    async def build() -> dict[str, Any]:
        config = GatewayConfig("gateway", "kz-kgd", "comity.example", ())
        return create_app(Gateway(config, ValidatorPool((), None))).openapi()

    return asyncio.run(build())


def operations(document: Mapping[str, Any]) -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Yield the method, path and OpenAPI object of each operation, in route order."""
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            yield method.upper(), path, operation


def anchor(method: str, path: str) -> str:
    """Return the link anchor that Markdown renderers give to an operation's heading."""
    kept = (c for c in f"{method} {path}".lower() if c.isalnum() or c in " -_")
    return "".join(kept).replace(" ", "-")


def _one_line(text: str) -> str:
    return " ".join(text.split()).replace("|", "\\|")


def _describe_type(schema: Mapping[str, Any]) -> str:
    """Describe a JSON Schema type in a few words."""
    if "$ref" in schema:
        return f"`{str(schema['$ref']).removeprefix(_SCHEMA_REF)}`"
    alternatives = schema.get("anyOf") or schema.get("oneOf")
    if alternatives:
        return " or ".join(dict.fromkeys(_describe_type(each) for each in alternatives if each.get("type") != "null"))
    if "enum" in schema:
        values = [f"`{value}`" for value in schema["enum"]]
        return ", ".join(values[:MAX_LISTED_VALUES]) + (", …" if len(values) > MAX_LISTED_VALUES else "")
    if "const" in schema:
        return f"`{schema['const']}`"
    words = [str(schema.get("type", "anything"))]
    if schema.get("type") == "array":
        words.append(f"of {_describe_type(schema.get('items', {}))}")
    limits = [
        (schema.get("minimum"), "from {}"),
        (schema.get("maximum"), "to {}"),
        (schema.get("minLength"), "at least {} characters"),
        (schema.get("maxLength"), "at most {} characters"),
        (schema.get("pattern"), "`{}`"),
    ]
    words += [text.format(value) for value, text in limits if value is not None]
    return " ".join(words).replace("|", "\\|")


def _who(operation: Mapping[str, Any]) -> str:
    if {} in operation.get("security", ()):
        return "partly public"
    if operation.get("security"):
        return "participant"
    return "anybody"


def _parameters(operation: Mapping[str, Any]) -> Iterator[str]:
    parameters = operation.get("parameters", ())
    if not parameters:
        return
    yield "| parameter | in | | form | meaning |"
    yield "| --- | --- | --- | --- | --- |"
    for each in parameters:
        schema = each.get("schema", {})
        needed = "required" if each.get("required") else "optional"
        default = schema.get("default")
        if default not in (None, ""):
            needed = f"`{default if isinstance(default, str) else json.dumps(default)}` if not given"
        meaning = each.get("description") or schema.get("description", "")
        yield f"| `{each['name']}` | {each['in']} | {needed} | {_describe_type(schema)} | {_one_line(meaning)} |"
    yield ""


def _body(operation: Mapping[str, Any]) -> Iterator[str]:
    body = operation.get("requestBody")
    if body is None:
        return
    yield f"**Body.** {_one_line(body.get('description', ''))}".rstrip()
    yield ""
    yield "| type | for example |"
    yield "| --- | --- |"
    for media_type, content in body["content"].items():
        shown = content.get("example")
        shown = shown if isinstance(shown, str) else json.dumps(shown, ensure_ascii=False)
        yield f"| `{media_type}` | {'`' + _one_line(shown[:120]) + '`' if shown and shown != 'null' else ''} |"
    yield ""


def _examples(content: Mapping[str, Any]) -> list[Any]:
    examples = [each["value"] for each in content.get("examples", {}).values()]
    return [content["example"], *examples] if "example" in content else examples


def _example_lines(value: Any) -> list[str]:
    """Format an example as the lines of a code block, truncated to `MAX_EXAMPLE_LINES`."""
    text = value if isinstance(value, str) else json.dumps(value, indent=2, ensure_ascii=False)
    lines = text.rstrip("\n").split("\n")
    return lines if len(lines) <= MAX_EXAMPLE_LINES else [*lines[:MAX_EXAMPLE_LINES], "…"]


def _responses(operation: Mapping[str, Any]) -> Iterator[str]:
    good = {
        status: answer
        for status, answer in operation["responses"].items()
        if any(media_type != CONTENT_TYPE for media_type in answer.get("content", {}))
    }
    rows = []
    for status, answer in good.items():
        types = ", ".join(f"`{name}`" for name in answer["content"] if name != CONTENT_TYPE)
        meaning = "; ".join(
            part for part in answer.get("description", "").split("; ") if not part.startswith(f"`{TYPE_PREFIX}")
        )
        rows.append(f"| {status} | {types} | {_one_line(meaning)} |")
    is_plain = rows == [_PLAIN_RESPONSE]
    if not is_plain:
        yield from ("| response | type | meaning |", "| --- | --- | --- |", *rows, "")
    for status, answer in good.items():
        for media_type, content in answer["content"].items():
            examples = _examples(content) if media_type != CONTENT_TYPE else []
            if examples:
                yield "For example:" if is_plain else f"For example {status}, `{media_type}`:"
                yield ""
                yield "```json" if "json" in media_type else "```text"
                yield from _example_lines(examples[0])
                yield "```"
                yield ""


def problem_codes(operation: Mapping[str, Any]) -> list[str]:
    """List the problem codes that an operation can return, ordered by HTTP status."""
    codes: list[str] = []
    for _, answer in sorted(operation["responses"].items()):
        codes += answer.get("content", {}).get(CONTENT_TYPE, {}).get("examples", {})
    return codes


def _quoted(codes: Iterable[str]) -> list[str]:
    return [f"`{code}`" for code in codes]


def _problems(operation: Mapping[str, Any]) -> Iterator[str]:
    codes = problem_codes(operation)
    names = _quoted(codes)
    if set(AUTHENTICATION) <= set(codes):
        names = [*_quoted(code for code in codes if code not in AUTHENTICATION), "token problems"]
    if names:
        yield f"[Problems](#problems): {', '.join(names)}."
        yield ""


def _operation(method: str, path: str, operation: Mapping[str, Any]) -> Iterator[str]:
    yield f"### {method} {path}"
    yield ""
    yield f"{_one_line(operation['summary'])}. {_one_line(operation.get('description', ''))}".rstrip()
    yield ""
    yield from _parameters(operation)
    yield from _body(operation)
    yield from _responses(operation)
    yield from _problems(operation)


def _all_problems() -> Iterator[str]:
    yield "## Problems"
    yield ""
    yield f"Every problem is a document of RFC 9457, `{CONTENT_TYPE}`, whose `type` never changes:"
    yield ""
    yield "| type | status | code | title |"
    yield "| --- | --- | --- | --- |"
    for code, row in PROBLEMS.items():
        more = f". {_one_line(row.description)}" if row.description else ""
        yield f"| `{type_of(code)}` | {row.status} | `{code}` | {_one_line(row.title)}{more} |"
    yield ""


def lines(document: Mapping[str, Any]) -> Iterator[str]:
    limits = RequestLimits()
    yield _INTRODUCTION.format(
        description=document["info"]["description"].strip(),
        most=limits.sequence_max_statements,
        most_bytes=limits.sequence_max_bytes,
        token_problems=", ".join(_quoted(AUTHENTICATION)),
    ).rstrip()
    yield ""
    tags: dict[str, list[tuple[str, str, dict[str, Any]]]] = {}
    for method, path, operation in operations(document):
        tags.setdefault(operation["tags"][0], []).append((method, path, operation))
    yield "| operation | | access | name |"
    yield "| --- | --- | --- | --- |"
    for method, path, operation in operations(document):
        link = f"[`{method} {path}`](#{anchor(method, path)})"
        yield f"| {link} | {_one_line(operation['summary'])} | {_who(operation)} | `{operation['operationId']}` |"
    yield ""
    for tag, of_tag in tags.items():
        yield f"## {tag.capitalize()}"
        yield ""
        for method, path, operation in of_tag:
            yield from _operation(method, path, operation)
    yield from _all_problems()


def text() -> str:
    """Return the Markdown page."""
    return "\n".join(lines(description())).rstrip() + "\n"
