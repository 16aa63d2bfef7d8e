"""Access matches docs/reference/access.md, so that every change of access and every new route is visible in review."""

from __future__ import annotations

from pathlib import Path

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from comity._api.gateway.server.http import ALL_ROUTES
from comity._nodes.docgen.tables import fill
from tests.support.access import story
from tests.support.access.questions import calls, questions, uncovered_handlers
from tests.support.access.table import NAME, PAGE, make_table, rendered

DOCUMENT = Path(__file__).resolve().parents[3] / PAGE
_CUSTOMS = {"officer", "system"}
_OF_DECLARATION = {"declarant", "its successor", *_CUSTOMS}
_OF_CERTIFICATE = {"issuing agency", "declarant", *_CUSTOMS}
# Who gets each sealed value from a gateway that has its authority's envelope key.
ENTITLED = {
    story.SEALED_BUYER: _OF_DECLARATION,
    story.SEALED_INVOICE.name: _OF_DECLARATION,
    "Canary price": _OF_DECLARATION,
    story.SEALED_ORIGINAL.name: set(),  # no list of files has it
    "Canary holder": _OF_CERTIFICATE,
}


async def test_every_participant_gets_the_documented_access() -> None:
    table = await make_table()
    assert table.missing == (), "write a question for each in tests/support/access/questions.py"
    page = DOCUMENT.read_text(encoding="utf-8")
    written = fill(page, NAME, iter(rendered(table)))
    assert page == written, "access has changed: python -m tests.tools.generated --write, and read what it changes"
    readers = {marker: {name for found, name in table.marked if found == marker} for marker in story.MARKERS}
    assert readers == ENTITLED


def test_an_operation_without_an_access_request_is_reported() -> None:
    async def secrets(request: Request) -> Response:
        return Response(b"everything")

    told = story.in_memory()
    asked = [each for each in (*questions(told), *calls(told)) if getattr(each, "path", "") != "/openapi.json"]
    assert uncovered_handlers(ALL_ROUTES, asked) == []
    new = Route("/v1/secrets", secrets, methods=["POST"])
    assert uncovered_handlers([*ALL_ROUTES, new], asked[:-1]) == ["['POST'] /v1/secrets", "gRPC Events"]
