"""Dwell times over HTTP: who may ask, which days, and the bytes that two sides compare."""

from typing import Any

from comity._api.gateway.models.records import DwellTimes, PassageTimes
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import type_of
from comity._contracts.queries import dwell
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import ORIGIN, signed_statement
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.waiting import until

OFFICER = "kz-kgd/officer"
MEASURED = [
    dwell.Measurement("KZ/BAKHTY", "departure", "queue", 20_000 * dwell.DAY_MS, took) for took in (5_000, 7_000, 9_000)
]


async def measure(running: ServedGateway) -> None:
    """Give the validators measured passages and a long enough log, and wait until the gateway knows it."""
    running.ledger.append(signed_statement().raw)
    for figure in dwell.figures(MEASURED):
        running.ledger.dwell.append(
            wire.DwellFigure(
                post=figure.post,
                side=figure.side,
                interval=figure.interval,
                day=figure.day or 0,
                count=figure.count,
                p50_ms=figure.p50_ms,
                p95_ms=figure.p95_ms,
                max_ms=figure.max_ms,
            )
        )
    await until(lambda: running.gateway.pool.finality.size == 3)


async def test_the_answer_is_the_document_that_is_computed_from_the_log(running: ServedGateway) -> None:
    await measure(running)
    response = await running.http.get("/v1/statistics/dwell", headers=running.auth(OFFICER))
    shown = DwellTimes.model_validate(response.json())
    assert (shown.figures[0].all.p95_ms, shown.figures[0].days[0].day) == (9_000, "2024-10-04")
    assert response.content == dwell.encode_report(
        dwell.document(ORIGIN, 3, 19_994, 20_000, "", dwell.figures(MEASURED))
    )
    # The other side's gateway queries its own validators and gives the same bytes.
    again = await running.http.get("/v1/statistics/dwell", params={"size": 3}, headers=running.auth("cn-gacc/system"))
    assert again.content == response.content


async def test_days_post_and_size_are_passed_to_the_validator(running: ServedGateway) -> None:
    await measure(running)
    query: dict[str, Any] = {"post": "KZ/BAKHTY@46660000,82750000", "from": "2026-11-01", "to": "2026-11-30", "size": 2}
    response = await running.http.get("/v1/statistics/dwell", params=query, headers=running.auth("kz/auditor"))
    document = response.json()
    assert (document["post"], document["from"], document["to"], document["size"]) == (
        "KZ/BAKHTY",
        "2026-11-01",
        "2026-11-30",
        2,
    )


async def test_days_may_use_a_utc_offset(running: ServedGateway) -> None:
    await measure(running)
    own = {"utc_offset_min": 300}
    response = await running.http.get("/v1/statistics/dwell", params=own, headers=running.auth(OFFICER))
    found = dwell.figures(MEASURED)
    assert response.content == dwell.encode_report(dwell.document(ORIGIN, 3, 19_994, 20_000, "", found, 300))
    assert DwellTimes.model_validate(response.json()).utc_offset_min == 300


async def test_the_movements_behind_a_figure_can_be_listed(running: ServedGateway) -> None:
    await measure(running)
    running.ledger.passages = [
        wire.PassageFound(post="CNBKT", mrn=f"MRN{took}", statement=bytes(32), ended_ms=9, took_ms=took)
        for took in (9, 7, 5)
    ]
    query = {"interval": "border", "side": "destination", "post": "CNBKT", "skip": 1, "limit": 1, "size": 3}
    days = {"from": "2026-11-01", "to": "2026-11-02", "utc_offset_min": 480}
    path = "/v1/statistics/dwell/passages"
    response = await running.http.get(path, params={**query, **days}, headers=running.auth(OFFICER))
    found = PassageTimes.model_validate(response.json())
    assert ([each.mrn for each in found.passages], found.count) == (["MRN7"], 3)
    within = wire.DwellQuery(post="CNBKT", first_day=20_758, last_day=20_759, size=3, utc_offset_min=480)
    assert running.ledger.asked == [
        wire.PassagesQuery(within=within, side="destination", interval="border", skip=1, limit=1)
    ]
    for who, wrong, status in ((OFFICER, {"interval": "lunch"}, 400), ("kz/carrier/sary", query, 404)):
        response = await running.http.get(path, params=wrong, headers=running.auth(who))
        assert response.status_code == status, who


async def test_only_customs_and_auditors_see_the_statistics(running: ServedGateway) -> None:
    for who in ("kz/declarant/astyk", "kz/carrier/sary", "kz/truck/t-001", "kz/terminal/gate-1"):
        response = await running.http.get("/v1/statistics/dwell", headers=running.auth(who))
        assert (response.status_code, response.json()["type"]) == (404, type_of("not_found")), who
    assert (await running.http.get("/v1/statistics/dwell")).status_code == 401


NO_QUESTIONS: list[tuple[Any, ...]] = [
    ({"from": "2026-11-01"}, "bad_request", "from and to must be given together"),
    ({"from": "2026-11-02", "to": "2026-11-01"}, "bad_request", "days: expected 1 to 92"),
    ({"from": "2026-01-01", "to": "2026-12-31"}, "bad_request", "got 365"),
    ({"from": "1969-12-31", "to": "1970-01-05"}, "bad_request", "from 1970-01-02 on"),
    ({"from": "1.11.2026", "to": "2026-11-01"}, "bad_request", "query.from: input should be a valid date"),
    ({"post": "Bakhty"}, "bad_identifier", "post: place: character 2"),
    ({"size": 0}, "bad_request", "greater than or equal to 1"),
    ({"utc_offset_min": 900}, "bad_request", "less than or equal to 840"),
    ({"size": 99}, "bad_request", "size: expected at most the 3 that are final, got 99"),
]


async def test_an_invalid_query_gets_a_specific_error(running: ServedGateway) -> None:
    await measure(running)
    for query, code, detail in NO_QUESTIONS:
        response = await running.http.get("/v1/statistics/dwell", params=query, headers=running.auth(OFFICER))
        assert response.json()["type"] == type_of(code), response.text
        assert detail in response.json()["detail"]


async def test_while_the_index_is_built_the_caller_is_asked_to_retry(running: ServedGateway, clock: Clock) -> None:
    for validator in running.validators:
        validator.indexed = 1
    response = await clock.advance_until(
        running.http.get("/v1/statistics/dwell", headers=running.auth(OFFICER)), step_s=0.5
    )
    assert (response.status_code, response.json()["type"]) == (503, type_of("index_incomplete"))
