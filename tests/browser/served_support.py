"""Serves the verifier's page as a gateway does, with its headers."""

import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from comity._api.gateway.routes.pages.verify import MEDIA_TYPES, headers_of, pages


class _Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        name = self.path.lstrip("/")
        if name not in pages():
            self.send_error(404)
            return
        self.send_response(200)
        for header, value in {**headers_of(name), "Content-Type": MEDIA_TYPES[name.rpartition(".")[2]]}.items():
            self.send_header(header, value)
        self.end_headers()
        self.wfile.write(pages()[name])

    def log_message(self, *_):
        pass


@contextmanager
def served_verifier():
    with ThreadingHTTPServer(("127.0.0.1", 0), _Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/index.html"
        finally:
            server.shutdown()
