"""api/client/static_archive.py against web servers that close the connection early."""

import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from comity._api.client.static_archive import ArchiveSite, ArchiveUnreachable


def test_a_truncated_download_is_not_reported_as_a_corrupt_archive() -> None:
    """A script reads the two apart by the exit status: the one passes, the other is a matter for both authorities."""

    class BreaksOff(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(200)
            self.send_header("Content-Length", "100")
            self.end_headers()
            self.wfile.write(b"x" * 40)

        def log_message(self, *_: object) -> None:
            """Says nothing."""

    with HTTPServer(("127.0.0.1", 0), BreaksOff) as server:
        thread = threading.Thread(target=server.handle_request)
        thread.start()
        with pytest.raises(ArchiveUnreachable, match="broke off after 40 of 100 bytes"):
            ArchiveSite(f"http://127.0.0.1:{server.server_port}").checkpoint()
        thread.join()
