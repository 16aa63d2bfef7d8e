"""The OpenAPI description is complete, and every example matches its schema."""

import json
import re
from typing import Any

import jsonschema
import pytest
from openapi_spec_validator import OpenAPIV31SpecValidator

from comity._api.gateway.health import redact_state
from comity._api.gateway.models.network import Health, NetworkStatus
from comity._api.protocol.problems import (
    CONTENT_TYPE,
    OUTCOME_PROBLEMS,
    PROBLEMS,
    Problem,
    code_of,
    problem_from_malformed,
    type_of,
)
from comity._contracts.kernel.outcome import Outcome
from tests.support.gateway.fake_validator import signed_statement
from tests.support.gateway.people import MRNS, UCR, declaration, movement, put_declaration, put_movement
from tests.support.gateway.schema import closed, openapi
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.waiting import until


@pytest.fixture
def description() -> dict[str, Any]:
    return closed(openapi())


def operations(description: dict[str, Any]) -> list[tuple[str, str, dict[str, Any]]]:
    return [
        (method, path, operation)
        for path, methods in description["paths"].items()
        for method, operation in methods.items()
    ]


def validate(value: Any, schema: dict[str, Any], description: dict[str, Any]) -> None:
    """Validate a value against a schema of the description."""
    whole = {"components": description["components"], **schema}
    jsonschema.Draft202012Validator(whole).validate(value)


async def test_the_description_is_valid_and_every_reference_resolves(description):
    OpenAPIV31SpecValidator(description).validate()
    referred = set(re.findall(r'"\$ref": "([^"]*)"', json.dumps(description)))
    assert referred <= {f"#/components/schemas/{name}" for name in description["components"]["schemas"]}


async def test_every_integer_has_64_bits(description):
    formats = []

    def note(schema):
        if schema.get("type") == "integer":
            formats.append(schema.get("format"))

    json.loads(json.dumps(description["components"]), object_hook=lambda each: note(each) or each)
    assert set(formats) == {"int64"}


async def test_every_example_matches_its_schema(description: dict[str, Any]) -> None:
    checked = 0
    for _, path, operation in operations(description):
        for status, response in operation["responses"].items():
            content = response.get("content", {})
            assert content, (path, status)
            for media_type, body in content.items():
                if "json" in media_type:
                    schema = body["schema"]
                else:
                    assert "example" in body, (path, status, media_type)
                    continue
                examples = [example["value"] for example in body.get("examples", {}).values()]
                examples += [body["example"]] if "example" in body else []
                assert examples, (path, status, media_type)
                for example in examples:
                    validate(example, schema, description)
                    checked += 1
    assert checked > 100


async def test_a_client_can_be_generated_for_every_response(description: dict[str, Any]) -> None:
    """Generators leave out an answer without a schema, and cannot tell apart several shapes of one answer."""
    for _, path, operation in operations(description):
        for status, response in operation["responses"].items():
            assert all("schema" in body for body in response["content"].values()), (path, status)
            shapes = {"json" if "json" in name else "other" for name in response["content"]}
            assert len(shapes) == 1, (path, status)


async def test_every_operation_is_described_and_those_that_need_a_token_say_so(description: dict[str, Any]) -> None:
    for _, path, operation in operations(description):
        assert operation["operationId"]
        assert operation["summary"]
        assert ("security" in operation) == ("401" in operation["responses"]), path
        for parameter in operation.get("parameters", ()):
            assert parameter.get("description") or parameter["name"] == "limit", (path, parameter["name"])
    assert "HTTPValidationError" not in json.dumps(description)


async def test_every_operation_answers_as_described(running: ServedGateway, description: dict[str, Any]) -> None:
    statement = signed_statement()
    running.ledger.append(statement.raw)
    put_declaration(running.ledger, declaration())
    put_movement(running.ledger, movement(MRNS[0]))
    values = {"ucr": UCR, "mrn": MRNS[0], "path": "0/000.p/3"}
    exercised = set()
    for method, path, operation in operations(description):
        identifier = "kz/truck/t-001" if "participants" in path or "governance" in path else statement.id_hex
        url = path
        for name in re.findall(r"{(\w+)}", path):
            url = url.replace("{" + name + "}", values.get(name, identifier))
        if operation["operationId"] == "getEvents":
            url += "?from=x"  # a stream that ends
        content = statement.raw if method == "post" else None
        headers = running.auth("kz-kgd/officer") | {"content-type": "application/cose"}
        response = await running.http.request(method, url, content=content, headers=headers)
        media_type = response.headers["content-type"].partition(";")[0]
        assert str(response.status_code) in operation["responses"], (path, response.text)
        described = operation["responses"][str(response.status_code)]["content"]
        assert media_type in described, (path, media_type)
        if media_type == "application/json":
            validate(response.json(), described[media_type]["schema"], description)
        exercised.add(operation["operationId"])
    assert len(exercised) == len(operations(description)) > 15


async def test_the_description_is_served(running: ServedGateway) -> None:
    assert (await running.http.get("/openapi.json")).json()["info"]["title"] == "Comity gateway"


