"""Work lists over HTTP: pending actions, declarations by status, and who sees which."""

import time
from dataclasses import replace
from typing import Any, get_args

from comity._api.gateway.models.records import (
    BeginningsDocument,
    CountsDocument,
    DeclarationPage,
    PossibleDocument,
    TradeStatistics,
    WorkPage,
)
from comity._api.gateway.routes.records import work
from comity._api.protocol.problems import type_of
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.declaration.record import Goods, Recognition
from comity._contracts.escort.record import DISPUTED, HELD
from comity._contracts.escort.record_parts import IncidentReport
from comity._contracts.execute import contract_key
from comity._contracts.queries.lists import ALL, MOVEMENTS, list_query
from comity._ledger.cbor import encode
from tests.api.gateway.routes.records.records_http_support import mrns
from tests.support.clock import Clock
from tests.support.gateway.people import UCR, declaration, movement, put_declaration, put_movement
from tests.support.harnesses.served_gateway import ServedGateway

OFFICER, PARTNER = "kz-kgd/officer", "cn-gacc/system"


async def get(running: ServedGateway, path: str, who: str = OFFICER, **query: Any) -> dict[str, Any]:
    response = await running.http.get(path, params=query, headers=running.auth(who))
    assert response.status_code == 200, response.text
    document: dict[str, Any] = response.json()
    return document


async def pages(running: ServedGateway, path: str, name: str, who: str = OFFICER, **query: Any) -> list[Any]:
    found: list[Any] = []
    cursor: dict[str, str] = {}
    while True:
        page = await get(running, path, who, **query, **cursor)
        found += page[name]
        if page["next"] is None:
            return found
        cursor = {"cursor": page["next"]}


def fill(running: ServedGateway) -> None:
    running.ledger.records[contract_key("escort")] = encode([2])
    running.ledger.records[contract_key("declaration")] = encode([1])
    for number, status in enumerate(("lodged", "accepted", "released", "released")):
        whose = "kz/declarant/astyk" if number % 2 else "kz/declarant/other"
        record = replace(declaration(f"KZ26-{number}", whose), status=status, since_ms=10 - number)
        if number == 3:
            record = replace(record, recognition=Recognition("recognised", 1, since_ms=50))
        put_declaration(running.ledger, record)


async def test_declarations_are_listed_by_status_recognition_and_side(running: ServedGateway) -> None:
    fill(running)
    cases: list[tuple[dict[str, str], str, list[str]]] = [
        ({}, OFFICER, ["KZ26-2", "KZ26-1", "KZ26-0", "KZ26-3"]),
        ({"order": "newest"}, PARTNER, ["KZ26-3", "KZ26-0", "KZ26-1", "KZ26-2"]),
        ({"status": "released"}, OFFICER, ["KZ26-2", "KZ26-3"]),
        ({"recognition": "none", "partner": "cn-gacc"}, PARTNER, ["KZ26-2", "KZ26-1", "KZ26-0"]),
        ({"home": "cn-gacc"}, OFFICER, []),
        ({}, "kz/declarant/astyk", ["KZ26-1", "KZ26-3"]),
        ({"status": "lodged"}, "kz/declarant/astyk", []),
        ({}, "kz/truck/t-001", []),
        ({"declarant": "kz/declarant/astyk"}, OFFICER, ["KZ26-1", "KZ26-3"]),
        ({"declarant": "kz/declarant/other"}, "kz/declarant/astyk", []),
    ]
    for query, who, expected in cases:
        for limit in (1, 50):
            found = await pages(running, "/v1/declarations", "declarations", who, **query, limit=limit)
            assert [each["ucr"] for each in found] == expected, (query, who)
    DeclarationPage.model_validate(await get(running, "/v1/declarations"))


async def test_confirming_the_exit_waits_since_the_last_truck_ended(running):
    fill(running)
    put_declaration(running.ledger, replace(declaration(), exits=2))
    for mrn, ucr, ended_ms in zip(mrns(3), (UCR, UCR, "KZ26-3"), (900, 700, 5000), strict=True):
        put_movement(running.ledger, replace(movement(mrn, ucr=ucr, state="discharged"), since_ms=ended_ms))
        running.ledger.mentioned.setdefault(("ucr", ucr), []).append(f"escort/{mrn}")
    work = await pages(running, "/v1/work", "work", contract="declaration")
    assert [each["since_ms"] for each in work if each["subject"] == UCR] == [900]


