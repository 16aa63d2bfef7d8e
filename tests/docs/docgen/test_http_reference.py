"""The HTTP reference matches the description of every route."""

from functools import cache
from pathlib import Path
from typing import Any

import pytest

from comity._api.protocol.problems import PROBLEMS
from tests.tools.docgen.http_reference import PAGE, anchor, description, lines, operations, problem_codes

DOCUMENT = description()
OPERATIONS = list(operations(DOCUMENT))
NAMES = [f"{method} {path}" for method, path, _ in OPERATIONS]


@cache
def page() -> str:
    return "\n".join(lines(DOCUMENT)).rstrip() + "\n"


def section(method: str, path: str) -> str:
    """Return the page's section about one operation, from its heading to the next."""
    _, _, after = page().partition(f"### {method} {path}\n")
    return after.partition("\n## ")[0].partition("\n### ")[0]


def test_the_page_in_docs_is_up_to_date() -> None:
    written = (Path(__file__).parents[3] / PAGE).read_text(encoding="utf-8")
    assert written == page(), "write it again: make generate"


@pytest.mark.parametrize(("method", "path", "operation"), OPERATIONS, ids=NAMES)
def test_every_operation_has_a_section_with_its_complete_description(
    method: str, path: str, operation: dict[str, Any]
) -> None:
    said = section(method, path)
    listed = next(line for line in page().splitlines() if line.startswith(f"| [`{method} {path}`]"))
    assert listed.endswith(f"| `{operation['operationId']}` |")
    for parameter in operation.get("parameters", ()):
        row = next(line for line in said.splitlines() if line.startswith(f"| `{parameter['name']}` |"))
        assert ("required" in row) == bool(parameter.get("required"))
        assert row.count("|") - row.count("\\|") == 6, "a row of five columns"
    for media_type in operation.get("requestBody", {}).get("content", {}):
        assert f"| `{media_type}` |" in said
    for status, answer in operation["responses"].items():
        good = [name for name in answer["content"] if name != "application/problem+json"]
        if "| response |" in said:
            assert (f"| {status} |" in said) == bool(good)
        else:
            assert good == (["application/json"] if status == "200" else [])
    token_problems = page().partition("stands for these: ")[2].partition("\n")[0]
    problems = said.partition("[Problems](#problems): ")[2].replace("token problems", token_problems)
    assert set(problems.split("`")[1::2]) == set(problem_codes(operation))
    assert ("| anybody |" in listed) == ("security" not in operation)
    assert "```" in said, "an example of an answer"


def test_every_internal_link_leads_to_a_heading() -> None:
    headings = {anchor("", line.lstrip("# ")).lstrip("-") for line in page().splitlines() if line.startswith("#")}
    links = [part.partition(")")[0] for part in page().split("](#")[1:]]
    assert len(links) > len(OPERATIONS)
    assert set(links) <= headings


def test_every_problem_is_on_the_page_once() -> None:
    table = page().partition("## Problems\n")[2]
    assert [line.split("|")[3].strip() for line in table.splitlines() if line.startswith("| `urn:")] == [
        f"`{code}`" for code in PROBLEMS
    ]


def test_the_page_lists_only_existing_operations() -> None:
    told = [line.removeprefix("### ") for line in page().splitlines() if line.startswith("### ")]
    assert sorted(told) == sorted(NAMES)