async def test_no_page_is_served_that_would_load_scripts_from_elsewhere(running: ServedGateway) -> None:
    for path in ("/redoc", "/docs/oauth2-redirect"):
        assert (await running.http.get(path)).status_code == 404, path
    assert re.findall(r"<script[^>]*>", (await running.http.get("/docs")).text) == ['<script defer src="docs/page.js">']


async def test_metrics_are_served_only_at_their_own_address(running: ServedGateway) -> None:
    response = await running.http.get(running.metrics_url)
    assert response.status_code == 200
    assert "comity_gateway_in_flight_bytes 0.0" in response.text
    assert (await running.http.get("/metrics")).status_code == 404
    elsewhere = running.metrics_url.removesuffix("/metrics")
    for path in ("/", "/v1/status", "/v1/checkpoint", "/healthz"):
        assert (await running.http.get(elsewhere + path)).status_code == 404, path
    assert (await running.http.post(running.metrics_url)).status_code == 405


async def test_an_unknown_path_gives_a_problem_document(running: ServedGateway) -> None:
    for method, path, code in (
        ("GET", "/nothing", "not_found"),
        ("DELETE", "/v1/statements", "method_not_allowed"),
        ("GET", "/v1/statements", "method_not_allowed"),
    ):
        response = await running.http.request(method, path)
        assert response.headers["content-type"] == CONTENT_TYPE
        assert response.json()["type"] == type_of(code)


async def test_the_state_of_the_network_is_named_in_plain_words(running: ServedGateway) -> None:
    status = NetworkStatus.model_validate((await running.http.get("/v1/status")).json())
    assert (status.ready, status.state) == (True, "ready")
    assert [(each.name, each.state) for each in status.validators] == [("kz-kgd-1", "ready"), ("kz-kgd-2", "ready")]
    assert (await running.http.get("/readyz")).status_code == 200
    running.ledger.missing = ("cn-gacc",)
    await until(lambda: all(lane.status is not None and not lane.status.ready for lane in running.gateway.pool.lanes))
    response = await running.http.get("/readyz")
    assert response.status_code == 503
    assert "waiting for cn-gacc" in Health.model_validate(response.json()).detail
    status = NetworkStatus.model_validate((await running.http.get("/v1/status")).json())
    assert {authority.name: authority.reachable for authority in status.authorities} == {
        "kz-kgd": True,
        "cn-gacc": False,
    }
    assert {each.state for each in status.validators} == {status.state}
    metrics = (await running.http.get(running.metrics_url)).text
    assert 'comity_gateway_authority_reachable{authority="cn-gacc"} 0.0' in metrics
    assert 'comity_gateway_requests_total{operation="getReadiness",status="503"}' in metrics


@pytest.mark.parametrize(
    "files", ["", "?module-path=/usr/lib/hsm.so&pin-source=file:/etc/comity/pin", "?pin-source=/p"]
)
def test_the_public_status_hides_the_path_of_a_pin_file(files: str) -> None:
    told = "cosigns nothing until its key is back: pkcs11:token=kz;object=log{}: the token is not there; there is b"
    assert redact_state(told.format(files)) == told.format("")
    assert redact_state(f"away: pkcs11:token=kz{files}") == "away: pkcs11:token=kz"
    assert redact_state("ready? yes") == "ready? yes"


def test_types_are_urns_that_lead_back_to_their_codes() -> None:
    for code in PROBLEMS:
        assert re.fullmatch(r"urn:comity:problem:[a-z0-9-]+", type_of(code))
        assert code_of(type_of(code)) == code


def test_outcomes_that_have_a_type_of_their_own_are_outcomes() -> None:
    facts = {outcome.fact for outcome in Outcome}
    assert set(OUTCOME_PROBLEMS) <= facts
    assert set(OUTCOME_PROBLEMS.values()) <= set(PROBLEMS)


def test_a_code_newer_than_the_table_is_still_a_problem_of_its_kind() -> None:
    assert problem_from_malformed("brand_new", "why").document()["type"] == type_of("malformed_statement")
    assert Problem("overloaded", retry_after_ms=1).headers() == {"Retry-After": "1"}
    assert Problem("overloaded", retry_after_ms=1001).headers() == {"Retry-After": "2"}
    assert Problem("not_found").headers() == {}


async def test_generators_get_distinct_type_names_and_can_submit_plain_bytes(running):
    titles = []

    def collect(schema):
        if "properties" in schema and isinstance(schema.get("title"), str):
            titles.append("".join(filter(str.isalnum, schema["title"].lower())))
        return schema

    described = (await running.http.get("/openapi.json")).json()
    json.loads(json.dumps(described["components"]), object_hook=collect)
    assert len(titles) == len(set(titles)) > 100
    first = next(iter(described["paths"]["/v1/statements"]["post"]["requestBody"]["content"]))
    sent = await running.http.post("/v1/statements", content=signed_statement().raw, headers={"content-type": first})
    assert (first, sent.is_success) == ("application/octet-stream", True)
