"""docs/guides/devices.md, followed from its first line to its last against real nodes and a real broker."""

from __future__ import annotations

import asyncio
import contextlib
import re
import shlex
import shutil
import socketserver
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import httpx
import pytest

from comity.api.client.http import Client, TokenSigner
from comity.ledger.algorithms import PrivateKey
from comity.nodes.provisioning.rehearsal_network import Network
from tests.api.bridge.fleet.fleets import mosquitto
from tests.contracts import corridor as c
from tests.docs.client_page_support import DOCUMENTED_GATEWAY, TRUCK, start_movement
from tests.nodes.network import ORIGIN, gateway_of, running
from tests.ports import free_port
from tests.waiting import PATIENCE_S, wait_until

PAGE = Path(__file__).resolve().parents[2] / "docs" / "guides/devices.md"
DOCUMENTED_BROKER = "127.0.0.1:1883"
FASTER = ("--speed 10", "--speed 1200")  # the hour in three seconds


def blocks() -> list[tuple[str, str]]:
    """Language and text of each block, in the order of the page."""
    return re.findall(r"```(sh|toml)\n(.*?)```", PAGE.read_text(), re.DOTALL)


def comity(*words: str) -> list[str]:
    return [sys.executable, "-m", "comity.nodes.cli", *words]


class Devices:
    """The weighbridge and the barrier of the page's gate, on free ports."""

    def __init__(self) -> None:
        self.opened = threading.Event()
        opened = self.opened

        class Indicator(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                with contextlib.suppress(OSError):
                    while True:
                        self.request.sendall(b"ST,GS,+%07dkg\r\n" % (c.MASS // 1000))
                        time.sleep(0.1)

        class Barrier(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                opened.set()
                self.send_response(204)
                self.end_headers()

            def log_message(self, *_: object) -> None:
                """Not into the output of the tests."""

        self.servers = [ThreadingHTTPServer(("127.0.0.1", 0), Barrier)]
        self.servers += [socketserver.ThreadingTCPServer(("127.0.0.1", 0), Indicator)]  # type: ignore[list-item]
        self.servers[1].daemon_threads = True
        for server in self.servers:
            threading.Thread(target=server.serve_forever, daemon=True).start()

    def addresses(self) -> dict[str, str]:
        barrier, weighbridge = (f"127.0.0.1:{server.server_address[1]}" for server in self.servers)
        return {"127.0.0.1:9000": barrier, "127.0.0.1:4001": weighbridge, "127.0.0.1:8090": f"127.0.0.1:{free_port()}"}

    def close(self) -> None:
        for server in self.servers:
            server.shutdown()
            server.server_close()


def follow(url: str, broker: str, network: Network, folder: Path) -> str:
    """Run the page until the barrier opens; returns what the bridges said."""
    shutil.copy(network.authorities[0].policy, folder / "kz-kgd.policy")
    (folder / "truck.jpg").write_bytes(b"\xff\xd8\xff a picture")
    devices = Devices()
    addresses = {DOCUMENTED_GATEWAY: url, DOCUMENTED_BROKER: broker, **devices.addresses()}
    bridges: dict[str, subprocess.Popen[bytes]] = {}
    try:
        for language, text in blocks():
            for documented, real in (*addresses.items(), FASTER):
                text = text.replace(documented, real)
            if language == "toml":
                name = "lane.toml" if "[barrier]" in text else "fleet.toml"
                if name == "fleet.toml":
                    start_movement(url, network, (TRUCK,))
                    text = "batch_s = 2\n" + text
                (folder / name).write_text(text)
                continue
            for line in text.splitlines():
                program, *words = shlex.split(line)
                if program in ("pip", "socat"):
                    continue  # what it installs, this test imports; what it plays, so do `Devices`
                if program == "curl":
                    post(words, folder)
                elif words[:2] in (["bridge", "fleet"], ["bridge", "lane"]):
                    said = folder / f"{words[1]}.said"
                    with said.open("wb") as out:
                        bridges[words[1]] = subprocess.Popen(comity(*words), cwd=folder, stdout=out, stderr=out)
                    wait_for_text(said, "connected")
                else:
                    done = subprocess.run(
                        comity(*words), cwd=folder, capture_output=True, text=True, timeout=PATIENCE_S
                    )
                    assert done.returncode == 0, (line, done.stdout, done.stderr)
        wait_for_text(folder / "fleet.said", " final")
        wait_for_text(folder / "lane.said", "opened after")
        assert devices.opened.is_set()
    finally:
        for bridge in bridges.values():
            bridge.terminate()
        codes = [bridge.wait(PATIENCE_S) for bridge in bridges.values()]
        devices.close()
    assert codes == [0, 0]
    return "".join(path.read_text() for path in folder.glob("*.said"))


def post(words: list[str], folder: Path) -> None:
    """What curl would do."""
    option, data, address = words
    content = (folder / data[1:]).read_bytes() if option == "--data-binary" else data.encode()
    answer = httpx.post(address, content=content, timeout=PATIENCE_S)
    assert answer.status_code == 204, answer.text


def wait_for_text(file: Path, text: str) -> None:
    wait_until(lambda: text in file.read_text(), file.read_text)


@pytest.mark.processes
async def test_the_page_leads_to_a_final_statement_and_an_open_barrier(tmp_path: Path) -> None:
    with mosquitto(tmp_path) as broker:
        async with (
            running(tmp_path / "border", validators_per_authority=1) as processes,
            gateway_of(processes, "kz-kgd") as url,
        ):
            address = f"127.0.0.1:{broker.port}"
            said = await asyncio.to_thread(follow, url, address, processes.network, tmp_path)
            key = PrivateKey.from_pem((tmp_path / "t-001.key").read_bytes())
            signer = TokenSigner(key, participant=TRUCK, origin=ORIGIN, authority="kz-kgd")
            movement = await asyncio.to_thread(lambda: Client(url, signer=signer).movement(c.MRN))
    assert "refused" not in said
    assert movement["record"]["state"] == "offered"