async def test_a_stopped_truck_is_work_for_the_side_that_has_it_with_the_allowed_actions(
    running: ServedGateway,
) -> None:
    fill(running)
    mrn, other = mrns(2)
    broken = IncidentReport("01", "held", "HS01", "kz/truck/t-001", 1, bytes(32), None)
    put_movement(
        running.ledger, replace(movement(mrn, ucr="KZ26-3", state="held"), came_from="started", incidents=(broken,))
    )
    put_movement(running.ledger, movement(other, ucr="KZ26-3", state="started"))
    page = await get(running, "/v1/work", contract="escort")
    WorkPage.model_validate(page)
    (found,) = page["work"]
    assert (found["subject"], found["record"]["state"]) == (mrn, "held")
    assert [each["kind"] for each in found["possible"]] == ["escort.resume", "escort.abort"]
    schema = await running.http.get(found["possible"][0]["schema"])
    assert schema.json()["title"] == "escort.resume"
    assert (await get(running, "/v1/work", PARTNER, contract="escort"))["work"] == []
    assert [each["subject"] for each in await pages(running, "/v1/work", "work", PARTNER, limit=1)] == [
        "KZ26-2",
        "KZ26-1",
    ]
    assert (await get(running, "/v1/work", "kz/truck/t-001"))["work"][0]["subject"] == other
    assert (await get(running, "/v1/work", "kz/truck/t-002"))["work"] == []
    counts = CountsDocument.model_validate(await get(running, "/v1/statistics/now"))
    assert (counts.movements["held"], counts.movements["started"], counts.movements["planned"]) == (1, 1, 0)
    assert counts.declarations == {"lodged": 1, "registered": 0, "accepted": 1, "under_control": 0}


async def test_allowed_actions_are_shown_to_callers_who_may_see_the_record(running: ServedGateway) -> None:
    fill(running)
    put_declaration(running.ledger, replace(declaration(), movements_open=1))
    found = PossibleDocument.model_validate(await get(running, f"/v1/possible/declaration/{UCR}"))
    refused = {each.kind: each.refused and each.refused.outcome for each in found.possible}
    assert refused == dict.fromkeys(("declaration.clear", "declaration.invalidate"), "declaration_in_movement")
    for path, who, status in (
        (f"declaration/{UCR}", "kz/declarant/other", 404),
        ("declaration/NOT-THERE", OFFICER, 404),
        ("declaration/lower", OFFICER, 400),
        ("nothing/X", OFFICER, 404),
    ):
        response = await running.http.get(f"/v1/possible/{path}", headers=running.auth(who))
        assert response.status_code == status, path
    assert (await running.http.get("/v1/statistics/now", headers=running.auth("kz/truck/t-001"))).status_code == 404


async def test_lists_that_are_being_built_are_reported_as_incomplete(running: ServedGateway, clock: Clock) -> None:
    for validator in running.validators:
        validator.indexed = 7
    response = await clock.advance_until(running.http.get("/v1/work", headers=running.auth(OFFICER)), step_s=0.5)
    assert (response.status_code, response.json()["type"]) == (503, type_of("index_incomplete"))
    assert (await clock.advance_until(get(running, "/v1/movements"), step_s=0.5))["movements"] == [], (
        "looked for among all records, as before"
    )


def test_the_filter_values_match_the_contracts_states() -> None:
    status, recognition = CONTRACTS["declaration", 1].machines
    assert set(get_args(work.Status)) == set(status.states)
    assert set(get_args(work.RecognitionState)) == set(recognition.states)


