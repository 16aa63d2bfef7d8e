"""The way of one statement through a gateway and the validators of its authority is one trace."""

import asyncio
import runpy
import socket
import threading
import urllib.request
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.common.v1.common_pb2 import AnyValue, KeyValue
from opentelemetry.proto.resource.v1.resource_pb2 import Resource
from opentelemetry.proto.trace.v1.trace_pb2 import ResourceSpans, ScopeSpans, Span

from comity._api.client.http import AsyncClient
from comity._api.gateway.server.serve import ListenAddresses, serve_gateway
from comity._api.runtime import spans
from comity._nodes.config import ConfigError, load_gateway_config, load_validator_config
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.lifecycle import Validator
from comity._nodes.validator.membership.identity import load_identity
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN, Signer, until
from tests.support.waiting import PATIENCE_S

ROOT = Path(__file__).resolve().parents[4]


class Collector:
    """Takes spans as OTLP over HTTP brings them: protobuf."""

    def __init__(self) -> None:
        self.spans: dict[tuple[str, str], tuple[bytes, bytes, bytes]] = {}
        collector = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["content-length"]))
                collector.take(ExportTraceServiceRequest.FromString(body))
                self.send_response(200)
                self.end_headers()

            def log_message(self, *_: object) -> None:
                """Quiet."""

        self.server = HTTPServer(("127.0.0.1", 0), Handler)
        self.endpoint = f"http://127.0.0.1:{self.server.server_port}/v1/traces"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def take(self, request: ExportTraceServiceRequest) -> None:
        for resource in request.resource_spans:
            facts = {each.key: each.value.string_value for each in resource.resource.attributes}
            for scope in resource.scope_spans:
                for span in scope.spans:
                    about = span.trace_id, span.span_id, span.parent_span_id
                    self.spans[facts["service.instance.id"], span.name] = about


@pytest.fixture
def collector() -> Iterator[Collector]:
    made = Collector()
    yield made
    made.server.shutdown()
    made.server.server_close()


async def test_a_statement_is_one_trace_through_gateway_and_validator(tmp_path: Path, collector: Collector) -> None:
    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=1)
    gateway = network.gateways[0]
    for file in (*(each.config for each in network.validators), gateway.config):
        file.write_text(f'{file.read_text()}\n[tracing]\nendpoint = "{collector.endpoint}"\none_in = 1\n')
    validators = []
    for each in network.validators:
        config = load_validator_config(each.config)
        validators.append(Validator(config, load_identity(config)))
        await validators[-1].start()
    listening: asyncio.Future[ListenAddresses] = asyncio.get_running_loop().create_future()
    stop = asyncio.Event()
    serving = asyncio.create_task(
        serve_gateway(
            load_gateway_config(gateway.config), stop=stop, on_listening=listening.set_result, handle_signals=False
        )
    )
    try:
        await listening
        statement = Signer(network, gateway.authority).enrol()
        async with AsyncClient(f"http://{gateway.http_address}") as client:

            async def ready() -> bool:
                return bool((await client.status())["ready"])

            await until(ready)
            assert (await client.submit(statement.raw, wait="final")).final
    finally:
        stop.set()
        await serving
        for validator in validators:
            await validator.stop()
    home, away = (each.name for each in network.validators)
    whole = statement.id[:16], statement.id[16:24], b""
    assert collector.spans[gateway.name, "statement"] == whole
    parts = {where: about for where, about in collector.spans.items() if about != whole}
    assert set(parts) == {
        (gateway.name, "answered by a validator"),
        *((home, name) for name in ("ordered", "executed", "cosigned")),
        *((away, name) for name in ("executed", "cosigned")),
    }
    assert {(trace, above) for trace, _, above in parts.values()} == {whole[:2]}
    assert len({span for _, span, _ in collector.spans.values()}) == len(collector.spans)


def test_an_unreachable_collector_is_logged_once_until_it_accepts_spans_again(
    collector: Collector, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(spans, "EXPORT_TIMEOUT_S", 0.2)
    with socket.socket() as nobody:
        nobody.bind(("127.0.0.1", 0))  # and does not listen
        away = spans._exporter(f"http://127.0.0.1:{nobody.getsockname()[1]}/v1/traces")
        there = spans._exporter(collector.endpoint)
        for exporter, lines in ((away, 1), (away, 1), (there, 1), (away, 2)):
            exporter.export([])
            assert len(caplog.records) == lines, caplog.messages
    assert "trace_exporter" in caplog.records[0].name


def test_the_page_has_a_collector_that_shows_each_span_at_its_endpoint() -> None:
    program = runpy.run_path(str(ROOT / "docker" / "watch" / "spans.py"))
    page = (ROOT / "docs" / "reference/nodes.md").read_text()
    assert f'endpoint = "http://127.0.0.1:{program["PORT"]}/v1/traces"' in page
    shown: list[str] = []
    server = program["collector"](0, shown.append)
    span = Span(trace_id=bytes(range(16)), name="ordered", start_time_unix_nano=0, end_time_unix_nano=2_500_000)
    node = Resource(attributes=[KeyValue(key="service.instance.id", value=AnyValue(string_value="kz-kgd-1"))])
    sent = ExportTraceServiceRequest(
        resource_spans=[ResourceSpans(resource=node, scope_spans=[ScopeSpans(spans=[span])])]
    )
    thread = threading.Thread(target=server.handle_request)
    thread.start()
    url = f"http://127.0.0.1:{server.server_port}/v1/traces"
    request = urllib.request.Request(url, sent.SerializeToString(), method="POST")
    with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
        assert answer.status == 200
    thread.join(PATIENCE_S)
    server.server_close()
    assert shown == ["000102030405060708090a0b0c0d0e0f       2.5 ms  kz-kgd-1: ordered"]


def test_without_the_packages_the_configuration_says_what_to_install(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=1)
    file = network.validators[0].config
    file.write_text(file.read_text() + '\n[tracing]\nendpoint = "http://127.0.0.1:4318/v1/traces"\n')
    monkeypatch.setattr("comity._nodes.config.observability.tracing_is_installed", lambda: False)
    with pytest.raises(ConfigError, match=r"-m pip install .*\[tracing\]"):
        load_validator_config(file)
