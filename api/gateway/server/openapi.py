"""Completes FastAPI's OpenAPI description, so that it is valid and that the usual generators make clients of it."""

from collections.abc import Iterable, Iterator
from typing import Any

from fastapi.routing import APIRoute
from starlette.routing import BaseRoute

from comity._api.gateway.models.examples import recorded_examples
from comity._api.gateway.models.records import RECORD_TYPE, ProblemDocument
from comity._contracts.reference.view_schemas import REFERENCE, view_schemas

# Generators read a bound as a double, which rounds 2^63 - 1 up to a number that does not fit 64 bits.
_LARGEST_BOUND = 2**53
# The tags of the operations, in the order in which a viewer shows them. Generators name their classes after them.
_GROUPS = {
    "statements": "Send signed statements, try them first, and read them back.",
    "records": "Declarations, movements, official documents and participants, and what waits for the caller.",
    "events": "Follow the ledger as statements become final.",
    "proofs": "Files that prove a statement or a record's state to somebody who has only the trust file.",
    "formats": "Crossing certificates, national declarations, EPCIS and WCO messages.",
    "attachments": "Photos, documents and sealed fields. The ledger has only their hashes.",
    "gates": "What lanes report and ask, and the orders of officers.",
    "contracts": "Payload schemas, outcomes, and the records of any contract.",
    "reference": "Places and goods codes.",
    "statistics": "Crossing times, traffic and trade.",
    "enrolments": "Ask for a key to be enrolled, and review such requests.",
    "governance": "The parameters and the corridor that both authorities have agreed on.",
    "log": "Checkpoints, tiles, archives and the trust file, for auditors and mirrors.",
    "evidence": "Signatures that contradict each other.",
    "membership": "The validators of the network.",
    "status": "The health of this gateway and of the network.",
    "verify": "The verifier that runs in a browser.",
    "console": "The web console.",
}


def complete(description: dict[str, Any], routes: Iterable[BaseRoute]) -> dict[str, Any]:
    """Return the description with its security scheme, and with the schemas of problems and records."""
    components = description["components"]
    components["securitySchemes"] = {"participant": {"type": "http", "scheme": "bearer", "bearerFormat": "JWT"}}
    description["tags"] = [{"name": name, "description": text} for name, text in _GROUPS.items()]
    declared = {route.operation_id: route.responses for route in routes if isinstance(route, APIRoute)}
    recorded = recorded_examples()
    for path in description["paths"].values():
        for operation in path.values():
            name = operation["operationId"]
            _complete_operation(operation, declared[name])
            if name in recorded:
                operation["responses"]["200"]["description"] = "OK"
                operation["responses"]["200"]["content"]["application/json"]["example"] = recorded[name]
    schemas = components["schemas"]
    for name in ("HTTPValidationError", "ValidationError"):
        schemas.pop(name, None)
    problem = ProblemDocument.model_json_schema(ref_template=REFERENCE + "{model}")
    schemas |= problem.pop("$defs") | {ProblemDocument.__name__: problem}
    for schema in _schemas_in(list(schemas.values())):
        # A generated client must still read a response to which a later release has added a member.
        if schema.get("additionalProperties") is False:
            del schema["additionalProperties"]
    views = view_schemas()
    if taken := sorted(views.keys() & schemas.keys()):
        raise TypeError(f"expected one schema of each name, got a model and a view named {', '.join(taken)}")
    for view in views.values():
        _drop_nested_titles(view)
    schemas |= views
    for schema in _schemas_in([*description["components"]["schemas"].values(), *_inline_schemas(description)]):
        _prepare_for_generators(schema)
    return description


def _drop_nested_titles(schema: dict[str, Any]) -> None:
    """Let generators name nested objects by their places. Titles repeat, and a second type of a name is dropped."""
    for nested in _schemas_in([schema]):
        if nested is not schema and "properties" in nested and "title" in nested:
            nested["x-shape"] = nested.pop("title")  # our own SDKs have one type for all objects of a shape


def _complete_operation(operation: dict[str, Any], declared: dict[int | str, dict[str, Any]]) -> None:
    responses = operation["responses"]
    for status, response in declared.items():
        for media_type, body in response.get("content", {}).items():
            if "example" in body:  # FastAPI has dropped its members that are null
                responses[str(status)]["content"][media_type]["example"] = body["example"]
    # FastAPI describes its own validation errors; here they are problem documents like all others.
    if "HTTPValidationError" in str(responses.get("422", {}).get("content", {}).get("application/json", {})):
        del responses["422"]
    if "401" in responses:
        # Hash tiles need no token.
        open_too: list[dict[str, list[str]]] = [{}] if operation["operationId"] == "getTile" else []
        operation["security"] = [*open_too, {"participant": []}]


def _inline_schemas(description: dict[str, Any]) -> Iterator[dict[str, Any]]:
    for path in description["paths"].values():
        for operation in path.values():
            yield from (each["schema"] for each in operation.get("parameters", ()))
            for body in (operation.get("requestBody", {}), *operation["responses"].values()):
                yield from (each["schema"] for each in body.get("content", {}).values() if "schema" in each)


def _schemas_in(schemas: list[Any]) -> Iterator[dict[str, Any]]:
    """Yield these schemas and all that are nested in them."""
    for schema in schemas:
        if isinstance(schema, dict):
            yield schema
            nested = [schema.get("items"), schema.get("additionalProperties"), *schema.get("properties", {}).values()]
            yield from _schemas_in([*nested, *schema.get("anyOf", ()), *schema.get("oneOf", ())])


def _prepare_for_generators(schema: dict[str, Any]) -> None:
    if RECORD_TYPE in schema:
        name = schema[RECORD_TYPE]
        schema.clear()
        schema["$ref"] = REFERENCE + name
    if schema.get("type") == "integer":
        schema["format"] = "int64"  # otherwise generators take 32 bits, which hold neither a time nor a mass
        for bound in schema.keys() & {"minimum", "maximum", "exclusiveMaximum"}:
            schema[bound] = min(int(schema[bound]), _LARGEST_BOUND)
    if schema.get("default") in ([], {}):
        del schema["default"]  # the Go generator writes these as invalid literals
