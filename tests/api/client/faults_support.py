"""A faulty proxy on loopback, and a gate's program that the tests kill. Run as a module, this is that program."""

import json
import math
import os
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from comity.client import OnboardDevice, TokenSigner, connect, private_key

PAGES = {"portal": 200, "redirect": 302, "forbidden": 403, "too large": 413, "bad gateway": 502}
FAULTS = ("lost request", "lost answer", *PAGES)


@dataclass
class ProxyLimits:
    """What a proxy's clients share: a rate for their bodies in bytes a second, and a limit on the size of each."""

    rate: float = math.inf
    most_bytes: float = math.inf
    carried: list = field(default_factory=list)
    _turn: threading.Lock = field(default_factory=threading.Lock)

    def carry(self, path, body):
        if len(body) > self.most_bytes:
            return "too large"
        with self._turn:
            time.sleep(len(body) / self.rate)
            self.carried.append((path, body))
        return None


@contextmanager
def proxy(url, fault_of, link=None):
    """Yield the address of a proxy. `fault_of(path)` is one of `FAULTS`, "trickle", or None to pass the request on."""
    link = link or ProxyLimits()

    class Handler(BaseHTTPRequestHandler):
        def log_message(self, *_):
            pass

        def answer(self, status, headers, parts):
            self.send_response_only(status)
            for name in headers.keys() & {"content-type", "date", "retry-after"}:
                self.send_header(name, headers[name])
            self.end_headers()
            self.wfile.writelines(parts)

        def do_GET(self):
            upstream = HTTPConnection(url.removeprefix("http://"))
            with suppress(OSError, HTTPException):
                body, fault = self.rfile.read(int(self.headers.get("content-length", 0))), fault_of(self.path)
                fault = link.carry(self.path, body) or fault
                if fault in PAGES:
                    self.answer(PAGES[fault], {"content-type": "text/html"}, [b"<html>Sign in first.</html>"])
                elif fault == "trickle":
                    self.answer(200, {}, iter(lambda: time.sleep(0.05) or b" ", None))
                elif fault != "lost request":
                    upstream.request(self.command, self.path, body or None, dict(self.headers))
                    got = upstream.getresponse()
                    if fault is None:
                        self.answer(got.status, {k.lower(): v for k, v in got.getheaders()}, iter(got.read1, b""))
            upstream.close()

        do_POST = do_PUT = do_GET

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def photo_of(mrn, number, size_bytes=2_000):
    return b"\xff\xd8\xff" + random.Random(f"{mrn} {number}").randbytes(size_bytes)


def run_gate(*, wrapper, urls, mrns, numbers, clock_ahead_s, outbox, **identity):
    """Report readings, a thread for each movement, print each one that is accepted, and send until it is killed."""
    real_time = time.time
    time.time = lambda: real_time() + clock_ahead_s
    TokenSigner.__init__.__kwdefaults__["wall_clock"] = time.time
    if wrapper:
        gate = connect(urls[-1], **identity)
        key, trust = private_key(identity["key"]), Path(identity["trust"]).read_bytes()
        device = OnboardDevice(gate.participant, key, Path(outbox), clock_s=time.time, policy=trust)
    else:
        gate = connect(urls, outbox=outbox, **identity)

    def report(mrn):
        for number in numbers:
            fields = {"note": str(number), "photo": photo_of(mrn, number), "seals": []}
            if wrapper:
                device.keep(gate.movement(mrn).sign.read(**fields))
            else:
                gate.movement(mrn).queue.read(**fields, idempotency_key=f"reading {number}")
            os.write(1, f"{mrn} {number}\n".encode())

    reports = [ThreadPoolExecutor().submit(report, mrn) for mrn in mrns]
    for _ in range(3_000):
        for each in reports:
            if each.done():
                each.result()
        if wrapper:
            device.send(gate.client)
        time.sleep(0.02)


if __name__ == "__main__":
    run_gate(**json.loads(sys.argv[1]))
