"""The fast path gives exactly the same headers and bytes as FastAPI's routing."""

from typing import Any

import httpx
import pytest

from comity._api.gateway.server import fast_path
from comity._api.gateway.server.fast_path import operation_of
from tests.api.gateway.routes.log.log_http_support import grow
from tests.support.gateway.fake_validator import signed_statement
from tests.support.harnesses.served_gateway import ServedGateway

ID = "ab" * 32


def scope(path: str, **changes: Any) -> dict[str, Any]:
    return {"type": "http", "method": "GET", "path": path, "query_string": b"", "root_path": "", **changes}


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("/log/checkpoint", ("getLogCheckpoint", "")),
        ("/log/tile/0/000", ("getTile", "0/000")),
        ("/log/tile/", ("getTile", "")),
        ("/log/tile/entries/000", ("getTile", "entries/000")),
        (f"/v1/statements/{ID}/proof", ("getProof", ID)),
    ],
)
def test_frequent_requests_are_recognised_by_their_path(path: str, expected: tuple[str, str]) -> None:
    found = operation_of(scope(path))
    assert found is not None
    assert (found[0].operation_id, found[1]) == expected


@pytest.mark.parametrize(
    ("path", "changes"),
    [
        ("/log/checkpoint", {"method": "HEAD"}),
        ("/log/checkpoint", {"method": "POST"}),
        ("/log/checkpoint", {"query_string": b"a=b"}),
        ("/log/checkpoint", {"root_path": "/behind"}),
        ("/log/checkpoint", {"type": "websocket"}),
        ("/log/checkpoint/", {}),
        ("/log/tile", {}),
        ("/log/further/tile/0/000", {}),
        (f"/v1/statements/{ID}/proof", {"query_string": b"further=true"}),
        (f"/v1/statements/{ID.upper()}/proof", {}),
        (f"/v1/statements/{ID}/proof\n", {}),
        (f"/v1/statements/{ID}/proof/", {}),
        (f"/v1/statements/{ID[2:]}/proof", {}),
        (f"/v1/statements/{ID}/receipt", {}),
        ("/healthz", {}),
    ],
)
def test_all_other_requests_go_to_the_framework(path: str, changes: dict[str, Any]) -> None:
    assert operation_of(scope(path, **changes)) is None


def shown(response: httpx.Response) -> tuple[int, bytes, list[tuple[str, str]]]:
    return response.status_code, response.content, sorted((n, v) for n, v in response.headers.items() if n != "date")


async def test_both_paths_give_identical_responses(running: ServedGateway, monkeypatch: pytest.MonkeyPatch) -> None:
    first = signed_statement()
    running.ledger.append(first.raw)
    await grow(running, 130)
    running.ledger.finalise_at_once = False
    last = signed_statement()
    running.ledger.append(last.raw)
    officer, other = running.auth("kz-kgd/officer"), running.auth("kz/declarant/other")
    tag = {"If-None-Match": '"0/000"'}
    proof = f"/v1/statements/{first.id_hex}/proof"
    questions: list[tuple[str, dict[str, str]]] = [
        ("/log/checkpoint", {}),
        ("/log/tile/0/000", {}),
        ("/log/tile/0/000", tag),
        ("/log/tile/0/000.p/5", {}),
        ("/log/tile/0/001", {}),
        ("/log/tile/0/0", {}),
        ("/log/tile/", {}),
        ("/log/tile/entries/000", {}),
        ("/log/tile/entries/000", officer),
        ("/log/tile/entries/000", officer | {"Accept-Encoding": "identity"}),
        ("/log/tile/entries/000", other),
        (proof, {}),
        (proof, {"Authorization": "Basic x"}),
        (proof, {"Authorization": "Bearer x.y.z"}),
        (proof, officer),
        (proof, other),
        (f"/v1/statements/{last.id_hex}/proof", officer),
        (f"/v1/statements/{ID}/proof", officer),
    ]
    answered = []
    for past in (True, False):
        if not past:
            monkeypatch.setattr(fast_path, "operation_of", lambda scope: None)
        answered.append([shown(await running.http.get(path, headers=headers)) for path, headers in questions])
    assert answered[0] == answered[1]
    assert {status for status, _, _ in answered[0]} == {200, 304, 400, 401, 404, 409}


async def test_reading_entries_that_are_not_final_makes_no_validator_seem_behind(running: ServedGateway, clock) -> None:
    await grow(running, 1)
    running.ledger.finalise_at_once = False
    last = signed_statement()
    running.ledger.append(last.raw)
    assert (await running.gateway.pool.committed_entries(0, 100)).next > running.ledger.final_size
    asking = running.http.get(f"/v1/statements/{last.id_hex}/proof", headers=running.auth("kz-kgd/officer"))
    assert (await clock.advance_until(asking)).status_code == 409


async def test_fast_path_requests_are_measured_under_their_operation(running: ServedGateway) -> None:
    await grow(running, 1)
    await running.http.get("/log/checkpoint")
    await running.http.get("/log/tile/0/0")
    await running.http.get(f"/v1/statements/{ID}/proof")
    text = (await running.gateway.metrics.scrape()).decode()
    assert 'comity_gateway_requests_total{operation="getLogCheckpoint",status="200"}' in text
    assert 'comity_gateway_requests_total{operation="getTile",status="400"}' in text
    assert 'comity_gateway_requests_total{operation="getProof",status="401"}' in text


async def test_an_internal_error_is_reported_as_a_problem(
    running: ServedGateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    await grow(running, 1)

    async def fail(*_: object) -> None:
        raise RuntimeError("broken on purpose")

    monkeypatch.setattr(running.gateway, "tile", fail)
    response = await running.http.get("/log/tile/0/000.p/1")
    assert (response.status_code, response.json()["status"]) == (500, 500)
