"""docs/guides/devices.md, followed on the practice network with a real broker."""

import contextlib
import socketserver
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from tests.support.lanes.fleets import mosquitto
from tests.support.manual.tutorial import DOCS, Terminals, practice_network
from tests.support.ports import free_port


class Devices:
    """The weighbridge and the barrier that the guide simulates with socat, on free ports."""

    def __init__(self, frame=b"ST,GS,+0015000kg\r\n"):
        self.opened = threading.Event()
        opened = self.opened

        class Indicator(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                with contextlib.suppress(OSError):
                    while True:
                        self.request.sendall(frame)
                        time.sleep(0.1)

        class Barrier(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                if self.path == "/open":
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

    def variables(self) -> str:
        barrier, weighbridge = (f"127.0.0.1:{server.server_address[1]}" for server in self.servers)
        return f"BARRIER={barrier} WEIGHBRIDGE={weighbridge} LANE=127.0.0.1:{free_port()}"

    def close(self) -> None:
        for server in self.servers:
            server.shutdown()
            server.server_close()


@pytest.mark.processes
def test_the_page_leads_to_a_final_statement_and_an_open_barrier(tmp_path: Path, full_size: bool) -> None:
    with (
        mosquitto(tmp_path) as broker,
        contextlib.closing(Devices()) as devices,
        practice_network(tmp_path, full_size) as reader,
    ):
        reader.run(f"BROKER=127.0.0.1:{broker.port} {devices.variables()}\n")
        reader.run("trap 'kill $(jobs -p) 2>/dev/null || true' EXIT\n")
        reader.follow(DOCS / "guides" / "devices.md")
        reader.run("for bridge in $(jobs -p); do wait $bridge; done\n")  # fails unless each exits with 0
        reader.follow(DOCS / "guides" / "outage.md")
        assert devices.opened.is_set()
        assert "\nstate: offered\n" in reader.run("comity movement show $MRN -c kz-officer\n")
    said = "".join((tmp_path / log).read_text() for log in ("fleet.log", "lane.log"))
    assert (" final" in said, "refused" in said) == (True, False)


def test_equipment_is_connected_and_observed_without_a_ledger(tmp_path):
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with (
        contextlib.closing(Devices(b"S+0033.40\n")) as devices,
        subprocess.Popen(["bash", "-eu"], cwd=tmp_path, **pipes) as shell,
    ):
        reader = Terminals(None, shell, ())
        reader.run(f"PATH={Path(sys.executable).parent}:$PATH {devices.variables()}\n")
        reader.run("trap 'kill $(jobs -p) 2>/dev/null || true' EXIT\n")
        reader.follow(DOCS / "guides" / "equipment.md")
        assert (
            (tmp_path / "observe.log").read_text().endswith(reader.run("comity bridge replay trial.toml day.jsonl\n"))
        )
        checked = reader.run(
            """comity bridge check trial.toml --listen 120 2> check.log &
            until grep -qs listening check.log; do sleep 0.2; done
            curl -s -d '{"event": {"number": "900ABC18", "way": "out"}}' http://$LANE/front
            curl -s -d '{"timestamp": 1797000000, "tagInventoryEvent": {"epcHex": "E280"}}' http://$LANE/tags
            wait $!
            """
        )
    assert "ok  reader tags: tags E280\nok  reader front: plate KZ/900ABC18; driving away\n" in checked
