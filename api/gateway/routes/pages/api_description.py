"""Arranges the OpenAPI description for a reader: a truck's and a carrier's operations first, each with a `curl` line.

`/openapi.json` has neither, because a second tag would make generators write an operation twice.
"""

import json
import shlex
from collections.abc import Iterator, Mapping
from typing import Any, Final, NamedTuple
from urllib.parse import quote

from comity._api.protocol.problems import TYPE_PREFIX


class RoleGroup(NamedTuple):
    description: str
    operation_ids: tuple[str, ...]


ROLE_GROUPS: Final = {
    "truck": RoleGroup(
        "What a truck's computer needs. These operations are also in the groups below.",
        ("submitStatements", "getSchema", "getMovement", "listInstructions", "getPass", "putAttachment"),
    ),
    "carrier": RoleGroup(
        "Follow your trucks, and fetch proofs. These operations are also in the groups below.",
        ("listMovements", "getCertificate", "getReceipt", "getProof", "getEvents"),
    ),
}
# The usual call of these operations has more than the description requires.
_QUERIES: Final = {"submitStatements": {"wait": "final"}}
_FILES: Final = {"submitStatements": "statement.cose"}
_STREAM: Final = "text/event-stream"


def description_for_viewer(description: Mapping[str, Any]) -> dict[str, Any]:
    """Return a copy of the description with the roles' groups and the `curl` lines. The original is not changed."""
    paths = {
        path: {method: _operation_for_viewer(method, path, operation) for method, operation in operations.items()}
        for path, operations in description["paths"].items()
    }
    roles = [
        {"name": name, "description": group.description, "x-order": group.operation_ids}
        for name, group in ROLE_GROUPS.items()
    ]
    return {**description, "tags": [*roles, *description["tags"]], "paths": paths}


def _operation_for_viewer(method: str, path: str, operation: Mapping[str, Any]) -> dict[str, Any]:
    roles = [name for name, group in ROLE_GROUPS.items() if operation["operationId"] in group.operation_ids]
    # The viewer hides the description of a binary body.
    about_body = operation.get("requestBody", {}).get("description", "")
    paragraphs = (
        operation.get("description", ""),
        about_body and f"**Body.** {about_body}",
        f"```\n{curl_line(method, path, operation)}\n```",
    )
    return {
        **operation,
        "tags": [*roles, *operation["tags"]],
        "description": "\n\n".join(filter(None, paragraphs)),
        "parameters": [_parameter_for_viewer(each) for each in operation.get("parameters", ())],
        "responses": {status: _response_for_viewer(each) for status, each in operation["responses"].items()},
    }


def _parameter_for_viewer(parameter: Mapping[str, Any]) -> dict[str, Any]:
    """The viewer shows neither the allowed values of a parameter that may be null, nor the examples of its schema."""
    schema = dict(parameter["schema"])
    alternatives = [each for each in schema.get("anyOf", ()) if each.get("type") != "null"]
    if len(alternatives) == 1:
        del schema["anyOf"]
        schema |= alternatives[0]
    example = {"example": schema["examples"][0]} if schema.get("examples") else {}
    return {**example, **parameter, "schema": schema}


def _response_for_viewer(response: Mapping[str, Any]) -> dict[str, Any]:
    """Start a line for each problem."""
    return {**response, "description": response["description"].replace(f"; `{TYPE_PREFIX}", f"\n`{TYPE_PREFIX}")}


def curl_line(method: str, path: str, operation: Mapping[str, Any]) -> str:
    """Return a command that calls the operation. The shell's variables stand for the gateway, token and parameters."""
    parameters = [each for each in operation.get("parameters", ()) if each.get("required")]
    for each in parameters:
        path = path.replace(f"{{{each['name']}}}", _variable(each))
    query = [f"{each['name']}={_variable(each)}" for each in parameters if each["in"] == "query"]
    query += [f"{name}={quote(value)}" for name, value in _QUERIES.get(operation["operationId"], {}).items()]
    verb = "" if method == "get" else f" -X {method.upper()}"
    parts = [f'curl -sS --fail-with-body{verb} "$GATEWAY{path}{"?" if query else ""}{"&".join(query)}"']
    if operation.get("security"):
        parts.append('-H "Authorization: Bearer $(comity token)"')
    parts += [f'-H "{each["name"]}: {_variable(each)}"' for each in parameters if each["in"] == "header"]
    return " \\\n  ".join([*parts, *_body_options(operation), *_output_options(operation)])


def _variable(parameter: Mapping[str, Any]) -> str:
    name: str = parameter["name"].upper().replace("-", "_")
    return "$FILE_PATH" if name == "PATH" else f"${name}"  # the shell has a PATH of its own


def _body_options(operation: Mapping[str, Any]) -> Iterator[str]:
    content = operation.get("requestBody", {}).get("content")
    if not content:
        return
    media_type, body = next(iter(content.items()))
    yield f'-H "Content-Type: {media_type}"'
    if media_type == "application/json" and isinstance(body.get("example"), dict | list):
        yield f"--data-binary {shlex.quote(json.dumps(body['example'], ensure_ascii=False))}"
    else:
        yield f"--data-binary @{_FILES.get(operation['operationId'], 'FILE')}"


def _output_options(operation: Mapping[str, Any]) -> Iterator[str]:
    media_type = next(iter(operation["responses"].get("200", {}).get("content", {})), "text/plain")
    if media_type == _STREAM:
        yield "--no-buffer"
    elif not media_type.startswith("text/") and not media_type.endswith(("json", "xml")):
        yield "-o response.bin"  # curl refuses to write such bytes to a terminal
