"""`python -m tests.benchmarks.bridging`: a fleet's bridge with many trucks that report every second.

Real processes on loopback: mosquitto, `comity bridge fleet`, and trucks that publish VDA 5050 states with QoS 1. A stub
gateway reports everything as final at once, so only the bridge is measured: its CPU time, and its memory, sampled every
second. With `--against COMMIT`, that commit's bridge runs beside it on the same messages.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import ExitStack, suppress
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import psutil
from paho.mqtt.client import Client
from paho.mqtt.enums import CallbackAPIVersion

from comity._api.bridge.fleet.synthetic import SyntheticVehicle
from comity._contracts.escort.telemetry import parse_telemetry
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import parse_statement
from tests.benchmarks.baseline import check_out, commit_of
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.benchmarks.signatures import measure_signatures
from tests.support.contracts.corridor import make_mrn
from tests.support.lanes.fleets import Mosquitto
from tests.support.paths import ROOT

MEBIBYTE = 1024 * 1024
# How long the bridge may take for what is left when the trucks have stopped.
PATIENCE_S = 300


class Gateway(BaseHTTPRequestHandler):
    """A fake gateway that counts the position fixes in every batch."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    fixes = 0
    statements = 0
    lock = threading.Lock()

    def _answer(self, document: dict[str, Any]) -> None:
        content = json.dumps(document).encode()
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def _body(self) -> bytes:
        return self.rfile.read(int(self.headers["content-length"]))

    def do_GET(self) -> None:
        self._answer({"genesis_sha256": sha256(b"benchmark").hexdigest()})

    def do_POST(self) -> None:
        statement = parse_statement(self._body())
        with Gateway.lock:
            type(self).statements += 1
        receipt = {"state": "final", "index": 1, "height": 1, "block_time_ms": 1, "duplicate": False}
        self._answer({"id": statement.id_hex, **receipt})

    def do_PUT(self) -> None:
        data = self._body()
        with Gateway.lock:
            type(self).fixes += len(parse_telemetry(data))
        self._answer({"sha256": sha256(data).hexdigest(), "new": True})

    def log_message(self, *_: object) -> None:
        """Nothing: the report has what counts."""

    def handle(self) -> None:
        with suppress(ConnectionError):  # the bridge has ended
            super().handle()


