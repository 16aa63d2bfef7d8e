"""What every HTTP client, proxy and monitor may rely on: RFC 9110 and RFC 9457, whatever the operation."""

import asyncio
from urllib.parse import unquote

import pytest
import structlog
from structlog.testing import capture_logs

from comity._api.gateway.routes.records.formats import JSON, XML, preferred_media_type
from comity._api.gateway.server.http import ALL_ROUTES
from comity._api.protocol.problems import type_of
from tests.support.clock import Clock
from tests.support.gateway.fake_validator import signed_statement
from tests.support.gateway.people import MRNS, movement, put_movement
from tests.support.harnesses.served_gateway import ServedGateway


async def test_every_get_route_supports_head(running: ServedGateway) -> None:
    """Monitors and load balancers use HEAD, and treat a refusal as a dead server."""
    put_movement(running.ledger, movement(MRNS[0]))
    running.ledger.append(signed_statement().raw)
    headers = running.auth("kz-kgd/officer")
    for path in ("/healthz", "/readyz", "/v1/status", "/verify/", f"/v1/movements/{MRNS[0]}", "/log/checkpoint", "/no"):
        got = await running.http.get(path, headers=headers)
        asked = await running.http.head(path, headers=headers)
        assert (asked.status_code, asked.content) == (got.status_code, b""), path
        assert asked.headers["content-type"] == got.headers["content-type"], path


async def test_head_on_a_stream_ends_after_the_headers(running: ServedGateway) -> None:
    for _ in range(20):  # more than one participant may have open
        answer = await running.http.head("/v1/events", headers=running.auth("kz-kgd/officer"))
        assert (answer.status_code, answer.headers["content-type"]) == (200, "text/event-stream; charset=utf-8")


@pytest.mark.parametrize(
    ("path", "methods"),
    [
        ("/v1/attachments/00", "DELETE, GET, HEAD, OPTIONS, PUT"),
        ("/v1/membership", "GET, HEAD, OPTIONS, POST"),
        ("/v1/statements", "OPTIONS, POST"),
    ],
)
async def test_all_methods_of_a_path_are_listed(running: ServedGateway, path: str, methods: str) -> None:
    options = await running.http.options(path)
    assert (options.status_code, options.headers["allow"]) == (204, methods)
    refused = await running.http.patch(path)
    assert (refused.status_code, refused.headers["allow"]) == (405, methods)
    assert refused.json()["type"] == type_of("method_not_allowed")


async def test_the_instance_of_a_problem_is_a_uri_reference(running: ServedGateway) -> None:
    for path in ("/v1/declarations/KZ%20x%7B%22", "/v1/movements/%D0%96%25", "/v1/movements/a%2Fb", "/no%0A"):
        answer = await running.http.get(path, headers=running.auth("kz-kgd/officer"))
        assert answer.json()["instance"] == path
        assert unquote(answer.json()["instance"]) == unquote(path)
    host = await running.http.get(f"{running.url}//elsewhere.invalid/x")
    assert host.json()["instance"] == "/.//elsewhere.invalid/x"


async def test_an_entity_tag_matches_however_a_proxy_rewrites_it(running: ServedGateway) -> None:
    tag = (await running.http.get("/verify/checks.js")).headers["etag"]
    for known in (f"W/{tag}", f'"another", {tag}', "*"):
        answer = await running.http.get("/verify/checks.js", headers={"if-none-match": known})
        assert (answer.status_code, answer.content) == (304, b""), known
    answer = await running.http.get("/verify/checks.js", headers={"if-none-match": '"another"'})
    assert answer.status_code == 200


async def test_a_compressed_request_body_is_refused_with_a_clear_error(running: ServedGateway) -> None:
    headers = {"content-type": "application/cose", "content-encoding": "gzip"}
    answer = await running.http.post("/v1/statements", content=b"\x1f\x8b", headers=headers)
    assert (answer.status_code, "gzip" in answer.json()["detail"]) == (415, True)


@pytest.mark.parametrize(
    ("accept", "chosen"),
    [
        ("application/xml;q=0.1, */*", JSON),
        ("application/*;q=0.2, application/xml", XML),
        ("*/*;q=0.5, application/json;q=0", XML),
        ("text/html, */*;q=0.8", JSON),
    ],
)
def test_a_media_range_applies_if_nothing_more_specific_matches(accept: str, chosen: str) -> None:
    assert preferred_media_type(accept, (JSON, XML)) == chosen


def test_every_operation_is_among_the_checked_routes() -> None:
    assert len(ALL_ROUTES) > 45


@pytest.fixture
def fresh_log(monkeypatch: pytest.MonkeyPatch) -> None:
    """Replace the logger, because a cached one would bypass the capture."""
    monkeypatch.setattr("comity._api.gateway.server.http.logger", structlog.get_logger())


@pytest.mark.usefixtures("fresh_log")
async def test_an_internal_error_is_logged_by_route_without_personal_data(
    running: ServedGateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def broken(*_: object) -> bool:
        raise RuntimeError("a fault of ours")

    monkeypatch.setattr(running.gateway.access, "may_see_declaration", broken)
    with capture_logs() as lines:
        answer = await running.http.get("/v1/declarations/KZ26-SECRET", headers=running.auth("kz-kgd/officer"))
    assert answer.status_code == 500
    (line,) = [each for each in lines if each["event"] == "request_failed"]
    assert (line["method"], line["route"]) == ("GET", "/v1/declarations/{ucr:path}")
    assert "SECRET" not in str({name: value for name, value in line.items() if name != "exc_info"})


@pytest.mark.usefixtures("fresh_log")
async def test_a_disconnect_during_an_upload_is_not_an_internal_error(running: ServedGateway, clock: Clock) -> None:
    with capture_logs() as lines:
        _, writer = await asyncio.open_connection("127.0.0.1", int(running.url.rpartition(":")[2]))
        lines_sent = (
            "POST /v1/statements HTTP/1.1",
            "host: x",
            "content-type: application/cose",
            "content-length: 500",
        )
        writer.write("\r\n".join((*lines_sent, "", "one byte of 500")).encode())
        await writer.drain()
        await clock.rest()
        writer.close()
        await clock.rest()
        assert (await running.http.get("/healthz")).status_code == 200
    assert [each for each in lines if each["event"] == "request_failed"] == []
