"""What clients and devices send passes through nginx, with the file that docs/guides/gateways.md gives."""

import asyncio
import datetime
import re
import shutil
import ssl
import subprocess
from collections.abc import AsyncIterator, Callable
from pathlib import Path

import grpc
import pytest
from grpc_reflection.v1alpha import reflection_pb2, reflection_pb2_grpc

from comity._api.client.grpc import DeviceClient
from comity._api.client.http import AsyncClient, ProblemError, Retry, TokenSigner
from comity._api.documents.attachments.kinds import TELEMETRY
from comity._nodes.validator.transport.certificates import create_authority, issue
from tests.api.gateway.nginx_support import start_nginx
from tests.support.gateway.fake_validator import ORIGIN, signed_statement
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, until

PAGE = Path(__file__).resolve().parents[4] / "docs" / "guides/gateways.md"
TRUCK = "kz/truck/t-001"

pytestmark = pytest.mark.skipif(shutil.which("nginx") is None, reason="there is no nginx here")


def documented() -> str:
    found = re.search(r"```nginx\n(.*?)```", PAGE.read_text(), re.DOTALL)
    assert found is not None
    return found[1]


Serve = Callable[[str], str]


@pytest.fixture
async def nginx(running: ServedGateway, tmp_path: Path) -> AsyncIterator[tuple[Serve, bytes]]:
    """Starts nginx with a site, for the running gateway, and gives its address; and the CA of its certificate."""
    ca = create_authority("kz-kgd", "KZ", datetime.datetime.now(datetime.UTC))
    certificate, key = issue(ca, "gateway.example", datetime.datetime.now(datetime.UTC), extra_names=["127.0.0.1"])
    (tmp_path / "gateway.pem").write_bytes(certificate)
    (tmp_path / "gateway.key").write_bytes(key)
    started: list[subprocess.Popen[bytes]] = []

    def serve(site: str) -> str:
        address = f"127.0.0.1:{free_port()}"
        for before, after in (
            ("listen 443", f"listen {address}"),
            ("/etc/comity", str(tmp_path)),
            ("127.0.0.1:7006", running.url.removeprefix("http://")),
            ("127.0.0.1:7007", running.grpc_target),
        ):
            assert before in site
            site = site.replace(before, after)
        started.append(start_nginx(tmp_path, site))
        return address

    yield serve, ca.certificate_pem
    for process in started:
        process.terminate()
        process.wait(PATIENCE_S)


async def until_there(address: str) -> None:
    host, port = address.split(":")
    _, writer = await until(lambda: asyncio.open_connection(host, int(port)), retry_on=OSError)
    writer.close()


def client_of(running: ServedGateway, address: str, ca: bytes, who: str = TRUCK) -> AsyncClient:
    signer = TokenSigner(running.people[who], participant=who, origin=ORIGIN)
    context = ssl.create_default_context(cadata=ca.decode())
    return AsyncClient(f"https://{address}", signer=signer, verify=context, retry=Retry(attempts=1))


async def test_batches_events_and_devices_come_through(running: ServedGateway, nginx: tuple[Serve, bytes]) -> None:
    serve, ca = nginx
    address = serve(documented())
    await until_there(address)
    async with client_of(running, address, ca) as client:
        # Larger than one truck's quota, so the error must come from the gateway.
        with pytest.raises(ProblemError) as refused:
            await client.put_attachment(TELEMETRY.media_type, bytes(2_500_000))
        assert refused.value.document["type"] != "about:blank"
        statement = signed_statement()
        async with DeviceClient([address], credentials=grpc.ssl_channel_credentials(ca)) as device:
            receipt = await (await device.submit(statement.raw)).final()
        assert receipt.index > 0
    async with client_of(running, address, ca, "kz/auditor") as auditor, asyncio.timeout(PATIENCE_S):
        async for event in auditor.events(first=receipt.index):
            assert event.statement.id == statement.id
            break


async def test_reflection_comes_through(nginx):
    serve, ca = nginx
    address = serve(documented())
    await until_there(address)
    request = reflection_pb2.ServerReflectionRequest(list_services="")
    async with grpc.aio.secure_channel(address, grpc.ssl_channel_credentials(ca)) as channel:
        answer = await reflection_pb2_grpc.ServerReflectionStub(channel).ServerReflectionInfo(iter([request])).read()
    assert "comity.gateway.v1.Gateway" in [each.name for each in answer.list_services_response.service]


async def test_with_nginx_defaults_the_client_reports_which_server_refused(
    running: ServedGateway, nginx: tuple[Serve, bytes]
) -> None:
    serve, ca = nginx
    address = serve(documented().replace("client_max_body_size 17m;", ""))
    await until_there(address)
    async with client_of(running, address, ca) as client:
        with pytest.raises(ProblemError, match=r"http status 413 \(from a proxy before the gateway\?\)"):
            await client.put_attachment(TELEMETRY.media_type, bytes(2_500_000))