async def test_trade_statistics_are_for_customs_and_need_valid_months(running: ServedGateway) -> None:
    wheat = replace(declaration().content, goods=(Goods("100199", "Wheat", 7, 0),))
    put_declaration(running.ledger, replace(declaration(), content=wheat, lodged_ms=1_773_532_800_000))
    found = TradeStatistics.model_validate(
        await get(running, "/v1/statistics/trade", **{"from": "2026-03", "to": "2026-05"})
    )
    assert [(each.month, each.heading, each.declared_g) for each in found.figures] == [("2026-03", "1001", 7)]
    assert (await get(running, "/v1/statistics/trade"))["to"].endswith("-12")
    for query in ({"from": "2026-13", "to": "2027-01"}, {"from": "2026-01"}, {"from": "2026-02", "to": "2026-01"}):
        response = await running.http.get("/v1/statistics/trade", params=query, headers=running.auth(OFFICER))
        assert response.status_code == 400, query
    assert (await running.http.get("/v1/statistics/trade", headers=running.auth("kz/truck/t-001"))).status_code == 404


async def test_the_declarations_behind_a_trade_figure_can_be_listed(running: ServedGateway) -> None:
    wheat = replace(declaration().content, goods=(Goods("100199", "Wheat", 30_000_000, 0),))
    recognised = Recognition("recognised", 1, since_ms=50)
    for number in range(1, 4):
        lodged = replace(declaration(f"KZ26-{number}"), content=wheat, lodged_ms=1_795_312_800_000 + number)
        put_declaration(running.ledger, replace(lodged, recognition=recognised) if number == 3 else lodged)
    month = "2026-11"
    counted = {"month": month, "heading": "1001", "home": "kz-kgd", "partner": "cn-gacc"}
    for query, expected in (
        ({}, ["KZ26-1", "KZ26-2", "KZ26-3"]),
        ({"recognised": "false"}, ["KZ26-1", "KZ26-2"]),
        ({"recognised": "true"}, ["KZ26-3"]),
        ({"heading": "9999"}, []),
        ({"home": "cn-gacc"}, []),
    ):
        found = await pages(running, "/v1/declarations", "declarations", **{**counted, **query}, limit=1)
        assert [each["ucr"] for each in found] == expected, query
    for who, wrong in (
        (OFFICER, {"heading": "1001"}),
        (OFFICER, {"month": month, "status": "released"}),
        (OFFICER, {"month": "2026-13"}),
        ("kz/declarant/astyk", {"month": month}),
    ):
        response = await running.http.get("/v1/declarations", params=wrong, headers=running.auth(who))
        assert (response.status_code, response.json()["type"]) == (400, type_of("bad_request")), wrong


async def test_creating_actions_are_shown_only_to_callers_who_may_sign_them(running: ServedGateway) -> None:
    fill(running)
    document = BeginningsDocument.model_validate(await get(running, "/v1/possible/escort"))
    assert [each.kind for each in document.possible] == ["escort.plan"]
    assert (await get(running, "/v1/possible/escort", "kz/truck/t-001"))["possible"] == []
    assert (await running.http.get("/v1/possible/nothing", headers=running.auth(OFFICER))).status_code == 404


async def test_due_movements_are_found_without_reading_all_that_have_a_deadline(running: ServedGateway) -> None:
    now_s, numbers = int(time.time()), mrns(12)
    for number, mrn in enumerate(numbers):
        put_movement(running.ledger, replace(movement(mrn), deadline_s=now_s + 60 * number))
    asked = []
    listed = running.gateway.pool.listed

    async def counted(*args: Any, **how: Any) -> Any:
        if args != list_query(MOVEMENTS, viewer=ALL, state=(HELD, DISPUTED)):  # the gateway lists these as it starts
            asked.append(how["limit"])
        return await listed(*args, **how)

    running.gateway.pool.listed = counted  # type: ignore[method-assign]
    for within_s, expected, questions in ((30, 1, 1), (150, 3, 1), (390, 7, 2), (3_600, 12, 2)):
        asked.clear()
        found = await get(running, "/v1/movements", due_within_s=within_s)
        assert [each["mrn"] for each in found["movements"]] == numbers[:expected]
        assert len(asked) == questions


async def test_following_the_pages_finds_all_due_movements(running: ServedGateway) -> None:
    now_s, numbers = int(time.time()), mrns(12)
    for number, mrn in enumerate(numbers):
        put_movement(running.ledger, replace(movement(mrn), deadline_s=now_s + 60 * number))
    for limit in (1, 4, 5, 7, 50):
        found = await pages(running, "/v1/movements", "movements", due_within_s=570, limit=limit)
        assert [each["mrn"] for each in found] == numbers[:10], limit
