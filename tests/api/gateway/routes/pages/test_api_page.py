"""Serving `/docs`: its sandbox, its files, and the description that its viewer gets."""

import json
import re
import shlex
from pathlib import Path

from openapi_spec_validator import OpenAPIV31SpecValidator

from comity._api.gateway.routes.pages.api_description import ROLE_GROUPS, curl_line, description_for_viewer
from comity._api.gateway.routes.pages.static import pages_of
from tests.support.gateway.schema import openapi
from tests.support.harnesses.served_gateway import ServedGateway
from tests.tools.docgen.http_reference import operations


async def test_every_file_of_the_page_is_sandboxed_and_may_connect_to_nothing(running: ServedGateway) -> None:
    for path in ("/docs", "/docs/", "/docs/description.js", *(f"/docs/{name}" for name in pages_of("docs"))):
        answer = await running.http.get(path, follow_redirects=True)
        policy = answer.headers["content-security-policy"]
        assert answer.status_code == 200, path
        assert policy.startswith("sandbox allow-scripts; default-src 'none'; script-src 'self';"), path
        assert not re.search("connect-src|unsafe|same-origin", policy), path


async def test_the_viewers_description_leaves_that_for_programs_unchanged(running: ServedGateway) -> None:
    before = (await running.http.get("/openapi.json")).json()
    script = (await running.http.get("/docs/description.js")).text
    shown = json.loads(script.partition(" = ")[2].rstrip(";\n"))
    assert [each["name"] for each in shown["tags"][:2]] == ["truck", "carrier"]
    assert (await running.http.get("/openapi.json")).json() == before
    assert {len(each["tags"]) for _, _, each in operations(before)} == {1}


def test_every_group_is_described_and_every_operation_of_a_role_exists() -> None:
    shown = description_for_viewer(openapi())
    OpenAPIV31SpecValidator(shown).validate()
    assert {tag for _, _, each in operations(shown) for tag in each["tags"]} == {each["name"] for each in shown["tags"]}
    for name, group in ROLE_GROUPS.items():
        assert {each["operationId"] for _, _, each in operations(shown) if name in each["tags"]} == {
            *group.operation_ids
        }


def test_every_operation_has_an_example_and_a_curl_line_with_what_it_requires() -> None:
    for method, path, operation in operations(openapi()):
        words = shlex.split(curl_line(method.lower(), path, operation))
        (url,) = (each for each in words if each.startswith("$GATEWAY/"))
        assert not re.search(r"[{}]|\$PATH", url), path
        assert (method in words) == (method != "GET"), path
        assert ("--data-binary" in words) == ("requestBody" in operation), path
        assert any("Bearer" in each for each in words) == ("security" in operation), path
        successes = [response for status, response in operation["responses"].items() if status.startswith("2")]
        assert '"example' in json.dumps(successes), path


def test_the_page_signs_as_the_guide_for_other_languages_does() -> None:
    guide = (Path(__file__).parents[5] / "docs/guides/other-languages.md").read_text(encoding="utf-8")
    page = pages_of("docs")["index.html"].decode()
    forms = re.findall(r"`([\[{][^`]*,[^`]*|c0b17d01|comity\.binding[^`]*)`", guide.partition("## Generate")[0])
    assert len(forms) >= 6
    assert [each for each in forms if f"<code>{each}</code>" not in page] == []
