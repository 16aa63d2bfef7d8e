"""Mock HTTP servers for tests of archive mirroring."""

import json
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from comity._ledger.audit.archive_tree import ArchiveTree
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.trust import TrustFile
from tests.support.harnesses.toy_chain import ORIGIN


class FakeMirrorGateway:
    """A mock gateway that serves a mirror from a folder, which a test may swap between requests."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.take_genesis_from(folder)
        self.asked: list[str] = []
        self.changes: list[str] = []
        # Called with each request path. Returns an HTTP status to respond with, or None.
        self.before: Callable[[str], int | None] = lambda _: None

    def take_genesis_from(self, folder: Path) -> None:
        """Serve the trust file of this archive's ledger."""
        self._trust_file = TrustFile(Genesis.decode(ArchiveTree(folder).entry(0)), "kz-kgd").encode()

    def answer(self, path: str) -> tuple[int, bytes]:
        self.asked.append(path)
        status = self.before(path)
        if status is not None:
            return status, b'{"type": "about:blank", "title": "not now", "status": %d}' % status
        if path == "/v1/status":
            return 200, json.dumps({"origin": ORIGIN, "authority": "kz-kgd"}).encode()
        if path == "/log/trust":
            return 200, self._trust_file
        if path == "/v1/membership":
            return 200, json.dumps({"changes": self.changes}).encode()
        file, offset = self.folder / path.removeprefix("/log/"), "0"
        if path.startswith("/v1/states/"):
            name, _, offset = path.removeprefix("/v1/states/").partition("?offset=")
            file = self.folder.with_suffix(".states") / name
        return (200, file.read_bytes()[int(offset) :]) if file.exists() else (404, b"{}")


def serve(handler: type[BaseHTTPRequestHandler]) -> Iterator[str]:
    server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True)
    thread.start()
    yield f"http://127.0.0.1:{server.server_port}"
    server.shutdown()
    thread.join()
    server.server_close()


def answering(gateway: FakeMirrorGateway) -> Iterator[str]:
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, body = gateway.answer(self.path)
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    yield from serve(Handler)
