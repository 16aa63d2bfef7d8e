"""Access matches docs/reference/access.md, so that every change of access and every new route is visible in review."""

from itertools import product
from pathlib import Path

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from comity._api.gateway.server.http import ALL_ROUTES
from comity._contracts.kernel.machine import ROLES
from tests.support.access import outsiders, story
from tests.support.access.questions import calls, questions, questions_of_outsiders, uncovered_handlers
from tests.support.access.table import NAME, PAGE, PARTIES, TOGETHER, found_in, leave, make_table, rendered
from tests.support.harnesses.both_gateways import both_gateways
from tests.tools.docgen.tables import fill

DOCUMENT = Path(__file__).resolve().parents[3] / PAGE
_OPENERS = {"officer", "system"}
_OF_DECLARATION = {"declarant", "its successor", *_OPENERS}
_SEE_ALL = {*TOGETHER["customs of both sides"], "auditor"}
_OWN_LANES = {"customs lane of departure that took part", "other customs lane of departure"}
_FAR_LANES = {"customs lane of destination that took part", "other customs lane of destination"}
_OF_HELD_TRIP = {*_SEE_ALL, *_OWN_LANES, "carrier", "receiver", "yard that weighed the held truck"}
# Who gets each marker. Sealed values come from a gateway that has its authority's envelope key.
ENTITLED = {
    story.SEALED_BUYER: _OF_DECLARATION,
    story.SEALED_INVOICE.name: _OF_DECLARATION,
    "Canary price": _OF_DECLARATION,
    story.SEALED_ORIGINAL.name: set(),  # no list of files has it
    "Canary holder": {"issuing agency", "declarant", *_OPENERS},
    outsiders.FINISHED_NOTE: {*_SEE_ALL, *PARTIES},
    outsiders.HELD_NOTE: _OF_HELD_TRIP,
    "track": _OF_HELD_TRIP,
    "yard's photo": _OF_HELD_TRIP,
    "lane's photo": {"officer"},
    outsiders.HOLD_REASON: {"officer"},
    "wanted plate": {"officer", *_OWN_LANES},
    "holding officer": {*_SEE_ALL, *_OWN_LANES},
    # The suspect may read its own record, and the lanes across the border need the proof of its keys.
    outsiders.RECALL_REASON: {*_SEE_ALL, *_FAR_LANES, "customs lane of departure that took part"},
    "recall's list": _SEE_ALL,
}


async def test_every_participant_gets_the_documented_access() -> None:
    table = await make_table()
    assert table.missing == (), "write a question for each in tests/support/access/questions.py"
    page = DOCUMENT.read_text(encoding="utf-8")
    written = fill(page, NAME, iter(rendered(table)))
    assert page == written, "access has changed: python -m tests.tools.generated --write, and read what it changes"
    readers = {marker: {name for found, name in table.marked if found == marker} for marker in outsiders.MARKERS}
    assert readers == ENTITLED


async def test_no_marker_reaches_an_outsider_whose_statements_escort_10_has_accepted(tmp_path) -> None:
    told = story.in_memory(escort=10)
    accepted = outsiders.extend(told)
    received = set()
    async with both_gateways(told, tmp_path) as gateways:
        await leave(gateways, told)
        for gateway, who in product(gateways.values(), outsiders.OUTSIDERS):
            markers = set()
            for question in (*questions(told), *questions_of_outsiders(told), *calls(told)):
                await found_in(gateway, question, gateway.token(who), markers)
            received |= {(who, marker) for marker in markers}
    assert {"escort.note", "escort.read", "escort.load"} <= {statement.kind for statement in accepted}
    assert received == set()


def test_the_outsiders_try_every_kind_of_statement_that_a_firm_may_send() -> None:
    roles = [role for role in ROLES if not role.startswith("customs.")]
    assert {kind for role in roles for kind in outsiders.kinds_open_to(role)} <= outsiders.ATTEMPTS.keys()


def test_an_operation_without_an_access_request_is_reported() -> None:
    async def secrets(request: Request) -> Response:
        return Response(b"everything")

    told = story.in_memory()
    asked = [each for each in (*questions(told), *calls(told)) if getattr(each, "path", "") != "/openapi.json"]
    assert uncovered_handlers(ALL_ROUTES, asked) == []
    new = Route("/v1/secrets", secrets, methods=["POST"])
    assert uncovered_handlers([*ALL_ROUTES, new], asked[:-1]) == ["['POST'] /v1/secrets", "gRPC Events"]