class GatewayServer(ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 128  # more than the bridge's senders


def write_file(folder: Path, trucks: int, gateway: str, broker: str, batch_s: int) -> Path:
    (folder / "truck.key").write_bytes(PrivateKey.generate().to_pem())
    named = "".join(
        f'[[trucks]]\nparticipant = "kz/truck/t-{number}"\nkey = "truck.key"\nvda5050 = "ACME/{number}"\n'
        for number in range(trucks)
    )
    file = folder / "fleet.toml"
    file.write_text(
        f'gateway = "{gateway}"\nauthority = "kz-kgd"\nlog = "comity.example/x"\ndata = "bridge"\nbatch_s = {batch_s}\n'
        f'[mqtt]\nbroker = "{broker}"\nclient_id = "{folder.name}"\n'
        '[corridor]\nroute = ["KZ/BAKHTY@46660000,82750000", "CN/BAKETU@46660000,83800000"]\ncorridor_m = 200\n'
        '[vda5050]\n[[vda5050.maps]]\nid = "road"\npoints = [\n'
        "{ x = 0, y = 0, latitude = 46.66, longitude = 82.75 },\n"
        "{ x = 1000, y = 0, latitude = 46.66, longitude = 82.763101 },\n]\n" + named
    )
    return file


def drive(port: int, trucks: int, seconds: int) -> float:
    """Every truck reports once a second, spread over it; returns how late the last report was."""
    client = Client(CallbackAPIVersion.VERSION2)
    client.max_queued_messages_set(0)
    client.max_inflight_messages_set(1000)
    client.connect("127.0.0.1", port)
    client.loop_start()
    vehicles = [SyntheticVehicle("ACME", str(number), "road") for number in range(trucks)]
    orders = [make_mrn(number + 1) for number in range(trucks)]
    began_ms = time.time_ns() // 1_000_000
    began_s, sent, late_s = time.monotonic(), None, 0.0
    for number in range(seconds * trucks):
        due_s = began_s + number / trucks
        late_s = time.monotonic() - due_s
        if late_s < 0:
            time.sleep(-late_s)
        second, which = divmod(number, trucks)
        # Dated by the schedule: reports that bunch up after a stall would share a time slot, and be thinned out.
        at_ms = began_ms + number * 1000 // trucks
        state = vehicles[which].state(at_ms, second * 8.0, 0.0, order=orders[which])
        sent = client.publish(*state, qos=1)
    if sent is not None:
        sent.wait_for_publish(PATIENCE_S)
    client.disconnect()
    client.loop_stop()
    return max(0.0, late_s)


class Watched:
    """Samples the bridge process's memory every second."""

    def __init__(self, pid: int) -> None:
        self.process = psutil.Process(pid)
        self.rss: list[int] = []
        self._ended = threading.Event()
        threading.Thread(target=self._look, daemon=True).start()

    def _look(self) -> None:
        while not self._ended.wait(1):
            try:
                self.rss.append(self.process.memory_info().rss)
            except psutil.Error:
                return

    def cpu_s(self) -> float:
        times = self.process.cpu_times()
        return float(times.user + times.system)

    def end(self) -> None:
        self._ended.set()


def start_bridge(
    stack: ExitStack, source: Path, folder: Path, trucks: int, port: int, batch_s: int
) -> tuple[Watched, type[Gateway]]:
    """Start the bridge of a source tree, with a gateway of its own."""
    folder.mkdir()
    gateway = type("OwnGateway", (Gateway,), {})
    server = GatewayServer(("127.0.0.1", 0), gateway)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stack.callback(server.shutdown)
    file = write_file(folder, trucks, f"http://127.0.0.1:{server.server_address[1]}", f"127.0.0.1:{port}", batch_s)
    said = folder / "said"
    with said.open("wb") as out:
        command = [sys.executable, "-m", "comity._nodes.cli", "bridge", "fleet", str(file)]
        environment = {**os.environ, "PYTHONPATH": str(source)}
        bridge = subprocess.Popen(command, cwd=source, env=environment, stdout=out, stderr=out)
    stack.callback(bridge.wait, 60)
    stack.callback(bridge.terminate)
    wait_for(lambda: "connected" in said.read_text())
    watched = Watched(bridge.pid)
    stack.callback(watched.end)
    return watched, gateway


def measure(trucks: int, seconds: int, batch_s: int, folder: Path, against: str | None = None) -> dict[str, Any]:
    sources = {"current": ROOT}
    if against is not None:
        sources["baseline"] = folder / "source"
        check_out(commit_of(against), sources["baseline"])
    expected = trucks * seconds
    with ExitStack() as stack:
        broker = Mosquitto(folder)
        stack.callback(broker.close)
        bridges = [
            start_bridge(stack, source, folder / name, trucks, broker.port, batch_s) for name, source in sources.items()
        ]
        before_s = [watched.cpu_s() for watched, _ in bridges]
        late_s = drive(broker.port, trucks, seconds)
        began_s = time.monotonic()
        wait_for(lambda: all(gateway.fixes >= expected for _, gateway in bridges))
        settled_s = time.monotonic() - began_s
        spent_s = [watched.cpu_s() - before for (watched, _), before in zip(bridges, before_s, strict=True)]
    watched, gateway = bridges[0]
    third = len(watched.rss) // 3
    found = {
        "trucks": trucks,
        "seconds": seconds,
        "reported": expected,
        "signed_fixes": gateway.fixes,
        "statements": gateway.statements,
        "cpu_us_a_report": round(spent_s[0] / expected * 1e6),
        "rss_mb": {
            "after_a_third": round(max(watched.rss[: third + 1]) / MEBIBYTE),
            "most": round(max(watched.rss) / MEBIBYTE),
            "at_the_end": round(watched.rss[-1] / MEBIBYTE),
        },
        "all_signed_after_s": round(settled_s, 1),
        "trucks_late_s": round(late_s, 2),
    }
    if against is not None:
        found["baseline"] = {"commit": against, "cpu_us_a_report": round(spent_s[1] / expected * 1e6)}
        found["cpu_ratio"] = round(spent_s[0] / spent_s[1], 3)
    return found


def wait_for(condition: Any) -> None:
    until_s = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > until_s:
            raise TimeoutError("the bridge has not come so far")
        time.sleep(0.2)


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.bridging", description=__doc__)
    parser.add_argument("--trucks", type=int, default=500)
    parser.add_argument("--seconds", type=int, default=90)
    parser.add_argument("--batch-s", type=int, default=30, help="seconds of a track in one statement")
    parser.add_argument("--against", metavar="COMMIT", help="also run the bridge of this commit, as a baseline")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        found = measure(arguments.trucks, arguments.seconds, arguments.batch_s, Path(folder), arguments.against)
    check = measure_signatures(1.0)
    found["checks_a_report"] = round(found["cpu_us_a_report"] / check["one_check_us"], 2)
    report = {"machine": describe_machine(), **describe_commit(), "bare_signature_checks": check, **found}
    sys.stdout.write(json.dumps(report, indent=2) + "\n")


if __name__ == "__main__":
    main()
