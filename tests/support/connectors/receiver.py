"""A webhook receiver that verifies with the official library."""

import json
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import standardwebhooks

SECRET = "whsec_" + "c2VjcmV0IG9mIHRoZSB0ZXN0cywgMzIgYnl0ZXMgISE="


@contextmanager
def receiver(port, status_of=lambda event: 204, keep=None):
    """Yield the list of (headers, body) that were answered with success. `keep` takes them instead.

    `status_of` returns a status, a status with headers, or the bytes after which the connection is closed.
    """
    taken = []

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):
            body = self.rfile.read(int(self.headers["content-length"]))
            standardwebhooks.Webhook(SECRET).verify(body, dict(self.headers), json_parse=False)
            status = status_of(json.loads(body) if body[:1] == b"{" else body)
            if isinstance(status, bytes):
                self.wfile.write(status)
                self.close_connection = True
                return
            status, headers = status if isinstance(status, tuple) else (status, {})
            if status < 300:
                (keep or taken.append)((dict(self.headers), body))
            self.send_response(status)
            for name, value in headers.items():
                self.send_header(name, value)
            self.send_header("content-length", "0")
            self.send_header("location", "/elsewhere")
            self.end_headers()

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", port), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield taken
        finally:
            server.shutdown()
