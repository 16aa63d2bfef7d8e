"""`python -m tests.benchmarks.thin_link`: how an accident and a backlog get through a link of 8 kB/s.

A truck has 900 positions and an earlier incident with a photo waiting. The link is a TCP relay to a real gateway, which
limits each direction to the rate, counts headers too, and adds no delay. The accident comes while the link is full.
"""

import argparse
import json
import socket
import sys
import tempfile
import threading
import time
from contextlib import contextmanager, suppress
from pathlib import Path

from comity.client import connect
from tests.api.client.faults_support import photo_of
from tests.support.harnesses.connector_network import KZ, ConnectorNetwork

TRUCK, POSITIONS, PACKET_BYTES = "kz/truck/t-001", 900, 1_400


@contextmanager
def relay(port, rate):
    """Yield the address of a relay whose connections share the rate, a packet at a time."""

    def copy(source, target, free_s):
        with suppress(OSError):
            while data := source.recv(PACKET_BYTES):
                free_s[0] = due_s = max(free_s[0], time.monotonic()) + len(data) / rate
                time.sleep(max(0.0, due_s - time.monotonic()))
                target.sendall(data)
        for each in (source, target):
            with suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)

    def accept(upward, downward):
        with suppress(OSError):
            while True:
                near, far = server.accept()[0], socket.create_connection(("127.0.0.1", port))
                for way in ((near, far, upward), (far, near, downward)):
                    threading.Thread(target=copy, args=way, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=accept, args=([0.0], [0.0]), daemon=True).start()
        yield f"http://127.0.0.1:{server.getsockname()[1]}"


def measure(world, folder, rate, photo_bytes):
    mrn = world.trip(2, "start")
    truck = {"participant": TRUCK, "key": world.key(TRUCK), "trust": world.trust(KZ), "outbox": folder}
    with connect("http://127.0.0.1:1", **truck) as offline:
        queue, now_ms = offline.movement(mrn).queue, time.time_ns() // 1_000_000
        place = {"latitude_udeg": 46_672_000, "longitude_udeg": 82_735_000}
        queued = [queue.position(fix={"at_ms": now_ms - 1_000 * age_s, **place}) for age_s in range(POSITIONS, 0, -1)]
        queued.append(queue.incident(code="deviation", photo=photo_of(mrn, 1, photo_bytes)))
    size_bytes = photo_bytes + sum(len(each.raw) for each in queued)
    with relay(int(world.urls[KZ].rsplit(":", 1)[1]), rate) as url, connect(url, **truck) as online:
        start_s = time.monotonic()
        time.sleep(5)
        reported_s, accident = time.monotonic(), online.movement(mrn).queue.incident(code="accident")
        while accident in online.unconfirmed:
            time.sleep(0.2)
        accident_s = time.monotonic() - reported_s
        if not online.flush(10 * size_bytes / rate) or online.refused:
            raise SystemExit(f"the outbox did not drain: {online.refused or online.last_error}")
        drained_s = time.monotonic() - start_s
    share = size_bytes / drained_s / rate
    return {"accident_proven_s": accident_s, "backlog_bytes": size_bytes, "drained_s": drained_s, "share": share}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rate", type=int, default=8_000, help="bytes a second")
    parser.add_argument("--photo-bytes", type=int, default=300_000)
    given = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, ConnectorNetwork(Path(folder)).running() as world:
        return measure(world, Path(folder) / "outbox", given.rate, given.photo_bytes)


if __name__ == "__main__":
    sys.stdout.write(json.dumps(main()) + "\n")
